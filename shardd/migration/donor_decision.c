// Stores a migration's decision, determines it after a failure, and delivers it to the recipient. Braces mark one log
// entry:
//
//   - decision_begin(), in step 3: {coordinator document, pending range deletion}
//   - decision_write(), in step 6: {decision, range deletion made ready or removed, config.cache.*}
//   - decision_deliver(): notifies the recipient, and then logs {coordinator document removed}
//
// Invariant: the decision `aborted` is stored only if no commit on the config server can succeed any more. Either no
// commit was sent, or the chunk's version on the config server is above the version that the commit names.
#include "shardd/metadata/metadata.h"
#include "shardd/migration/donor.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/metadata.h"
#include "shardd/peer.h"
#include "shardd/ranges/range_deleter.h"

[[nodiscard]] static bool put_coordinator(struct shard *sh, struct operation *op, struct write *w,
                                          const struct coordinator_doc *d, struct error *err) {
  return local_put(&sh->node, w, COORDINATORS_NS, coordinator_doc_make(op->arena, d), err);
}

bool decision_begin(struct operation *op, struct shard *sh, const struct coordinator_doc *d, bool now,
                    const bson_t *key, struct error *err) {
  struct range_deletion_doc task = {
      .ns = d->ns, .donor = d->donor, .min = d->min, .max = d->max, .pending = true, .now = now, .key = key};
  memcpy(task.id, d->id, 16);
  memcpy(task.collection, d->collection, 16);
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  return put_coordinator(sh, op, w, d, err) &&
         local_put(&sh->node, w, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, &task), err) &&
         write_commit(op, w, err);
}

[[nodiscard]] static bool settle_own_task(struct shard *sh, struct operation *op, struct write *w,
                                          const struct coordinator_doc *d, int64_t orphans, struct error *err) {
  struct range_deletion_doc task;
  bson_value_t id = value_uuid(d->id);
  if (d->decision == DECISION_ABORTED) return local_delete(&sh->node, w, RANGE_DELETIONS_NS, &id, err);
  if (!range_deleter_task(sh->deleter, op->arena, d->id, &task)) return true; // the range deletion has already finished
  task.pending = false;
  task.orphans = orphans;
  task.timestamp = sh->node.clock.time;
  return local_put(&sh->node, w, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, &task), err);
}

// Logs the event migrateLastChunkFromShard if this shard has no chunk left. Change streams report it with
// showSystemEvents.
static void announce_last_chunk(struct arena *a, struct shard *sh, struct write *w, const struct coordinator_doc *d) {
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, d->ns);
  if (!n || !n->routing || !n->routing->tracked || chunk_map_shard_count(n->routing->chunks, sh->name)) return;
  bson_t *about = ARENA_BCON(a, "operationDescription", "{", "shardId", BCON_UTF8(sh->name), "}");
  change_announce(write_changes(w), "migrateLastChunkFromShard", d->collection, d->ns, about);
}

[[nodiscard]] static bool write_decision(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                         int64_t orphans, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  bson_value_t id = value_uuid(d->id);
  write_atomic(w);
  // The write of an interrupted decision_begin() holds this lock until it is applied.
  if (!local_lock(op, &sh->node, w, COORDINATORS_NS, &id, err)) return false;
  if (d->decision == DECISION_COMMITTED) announce_last_chunk(op->arena, sh, w, d);
  return put_coordinator(sh, op, w, d, err) && settle_own_task(sh, op, w, d, orphans, err) &&
         cache_add(op, sh, w, d->ns, err) && write_commit(op, w, err);
}

bool decision_write(struct operation *op, struct shard *sh, struct coordinator_doc *d, int64_t orphans,
                    struct error *err) {
  // Exclude a concurrent flush of config.cache.*, because one of two concurrent writes to the same row would be
  // rejected.
  if (!mutex_lock(op, &sh->cache_writing, err)) return false;
  bool ok = write_decision(op, sh, d, orphans, err);
  mutex_unlock(&sh->cache_writing);
  cache_flush_soon(sh, d->ns); // writes the rows that did not fit into the entry
  return ok;
}

// --- Determining the decision ---

[[nodiscard]] static bool raise_version(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                        struct error *err) {
  bson_t *cmd = doc_of_int32(op->arena, "_configsvrEnsureChunkVersionIsGreaterThan", 1);
  BSON_APPEND_DOCUMENT(cmd, "minKey", d->min);
  BSON_APPEND_DOCUMENT(cmd, "maxKey", d->max);
  chunk_version_append(cmd, "version", &d->before);
  doc_append_uuid(cmd, "collectionUUID", d->collection);
  BSON_APPEND_UTF8(cmd, "nss", d->ns);
  append_majority(cmd);
  return config_call(op, sh, cmd, NULL, err);
}

static enum decision decision_by_owner(struct operation *op, struct shard *sh, const struct coordinator_doc *d,
                                       const struct routing *r) {
  bool same = r->tracked && !memcmp(r->collection.uuid, d->collection, 16);
  // If the collection was dropped or recreated meanwhile, the migration counts as aborted. The drop has removed its
  // documents.
  if (!same || chunk_map_owned_by(r->chunks, bound_point(op->arena, d->min), sh->name)) return DECISION_ABORTED;
  return DECISION_COMMITTED;
}

bool decision_find(struct operation *op, struct shard *sh, struct coordinator_doc *d, struct error *err) {
  if (!raise_version(op, sh, d, err)) return false;
  // Load only the changed chunks, because reads and writes are blocked meanwhile.
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, d->ns);
  struct routing *known = n && n->base ? routing_ref(n->base) : NULL, *r = NULL;
  bool incremental, ok = catalog_load_routing(op, sh->config, d->ns, known, &r, &incremental, err);
  routing_unref(known);
  if (!ok) return false;
  d->decision = decision_by_owner(op, sh, d, r);
  routing_unref(r);
  log_info("MIGRATE", "The outcome of a migration was read from the config server", "namespace:s range:s decision:s",
           d->ns, range_text(op->arena, d->min, d->max), d->decision == DECISION_COMMITTED ? "committed" : "aborted");
  return true;
}

// --- Delivering the decision ---

bool decision_tell(struct operation *op, struct shard *sh, const struct coordinator_doc *d, struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_recvChunkReleaseCritSec", d->ns);
  BSON_APPEND_UTF8(cmd, "sessionId", d->session_id);
  doc_append_uuid(cmd, "uuid", d->id);
  BSON_APPEND_UTF8(cmd, "decision", d->decision == DECISION_COMMITTED ? "committed" : "aborted");
  append_majority(cmd);
  if (peer_call(op, sh, d->recipient, "admin", cmd, PEER_TIMEOUT_MS, true, NULL, err)) return true;
  return err->code == ERR_ShardNotFound; // a removed shard's data no longer matters
}

bool decision_forget(struct operation *op, struct shard *sh, const struct coordinator_doc *d, struct error *err) {
  bson_value_t id = value_uuid(d->id);
  return local_delete_now(op, &sh->node, COORDINATORS_NS, &id, err);
}

bool decision_deliver(struct operation *op, struct shard *sh, const struct coordinator_doc *d, struct error *err) {
  return decision_tell(op, sh, d, err) && decision_forget(op, sh, d, err);
}
