// Each reading function takes the position of its element and returns the position after it, or NULL if the element is
// unusual. The newline at the end of the text stops every loop. libbson converts the values that are not plain.
#include "deploy/cli/plan/input/log_line.h"

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/bson/array_key.h"
#include "deploy/cli/plan/input/json_dialect.h"

enum { MAX_DEPTH = 32, MAX_INTEGER_DIGITS = 18, OID_DIGITS = 24, UUID_BYTES = 16, UUID_CHARACTERS = 36 };

// The part of the line that a document is.
enum part { PART_LINE, PART_ATTRIBUTES, PART_COMMAND, PART_VERSION, PART_VALUE, PART_PRESENCE, PART_IGNORED };

struct name {
  const char *at;
  size_t len;
};

#define NAME_IS(name, literal) ((name).len == sizeof(literal) - 1 && !memcmp((name).at, literal, sizeof(literal) - 1))

// --- the fields that matter ---

static enum part part_of_line(struct name n) {
  if (NAME_IS(n, "attr")) return PART_ATTRIBUTES;
  if (NAME_IS(n, "t")) return PART_PRESENCE;
  bool is_read = NAME_IS(n, "id") || NAME_IS(n, "ctx") || NAME_IS(n, "msg") || NAME_IS(n, "truncated");
  return is_read ? PART_VALUE : PART_IGNORED;
}

static enum part part_of_attributes(struct name n) {
  if (NAME_IS(n, "command")) return PART_COMMAND;
  bool is_read = NAME_IS(n, "type") || NAME_IS(n, "op") || NAME_IS(n, "ns") || NAME_IS(n, "appName") ||
                 NAME_IS(n, "collectionType") || NAME_IS(n, "resolvedViews") || NAME_IS(n, "nShards") ||
                 NAME_IS(n, "ninserted") || NAME_IS(n, "durationMillis");
  bool is_setting = NAME_IS(n, "options") || NAME_IS(n, "from") || NAME_IS(n, "to") || NAME_IS(n, "db") ||
                    NAME_IS(n, "newState") || NAME_IS(n, "memberState");
  return is_read || is_setting ? PART_VALUE : PART_IGNORED;
}

static enum part part_of_command(struct name n) {
  if (NAME_IS(n, "shardVersion")) return PART_VERSION;
  if (NAME_IS(n, "databaseVersion") || NAME_IS(n, "$truncated")) return PART_PRESENCE;
  if (NAME_IS(n, "$readPreference")) return PART_VALUE;
  bool is_ignored = *n.at == '$' || NAME_IS(n, "lsid") || NAME_IS(n, "documents") || NAME_IS(n, "readConcern") ||
                    NAME_IS(n, "writeConcern") || NAME_IS(n, "clientOperationKey") || NAME_IS(n, "runtimeConstants");
  return is_ignored ? PART_IGNORED : PART_VALUE;
}

static enum part part_of_field(enum part parent, struct name n) {
  if (parent == PART_LINE) return part_of_line(n);
  if (parent == PART_ATTRIBUTES) return part_of_attributes(n);
  if (parent == PART_VERSION) return NAME_IS(n, "e") ? PART_VALUE : PART_IGNORED;
  return parent == PART_COMMAND ? part_of_command(n) : PART_VALUE;
}

// --- skipping ---

static const char *skip_spaces(const char *at) {
  while (*at == ' ') at++;
  return at;
}

static const char *skip_plain_characters(const char *at) {
  static const bool stops[256] = {[0 ... 31] = true, ['"'] = true, ['\\'] = true, [127 ... 255] = true};
  while (!stops[(uint8_t)*at]) at++;
  return at;
}

static const char *skip_string(const char *at) {
  for (at++; *(at = skip_plain_characters(at)) != '"'; at++) {
    if (*at == '\\') at++;
    if ((uint8_t)*at < ' ') return NULL;
  }
  return at + 1;
}

// Only matches the brackets, and does not check the syntax between them.
static const char *skip_value(const char *at) {
  for (int depth = 0; at;) {
    if (*at == '"') {
      at = skip_string(at);
      continue;
    }
    bool closes = *at == '}' || *at == ']';
    if (!depth && (closes || *at == ',')) return at;
    depth += (*at == '{' || *at == '[') - closes;
    if ((uint8_t)*at++ < ' ' || depth > MAX_DEPTH) break;
  }
  return NULL;
}

// --- plain values ---

static void add_int64(struct buf *out, int64_t n) {
  uint64_t bytes = htole64((uint64_t)n);
  buf_add(out, &bytes, sizeof bytes);
}

static const char *read_string(const char *at, struct buf *out, bson_type_t *type) {
  const char *end = skip_plain_characters(++at);
  bool is_ascii = *end == '"';
  while ((uint8_t)*end >= 0x80) end = skip_plain_characters(end + 1);
  if (*end != '"' || (!is_ascii && !bson_utf8_validate(at, (size_t)(end - at), false))) return NULL;
  buf_add_u32le(out, (uint32_t)(end - at) + 1);
  buf_add(out, at, (size_t)(end - at));
  buf_add_byte(out, 0);
  *type = BSON_TYPE_UTF8;
  return end + 1;
}

static int64_t decimal(const char *at, size_t digits) {
  int64_t n = 0;
  while (digits--) n = 10 * n + (*at++ - '0');
  return n;
}

static const char *read_double(const char *at, struct buf *out, bson_type_t *type) {
  char *end;
  int64_t bits;
  errno = 0;
  double value = strtod(at, &end);
  if (errno) return NULL;
  memcpy(&bits, &value, sizeof bits);
  add_int64(out, bits);
  *type = BSON_TYPE_DOUBLE;
  return end;
}

static const char *read_number(const char *at, struct buf *out, bson_type_t *type) {
  const char *start = at + (*at == '-'), *end = start;
  while (isdigit((uint8_t)*end)) end++;
  if (end == start || end - start > MAX_INTEGER_DIGITS) return NULL;
  if (*end == '.' || *end == 'e' || *end == 'E') return read_double(at, out, type);
  int64_t n = decimal(start, (size_t)(end - start)) * (*at == '-' ? -1 : 1);
  *type = n >= INT32_MIN && n <= INT32_MAX ? BSON_TYPE_INT32 : BSON_TYPE_INT64;
  if (*type == BSON_TYPE_INT32)
    buf_add_u32le(out, (uint32_t)n);
  else
    add_int64(out, n);
  return end;
}

// In the pattern, 9 stands for a decimal digit and F for a hexadecimal digit. Spaces may precede a value.
static const char *match_pattern(const char *at, const char *pattern) {
  for (; *pattern; pattern++) {
    bool matches = *pattern == '9' ? isdigit((uint8_t)*at) : *pattern == 'F' ? isxdigit((uint8_t)*at) : *at == *pattern;
    if (!matches) return NULL;
    at = *pattern == ':' && pattern[1] != '9' ? skip_spaces(at + 1) : at + 1;
  }
  return at;
}

static const char *read_object_id(const char *at, struct buf *out, bson_type_t *type) {
  const char *end = match_pattern(at, "{\"$oid\":\"FFFFFFFFFFFFFFFFFFFFFFFF\"}");
  bson_oid_t id;
  if (!end) return NULL;
  bson_oid_init_from_string_unsafe(&id, end - strlen("\"}") - OID_DIGITS);
  buf_add(out, &id, sizeof id);
  *type = BSON_TYPE_OID;
  return end;
}

static int hex_digit(char c) {
  return c <= '9' ? c - '0' : tolower((uint8_t)c) - 'a' + 10;
}

static const char *read_uuid(const char *at, struct buf *out, bson_type_t *type) {
  const char *end = match_pattern(at, "{\"$uuid\":\"FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF\"}");
  if (!end) return NULL;
  buf_add_u32le(out, UUID_BYTES);
  buf_add_byte(out, BSON_SUBTYPE_UUID);
  for (at = end - strlen("\"}") - UUID_CHARACTERS; *at != '"'; at += 2) {
    if (*at == '-') at++;
    buf_add_byte(out, (uint8_t)(16 * hex_digit(at[0]) + hex_digit(at[1])));
  }
  *type = BSON_TYPE_BINARY;
  return end;
}

static const char *read_date(const char *at, struct buf *out, bson_type_t *type) {
  const char *seconds_end = match_pattern(at, "{\"$date\":\"9999-99-99T99:99:99");
  if (!seconds_end) return NULL;
  const char *fraction_end = match_pattern(seconds_end, ".999");
  const char *end = match_pattern(fraction_end ? fraction_end : seconds_end, "Z\"}");
  if (!end) return NULL;
  at = seconds_end - strlen("9999-99-99T99:99:99");
  struct tm time = {.tm_year = (int)decimal(at, 4) - 1900,
                    .tm_mon = (int)decimal(at + 5, 2) - 1,
                    .tm_mday = (int)decimal(at + 8, 2),
                    .tm_hour = (int)decimal(at + 11, 2),
                    .tm_min = (int)decimal(at + 14, 2),
                    .tm_sec = (int)decimal(at + 17, 2)};
  add_int64(out, 1000 * (int64_t)timegm(&time) + (fraction_end ? decimal(seconds_end + 1, 3) : 0));
  *type = BSON_TYPE_DATE_TIME;
  return end;
}

static const char *read_boolean(const char *at, struct buf *out, bson_type_t *type) {
  const char *end = match_pattern(at, *at == 't' ? "true" : "false");
  if (end) buf_add_byte(out, *at == 't');
  *type = BSON_TYPE_BOOL;
  return end;
}

// Appends nothing if it fails.
static const char *read_plain(const char *at, struct buf *out, bson_type_t *type) {
  if (*at == '"') return read_string(at, out, type);
  if (*at == 't' || *at == 'f') return read_boolean(at, out, type);
  if (match_pattern(at, "{\"$uuid")) return read_uuid(at, out, type);
  if (*at == '{') return match_pattern(at, "{\"$oid") ? read_object_id(at, out, type) : read_date(at, out, type);
  *type = BSON_TYPE_NULL;
  return *at == 'n' ? match_pattern(at, "null") : read_number(at, out, type);
}

static const char *read_with_libbson(const char *at, struct buf *out, bson_type_t *type) {
  enum { TYPE_OFFSET = 4, VALUE_OFFSET = 7 }; // in a document whose only field is named v
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const char *end = skip_value(at);
  if (!end) return NULL;
  buf_printf(&text, "{\"v\":%.*s}", (int)(end - at), at);
  bson_t *doc = json_to_document(buf_str(&text), text.len);
  bool is_valid = doc && doc->len > VALUE_OFFSET && bson_count_keys(doc) == 1 && bson_has_field(doc, "v");
  if (is_valid) {
    *type = bson_get_data(doc)[TYPE_OFFSET];
    buf_add(out, bson_get_data(doc) + VALUE_OFFSET, doc->len - VALUE_OFFSET - 1);
  }
  bson_destroy(doc);
  return is_valid ? end : NULL;
}

// --- documents ---

// Returns whether an object may be a value of Extended JSON. A few operators, such as $dateAdd, also match.
static bool may_be_extended(const char *at) {
  static const char *const starts[] = {"oid",       "date",     "number", "binary", "uuid",  "regularExpression",
                                       "timestamp", "minKey",   "maxKey", "code",   "scope", "symbol",
                                       "undefined", "dbPointer"};
  at = match_pattern(skip_spaces(at + 1), "\"$");
  for (size_t i = 0; at && i < sizeof starts / sizeof *starts; i++) {
    if (*at == *starts[i] && match_pattern(at, starts[i])) return true;
  }
  return false;
}

static const char *read_container(const char *at, enum part part, int depth, struct buf *out);

static const char *read_element(const char *at, struct name name, enum part part, int depth, struct buf *out) {
  if (part == PART_IGNORED) return skip_value(at);
  size_t type_offset = out->len;
  bson_type_t type = BSON_TYPE_NULL;
  const char *end;
  buf_add_byte(out, 0);
  buf_add(out, name.at, name.len);
  buf_add_byte(out, 0);
  if (part == PART_PRESENCE || (part == PART_VERSION && *at != '{')) {
    end = skip_value(at);
  } else if (*at == '[' || (*at == '{' && !may_be_extended(at))) {
    type = *at == '[' ? BSON_TYPE_ARRAY : BSON_TYPE_DOCUMENT;
    end = read_container(at, part, depth + 1, out);
  } else if (!(end = read_plain(at, out, &type))) {
    end = read_with_libbson(at, out, &type);
  }
  out->data[type_offset] = (uint8_t)type;
  return end;
}

static const char *read_field(const char *at, enum part parent, int depth, struct buf *out) {
  if (*at++ != '"') return NULL;
  const char *end = skip_plain_characters(at);
  struct name name = {at, (size_t)(end - at)};
  if (end[0] != '"' || end[1] != ':') return NULL;
  return read_element(skip_spaces(end + 2), name, part_of_field(parent, name), depth, out);
}

static const char *read_item(const char *at, uint32_t position, int depth, struct buf *out) {
  char digits[ARRAY_KEY_BYTES];
  struct name name;
  name.len = array_key(position, &name.at, digits);
  return read_element(at, name, PART_VALUE, depth, out);
}

static const char *read_container(const char *at, enum part part, int depth, struct buf *out) {
  bool is_array = *at == '[';
  size_t start = out->len;
  if (depth > MAX_DEPTH) return NULL;
  buf_add_u32le(out, 0);
  at = skip_spaces(at + 1);
  for (uint32_t n = 0; *at != (is_array ? ']' : '}'); n++) {
    if (n && *at++ != ',') return NULL;
    at = is_array ? read_item(skip_spaces(at), n, depth, out) : read_field(skip_spaces(at), part, depth, out);
    if (!at) return NULL;
    at = skip_spaces(at);
  }
  buf_add_byte(out, 0);
  uint32_t len = htole32((uint32_t)(out->len - start));
  memcpy(out->data + start, &len, sizeof len);
  return at + 1;
}

bool log_line_convert(const char *text, size_t len, struct buf *out) {
  buf_clear(out);
  const char *end = match_pattern(text, "{\"t\":{\"$date\"") ? read_container(text, PART_LINE, 0, out) : NULL;
  return end && end + (*end == '\r') == text + len;
}
