// What insert, update, delete and findAndModify have in common: statements that are evaluated one after another, whose
// effects are gathered into log entries, and the errors of single statements.
//
// Invariants
// - A statement's effects are added in one uninterrupted step with its last read, under the locks of what it reads and
//   changes, after batch_may_act() has said that this member is primary, the version check still holds and the
//   statement has not been executed before.
// - Nothing unproposed is kept over a yield: whatever yields proposes first. So what batch_may_act() said is true until
//   the proposal, and a critical section that drains the namespace lock sees every effect.
// - A statement that has changed something is never refused as stale: the router would send all of it again.
// - In a transaction nothing is proposed before its commit: its statements see earlier ones by the view of `access`, a
//   lock that somebody else has or a document that changed since the view's time is a WriteConflict, and any error ends
//   the transaction.
// - Elsewhere evaluation sees applied data only. A statement that concerns effects of earlier ones of the batch waits
// until they
//   are applied: it meets their locks, or its filter matches one of the `pending` new versions.
#ifndef SHARDLET_NODE_WRITE_BATCH_H
#define SHARDLET_NODE_WRITE_BATCH_H

#include "common/bson/index_keys.h"
#include "common/node/node.h"
#include "common/node/sessions/attempts.h"
#include "common/node/sessions/sessions.h"

struct match;

enum step {
  STEP_DONE,   // evaluated: its effects are in the list
  STEP_WAIT,   // a lock is taken by somebody: wait, then evaluate again from its read
  STEP_LONG,   // the evaluation takes long: do the batch's `work` where others may run, then evaluate again
  STEP_AGAIN,  // the version check does not hold any more: check again, then evaluate again
  STEP_FAILED, // err says why
};

// What was done ahead for the document at hand; in the batch's `ahead_arena`.
struct document_work {
  struct ahead *ahead;    // preparation.c
  struct taking *takings; // what indexes said of its new version (unique.c)
  int in_vain;            // how often the document was another one afterwards
};

// batch_reserve()
struct reservation {
  enum { RESERVATION_NONE, RESERVATION_WANTED, RESERVATION_HELD } state;
  uint8_t collection[16];
  int64_t rid;
  struct write *lock; // has the document's lock, and never a change
};

struct batch {
  struct request *r;
  struct node *n;
  struct operation *op;
  struct write *w;
  const char *ns;
  struct access *access;
  struct transaction *transaction; // that the command is a statement of, or NULL
  bool expects_uuid;               // the command has the option collectionUUID
  bool in_draft;                   // the collection is one that it creates: the name is not locked
  // Whose retries are answered from records: `r`, or a copy of it with the session of the client for which a router has
  // begun the transaction (common/service/requests/transaction_protocol.h).
  const struct request *client;
  bool for_client;       // the transaction is such a one
  bool takes_moved;      // the router inserts a document that belongs to another shard now
  const bson_t *moved;   // {document, answer} of such a one; NULL: there is none
  struct arena *plans;   // one attempt's: plan and scan
  struct arena *scratch; // one document's
  struct arena *pending_arena;
  const bson_t **pending; // new versions that are not applied yet
  size_t n_pending;
  bool ordered, retryable;
  struct statement_ids ids;
  struct attempt attempt;
  size_t statement;     // the one being evaluated
  bool acted;           // and whether batch_may_act() has let it, at this attempt
  uint8_t changing[16]; // the collection that a statement which changes many documents began with
  bool many, partly;    // it changes many documents; it has changed some at an earlier attempt or at this one
  void (*work)(struct operation *op, void *ctx); // of STEP_LONG: evaluates a copy ahead. May yield.
  void *work_ctx;
  struct document_work document;
  struct arena *ahead_arena; // NULL: never needed
  struct reservation reserved;
  struct capped_room *capped; // of a capped collection (crud/capped.h); NULL: nothing was added to one
  bool unkeyed_record;        // the statement's record for retries migrates with every chunk
  int64_t started_us;
  uint64_t started_at;   // the cluster time at which the command began
  bool prepared_checked; // batch_await_prepared() has been called for the current statement
  // --- the reply ---
  bson_t *write_errors, *retried;
  uint32_t n_errors, n_retried;
  uint8_t *matched; // a bit for each statement that found a document, for a router that asked; else NULL
  size_t matched_bytes;
  bson_t *repeated; // with it, of those answered from records: {place in the command: whether it modified}; or NULL
  bool stale;       // a StaleConfig is among the errors
  bool refused;     // the last statement, as stale: it changed nothing, and will be sent again
};

// Checks namespace, transaction number and versions. Everything lives in r->op's arena.
bool batch_begin(struct batch *b, struct request *r, const char *ns, struct error *err);

// The first thing that a statement does which changes many documents (node_hooks.many_begin). c: the collection now,
// NULL = there is none. err QueryPlanKilled when it is not the one that the statement has begun to change.
enum step batch_many(struct batch *b, const struct collection *c, struct error *err);

// One statement: evaluates until it is done or fails. evaluate() may yield only through the batch_ functions.
typedef enum step (*batch_evaluate)(struct batch *b, void *statement, struct error *err);
enum outcome {
  OUTCOME_DONE,
  OUTCOME_ANSWERED, // it was executed before: *answer is what it answered then
  OUTCOME_FAILED,   // recorded in writeErrors, the next statement may follow
  OUTCOME_STOP,     // recorded, no more statements: ordered, or the versions are stale (then for all of `total`)
  OUTCOME_ABORT,    // the whole command fails with err
};
enum outcome batch_run(struct batch *b, size_t i, size_t total, batch_evaluate evaluate, void *statement,
                       const bson_t **answer, struct error *err);
// A statement that cannot even be parsed.
enum outcome batch_refuse(struct batch *b, size_t i, size_t total, struct error *err);

// The collection, as it is applied. create: made when it is not there (may yield; STEP_WAIT then means: look again).
enum step batch_collection(struct batch *b, bool create, struct collection **out, struct error *err);
// Lets others run: proposes, yields, waits until evaluation is admitted again.
bool batch_pause(struct batch *b, struct error *err);
// Proposes and waits for the lock that was refused. batch_run() does so for STEP_WAIT.
bool batch_wait(struct batch *b, struct error *err);

// Does the `work` of STEP_LONG, with nothing unproposed and no lock held but a reservation.
bool batch_work(struct batch *b, struct error *err);
// From the next batch_pause() on other writers of this one document wait, so that a long evaluation of it comes to an
// end. That lasts until the statement acts, ends, or waits for a lock itself: so there is no deadlock.
void batch_reserve(struct batch *b, const struct collection *c, int64_t rid);
void batch_next_document(struct batch *b); // forgets what was done ahead and reserved

struct query;
// Whether the filter matches a new version that an earlier statement made and that cannot be read yet: STEP_WAIT.
bool batch_concerns_pending(const struct batch *b, const struct query *q);
// Applies the rule of transactions/prepared_wait.h before a statement searches. Returns STEP_WAIT if it has yielded.
enum step batch_await_prepared(struct batch *b, const struct query *q, struct error *err);
void batch_remember(struct batch *b, const bson_t *after);
// The last thing before effects are added: session and namespace lock, primary, versions.
enum step batch_may_act(struct batch *b, struct error *err);
// Adds the statement's record for retries to the entry. at NULL: it belongs to no place.
void batch_record(struct batch *b, struct change_list *l, const bson_t *answer, const struct collection *c,
                  const struct shard_point *at);

// The statement's new document is for the router to insert. answer: the statement's record.
void batch_moved(struct batch *b, const bson_t *doc, const bson_t *answer);

// Locks a document that was read, to change it. STEP_FAILED: WriteConflict.
enum step batch_lock_document(struct batch *b, struct collection *c, int64_t rid, struct error *err);
// A change was added to the entry: a transaction's next statements see it. doc NULL: the document is deleted.
void batch_wrote(struct batch *b, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);

// What the statement found, for `matched`. Only of one that was carried out.
void batch_matched(struct batch *b, size_t i, bool found);

// Waits until everything is applied.
bool batch_commit(struct batch *b, struct error *err);
// writeErrors, writeConcernError, retriedStmtIds: the tail of every write's reply.
void batch_reply(struct batch *b, bson_t *reply);

// --- documents.c: documents on their way into a collection ---

// The document as it is stored: `_id` first, made when missing. err BadValue for an _id that cannot be one,
// BSONObjectTooLarge.
bool document_for_insert(struct arena *a, const bson_t *doc, const bson_t **out, struct error *err);
// The document with the present time for each top-level Timestamp(0, 0) but an _id: what clients insert or replace
// with, unless their command says bypassEmptyTsReplacement.
const bson_t *document_with_times(struct request *r, struct arena *a, const bson_t *doc);
bool document_id(const bson_t *doc, bson_value_t *id); // false: no _id

// --- unique.c: unique indexes ---

// The keys of `doc` in the index; none when it does not belong there (partial, sparse) or doc is NULL.
bool index_keys_in(const struct index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                   struct error *err);
// Checks that the keys of a document fit INDEX_KEYS_MAX_BYTES in every index. Code that proposes a document without
// unique_check(), such as a migration, must call this. Fails with CannotBuildIndexKeys.
bool indexes_check_key_sizes(const struct collection *c, const bson_t *doc, struct error *err);
// {field: value} that this one of the document's keys was made of. false: none of them, or by a hash.
struct collation;
bool index_values_of_key(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                         struct key key, bson_t *out);
// Locks and checks the unique keys of a document on its way from `before` (NULL: an insert) to `after` (NULL: a
// delete); also that every index can hold it. rid: its own, for an update. STEP_FAILED: E11000.
enum step unique_check(struct batch *b, struct collection *c, const bson_t *before, const bson_t *after, int64_t rid,
                       struct error *err);
// Whether that will ask for STEP_LONG; `after` must have been prepared ahead then (preparation.h).
bool unique_check_takes_long(const struct collection *c, const bson_t *after);
// Fills err as MongoDB words a duplicate: message, keyPattern, keyValue.
bool duplicate_error(struct error *err, struct arena *a, const char *ns, const struct index *i, const bson_t *doc,
                     struct key key);

// --- insert_step.c ---

struct preparation;
// Adds a new document: keys, ownership, place. Used by insert and by upserts.
enum step insert_step(struct batch *b, struct collection *c, const struct preparation *p, struct error *err);
// What the collection's validator, and of config.* the daemon, say of the new version; part of the step that acts.
bool document_is_valid(struct batch *b, const struct preparation *p, struct error *err);
// Whether this shard may hold the document under the checked metadata; err StaleConfig. at: its place in `c`.
bool document_is_owned(struct batch *b, const struct collection *c, const bson_t *doc, struct shard_point at,
                       struct error *err);

// --- write_targets.c: the documents that a statement changes ---

struct exec_row;
// Changes one document: acts in the step in which it is called. STEP_WAIT: a lock is taken.
typedef enum step (*act_on)(struct batch *b, void *ctx, struct collection *c, const struct exec_row *row,
                            struct error *err);
// The first document in the query's order. *found false: there is none. May yield, but not after it has read the row;
// *c is then the collection as it is now.
enum step target_first(struct batch *b, struct collection **c, const struct query *q, struct exec_row *row, bool *found,
                       struct error *err);
// Parts of the shard key's range, as a router names them that has the rest of the statement done.
struct key_ranges;
// {onlyRanges: [{min, max}]} in encoded keys, a missing max has no end; NULL = everything. An element {key, done:
// [{min, max}]} leaves out ranges of an earlier shard key. Lives in `a`, refers to spec.
struct key_ranges *key_ranges_parse(struct arena *a, const bson_t *spec);
// All documents (in `only`), each once: `done` remembers those that were acted on, also over a second evaluation.
enum step target_each(struct batch *b, struct collection *c, const struct query *q, const struct key_ranges *only,
                      struct map *done, act_on act, void *ctx, struct error *err);

#endif
