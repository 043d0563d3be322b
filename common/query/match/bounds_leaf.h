// The keys that a document can have in one field of an index, if it satisfies one condition on that field.
#ifndef SHARDLET_QUERY_BOUNDS_LEAF_H
#define SHARDLET_QUERY_BOUNDS_LEAF_H

#include "common/query/match/intervals.h"
#include "common/query/match/match_internal.h"

struct leaf_field {
  struct arena *arena;
  bool collated; // the keys are encoded under a collation
  bool arrays;   // its path may contain arrays
  // The key null means that the field is null or missing. That is not true below an array: {a: []} has the key null for
  // "a.b", but it does not match {"a.b": null}.
  bool null_is_exact;
  bool of_expression; // the condition compares as $expr does, across types
};

// Returns the keys. Sets *exact if every document with such a key satisfies the condition.
struct interval_set bounds_of_leaf(const struct leaf_field *b, const struct match_node *n, bool *exact);
// Returns the bounds of a hashed field. Only equalities restrict it, to the points of their hashes. Different values
// may share a hash.
struct interval_set bounds_of_hashes(struct arena *a, const struct match_node *n);

#endif
