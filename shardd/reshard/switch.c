// Catches up with the writes, blocks all shards and decides. Also completes or rolls back a recorded switch. switch.h
// states the safety rules. Start at try_to_switch().
#include "shardd/reshard/switch.h"

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/distance.h"
#include "common/store/catalog/successor.h"
#include "common/service/faults/fail_points.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/metadata/version_check.h"
#include "shardd/ranges/checksum.h"
#include "shardd/reshard/part.h"

// The limits of the catch-up phase. The throttle is the delay that the shards add to each write command.
enum {
  FINAL_DOCUMENTS = 200, // a backlog of this size can be sent in a few milliseconds
  FINAL_BYTES = 512 * 1024,
  ROUND_MS = 250,
  TOLERATED_STALLS = 2, // this many rounds may fail to reduce the backlog before the throttle starts
  THROTTLE_STEP_MS = 4, // each further such round raises the throttle by this much, and by an eighth
  // Below this throttle, a round also counts if the backlog shrinks by less than half of the changes that it sends.
  THROTTLE_MILD_MS = 16,
  THROTTLE_MAX_MS = 400,
  SURGE_DOCUMENTS = 5000,       // the throttle grows by half if the backlog exceeds its peak by this much
  MAX_ROUNDS_WITHOUT_GAIN = 40, // the rounds at the maximum throttle that may pass without a new low of the backlog
};

// The limits of one try to switch.
enum {
  DRAIN_INITIAL_MS = 25, // new transactions and multi-document writes wait this long for the running ones
  DRAIN_TRIPS = 10,
  DRAIN_MAX_MS = 20000,
  DRAIN_GROWS_AFTER_MS = 2000,
  BLOCK_INITIAL_MS = 20, // all writes wait this long for the last changes
  BLOCK_TRIPS = 5,
  BACKOFF_FACTOR = 3, // between two tries, writes run this many times as long as they have waited
  BACKOFF_STEP_MS = 50,
  MAX_WAIT_MS = 3 * 60 * 1000, // exceeds the default lifetime of a transaction
};

// --- completing or rolling back a recorded switch ---

[[nodiscard]] static bool finish_on_all(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                        const bson_t *outcome, struct error *err) {
  struct shard_list all;
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrReshardFinish", ns);
  doc_append_field(cmd, "id", doc, "uuid");
  if (outcome) BSON_APPEND_DOCUMENT(cmd, "outcome", outcome);
  return ddl_all_shards(op, sh, &all, err) && ddl_call(op, sh, &all, cmd, err);
}

// First stores the document without a decision, which supersedes a decision that may still be in flight (switch.h).
[[nodiscard]] static bool roll_back(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                    struct error *err) {
  bson_t *undecided = DOC_WITHOUT(op->arena, doc, "decided", "clientOperationKey");
  return ddl_remember(op, sh, undecided, err) && finish_on_all(op, sh, ns, doc, NULL, err) &&
         ddl_forget(op, sh, undecided, err);
}

[[nodiscard]] static bool delete_old_chunks(struct operation *op, struct shard *sh, const char *ns,
                                            const bson_t *decided, struct error *err) {
  bson_t *cmd = arena_bson(op->arena);
  uint8_t old[16];
  if (!doc_uuid(decided, "replaced", old)) return true;
  BSON_APPEND_UTF8(cmd, "_configsvrCommitDropCollection", aside_namespace(op->arena, ns, old));
  doc_append_uuid(cmd, "uuid", old);
  return ddl_send_to_config(op, sh, cmd, NULL, err);
}

bool switch_resume(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *rejection,
                   struct error *err) {
  bson_t decided, commit, outcome;
  bson_value_t id;
  doc_value(doc, "_id", &id);
  (void)local_find_id(&sh->node, op->arena, DDL_NS, &id, &doc); // the stored document may have a decision by now
  if (!doc_doc(doc, "decided", &decided) || !doc_doc(&decided, "commit", &commit) ||
      !doc_doc(&decided, "outcome", &outcome)) {
    error_set(rejection, ERR_ConflictingOperationInProgress, "The shard key change of %s was rolled back", ns);
    return roll_back(op, sh, ns, doc, err);
  }
  // After the decision, only a rejection by the config server rolls back. Any other error is retried (rule S4).
  if (!fail_point_pause(op, FAIL_reshardingPauseBeforeCommit, err)) return false;
  if (!ddl_send_to_config(op, sh, &commit, NULL, err)) {
    if (!err->extra || !doc_bool(err->extra, "refused", false)) return false;
    error_set(rejection, err->code, "%s", err->message);
    return roll_back(op, sh, ns, doc, err);
  }
  return fail_point_pause(op, FAIL_reshardingPauseBeforeSwap, err) && finish_on_all(op, sh, ns, doc, &outcome, err) &&
         fail_point_pause(op, FAIL_reshardingPauseCoordinatorBeforeCompletion, err) &&
         delete_old_chunks(op, sh, ns, &decided, err) && ddl_forget(op, sh, doc, err);
}

// --- catching up ---

// The state of the catch-up phase, in which the donors send changes until few remain.
struct catch_up {
  struct lead *co;
  int64_t until_ms;              // the end of this phase, by clock_mono_ms()
  int64_t backlog;               // the changes that remained after the last round
  int64_t peak;                  // the backlog at the last surge
  int64_t low, rounds_since_low; // the lowest backlog under the maximum throttle, and the rounds since then
  int64_t stalls, throttle_ms;
  bool first_cloned;    // the first donor has sent its documents and its stored records
  bool cannot_converge; // even the maximum throttle does not reduce the backlog
  bool ready;           // the switch may be tried
};

static void note_stall(struct catch_up *c) {
  if (++c->stalls > TOLERATED_STALLS)
    c->throttle_ms = BSON_MIN(c->throttle_ms + THROTTLE_STEP_MS + c->throttle_ms / 8, THROTTLE_MAX_MS);
}

// A bulk load can be many times as fast as the copy, so small steps would let it build a large backlog.
static void throttle_if_surging(struct catch_up *c, int64_t backlog) {
  if (backlog < c->peak + SURGE_DOCUMENTS) return;
  if (c->peak) c->throttle_ms = BSON_MIN(c->throttle_ms + THROTTLE_STEP_MS + c->throttle_ms / 2, THROTTLE_MAX_MS);
  c->peak = backlog;
}

// Large batches make the backlog rise in single rounds even if the copy is gaining, so only its lows count.
static void note_backlog(struct catch_up *c, int64_t backlog) {
  c->backlog = backlog;
  if (backlog < c->low || c->throttle_ms < THROTTLE_MAX_MS) {
    c->low = backlog;
    c->rounds_since_low = 0;
  } else if (++c->rounds_since_low > MAX_ROUNDS_WITHOUT_GAIN) {
    c->cannot_converge = true;
  }
}

[[nodiscard]] static bool copy_round(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct catch_up *c = ctx;
  struct lead *co = c->co;
  bson_t *fields = arena_bson(op->arena);
  int64_t ms = c->until_ms - clock_mono_ms(), sent_before = co->progress.changes;
  BSON_APPEND_INT64(fields, "millis", BSON_MIN(ms, ROUND_MS));
  BSON_APPEND_INT64(fields, "brakeMillis", c->throttle_ms);
  BSON_APPEND_BOOL(fields, "deferRecords", !c->first_cloned);
  if (!reshard_send_step(op, co, "copy", fields, err)) return false;
  c->first_cloned = !reshard_sum_replies(co, "firstCloning");
  co->progress.documents = reshard_sum_replies(co, "documents");
  co->progress.bytes = reshard_sum_replies(co, "bytes");
  co->progress.changes = reshard_sum_replies(co, "changes");
  bool cloning = reshard_sum_replies(co, "cloning") > 0;
  reshard_report_state(op, co, cloning ? "cloning" : "applying");
  int64_t backlog = BSON_MAX(reshard_sum_replies(co, "left"), reshard_sum_replies(co, "leftRecords"));
  // During the clone, the writes are too fast if they have changed more documents than were copied.
  if (!cloning || backlog > co->progress.documents)
    throttle_if_surging(c, backlog);
  else
    c->throttle_ms = c->throttle_ms * 3 / 4;
  if (cloning) return true;
  bool stalled = backlog >= c->backlog, slow = c->backlog - backlog < (co->progress.changes - sent_before) / 2;
  if (stalled || (slow && c->throttle_ms < THROTTLE_MILD_MS)) note_stall(c);
  note_backlog(c, backlog);
  c->ready = co->commit_requested || c->cannot_converge ||
             (backlog <= FINAL_DOCUMENTS && reshard_sum_replies(co, "leftBytes") <= FINAL_BYTES);
  *more = !c->ready && clock_mono_ms() < c->until_ms;
  return true;
}

[[nodiscard]] static bool run_catch_up(struct operation *op, struct catch_up *c, int64_t until_ms, struct error *err) {
  c->until_ms = until_ms;
  c->backlog = c->low = INT64_MAX;
  c->ready = !c->co->copies;
  return c->ready || op_in_batches(op, copy_round, c, err);
}

// --- one try to switch ---

// Writes wait only for a limited time, after which the try is abandoned. The limits grow if the tries keep failing.
struct switch_state {
  struct lead *co;
  const bson_t *commit, *outcome;
  struct catch_up catch_up;
  int64_t drain_limit_ms, block_limit_ms; // for drain_all(), and for the step "block"
  int64_t first_try_ms, blocked_since_ms; // by clock_mono_ms()
  int32_t tries;
  bool busy; // a multi-document write, a transaction or a large backlog has prevented this try
};

[[nodiscard]] static bool step_unless_busy(struct operation *op, struct switch_state *s, const char *step, int64_t ms,
                                           struct error *err) {
  bson_t *fields = arena_bson(op->arena);
  if (s->busy) return true;
  BSON_APPEND_INT64(fields, "millis", ms);
  if (!reshard_send_step(op, s->co, step, fields, err)) return false;
  s->busy = reshard_sum_replies(s->co, "busy") > 0;
  return true;
}

// Waits for the running multi-document writes and then for the transactions. It holds new ones back, while other writes
// continue.
[[nodiscard]] static bool drain_all(struct operation *op, struct switch_state *s, struct error *err) {
  int64_t until = clock_mono_ms() + s->drain_limit_ms;
  if (!step_unless_busy(op, s, "awaitLongWrites", s->drain_limit_ms, err) ||
      !step_unless_busy(op, s, "awaitTransactions", until - clock_mono_ms(), err))
    return false;
  if (s->busy) return true;
  if (!run_catch_up(op, &s->catch_up, until, err)) return false;
  s->busy = !s->catch_up.ready;
  return true;
}

// Every donor has sent its last change. The donors together must now have the same documents as the recipients
// (rule S3).
[[nodiscard]] static bool verify_copy(struct operation *op, struct lead *co, struct error *err) {
  static const char *const sides[] = {"donated", "received"};
  struct checksum totals[2] = {{0}, {0}}, checksum;
  if (!co->copies) return true;
  if (!reshard_send_step(op, co, "checksum", NULL, err)) return false;
  for (size_t i = 0; i < co->shards.n; i++) {
    for (size_t side = 0; side < 2; side++) {
      if (!checksum_read(co->replies[i], sides[side], &checksum)) continue;
      totals[side].documents += checksum.documents;
      totals[side].sum += checksum.sum;
    }
  }
  return checksum_verify(co->r->ns, totals[0], totals[1], err);
}

// Makes every shard log a critical section (rule S2), and verifies the copy. Sets s->busy to abandon this try.
[[nodiscard]] static bool block_all(struct operation *op, struct switch_state *s, struct error *err) {
  struct lead *co = s->co;
  if (!drain_all(op, s, err)) return false;
  if (s->busy) return true;
  reshard_report_state(op, co, "blocking-writes");
  s->blocked_since_ms = clock_mono_ms();
  if (!step_unless_busy(op, s, "block", co->commit_requested ? MAX_WAIT_MS : s->block_limit_ms, err)) return false;
  if (!s->busy)
    return (!reshard_sum_replies(co, "left") || reshard_send_step(op, co, "sendRefused", NULL, err)) &&
           verify_copy(op, co, err);
  if (s->block_limit_ms < MAX_WAIT_MS)
    s->block_limit_ms += s->catch_up.cannot_converge ? s->block_limit_ms : s->block_limit_ms / 8;
  return true;
}

// Logs the decision. From here on, any primary of this shard completes the switch (rule S4).
[[nodiscard]] static bool decide(struct operation *op, const struct switch_state *s, const bson_t *undecided,
                                 struct error *err) {
  struct lead *co = s->co;
  bson_t *doc = arena_bson(op->arena), decided;
  if (!fail_point_pause(op, FAIL_reshardingPauseCoordinatorBeforeDecisionPersisted, err) ||
      !reshard_check_not_aborted(co, err))
    return false;
  co->decided = true;
  reshard_report_state(op, co, "committing");
  op->about = NULL; // hides the change from killOp, which can no longer abort it
  bson_concat(doc, undecided);
  ddl_append_key(doc, co->r);
  BSON_APPEND_DOCUMENT_BEGIN(doc, "decided", &decided);
  BSON_APPEND_DOCUMENT(&decided, "commit", s->commit);
  BSON_APPEND_DOCUMENT(&decided, "outcome", s->outcome);
  if (co->copies) doc_append_uuid(&decided, "replaced", co->routing->collection.uuid);
  bson_append_document_end(doc, &decided);
  return ddl_remember(op, co->sh, doc, err);
}

[[nodiscard]] static bool check_collection_unchanged(struct operation *op, const struct lead *co, struct error *err) {
  struct routing *current;
  if (!version_check_database(op, co->sh, co->r, co->r->db, err) ||
      !metadata_load(op, co->sh->metadata, co->r->ns, &current, err))
    return false;
  struct chunk_version before = chunk_map_version(co->routing->chunks),
                       after = current->tracked ? chunk_map_version(current->chunks) : chunk_version_unsharded();
  routing_unref(current);
  // An unsharded collection must also be on the same shard.
  return (co->routing->collection.unsplittable ? chunk_version_compatible(&before, &after)
                                               : chunk_version_same_generation(&before, &after)) ||
         error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped, renamed or moved during the operation",
                   co->r->ns);
}

// Records the switch, blocks all shards, and then decides or abandons the try. The caller holds the DDL lock.
[[nodiscard]] static bool switch_under_lock(struct operation *op, struct switch_state *s, struct error *err) {
  struct lead *co = s->co;
  const char *ns = co->r->ns;
  bson_t *doc = ddl_document(op->arena, ns, KEY_CHANGE);
  doc_append_uuid(doc, "uuid", co->id);
  if (!check_collection_unchanged(op, co, err) || !ddl_remember(op, co->sh, doc, err)) return false;
  if (!block_all(op, s, err) || !(s->busy ? reshard_send_step(op, co, "reopen", NULL, err) : decide(op, s, doc, err))) {
    struct error rollback_error;
    return ddl_carry_out(op, co->sh, ns, doc, switch_resume, &rollback_error);
  }
  if (s->busy) return ddl_forget(op, co->sh, doc, err);
  if (!ddl_carry_out(op, co->sh, ns, doc, switch_resume, err)) return false;
  log_info("RESHARD", "The shard key has changed", "namespace:s command:s tries:d brakeMillis:l switchMillis:l", ns,
           co->command, s->tries, s->catch_up.throttle_ms, clock_mono_ms() - s->blocked_since_ms);
  return true;
}

// Lets writes run for `ms` before the next try. Fails with LockTimeout if no try has succeeded for MAX_WAIT_MS.
[[nodiscard]] static bool back_off(struct operation *op, struct switch_state *s, int64_t ms, struct error *err) {
  if (s->tries == 1) {
    s->first_try_ms = clock_mono_ms();
    log_info("RESHARD", "A change of the shard key is waiting for long writes and transactions to finish",
             "namespace:s", s->co->r->ns);
  }
  int64_t waited = clock_mono_ms() - s->first_try_ms;
  if (waited > MAX_WAIT_MS)
    return error_set(err, ERR_LockTimeout,
                     "Timed out waiting for the transactions and multi-document writes on %s to finish", s->co->r->ns);
  // The step "look" reports operations that are older than twice this limit. The limit grows more slowly than a
  // transaction ages, so that step keeps reporting a transaction that stays open, and no write is held back for it.
  if (waited > DRAIN_GROWS_AFTER_MS)
    s->drain_limit_ms =
        BSON_MIN(with_round_trips(DRAIN_INITIAL_MS, DRAIN_TRIPS) + (waited - DRAIN_GROWS_AFTER_MS) / 4, DRAIN_MAX_MS);
  for (; ms > 0; ms -= BACKOFF_STEP_MS)
    if (!reshard_check_not_aborted(s->co, err) || !op_sleep(op, BACKOFF_STEP_MS, err)) return false;
  return true;
}

[[nodiscard]] static bool try_to_switch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct switch_state *s = ctx;
  struct shard *sh = s->co->sh;
  const char *ns = s->co->r->ns;
  s->busy = false;
  s->tries++;
  if (!run_catch_up(op, &s->catch_up, INT64_MAX, err) ||
      !fail_point_pause(op, FAIL_reshardingPauseCoordinatorBeforeBlockingWrites, err) ||
      !step_unless_busy(op, s, "look", 2 * s->drain_limit_ms, err))
    return false;
  if (s->busy) {
    s->catch_up.cannot_converge = false;
    s->catch_up.throttle_ms -= s->catch_up.throttle_ms / 4; // the wait may be long
    return back_off(op, s, BACKOFF_STEP_MS, err);
  }
  if (!ddl_enter(op, sh, ns, err)) return false;
  int64_t began = clock_mono_ms();
  bool ok = switch_under_lock(op, s, err);
  ddl_release(sh, ns);
  // If killOp has interrupted a recorded switch, another operation must complete it or roll it back (rule S4).
  if (op->killed && repl_in_office(sh->node.repl)) ddl_resume_soon(sh);
  *more = s->busy;
  int64_t took = clock_mono_ms() - began;
  return ok && (!s->busy || back_off(op, s, BACKOFF_FACTOR * BSON_MIN(took, s->drain_limit_ms), err));
}

bool switch_over(struct operation *op, struct lead *co, const bson_t *commit, const bson_t *outcome,
                 struct error *err) {
  struct switch_state s = {.co = co,
                           .commit = commit,
                           .outcome = outcome,
                           .catch_up = {.co = co},
                           .drain_limit_ms = with_round_trips(DRAIN_INITIAL_MS, DRAIN_TRIPS),
                           .block_limit_ms = with_round_trips(BLOCK_INITIAL_MS, BLOCK_TRIPS)};
  // The coordinator document contains the commit and the outcome, and a find must be able to return it.
  if (commit->len + outcome->len > DOC_MAX_BYTES / 4 * 3)
    return error_set(err, ERR_BSONObjectTooLarge, "The bounds of the new chunks and zones are too large together");
  return op_in_batches(op, try_to_switch, &s, err);
}
