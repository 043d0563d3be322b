// The clients' transactions on this router. The router keeps the last transaction of each session.
//
// request.transaction is set from a command's admission until its reply is complete. Every call to a shard for such a
// request is a statement of the transaction. shard_call.c and the cursors add the necessary fields. Any error aborts
// the transaction on all shards.
#ifndef SHARDLET_MONGOS_TRANSACTIONS_H
#define SHARDLET_MONGOS_TRANSACTIONS_H

#include "mongos/router.h"
#include "mongos/transactions/transaction.h"

struct transactions;
struct transactions *router_transactions_new(struct router *rt);
void router_transactions_free(struct transactions *all); // Accepts NULL.

// Returns true if this router runs the request's transaction, and its commit has not begun. Does not yield.
bool transactions_is_open_for(const struct request *r);
// Finds or starts the request's transaction, and waits until no other command uses it. Removes the transaction's fields
// from the request's body, because each call to a shard gets its own. On failure, the transaction is unchanged.
[[nodiscard]] bool transactions_enter(struct request *r, struct error *err);
// Finishes a request. Appends recoveryToken and errorLabels, and aborts the transaction if the request has failed. It
// sends the abort in the background.
void transactions_leave(struct request *r, bson_t *reply, const struct error *err);
// Discards the transaction of a session that has ended, or of all sessions if `lsid` is NULL.
void transactions_forget(struct transactions *all, const uint8_t lsid[16]);
void router_transactions_status(const struct transactions *all, bson_t *out); // Appends serverStatus.transactions.
// Appends the $currentOp documents of idle transactions.
void router_transactions_append_idle(const struct transactions *all, bson_t *array, uint32_t *n);
// Appends the field `transaction` for an operation that runs in one.
void router_transaction_describe(const struct request *r, bson_t *doc);
// Aborts the open transactions that are tied to a connection that has ended.
void transactions_abort_pinned(struct transactions *all, uint64_t connection);

// Marks the transaction as committed or aborted, and counts it. For an abort, `cause` is the error's codeName or
// "abort". Otherwise it is NULL.
void transaction_set_state(struct router *rt, struct transaction *t, enum transaction_state state, const char *cause);
struct transaction_counts *transactions_counts(struct transactions *all);
// Commits the request's transaction on its shards, and waits for them. After a failure, the commit may be retried
// unless transaction_commit_was_rejected() returns true for the error.
[[nodiscard]] bool transaction_commit(struct request *r, bson_t *reply, struct error *err);
// Returns true if a shard's error proves that the transaction has not committed. After any other error, the transaction
// may have committed, and the client retries the commit.
bool transaction_commit_was_rejected(const struct error *err);
// Sends a commit or an abort to a shard's primary and waits for the reply. Both are idempotent, because the shard
// replies to a repeated request from its records. timeout_ms does not apply if call_is_for_client() is true.
[[nodiscard]] bool transaction_call_shard(struct operation *op, struct router *rt, const char *shard,
                                          const bson_t *body, int64_t timeout_ms, const bson_t **reply,
                                          struct error *err);
// Aborts the transaction on its shards and waits for them.
void transaction_abort_now(struct operation *op, struct router *rt, const struct transaction *t);
// Aborts the transaction on its shards in the background. A shard that misses the message aborts it when it expires.
void transaction_abort_later(struct router *rt, const struct transaction *t);
// Waits until each participant has a primary, or until the search for it has failed.
void transaction_await_primaries(struct operation *op, struct router *rt, const struct transaction *t);

#endif
