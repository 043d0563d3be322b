// Finds the plan that is cheapest to read to its end, by counting the keys of several plans in turn. This fetches no
// documents, and it stops when the first plan has no more keys. No function here yields.
#ifndef SHARDLET_NODE_KEY_COUNT_H
#define SHARDLET_NODE_KEY_COUNT_H

#include "common/node/plans/plan_run.h"

struct counted_plan {
  struct plan_run run; // only its scans are used, so that it can be saved and closed like any other run
  size_t id;
  int64_t key_cost, cost;
};

struct key_count {
  struct counted_plan *plans;
  size_t n, room;
  int64_t keys_left; // the count gives up after this many further keys
  size_t cheapest;   // The id of the result. It keeps the caller's value if the count gives up.
};

// Adds a plan that uses indexes and has run for a while, so that its counters show how many of its keys cause a fetch.
// Its cost is multiplied by `factor`.
[[nodiscard]] bool key_count_add(struct key_count *k, const struct plan_run *run, size_t id, int factor,
                                 struct error *err);
// Counts a few keys. The count is over when keys_left is 0, and its scans are then closed.
[[nodiscard]] bool key_count_step(struct key_count *k, struct error *err);

#endif
