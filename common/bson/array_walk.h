// Walks over the elements of a well-formed array or document value, several times faster than libbson's iterator. No
// function yields.
#ifndef SHARDLET_BSON_ARRAY_WALK_H
#define SHARDLET_BSON_ARRAY_WALK_H

#include "common/bson/elements.h"

// Returns a walk that is positioned before the first element.
static inline struct elements array_walk(const bson_value_t *array) {
  return elements_in(array->value.v_doc.data, array->value.v_doc.data_len);
}

// Returns a walk that is positioned before the element that starts at this byte of the array.
static inline struct elements array_walk_from(const bson_value_t *array, size_t offset) {
  struct elements walk = array_walk(array);
  walk.next = offset;
  return walk;
}

// Moves to the next element and sets *out to its value, which points into the array. Returns false at the end.
static inline bool array_walk_next(struct elements *walk, bson_value_t *out) {
  return elements_next(walk) && elements_value(walk, out);
}

// Moves over at most `limit` elements, and returns their number. The last of them becomes the current element.
size_t array_walk_skip(struct elements *walk, size_t limit);
// Works like array_walk_skip(), but moves only over elements that have the type, the fixed size and the key length of
// the current element. It may stop before the last of them.
size_t array_walk_skip_similar(struct elements *walk, size_t limit);

#endif
