// A session's transaction as its router knows it: which shards take part, and what they have answered.
//
// Pure: sends nothing. transactions.h keeps one for each session, transaction_end.c commits and aborts.
#ifndef SHARDLET_MONGOS_TRANSACTION_H
#define SHARDLET_MONGOS_TRANSACTION_H

#include "common/service/requests/transaction_protocol.h"
#include "common/service/profiling/transaction_times.h"

enum transaction_state {
  TRANSACTION_UNKNOWN,    // this router has seen nothing of it but its end
  TRANSACTION_OPEN,       // takes statements
  TRANSACTION_COMMITTING, // a commit was sent; what became of it is not known yet
  TRANSACTION_COMMITTED,
  TRANSACTION_ABORTED,
};

// The config servers, which keep the database `admin`, take part under this name; a `shard` NULL below means them.
#define CONFIG_PARTICIPANT "config"

struct participant {
  const char *shard;
  int64_t statements; // that it has answered with ok: 1
  int64_t written_mb; // the size of its changes, if it has reported one
  bool wrote;
  bool confirmed; // it only read, and has said since that all of it holds
};

struct transaction {
  struct arena *arena; // of what belongs to this number
  int64_t number;      // txnNumber; -1 = none yet
  enum transaction_state state;
  const bson_t *lsid;
  const bson_t *read_concern; // for each shard's first statement; NULL = none
  const bson_t *for_client;   // of a router's own one: what its statements say of the client; NULL = it is a client's
  uint64_t placed_by; // the router's clock before it first read anything; 0: it need not care (transaction_may_route())
  struct participant *participants;
  size_t n, cap;
  int64_t contacted, requests; // shards that joined and statements sent, which the router has not counted yet
  struct transaction_times times;
  const char *recovery_shard; // the first that wrote: it coordinates, and knows the outcome; NULL = none wrote
  uint64_t pinned_to;         // the connection whose end aborts it (load_balancer.h); 0 = none
  uint64_t event_time;        // of its commit, for a repeated commit (common/net/loop/event_time.h)
  struct mutex turn;          // one command at a time
  size_t users;               // commands that have their turn or wait for it
};

// Forgets what there was. lsid and read_concern (may be NULL) are copied.
void transaction_reset(struct transaction *t, const bson_t *lsid, int64_t number, enum transaction_state state,
                       const bson_t *read_concern);

// What a command for a shard has of its client's envelope gives way to the transaction's, which transaction_join()
// adds.
bson_t *transaction_body(const struct transaction *t, struct arena *a, bson_t *body);
// Whether a statement may go by a routing table of that time. anew: the clock, when nothing that was read so far
// counts; else 0. err MigrationConflict.
bool transaction_may_route(struct transaction *t, uint64_t placed_at, uint64_t anew, struct error *err);
// Makes a command the next statement of the transaction on a shard, which takes part from now on.
void transaction_join(struct transaction *t, const char *shard, bson_t *body);
// The shard has answered it with ok: 1.
void transaction_answered(struct transaction *t, const char *shard, const bson_t *reply);
// The shard has refused the statement as the wrong one to ask, which ended what there was on it. If it was its first
// one the shard takes part no more: the statement, or a later one, may begin there anew.
void transaction_leave_shard(struct transaction *t, const char *shard);
// Of one that another router ran: this shard has committed it.
void transaction_found_writer(struct transaction *t, const char *shard);

// Whether what was written can be committed: config servers take no part in a commit of two phases. err 263.
bool transaction_can_commit(struct transaction *t, struct error *err);
size_t transaction_writers(const struct transaction *t);
// lsid, txnNumber, autocommit: what all commands of a transaction carry.
void transaction_append_id(const struct transaction *t, bson_t *body);
// The fields of commitTransaction, or of coordinateCommitTransaction when several shards wrote, for a shard.
void transaction_append_commit(const struct transaction *t, const struct participant *p, bson_t *body);

#endif
