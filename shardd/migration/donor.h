// The donor's side of a migration. donor_steps.c describes the steps, and migrations.h states the safety rules. Only the
// functions that take an operation may yield.
#ifndef SHARDLET_SHARDD_MIGRATION_DONOR_H
#define SHARDLET_SHARDD_MIGRATION_DONOR_H

#include "common/net/loop/trace.h"
#include "shardd/migration/donor_cloner.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/checksum.h"

enum { MOVE_STEPS = 6 };

// The arguments of _shardsvrMoveRange. Its strings and documents live in the migration's arena.
struct move_request {
  const char *ns, *to;
  const bson_t *min, *max;         // at least one is given
  struct chunk_version generation; // the collection's epoch and timestamp as the sender knew them
  int64_t max_chunk_bytes;
  int force_jumbo; // 0 = not forced, 1 = forced by a user, 2 = forced by the balancer
  bool wait_for_delete;
  const bson_t *throttle; // the write concern for the recipient's copy, or NULL
};

// An outgoing migration. Its operation holds a reference, and so does each command that waits for the result.
struct migration_donor {
  struct shard *sh;
  struct arena *arena;
  size_t refs;
  struct move_request request;
  struct trace trace; // tells the waiting requests what the migration waits for

  struct coordinator_doc doc; // the coordinator document, which step 3 stores
  char id_text[37];           // doc.id, for log messages
  struct chunk_version collection_version;
  struct shard_key key;
  const char *recipient_host; // the recipient's primary in step 2; NULL without realisticFailures
  bool unsharded;             // the collection moves as a whole
  bool delete_now;            // the orphans are deleted without the usual delay
  struct cloner *cloner;      // serves the recipient's fetches; NULL before step 3
  struct tally *tally;        // computes the range's checksum, which is complete after step 4
  struct key_range keys;      // the bounds of the range as encoded shard keys
  struct operation *op;       // runs the steps; NULL after them
  bool interrupted;           // killOp or another command has killed the operation of the steps
  bool documents_written;     // the coordinator document and the range deletion may be stored
  bool in_section;            // the donor holds the critical section
  bool commit_begun;          // the config server may have received the commit
  bool delivered;             // the recipient has acknowledged the decision
  bool forgotten;             // the coordinator document is removed
  int64_t orphans;            // the number of documents that the recipient has reported
  int64_t documents;          // the number of documents in the range at the start; 0 = not counted
  int64_t progress_ms;        // the time of the last progress message
  int64_t began_ms, step_began_ms, clone_began_ms, clone_ms, section_began_ms;
  int32_t step_ms[MOVE_STEPS];
  int steps;                                     // the number of completed steps
  int64_t cloned, cloned_bytes, catchup, steady; // the recipient's counts

  bool done;
  struct error result; // its code is 0 if all steps have succeeded
  struct event ended;
};

// Runs the six steps in the calling fiber, and then starts an operation that cleans up and unregisters the migration. The
// caller must have registered it in `struct migrations`. Takes over one reference.
void donor_run(struct operation *op, void *donor);

void donor_unref(struct migration_donor *d); // Accepts NULL.

// --- donor_bounds.c ---

// Chooses a missing bound, and checks that the range lies in one chunk of this shard. Sets doc.min, doc.max and doc.before.
[[nodiscard]] bool donor_find_bounds(struct operation *op, struct migration_donor *d, struct collection *c,
                                     const struct routing *r, struct error *err);

// --- donor_catch_up.c ---

// Waits until the recipient has cloned the range and has nearly caught up (step 4).
[[nodiscard]] bool donor_catch_up(struct operation *op, struct migration_donor *d, struct error *err);
// Publishes the current step and its progress for currentOp.
void donor_show(struct operation *op, const struct migration_donor *d);
// Copies the counts from a status report of the recipient.
void donor_read_counts(struct migration_donor *d, const bson_t *report);

// --- donor_changelog.c ---

// These functions queue documents for config.changelog. `what` is "moveChunk.start" or "moveChunk.error".
void donor_log(struct operation *op, struct migration_donor *d, const char *what);
void donor_log_commit(struct operation *op, struct migration_donor *d);
void donor_log_steps(struct operation *op, struct migration_donor *d, const struct error *err);
// Queues the outcome of a migration that the recovery has finished, because a donor that dies logs no end.
void donor_log_recovery(struct operation *op, struct shard *sh, const struct coordinator_doc *d);

// --- donor_commit.c ---

// Asks the config server to change the range's owner. If this fails, the outcome is unknown.
[[nodiscard]] bool commit_tell(struct operation *op, struct migration_donor *d, const bson_t **reply,
                               struct error *err);
// Determines doc.decision after commit_tell() has failed with err. Returns true and clears err if the commit has succeeded.
// Retries until the outcome is known or the operation is killed, for example by a step-down.
[[nodiscard]] bool commit_find_outcome(struct operation *op, struct migration_donor *d, struct error *err);
// Updates the metadata after the commit, or invalidates it if that fails. Call it before leaving the critical section, or
// this shard would keep serving the range. `reply` is the reply to the commit, or NULL if it was lost.
void commit_learn(struct operation *op, struct migration_donor *d, const bson_t *reply);

// --- donor_decision.c ---

// Stores the coordinator document and a pending range deletion in one log entry. `key` is the shard key pattern. If `now`
// is set, the deletion will run without the usual delay.
[[nodiscard]] bool decision_begin(struct operation *op, struct shard *sh, const struct coordinator_doc *d, bool now,
                                  const bson_t *key, struct error *err);
// Stores d->decision. The same log entry makes the range deletion ready after a commit, or removes it after an abort.
[[nodiscard]] bool decision_write(struct operation *op, struct shard *sh, struct coordinator_doc *d, int64_t orphans,
                                  struct error *err);
// Sets d->decision if the outcome of a commit is unknown. Raises the chunk's version, so that a delayed commit must fail,
// and then reads the owner. Fails with the error of the config server or the network.
[[nodiscard]] bool decision_find(struct operation *op, struct shard *sh, struct coordinator_doc *d, struct error *err);
// Sends the decision to the recipient. Succeeds if the recipient acknowledges it or has been removed from the cluster.
[[nodiscard]] bool decision_tell(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                 struct error *err);
// Removes the coordinator document. Call it only after decision_tell() has succeeded.
[[nodiscard]] bool decision_forget(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                   struct error *err);
// Calls decision_tell() and then decision_forget().
[[nodiscard]] bool decision_deliver(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                    struct error *err);

#endif
