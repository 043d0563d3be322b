// The fields of an encoded index key (key.h): where each ends, and its value where that can be known.
//
// Equal values have one encoding, so a key does not say whether it was 1, 1.0 or NumberLong(1). An index therefore
// notes what it has met in each field: as long as that is one of them, the key says all.
#ifndef SHARDLET_BSON_KEY_FIELDS_H
#define SHARDLET_BSON_KEY_FIELDS_H

#include "common/bson/key.h"

enum { KEY_MAX_FIELDS = 32 }; // of an index, as MongoDB's limit

// Of the keys of a document, or of all that an index ever had. Stored as it is. All bits set: not known.
struct key_traits {
  uint8_t types[KEY_MAX_FIELDS];  // key_type_bit() of its values
  uint8_t arrays[KEY_MAX_FIELDS]; // key_array_bit() of the path's components that were arrays
};

uint8_t key_type_bit(const bson_value_t *v);

// Components count from 0; the last bit stands for all that are deeper, too.
static inline uint8_t key_array_bit(size_t component) {
  return (uint8_t)(1u << (component < 7 ? component : 7));
}

void key_traits_add(struct key_traits *restrict to, const struct key_traits *restrict more);

// The bytes of the field that `k` begins with; never more than k.len.
size_t key_field_length(struct key k, bool descending);

// The value of one whole field, of an index without a collation; a string is in `a`. types: the field's traits.
// false: the key does not say it: null (or missing), documents, arrays, rare types, numbers of several types.
bool key_field_value(struct arena *a, struct key field, bool descending, uint8_t types, bson_value_t *out);
// Whether it is null, missing, undefined or an empty array.
bool key_field_is_nullish(struct key field, bool descending);

#endif
