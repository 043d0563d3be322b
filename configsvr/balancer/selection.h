// Chooses the migrations of a round. It lets the policy (common/sharding/balancer_policy.h) decide for one collection
// after another, until no two shards are available. All functions may yield, and their results are in op's arena.
//
// It first looks for migrations that neither orphans nor a recent failure block. Only the shards that remain available
// then repeat a failed migration.
//
// A drain takes a round for each chunk, so its rounds do not read all collections. They continue in the order of the
// names, and only one round in each interval examines everything.
//
// A rehearsal makes the same choices for a forecast, but it changes neither the cluster, the term nor the view.
// A round may only prepare migrations, by splitting chunks at zone bounds or by releasing orphans. A rehearsal applies
// such steps to its own copy of the collection, and continues until it reaches the first round that migrates.
#ifndef SHARDLET_CONFIGSVR_SELECTION_H
#define SHARDLET_CONFIGSVR_SELECTION_H

#include "configsvr/balancer/balancer_moves.h"
#include "configsvr/balancer/obstacles.h"

struct selection {
  struct operation *op;
  struct balancer_term *term;
  struct balancer_view *view;  // with its settings and shards
  struct obstacles *obstacles; // receives what prevents migrations; NULL makes the selection a rehearsal
  int64_t began_ms;            // monotonic time

  // The results, which the caller must zero.
  struct ordered_move *moves;
  size_t n, splits;           // the numbers of chosen migrations and of splits
  size_t retries;             // the chosen migrations that have just failed
  bool freed_range;           // it has ended the delay of orphans that block a drain
  bool timed_out;             // it has left collections unexamined, although shards were available
  size_t collections, chunks; // the numbers that it has read, as a measure of its work

  struct policy_move *chosen; // internal: the policy's result for one collection
};

// Fails if the collections or their sizes cannot be read.
[[nodiscard]] bool selection_run(struct selection *s, struct error *err);
// Rehearses the selection as if `c` were the only collection, and as if its flags allowed balancing. It must have its
// sizes. Sets c->kept unless the collection has been dropped.
[[nodiscard]] bool selection_rehearse_alone(struct selection *s, struct collection_view *c, struct error *err);

#endif
