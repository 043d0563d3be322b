// The donor's commands: the request to move a range, and the recipient's requests for its data.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "shardd/background.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/migration/donor.h"
#include "shardd/migration/throttle.h"

// --- _shardsvrMoveRange ---

static const int64_t MOST_CHUNK_BYTES = (int64_t)1 << 40;

static const bson_t *keep_doc(struct arena *a, const bson_t *body, const char *name) {
  bson_t view;
  return doc_doc(body, name, &view) ? doc_copy(a, &view) : NULL;
}

[[nodiscard]] static bool parse_request(const struct request *r, struct arena *a, struct move_request *out,
                                        struct error *err) {
  const char *to;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  if (!namespace_valid(r->coll, err) || !request_required_str(r, "toShard", &to, err)) return false;
  *out = (struct move_request){.ns = arena_strdup(a, r->coll),
                               .to = arena_strdup(a, to),
                               .min = keep_doc(a, r->body, "min"),
                               .max = keep_doc(a, r->body, "max"),
                               .max_chunk_bytes = doc_i64(r->body, "maxChunkSizeBytes", 128 << 20),
                               .force_jumbo = (int)doc_i64(r->body, "forceJumbo", 0),
                               .wait_for_delete = doc_bool(r->body, "waitForDelete", false),
                               .throttle = throttle_read(a, r->body)};
  if (!out->min && !out->max) return error_set(err, ERR_InvalidOptions, "Missing required parameter 'min' or 'max'");
  if (!doc_oid(r->body, "epoch", &out->generation.epoch) ||
      !doc_timestamp(r->body, "collectionTimestamp", &out->generation.timestamp))
    return error_set(err, ERR_NoSuchKey, "Missing required field 'epoch' or 'collectionTimestamp'");
  // The limit is far above any size that config.settings accepts, and it keeps later multiplications from overflowing.
  if (out->max_chunk_bytes > MOST_CHUNK_BYTES) out->max_chunk_bytes = MOST_CHUNK_BYTES;
  if (out->max_chunk_bytes < 1) out->max_chunk_bytes = 1;
  return true;
}

static bool same_doc(const bson_t *a, const bson_t *b) {
  return a && b ? doc_equal_bytes(a, b) : a == b;
}

static bool same_request(const struct move_request *a, const struct move_request *b) {
  return !strcmp(a->ns, b->ns) && !strcmp(a->to, b->to) && same_doc(a->min, b->min) && same_doc(a->max, b->max);
}

static struct migration_donor *start_donor(struct shard *sh, struct arena *a, const struct move_request *request) {
  struct migration_donor *d = object_new(sizeof *d);
  *d = (struct migration_donor){.sh = sh, .arena = a, .refs = 2, .request = *request};
  sh->migrations->donor = d;
  background_start(sh, "moveChunk", donor_run, d);
  return d;
}

// Returns the running migration if it has the same request, so that both commands share its result. Otherwise starts a
// new one.
[[nodiscard]] static struct migration_donor *join_or_start(struct shard *sh, const struct request *r,
                                                           struct error *err) {
  struct arena *a = arena_new();
  struct move_request request;
  if (!parse_request(r, a, &request, err)) {
    arena_free(a);
    return NULL;
  }
  struct migration_donor *running = sh->migrations->donor;
  if (running && same_request(&running->request, &request)) {
    arena_free(a);
    running->refs++;
    return running;
  }
  if (!migrations_may_start(sh->migrations, request.ns, err)) {
    arena_free(a);
    return NULL;
  }
  return start_donor(sh, a, &request);
}

[[nodiscard]] static bool await_end(struct operation *op, struct migration_donor *d, struct error *err) {
  WAITING(op, work, "{detail}", .detail = "the end of the migration", .job = &d->trace);
  while (!d->done)
    if (!event_wait(op, &d->ended, err)) return false;
  return true;
}

// Answers a request to move a range to this shard itself. A migration whose client has left could still take the range
// away (rule F1), so the reply waits for it. The sender must then look up the owner again.
[[nodiscard]] static bool await_running(struct request *r, struct error *err) {
  struct migration_donor *d = shard_of(r)->migrations->donor;
  if (!d || !r->coll || strcmp(d->request.ns, r->coll) != 0) return true;
  d->refs++;
  bool ok = await_end(r->op, d, err);
  donor_unref(d);
  return ok;
}

[[nodiscard]] static bool move_range(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!shard_wait_recovered(r->op, sh, err)) return false;
  if (!strcmp(doc_str(r->body, "toShard", ""), sh->name)) return await_running(r, err);
  struct migration_donor *d = join_or_start(sh, r, err);
  if (!d) return false;
  bool ok = await_end(r->op, d, err);
  if (ok && d->result.code) {
    error_copy(err, &d->result, r->op->arena);
    ok = false;
  }
  donor_unref(d);
  return ok;
}

// --- what the recipient fetches ---

[[nodiscard]] static struct migration_donor *donor_of(struct request *r, struct error *err) {
  struct migration_donor *d = shard_of(r)->migrations->donor;
  if (!d || !d->cloner || !r->coll || strcmp(d->request.ns, r->coll) != 0)
    return error_null(err, ERR_NotYetInitialized, "No active migrations were found");
  const char *session = doc_str(r->body, "sessionId", "");
  if (strcmp(session, d->doc.session_id) != 0)
    return error_null(err, ERR_IllegalOperation,
                      "Requested migration session id %s does not match active session id %s", session,
                      d->doc.session_id);
  return d;
}

[[nodiscard]] static bool fetch(struct request *r, bson_t *reply, struct error *err,
                                bool (*from)(struct operation *, struct cloner *, int, bson_t *, struct error *)) {
  struct migration_donor *d = donor_of(r, err);
  if (!d) return false;
  d->refs++;
  int64_t factor = BSON_MIN(BSON_MAX(doc_i64(r->body, "batchFactor", 1), 1), MOST_BATCH_FACTOR);
  bool ok = from(r->op, d->cloner, (int)factor, reply, err);
  // After an abort, writes continue. A recipient that fetched them would report that its checksum is wrong.
  if (ok && d->doc.decision == DECISION_ABORTED)
    ok = error_set(err, ERR_Interrupted, "The donor has aborted the migration");
  donor_unref(d);
  return ok;
}

[[nodiscard]] static bool migrate_clone(struct request *r, bson_t *reply, struct error *err) {
  return fetch(r, reply, err, cloner_clone);
}

[[nodiscard]] static bool transfer_mods(struct request *r, bson_t *reply, struct error *err) {
  return fetch(r, reply, err, cloner_mods);
}

[[nodiscard]] static bool next_session_mods(struct request *r, bson_t *reply, struct error *err) {
  return fetch(r, reply, err, cloner_sessions);
}

// Replies with the collection's {uuid, options, indexes: [specs], shardKey}, from which a recipient creates its own
// copy.
[[nodiscard]] static bool collection_info(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const struct collection *c = r->coll ? store_collection(sh->node.store, r->coll) : NULL;
  if (!c || c->dropped) return error_set(err, ERR_NamespaceNotFound, "Collection %s not found", r->coll ? r->coll : "");
  collection_plan_append(reply, c);
  return true;
}

// Replies with a migration's `decision`: "none" if it is undecided, "committed", "aborted", or "forgotten" if it has no
// coordinator document.
[[nodiscard]] static bool migration_decision(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  uint8_t id[16];
  const bson_t *doc;
  if (!doc_uuid(r->body, "uuid", id)) return error_set(err, ERR_NoSuchKey, "Missing required field 'uuid'");
  if (!shard_wait_recovered(r->op, sh, err) || !repl_barrier(r->op, sh->node.repl, err)) return false;
  bson_value_t key = value_uuid(id);
  bool known = local_find_id(&sh->node, r->op->arena, COORDINATORS_NS, &key, &doc);
  BSON_APPEND_UTF8(reply, "decision", known ? doc_str(doc, "decision", "none") : "forgotten");
  return true;
}

[[nodiscard]] static bool join_migrations(struct request *r, bson_t *reply, struct error *err) {
  struct migrations *m = shard_of(r)->migrations;
  WAITING(r->op, work, "{detail}", .detail = "the end of a migration");
  while (m->donor || m->recipient)
    if (!event_wait(r->op, &m->changed, err)) return false;
  return true;
}

const struct command shardd_donor_commands[] = {
    {"_shardsvrMoveRange", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, move_range,
     "Moves a range of this shard to another one."},
    {"_migrateClone", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, migrate_clone,
     "The next documents of the range being moved."},
    {"_transferMods", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, transfer_mods,
     "What changed in the range being moved."},
    {"_getNextSessionMods", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, next_session_mods,
     "Records of retryable writes in the range being moved."},
    {"_shardsvrCollectionInfo", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, collection_info,
     "UUID, options, indexes and shard key of a collection."},
    {"_shardsvrMigrationDecision", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, migration_decision,
     "What became of a migration that began here."},
    {"_shardsvrJoinMigrations", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, join_migrations,
     "Waits until no migration runs here."},
    {0},
};
