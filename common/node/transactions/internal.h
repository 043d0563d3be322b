// What the files of transactions share.
#ifndef SHARDLET_NODE_TRANSACTIONS_INTERNAL_H
#define SHARDLET_NODE_TRANSACTIONS_INTERNAL_H

#include "common/service/requests/transaction_protocol.h"
#include "common/service/profiling/transaction_times.h"
#include "common/node/transactions/decisions.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/node/transactions/transaction.h"

enum transaction_state {
  TRANSACTION_OPEN,
  TRANSACTION_PREPARED,   // its document is in the log, or may be: the coordinator decides
  TRANSACTION_COMMITTING, // its entry is proposed, and nobody waits for it any more: only the log knows
  TRANSACTION_COMMITTED,
  TRANSACTION_ABORTED,
};

// One a session: the last one, also for a while after its end.
struct transaction {
  struct node *node;
  uint8_t lsid[16];
  int64_t txn_number;
  enum transaction_state state;
  struct operation *user; // the command that uses it now; NULL = none
  struct event freed;     // it does not any more
  // While it is open:
  struct arena *arena;
  int64_t term, started_ms;
  struct transaction_times times;
  const bson_t *read_concern; // NULL = none
  const char *coordinator;    // the shard that decides, once it is prepared; NULL = this one
  bool prepared;              // ever
  uint64_t prepared_at;       // the time in its prepare record
  bool confirmed;             // it has ended, and only read here: others may have written, and committed or not
  struct view *view;          // NULL before the first statement that reads or writes
  struct arena *view_arena;   // a child of `arena`; set while there is a view
  size_t counted_bytes;       // its memory when transaction_has_room() last added up all transactions
  int32_t n_parts;            // its documents in config.preparedTransactionParts (prepared_parts.h)
  struct write *write;        // NULL before the first one that writes
  bool given_up;              // somebody was told that it is aborted: nothing may begin under its number any more
  bool replaced;              // by what a new term restored; its command, which still runs, frees it
  bool failed;                // to be ended when its command ends
  bool ending;                // its command commits, prepares or aborts it
  int32_t statements;         // that were carried out
  // A router's own, for a client's write: it goes on at once, or is gone.
  bool for_client;
  const bson_t *told;         // {lsid, txnNumber} of that client, for change events; NULL = they name none
  int64_t rested_ms;          // since when no command uses it
  struct creation *creations; // creations.h; in its arena
};

struct transactions {
  struct map *by_lsid;
  int64_t lifetime_s;                // parameter transactionLifetimeLimitSeconds
  int64_t memory_limit_mb;           // parameter transactionMemoryLimitMB
  int64_t part_bytes;                // parameter transactionPartSizeBytes
  struct prepared_set *prepared_set; // prepared_set.h
  decision_query ask_coordinator;    // NULL on a config server
  int64_t started, committed, aborted;
  int64_t prepared, prepared_committed, prepared_aborted;
  int64_t retried_commands, retried_statements; // of retryable writes, which MongoDB counts here
};

struct transaction *transaction_find(const struct node *n, const uint8_t lsid[16]); // the session's last one, or NULL
// The session's transaction, once no other command uses it: it is the request's until transaction_give_back(). NULL:
// there is none of this number that is open or prepared, err says what it was.
struct transaction *transaction_take(struct request *r, struct error *err);
void transaction_give_back(struct transaction *t);
// Lets go of its locks, cursors and memory.
void transaction_end(struct transaction *t, enum transaction_state state);
bool transaction_wrote(const struct transaction *t);
// Frees the cursors and the view of a transaction that takes no more statements.
void transaction_drop_view(struct transaction *t);
void transactions_add_size_parameters(struct transactions *all, struct parameters *to);
// One that an earlier primary had prepared, as it was.
struct transaction *transaction_restore(struct node *n, const uint8_t lsid[16], int64_t txn_number);
// invariant: whoever was told that the request's transaction is aborted can rely on it: a late copy of its first
// statement does not begin it again.
void transaction_bury(struct request *r);
void transaction_unbury(struct request *r); // it turned out to be committed
// What follows from the message. t: as transaction_take() gave it; NULL: transaction_is_gone().
enum transaction_step transaction_step(const struct request *r, const struct transaction *t,
                                       enum transaction_message m);
bool transaction_is_gone(const struct error *err);                    // the error of transaction_take()
bool transaction_not_yet(const struct request *r, struct error *err); // STEP_NOT_YET, as an error
// STEP_LOG, once nobody uses the transaction: what became of it. decision (may be NULL): whether the coordinator's
// document is there, and its time. false: NoSuchTransaction when it was not committed and never will be.
bool transaction_ask_log(struct request *r, enum transaction_message m, bool (*decision)(struct request *r, uint64_t *),
                         uint64_t *time, struct error *err);
// The session's record, in the entry with the changes: what a repeated commit is answered from, also after a failover.
void transaction_record(struct transaction *t, uint64_t time);
// With a later entry all that this primary has proposed is applied.
bool transaction_await_log(struct request *r, struct error *err);
// The rest of a commit: proposes what the write has and waits for it.
bool transaction_propose(struct request *r, struct transaction *t, uint64_t *index, struct error *err);
bool transaction_commit_prepared(struct request *r, struct transaction *t, uint64_t time, uint64_t *index,
                                 struct error *err);
void prepared_append_id(bson_t *doc, const uint8_t lsid[16], int64_t txn_number); // the _id of a prepare record
bool prepared_has_record(const struct request *r); // whether the applied log has the transaction's prepare record
// Returns the same, and on a primary restores such a transaction if it is missing in memory. No entry
// that ends the transaction may be in flight.
bool transaction_recover_prepared(struct request *r);
bool transaction_abort_prepared(struct request *r, struct transaction *t, struct error *err);
void transaction_log_end(const struct transaction *t, enum transaction_state state); // when it was slow
bool prepare_run(struct request *r, bson_t *reply, struct error *err);

#endif
