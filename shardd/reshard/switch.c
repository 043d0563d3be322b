// Finding the moment, blocking, deciding; finishing or undoing what is recorded.
#include "shardd/reshard/switch.h"

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/store/catalog/successor.h"
#include "shardd/failpoint.h"
#include "shardd/metadata/version_check.h"
#include "shardd/peer.h"
#include "shardd/reshard/part.h"

enum {
  REST_DOCUMENTS = 200, // so much is sent in a few milliseconds
  REST_BYTES = 512 * 1024,
  FREE_STALLS = 2, // rounds that leave no less than the one before
  BRAKE_MS = 15,   // what each further one adds to the time that a write waits
  STALLS_TO_BLOCK = 30,
  CLOSED_FIRST_MS = 80, // transactions are waited for so long, twice as long the next time
  CLOSED_MOST_MS = 2560,
  OPEN_TIMES = 3,              // between two tries new ones may begin, so many times as long
  PATIENCE_MS = 3 * 60 * 1000, // longer than a transaction lives
};

// --- what is recorded ---

static bool finish_on_all(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                          const bson_t *outcome, struct error *err) {
  struct shard_list all;
  bson_t *cmd = arena_bson(op->arena);
  bson_iter_t id;
  BSON_APPEND_UTF8(cmd, "_shardsvrReshardFinish", ns);
  if (doc_get(doc, "uuid", &id)) doc_append_iter(cmd, "id", &id);
  if (outcome) BSON_APPEND_DOCUMENT(cmd, "outcome", outcome);
  return ddl_all_shards(op, sh, &all, err) && ddl_call(op, sh, &all, cmd, err);
}

static bool undo(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *err) {
  bson_t *undecided = arena_bson(op->arena);
  bson_copy_to_excluding_noinit(doc, undecided, "decided", "clientOperationKey", NULL);
  return ddl_remember(op, sh, undecided, err) && finish_on_all(op, sh, ns, doc, NULL, err) &&
         ddl_forget(op, sh, undecided, err);
}

static bool delete_old_chunks(struct operation *op, struct shard *sh, const char *ns, const bson_t *decided,
                              struct error *err) {
  bson_t *cmd = arena_bson(op->arena);
  uint8_t old[16];
  if (!doc_uuid(decided, "replaced", old)) return true;
  BSON_APPEND_UTF8(cmd, "_configsvrCommitDropCollection", aside_namespace(op->arena, ns, old));
  doc_append_uuid(cmd, "uuid", old);
  return config_call(op, sh, cmd, NULL, err);
}

bool switch_resume(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                   struct error *err) {
  bson_t decided, commit, outcome;
  bson_value_t id;
  doc_value(doc, "_id", &id);
  (void)local_find_id(&sh->node, op->arena, DDL_NS, &id, &doc); // as it is now
  if (!doc_doc(doc, "decided", &decided) || !doc_doc(&decided, "commit", &commit) ||
      !doc_doc(&decided, "outcome", &outcome)) {
    error_set(refused, ERR_ConflictingOperationInProgress, "The change of %s was undone", ns);
    return undo(op, sh, ns, doc, err);
  }
  if (!failpoint_hang(op, sh, "reshardingPauseBeforeCommit", err)) return false;
  if (!config_call(op, sh, &commit, NULL, err)) {
    if (!err->extra || !doc_bool(err->extra, "refused", false)) return false;
    error_set(refused, err->code, "%s", err->message);
    return undo(op, sh, ns, doc, err);
  }
  return failpoint_hang(op, sh, "reshardingPauseBeforeSwap", err) && finish_on_all(op, sh, ns, doc, &outcome, err) &&
         failpoint_hang(op, sh, "reshardingPauseBeforeCompletion", err) &&
         delete_old_chunks(op, sh, ns, &decided, err) && ddl_forget(op, sh, doc, err);
}

// --- catching up ---

struct chase {
  struct lead *l;
  int64_t left; // after the last round
  int64_t stalls;
};

static bool copy_round(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct chase *c = ctx;
  struct lead *l = c->l;
  bson_t *fields = arena_bson(op->arena);
  if (c->stalls > FREE_STALLS) BSON_APPEND_INT64(fields, "brakeMillis", (c->stalls - FREE_STALLS) * BRAKE_MS);
  if (!lead_step(op, l, "copy", fields, err)) return false;
  l->progress.documents = lead_sum(l, "documents");
  l->progress.bytes = lead_sum(l, "bytes");
  l->progress.changes = lead_sum(l, "changes");
  bool cloning = lead_sum(l, "cloning") > 0;
  lead_report(op, l, cloning ? "cloning" : "applying");
  if (cloning) return true;
  int64_t left = lead_sum(l, "left");
  c->stalls += left >= c->left;
  c->left = left;
  *more =
      !l->hurried && c->stalls < STALLS_TO_BLOCK && (left > REST_DOCUMENTS || lead_sum(l, "leftBytes") > REST_BYTES);
  return true;
}

static bool catch_up(struct operation *op, struct chase *c, struct error *err) {
  c->left = INT64_MAX;
  return !c->l->copies || op_in_batches(op, copy_round, c, err);
}

// --- one try ---

struct switching {
  struct lead *l;
  const bson_t *commit, *outcome;
  struct chase chase;
  int64_t closed_ms, waited_ms;
  int64_t blocked_since_ms; // by clock_mono_ms()
  bool busy;                // a long write or a transaction is in the way
};

static bool step_unless_busy(struct operation *op, struct switching *s, const char *step, const bson_t *fields,
                             struct error *err) {
  if (s->busy) return true;
  if (!lead_step(op, s->l, step, fields, err)) return false;
  s->busy = lead_sum(s->l, "busy") > 0;
  return true;
}

// What takes long ends first, while other writes go on.
static bool block_all(struct operation *op, struct switching *s, struct error *err) {
  struct lead *l = s->l;
  bson_t *patience = arena_bson(op->arena);
  BSON_APPEND_INT64(patience, "millis", s->closed_ms);
  if (!step_unless_busy(op, s, "awaitLongWrites", NULL, err) ||
      !step_unless_busy(op, s, "awaitTransactions", patience, err))
    return false;
  if (s->busy) return true;
  if (s->chase.stalls >= STALLS_TO_BLOCK) s->chase.stalls /= 2; // without multi-updates it may get nearer after all
  if (!catch_up(op, &s->chase, err)) return false;
  lead_report(op, l, "blocking-writes");
  s->blocked_since_ms = clock_mono_ms();
  return step_unless_busy(op, s, "block", NULL, err) &&
         (!lead_sum(l, "left") || step_unless_busy(op, s, "sendRefused", NULL, err));
}

static bool decide(struct operation *op, const struct switching *s, const bson_t *undecided, struct error *err) {
  struct lead *l = s->l;
  bson_t *doc = arena_bson(op->arena), decided;
  if (!failpoint_hang(op, l->sh, "reshardingPauseBeforeDecision", err) || !lead_goes_on(l, err)) return false;
  l->decided = true;
  lead_report(op, l, "committing");
  op->about = NULL; // killOp would answer that it was not done
  bson_concat(doc, undecided);
  ddl_append_key(doc, l->r);
  BSON_APPEND_DOCUMENT_BEGIN(doc, "decided", &decided);
  BSON_APPEND_DOCUMENT(&decided, "commit", s->commit);
  BSON_APPEND_DOCUMENT(&decided, "outcome", s->outcome);
  if (l->copies) doc_append_uuid(&decided, "replaced", l->routing->collection.uuid);
  bson_append_document_end(doc, &decided);
  return ddl_remember(op, l->sh, doc, err);
}

static bool is_as_it_began(struct operation *op, const struct lead *l, struct error *err) {
  struct routing *now;
  if (!version_check_database(op, l->sh, l->r, l->r->db, err) ||
      !metadata_load(op, l->sh->metadata, l->r->ns, &now, err))
    return false;
  struct chunk_version was = chunk_map_version(l->routing->chunks),
                       is = now->tracked ? chunk_map_version(now->chunks) : chunk_version_unsharded();
  routing_unref(now);
  // Of an unsharded collection it also matters where it is.
  return (l->routing->collection.unsplittable ? chunk_version_compatible(&was, &is)
                                              : chunk_version_same_generation(&was, &is)) ||
         error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped, renamed or moved meanwhile", l->r->ns);
}

static bool switch_entered(struct operation *op, struct switching *s, struct error *err) {
  struct lead *l = s->l;
  const char *ns = l->r->ns;
  bson_t *doc = ddl_document(op->arena, ns, KEY_CHANGE);
  doc_append_uuid(doc, "uuid", l->id);
  if (!is_as_it_began(op, l, err) || !ddl_remember(op, l->sh, doc, err)) return false;
  if (!block_all(op, s, err) || !(s->busy ? lead_step(op, l, "reopen", NULL, err) : decide(op, s, doc, err))) {
    struct error undone;
    return ddl_carry_out(op, l->sh, ns, doc, switch_resume, &undone);
  }
  if (s->busy) return ddl_forget(op, l->sh, doc, err);
  if (!ddl_carry_out(op, l->sh, ns, doc, switch_resume, err)) return false;
  log_info("RESHARD", "The shard key has changed", "namespace:s command:s switchMillis:l", ns, l->command,
           clock_mono_ms() - s->blocked_since_ms);
  return true;
}

static bool stay_open(struct operation *op, struct switching *s, struct error *err) {
  if (s->waited_ms > PATIENCE_MS)
    return error_set(err, ERR_LockTimeout, "%s is never without a long transaction or multi-update", s->l->r->ns);
  log_info("RESHARD", "A change of the shard key waits for a transaction or a multi-update", "namespace:s",
           s->l->r->ns);
  for (int64_t ms = 0; ms < s->closed_ms * OPEN_TIMES; ms += CLOSED_FIRST_MS)
    if (!lead_goes_on(s->l, err) || !op_sleep(op, CLOSED_FIRST_MS, err)) return false;
  s->waited_ms += s->closed_ms * (OPEN_TIMES + 1);
  if (s->closed_ms < CLOSED_MOST_MS) s->closed_ms *= 2;
  return true;
}

static bool try_to_switch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct switching *s = ctx;
  struct shard *sh = s->l->sh;
  const char *ns = s->l->r->ns;
  s->busy = false;
  s->chase.stalls = 0;
  if (!catch_up(op, &s->chase, err) || !failpoint_hang(op, sh, "reshardingPauseBeforeBlockingWrites", err) ||
      !ddl_enter(op, sh, ns, err))
    return false;
  bool ok = switch_entered(op, s, err);
  ddl_release(sh, ns);
  if (op->killed && repl_in_office(sh->node.repl)) ddl_resume_soon(sh); // killOp: what is recorded cannot stay
  *more = s->busy;
  return ok && (!s->busy || stay_open(op, s, err));
}

bool switch_over(struct operation *op, struct lead *l, const bson_t *commit, const bson_t *outcome, struct error *err) {
  struct switching s = {.l = l, .commit = commit, .outcome = outcome, .chase = {.l = l}, .closed_ms = CLOSED_FIRST_MS};
  if (commit->len + outcome->len > DOC_MAX_BYTES / 4 * 3) // both are recorded, and must be readable by a find
    return error_set(err, ERR_BSONObjectTooLarge, "The bounds of the new chunks and zones are too large together");
  return op_in_batches(op, try_to_switch, &s, err);
}
