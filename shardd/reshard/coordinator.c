// What resharding, refining and untracking share on the shard that leads them.
#include "shardd/reshard/coordinator.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/store/catalog/successor.h"
#include "shardd/change_log.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/metadata/version_check.h"
#include "shardd/peer.h"

enum { ATTEMPTS = 5, RETRY_MS = 100, STEP_TIMEOUT_MS = 60000, LOG_EVERY_MS = 2000 };

struct lead *lead_of(const struct shard *sh, const char *ns) {
  struct lead *l = sh->leads;
  while (l && strcmp(l->r->ns, ns) != 0) l = l->next;
  return l;
}

// --- progress ---

static void append_command(const struct lead *l, const char *field, bson_t *to) {
  bson_t command;
  bson_iter_t it;
  BSON_APPEND_DOCUMENT_BEGIN(to, field, &command);
  BSON_APPEND_UTF8(&command, l->command, l->r->ns);
  for (bool more = bson_iter_init(&it, l->r->body) && bson_iter_next(&it); more && bson_iter_next(&it);)
    if (!known_field_is_generic(bson_iter_key(&it)) && !BSON_ITER_HOLDS_ARRAY(&it))
      doc_append_iter(&command, NULL, &it);
  bson_append_document_end(to, &command);
}

static void describe(struct operation *op, const struct lead *l, bson_t *about) {
  const struct progress *p = &l->progress;
  int64_t ms = loop_now_ms(op->loop) - l->since_ms, left = p->all_documents - p->documents;
  BSON_APPEND_UTF8(about, "op", "command");
  BSON_APPEND_UTF8(about, "ns", l->r->ns);
  append_command(l, "originatingCommand", about);
  BSON_APPEND_UTF8(about, "coordinatorState", l->state);
  BSON_APPEND_INT64(about, "totalOperationTimeElapsedSecs", ms / 1000);
  if (!l->copies) return;
  if (p->documents)
    BSON_APPEND_INT64(about, "remainingOperationTimeEstimatedSecs", left > 0 ? ms * left / p->documents / 1000 : 0);
  BSON_APPEND_INT64(about, "approxDocumentsToCopy", p->all_documents);
  BSON_APPEND_INT64(about, "documentsCopied", p->documents);
  BSON_APPEND_INT64(about, "approxBytesToCopy", p->all_bytes);
  BSON_APPEND_INT64(about, "bytesCopied", p->bytes);
  BSON_APPEND_INT64(about, "oplogEntriesApplied", p->changes);
}

static void log_transition(struct operation *op, const struct lead *l, const char *state) {
  bson_t *details = arena_bson(op->arena);
  char text[37];
  BSON_APPEND_UTF8(details, "newState", state);
  BSON_APPEND_UTF8(details, "oldState", l->state);
  BSON_APPEND_UTF8(details, "namespace", l->r->ns);
  uuid_text(l->routing->collection.uuid, text);
  BSON_APPEND_UTF8(details, "collectionUUID", text);
  uuid_text(l->id, text);
  BSON_APPEND_UTF8(details, "reshardingUUID", text);
  log_change_soon(op, l->sh, "resharding.coordinator.transition", l->r->ns, details);
}

void lead_report(struct operation *op, struct lead *l, const char *state) {
  bool changed = strcmp(state, l->state) != 0;
  if (changed && l->copies) log_transition(op, l, state);
  l->state = state;
  bson_reinit(l->about);
  describe(op, l, l->about);
  op->about = l->about;
  if (!changed && loop_now_ms(op->loop) - l->logged_ms < LOG_EVERY_MS) return;
  l->logged_ms = loop_now_ms(op->loop);
  log_document("RESHARD", "Progress of a change of the shard key", l->about);
}

// --- the shards ---

bool lead_goes_on(const struct lead *l, struct error *err) {
  return !l->aborted || error_set(err, ERR_ReshardCollectionAborted, "%s of %s was aborted", l->command, l->r->ns);
}

struct asking {
  struct lead *l;
  const bson_t *cmd;
  bool all_or_none;   // one that fails ends the waiting for the others
  struct error error; // the first one
};

static void ask_one(struct operation *op, size_t i, void *ctx) {
  struct asking *x = ctx;
  struct lead *l = x->l;
  struct error err = {0};
  if (peer_call(op, l->sh, l->all.names[i], "admin", x->cmd, STEP_TIMEOUT_MS, false, &l->replies[i], &err) ||
      x->error.code)
    return;
  x->error = err;
  error_prefix(&x->error, "%s failed on shard %s", l->command, l->all.names[i]);
  if (x->all_or_none && l->all.n > 1) op_end_siblings(op);
}

static bson_t *step_command(struct arena *a, const struct lead *l, const char *step) {
  bson_t *cmd = arena_bson(a);
  BSON_APPEND_UTF8(cmd, "_shardsvrReshardStep", l->r->ns);
  BSON_APPEND_UTF8(cmd, "step", step);
  doc_append_uuid(cmd, "id", l->id);
  return cmd;
}

bool lead_step(struct operation *op, struct lead *l, const char *step, const bson_t *fields, struct error *err) {
  bson_t *cmd = step_command(op->arena, l, step);
  struct asking x = {.l = l, .cmd = cmd, .all_or_none = true};
  if (!lead_goes_on(l, err)) return false;
  if (fields) bson_concat(cmd, fields);
  op_parallel(op, l->all.n, ask_one, &x);
  *err = x.error;
  return !err->code;
}

int64_t lead_sum(const struct lead *l, const char *field) {
  int64_t sum = 0;
  for (size_t i = 0; i < l->all.n; i++) sum += doc_i64(l->replies[i], field, 0);
  return sum;
}

// invariant: every shard with a range takes part. One that is added from now on gets none.
static bool are_all(struct operation *op, const struct lead *l, struct error *err) {
  struct routing *now;
  size_t held = 0;
  if (!metadata_load(op, l->sh->metadata, l->r->ns, &now, err)) return false;
  for (size_t i = 0; now->tracked && i < l->all.n; i++) held += chunk_map_shard_count(now->chunks, l->all.names[i]);
  bool all = now->tracked && held == chunk_map_count(now->chunks);
  routing_unref(now);
  return all || error_set(err, ERR_ConflictingOperationInProgress, "%s was dropped, or came to a new shard", l->r->ns);
}

bool lead_begin(struct operation *op, struct lead *l, const bson_t *key, struct error *err) {
  bson_t *fields = arena_bson(op->arena), *details = arena_bson(op->arena);
  if (!ddl_all_shards(op, l->sh, &l->all, err) || !ddl_check_answers(op, l->sh, &l->all, err)) return false;
  l->replies = arena_alloc(op->arena, l->all.n * sizeof(const bson_t *));
  BSON_APPEND_DOCUMENT(details, "oldKey", l->routing->collection.key);
  if (key) BSON_APPEND_DOCUMENT(details, "newKey", key);
  log_change(op, l->sh, arena_printf(op->arena, "%s.start", l->command), l->r->ns, details);
  lead_report(op, l, "initializing");
  BSON_APPEND_UTF8(fields, "leader", l->sh->name);
  BSON_APPEND_OID(fields, "epoch", &l->routing->collection.epoch);
  BSON_APPEND_BOOL(fields, "copies", l->copies);
  BSON_APPEND_BOOL(fields, "enforceUniquenessCheck", doc_bool(l->r->body, "enforceUniquenessCheck", true));
  if (key) BSON_APPEND_DOCUMENT(fields, "key", key);
  for (int64_t ms = RETRY_MS; lead_step(op, l, "begin", fields, err); ms += ms / 8) {
    if (!lead_sum(l, "busy")) return are_all(op, l, err); // else an index is being built
    if (!op_sleep(op, ms, err)) break;
  }
  return false;
}

// --- what the commands have in common ---

bool lead_check_sharded(const struct lead *l, struct error *err) {
  const struct routing *r = l->routing;
  uint8_t expected[16];
  if (!r->tracked || r->collection.unsplittable)
    return error_set(err, ERR_NamespaceNotSharded, "%s needs a sharded collection, and %s is none", l->command, r->ns);
  return !doc_has(l->r->body, "collectionUUID") ||
         (doc_uuid(l->r->body, "collectionUUID", expected) && !memcmp(expected, r->collection.uuid, 16)) ||
         error_set(err, ERR_CollectionUUIDMismatch, "Collection UUID does not match that specified");
}

bson_t *lead_commit(struct arena *a, const struct lead *l, const char *command, const bson_t *key) {
  bson_t *cmd = arena_bson(a);
  bson_oid_t epoch;
  bson_oid_init(&epoch, NULL);
  BSON_APPEND_UTF8(cmd, command, l->r->ns);
  BSON_APPEND_DOCUMENT(cmd, "key", key);
  BSON_APPEND_OID(cmd, "oldEpoch", &l->routing->collection.epoch);
  BSON_APPEND_OID(cmd, "newEpoch", &epoch);
  return cmd;
}

void lead_event(const struct lead *l, const char *type, const bson_t *key, const bson_t *more, bson_t *outcome) {
  bson_t event, about, description;
  BSON_APPEND_DOCUMENT_BEGIN(outcome, "event", &event);
  BSON_APPEND_UTF8(&event, "shard", l->sh->name);
  BSON_APPEND_UTF8(&event, "type", type);
  doc_append_uuid(&event, "uuid", l->routing->collection.uuid);
  BSON_APPEND_DOCUMENT_BEGIN(&event, "about", &about);
  BSON_APPEND_DOCUMENT_BEGIN(&about, "operationDescription", &description);
  if (l->copies) doc_append_uuid(&description, "reshardUUID", l->id);
  BSON_APPEND_DOCUMENT(&description, "shardKey", key);
  BSON_APPEND_DOCUMENT(&description, "oldShardKey", l->routing->collection.key);
  if (more) bson_concat(&description, more);
  bson_append_document_end(&about, &description);
  bson_append_document_end(&event, &about);
  bson_append_document_end(outcome, &event);
}

// --- attempts ---

// Under the database's lock, for which an earlier primary's attempt is finished or undone. l->routing stays NULL where
// that was this very command's.
static bool look_at_collection(struct operation *op, struct lead *l, struct error *err) {
  struct request *r = l->r;
  l->routing = NULL;
  if (!ddl_enter(op, l->sh, r->ns, err)) return false;
  bool ok =
      done_before(&l->sh->node, op->arena, r->body, arena_bson(op->arena)) ||
      (version_check_database(op, l->sh, r, r->db, err) && metadata_load(op, l->sh->metadata, r->ns, &l->routing, err));
  ddl_release(l->sh, r->ns);
  return ok;
}

// Who does not hear of it asks (janitor.h).
static void give_up(struct operation *op, struct lead *l, const struct error *why) {
  bson_t *details = arena_bson(op->arena);
  BSON_APPEND_UTF8(details, "errmsg", error_text(why, op->arena));
  log_warn("RESHARD", "An attempt to change a shard key failed", "namespace:s error:e", l->r->ns, why);
  log_change_soon(op, l->sh, arena_printf(op->arena, "%s.error", l->command), l->r->ns, details);
  lead_report(op, l, "aborting");
  op_parallel(op, l->all.n, ask_one, &(struct asking){.l = l, .cmd = step_command(op->arena, l, "end")});
}

struct attempts {
  struct lead *l;
  lead_attempt run;
  int n;
};

static bool try_once(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct attempts *x = ctx;
  struct lead *l = x->l;
  *more = false;
  if (!look_at_collection(op, l, err)) return false;
  if (!l->routing) return true;
  successor_uuid(l->routing->collection.uuid, l->id);
  l->replies = NULL;
  l->state = "unused";
  l->progress = (struct progress){0};
  l->decided = false;
  bool ok = x->run(op, l, err), begun = l->replies != NULL;
  if (begun && !ok && !l->decided) give_up(op, l, err);
  if (begun) lead_report(op, l, "done");
  routing_unref(l->routing);
  if (ok || !begun || !op_check(op, err)) return ok;
  if (ddl_refused(err) && err->code != ERR_ConflictingOperationInProgress && err->code != ERR_NoSuchReshardCollection)
    return false;
  *more = ++x->n < ATTEMPTS;
  if (*more) return op_sleep(op, RETRY_MS << x->n, err);
  err->code = ERR_ConflictingOperationInProgress; // not another shard's: it would be taken for this member's absence
  return error_prefix(err, "Given up after %d attempts", ATTEMPTS);
}

bool lead_run(struct request *r, const char *command, lead_attempt attempt, struct error *err) {
  struct shard *sh = shard_of(r);
  const struct lead *other = lead_of(sh, r->ns);
  if (other)
    return error_set(err, ERR_ConflictingOperationInProgress, "Another %s is already running for %s", other->command,
                     r->ns);
  struct lead *l = arena_alloc(r->op->arena, sizeof *l), **at = &sh->leads;
  *l = (struct lead){.r = r,
                     .sh = sh,
                     .command = command,
                     .since_ms = loop_now_ms(sh->loop),
                     .about = arena_bson(r->op->arena),
                     .next = sh->leads};
  sh->leads = l;
  bool ok = op_in_batches(r->op, try_once, &(struct attempts){.l = l, .run = attempt}, err);
  log_changes_wait(r->op, sh);
  r->op->about = NULL;
  while (*at != l) at = &(*at)->next;
  *at = l->next;
  ddl_joined_no_more(sh, r->ns);
  event_signal(&sh->changed);
  return ok;
}
