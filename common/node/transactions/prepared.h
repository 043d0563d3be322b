// A member's part in a two-phase commit. shardd/transactions/coordinator.h describes the protocol and its safety rules.
//
// To prepare, a participant logs a prepare record with the transaction's changes and locks. From then on, only the
// coordinator's decision ends the transaction, and neither a timeout nor a failover does (rule T3). prepared_wait.h has
// the rule for operations that meet a prepared transaction.
//
//   config.preparedTransactions {_id: {lsid: UUID, txnNumber}, coordinator: shard, time, ns, locks, c}
//
// A large transaction has the fields `parts` and `bytes` instead of `locks` and `c` (prepared_parts.h).
#ifndef SHARDLET_NODE_PREPARED_H
#define SHARDLET_NODE_PREPARED_H

#include "common/node/node.h"

#define PREPARED_NS "config.preparedTransactions"
#define PREPARED_PARTS_NS "config.preparedTransactionParts"

// Restores the prepared transactions with their locks (rule T2). Call it during the step-up, before any other operation
// can take a lock. May yield.
void prepared_restore(struct operation *op, struct node *n);

// --- the coordinator's side (shardd/transactions/coordinator.h) ---

// Checks out the request's open transaction for a two-phase commit. Returns NULL if the transaction is not open, or if
// it has executed a different number of statements (rule T6). The caller then uses transaction_outcome(). May yield.
[[nodiscard]] struct transaction *transaction_begin_coordination(struct request *r, struct error *err);
// Logs the decision to commit at `time`. One entry contains the coordinator's own changes, the session's commit record,
// and `doc` in the collection `ns`. A later primary delivers the decision from that document. On failure, *unknown is
// true if the entry was proposed and may still commit. Otherwise the transaction is aborted. May yield.
[[nodiscard]] bool transaction_decide(struct request *r, struct transaction *t, const char *ns, const bson_t *doc,
                                      uint64_t time, bool *unknown, struct error *err);
// Returns the loop time at which the transaction reaches transactionLifetimeLimitSeconds.
int64_t transaction_expiry_ms(const struct transaction *t);
// Aborts the transaction, and prevents its number from starting again (rule T4).
void transaction_abort_and_fence(struct transaction *t);
// Checks in the result of transaction_begin_coordination().
void transaction_end_coordination(struct transaction *t);
// Determines the outcome of the request's transaction, after any running commit has finished. It aborts a transaction
// that is still open. Returns true and sets *time if the transaction has committed. Fails with NoSuchTransaction if it
// can never commit (rule T4). find_decision() looks for the coordinator's document and its time. May yield.
[[nodiscard]] bool transaction_outcome(struct request *r, bool (*find_decision)(struct request *r, uint64_t *time),
                                       uint64_t *time, struct error *err);

#endif
