// Transactions that a router begins by itself, for a client's write that has to take effect on several shards at once
// or not at all, though the client gave it outside of a transaction.
//
// The shards keep the records for retries for the client's session (common/service/requests/transaction_protocol.h), in the
// entries that commit: whoever repeats the write gets its answer, or waits until it is decided.
#ifndef SHARDLET_MONGOS_OWN_TRANSACTION_H
#define SHARDLET_MONGOS_OWN_TRANSACTION_H

#include "mongos/transactions/transactions.h"

struct own_sessions; // a router's, which it uses again and again: shards remember each for half an hour
void own_sessions_free(struct own_sessions *s); // NULL is allowed

struct own_transaction;
// From here to its end all that is sent for the request is a part of it. The request has no transaction yet.
// told: change events name the client's session, as they do where MongoDB, too, needs a transaction.
struct own_transaction *own_transaction_begin(struct request *r, bool told);

enum own_outcome {
  OWN_COMMITTED,
  OWN_ABORTED, // nothing was written
  OWN_UNKNOWN, // a shard did not answer: a repetition by the client finds it out
};
// Either ends it: *o is gone. concern: a bson_t to which a writeConcernError is appended.
enum own_outcome own_transaction_commit(struct own_transaction *o, bson_t *concern, struct error *err);
void own_transaction_abort(struct own_transaction *o, const struct error *why);

// Whether the same again, in another transaction, may succeed: a conflict, or a shard that had to end it.
bool own_transaction_may_repeat(const struct error *err);
// Whether a shard was lost on the way, and the client's write is retryable: then it may be sent again, whatever became
// of the transaction.
bool own_transaction_is_lost(const struct request *r, const struct error *err);

#endif
