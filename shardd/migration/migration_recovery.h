// Completes the migrations that a failover or a killed operation has left unfinished. Only the functions that take an
// operation may yield.
//
// - If a coordinator document has no decision, its commit may have succeeded or may still be in flight. The donor raises
//   the chunk's version, so that a delayed commit must fail. It then reads the owner and stores the decision. No refresh
//   of the namespace's metadata completes before that.
// - If a coordinator document has a decision, the donor sends it until the recipient acknowledges it.
// - A recipient drops its staged files. An adopted range keeps its critical section until the decision is known.
#ifndef SHARDLET_SHARDD_MIGRATION_RECOVERY_H
#define SHARDLET_SHARDD_MIGRATION_RECOVERY_H

#include "shardd/shard.h"

// Determines and stores the decision of each undecided migration of `ns`, except a running one. The namespace's refresh
// calls it, so calls for one namespace do not overlap. Fails if the config server is unavailable or the write fails.
[[nodiscard]] bool migration_decide_all_of(struct operation *op, struct shard *sh, const char *ns, struct error *err);

// Restores the critical sections from their documents. Call it during the step-up, before the member serves as primary.
void migration_restore_sections(struct shard *sh);

// Drops the staged files and pending range deletions of failed incoming migrations. If a range is adopted, resumes the
// wait for its decision in the background.
[[nodiscard]] bool migration_recover_received(struct operation *op, struct shard *sh, struct error *err);

// Starts a fiber that recovers all unfinished migrations. It retries until it succeeds or the member steps down.
void migration_recover_soon(struct shard *sh);

// Decides the earlier outgoing migrations of `ns` and delivers their decisions. A new one must not start if this fails.
[[nodiscard]] bool migration_finish_earlier(struct operation *op, struct shard *sh, const char *ns, struct error *err);

#endif
