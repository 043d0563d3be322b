// Places of change streams as resume tokens. See resume_token.h.
#include "common/service/streams/resume_token.h"

#include <ctype.h>
#include <string.h>

#include "common/base/hex.h"
#include "common/bson/doc.h"
#include "common/service/streams/key_string.h"

enum {
  VERSION = 2,
  TYPE_EVENT = 128, // the tokenType; it is 0 for a token that has only a time
  TIME_DIGITS = 16,
};

struct stream_place place_before(uint64_t ts) {
  return (struct stream_place){.ts = ts};
}

struct stream_place place_copy(struct arena *a, const struct stream_place *p) {
  struct stream_place copy = *p;
  if (p->identity) copy.identity = arena_strdup(a, p->identity);
  return copy;
}

static int compare_numbers(uint64_t a, uint64_t b) {
  return a < b ? -1 : a > b;
}

int place_compare(const struct stream_place *a, const struct stream_place *b) {
  int c = compare_numbers(a->ts, b->ts);
  if (!c) c = compare_numbers(a->event, b->event);
  if (c || !a->event) return c;
  c = compare_numbers(a->index, b->index);
  if (!c) c = compare_numbers(a->invalidate, b->invalidate);
  if (!c) c = strcmp(a->identity, b->identity);
  return c ? c : compare_numbers(a->fragment, b->fragment);
}

// --- writing ---

// Returns the bytes as text and clears them.
static const char *take_hex(struct arena *a, struct buf *bytes) {
  char *text = hex_encode(arena_alloc(a, 2 * bytes->len + 1), bytes->data, bytes->len, HEX_UPPER);
  buf_clear(bytes);
  return text;
}

static void add_number(struct buf *to, uint64_t n) {
  key_string_append(to, &(bson_value_t){.value_type = BSON_TYPE_INT64, .value.v_int64 = (int64_t)n});
}

const char *place_identity(struct arena *a, const uint8_t *uuid, const bson_t *identifier) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t collection = {.value_type = uuid ? BSON_TYPE_BINARY : BSON_TYPE_NULL,
                             .value.v_binary = {.data = (uint8_t *)uuid, .data_len = 16, .subtype = BSON_SUBTYPE_UUID}};
  bson_value_t event = {.value_type = BSON_TYPE_DOCUMENT,
                        .value.v_doc = {.data = (uint8_t *)bson_get_data(identifier), .data_len = identifier->len}};
  key_string_append(&bytes, &collection);
  key_string_append(&bytes, &event);
  return take_hex(a, &bytes);
}

void place_append_shard(bson_t *identifier, const char *shard) {
  BSON_APPEND_UTF8(identifier, "shard", shard);
}

bool place_adds_shard(const struct stream_place *p, const struct stream_place *without) {
  static const char field[] = "3C736861726400"; // the type of a string and the name "shard"
  static const char end[] = "00";               // of the identifier
  if (!p->event || !without->event || p->ts != without->ts || p->index != without->index ||
      p->invalidate != without->invalidate || strlen(without->identity) < strlen(end))
    return false;
  size_t shared = strlen(without->identity) - strlen(end);
  return !strncmp(p->identity, without->identity, shared) && !strncmp(p->identity + shared, field, strlen(field));
}

static const char *token_text(struct arena *a, const struct stream_place *p) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  add_number(&bytes, VERSION);
  add_number(&bytes, p->event ? TYPE_EVENT : 0);
  add_number(&bytes, p->index);
  buf_add_byte(&bytes, p->invalidate ? KEY_STRING_TRUE : KEY_STRING_FALSE);
  if (!p->event) buf_add_byte(&bytes, KEY_STRING_NULL);
  const char *head = take_hex(a, &bytes);
  if (p->fragment) add_number(&bytes, p->fragment - 1);
  buf_add_byte(&bytes, KEY_STRING_END);
  return arena_printf(a, "%02X%016llX%s%s%s", KEY_STRING_TIMESTAMP, (unsigned long long)p->ts, head,
                      p->event ? p->identity : "", take_hex(a, &bytes));
}

const bson_t *place_token(struct arena *a, const struct stream_place *p) {
  return doc_of_str(a, "_data", token_text(a, p));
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

// Reads an integer that is not negative.
static bool take_number(const char **text, uint64_t *out) {
  uint64_t type;
  *out = 0;
  if (!take(text, 2, &type)) return false;
  if (type == KEY_STRING_ZERO) return true;
  if (type < KEY_STRING_ONE_BYTE || type > KEY_STRING_ONE_BYTE + 7) return false;
  if (!take(text, 2 * (type - KEY_STRING_ONE_BYTE + 1), out) || *out % 2) return false;
  *out /= 2;
  return true;
}

// Reads the rest of an event's token from its end. The identifier ends with a zero byte, and a fragment number does not.
static bool parse_identity(struct arena *a, const char *text, struct stream_place *out) {
  size_t len = strlen(text);
  char *identity = arena_strdup(a, text);
  for (size_t i = 0; i < len; i++) identity[i] = (char)toupper((unsigned char)identity[i]);
  if (len < 2 || strcmp(identity + len - 2, "04") != 0) return false;
  identity[len -= 2] = 0;
  for (size_t digits = 2; digits <= 4 && len >= digits + 2 && !out->fragment; digits += 2) {
    const char *end = identity + len - digits;
    uint64_t fragment;
    if (strncmp(end - 2, "00", 2) != 0 || !take_number(&end, &fragment) || *end || (digits == 4 && !fragment)) continue;
    out->fragment = (uint32_t)fragment + 1;
    identity[len - digits] = 0;
  }
  out->identity = identity;
  return true;
}

static bool parse(struct arena *a, const char *text, struct stream_place *out) {
  uint64_t mark, version, type, index, invalidate;
  *out = place_before(0);
  if (!take(&text, 2, &mark) || mark != KEY_STRING_TIMESTAMP || !take(&text, TIME_DIGITS, &out->ts)) return false;
  if (!take_number(&text, &version) || version < 1 || version > VERSION || !take_number(&text, &type) ||
      !take_number(&text, &index) || !take(&text, 2, &invalidate) ||
      (invalidate != KEY_STRING_FALSE && invalidate != KEY_STRING_TRUE))
    return false;
  if (type != TYPE_EVENT) return type == 0 && (!strcmp(text, "04") || !strcmp(text, "1404"));
  out->event = true;
  out->index = index;
  out->invalidate = invalidate == KEY_STRING_TRUE;
  return parse_identity(a, text, out);
}

bool place_of_token(struct arena *a, const bson_t *token, struct stream_place *out, struct error *err) {
  enum { MISSING_DATA = 40647, BAD_BITS = 40648, EMPTY = 40649 };
  bson_iter_t it;
  if (!doc_get(token, "_data", &it) || !BSON_ITER_HOLDS_UTF8(&it))
    return error_set(err, MISSING_DATA, "Bad resume token: _data of missing or of wrong type. Expected string, got %s",
                     doc_text(a, token));
  const char *text = bson_iter_utf8(&it, NULL);
  if (doc_get(token, "_typeBits", &it) && !BSON_ITER_HOLDS_BINARY(&it))
    return error_set(err, BAD_BITS, "Bad resume token: _typeBits of wrong type %s", doc_text(a, token));
  if (!text[0]) return error_set(err, EMPTY, "invalid empty resume token");
  if (strspn(text, "0123456789abcdefABCDEF") != strlen(text) || strlen(text) % 2)
    return error_set(err, ERR_FailedToParse, "resume token string was not a valid hex string");
  return parse(a, text, out) || error_set(err, ERR_InvalidResumeToken, "the resume token is not one of this cluster");
}
