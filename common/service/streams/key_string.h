// MongoDB's KeyString encoding, as far as resume tokens need it. The bytes of two values compare as the values do.
//
// A decimal is encoded as the nearest double. The type bits, which tell the numeric types apart, are not produced.
#ifndef SHARDLET_SERVICE_KEY_STRING_H
#define SHARDLET_SERVICE_KEY_STRING_H

#include <bson/bson.h>

#include "common/base/buf.h"

enum key_string_byte {
  KEY_STRING_END = 0x04,
  KEY_STRING_NULL = 0x14,
  KEY_STRING_ZERO = 0x29,
  KEY_STRING_ONE_BYTE = 0x2B, // a positive integer follows, doubled; each higher type byte adds one byte, up to eight
  KEY_STRING_FALSE = 0x6E,
  KEY_STRING_TRUE = 0x6F,
  KEY_STRING_TIMESTAMP = 0x82,
};

void key_string_append(struct buf *to, const bson_value_t *v);
// Returns whether the document contains a decimal that no double equals. Another document can then have its encoding.
bool key_string_rounds(const bson_t *doc);

#endif
