// Binary data and its text: base64, base64url, hex, UTF-8, UUIDs.
#include "common/query/expression/expression_binary.h"

#include <ctype.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/query/type_names.h"

enum { UUID_BYTES = 16, UUID_TEXT = 36 };

static const char BASE64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
static const char BASE64URL[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

bool binary_format_of(struct evaluation *v, const bson_value_t *format, enum binary_format *out) {
  static const char *const names[] = {"", "base64", "base64url", "hex", "utf8", "uuid", "auto"};
  *out = FORMAT_NONE;
  if (value_is_nullish(format)) return true;
  if (!value_is_string(format)) {
    return error_set(v->err, 4341114, "$convert requires that 'format' be a string, found: %s with value %s",
                     type_name(format->value_type), value_text(v->scratch, format));
  }
  for (*out = FORMAT_BASE64; *out <= FORMAT_AUTO; ++*out) {
    if (value_equals_text(format, names[*out])) return true;
  }
  return error_set(v->err, 4341125, "Invalid 'format' argument for $convert: %s", format->value.v_utf8.str);
}

// --- to text ---

static char *to_base64(struct arena *a, const uint8_t *data, size_t len, bool url) {
  char *text = arena_alloc(a, (len + 2) / 3 * 4 + 1), *to = text;
  const char *letters = url ? BASE64URL : BASE64;
  for (size_t i = 0; i < len; i += 3) {
    size_t n = len - i < 3 ? len - i : 3;
    uint32_t bits = (uint32_t)data[i] << 16 | (n > 1 ? (uint32_t)data[i + 1] << 8 : 0) | (n > 2 ? data[i + 2] : 0);
    for (size_t k = 0; k < 4; k++) {
      if (k <= n)
        *to++ = letters[bits >> (18 - 6 * k) & 63];
      else if (!url)
        *to++ = '=';
    }
  }
  *to = 0;
  return text;
}

static char *to_uuid(struct arena *a, const uint8_t *data) {
  char *text = arena_alloc(a, 37);
  uuid_text(data, text);
  return text;
}

bool binary_to_text(struct evaluation *v, const bson_value_t *from, enum binary_format format, bson_value_t *out) {
  const uint8_t *data = from->value.v_binary.data;
  size_t len = from->value.v_binary.data_len;
  bool uuid = from->value.v_binary.subtype == BSON_SUBTYPE_UUID && len == UUID_BYTES;
  if (format == FORMAT_NONE) {
    return error_set(v->err, 4341115, "Format must be speficied when converting from 'binData' to 'string'");
  }
  if (format == FORMAT_AUTO) format = uuid ? FORMAT_UUID : FORMAT_BASE64;
  if (!expr_text_fits(v, format == FORMAT_HEX ? len * 2 : len)) return false;
  if (format == FORMAT_UTF8 && bson_utf8_validate((const char *)data, len, true)) {
    *out = value_strn(arena_strndup(v->scratch, (const char *)data, len), len);
    return true;
  }
  if (format == FORMAT_UTF8 || (format == FORMAT_UUID && !uuid)) {
    return error_set(v->err, ERR_ConversionFailure,
                     "Failed to convert '%s' to string in $convert with no onError value: BinData does not represent a "
                     "valid %s",
                     value_text(v->scratch, from), format == FORMAT_UTF8 ? "UTF-8 string" : "UUID");
  }
  if (format == FORMAT_HEX)
    *out = value_str(hex_encode(arena_alloc(v->scratch, 2 * len + 1), data, len, HEX_UPPER));
  else if (format == FORMAT_UUID)
    *out = value_str(to_uuid(v->scratch, data));
  else
    *out = value_str(to_base64(v->scratch, data, len, format == FORMAT_BASE64URL));
  return true;
}

// --- from text ---

// Each decoder returns a description of what is wrong with the text, or NULL on success.
static const char *from_base64(const char *text, size_t len, bool url, uint8_t *to, size_t *n) {
  const char *letters = url ? BASE64URL : BASE64;
  if (!url && len % 4) return "invalid base64";
  size_t padding = 0;
  while (padding < 2 && len && text[len - 1] == '=') len--, padding++;
  if (len % 4 == 1 || (padding && (len + padding) % 4)) return "invalid base64";
  uint32_t bits = 0;
  for (size_t i = 0; i < len; i++) {
    const char *at = text[i] ? strchr(letters, text[i]) : NULL;
    if (!at) return "Invalid base64 character";
    bits = bits << 6 | (uint32_t)(at - letters);
    if (i % 4) to[(*n)++] = (uint8_t)(bits >> (6 - 2 * (i % 4)));
  }
  return NULL;
}

static int digit_of(char c) {
  return isdigit((unsigned char)c) ? c - '0' : isxdigit((unsigned char)c) ? (c | 32) - 'a' + 10 : -1;
}

static const char *from_hex(const char *text, size_t len, uint8_t *to, size_t *n) {
  if (len % 2) return "Hex blob with odd digit count";
  for (size_t i = 0; i < len; i += 2) {
    int high = digit_of(text[i]), low = digit_of(text[i + 1]);
    if (high < 0 || low < 0) return "a character failed to parse from hex";
    to[(*n)++] = (uint8_t)(high << 4 | low);
  }
  return NULL;
}

static const char *from_uuid(const char *text, size_t len, uint8_t *to, size_t *n) {
  char digits[2 * UUID_BYTES];
  size_t used = 0;
  for (size_t i = 0; i < len; i++) {
    bool dash = i == 8 || i == 13 || i == 18 || i == 23;
    if (len != UUID_TEXT || dash != (text[i] == '-')) return "Invalid UUID string";
    if (!dash) digits[used++] = text[i];
  }
  return used == sizeof digits && !from_hex(digits, used, to, n) ? NULL : "Invalid UUID string";
}

bool binary_from_text(struct evaluation *v, const bson_value_t *from, enum binary_format format, bson_subtype_t subtype,
                      bson_value_t *out) {
  const char *text = from->value.v_utf8.str, *wrong;
  size_t len = from->value.v_utf8.len, n = 0;
  if (format == FORMAT_NONE) {
    return error_set(v->err, 4341115, "Format must be speficied when converting from 'string' to 'binData'");
  }
  uint8_t *data = arena_alloc(v->scratch, len + 1);
  if ((format == FORMAT_UUID) != (subtype == BSON_SUBTYPE_UUID)) {
    wrong = "Only the 'uuid' format is allowed with the UUID subtype";
  } else if (format == FORMAT_UUID) {
    wrong = from_uuid(text, len, data, &n);
  } else if (format == FORMAT_HEX) {
    wrong = from_hex(text, len, data, &n);
  } else if (format == FORMAT_UTF8) {
    memcpy(data, text, n = len);
    wrong = NULL;
  } else {
    wrong =
        format == FORMAT_AUTO ? "Invalid format 'auto'" : from_base64(text, len, format == FORMAT_BASE64URL, data, &n);
  }
  if (wrong) {
    return error_set(v->err, ERR_ConversionFailure,
                     "Failed to parse BinData '%s' in $convert with no onError value: %s", text, wrong);
  }
  *out = (bson_value_t){.value_type = BSON_TYPE_BINARY};
  out->value.v_binary.subtype = subtype;
  out->value.v_binary.data = data;
  out->value.v_binary.data_len = (uint32_t)n;
  return true;
}
