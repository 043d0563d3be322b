// Finding a field of a document.
//
// Commands and documents are asked for their fields by name all the time. libbson's iterator takes every element apart
// on the way; here only types and lengths are looked at until the name is met, and the iterator begins there.
#include <string.h>

#include "common/bson/doc.h"

static uint32_t read_u32(const uint8_t *p) {
  return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

// What a value of each type has: so many bytes, or COUNTED: its first four say how many, and so many more. ELSEWHERE:
// it takes libbson to tell.
enum { COUNTED = 0x40, ELSEWHERE = 0x80 };

static const uint8_t value_sizes[] = {
    [BSON_TYPE_EOD] = ELSEWHERE,
    [BSON_TYPE_DOUBLE] = 8,
    [BSON_TYPE_UTF8] = COUNTED | 4,
    [BSON_TYPE_DOCUMENT] = COUNTED,
    [BSON_TYPE_ARRAY] = COUNTED,
    [BSON_TYPE_BINARY] = COUNTED | 5,
    [BSON_TYPE_UNDEFINED] = 0,
    [BSON_TYPE_OID] = 12,
    [BSON_TYPE_BOOL] = 1,
    [BSON_TYPE_DATE_TIME] = 8,
    [BSON_TYPE_NULL] = 0,
    [BSON_TYPE_REGEX] = ELSEWHERE,
    [BSON_TYPE_DBPOINTER] = ELSEWHERE,
    [BSON_TYPE_CODE] = COUNTED | 4,
    [BSON_TYPE_SYMBOL] = COUNTED | 4,
    [BSON_TYPE_CODEWSCOPE] = ELSEWHERE,
    [BSON_TYPE_INT32] = 4,
    [BSON_TYPE_TIMESTAMP] = 8,
    [BSON_TYPE_INT64] = 8,
    [BSON_TYPE_DECIMAL128] = 16,
};

// How many bytes the value of `left` bytes at most has; more than `left`: that cannot be said here.
static size_t value_bytes(uint8_t type, const uint8_t *value, size_t left) {
  uint8_t size = type < sizeof value_sizes ? value_sizes[type] : ELSEWHERE;
  if (size < COUNTED) return size;
  return size == ELSEWHERE || left < 4 ? left + 1 : (size_t)read_u32(value) + (size & (COUNTED - 1));
}

bool doc_get_n(const bson_t *doc, const char *name, size_t n, bson_iter_t *it) {
  const uint8_t *data = bson_get_data(doc);
  size_t at = 4, end = doc->len - 1; // of the closing zero
  while (at < end) {
    size_t key = at + 1, left = end - key;
    if (left > n && data[key + n] == 0 && !memcmp(data + key, name, n))
      return bson_iter_init_from_data_at_offset(it, data, doc->len, (uint32_t)at, (uint32_t)n);
    size_t value = key + strlen((const char *)data + key) + 1; // a zero is there: the document's last byte is one
    if (value > end) break;
    size_t bytes = value_bytes(data[at], data + value, end - value);
    if (bytes > end - value) break;
    at = value + bytes;
  }
  // The end; or an element that only libbson understands (a regex, something damaged).
  return at < end && bson_iter_init(it, doc) && bson_iter_find_w_len(it, name, (int)n);
}
