// Transactions over several shards, from the side of one that others decide about.
//
// Preparing writes a document with the transaction's changes and locks: from then on it neither ends by itself nor with
// its primary, until the coordinator's decision comes, or is asked for. A later primary takes the locks again before it
// serves anything. prepared_wait.h has the rule for operations that meet a prepared transaction.
//
//   config.preparedTransactions {_id: {lsid: UUID, txnNumber}, coordinator: shard, time, ns, locks, c}
//
// A large transaction has the fields `parts` and `bytes` instead of `locks` and `c` (prepared_parts.h).
#ifndef SHARDLET_NODE_PREPARED_H
#define SHARDLET_NODE_PREPARED_H

#include "common/node/node.h"

#define PREPARED_NS "config.preparedTransactions"
#define PREPARED_PARTS_NS "config.preparedTransactionParts"

// While the member steps up, before anybody else may take a lock.
void prepared_restore(struct operation *op, struct node *n);

// --- the coordinator's side (shardd/transactions/coordinator.h) ---

// The shard that decides is one that wrote: its entry with its own changes is the decision.
// NULL: not to be coordinated (any more, or not now): transaction_outcome() says more.
struct transaction *transaction_to_coordinate(struct request *r, struct error *err);
// Proposes changes, the session's record and `doc`, of which a later primary finishes the rest, as one entry with
// `time`. false: refused, or (*unknown) only the log knows.
bool transaction_decide(struct request *r, struct transaction *t, const char *ns, const bson_t *doc, uint64_t time,
                        bool *unknown, struct error *err);
void transaction_give_up(struct transaction *t);     // it is aborted, and cannot begin again under its number
void transaction_coordinated(struct transaction *t); // the request is done with it
// What became of the request's transaction, once nothing of it is under way: true with its time, or NoSuchTransaction,
// and then it never will be committed. decision: whether the coordinator's document is there, and its time.
bool transaction_outcome(struct request *r, bool (*decision)(struct request *r, uint64_t *time), uint64_t *time,
                         struct error *err);

#endif
