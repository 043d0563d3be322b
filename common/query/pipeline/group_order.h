// Recognizes a $group that uses only the first document of each group in some order, such as the last sample of each
// series. An index with that order can then skip the other documents. No function here yields.
//
// The accumulators can be $first or $last after a $sort, $top or $bottom, their variants with n: 1, or $min or $max of
// a time series' time field. They must all need the same document.
#ifndef SHARDLET_QUERY_GROUP_ORDER_H
#define SHARDLET_QUERY_GROUP_ORDER_H

#include "common/query/pipeline/pipeline.h"

struct stage;

struct group_order {
  const bson_t *paths; // its names are the paths that the _id consists of
  const bson_t *order; // a sort pattern without those paths; it is not empty
  bool follows_sort;   // the _id is the first field of the preceding $sort, and the only accumulator is $first
};

// Returns the path of an _id of the form '$path' or {name: '$path'}, or NULL. Such an _id equates null with a missing
// field, as an index does.
const char *group_single_path(const bson_value_t *id);
// Returns true if the stage is a $group that has no accumulator but $last.
bool group_takes_only_last(const struct stage *s);
// Returns true if the remaining stages begin with such a $group, or with a $sort before it. These stages give the same
// groups for any input that includes the first document of each group. `date_path` may be NULL, or it names a field that
// is a date in every document. *out lives in `a`.
bool group_order_of(struct arena *a, const struct pipeline *p, const char *date_path, struct group_order *out);

#endif
