// The field names of array elements.
#ifndef SHARDLET_BSON_ARRAY_KEY_H
#define SHARDLET_BSON_ARRAY_KEY_H

#include <stddef.h>
#include <stdint.h>

enum { ARRAY_KEY_BYTES = 11 };

// Writes the name of element i into `text`, sets *key to its start, and returns its length. Loops over long arrays use
// it instead of bson_uint32_to_string(), which calls snprintf() for every position from 1,000 on.
static inline size_t array_key(uint32_t i, const char **key, char text[ARRAY_KEY_BYTES]) {
  char *end = text + ARRAY_KEY_BYTES - 1, *at = end;
  *end = 0;
  do *--at = (char)('0' + i % 10);
  while (i /= 10);
  *key = at;
  return (size_t)(end - at);
}

#endif
