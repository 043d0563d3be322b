// The execution of insert, update, delete and findAndModify. A batch evaluates statements one after another, collects
// their effects in log entries, and records the errors of single statements.
//
// Assume that a function that takes a batch may yield, unless its contract says otherwise.
//
// Invariants
// - A statement adds its effects in the same uninterrupted step as its last read. It holds the locks of the data that
//   it reads and changes. batch_may_act() has confirmed that this member is primary, that the version check still
//   holds, and that the statement has not been executed before.
// - A batch proposes its changes before it yields. The result of batch_may_act() therefore holds until the proposal,
//   and a critical section that drains the namespace lock sees every effect.
// - A statement that has changed a document is never rejected as stale, because the router would send all of it again.
// - A transaction proposes nothing before its commit. Its statements see earlier ones through the view of `access`. If
//   another write holds a lock, or a document has changed since the view's time, the statement fails with
//   WriteConflict. Any error aborts the transaction.
// - Outside a transaction, evaluation begins on the applied data. If a statement meets the lock of an earlier statement or
//   of another batch, or if its filter matches one of the `pending` versions, it is evaluated again on a view with the
//   uncommitted changes (common/repl/writes/speculative_view.h). If that fails, it waits until they are applied.
// - A command reports its results only after batch_commit() or batch_fail(), because they wait for the uncommitted
//   entries that it has read (rule W2 in common/repl/writes/dependencies.h).
// - With the parameter rollbacks, a client's batch also sees the published entries, which then count as applied
//   (common/repl/overlay/overlay.h). Each attempt of a statement reads one overlay, and starts again if that changes.
//
// Safety rules of retryable writes
// R1. A statement's effects and the record of its reply are in the same log entry. A retry returns that reply.
// R2. A statement looks for its record again under the session's lock, because two attempts can run at once.
// R3. A write with a transaction number below the session's latest one is rejected.
// R4. A shard has the records of a key before it serves that key (shardd/ddl/retry_records.h).
#ifndef SHARDLET_NODE_WRITE_BATCH_H
#define SHARDLET_NODE_WRITE_BATCH_H

#include "common/bson/index_keys.h"
#include "common/node/crud/batch_view.h"
#include "common/node/node.h"
#include "common/node/sessions/attempts.h"
#include "common/node/sessions/sessions.h"

struct match;

enum step {
  STEP_DONE,   // the statement is evaluated, and its effects are in the change list
  STEP_WAIT,   // a lock is not available; wait, then evaluate again from the read
  STEP_LONG,   // the evaluation is slow; run the batch's `work`, which may yield, then evaluate again
  STEP_AGAIN,  // the version check no longer holds; repeat it, then evaluate again
  STEP_FAILED, // err is set
};

// Results that were computed in advance for the current document. They live in the batch's `ahead_arena`.
struct document_work {
  struct ahead *ahead;    // preparation.c
  struct taking *takings; // whether the indexes accept the new version (unique.c)
  int in_vain;            // how often a concurrent write has invalidated the results
};

// The state of batch_reserve().
struct reservation {
  enum { RESERVATION_NONE, RESERVATION_WANTED, RESERVATION_HELD } state;
  uint8_t collection[16];
  int64_t rid;
  struct write *lock; // holds the document's lock and never has changes
};

// The document whose lock the current statement was last refused.
struct contention {
  uint8_t collection[16];
  int64_t rid;
  int refusals; // of all documents
};

struct batch {
  struct request *r;
  struct node *n;
  struct operation *op;
  struct write *w;
  const char *ns;
  struct access *access;
  struct transaction *transaction; // the transaction that the command belongs to, or NULL
  bool expects_uuid;               // the command has the option collectionUUID
  bool in_draft;                   // the transaction creates the collection, so the namespace is not locked
  // The request whose session owns the records for retries. It is `r`, except in a router's internal transaction. There
  // it is a copy of `r` with the client's session (common/service/requests/transaction_protocol.h).
  const struct request *client;
  bool for_client;                  // the transaction is a router's internal transaction
  bool takes_moved;                 // the router will insert a document that now belongs to another shard
  const bson_t *moved;              // {document, answer} for such a document, or NULL
  struct arena *plans;              // holds the plan and the scan of one attempt
  struct arena *scratch;            // holds the data for one document
  struct pending_versions *pending; // new versions that are not applied yet
  bool ordered, retryable;
  struct statement_ids ids;
  struct attempt attempt;
  size_t statement;     // the index of the current statement
  bool deletes_one;     // it is a delete of at most one document
  bool is_last;         // it is the last one of the batch
  bool acted;           // batch_may_act() has succeeded in this attempt
  uint8_t changing[16]; // the UUID of the collection on which a multi-document statement began
  bool is_multi;        // the statement may change many documents
  bool many, partly;    // it does so under a shard version; it has changed at least one document
  void (*work)(struct operation *op, void *ctx); // Evaluates a copy in advance, after STEP_LONG. May yield.
  void *work_ctx;
  struct document_work document;
  struct arena *ahead_arena; // NULL until it is needed
  struct reservation reserved;
  struct contention contention;
  struct capped_room *capped; // see crud/capped.h; NULL until a capped collection is written
  struct trim *trim;          // the job that finishes the evictions of the last insert (crud/capped_trim.h), or NULL
  bool unkeyed_record;        // the statement's record for retries migrates with every chunk
  uint32_t oplog_batch;       // the limit of write_add_to_batch() for the current statement's documents
  int64_t started_us;
  uint64_t started_at;   // the cluster time at which the command began
  bool prepared_checked; // batch_await_prepared() has been called for the current statement
  struct batch_view view;
  // --- The reply ---
  bson_t *write_errors, *retried;
  uint32_t n_errors, n_retried;
  uint8_t *matched; // a bit for each statement that matched, if the router has requested it; else NULL
  size_t matched_bytes;
  // Accompanies `matched` for statements that were answered from records: {position: whether it modified}. May be NULL.
  bson_t *repeated;
  bool stale;   // the errors include StaleConfig
  bool refused; // the last statement was rejected as stale without changes, and will be sent again
};

// Initializes the batch and checks the namespace, the transaction number and the versions. The batch's memory is in
// r->op's arena.
[[nodiscard]] bool batch_begin(struct batch *b, struct request *r, const char *ns, struct error *err);

// Starts a multi-document statement (node_hooks.many_begin). Call it first in each attempt. `c` is the current
// collection, or NULL. Fails with QueryPlanKilled if the statement began on a different collection.
[[nodiscard]] enum step batch_many(struct batch *b, const struct collection *c, struct error *err);

// Evaluates one attempt of a statement. It may yield only through the batch_ functions.
typedef enum step (*batch_evaluate)(struct batch *b, void *statement, struct error *err);
enum outcome {
  OUTCOME_DONE,
  OUTCOME_ANSWERED, // the statement was executed before, and *answer is its stored reply
  OUTCOME_FAILED,   // the error is in writeErrors, and the next statement may run
  OUTCOME_STOP,     // the error is recorded, and the batch stops because it is ordered or the versions are stale
  OUTCOME_ABORT,    // the whole command fails with err
};
// Ends a command that fails with `err`, and returns false. It discards the unproposed changes and releases their locks,
// because the reply may still wait for a write concern. It then waits for the entries on which the error may rest, and
// replaces the error if that wait fails. A transaction keeps its changes. batch_run() calls it for OUTCOME_ABORT.
[[nodiscard]] bool batch_fail(struct batch *b, struct error *err);
// Calls evaluate() until statement `i` of `total` is done or fails. If the versions are stale, the error applies to all
// remaining statements.
[[nodiscard]] enum outcome batch_run(struct batch *b, size_t i, size_t total, batch_evaluate evaluate, void *statement,
                                     const bson_t **answer, struct error *err);
// Records err for a statement that could not be parsed.
[[nodiscard]] enum outcome batch_refuse(struct batch *b, size_t i, size_t total, struct error *err);

// Returns the applied state of the collection in *out. If `create` is set, it creates a missing collection. It may then
// yield, and STEP_WAIT means that the caller must look up the collection again.
[[nodiscard]] enum step batch_collection(struct batch *b, bool create, struct collection **out, struct error *err);
// Proposes the changes, yields, and waits until write_admit() allows further evaluation.
[[nodiscard]] bool batch_pause(struct batch *b, struct error *err);
// Proposes the changes, waits for the lock that was not available, and calls batch_view_await(). batch_run() calls it
// after STEP_WAIT.
[[nodiscard]] bool batch_wait(struct batch *b, struct error *err);

// Runs `work` after STEP_LONG. At that time the batch has no unproposed changes, and no lock except a reservation.
[[nodiscard]] bool batch_work(struct batch *b, struct error *err);
// Reserves a document, so that a slow evaluation of it can finish. Other writers of the document wait from the next
// batch_pause() on. The reservation ends when the statement acts, finishes or waits for a lock, so it cannot cause a
// deadlock. Does not yield.
void batch_reserve(struct batch *b, const struct collection *c, int64_t rid);
void batch_next_document(struct batch *b); // Discards the advance results and the reservation. Does not yield.

struct query;
// Returns true if the filter may match a version that an earlier statement or an unawaited proposal has written and
// that is not applied yet. The caller must then return STEP_WAIT. Does not yield.
bool batch_concerns_pending(const struct batch *b, const struct query *q);
// Applies the rule of transactions/prepared_wait.h before a statement searches. Returns STEP_WAIT if it has yielded.
[[nodiscard]] enum step batch_await_prepared(struct batch *b, const struct query *q, struct error *err);
// Adds a new version to `pending`. Does not yield.
void batch_remember(struct batch *b, const bson_t *after);
// Performs the last checks before a statement adds its effects. It takes the session and namespace locks, and checks
// the primary role and the versions. Does not yield.
[[nodiscard]] enum step batch_may_act(struct batch *b, struct error *err);
// Adds the statement's record for retries to the entry. `at` is the document's shard key, or NULL. Does not yield.
void batch_record(struct batch *b, struct change_list *l, const bson_t *answer, const struct collection *c,
                  const struct shard_point *at);

// Returns the new document to the router, which inserts it on another shard. `answer` is the statement's record for
// retries. Does not yield.
void batch_moved(struct batch *b, const bson_t *doc, const bson_t *answer);

// Locks a document that the statement has read and will change. STEP_FAILED means WriteConflict. Does not yield.
[[nodiscard]] enum step batch_lock_document(struct batch *b, struct collection *c, int64_t rid, struct error *err);
// Makes a change that was added to the entry visible in the view of later statements. `doc` is NULL for a delete.
// Does not yield.
void batch_wrote(struct batch *b, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);

// Records in `matched` whether an executed statement found a document. Does not yield.
void batch_matched(struct batch *b, size_t i, bool found);

// Ends the batch. Proposes the remaining changes and waits for them as node_commit_last() does.
[[nodiscard]] bool batch_commit(struct batch *b, struct error *err);
// Waits for the write concern, and appends writeErrors, writeConcernError and retriedStmtIds to the reply.
void batch_reply(struct batch *b, bson_t *reply);

// --- documents.c: preparing documents for storage. These functions do not yield. ---

// Returns the document as it is stored, with `_id` first. Generates a missing `_id`. Fails with BadValue if the `_id`
// is invalid, or with BSONObjectTooLarge.
[[nodiscard]] bool document_for_insert(struct arena *a, const bson_t *doc, const bson_t **out, struct error *err);
// Works like document_for_insert() for a time series collection, in which the `_id` may also be an array.
[[nodiscard]] bool measurement_for_insert(struct arena *a, const bson_t *doc, const bson_t **out, struct error *err);
// Replaces each top-level Timestamp(0, 0), except in `_id`, with the current time. This applies to a client's inserts
// and replacements, unless the command has bypassEmptyTsReplacement.
const bson_t *document_with_times(struct request *r, struct arena *a, const bson_t *doc);
bool document_id(const bson_t *doc, bson_value_t *id); // Returns false if there is no _id.

// --- unique.c: unique indexes ---

// Computes the keys of `doc` in the index. There are none if `doc` is NULL, or if a partial or sparse index omits it.
[[nodiscard]] bool index_keys_in(const struct index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                                 struct error *err);
// Decides a document for the regular expressions in all partial filters (common/query/index/regex_filter.h), without a time
// limit. Returns the job that the caller must run before it calls the function again, or NULL. Does not yield.
struct filter_job *indexes_next_job(struct arena *a, const struct collection *c, const bson_t *doc);
// Checks a document against INDEX_KEYS_MAX_BYTES and PCRE2's limits in every index. Code that proposes it without
// unique_check(), such as a migration, must call this after indexes_next_job(). Fails with CannotBuildIndexKeys.
[[nodiscard]] bool indexes_check_limits(const struct collection *c, const bson_t *doc, struct error *err);
// index_values_of_key() appends the {field: value} pairs from which `key` was computed. It returns false if `key` is
// not one of the document's keys or is hashed.
struct collation;
bool index_values_of_key(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                         struct key key, bson_t *out);
// Locks and checks the unique keys of a document that changes from `before` to `after`. `before` is NULL for an insert,
// and `after` is NULL for a delete. It also checks that every index can hold the document. For an update, `rid` is the
// document's record id. A duplicate gives STEP_FAILED with DuplicateKey (11000).
[[nodiscard]] enum step unique_check(struct batch *b, struct collection *c, const bson_t *before, const bson_t *after,
                                     int64_t rid, struct error *err);
// Returns true if unique_check() will return STEP_LONG. `after` must then be prepared in advance (preparation.h).
bool unique_check_takes_long(const struct collection *c, const bson_t *after);
// Fills err with MongoDB's duplicate key error, including keyPattern and keyValue.
[[nodiscard]] bool duplicate_error(struct error *err, struct arena *a, const char *ns, const struct index *i,
                                   const bson_t *doc, struct key key);

// --- insert_step.c ---

struct preparation;
// Checks the ownership and the keys of a new document, chooses its file, and adds it. Inserts and upserts use it.
[[nodiscard]] enum step insert_step(struct batch *b, struct collection *c, const struct preparation *p,
                                    struct error *err);
// Performs only the step that locks and checks the unique keys of a new document. If an orphan has the same _id, it
// deletes the orphan, because an orphan must not prevent the reuse of its _id.
[[nodiscard]] enum step insert_claim_keys(struct batch *b, struct collection *c, const bson_t *doc, struct error *err);
// Checks the new version with the collection's validator, and with the daemon's hook for config collections. Call it in
// the step that acts.
[[nodiscard]] bool document_is_valid(struct batch *b, const struct preparation *p, struct error *err);
// Checks that this shard owns the document under the checked metadata. `at` is its shard key in `c`. Fails with
// StaleConfig.
[[nodiscard]] bool document_is_owned(struct batch *b, const struct collection *c, const bson_t *doc,
                                     struct shard_point at, struct error *err);

// --- write_targets.c: finding the documents that a statement changes ---

struct exec_row;
// Changes one document, in the uninterrupted step in which it is called. Returns STEP_WAIT if a lock is not available.
typedef enum step (*act_on)(struct batch *b, void *ctx, struct collection *c, const struct exec_row *row,
                            struct error *err);
// Finds the first document in the query's order, and sets *found. May yield, but not after it has read the row. Sets *c
// to the current version of the collection.
[[nodiscard]] enum step target_first(struct batch *b, struct collection **c, const struct query *q,
                                     struct exec_row *row, bool *found, struct error *err);
// The shard key ranges to which a router restricts a statement that has already been executed on the other ranges.
struct key_ranges;
// Parses {onlyRanges: [{min, max}]}, whose bounds are encoded keys. A range without `max` is unbounded. An element
// {key, done: [{min, max}]} excludes ranges of an earlier shard key. A NULL result means all ranges. The result lives
// in `a` and points into `spec`.
struct key_ranges *key_ranges_parse(struct arena *a, const bson_t *spec);
// Calls act() once for each matching document in `only`. `done` records these documents, also across attempts.
[[nodiscard]] enum step target_each(struct batch *b, struct collection *c, const struct query *q,
                                    const struct key_ranges *only, struct map *done, act_on act, void *ctx,
                                    struct error *err);

#endif
