// The recipient follows the donor in eight steps, each timed:
//
//   1 wait_for_deletions  orphans of the range that are still here: waits for their deletion, at most 10 s.
//   2 prepare collection  created as the donor has it.
//   3 stage               {staged file, pending range deletion} in this shard's log.
//   4 clone_range         the donor's documents, in batches.
//   5 catch_up            what changed meanwhile, until nothing does.
//   6 stay_steady         ... and on, until the donor is in its critical section and asks to commit.
//   7 adopt               this shard's section; the last changes; {file adopted, session records, recipient document}.
//   8 await_word          the donor's: committed, or aborted. {documents removed, range deletion removed or ready}.
//
// When a step fails:
//   1, 2  nothing to undo.
//   3..7  {file forgotten, range deletion removed}; the donor learns of it by asking (_recvChunkStatus) and aborts.
//   8     does not fail; it waits for the donor's word, also over a change of primary (migration_recovery.c), because
//         only the donor knows whether the config server made this shard the owner.
#include "shardd/migration/migration_destination.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/faults/fail_points.h"
#include "shardd/background.h"
#include "shardd/change_log.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/metadata.h"
#include "shardd/ranges/range_deleter.h"

enum {
  STEADY_POLL_MS = 20,    // how often a steady recipient asks for changes: they must be few when the donor commits
  SETTLE_BYTES = 4 << 20, // of a clone: from here on what it leaves the store to do takes long
  WORD_MS = 2000,         // then the recipient looks for the donor's word itself
  REFRESH_RETRY_MS = 200,
  REFRESH_ATTEMPTS = 25, // then the metadata is left unknown, and who comes next refreshes it
};

// --- the steps ---

// Also when the collection is not here: a deletion that it had in an earlier life, with the same UUID, would take the
// new documents.
static bool wait_for_deletions(struct operation *op, struct reception *r, struct error *err) {
  struct range_deleter *d = r->sh->deleter;
  if (!reception_learn_collection(op, r, err)) return false;
  if (!range_deleter_overlaps(d, r->collection, r->min_key, r->max_key, NULL)) return true;
  log_info("MIGRATE",
           "Migration paused because the requested range overlaps with a range already scheduled for deletion",
           "namespace:s migrationId:s range:s migrationSessionId:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), r->session_id);
  log_info("MIGRATE", "Waiting for deletion of orphans", "namespace:s migrationId:s range:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max));
  bool timed_out;
  if (range_deleter_wait_clear(op, d, r->collection, r->min_key, r->max_key,
                               r->sh->parameters.receive_wait_for_range_deleter_ms, &timed_out, err))
    return true;
  if (!timed_out) return false;
  return error_set(err, ERR_ExceededTimeLimit,
                   "Migration failed because the orphans cleanup routine didn't clear yet a portion of the range being "
                   "migrated that was previously owned by the recipient shard.");
}

// What a large clone leaves to be committed (up to 16 MB at once, in the loop) and written by the disk would else come
// while writes wait for the adoption.
static bool clone_range(struct operation *op, struct reception *r, struct error *err) {
  reception_set_state(r, RECEPTION_CLONE);
  if (!reception_clone(op, r, err) || !reception_records(op, r, err)) return false;
  if (r->cloned_bytes >= SETTLE_BYTES) (void)store_snapshot(op, r->sh->node.store);
  return op_check(op, err);
}

static bool catch_up(struct operation *op, struct reception *r, struct error *err) {
  reception_set_state(r, RECEPTION_CATCHUP);
  int64_t fetched;
  if (!reception_follow(op, r, &fetched, err)) return false;
  r->catchup += fetched;
  log_info("MIGRATE", "Chunk data replicated successfully.", "namespace:s migrationId:s docsCloned:l bytesCloned:l",
           r->ns, r->id_text, r->cloned, r->cloned_bytes);
  return true;
}

static bool stay_steady(struct operation *op, struct reception *r, struct error *err) {
  reception_set_state(r, RECEPTION_STEADY);
  while (!r->commit_asked) {
    bool timed_out = false;
    int64_t fetched;
    if (!event_wait_for(op, &r->changed, STEADY_POLL_MS, &timed_out, err) && !timed_out) return false;
    if (r->commit_asked) break;
    if (!reception_follow(op, r, &fetched, err)) return false;
    r->catchup += fetched;
  }
  reception_set_state(r, RECEPTION_COMMIT_START);
  return true;
}

static bool adopt(struct operation *op, struct reception *r, struct error *err) {
  if (!reception_adopt(op, r, err)) return false;
  log_info("MIGRATE", "Migration commit succeeded flushing to secondaries", "namespace:s migrationId:s range:s", r->ns,
           r->id_text, range_text(op->arena, r->min, r->max));
  log_info("MIGRATE", "Entered migration recipient critical section", "namespace:s migrationId:s migrationSessionId:s",
           r->ns, r->id_text, r->session_id);
  reception_set_state(r, RECEPTION_IN_SECTION);
  return true;
}

// After the donor's word the routers come with the new version: they must find it here.
static void refresh(struct operation *op, struct shard *sh, const char *ns) {
  struct error err = {0};
  for (int i = 0; i < REFRESH_ATTEMPTS; i++) {
    if (metadata_refresh(op, sh->metadata, ns, &err)) return;
    if (!op_sleep(op, REFRESH_RETRY_MS, &err)) break;
  }
  metadata_invalidate(sh->metadata, ns);
}

struct settling {
  struct reception *r;
  bool ok;
  struct error error;
};

static void settle_branch(struct operation *op, size_t i, void *ctx) {
  struct settling *s = ctx;
  struct reception *r = s->r;
  if (i == 0)
    s->ok = reception_settle(op, r->sh, r->ns, r->id, r->decision, &s->error);
  else
    refresh(op, r->sh, r->ns);
}

static bool await_word(struct operation *op, struct reception *r, struct error *err) {
  while (r->decision == DECISION_NONE) {
    bool timed_out = false;
    if (!event_wait_for(op, &r->changed, WORD_MS, &timed_out, err) && !timed_out) return false;
    if (timed_out) reception_seek_word(op, r);
  }
  // An interrupted write can still be applied. It would delete the recipient document, without which the recovery cannot
  // end the critical section. The operation is therefore hidden from killOp before it writes.
  if (!op_check(op, err)) return false;
  op->about = NULL;
  r->state = RECEPTION_EXIT_SECTION;
  struct settling s = {.r = r};
  op_parallel(op, 2, settle_branch, &s);
  if (!s.ok) {
    *err = s.error;
    return false;
  }
  int64_t ms = loop_now_ms(op->loop) - r->section_began_ms;
  r->sh->counters.recipient_critical_section_ms += ms;
  section_leave(r->sh, r->ns, r->session_id);
  log_info("MIGRATE", "Exited migration recipient critical section",
           "namespace:s migrationId:s migrationSessionId:s durationMillis:l", r->ns, r->id_text, r->session_id, ms);
  reception_set_state(r, RECEPTION_DONE);
  return true;
}

// --- the whole ---

static void show(struct operation *op, const struct reception *r, int step) {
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

static bool receive(struct operation *op, struct reception *r, struct error *err) {
  static bool (*const steps[RECEIVE_STEPS])(struct operation *, struct reception *, struct error *) = {
      wait_for_deletions, reception_prepare_collection, reception_stage, clone_range, catch_up, stay_steady, adopt,
      await_word};
  for (int i = 0; i < RECEIVE_STEPS; i++) {
    int64_t began = loop_now_ms(op->loop);
    show(op, r, i + 1);
    if (!steps[i](op, r, err)) return false;
    r->step_ms[i] = (int32_t)(loop_now_ms(op->loop) - began);
    r->steps = i + 1;
    if (i + 1 == RECEIVE_STEPS) break; // the last step has no fail point
    if (!fail_point_pause(op, (enum fail_point)(FAIL_migrateThreadHangAtStep1 + i), err)) return false;
  }
  return true;
}

static void log_steps(struct operation *op, struct reception *r) {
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

// Nothing was adopted, or nobody here knows of it: what is staged goes, and the donor is told when it asks. false:
// something is left.
static bool give_up(struct operation *op, struct reception *r) {
  struct error err = {0};
  log_warn("MIGRATE", "Error during migration", "namespace:s migrationId:s range:s error:e", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), &r->error);
  bool clean = !r->file || reception_unstage(op, r->sh, r->ns, r->id, r->collection, r->file, &err);
  if (!clean)
    log_warn("MIGRATE", "Failed to drop the data of an aborted migration", "namespace:s migrationId:s error:e", r->ns,
             r->id_text, &err);
  r->state = r->decision == DECISION_ABORTED ? RECEPTION_ABORT : RECEPTION_FAIL;
  return clean;
}

static void unregister(struct reception *r) {
  struct migrations *m = r->sh->migrations;
  log_info("MIGRATE", "clearReceiveChunk", "namespace:s migrationId:s migrationSessionId:s", r->ns, r->id_text,
           r->session_id);
  reception_unref(m->last_reception);
  m->last_reception = r; // takes over the running operation's reference: the donor may still ask
  m->reception = NULL;
  r->ended = true;
  event_signal(&m->changed);
  event_signal(&r->changed);
}

// In an operation of its own, since the one of the steps may have been killed.
static void end_reception(struct operation *op, void *reception) {
  struct reception *r = reception;
  bool adopted = r->state >= RECEPTION_IN_SECTION;
  bool clean = r->error.code && !adopted ? give_up(op, r) : !r->error.code;
  unregister(r);
  // The recovery leaves alone what is registered, so it begins after that. Also for a range that an earlier reception
  // had adopted, and that could not wait for its donor's word while this one ran.
  if (!clean || local_count(&r->sh->node, RECIPIENTS_NS, arena_bson(op->arena))) r->sh->migrations->left_over(r->sh);
  log_steps(op, r);
}

// err: NULL = it went well.
static void end(struct operation *op, struct reception *r, const struct error *err) {
  r->op = NULL;
  tally_free(r->tally);
  r->tally = NULL;
  if (err) error_copy(&r->error, err, r->arena);
  event_signal(&r->changed);
  background_start(r->sh, op->what, end_reception, r);
}

void migration_destination_run(struct operation *op, void *reception) {
  struct reception *r = reception;
  r->op = op;
  uuid_text(r->id, r->id_text);
  r->sh->counters.recipient_started++;
  log_info("MIGRATE", "Starting receiving end of chunk migration",
           "namespace:s migrationId:s min:b max:b fromShard:s migrationSessionId:s", r->ns, r->id_text, r->min, r->max,
           r->from_shard, r->session_id);
  struct error err = {0};
  bool ok = receive(op, r, &err);
  end(op, r, ok ? NULL : &err);
}

void migration_destination_resume(struct operation *op, void *reception) {
  struct reception *r = reception;
  r->op = op;
  uuid_text(r->id, r->id_text);
  r->section_began_ms = loop_now_ms(op->loop);
  show(op, r, RECEIVE_STEPS);
  log_info("MIGRATE", "A range that an earlier primary received is waiting for the donor's decision",
           "namespace:s migrationId:s range:s migrationSessionId:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), r->session_id);
  struct error err = {0};
  bool ok = await_word(op, r, &err);
  end(op, r, ok ? NULL : &err);
}

// --- the donor's word ---

// The word about a reception that nobody here works at, or that failed before it was heard. The donor forgets the
// migration when it is told "done", so that must not come from a member that has lost its role without knowing it, nor
// while an adopted range still waits: what failed here may be adopted all the same, by an entry that was on its way.
static bool release_unknown(struct operation *op, struct shard *sh, const uint8_t id[16], struct error *err) {
  memcpy(sh->migrations->called_off, id, sizeof sh->migrations->called_off);
  if (!repl_barrier(op, sh->node.repl, err)) return false;
  if (!migration_is_adopted(op, sh, id)) return true; // settled, or nothing was adopted
  sh->migrations->left_over(sh);
  return error_set(err, ERR_ConflictingOperationInProgress, "The range that was received is being recovered");
}

bool migration_release(struct operation *op, struct shard *sh, const char *ns, const char *session_id,
                       const uint8_t id[16], enum decision decision, struct error *err) {
  struct reception *r = sh->migrations->reception;
  if (!r || strcmp(r->session_id, session_id) != 0) return release_unknown(op, sh, id, err);
  r->refs++;
  r->decision = decision;
  if (decision == DECISION_ABORTED) reception_interrupt(r);
  event_signal(&r->changed);
  bool ok = true;
  while (ok && !r->ended) ok = event_wait(op, &r->changed, err);
  bool done = r->state == RECEPTION_DONE;
  reception_unref(r);
  return ok && (done || release_unknown(op, sh, id, err));
}
