// Presents a plan as explain shows it: a tree of stages, each with the rows that it has examined.
//
// The executor is a single loop, and the stages describe its steps in order. This table shows the stages of each kind
// of plan, including the position of SHARDING_FILTER:
//
//   no usable index                                       SHARDING_FILTER > COLLSCAN
//   index covers the shard key, no residual filter        FETCH > SHARDING_FILTER > IXSCAN
//   index does not cover it, or residual filter           SHARDING_FILTER > FETCH > IXSCAN
//   covered projection                                    PROJECTION_COVERED > SHARDING_FILTER > IXSCAN
//   count by keys alone                                   COUNT > COUNT_SCAN; COUNT > IXSCAN over several ranges
//   distinct, one document for each value                 PROJECTION_COVERED > DISTINCT_SCAN
//   the filter fixes the whole shard key                  FETCH > IXSCAN
//   unversioned or available                              no SHARDING_FILTER
//   an $or whose alternatives have an index each          SUBPLAN > FETCH > OR > IXSCAN, IXSCAN...
//   these, or parts of one index, each in the sort's order FETCH > SORT_MERGE > IXSCAN, IXSCAN...
//   {_id: v}, not sharded                                 EXPRESS_IXSCAN
//
// A plan without FETCH still reads a document if its key does not determine a needed value. totalDocsExamined counts
// such documents.
#ifndef SHARDLET_NODE_EXPLAIN_PLAN_H
#define SHARDLET_NODE_EXPLAIN_PLAN_H

#include "common/node/plans/executor.h"

enum stage_kind {
  STAGE_EOF,
  STAGE_COLLSCAN,
  STAGE_DRAWN,
  STAGE_IXSCAN,
  STAGE_EXPRESS,
  STAGE_FAST_COUNT,
  STAGE_COUNT_SCAN,
  STAGE_DISTINCT_SCAN,
  STAGE_SUBPLAN,
  STAGE_OR,
  STAGE_SORT_MERGE,
  STAGE_FETCH,
  STAGE_NEAR_SPHERE,
  STAGE_NEAR_PLANE,
  STAGE_SHARDING_FILTER,
  STAGE_SORT,
  STAGE_SKIP,
  STAGE_PROJECTION_SIMPLE,
  STAGE_PROJECTION_DEFAULT,
  STAGE_PROJECTION_COVERED,
  STAGE_LIMIT,
  STAGE_COUNT,
  STAGE_UPDATE,
  STAGE_DELETE,
};

enum { MAX_STAGES = 10 };

struct tree_shape {
  enum stage_kind root;     // the top stage: STAGE_COUNT, STAGE_UPDATE or STAGE_DELETE, or STAGE_EOF for none
  const bson_t *projection; // NULL = none
  bool projection_simple;
  int64_t skip, limit;
  bool sharded; // the collection is sharded
};

struct plan_tree {
  const struct query *query;
  const struct plan *plan; // NULL if the collection does not exist or nothing is read
  struct tree_shape shape;
  enum stage_kind stages[MAX_STAGES]; // root first
  size_t n;
  // The counters of the execution, or NULL if only the plan is shown.
  const struct exec_counters *counters;
  int64_t returned; // the rows that the root stage has returned
  int64_t counted;
  // The results that an explained write would have had.
  int64_t would_match, would_modify;
  bool would_upsert;
};

void plan_tree_make(struct plan_tree *t, const struct query *q, const struct plan *p, const struct tree_shape *s);
// Appends the fields of the root stage, with the lower stages nested in `inputStage`.
void plan_tree_append(struct arena *a, const struct plan_tree *t, bson_t *out);

#endif
