// The state of a running batch of writes. Its rounds (write_exec.c), their children (write_children.c) and the replies
// (write_replies.c) share it.
#ifndef SHARDLET_MONGOS_WRITE_EXECUTION_H
#define SHARDLET_MONGOS_WRITE_EXECUTION_H

#include "mongos/routing/shard_call.h"
#include "mongos/writes/write_batch.h"
#include "mongos/writes/write_target.h"

// The placement by which a round was routed.
struct route_seen {
  enum placement_kind kind;
  struct database_version db;
  struct chunk_version version;
};

struct execution {
  struct request *r;
  const struct write_command *w;
  struct write_result *out;
  struct batch *batch;
  struct arena *scratch; // temporary memory for targeting
  struct arena *outer;   // the request's arena; op->arena is the round's meanwhile
  const struct placement *p;
  struct route_seen seen;         // the placement of the last round
  bool new_route;                 // that placement differs from the one of the round before
  struct write_targeter targeter; // the current round's targeter
  struct coverage **covered;      // the finished ranges of each partly executed statement; NULL until there is one
  bool placement_renewed;         // an unroutable statement has caused a refresh, which happens only once
  bool renew;                     // that refresh is due after this round
  bool *elsewhere; // by statement: an upsert whose document belongs to another shard than its filter; may be NULL
  struct recorded {
    uint8_t n, n_modified;
  } *recorded; // by statement: the counts that shards have replayed from records; may be NULL
  int rounds;
  size_t counted; // see struct write_targeter
};

// Builds the call that sends a child batch. It fills the caller's `sequence`, which must live as long as the call.
void write_child_call(const struct execution *x, const struct batch_child *c, struct sequence *sequence,
                      struct shard_call *out);
// Processes a child's successful reply, in which individual statements may have failed.
void write_digest_reply(struct execution *x, const struct batch_child *c, const bson_t *reply);
// Processes a child's failed call. Returns false if the failure ends the whole command.
[[nodiscard]] bool write_digest_failure(struct execution *x, const struct batch_round *round,
                                        const struct batch_child *c, const struct shard_call *call, struct error *err);
// Implements batch_target_fn. `ctx` is the struct execution.
[[nodiscard]] bool write_route(void *ctx, size_t op, struct batch_targeting *out, struct error *err);

#endif
