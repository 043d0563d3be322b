// Sorts the fields of embedded documents by name, as MongoDB does with the meta field of a measurement.
#ifndef SHARDLET_BSON_SORTED_FIELDS_H
#define SHARDLET_BSON_SORTED_FIELDS_H

#include "common/base/arena.h"
#include "common/base/budget.h"

// Sorts all documents within the top-level field `name`, at any depth. Arrays and the other fields keep their order.
// Returns `doc` itself or a copy in `a`. Returns NULL if the budget ends the work. `b` may be NULL.
[[nodiscard]] const bson_t *doc_sort_within(struct arena *a, const bson_t *doc, const char *name, struct budget *b,
                                            struct error *err);

#endif
