// The router's own, internal transactions. The router starts one for an update that the client has sent outside a
// transaction, but that moves a document to another shard.
//
// The shards store the records for retries under the client's session, in the log entries that commit
// (common/service/requests/transaction_protocol.h). A retry of the write therefore gets the recorded reply, or it waits
// until the transaction is decided.
#ifndef SHARDLET_MONGOS_OWN_TRANSACTION_H
#define SHARDLET_MONGOS_OWN_TRANSACTION_H

#include "mongos/transactions/transactions.h"

// The router's pool of sessions for these transactions. They are reused, because a shard keeps each for 30 minutes.
struct own_sessions;
void own_sessions_free(struct own_sessions *s); // Accepts NULL.

struct own_transaction;
// Starts a transaction for a request that has none. Until it ends, every call to a shard for this request is one of its
// statements.
struct own_transaction *own_transaction_begin(struct request *r);

// Commits the transaction and frees `o`. Appends any writeConcernError to `concern`. If it fails because a shard did not
// reply, the client's retry finds the outcome. May yield.
[[nodiscard]] bool own_transaction_commit(struct own_transaction *o, bson_t *concern, struct error *err);
// Aborts the transaction after the error `cause`, and frees `o`. May yield.
void own_transaction_abort(struct own_transaction *o, const struct error *cause);

// Returns true if the write may succeed in a new transaction, because it met a conflict or a shard aborted it.
bool own_transaction_may_repeat(const struct error *err);
// Returns true if a shard has failed or become unreachable and the client's write is retryable. The write may then be
// sent again, whatever the transaction's outcome is.
bool own_transaction_is_lost(const struct request *r, const struct error *err);

#endif
