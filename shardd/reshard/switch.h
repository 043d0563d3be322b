// From the old shard key to the new one, on all shards at one moment: the only part that is recorded.
//
// Invariants
// - The document says `decided` only after every shard has its critical section in its log, and every recipient all
//   documents. From then on it goes forward, unless the config server refuses.
// - Shards are told to undo only after the document was written once more without `decided`: by a member that is still
//   primary, and behind a decision that may have been on its way.
#ifndef SHARDLET_SHARDD_RESHARD_SWITCH_H
#define SHARDLET_SHARDD_RESHARD_SWITCH_H

#include "shardd/reshard/coordinator.h"

// Lets the copy catch up, if there is one, blocks all shards, and carries it out. commit: the config server's command;
// outcome: what the shards do then (swap.h).
bool switch_over(struct operation *op, struct lead *l, const bson_t *commit, const bson_t *outcome, struct error *err);

// Its ddl_steps.
bool switch_resume(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                   struct error *err);

#endif
