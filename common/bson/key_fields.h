// Finds the end of each field of an encoded index key (key.h), and decodes its value where that is possible.
//
// Equal values have the same encoding, so a key does not show whether it came from 1, 1.0 or NumberLong(1). An index
// therefore records the types that it has seen in each field. As long as that is a single type, the key determines the
// value.
#ifndef SHARDLET_BSON_KEY_FIELDS_H
#define SHARDLET_BSON_KEY_FIELDS_H

#include "common/bson/key.h"

enum { KEY_MAX_FIELDS = 32 }; // MongoDB's limit on the fields of an index

// The types and arrays in the keys of one document, or in all keys that an index has ever had. The struct is stored as
// it is. If all bits are set, the traits are unknown.
struct key_traits {
  uint8_t types[KEY_MAX_FIELDS];  // for each field, the key_type_bit() of its values
  uint8_t arrays[KEY_MAX_FIELDS]; // key_array_bit() of the path's components that were arrays
};

uint8_t key_type_bit(const bson_value_t *v);

// Returns the bit for a component, counted from 0. The last bit also stands for all deeper components.
static inline uint8_t key_array_bit(size_t component) {
  return (uint8_t)(1u << (component < 7 ? component : 7));
}

void key_traits_add(struct key_traits *restrict to, const struct key_traits *restrict more);

// Returns the length of the first field of `k`, which is at most k.len.
size_t key_field_length(struct key k, bool descending);

// Decodes one whole field of an index without a collation. `types` is the field's entry in the traits, and a string is
// allocated from `a`. Returns false if the key does not determine the value. That is so for null (which may be
// missing), documents, arrays, rare types, and numbers of several types.
bool key_field_value(struct arena *a, struct key field, bool descending, uint8_t types, bson_value_t *out);
// Whether it is null, missing, undefined or an empty array.
bool key_field_is_nullish(struct key field, bool descending);

#endif
