// The router's state of a session's transaction: its participants, and the statements that they have acknowledged.
//
// No function here sends a request or yields. transactions.h keeps one transaction for each session, and
// transaction_end.c commits and aborts it. shardd/transactions/coordinator.h states the safety rules.
#ifndef SHARDLET_MONGOS_TRANSACTION_H
#define SHARDLET_MONGOS_TRANSACTION_H

#include "common/service/requests/transaction_protocol.h"
#include "common/service/profiling/transaction_times.h"

enum transaction_state {
  TRANSACTION_UNKNOWN,    // this router has received only its commit or abort
  TRANSACTION_OPEN,       // accepts statements
  TRANSACTION_COMMITTING, // a commit was sent, and its outcome is not known yet
  TRANSACTION_COMMITTED,
  TRANSACTION_ABORTED,
};

// The participant name of the config servers, which store the database `admin`. Below, a NULL `shard` stands for it.
#define CONFIG_PARTICIPANT "config"

struct participant {
  const char *shard;
  int64_t statements; // the number of statements that it has acknowledged with ok: 1
  int64_t written_mb; // the size of its changes, if it has reported one
  bool wrote;
  bool committed_read_only; // it has only read, and it has acknowledged its commit
};

struct transaction {
  struct arena *arena; // is reset for each new txnNumber
  int64_t number;      // txnNumber; -1 = none yet
  enum transaction_state state;
  const bson_t *lsid;
  const bson_t *read_concern; // for each shard's first statement; NULL = none
  const bson_t *for_client;   // the field forClient of an internal transaction; NULL for a client's transaction
  // The router's cluster time before the first read. It is 0 if transaction_may_route() has nothing to check.
  uint64_t placement_time;
  struct participant *participants;
  size_t n, cap;
  int64_t contacted, requests; // shards that joined and statements sent, which the router has not counted yet
  struct transaction_times times;
  const char *recovery_shard; // the first shard that has written, which coordinates the commit; NULL = none
  uint64_t pinned_to;         // the connection whose closing aborts it (load_balancer.h); 0 = none
  bool majority_waits;        // a participant may not satisfy w: "majority" with the commit alone
  uint64_t event_time;        // the event time of its commit, for a repeated commit (common/net/loop/event_time.h)
  bool lost_statement;        // a statement has failed without the mutex, so the holder of the mutex must abort it
  // The request that routes the running statement. It is the client's, or the nested one that reads a view's collection.
  const struct request *statement;
  bool first_statement;
  struct stale_rejections {
    bool any;
    size_t left;      // the shards that have thereby ceased to be participants
    bool fatal;       // the statement must fail
  } stale;            // since the statement was last routed
  struct mutex mutex; // admits one command at a time
  size_t n_commands;  // the commands that hold the mutex or wait for it
};

// Replaces the session's previous transaction with this one. Copies lsid and read_concern, which may be
// NULL.
void transaction_reset(struct transaction *t, const bson_t *lsid, int64_t number, enum transaction_state state,
                       const bson_t *read_concern);

// Returns the body for a call to a shard, before transaction_join() adds the transaction's fields. In an internal
// transaction, that is a copy in `a` in which forClient replaces the client's session and concerns.
bson_t *transaction_body(const struct transaction *t, struct arena *a, bson_t *body);
// Checks that a statement may use a routing table whose placement dates from `placed_at`. Fails with MigrationConflict
// if the placement is newer than the transaction. If the statement repeats all of the transaction's reads so far, the
// caller passes the current cluster time as `restart_time`, and the check succeeds. Otherwise it passes 0.
[[nodiscard]] bool transaction_may_route(struct transaction *t, uint64_t placed_at, uint64_t restart_time,
                                         struct error *err);
// Adds the fields that make `body` the transaction's next statement on a shard. The shard becomes a participant.
void transaction_join(struct transaction *t, const char *shard, bson_t *body);
// Counts a statement that the shard has acknowledged with ok: 1 (rule T6), and records whether the shard has written.
void transaction_answered(struct transaction *t, const char *shard, const bson_t *reply);
// Handles a statement that the shard has rejected as stale or as a read of a view. If it was the first statement there,
// the shard has aborted the transaction. It is then no longer a participant, and the function returns true.
bool transaction_leave_shard(struct transaction *t, const char *shard);
// Records that the shard has rejected a statement as stale. `continues` means that it has kept the earlier statements.
void transaction_note_stale(struct transaction *t, const char *shard, bool continues);
// Returns true if the request may be routed again after the recorded rejections. As on MongoDB, a client's statement may
// only if it is the first and has involved a single shard. The reads of $lookup, the statements of an internal transaction
// and `excused` rejections are exempt from that rule, but not if a shard has lost earlier statements.
bool transaction_may_reroute(struct transaction *t, const struct request *r, bool excused);
// Records that this shard has committed a transaction that another router has run.
void transaction_add_recovered_writer(struct transaction *t, const char *shard);

// Checks that the writes can be committed. Fails with OperationNotSupportedInTransaction if both the config servers and
// a shard have written, because the config servers take no part in a two-phase commit.
[[nodiscard]] bool transaction_can_commit(struct transaction *t, struct error *err);
size_t transaction_writers(const struct transaction *t); // Returns the number of participants that have written.
// Appends lsid, txnNumber and autocommit, which every command of a transaction carries.
void transaction_append_id(const struct transaction *t, bson_t *body);
// Builds the commit for a participant. That is coordinateCommitTransaction if `p` is one of several shards that have
// written, and commitTransaction otherwise.
void transaction_append_commit(const struct transaction *t, const struct participant *p, bson_t *body);

#endif
