// Finds the end of a PROXY protocol header. Read as the length of a message, both signatures exceed every limit.
#include <string.h>

#include "common/net/server/balanced.h"

enum { TEXT_MAX_BYTES = 107, BINARY_FIXED_BYTES = 16 };

static bool may_begin_with(const uint8_t *data, size_t len, const char *signature, size_t signature_len) {
  return !memcmp(data, signature, len < signature_len ? len : signature_len);
}

bool proxy_header_find(const uint8_t *data, size_t len, size_t *header) {
  static const char text[] = "PROXY ", binary[] = "\r\n\r\n\0\r\nQUIT\n";
  *header = 0;
  if (!len) return false;
  if (may_begin_with(data, len, text, sizeof text - 1)) {
    const uint8_t *end = memchr(data, '\n', len < TEXT_MAX_BYTES ? len : TEXT_MAX_BYTES);
    if (end) *header = (size_t)(end - data) + 1;
    return end || len >= TEXT_MAX_BYTES;
  }
  if (!may_begin_with(data, len, binary, sizeof binary - 1)) return true;
  if (len < BINARY_FIXED_BYTES) return false;
  *header = BINARY_FIXED_BYTES + ((size_t)data[BINARY_FIXED_BYTES - 2] << 8 | data[BINARY_FIXED_BYTES - 1]);
  return len >= *header;
}
