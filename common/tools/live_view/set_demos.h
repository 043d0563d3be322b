// The demonstrations of the replica set view: "kill", "pause", "lag", "rollback" and "region".
#ifndef SHARDLET_LIVE_VIEW_SET_DEMOS_H
#define SHARDLET_LIVE_VIEW_SET_DEMOS_H

#include "common/tools/live_view/stage.h"

struct set_demo;

// Returns NULL if there is no such demonstration. Does not yield.
const struct set_demo *set_demo_find(const char *name);
// Runs a demonstration until its faults have ended, and reports its progress and its outcome as events. If `set` is
// NULL, it chooses the first shard that is suitable. May yield.
void set_demo_run(struct operation *op, const struct stage *s, const struct set_demo *demo, const char *set);

#endif
