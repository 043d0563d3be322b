// Outlines under construction: one level of a document or an array.
#ifndef SHARDLET_QUERY_OUTLINE_BUILDER_H
#define SHARDLET_QUERY_OUTLINE_BUILDER_H

#include "common/base/budget.h"
#include "common/query/update/outline.h"

enum outline_part { OUTLINE_REMOVED, OUTLINE_UPDATED, OUTLINE_INSERTED };

struct outline_level {
  struct arena *arena;
  bool array;
  bson_t *parts[3]; // a document's d, u and i sections; each is NULL while it is empty
  bson_t *below;    // a document's s<field> entries, or all entries of an array
  size_t bytes;     // the size of this level as BSON, including the values
};

void outline_begin(struct outline_level *l, struct arena *a, bool array);
// Records a change. `name` is the field's name, or an array index as text. An array element is always recorded as
// updated, even if it is new.
void outline_add(struct outline_level *l, enum outline_part part, const char *name, size_t value_bytes);
void outline_add_below(struct outline_level *l, const char *name, const struct outline_level *below);
// Records the new length of an array that has become shorter. Call it before adding anything else.
void outline_set_length(struct outline_level *l, int32_t n);
bool outline_is_empty(const struct outline_level *l);
const bson_t *outline_end(const struct outline_level *l);

// Finds the fields of one document, or the elements of an array, by name. After a few searches it indexes all of them,
// because an update may name 100,000.
struct field_finder {
  bson_iter_t begin; // positioned before the first element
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
