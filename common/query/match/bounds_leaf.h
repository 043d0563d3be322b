// The keys that a document can have in one field of an index, if it satisfies one condition on that field.
#ifndef SHARDLET_QUERY_BOUNDS_LEAF_H
#define SHARDLET_QUERY_BOUNDS_LEAF_H

#include "common/query/match/intervals.h"
#include "common/query/match/match_internal.h"

struct leaf_field {
  struct arena *arena;
  bool collated; // its keys are
  bool arrays;   // its path may contain arrays
  // The key null means null or missing. Not so below an array: {a: []} has it for "a.b", and {"a.b": null} is false.
  bool null_is_exact;
  bool of_expression; // the condition compares as $expr does, across types
};

// *exact: each document with such a key satisfies it.
struct interval_set bounds_of_leaf(const struct leaf_field *b, const struct match_node *n, bool *exact);
// Under a hashed field only equalities say anything: the points of their hashes. Different values may share a hash.
struct interval_set bounds_of_hashes(struct arena *a, const struct match_node *n);

#endif
