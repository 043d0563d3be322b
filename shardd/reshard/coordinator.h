// The coordinator of a shard key change, which runs on the database's primary shard. It makes attempts, sends each step
// to all shards and reports progress. lead_run() and the functions that take an operation may yield.
#ifndef SHARDLET_SHARDD_RESHARD_COORDINATOR_H
#define SHARDLET_SHARDD_RESHARD_COORDINATOR_H

#include "shardd/ddl/ddl_coordinator.h"

struct lead {
  struct request *r; // the request from ddl_run(); r->ns is the collection
  struct shard *sh;
  const char *command;         // the client's command, such as "reshardCollection"
  bool aborted, hurried;       // set by abortReshardCollection and commitReshardCollection
  bool decided;                // the operation can no longer be aborted
  int64_t since_ms, logged_ms; // loop time
  bson_t *about;               // for currentOp
  struct lead *next;

  // The state of the current attempt.
  uint8_t id[16];
  struct routing *routing; // the routing table when the attempt began
  struct shard_list all;
  const bson_t **replies; // the replies of `all` to the last step, in the arena that this step used
  bool copies;
  bool verifies;     // documents are copied, and all shards can compute checksums
  const char *state; // MongoDB's name for the state
  struct progress {
    int64_t all_documents, all_bytes, documents, bytes, changes;
  } progress;
};

// lead_run() calls attempt(), and retries a few times if a failover or another change of the collection interferes. It
// fails with ConflictingOperationInProgress if this shard already coordinates a change of the collection.
typedef bool (*lead_attempt)(struct operation *op, struct lead *l, struct error *err);
bool lead_run(struct request *r, const char *command, lead_attempt attempt, struct error *err);
// Returns the coordinator for `ns`, or NULL. It is valid until the next yield.
struct lead *lead_of(const struct shard *sh, const char *ns);

// Checks that the collection is sharded and matches the request's collectionUUID.
bool lead_check_sharded(const struct lead *l, struct error *err);

// Starts the attempt on every shard. Each shard checks its collection against `key`, which is NULL if the collection
// gets no shard key.
bool lead_begin(struct operation *op, struct lead *l, const bson_t *key, struct error *err);
// Sends a step (steps.c) to all shards in parallel, without retries. `fields` may be NULL. Fails with the first shard's
// error, or with ReshardCollectionAborted.
bool lead_step(struct operation *op, struct lead *l, const char *step, const bson_t *fields, struct error *err);
int64_t lead_sum(const struct lead *l, const char *field);  // Returns the sum of a field over the replies.
bool lead_goes_on(const struct lead *l, struct error *err); // Fails if the operation was aborted.

// Reports the state and the progress in currentOp, the server log and config.changelog.
void lead_report(struct operation *op, struct lead *l, const char *state);

// Starts the commit command for the config server: {<command>: ns, key, oldEpoch, newEpoch}.
bson_t *lead_commit(struct arena *a, const struct lead *l, const char *command, const bson_t *key);
// Adds the change stream event to an outcome (swap.h). `more` has the fields of its description besides the keys, and
// may be NULL.
void lead_event(const struct lead *l, const char *type, const bson_t *key, const bson_t *more, bson_t *outcome);

#endif
