// Leading a change of a shard key, on the database's primary shard: attempts, calls to all shards, progress.
#ifndef SHARDLET_SHARDD_RESHARD_COORDINATOR_H
#define SHARDLET_SHARDD_RESHARD_COORDINATOR_H

#include "shardd/ddl/ddl_coordinator.h"

struct lead {
  struct request *r; // of ddl_run(); r->ns is the collection
  struct shard *sh;
  const char *command;         // the client's: "reshardCollection"
  bool aborted, hurried;       // by abortReshardCollection, commitReshardCollection
  bool decided;                // it cannot be aborted any more
  int64_t since_ms, logged_ms; // loop time
  bson_t *about;               // for currentOp
  struct lead *next;

  // Of the attempt.
  uint8_t id[16];
  struct routing *routing; // when it began
  struct shard_list all;
  const bson_t **replies; // of these to the last step, in the arena of then
  bool copies;
  const char *state; // MongoDB's name for it
  struct progress {
    int64_t all_documents, all_bytes, documents, bytes, changes;
  } progress;
};

// Runs attempt(), and a few more where a failover or another change of the collection came in between. err
// ConflictingOperationInProgress: another one of this collection is led here.
typedef bool (*lead_attempt)(struct operation *op, struct lead *l, struct error *err);
bool lead_run(struct request *r, const char *command, lead_attempt attempt, struct error *err);
struct lead *lead_of(const struct shard *sh, const char *ns); // NULL = none; valid until the next yield

// Whether it is sharded, and the collection that the request's collectionUUID names.
bool lead_check_sharded(const struct lead *l, struct error *err);

// Every shard takes up its part. key: what their collections are checked against; NULL: it gets none.
bool lead_begin(struct operation *op, struct lead *l, const bson_t *key, struct error *err);
// A step (steps.c) on all shards at once, sent once. fields may be NULL. err: the first one's;
// ReshardCollectionAborted.
bool lead_step(struct operation *op, struct lead *l, const char *step, const bson_t *fields, struct error *err);
int64_t lead_sum(const struct lead *l, const char *field);  // over the replies
bool lead_goes_on(const struct lead *l, struct error *err); // false: it was aborted

// Shows state and progress in currentOp, the log and config.changelog.
void lead_report(struct operation *op, struct lead *l, const char *state);

// {<command>: ns, key, oldEpoch, newEpoch}: the beginning of a commit on the config server.
bson_t *lead_commit(struct arena *a, const struct lead *l, const char *command, const bson_t *key);
// Adds the event for change streams to an outcome (swap.h). more: of its description, besides the keys; may be NULL.
void lead_event(const struct lead *l, const char *type, const bson_t *key, const bson_t *more, bson_t *outcome);

#endif
