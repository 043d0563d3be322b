// Transactions of clients through this router: one for each session, its last.
//
// A command of a transaction has it in request.transaction, from admission until its reply is made. Whoever sends to a
// shard for such a request sends a statement of the transaction (shard_call.c and the cursors do that by themselves).
// Any failure ends the transaction on all shards.
#ifndef SHARDLET_MONGOS_TRANSACTIONS_H
#define SHARDLET_MONGOS_TRANSACTIONS_H

#include "mongos/router.h"
#include "mongos/transactions/transaction.h"

struct transactions;
struct transactions *router_transactions_new(struct router *rt);
void router_transactions_free(struct transactions *all); // NULL is allowed

// Finds or begins the transaction that the request names, waits for its turn, and takes the transaction's fields off
// the request's body: what is sent on gets its own. err: it cannot go on like that; it stays as it was.
bool transactions_enter(struct request *r, struct error *err);
// The request's end: recoveryToken and errorLabels; a transaction that failed is aborted. Nothing without one.
void transactions_leave(struct request *r, bson_t *reply, const struct error *err);
// The session (NULL: all of them) has ended, and what it had open with it.
void transactions_forget(struct transactions *all, const uint8_t lsid[16]);
void router_transactions_status(const struct transactions *all, bson_t *out); // serverStatus.transactions
void router_transactions_append_idle(const struct transactions *all, bson_t *array, uint32_t *n); // rows of $currentOp
void router_transaction_describe(const struct request *r, bson_t *doc); // of an operation in one: `transaction`

// Committed or aborted, and counted. cause: of an abort, the error's codeName or "abort"; else NULL.
void transaction_set_state(struct router *rt, struct transaction *t, enum transaction_state state, const char *cause);
struct transaction_counts *transactions_counts(struct transactions *all);
// commitTransaction of the request's transaction: asks its shards. It may be asked again unless the error is a refusal.
bool transaction_commit(struct request *r, bson_t *reply, struct error *err);
bool transaction_is_refused(const struct error *err);
// A commit or an abort, to a shard's primary. They are idempotent: a repeated one is answered from its records.
bool transaction_ask(struct operation *op, struct router *rt, const char *shard, const bson_t *body, int64_t timeout_ms,
                     const bson_t **reply, struct error *err);
void transaction_abort_now(struct operation *op, struct router *rt,
                           const struct transaction *t); // waits for the shards
// Tells all who take part, in the background: who does not hear it ends the transaction by its age.
void transaction_abort_later(struct router *rt, const struct transaction *t);

#endif
