// The atomic switch of all shards from the old shard key to the new one. It is the only phase of resharding that has a
// coordinator document. Both functions may yield.
//
// Invariants
// - The document is marked `decided` only after every shard has logged its critical section and every recipient has all
//   documents. From then on the operation rolls forward, unless the config server rejects the commit.
// - The coordinator orders a rollback only after it has written the document again without `decided`. That write proves
//   that the member is still primary, and it supersedes any decision that was in flight.
#ifndef SHARDLET_SHARDD_RESHARD_SWITCH_H
#define SHARDLET_SHARDD_RESHARD_SWITCH_H

#include "shardd/reshard/coordinator.h"

// Lets the copy catch up if there is one, blocks all shards, and performs the switch. `commit` is the command for the
// config server, and `outcome` describes the shards' work after it (swap.h).
bool switch_over(struct operation *op, struct lead *l, const bson_t *commit, const bson_t *outcome, struct error *err);

// Resumes a recorded switch. This is its ddl_steps function.
bool switch_resume(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                   struct error *err);

#endif
