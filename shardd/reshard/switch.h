// The atomic switch of all shards from the old shard key to the new one. It is the only phase of resharding that has a
// coordinator document. Both functions may yield.
//
// The coordinator marks the document as `decided` to commit. Before a rollback, it writes the document again without
// that mark. This write proves that the member is still primary, and it supersedes any decision that was in flight.
//
// Safety rules
// S1. The donors capture every change from the start of the clone (donor.h).
// S2. Every shard logs a critical section before the decision. The entry that switches the collection ends it (swap.h).
// S3. The coordinator decides only if the checksums of the donors and of the recipients are equal.
// S4. After the decision, any primary of the coordinator rolls forward, unless the config servers reject the commit.
// S5. No chunk of the collection migrates between the start and the switch.
#ifndef SHARDLET_SHARDD_RESHARD_SWITCH_H
#define SHARDLET_SHARDD_RESHARD_SWITCH_H

#include "shardd/reshard/coordinator.h"

// Waits until the copy, if there is one, has caught up. Then blocks all shards and performs the switch. `commit` is the
// command for the config server, and `outcome` describes the shards' work after it (swap.h).
[[nodiscard]] bool switch_over(struct operation *op, struct lead *co, const bson_t *commit, const bson_t *outcome,
                               struct error *err);

// Resumes a recorded switch. This is its ddl_steps function.
[[nodiscard]] bool switch_resume(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                 struct error *rejection, struct error *err);

#endif
