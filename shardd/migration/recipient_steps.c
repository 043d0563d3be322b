// The recipient of a migration runs eight steps. migrations.h states the safety rules.
//
// 1. wait_for_deletions() waits until this shard has deleted its earlier orphans in the range.
// 2. recipient_prepare_collection() creates the collection with the donor's options and indexes.
// 3. recipient_stage() creates a staged range file, which no query reads, and a pending range deletion.
// 4. clone_range() copies the donor's documents into that file, and waits for the secondaries if it must (throttle.h).
// 5. catch_up() applies the changes that were made during the clone.
// 6. stay_steady() keeps applying changes until the donor has blocked writes and requests the commit.
// 7. adopt() enters a critical section and applies the last changes. One log entry then activates the file, and stores
//    the last records of retryable writes and the recipient document.
// 8. await_decision() waits for the decision. A commit removes the range deletion, and an abort makes it ready.
//
// If a step before the last one fails, the recipient drops the staged file. The donor sees the failure in the reply to
// _recvChunkStatus and aborts. After the adoption, the recipient may not abort, because the config server may have made
// it the owner. A new primary therefore resumes step 8 (migration_recovery.h).
#include "shardd/migration/recipient.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace_notices.h"
#include "common/service/faults/fail_points.h"
#include "shardd/background.h"
#include "shardd/change_log.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/metadata.h"
#include "shardd/migration/throttle.h"
#include "shardd/ranges/range_deleter.h"

enum {
  STEADY_POLL_MS = 20,     // frequent polls leave few changes for the critical section
  DECISION_WAIT_MS = 2000, // after this time, the recipient queries the decision
  REFRESH_RETRY_MS = 200,
  REFRESH_ATTEMPTS = 25, // after these, the next request must refresh the metadata
};

// --- the steps ---

// Waits even if the collection does not exist here. A task for an earlier copy with the same UUID would delete the new
// documents.
[[nodiscard]] static bool wait_for_deletions(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct range_deleter *d = r->sh->deleter;
  if (!recipient_learn_collection(op, r, err)) return false;
  if (!range_deleter_overlaps(d, r->collection, r->min_key, r->max_key, NULL)) return true;
  log_info("MIGRATE",
           "Migration paused because the requested range overlaps with a range already scheduled for deletion",
           "namespace:s migrationId:s range:s migrationSessionId:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), r->session_id);
  log_info("MIGRATE", "Waiting for deletion of orphans", "namespace:s migrationId:s range:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max));
  bool timed_out;
  AWAITING_DELETION(op, r->ns);
  if (range_deleter_wait_clear(op, d, r->collection, r->min_key, r->max_key,
                               r->sh->parameters.receive_wait_for_range_deleter_ms, &timed_out, err))
    return true;
  if (!timed_out) return false;
  long long seconds = (range_deleter_delay_ms(d, r->collection, r->min_key, r->max_key) + 999) / 1000;
  const char *advice = arena_printf(op->arena,
                                    " The orphans remain for another %lld s, unless you set the parameter "
                                    "orphanCleanupDelaySecs to 0 on the primary of %s.",
                                    seconds, r->sh->name);
  return error_set(err, ERR_ExceededTimeLimit,
                   "Migration failed because the orphans cleanup routine didn't clear yet a portion of the range being "
                   "migrated that was previously owned by the recipient shard.%s",
                   seconds ? advice : "");
}

// Flushes a large clone at once. Otherwise the store might write it to disk while the critical section blocks writes.
[[nodiscard]] static bool clone_range(struct operation *op, struct migration_recipient *r, struct error *err) {
  recipient_set_state(r, RECIPIENT_CLONE);
  if (!recipient_clone(op, r, err) || !recipient_records(op, r, err)) return false;
  if (r->cloned_bytes >= tunables.clone_flush_bytes) (void)store_snapshot(op, r->sh->node.store);
  // The donor may block writes as soon as it sees the next state.
  return op_check(op, err) && throttle_await_copy(op, r->sh->node.repl, r->throttle, err);
}

[[nodiscard]] static bool catch_up(struct operation *op, struct migration_recipient *r, struct error *err) {
  recipient_set_state(r, RECIPIENT_CATCHUP);
  int64_t fetched;
  if (!recipient_follow(op, r, &fetched, err)) return false;
  r->catchup += fetched;
  log_info("MIGRATE", "Chunk data replicated successfully.", "namespace:s migrationId:s docsCloned:l bytesCloned:l",
           r->ns, r->id_text, r->cloned, r->cloned_bytes);
  return true;
}

[[nodiscard]] static bool stay_steady(struct operation *op, struct migration_recipient *r, struct error *err) {
  recipient_set_state(r, RECIPIENT_STEADY);
  while (!r->commit_asked) {
    bool timed_out = false;
    int64_t fetched;
    if (!event_wait_for(op, &r->changed, STEADY_POLL_MS, &timed_out, err) && !timed_out) return false;
    if (r->commit_asked) break;
    if (!recipient_follow(op, r, &fetched, err)) return false;
    r->catchup += fetched;
  }
  recipient_set_state(r, RECIPIENT_COMMIT_START);
  return true;
}

[[nodiscard]] static bool adopt(struct operation *op, struct migration_recipient *r, struct error *err) {
  if (!recipient_adopt(op, r, err)) return false;
  log_info("MIGRATE", "Migration commit succeeded flushing to secondaries", "namespace:s migrationId:s range:s", r->ns,
           r->id_text, range_text(op->arena, r->min, r->max));
  log_info("MIGRATE", "Entered migration recipient critical section", "namespace:s migrationId:s migrationSessionId:s",
           r->ns, r->id_text, r->session_id);
  recipient_set_state(r, RECIPIENT_IN_SECTION);
  return true;
}

// Loads the placement that results from the decision. If that fails, it invalidates the old placement.
static void refresh_metadata(struct operation *op, struct shard *sh, const char *ns) {
  struct error err = {0};
  for (int i = 0; i < REFRESH_ATTEMPTS; i++) {
    if (metadata_refresh(op, sh->metadata, ns, &err)) return;
    if (!op_sleep(op, REFRESH_RETRY_MS, &err)) break;
  }
  metadata_invalidate(sh->metadata, ns);
}

struct decision_work {
  struct migration_recipient *r;
  bool ok;
  struct error error;
};

static void decision_branch(struct operation *op, size_t i, void *ctx) {
  struct decision_work *s = ctx;
  struct migration_recipient *r = s->r;
  if (i == 0)
    s->ok = recipient_settle(op, r->sh, r->ns, r->id, r->decision, &s->error);
  else
    refresh_metadata(op, r->sh, r->ns);
}

[[nodiscard]] static bool await_decision(struct operation *op, struct migration_recipient *r, struct error *err) {
  while (r->decision == DECISION_NONE) {
    bool timed_out = false;
    if (!event_wait_for(op, &r->changed, DECISION_WAIT_MS, &timed_out, err) && !timed_out) return false;
    if (timed_out) recipient_seek_decision(op, r);
  }
  // An interrupted write can still be applied. It would delete the recipient document, without which the recovery cannot
  // end the critical section. The operation is therefore hidden from killOp before it writes.
  if (!op_check(op, err)) return false;
  op->about = NULL;
  r->state = RECIPIENT_EXIT_SECTION;
  struct decision_work s = {.r = r};
  op_parallel(op, 2, decision_branch, &s);
  if (!s.ok) {
    *err = s.error;
    return false;
  }
  int64_t ms = loop_now_ms(op->loop) - r->section_began_ms;
  r->sh->counters.recipient_critical_section_ms += ms;
  section_leave(r->sh, r->ns, r->session_id);
  log_info("MIGRATE", "Exited migration recipient critical section",
           "namespace:s migrationId:s migrationSessionId:s durationMillis:l", r->ns, r->id_text, r->session_id, ms);
  recipient_set_state(r, RECIPIENT_DONE);
  return true;
}

// --- running the steps, and cleaning up ---

static void show_step(struct operation *op, const struct migration_recipient *r, int step) {
  static const char *const activities[RECEIVE_STEPS] = {"waiting for orphans of the range to be deleted",
                                                        "creating the collection and its indexes",
                                                        "making a file for the range",
                                                        "copying documents",
                                                        "catching up",
                                                        "keeping up until the donor commits",
                                                        "taking the range over",
                                                        "waiting for the donor's decision"};
  bson_t *about =
      migration_about(op, "receiveRange", r->ns, r->min, r->max, r->from_shard, r->sh->name, step, RECEIVE_STEPS);
  BSON_APPEND_UTF8(about, "desc", "migrateThread");
  BSON_APPEND_UTF8(about, "activity", activities[step - 1]);
  BSON_APPEND_UTF8(about, "migrationId", r->id_text);
  op->about = about;
}

[[nodiscard]] static bool run_steps(struct operation *op, struct migration_recipient *r, struct error *err) {
  static bool (*const steps[RECEIVE_STEPS])(struct operation *, struct migration_recipient *, struct error *) = {
      wait_for_deletions, recipient_prepare_collection, recipient_stage, clone_range, catch_up, stay_steady, adopt,
      await_decision};
  for (int i = 0; i < RECEIVE_STEPS; i++) {
    int64_t began = loop_now_ms(op->loop);
    show_step(op, r, i + 1);
    if (!steps[i](op, r, err)) return false;
    r->step_ms[i] = (int32_t)(loop_now_ms(op->loop) - began);
    r->steps = i + 1;
    if (i + 1 == RECEIVE_STEPS) break; // the last step has no fail point
    if (!fail_point_pause(op, (enum fail_point)(FAIL_migrateThreadHangAtStep1 + i), err)) return false;
  }
  return true;
}

static void log_steps(struct operation *op, struct migration_recipient *r) {
  bson_t *details = arena_bson(op->arena);
  for (int i = 0; i < r->steps; i++)
    doc_append_num(details, arena_printf(op->arena, "step %d of %d", i + 1, RECEIVE_STEPS), r->step_ms[i]);
  BSON_APPEND_DOCUMENT(details, "min", r->min);
  BSON_APPEND_DOCUMENT(details, "max", r->max);
  BSON_APPEND_UTF8(details, "to", r->sh->name);
  BSON_APPEND_UTF8(details, "from", r->from_shard);
  BSON_APPEND_UTF8(details, "note", r->decision == DECISION_COMMITTED ? "success" : "aborted");
  if (r->error.code) BSON_APPEND_UTF8(details, "errmsg", error_text(&r->error, op->arena));
  log_change_soon(op, r->sh, "moveChunk.to", r->ns, details);
}

// Drops the staged file of a failed migration. Returns false if the recovery must complete the cleanup.
static bool discard_range(struct operation *op, struct migration_recipient *r) {
  struct error err = {0};
  log_warn("MIGRATE", "Error during migration", "namespace:s migrationId:s range:s error:e", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), &r->error);
  bool clean = !r->file || recipient_unstage(op, r->sh, r->ns, r->id, r->collection, r->file, &err);
  if (!clean)
    log_warn("MIGRATE", "Failed to drop the data of an aborted migration", "namespace:s migrationId:s error:e", r->ns,
             r->id_text, &err);
  r->state = r->decision == DECISION_ABORTED ? RECIPIENT_ABORT : RECIPIENT_FAIL;
  return clean;
}

static void unregister(struct migration_recipient *r) {
  struct migrations *m = r->sh->migrations;
  log_info("MIGRATE", "clearReceiveChunk", "namespace:s migrationId:s migrationSessionId:s", r->ns, r->id_text,
           r->session_id);
  recipient_unref(m->last_recipient);
  m->last_recipient = r; // keeps the operation's reference, because the donor may still query the status
  m->recipient = NULL;
  r->ended = true;
  event_signal(&m->changed);
  event_signal(&r->changed);
}

// Cleans up in a new operation, because the operation of the steps may have been killed.
static void end_recipient(struct operation *op, void *recipient) {
  struct migration_recipient *r = recipient;
  bool adopted = r->state >= RECIPIENT_IN_SECTION;
  bool clean = r->error.code && !adopted ? discard_range(op, r) : !r->error.code;
  unregister(r);
  // The recovery skips a registered migration, so it starts only now. It also resumes an earlier migration that has
  // adopted its range and could not wait for its decision while this one ran.
  if (!clean || local_count(&r->sh->node, RECIPIENTS_NS, arena_bson(op->arena))) r->sh->migrations->left_over(r->sh);
  log_steps(op, r);
}

// Starts the cleanup. `err` is NULL if all steps have succeeded.
static void start_cleanup(struct operation *op, struct migration_recipient *r, const struct error *err) {
  r->op = NULL;
  tally_free(r->tally);
  r->tally = NULL;
  if (err) error_copy(&r->error, err, r->arena);
  event_signal(&r->changed);
  background_start(r->sh, op->what, end_recipient, r);
}

void recipient_run(struct operation *op, void *recipient) {
  struct migration_recipient *r = recipient;
  r->op = op;
  uuid_text(r->id, r->id_text);
  r->sh->counters.recipient_started++;
  log_info("MIGRATE", "Starting receiving end of chunk migration",
           "namespace:s migrationId:s min:b max:b fromShard:s migrationSessionId:s", r->ns, r->id_text, r->min, r->max,
           r->from_shard, r->session_id);
  struct error err = {0};
  trace_begin_job(&r->trace, op, r->arena);
  bool ok = run_steps(op, r, &err);
  (void)trace_end(&r->trace);
  start_cleanup(op, r, ok ? NULL : &err);
}

void recipient_resume(struct operation *op, void *recipient) {
  struct migration_recipient *r = recipient;
  r->op = op;
  uuid_text(r->id, r->id_text);
  r->section_began_ms = loop_now_ms(op->loop);
  show_step(op, r, RECEIVE_STEPS);
  log_info("MIGRATE", "A range that an earlier primary received is waiting for the donor's decision",
           "namespace:s migrationId:s range:s migrationSessionId:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), r->session_id);
  struct error err = {0};
  bool ok = await_decision(op, r, &err);
  start_cleanup(op, r, ok ? NULL : &err);
}

// --- the donor's decision ---

// Handles the decision of a migration that is not running here. The donor deletes its coordinator document after a
// successful reply, so no adopted range may remain. The barrier proves that this member is still the primary, and it
// waits for an adoption that was proposed before the migration failed.
[[nodiscard]] static bool release_unknown(struct operation *op, struct shard *sh, const uint8_t id[16],
                                          struct error *err) {
  memcpy(sh->migrations->called_off, id, sizeof sh->migrations->called_off);
  if (!repl_barrier(op, sh->node.repl, err)) return false;
  if (!migration_is_adopted(op, sh, id)) return true; // the decision is stored, or the range was never adopted
  sh->migrations->left_over(sh);
  return error_set(err, ERR_ConflictingOperationInProgress, "The range that was received is being recovered");
}

bool migration_release(struct operation *op, struct shard *sh, const char *ns, const char *session_id,
                       const uint8_t id[16], enum decision decision, struct error *err) {
  struct migration_recipient *r = sh->migrations->recipient;
  if (!r || strcmp(r->session_id, session_id) != 0) return release_unknown(op, sh, id, err);
  r->refs++;
  r->decision = decision;
  if (decision == DECISION_ABORTED) recipient_interrupt(r);
  event_signal(&r->changed);
  bool ok = true;
  while (ok && !r->ended) ok = event_wait(op, &r->changed, err);
  bool done = r->state == RECIPIENT_DONE;
  recipient_unref(r);
  return ok && (done || release_unknown(op, sh, id, err));
}
