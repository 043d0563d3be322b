// Runs each DDL command as a job with its own operation, so that the end of a request cannot interrupt a change halfway.
// A request that repeats a command joins the running job or receives its stored reply (common/node/catalog/ddl_retries.h).
//
// F2. If no request waits for a coordinator any more, its command is done, abandoned, or ordered before every later
//     request that changes the same data.
//
// A request stops waiting at its wtimeout or maxTimeMS, after killOp, or if its connection closes. A router passes its
// remaining time on, and it closes the connection before it replies. The job then ends in one of these ways:
//
// - Before ddl_decide(), it is abandoned. A new primary also abandons a recorded drop or rename that has no decision.
// - After ddl_decide(), it completes. A job that removes or renames documents decides only while it blocks their
//   namespaces on all shards, so later writes wait for it.
// - After ddl_continue_unattended(), it completes too. Such a job changes only the placement of documents.
//
// In each case, a later DDL command with an overlapping scope starts only after the job has ended.
#ifndef SHARDLET_SHARDD_DDL_RUN_H
#define SHARDLET_SHARDD_DDL_RUN_H

#include "shardd/ddl/ddl_locks.h"

struct ddl_jobs;
struct ddl_jobs *ddl_jobs_new(void);
void ddl_jobs_free(struct ddl_jobs *j); // No job may still be running. Accepts NULL.

typedef bool (*ddl_job_fn)(struct request *r, bson_t *reply, struct error *err);

// Runs a coordinator under rule F2, and waits for the result. fn gets its own request, and it starts after this member has
// recovered the work of earlier primaries.
[[nodiscard]] bool ddl_coordinate(struct request *r, struct ddl_scope scope, ddl_job_fn fn, bson_t *reply,
                                  struct error *err);
// Runs a participant's step in the same way. The step is never abandoned, because its coordinator will ask again.
[[nodiscard]] bool ddl_run(struct request *r, ddl_job_fn fn, bson_t *reply, struct error *err);

// The following functions do not yield.

// Returns true if the request would join a running job.
bool ddl_would_join(struct request *r);
// Returns true if the operation's job is abandoned. Such a job can take a moment to end.
bool ddl_is_abandoned(const struct operation *op, const struct shard *sh);
// Returns true if a coordinator's job with an overlapping scope is running.
bool ddl_is_running(const struct shard *sh, struct ddl_scope scope);
// Returns true if the operation's job must wait for a majority of each other participant, which only realisticFailures
// requires. A job with an internal write concern never waits (common/net/remote/provenance.h). Neither does a change of
// indexes or options, because its router awaits the client's write concern on each shard afterwards.
bool ddl_needs_majorities(const struct operation *op, const struct shard *sh);

// Keeps the operation from being killed if its job is abandoned. Call it before work that needs a cleanup. Fails if the
// operation has already been killed. The operation need not belong to a job.
[[nodiscard]] bool ddl_protect(struct operation *op, struct shard *sh, struct error *err);
// Permits the job's irreversible steps, and protects it. Fails with Interrupted if the job is abandoned. The job must
// hold its DDL lock, and keep it until the change is complete.
[[nodiscard]] bool ddl_decide(struct operation *op, struct shard *sh, struct error *err);
// Lets a job that copies documents continue without a request, as on MongoDB. Fails if the job is already abandoned.
[[nodiscard]] bool ddl_continue_unattended(struct operation *op, struct shard *sh, struct error *err);

// Prevents new commands from joining the running jobs in the database of `ns`. Call it just before an effect becomes
// visible, because an identical command that arrives afterwards refers to the new state.
void ddl_joined_no_more(struct shard *sh, const char *ns);

#endif
