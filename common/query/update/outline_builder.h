// Outlines under construction: one level of a document or an array.
#ifndef SHARDLET_QUERY_OUTLINE_BUILDER_H
#define SHARDLET_QUERY_OUTLINE_BUILDER_H

#include "common/base/budget.h"
#include "common/query/update/outline.h"

enum outline_part { OUTLINE_REMOVED, OUTLINE_UPDATED, OUTLINE_INSERTED };

struct outline_level {
  struct arena *arena;
  bool array;
  bson_t *parts[3]; // of a document; NULL while there is nothing in it
  bson_t *below;    // s<field>; everything of an array
  size_t bytes;     // of the level as BSON, with the values
};

void outline_begin(struct outline_level *l, struct arena *a, bool array);
// name: of the field, or the index as text. An array's elements are updated, whether they were there or not.
void outline_add(struct outline_level *l, enum outline_part part, const char *name, size_t value_bytes);
void outline_add_below(struct outline_level *l, const char *name, const struct outline_level *below);
void outline_set_length(struct outline_level *l, int32_t n); // of an array that got shorter; before anything else
bool outline_is_empty(const struct outline_level *l);
const bson_t *outline_end(const struct outline_level *l);

// Finds fields of one document, or elements of an array, by their names. After some questions it knows where all are:
// an update may name 100,000 of them.
struct field_finder {
  bson_iter_t begin; // in front of the first one
  struct map *places;
  unsigned asked;
  struct budget *budget; // may be NULL; if it ends the search, the results are meaningless
};
bool field_find(struct field_finder *f, const char *name, bson_iter_t *out);
void field_finder_free(struct field_finder *f);

// The bytes of an element's value, without its type and name.
struct element_bytes {
  const uint8_t *data;
  size_t len;
};
struct element_bytes element_bytes(const bson_iter_t *it);
bool elements_equal(const bson_iter_t *a, const bson_iter_t *b); // type and value

#endif
