// The coordinator of a shard key change, which runs on the database's primary shard. It makes attempts, sends each step
// to all shards and reports progress. README.md describes the steps, and switch.h states the safety rules.
// reshard_coordinate() and the functions that take an operation may yield.
#ifndef SHARDLET_SHARDD_RESHARD_COORDINATOR_H
#define SHARDLET_SHARDD_RESHARD_COORDINATOR_H

#include "shardd/ddl/ddl_coordinator.h"

// The coordinator of one running command. `struct shard` lists them in `leads`.
struct lead {
  struct request *r; // the request from ddl_run(); r->ns is the collection
  struct shard *sh;
  const char *command;            // the client's command, such as "reshardCollection"
  bool aborted, commit_requested; // set by abortReshardCollection and commitReshardCollection
  bool decided;                   // the operation can no longer be aborted
  bool counted;                   // in serverStatus, as a resharding that has started
  int64_t started_ms, logged_ms;  // loop time
  bson_t *about;                  // the description for currentOp
  struct lead *next;

  // The state of the current attempt.
  uint8_t id[16];
  struct routing *routing; // the routing table when the attempt began
  struct shard_list shards;
  const bson_t **replies; // the replies of `shards` to the last step, in the arena that this step used
  bool copies;            // the change copies the documents, as resharding and unsharding do
  const char *state;      // MongoDB's name for the state
  struct progress {
    int64_t total_documents, total_bytes, documents, bytes, changes;
  } progress;
};

// reshard_coordinate() calls attempt(), and retries a few times if a failover or another change of the collection
// interferes. It fails with ConflictingOperationInProgress if this shard already coordinates such a change.
typedef bool (*reshard_attempt_fn)(struct operation *op, struct lead *co, struct error *err);
[[nodiscard]] bool reshard_coordinate(struct request *r, const char *command, reshard_attempt_fn attempt,
                                      struct error *err);
// Returns the coordinator for `ns`, or NULL. It is valid until the next yield.
struct lead *reshard_find_coordinator(const struct shard *sh, const char *ns);
// Fails with ConflictingOperationInProgress if the collection has a coordinator. Does not yield.
[[nodiscard]] bool reshard_check_none_running(const struct shard *sh, const char *ns, struct error *err);

// Checks that the collection is sharded and matches the request's collectionUUID.
[[nodiscard]] bool reshard_check_sharded(const struct lead *co, struct error *err);

// Starts the attempt on every shard. Each shard checks its collection against `key`, which is NULL if the collection
// gets no shard key.
[[nodiscard]] bool reshard_begin_attempt(struct operation *op, struct lead *co, const bson_t *key, struct error *err);
// Sends a step (steps.c) to all shards in parallel, without retries. `fields` may be NULL. Fails with the first shard's
// error, or with ReshardCollectionAborted.
[[nodiscard]] bool reshard_send_step(struct operation *op, struct lead *co, const char *step, const bson_t *fields,
                                     struct error *err);
// Returns the sum of a field over the replies to the last step.
int64_t reshard_sum_replies(const struct lead *co, const char *field);
// Fails with ReshardCollectionAborted if a client has aborted the operation.
[[nodiscard]] bool reshard_check_not_aborted(const struct lead *co, struct error *err);

// Reports the state and the progress in currentOp, the server log and config.changelog.
void reshard_report_state(struct operation *op, struct lead *co, const char *state);

// Starts the commit command for the config server: {<command>: ns, key, oldEpoch, newEpoch}.
bson_t *reshard_commit_command(struct arena *a, const struct lead *co, const char *command, const bson_t *key);
// Adds the change stream event to an outcome (swap.h). `extra` has the fields of its description besides the keys, and
// may be NULL.
void reshard_append_event(const struct lead *co, const char *type, const bson_t *key, const bson_t *extra,
                          bson_t *outcome);

#endif
