// Places of change streams as resume tokens. See resume_token.h.
#include "common/service/streams/resume_token.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc.h"

enum {
  MARK = 0x82, // what MongoDB's begin with: a timestamp follows
  BEFORE = 1,
  EVENT = 2,
  TIME_DIGITS = 16,
  HEAD = 2 + TIME_DIGITS,
};

struct stream_place place_before(uint64_t ts) {
  return (struct stream_place){.ts = ts, .shard = ""};
}

static int compare_numbers(uint64_t a, uint64_t b) {
  return a < b ? -1 : a > b;
}

int place_compare(const struct stream_place *a, const struct stream_place *b) {
  int c = compare_numbers(a->ts, b->ts);
  if (!c) c = compare_numbers(a->event, b->event);
  if (!c) c = strcmp(a->shard, b->shard);
  if (!c) c = compare_numbers(a->number, b->number);
  if (!c) c = compare_numbers(a->invalidate, b->invalidate);
  return c ? c : compare_numbers(a->fragment, b->fragment);
}

const bson_t *place_token(struct arena *a, const struct stream_place *p) {
  bson_t *token = arena_bson(a);
  if (!p->event) {
    BSON_APPEND_UTF8(token, "_data", arena_printf(a, "%02X%016llX%02X", MARK, (unsigned long long)p->ts, BEFORE));
    return token;
  }
  size_t len = strlen(p->shard);
  char *name = arena_zalloc(a, 2 * len + 1);
  for (size_t i = 0; i < len; i++) (void)snprintf(name + 2 * i, 3, "%02X", (unsigned char)p->shard[i]);
  BSON_APPEND_UTF8(token, "_data",
                   arena_printf(a, "%02X%016llX%02X%s00%08X%02X%08X", MARK, (unsigned long long)p->ts, EVENT, name,
                                p->number, p->invalidate, p->fragment));
  return token;
}

// --- reading ---

static bool take(const char **text, size_t digits, uint64_t *out) {
  *out = 0;
  for (size_t i = 0; i < digits; i++, (*text)++) {
    char c = **text;
    int digit = c >= '0' && c <= '9'   ? c - '0'
                : c >= 'A' && c <= 'F' ? c - 'A' + 10
                : c >= 'a' && c <= 'f' ? c - 'a' + 10
                                       : -1;
    if (digit < 0) return false;
    *out = *out * 16 + (uint64_t)digit;
  }
  return true;
}

static bool take_name(struct arena *a, const char **text, const char **out) {
  char *name = arena_zalloc(a, strlen(*text) / 2 + 1);
  uint64_t c;
  *out = name;
  while (take(text, 2, &c)) {
    if (!c) return true;
    *name++ = (char)c;
  }
  return false;
}

static bool parse(struct arena *a, const char *text, struct stream_place *out) {
  uint64_t mark, kind, number, invalidate, fragment;
  *out = place_before(0);
  if (!take(&text, 2, &mark) || mark != MARK || !take(&text, TIME_DIGITS, &out->ts) || !take(&text, 2, &kind))
    return false;
  if (kind == BEFORE) return !*text;
  out->event = true;
  if (kind != EVENT || !take_name(a, &text, &out->shard) || !take(&text, 8, &number) || !take(&text, 2, &invalidate) ||
      !take(&text, 8, &fragment))
    return false;
  out->number = (uint32_t)number;
  out->invalidate = invalidate != 0;
  out->fragment = (uint32_t)fragment;
  return !*text;
}

bool place_of_token(struct arena *a, const bson_t *token, struct stream_place *out, struct error *err) {
  enum { NO_DATA = 40647, BAD_BITS = 40648, EMPTY = 40649 };
  bson_iter_t it;
  if (!doc_get(token, "_data", &it) || !BSON_ITER_HOLDS_UTF8(&it))
    return error_set(err, NO_DATA, "Bad resume token: _data of missing or of wrong type. Expected string, got %s",
                     doc_text(a, token));
  const char *text = bson_iter_utf8(&it, NULL);
  if (doc_get(token, "_typeBits", &it) && !BSON_ITER_HOLDS_BINARY(&it))
    return error_set(err, BAD_BITS, "Bad resume token: _typeBits of wrong type %s", doc_text(a, token));
  if (!text[0]) return error_set(err, EMPTY, "invalid empty resume token");
  if (strspn(text, "0123456789abcdefABCDEF") != strlen(text) || strlen(text) % 2)
    return error_set(err, ERR_FailedToParse, "resume token string was not a valid hex string");
  return parse(a, text, out) || error_set(err, ERR_InvalidResumeToken, "the resume token is not one of this cluster");
}
