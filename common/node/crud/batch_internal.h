// The functions that the files of a write batch share (write_batch.h). Each file calls only those below it.
//
//   write_batch.c         begins the batch, and repeats each statement until it is done
//   batch_collection.c    the lookup and the implicit creation of the collection
//   batch_waits.c         the yields and the commits
//   batch_reply.c         the errors of statements, and the reply
//   batch_checks.c        the locks and the checks before a statement acts
//   batch_retries.c       the records of retryable writes
//   batch_reservation.c   the lock that a slow statement keeps while it yields
//   batch_view.c          the data that an attempt reads (batch_view.h)
#ifndef SHARDLET_NODE_BATCH_INTERNAL_H
#define SHARDLET_NODE_BATCH_INTERNAL_H

#include "common/node/crud/write_batch.h"

// --- batch_reply.c ---

// Returns true for an error that fails the whole command and not only the statement, such as a lost primary role, an
// interruption, a timeout or a full disk.
bool batch_error_ends_command(const struct error *err);

// --- batch_waits.c ---

// Calls write_admit_batch() for the command. May yield.
[[nodiscard]] bool batch_admit(struct batch *b, bool is_bulk, struct error *err);
// Commits the evaluated statements. A later commit must confirm the results of those that have changed nothing. May yield.
[[nodiscard]] bool batch_commit_changes(struct batch *b, struct error *err);
// Commits the evaluated statements, and confirms their results. May yield.
[[nodiscard]] bool batch_commit_evaluated(struct batch *b, struct error *err);

// --- batch_checks.c. These functions do not yield. ---

[[nodiscard]] enum step batch_check_uuid(struct batch *b, struct error *err); // Checks the option collectionUUID.
void batch_end_many(struct batch *b); // Ends what batch_many() has begun, if anything.

// --- batch_retries.c. These functions do not yield. ---

void batch_find_client(struct batch *b); // Sets `client`, and the flags that depend on it.
// Returns the statement's stored reply if it has been executed before, and otherwise NULL.
const bson_t *batch_find_answer(struct batch *b);
// Takes the session's lock and looks for the statement's record again. Another attempt may have executed the statement
// since the first lookup, and only the result under the lock is reliable (rule R2).
[[nodiscard]] enum step batch_check_session(struct batch *b, struct error *err);

// --- batch_reservation.c. Only the functions that take an error yield. ---

bool batch_is_reserved(const struct batch *b, const struct collection *c, int64_t rid); // The lock is held.
// Waits for the lock that batch_reserve() has requested, if there is one.
[[nodiscard]] bool batch_await_reservation(struct batch *b, struct error *err);
// Transfers the reservation's lock to the batch's write, which will contain the change. Returns false if it must wait.
bool batch_use_reservation(struct batch *b);
void batch_end_reservation(struct batch *b);
// Records that the statement was refused the lock of a document.
void batch_note_contention(struct batch *b, const struct collection *c, int64_t rid);
// Reserves that document if the statement keeps being refused. A search that yields would otherwise find a busy document
// locked again after each wait. A search that does not yield never takes the reservation's lock.
void batch_reserve_contended(struct batch *b);
// A router's internal transaction stands for a write that would wait for its document, and on a busy document it would
// never find the lock free. After a conflict, batch_request_restart() therefore returns true if the transaction can begin
// again. The statement must then return STEP_WAIT. batch_restart() releases the transaction's locks, so that it cannot
// deadlock, waits for a reservation of the document, and takes a new snapshot.
bool batch_request_restart(struct batch *b, const struct collection *c, int64_t rid);
bool batch_wants_restart(const struct batch *b);
[[nodiscard]] bool batch_restart(struct batch *b, struct error *err);

#endif
