// Executes ordered statements on several shards in a few round trips.
//
// If the router visits one shard at a time, 1,000 ordered documents on 5 shards with a hashed key need about 800
// rounds. This module instead sends a run of statements to all their shards at once, in an internal transaction. The
// written statements are therefore always a prefix of the batch, which grows by whole runs.
//
// - If a statement fails, nothing of the run is written. The router sends the preceding statements again, and then that
//   statement alone. It then either succeeds or fails with its own error.
// - If a run conflicts with other writes, the router retries it, and eventually falls back to ordinary rounds.
// - If a few ordinary rounds suffice, the router uses those.
//
// Any error aborts a client's transaction, so its inserts go to all their shards at once as statements of that
// transaction.
//
// The parameter orderedWritesTogether=false selects MongoDB's behaviour, which visits one shard at a time.
#ifndef SHARDLET_MONGOS_WRITE_ORDERED_H
#define SHARDLET_MONGOS_WRITE_ORDERED_H

#include "mongos/writes/write_execution.h"

// Sends the next statements as a run if they qualify, and sets *shards to the number of shards that took part. If that
// is 0, the caller must execute an ordinary round. The statements can remain unexecuted, for example after a stale
// version. Returns false if the whole command fails. May yield.
bool write_together(struct execution *x, size_t *shards, struct error *err);
// Builds a round from the next run of inserts in a client's transaction. Returns false if there is no such run.
bool write_together_inside(struct execution *x, struct batch_round *round);

#endif
