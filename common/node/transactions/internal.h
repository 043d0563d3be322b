// The declarations that the files of this directory share. shardd/transactions/coordinator.h states the safety rules
// that their comments cite. A function that takes a request may yield, unless it only inspects or marks state.
#ifndef SHARDLET_NODE_TRANSACTIONS_INTERNAL_H
#define SHARDLET_NODE_TRANSACTIONS_INTERNAL_H

#include "common/service/requests/transaction_protocol.h"
#include "common/service/profiling/transaction_times.h"
#include "common/node/transactions/decisions.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/node/transactions/transaction.h"

enum transaction_state {
  TRANSACTION_OPEN,
  TRANSACTION_PREPARED,   // its prepare record is in the Raft log, or may be; only the coordinator can end it
  TRANSACTION_COMMITTING, // it has left memory with an unknown outcome, which only the Raft log can show
  TRANSACTION_COMMITTED,
  TRANSACTION_ABORTED,
};

// A draft collection (creations.h).
struct creation {
  struct creation *next;
  uint8_t uuid[16];
  struct access *access; // has the namespace, and the version check that allowed the collection on this shard
};

// The last transaction of a session. The structure remains after the transaction has ended, until the session ends.
struct transaction {
  struct node *node;
  uint8_t lsid[16];
  int64_t txn_number;
  enum transaction_state state;
  struct operation *active_op; // the command that has checked it out; NULL = none
  struct event checked_in;     // is signalled when that command checks it in
  // Most of the following fields are valid only while it is open or prepared.
  struct arena *arena; // NULL after it has ended
  int64_t term, started_ms;
  struct transaction_times times;
  const bson_t *read_concern; // NULL = none
  const char *coordinator;    // the shard that decides, if this one has prepared; otherwise NULL
  bool prepared;              // it has been prepared, even if it has ended since
  uint64_t prepared_at;       // the time in its prepare record
  bool committed_read_only;   // it has committed here without writes, which proves nothing about the other shards
  struct view *view;          // NULL before the first statement that reads or writes
  struct arena *view_arena;   // a child of `arena`; set while there is a view
  size_t counted_bytes;       // its memory when transaction_has_room() last added up all transactions
  int32_t n_parts;            // its documents in config.preparedTransactionParts (prepared_parts.h)
  struct write *write;        // NULL before the first statement that writes
  bool fenced;                // its abort may have been reported, so its number must not start again (rule T4)
  bool replaced;              // a restored transaction has taken its place; its running command frees it
  bool failed;                // it must be aborted when its running command finishes
  bool ending;                // its running command commits, prepares or aborts it
  bool awaits_majority;       // its commit has reached the wait for a majority, even if it has ended since
  int32_t statements;         // the number that it has executed (rule T6)
  // It is a router's internal transaction. It is aborted soon if the router sends no further command.
  bool for_client;
  bool restarts;                 // it waits to begin again and holds no lock, so it does not expire
  const bson_t *event_session;   // the client's {lsid, txnNumber} for change events; NULL if they name no session
  int64_t idle_since_ms;         // the loop time at which its last command finished
  struct creation *creations;    // its draft collections (creations.h), in `arena`
  struct name_list *used;        // the namespaces that it has used (catalog_conflicts.h), in `arena`
  struct moved_namespace *moved; // see moved_documents.h; in `arena`
};

struct transactions {
  struct map *by_lsid;
  struct arrival *arrivals;          // the statements that wait for admission, in the order of their arrival
  int64_t lifetime_s;                // parameter transactionLifetimeLimitSeconds
  int64_t memory_limit_mb;           // parameter transactionMemoryLimitMB
  int64_t part_bytes;                // parameter transactionPartSizeBytes
  struct prepared_set *prepared_set; // prepared_set.h
  decision_query query_coordinator;  // NULL on a config server
  int64_t started, committed, aborted;
  int64_t prepared, prepared_committed, prepared_aborted;
  int64_t retried_commands, retried_statements; // of retryable writes, which MongoDB counts here
  // These fields belong to catalog_conflicts.c.
  struct name_list *waiting_changes; // the namespaces and databases on which DDL commands wait for transactions
  int64_t lock_request_ms;           // parameter maxTransactionLockRequestTimeoutMillis; negative = unlimited
  struct event names_released, change_admitted;
};

// --- transaction.c ---

// Returns the session's last transaction, or NULL.
struct transaction *transaction_find(const struct node *n, const uint8_t lsid[16]);
// Waits until no other command uses the session's transaction, and reserves it for the request until
// transaction_check_in(). Returns NULL if no transaction with the request's number is open or prepared, or if the wait
// is interrupted. transaction_is_gone() distinguishes the two cases.
[[nodiscard]] struct transaction *transaction_check_out(struct request *r, struct error *err);
void transaction_check_in(struct transaction *t); // May free `t`.
// Sets the final state, and releases the transaction's locks, cursors and memory.
void transaction_end(struct transaction *t, enum transaction_state state);
bool transaction_wrote(const struct transaction *t);
// Frees the cursors and the view of a transaction that accepts no more statements.
void transaction_drop_view(struct transaction *t);
// Replaces the session's transaction with an empty prepared one, which the caller fills from the prepare record.
struct transaction *transaction_restore(struct node *n, const uint8_t lsid[16], int64_t txn_number);
// Marks the request's transaction number as aborted, so that a delayed copy of the first statement cannot start it
// again (rule T4). Does nothing if the session has a newer transaction, or one that is open, prepared or checked out.
void transaction_fence(struct request *r);
// Corrects the state after transaction_fence() if the Raft log shows that the transaction has committed.
void transaction_mark_committed(struct request *r);
const struct creation *transaction_find_creation(const struct transaction *t, const char *ns); // Returns NULL if none.

// --- outcome.c ---

// Returns the next step for a message (decisions.h). `t` is the result of transaction_check_out(), and it is NULL if
// the transaction is gone.
enum transaction_step transaction_step(const struct request *r, const struct transaction *t,
                                       enum transaction_message m);
// Returns true if this error of transaction_check_out() means that the transaction is neither open nor prepared.
bool transaction_is_gone(const struct error *err);
// Performs STEP_NOT_YET. Sets the error PreparedTransactionInProgress and returns false.
[[nodiscard]] bool transaction_reject_as_prepared(const struct request *r, struct error *err);
// Performs STEP_LOG, after the caller has checked the transaction in. Succeeds if the transaction has committed, and
// sets *time if the commit time is recorded. Fails with NoSuchTransaction if it can never commit. find_decision() looks
// for the coordinator's document and its time, and it may be NULL.
[[nodiscard]] bool transaction_outcome_from_log(struct request *r, enum transaction_message m,
                                                bool (*find_decision)(struct request *r, uint64_t *), uint64_t *time,
                                                struct error *err);
// Adds the session's commit record to the transaction's changes. A repeated commit is recognized by that record, even
// after a failover. `time` is the commit time of a two-phase commit, and otherwise 0.
void transaction_add_commit_record(struct transaction *t, uint64_t time);
// Commits an empty log entry. If that succeeds, all earlier entries are applied.
[[nodiscard]] bool transaction_await_log(struct request *r, struct error *err);
// Proposes the transaction's changes, waits until they are applied, and ends the transaction. *index is the index of
// the last entry, or 0 if nothing was proposed.
[[nodiscard]] bool transaction_propose(struct request *r, struct transaction *t, uint64_t *index, struct error *err);

// --- prepared.c ---

[[nodiscard]] bool prepare_run(struct request *r, bson_t *reply, struct error *err); // Implements prepareTransaction.
// These two functions apply the coordinator's decision, and delete the prepare record in the same log entry.
[[nodiscard]] bool transaction_commit_prepared(struct request *r, struct transaction *t, uint64_t time, uint64_t *index,
                                               struct error *err);
[[nodiscard]] bool transaction_abort_prepared(struct request *r, struct transaction *t, struct error *err);

// --- prepared_record.c ---

// Appends the _id of a prepare record.
void prepared_append_id(bson_t *doc, const uint8_t lsid[16], int64_t txn_number);
// Returns true if the applied log has the prepare record of the request's transaction.
bool prepared_has_record(const struct request *r);
// Returns the same as prepared_has_record(). On a primary, it also restores such a transaction if it is missing in
// memory. No entry that ends the transaction may be in flight.
bool transaction_recover_prepared(struct request *r);

// --- transaction_size.c and transaction_report.c ---

void transactions_add_size_parameters(struct transactions *all, struct parameters *to);
void transaction_log_end(const struct transaction *t, enum transaction_state state); // Logs a slow transaction.

#endif
