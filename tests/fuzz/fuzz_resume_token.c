// Parses resume tokens. A token that is accepted must describe the same position after it is encoded again.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/service/streams/resume_token.h"

static void parse(struct arena *a, const bson_t *token) {
  struct stream_place first, second;
  struct error err;
  if (!place_of_token(a, token, &first, &err)) return;
  if (!place_of_token(a, place_token(a, &first), &second, &err) || place_compare(&first, &second) != 0) abort();
}

// Parses a token whose text is `prefix`, followed by the input in hexadecimal digits.
static void parse_hex(struct arena *a, const char *prefix, const uint8_t *data, size_t size) {
  static const char digits[] = "0123456789ABCDEF";
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add(&text, prefix, strlen(prefix));
  for (size_t i = 0; i < size; i++) {
    buf_add_byte(&text, (uint8_t)digits[data[i] >> 4]);
    buf_add_byte(&text, (uint8_t)digits[data[i] & 15]);
  }
  bson_t *token = arena_bson(a);
  BSON_APPEND_UTF8(token, "_data", buf_str(&text));
  parse(a, token);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (doc_validate(data, size, NULL)) parse(a, arena_bson_view(a, data, size));
  parse_hex(a, "", data, size);
  if (!size) return 0;
  // The input replaces the end of a valid token, so that it reaches every field.
  const uint8_t uuid[16] = {1};
  bson_t *identifier = arena_bson(a);
  BCON_APPEND(identifier, "operationType", "insert", "documentKey", "{", "_id", BCON_INT32(1), "}");
  struct stream_place valid = {.ts = UINT64_C(1) << 60, .event = true, .identity = place_identity(a, uuid, identifier)};
  const char *text = doc_str(place_token(a, &valid), "_data", "");
  parse_hex(a, arena_strndup(a, text, strnlen(text, 2 * (size_t)data[0])), data + 1, size - 1);
  return 0;
}
