// libbson reads the query operators $regex, $options and $type as legacy Extended JSON, and it rejects a date before
// 1970 or with a time zone of the form +01:00. The legacy shell prints constructors such as NumberLong(1).
#include "deploy/cli/plan/input/json_dialect.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/buf.h"
#include "common/bson/elements.h"
#include "common/bson/structure.h"

enum { HIDDEN_DOLLAR = 0x7f }; // replaces the dollar sign of an operator while libbson parses the text
enum { INT64_DIGITS = 19 };
enum { MAX_ADJUSTED_BYTES = 40 << 20 }; // the legacy shell's syntax can grow to many times its size

struct text {
  const char *at;
  size_t len;
};

static bool text_is(struct text t, const char *literal) {
  return t.len == strlen(literal) && !memcmp(t.at, literal, t.len);
}

static const char *skip_space(const char *at) {
  while (*at == ' ' || *at == '\t' || *at == '\n' || *at == '\r') at++;
  return at;
}

// Returns the position after the delimiter that closes the string or the regular expression at `at`.
static const char *skip_delimited(const char *at) {
  const char stops[] = {*at++, '\\', 0};
  while (*(at += strcspn(at, stops)) == '\\') at += at[1] ? 2 : 1;
  return at + (*at != 0);
}

static bool is_ambiguous_operator(struct text name) {
  return text_is(name, "regex") || text_is(name, "options") || text_is(name, "type");
}

// Appends the canonical value of $date for a time in ISO 8601. Returns false and appends nothing for any other text.
static bool add_date(struct buf *out, struct text t) {
  struct tm time = {0}, zone = {0};
  int millis = 0;
  const char *at = strptime(t.at, "%Y-%m-%dT%H:%M:%S", &time);
  if (!at) return false;
  if (*at == '.') {
    for (int unit = 100; isdigit((unsigned char)*++at); unit /= 10) millis += unit * (*at - '0');
  }
  if (strptime(at, "%z", &zone) != t.at + t.len) return false;
  buf_printf(out, "{\"$numberLong\":\"%lld\"}", 1000LL * (timegm(&time) - zone.tm_gmtoff) + millis);
  return true;
}

// --- the legacy shell ---

static struct text argument(const char **at) {
  *at += strspn(*at, " \"'(,");
  struct text t = {*at, strcspn(*at, "\"',)")};
  *at += t.len;
  return t;
}

// Returns the position after the constructor, or NULL if there is none.
static const char *add_constructor(struct buf *out, const char *at) {
  static const char *const wrappers[][2] = {{"NumberLong", "$numberLong"},
                                            {"NumberInt", "$numberInt"},
                                            {"NumberDecimal", "$numberDecimal"},
                                            {"ObjectId", "$oid"},
                                            {"UUID", "$uuid"}};
  struct text name = {at, 0};
  while (isalpha((unsigned char)at[name.len])) name.len++;
  at += name.len;
  if (*at != '(') return NULL;
  struct text first = argument(&at), second = argument(&at);
  at += strspn(at, "\"' ");
  size_t before = out->len;
  if (text_is(name, "ISODate")) {
    buf_printf(out, "{\"$date\":");
    if (!add_date(out, first)) buf_printf(out, "\"%.*s\"", (int)first.len, first.at);
    buf_add_byte(out, '}');
  }
  if (text_is(name, "Timestamp"))
    buf_printf(out, "{\"$timestamp\":{\"t\":%.*s,\"i\":%.*s}}", (int)first.len, first.at, (int)second.len, second.at);
  if (text_is(name, "BinData"))
    buf_printf(out, "{\"$binary\":{\"base64\":\"%.*s\",\"subType\":\"%02lx\"}}", (int)second.len, second.at,
               strtoul(first.at, NULL, 10));
  for (size_t i = 0; i < sizeof wrappers / sizeof *wrappers; i++) {
    if (text_is(name, wrappers[i][0])) buf_printf(out, "{\"%s\":\"%.*s\"}", wrappers[i][1], (int)first.len, first.at);
  }
  return *at == ')' && out->len > before ? at + 1 : NULL;
}

static const char *add_regex_literal(struct buf *out, const char *at) {
  const char *end = skip_delimited(at);
  size_t flags = strspn(end, "imsxu");
  buf_printf(out, "{\"$regularExpression\":{\"pattern\":\"");
  for (at++; at < end - 1; at++) {
    if (*at == '"' || *at == '\\') buf_add_byte(out, '\\');
    buf_add_byte(out, (uint8_t)*at);
  }
  buf_printf(out, "\",\"options\":\"%.*s\"}}", (int)flags, end);
  return end + flags;
}

// --- strings ---

// *last is the preceding string, which is the field's name if this string is a value.
static const char *add_string(struct buf *out, const char *at, struct text *last, bool *in_legacy_binary) {
  const char *end = skip_delimited(at), *next = skip_space(end);
  struct text t = {at, (size_t)(end - at)};
  size_t start = out->len;
  bool is_date = text_is(*last, "\"$date\"") && *skip_space(last->at + last->len) == ':' && t.len > 2;
  if (!is_date || !add_date(out, (struct text){at + 1, t.len - 2})) buf_add(out, t.at, t.len);
  if (*next == ':' && t.len > 3 && at[1] == '$') {
    if (!*in_legacy_binary && is_ambiguous_operator((struct text){at + 2, t.len - 3}))
      out->data[start + 1] = HIDDEN_DOLLAR;
    *in_legacy_binary = text_is(t, "\"$binary\"") && *skip_space(next + 1) == '"';
  }
  *last = t;
  return end;
}

// JavaScript prints a double below 1e21 as an integer. If that exceeds 64 bits, libbson rejects it or drops bits.
static const char *add_number(struct buf *out, const char *at) {
  size_t digits = 0, len;
  while (isdigit((unsigned char)at[digits])) digits++;
  len = digits + strspn(at + digits, ".eE+-0123456789");
  buf_add(out, at, len);
  if (len == digits && digits >= INT64_DIGITS && strtoull(at, NULL, 10) > (uint64_t)INT64_MAX + 1)
    buf_add(out, ".0", 2);
  return at + len;
}

static bool adjust(struct buf *out, const char *at) {
  struct text last = {"", 0};
  bool in_legacy_binary = false;
  while (at && *at) {
    if (out->len > MAX_ADJUSTED_BYTES) return false;
    if (*at == '"')
      at = add_string(out, at, &last, &in_legacy_binary);
    else if (isdigit((unsigned char)*at))
      at = add_number(out, at);
    else if (*at == '/')
      at = add_regex_literal(out, at);
    else if (strchr("BINOTU", *at) && strncmp(at, "NaN", 3) != 0 && strncmp(at, "Inf", 3) != 0)
      at = add_constructor(out, at);
    else if (*at == 'N' || *at == 'I')
      buf_add(out, at, 3), at += 3;
    else
      buf_add_byte(out, (uint8_t)*at++);
  }
  return at != NULL;
}

static void restore_dollars(uint8_t *data, size_t len) {
  for (struct elements e = elements_in(data, len); elements_next(&e);) {
    uint8_t type = data[e.at], *name = data + e.at + 1;
    if (*name == HIDDEN_DOLLAR && is_ambiguous_operator((struct text){(char *)name + 1, elements_name_length(&e) - 1}))
      *name = '$';
    if (type == BSON_TYPE_DOCUMENT || type == BSON_TYPE_ARRAY) restore_dollars(data + e.value, e.next - e.value);
  }
}

bson_t *json_to_document(const char *text, size_t len) {
  __attribute__((cleanup(buf_cleanup))) struct buf adjusted = {0};
  if (strlen(text) != len || *skip_space(text) != '{' || !adjust(&adjusted, text)) return NULL;
  bson_t *doc = bson_new_from_json(adjusted.data, (ssize_t)adjusted.len, NULL);
  if (!doc) return NULL;
  if (!doc_validate_structure(bson_get_data(doc), doc->len, NULL)) {
    bson_destroy(doc);
    return NULL;
  }
  if (memchr(adjusted.data, HIDDEN_DOLLAR, adjusted.len)) restore_dollars((uint8_t *)bson_get_data(doc), doc->len);
  return doc;
}

const char *json_invalid_date(const char *text) {
  static const char name[] = "\"$date\"";
  __attribute__((cleanup(buf_cleanup))) struct buf ignored = {0};
  for (const char *at = text; (at = strstr(at, name));) {
    at = skip_space(at + strlen(name));
    if (*at != ':' || *(at = skip_space(at + 1)) != '"') continue;
    struct text date = {at + 1, strcspn(at + 1, "\"")};
    if (add_date(&ignored, date)) continue;
    if (date.len > strlen("2026-01-31") && date.at[strlen("2026-01-31")] == ' ')
      return "has a $date with a space instead of the T of 2026-01-31T12:00:00Z, which Extended JSON forbids.";
    return "has a $date that does not have Extended JSON's form 2026-01-31T12:00:00Z.";
  }
  return NULL;
}
