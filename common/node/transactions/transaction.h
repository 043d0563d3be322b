// The transactions of this member. The statements of a transaction read through one view, and their changes are
// proposed atomically, as one log entry or as an entry group (common/store/entry_group.h).
//
// An open transaction is a proposal that has not been sent. Its write holds its changes and their locks, and its
// statements see those changes through its view. The commit's entry also contains the session's commit record, by which
// a repeated commit is recognized. An error in a statement aborts the transaction and releases its locks.
//
// Invariants
// - An open transaction can commit only in the term in which it began, because a later primary may change what it read.
// - One command uses a transaction at a time. Other commands of the session wait.
// - An open transaction is aborted after transactionLifetimeLimitSeconds, when its session ends, when the session uses
//   a higher txnNumber, and when another write has waited too long for one of its namespaces (write_is_unwanted()).
//
// prepared.h describes the transactions that write on several shards.
#ifndef SHARDLET_NODE_TRANSACTION_H
#define SHARDLET_NODE_TRANSACTION_H

#include "common/node/node.h"

struct transactions; // all transactions of a node

struct transactions *transactions_new(struct node *n);
void transactions_free(struct transactions *all); // Accepts NULL.

// Admits a command, and sets r->transaction if the command is a statement of a transaction. May wait for another
// command of the session. Fails with errors such as NoSuchTransaction, TransactionTooOld and TransactionCommitted.
//
// admit() runs first. It makes the member's other checks, and it may yield. If it rejects an application's statement, the
// transaction is aborted. While it waits, the later commands of that transaction wait too (rule T8).
[[nodiscard]] bool transaction_enter(struct request *r, bool (*admit)(struct request *r, struct error *err),
                                     struct error *err);
// Finishes any command. `err` is NULL if it has succeeded. Appends readOnly to the reply for a router.
void transaction_leave(struct request *r, bson_t *reply, const struct error *err);

// Returns true if the transaction that a statement or a commit names is open, and no other command is ending it.
bool transaction_is_open_for(const struct request *r);
// Returns the view through which the statements read. The first call opens it. Fails with SnapshotTooOld.
[[nodiscard]] struct view *transaction_view(struct transaction *t, struct request *r, struct error *err);
// Lets `x` read through that view. node_enter() does this for each statement.
[[nodiscard]] bool transaction_attach(struct request *r, struct access *x, struct error *err);
const bson_t *transaction_read_concern(const struct transaction *t); // Returns NULL if it has none.
bool transaction_reads_snapshot(const struct transaction *t);        // Returns true for the read concern `snapshot`.
// Returns the write that collects the transaction's changes.
struct write *transaction_write(struct transaction *t);
// Returns true for a router's internal transaction whose first statement, on `ns`, has not acted yet. Nobody has seen its
// reads, so it can begin again. transaction_release_locks() then replaces its write and returns the new one. After any
// wait, transaction_restart() frees its view and renews its lifetime.
bool transaction_may_restart(const struct transaction *t, const char *ns);
struct write *transaction_release_locks(struct transaction *t);
void transaction_restart(struct transaction *t);
// Returns true if the transaction holds the namespace lock, which delays migrations and DDL operations.
bool transaction_has_namespace(const struct transaction *t, const char *ns);
// Returns true if an open or prepared transaction holds that lock and began at or before the loop time `by_ms`.
bool transactions_have_namespace(const struct node *n, const char *ns, int64_t by_ms);
// Checks that the transaction may add a change. Fails with TransactionTooLargeForCache if it has reached the memory
// limit alone, and with WriteConflict if all transactions together have. Can also fail with OutOfDiskSpace, and with
// TransactionTooLarge in a router's internal transaction.
[[nodiscard]] bool transaction_has_room(struct transaction *t, struct error *err);
// Aborts the transaction when its running command finishes. Call it if a successful reply contains writeErrors.
void transaction_fail(struct transaction *t);

// Counts a retried write that has found the records of this many statements.
void transactions_count_retry(struct node *n, uint32_t statements);

void transactions_applied(struct node *n);        // Call it after each log entry is applied.
void transactions_store_replaced(struct node *n); // Call it after an initial sync.
void transactions_tick(struct node *n);           // Aborts the expired transactions. Call it periodically.
// Aborts the open transaction of a session, or of all sessions if `lsid` is NULL.
void transactions_kill_session(struct node *n, const uint8_t lsid[16]);
void transactions_status(const struct node *n, bson_t *out); // Appends the fields of serverStatus.transactions.
// Appends the $currentOp documents of idle transactions.
void transactions_append_idle(struct node *n, bson_t *array, uint32_t *at);
// Appends the field `transaction` for an operation that runs in one.
void transaction_describe(const struct request *r, bson_t *doc);

extern const struct command node_transaction_commands[]; // commitTransaction, abortTransaction, prepareTransaction

#endif
