// Runs the attempts of a shard key change and sends their steps. See coordinator.h. Start at reshard_coordinate().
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

enum { MAX_ATTEMPTS = 5, RETRY_MS = 100, STEP_TIMEOUT_MS = 60000, LOG_INTERVAL_MS = 2000 };

struct lead *reshard_find_coordinator(const struct shard *sh, const char *ns) {
  struct lead *co = sh->leads;
  while (co && strcmp(co->r->ns, ns) != 0) co = co->next;
  return co;
}

bool reshard_check_none_running(const struct shard *sh, const char *ns, struct error *err) {
  const struct lead *other = reshard_find_coordinator(sh, ns);
  return !other ||
         error_set(err, ERR_ConflictingOperationInProgress, "Another %s is already running for %s", other->command, ns);
}

// --- progress ---

static void append_command(const struct lead *co, const char *field, bson_t *to) {
  bson_iter_t it;
  bson_t *command = DOC_BEGIN(to, field);
  BSON_APPEND_UTF8(command, co->command, co->r->ns);
  for (bool more = bson_iter_init(&it, co->r->body) && bson_iter_next(&it); more && bson_iter_next(&it);)
    if (!known_field_is_generic(bson_iter_key(&it)) && !BSON_ITER_HOLDS_ARRAY(&it)) doc_append_iter(command, NULL, &it);
  bson_append_document_end(to, command);
}

static void describe(struct operation *op, const struct lead *co, bson_t *about) {
  const struct progress *p = &co->progress;
  int64_t ms = loop_now_ms(op->loop) - co->started_ms, left = p->total_documents - p->documents;
  BSON_APPEND_UTF8(about, "op", "command");
  BSON_APPEND_UTF8(about, "ns", co->r->ns);
  append_command(co, "originatingCommand", about);
  BSON_APPEND_UTF8(about, "coordinatorState", co->state);
  BSON_APPEND_INT64(about, "totalOperationTimeElapsedSecs", ms / 1000);
  if (!co->copies) return;
  if (p->documents)
    BSON_APPEND_INT64(about, "remainingOperationTimeEstimatedSecs", left > 0 ? ms * left / p->documents / 1000 : 0);
  BSON_APPEND_INT64(about, "approxDocumentsToCopy", p->total_documents);
  BSON_APPEND_INT64(about, "documentsCopied", p->documents);
  BSON_APPEND_INT64(about, "approxBytesToCopy", p->total_bytes);
  BSON_APPEND_INT64(about, "bytesCopied", p->bytes);
  BSON_APPEND_INT64(about, "oplogEntriesApplied", p->changes);
}

static void log_transition(struct operation *op, const struct lead *co, const char *state) {
  char text[37];
  bson_t *details = ARENA_BCON(op->arena, "newState", BCON_UTF8(state), "oldState", BCON_UTF8(co->state), "namespace",
                               BCON_UTF8(co->r->ns));
  uuid_text(co->routing->collection.uuid, text);
  BSON_APPEND_UTF8(details, "collectionUUID", text);
  uuid_text(co->id, text);
  BSON_APPEND_UTF8(details, "reshardingUUID", text);
  log_change_soon(op, co->sh, "resharding.coordinator.transition", co->r->ns, details);
}

void reshard_report_state(struct operation *op, struct lead *co, const char *state) {
  bool changed = strcmp(state, co->state) != 0;
  if (changed && co->copies) log_transition(op, co, state);
  co->state = state;
  bson_reinit(co->about);
  describe(op, co, co->about);
  op->about = co->about;
  if (!changed && loop_now_ms(op->loop) - co->logged_ms < LOG_INTERVAL_MS) return;
  co->logged_ms = loop_now_ms(op->loop);
  log_document("RESHARD", "Progress of a change of the shard key", co->about);
}

// --- sending steps to the shards ---

bool reshard_check_not_aborted(const struct lead *co, struct error *err) {
  return !co->aborted || error_set(err, ERR_ReshardCollectionAborted, "%s of %s was aborted", co->command, co->r->ns);
}

struct broadcast {
  struct lead *co;
  const bson_t *cmd;
  bool stop_at_error; // the first error cancels the requests to the other shards
  struct error error; // the first error
};

static void send_to_shard(struct operation *op, size_t i, void *ctx) {
  struct broadcast *b = ctx;
  struct lead *co = b->co;
  struct error err = {0};
  if (peer_call(op, co->sh, co->shards.names[i], "admin", b->cmd, STEP_TIMEOUT_MS, false, &co->replies[i], &err) ||
      b->error.code)
    return;
  b->error = err;
  error_prefix(&b->error, "%s failed on shard %s", co->command, co->shards.names[i]);
  if (b->stop_at_error && co->shards.n > 1) op_end_siblings(op);
}

static bson_t *step_command(struct arena *a, const struct lead *co, const char *step) {
  return ARENA_BCON(a, "_shardsvrReshardStep", BCON_UTF8(co->r->ns), "step", BCON_UTF8(step), "id", BCON_UUID(co->id));
}

bool reshard_send_step(struct operation *op, struct lead *co, const char *step, const bson_t *fields,
                       struct error *err) {
  bson_t *cmd = step_command(op->arena, co, step);
  struct broadcast b = {.co = co, .cmd = cmd, .stop_at_error = true};
  if (!reshard_check_not_aborted(co, err)) return false;
  if (fields) bson_concat(cmd, fields);
  op_parallel(op, co->shards.n, send_to_shard, &b);
  *err = b.error;
  return !err->code;
}

int64_t reshard_sum_replies(const struct lead *co, const char *field) {
  int64_t sum = 0;
  for (size_t i = 0; i < co->shards.n; i++) sum += doc_i64(co->replies[i], field, 0);
  return sum;
}

// Checks that every shard with a chunk participates. The participants have stopped the collection's migrations, so a
// shard that is added later receives no chunk (rule S5).
[[nodiscard]] static bool check_all_owners_participate(struct operation *op, const struct lead *co, struct error *err) {
  struct routing *current;
  size_t covered = 0;
  if (!metadata_load(op, co->sh->metadata, co->r->ns, &current, err)) return false;
  for (size_t i = 0; current->tracked && i < co->shards.n; i++)
    covered += chunk_map_shard_count(current->chunks, co->shards.names[i]);
  bool complete = current->tracked && covered == chunk_map_count(current->chunks);
  routing_unref(current);
  return complete || error_set(err, ERR_ConflictingOperationInProgress,
                               "%s was dropped, or one of its chunks has migrated to a new shard", co->r->ns);
}

bool reshard_begin_attempt(struct operation *op, struct lead *co, const bson_t *key, struct error *err) {
  bson_t *fields = arena_bson(op->arena), *details = arena_bson(op->arena);
  if (!ddl_all_shards(op, co->sh, &co->shards, err) || !ddl_check_answers(op, co->sh, &co->shards, err) ||
      !ddl_continue_unattended(op, co->sh, err))
    return false;
  co->replies = arena_alloc(op->arena, co->shards.n * sizeof(const bson_t *));
  BSON_APPEND_DOCUMENT(details, "oldKey", co->routing->collection.key);
  if (key) BSON_APPEND_DOCUMENT(details, "newKey", key);
  log_change(op, co->sh, arena_printf(op->arena, "%s.start", co->command), co->r->ns, details);
  reshard_report_state(op, co, "initializing");
  if (!co->counted && !strcmp(co->command, "reshardCollection")) {
    co->counted = true;
    co->sh->counters.reshard_started++;
  }
  BSON_APPEND_UTF8(fields, "leader", co->sh->name);
  BSON_APPEND_OID(fields, "epoch", &co->routing->collection.epoch);
  BSON_APPEND_BOOL(fields, "copies", co->copies);
  BSON_APPEND_BOOL(fields, "enforceUniquenessCheck", doc_bool(co->r->body, "enforceUniquenessCheck", true));
  if (key) BSON_APPEND_DOCUMENT(fields, "key", key);
  for (int64_t ms = RETRY_MS; reshard_send_step(op, co, "begin", fields, err); ms += ms / 8) {
    if (!reshard_sum_replies(co, "busy"))
      return check_all_owners_participate(op, co, err); // a busy shard is building an index
    if (!op_sleep(op, ms, err)) break;
  }
  return false;
}

// --- helpers for the commands ---

bool reshard_check_sharded(const struct lead *co, struct error *err) {
  const struct routing *r = co->routing;
  uint8_t expected[16];
  if (!r->tracked || r->collection.unsplittable)
    return error_set(err, ERR_NamespaceNotSharded, "%s requires a sharded collection, but %s is not sharded",
                     co->command, r->ns);
  return !doc_has(co->r->body, "collectionUUID") ||
         (doc_uuid(co->r->body, "collectionUUID", expected) && !memcmp(expected, r->collection.uuid, 16)) ||
         error_set(err, ERR_CollectionUUIDMismatch, "Collection UUID does not match that specified");
}

bson_t *reshard_commit_command(struct arena *a, const struct lead *co, const char *command, const bson_t *key) {
  bson_t *cmd = arena_bson(a);
  bson_oid_t epoch;
  bson_oid_init(&epoch, NULL);
  BSON_APPEND_UTF8(cmd, command, co->r->ns);
  BSON_APPEND_DOCUMENT(cmd, "key", key);
  BSON_APPEND_OID(cmd, "oldEpoch", &co->routing->collection.epoch);
  BSON_APPEND_OID(cmd, "newEpoch", &epoch);
  return cmd;
}

void reshard_append_event(const struct lead *co, const char *type, const bson_t *key, const bson_t *extra,
                          bson_t *outcome) {
  bson_t *event = DOC_BEGIN(outcome, "event");
  BSON_APPEND_UTF8(event, "shard", co->sh->name);
  BSON_APPEND_UTF8(event, "type", type);
  doc_append_uuid(event, "uuid", co->routing->collection.uuid);
  bson_t *about = DOC_BEGIN(event, "about");
  bson_t *description = DOC_BEGIN(about, "operationDescription");
  if (co->copies) doc_append_uuid(description, "reshardUUID", co->id);
  BSON_APPEND_DOCUMENT(description, "shardKey", key);
  BSON_APPEND_DOCUMENT(description, "oldShardKey", co->routing->collection.key);
  if (extra) bson_concat(description, extra);
  bson_append_document_end(about, description);
  bson_append_document_end(event, about);
  bson_append_document_end(outcome, event);
}

// --- attempts ---

// Loads the routing table under the DDL lock. Taking that lock completes or rolls back the attempt of an earlier
// primary (rule S4). If such an attempt has completed this same command, co->routing stays NULL.
[[nodiscard]] static bool load_collection(struct operation *op, struct lead *co, struct error *err) {
  struct request *r = co->r;
  co->routing = NULL;
  if (!ddl_enter(op, co->sh, r->ns, err)) return false;
  bool ok = done_before(&co->sh->node, op->arena, r->body, arena_bson(op->arena)) ||
            (version_check_database(op, co->sh, r, r->db, err) &&
             metadata_load(op, co->sh->metadata, r->ns, &co->routing, err));
  ddl_release(co->sh, r->ns);
  return ok;
}

// Ends the participants of an undecided attempt. A shard that misses the request finds out by itself (janitor.h).
static void abort_attempt(struct operation *op, struct lead *co, const struct error *cause) {
  bson_t *details = doc_of_str(op->arena, "errmsg", error_text(cause, op->arena));
  log_warn("RESHARD", "An attempt to change a shard key failed", "namespace:s error:e", co->r->ns, cause);
  log_change_soon(op, co->sh, arena_printf(op->arena, "%s.error", co->command), co->r->ns, details);
  reshard_report_state(op, co, "aborting");
  op_parallel(op, co->shards.n, send_to_shard,
              &(struct broadcast){.co = co, .cmd = step_command(op->arena, co, "end")});
}

struct attempts {
  struct lead *co;
  reshard_attempt_fn run;
  int n;
};

[[nodiscard]] static bool run_attempt(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct attempts *attempts = ctx;
  struct lead *co = attempts->co;
  *more = false;
  if (!load_collection(op, co, err)) return false;
  if (!co->routing) return true;
  successor_uuid(co->routing->collection.uuid, co->id);
  co->replies = NULL;
  co->state = "unused";
  co->progress = (struct progress){0};
  co->decided = false;
  bool ok = attempts->run(op, co, err), begun = co->replies != NULL;
  if (begun && !ok && !co->decided) abort_attempt(op, co, err);
  if (begun) reshard_report_state(op, co, "done");
  routing_unref(co->routing);
  if (ok || !begun || !op_check(op, err)) return ok;
  if (ddl_refused(err) && err->code != ERR_ConflictingOperationInProgress && err->code != ERR_NoSuchReshardCollection)
    return false;
  *more = ++attempts->n < MAX_ATTEMPTS;
  if (*more) return op_sleep(op, RETRY_MS << attempts->n, err);
  // Another shard's error code must not reach the router, which could mistake it for a failure of this member.
  err->code = ERR_ConflictingOperationInProgress;
  return error_prefix(err, "Failed after %d attempts", MAX_ATTEMPTS);
}

bool reshard_coordinate(struct request *r, const char *command, reshard_attempt_fn attempt, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!reshard_check_none_running(sh, r->ns, err)) return false;
  struct lead *co = arena_alloc(r->op->arena, sizeof *co), **at = &sh->leads;
  *co = (struct lead){.r = r,
                      .sh = sh,
                      .command = command,
                      .started_ms = loop_now_ms(sh->loop),
                      .about = arena_bson(r->op->arena),
                      .next = sh->leads};
  sh->leads = co;
  bool ok = op_in_batches(r->op, run_attempt, &(struct attempts){.co = co, .run = attempt}, err);
  if (co->counted) {
    sh->counters.reshard_succeeded += ok;
    sh->counters.reshard_canceled += !ok && co->aborted;
    sh->counters.reshard_failed += !ok && !co->aborted;
  }
  log_changes_wait(r->op, sh);
  r->op->about = NULL;
  while (*at != co) at = &(*at)->next;
  *at = co->next;
  ddl_joined_no_more(sh, r->ns);
  event_signal(&sh->changed);
  return ok;
}
