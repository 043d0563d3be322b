// The background job that deletes the oldest documents of a capped collection until it is within its limits. It never
// deletes the newest document.
//
// The job has its own operation, so that it finishes even if the request that needs it is killed or runs out of time. The
// request's log entry stores a row {_id, collection: UUID} in config.system.capped_evictions, which the job deletes at its
// end. The job deletes nothing unless that row exists, and a new primary restarts it from the row. If the collection
// moves to another shard meanwhile, its next insert evicts the rest.
#ifndef SHARDLET_NODE_CAPPED_TRIM_H
#define SHARDLET_NODE_CAPPED_TRIM_H

#include "common/node/node.h"

struct trim;

// Adds the job's row to the current entry of `w`, and starts the job. The caller must hold the collection's namespace lock,
// propose the entry before it yields, and release the result. Does not yield.
struct trim *trim_start(struct node *n, struct write *w, const struct collection *c);
void trims_resume(struct node *n); // Restarts the unfinished jobs on a new primary. Does not yield.
// Waits until the job has ended, and makes its deletions count for the operationTime of `op`. An interruption only ends the
// wait, because the request has already taken effect. May yield.
void trim_await(struct operation *op, struct trim *t);
void trim_release(struct trim *t); // Lets the job continue. Accepts NULL, and does not yield.

#endif
