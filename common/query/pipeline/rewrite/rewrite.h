// Reorders the stages of a pipeline as MongoDB 8.0 does. README.md lists the rules.
//
// The rewrites read only the stages' specifications, and they accept malformed ones. The daemons and the tools that
// analyze logged commands therefore share them. They may yield only through the work budget of `vars`.
#ifndef SHARDLET_QUERY_REWRITE_H
#define SHARDLET_QUERY_REWRITE_H

#include "common/query/expression/expression.h"

struct rewrite_stage {
  const char *name;
  bson_value_t spec;
  struct stage *parsed; // belongs to the caller; NULL in a stage that a rewrite has created
  const bson_t *pushed; // a filter for the end of the sub-pipeline of a $unionWith or $lookup; may be NULL
};

// The caller sets the fields before `stages`, and zeroes the others.
struct rewrite {
  struct arena *arena;    // owns the list and all new specifications
  struct variables *vars; // NULL if the pipeline will not run. Its variables then count as ordinary values.
  bool may_collate;       // strings may be compared under a collation other than the simple one
  bool may_spill;         // a sort may use the disk
  bool has_plain_ids;     // no document of the source has an array as its _id
  struct rewrite_stage *stages;
  size_t n, capacity;
  bool selects_shards;    // conditions move only as far as they do in MongoDB's router
  bool held_by_collation; // a condition would have moved further without `may_collate`
  size_t work;            // the bytes that were searched or copied
};

// Appends a stage. Its name and specification must outlive the list.
void rewrite_add(struct rewrite *r, struct rewrite_stage stage);
// Applies all rewrites to the list. If the pipeline is huge or the budget ends, some stages stay where they are.
void rewrite_run(struct rewrite *r);
// Returns the filter that selects the shards. It may be empty. Call it before rewrite_run().
const bson_t *rewrite_target_filter(const struct rewrite *r);

// Returns true if the filter consists only of guards. A guard is a condition that the rewrites have added, and it
// rejects the documents that a later $unwind would drop.
bool filter_is_guard(const bson_t *filter);
// Returns true if no document can make the filter fail. It uses only the fields `arena` and `vars`.
bool filter_is_safe(struct rewrite *r, const bson_value_t *filter);

#endif
