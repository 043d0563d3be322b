// Restores the spooled collections on the primary shard. The newest documents of each rehearsed collection are held back
// until the balancer has finished, so that they show where future inserts go. These functions yield.
#ifndef SHARDLET_CLI_PLAN_LOAD_H
#define SHARDLET_CLI_PLAN_LOAD_H

#include "deploy/cli/plan/rehearsal/session.h"

struct load;

// Creates the collections, inserts the older documents and builds the indexes. Adds a note for anything that the cluster
// rejects. Returns a state that the plan's arena owns, or NULL after an error.
[[nodiscard]] struct load *load_collections(struct session *s, struct error *err);
[[nodiscard]] bool load_newest(struct load *l, struct error *err); // Inserts the remaining documents.

#endif
