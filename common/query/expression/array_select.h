// Sorts the elements of an array by value, or selects the first of them in that order.
#ifndef SHARDLET_QUERY_ARRAY_SELECT_H
#define SHARDLET_QUERY_ARRAY_SELECT_H

#include "common/query/expression/expression_internal.h"

struct selection {
  bool descending;
  bool skips_null; // also skips undefined
  size_t limit;    // at least 1
};

// Returns a new array with the selected elements in order. Equal elements keep their order. It spends from the budget,
// so it may yield. If the evaluation is stopped, the result is incomplete.
bson_value_t array_select(struct evaluation *v, const bson_value_t *array, struct selection s);

#endif
