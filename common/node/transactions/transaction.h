// Transactions on this member: statements of a session that read through one view and whose changes are proposed
// together or not at all. They form one entry, or an entry group (common/store/entry_group.h) if they are large.
//
// A transaction is a proposal that is not sent yet: its changes are in its write, with their locks; its own statements
// see them by its view. Committing sends the entry, which also has the session's record "committed", by which a
// repeated commit is answered. Whatever goes wrong in a statement ends the transaction, and with it all of its locks.
//
// invariants
// - A transaction belongs to the term that it began in: what a later primary does may contradict what it read.
// - It is used by one command at a time; another one of the session waits.
// - It ends by itself: after transactionLifetimeLimitSeconds, with its session, when a higher txnNumber comes, and when
//   somebody has waited too long for a namespace that it has (write_is_unwanted()).
#ifndef SHARDLET_NODE_TRANSACTION_H
#define SHARDLET_NODE_TRANSACTION_H

#include "common/node/node.h"

struct transactions; // all of a node

struct transactions *transactions_new(struct node *n);
void transactions_free(struct transactions *all); // NULL is allowed

// The dispatcher's hooks. Before a command: r->transaction, when it is a statement of one. May wait for another command
// of the session. err: NoSuchTransaction, TransactionTooOld, TransactionCommitted...
bool transaction_enter(struct request *r, struct error *err);
// After it, when it was let in; err NULL = it went well. Appends readOnly to a router's reply.
void transaction_leave(struct request *r, bson_t *reply, const struct error *err);

// The view that its statements read through: opened by the first one. NULL with err SnapshotTooOld.
struct view *transaction_view(struct transaction *t, struct request *r, struct error *err);
bool transaction_reads_snapshot(const struct transaction *t); // whether its read concern level is "snapshot"
// The write that collects its changes.
struct write *transaction_write(struct transaction *t);
// Whether it has the namespace's lock, and so keeps it from moving, being dropped...
bool transaction_has_namespace(const struct transaction *t, const char *ns);
// Any of them, open or prepared, that began by then (loop time).
bool transactions_have_namespace(const struct node *n, const char *ns, int64_t by_ms);
// Checks that the transaction may add a change. Fails with TransactionTooLargeForCache if it has reached the memory limit
// alone, and with WriteConflict if all transactions together have. Can also fail with OutOfDiskSpace, and with
// TransactionTooLarge in a router's internal transaction.
bool transaction_has_room(struct transaction *t, struct error *err);
// A statement's error that is in the reply of a command which succeeds (writeErrors) ends the transaction, too.
void transaction_fail(struct transaction *t);

// A retryable write has answered so many of its statements from their records.
void transactions_count_retry(struct node *n, uint32_t statements);

void transactions_applied(struct node *n);                                  // is called after each log entry
void transactions_store_replaced(struct node *n);                           // is called after an initial sync
void transactions_tick(struct node *n);                                     // ends those whose time is over
void transactions_kill_session(struct node *n, const uint8_t lsid[16]);     // NULL: of all sessions
void transactions_status(const struct node *n, bson_t *out);                // `transactions` of serverStatus
void transactions_append_idle(struct node *n, bson_t *array, uint32_t *at); // rows of currentOp
void transaction_describe(const struct request *r, bson_t *doc);            // of an operation in one: `transaction`

extern const struct command node_transaction_commands[]; // commitTransaction abortTransaction

#endif
