// moveCollection moves an unsharded collection to another shard by migrating it as one chunk (donor.h). Reads and
// writes continue until the migration's short critical section.
//
// The database's primary shard coordinates two steps. First, the config server starts to track the collection on its
// current shard, with one chunk from MinKey to MaxKey that is never split. Then the owner donates that chunk. No
// coordinator document is needed: whichever daemon fails, the whole collection is on one of the two shards, and the
// client can repeat the command.
#include "shardd/ddl/move_collection.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "shardd/ddl/create_log.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/ddl_send.h"
#include "shardd/metadata/version_check.h"
#include "shardd/migration/migrations.h"
#include "shardd/peer.h"

enum {
  MOVE_TIMEOUT_MS = 6 * 60 * 60 * 1000,
  RETRY_MS = 200,
  AWAY_MS = 2 * 60 * 1000, // the move fails if no member of a shard has replied for this long
};

struct move {
  struct request *r;
  struct shard *sh;
  const char *ns, *to;
  bool at_once;                    // the caller has called ddl_enter(), and other requests are waiting for it
  const char *from;                // the shard that stores the collection now
  bool tracked;                    // the collection is in config.collections
  struct chunk_version generation; // valid if `tracked` is set
  int64_t away_since_ms;           // the loop time since which the attempts have found a shard unreachable, or 0
  bool aborted;                    // by abortMoveCollection
  bool asked;                      // an owner has received the request, so no earlier move can undo it
  struct move *next;
};

static const bson_t *id_key(struct arena *a, bson_type_t type) {
  return doc_of_value(a, "_id", &(bson_value_t){.value_type = type, .value.v_int32 = 1});
}

// --- step 1 ---

[[nodiscard]] static bool tell_config(struct operation *op, const struct move *m, const struct collection *c,
                                      struct error *err) {
  struct arena *a = op->arena;
  bson_t *cmd = arena_bson(a), version, series;
  const bson_t *reply;
  struct chunk_version v;
  struct collection_stats stats;
  uint8_t uuid[16];
  memcpy(uuid, c->uuid, sizeof uuid);
  collection_stats(c, &stats);
  BSON_APPEND_UTF8(cmd, "_configsvrCommitCreateCollection", m->ns);
  doc_append_uuid(cmd, "uuid", c->uuid);
  BSON_APPEND_DOCUMENT(cmd, "key", id_key(a, BSON_TYPE_INT32));
  BSON_APPEND_BOOL(cmd, "unsplittable", true);
  if (c->collation_spec) BSON_APPEND_DOCUMENT(cmd, "defaultCollation", c->collation_spec);
  if (doc_doc(c->options, "timeseries", &series)) BSON_APPEND_DOCUMENT(cmd, "timeseriesFields", &series);
  BCON_APPEND(cmd, "chunks", "[", "{", "min", BCON_DOCUMENT(id_key(a, BSON_TYPE_MINKEY)), "max",
              BCON_DOCUMENT(id_key(a, BSON_TYPE_MAXKEY)), "shard", BCON_UTF8(m->sh->name), "}", "]");
  if (m->r->has_database_version) BSON_APPEND_DOCUMENT(cmd, "dbVersion", &m->r->database_version);
  append_majority(cmd);
  create_log_start(op, m->sh, "createCollection.start", m->ns, id_key(a, BSON_TYPE_INT32));
  if (!ddl_send_to_config(op, m->sh, cmd, &reply, err) || !doc_doc(reply, "collectionVersion", &version) ||
      !chunk_version_parse(&version, &v, err))
    return false;
  create_log_end(op, m->sh, "createCollection.end", m->ns, uuid, &v, stats.count == 0, 1);
  return true;
}

[[nodiscard]] static bool find_owner(struct operation *op, struct move *m, struct error *err);

[[nodiscard]] static bool track_entered(struct operation *op, struct move *m, struct error *err) {
  return find_owner(op, m, err) && // again, now under the DDL lock
         (m->tracked || tell_config(op, m, store_collection(m->sh->node.store, m->ns), err));
}

[[nodiscard]] static bool track(struct operation *op, struct move *m, struct error *err) {
  if (m->at_once) return track_entered(op, m, err);
  if (!ddl_enter(op, m->sh, m->ns, err)) return false;
  bool ok = track_entered(op, m, err);
  ddl_leave(m->sh, m->ns);
  return ok;
}

// --- step 2 ---

[[nodiscard]] static bool ask_owner(struct operation *op, const struct move *m, struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_shardsvrMoveRange", m->ns);
  BSON_APPEND_UTF8(cmd, "toShard", m->to);
  BSON_APPEND_DOCUMENT(cmd, "min", id_key(op->arena, BSON_TYPE_MINKEY));
  BSON_APPEND_DOCUMENT(cmd, "max", id_key(op->arena, BSON_TYPE_MAXKEY));
  BSON_APPEND_OID(cmd, "epoch", &m->generation.epoch);
  doc_append_ts(cmd, "collectionTimestamp", m->generation.timestamp);
  BSON_APPEND_INT32(cmd, "forceJumbo", 1); // move the chunk regardless of its size
  append_majority(cmd);
  return peer_call(op, m->sh, m->from, "admin", cmd, MOVE_TIMEOUT_MS, false, NULL, err) ||
         error_prefix(err, "Failed to move %s to shard %s", m->ns, m->to);
}

// --- Running the steps ---

[[nodiscard]] static bool find_owner_in(struct operation *op, struct move *m, const struct routing *r,
                                        struct error *err) {
  const struct collection *c = store_collection(m->sh->node.store, m->ns);
  m->from = m->sh->name;
  m->tracked = r->tracked;
  if (r->tracked ? !r->collection.unsplittable : !c)
    return error_set(err, ERR_NamespaceNotFound, "MoveCollection can only be called on an unsharded collection.");
  if (!r->tracked) return true;
  struct chunk only;
  chunk_map_find(r->chunks, bound_point(op->arena, id_key(op->arena, BSON_TYPE_MINKEY)), &only);
  m->from = arena_strdup(op->arena, only.shard);
  m->generation = chunk_map_version(r->chunks);
  return true;
}

static bool find_owner(struct operation *op, struct move *m, struct error *err) {
  struct routing *r;
  if (!metadata_load(op, m->sh->metadata, m->ns, &r, err)) return false;
  bool ok = find_owner_in(op, m, r, err);
  routing_unref(r);
  return ok;
}

// Returns true for a temporary error. For example, a shard is busy with another migration or has no primary, or a new
// index has interrupted the migration.
bool collection_move_passes(const struct error *err) {
  return err->code == ERR_ConflictingOperationInProgress || err->code == ERR_FailedToSatisfyReadPreference ||
         error_is_network(err->code) || error_is_retriable(err->code) || error_is_interruption(err->code) ||
         error_is_stale(err->code);
}

static bool is_worth_waiting(struct operation *op, struct move *m, const struct error *err) {
  if (m->at_once || !collection_move_passes(err)) return false;
  int64_t now = loop_now_ms(op->loop);
  if (!error_is_network(err->code) && err->code != ERR_FailedToSatisfyReadPreference)
    m->away_since_ms = 0;
  else if (!m->away_since_ms)
    m->away_since_ms = now;
  return !m->away_since_ms || now - m->away_since_ms < AWAY_MS;
}

[[nodiscard]] static bool move_step(struct operation *op, void *move, bool *more, struct error *err) {
  struct move *m = move;
  if (!find_owner(op, m, err)) return false;
  bool there = !strcmp(m->from, m->to); // an attempt whose reply was lost may have moved it
  // The owner may still be running a migration for an earlier primary of this shard, so it is asked even then (rule F2).
  *more = !there || (m->tracked && !m->asked);
  if (!*more) return true;
  if (m->aborted) return error_set(err, ERR_ReshardCollectionAborted, "moveCollection of %s was aborted", m->ns);
  if (!m->tracked && track(op, m, err)) return true;
  bool answered = m->tracked && ask_owner(op, m, err);
  m->asked = answered || !there;
  *more = !answered || there;
  // Two shards that donate to each other reject each other's migration. Equal pauses would repeat that indefinitely.
  int64_t pause_ms = RETRY_MS / 2 + (int64_t)(random_u64() % (2 * RETRY_MS));
  return answered || m->aborted || (is_worth_waiting(op, m, err) && op_sleep(op, pause_ms, err));
}

bool collection_move(struct operation *op, struct request *r, const char *ns, const char *to, struct error *err) {
  struct move m = {.r = r, .sh = shard_of(r), .ns = ns, .to = to};
  return op_in_batches(op, move_step, &m, err);
}

bool collection_move_at_once(struct operation *op, struct request *r, const char *ns, const char *to,
                             struct error *err) {
  struct move m = {.r = r, .sh = shard_of(r), .ns = ns, .to = to, .at_once = true};
  return op_in_batches(op, move_step, &m, err);
}

[[nodiscard]] static bool check_target(struct operation *op, struct shard *sh, const char *to, struct error *err) {
  struct shard_list all;
  if (!ddl_all_shards(op, sh, &all, err)) return false;
  if (all.n < 2)
    return error_set(err, ERR_IllegalOperation,
                     "Cannot move a collection until a second shard has been successfully added");
  return ddl_check_target(op, sh, to, err);
}

[[nodiscard]] static bool move_collection_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  struct move *m = arena_alloc(r->op->arena, sizeof *m), **at = &sh->migrations->ordered;
  *m = (struct move){.r = r, .sh = sh, .ns = r->coll, .to = doc_str(r->body, "toShard", ""), .next = *at};
  *at = m;
  bool ok = version_check_database(r->op, sh, r, namespace_database(r->op->arena, r->coll), err) &&
            check_target(r->op, sh, m->to, err) && ddl_continue_unattended(r->op, sh, err) &&
            op_in_batches(r->op, move_step, m, err);
  while (*at != m) at = &(*at)->next;
  *at = m->next;
  return ok;
}

[[nodiscard]] static bool move_collection(struct request *r, bson_t *reply, struct error *err) {
  const char *to;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  return namespace_valid(r->coll, err) && request_required_str(r, "toShard", &to, err) &&
         ddl_coordinate(r, (struct ddl_scope){.ns = r->coll}, move_collection_run, reply, err);
}

// --- abortMoveCollection ---

// Aborts the collection's migration on its donor, or waits for the migration if it is in its critical section.
[[nodiscard]] static bool interrupt_move(struct request *r, bson_t *reply, struct error *err) {
  struct migrations *all = shard_of(r)->migrations;
  if (!request_needs_collection(r, err) || !migrations_hold(r->op, all, r->ns, true, err)) return false;
  migrations_release(all, r->ns);
  return true;
}

static bool is_aborting(const struct shard *sh, const char *ns) {
  const struct move *m = sh->migrations->ordered;
  while (m && !(m->aborted && !strcmp(m->ns, ns))) m = m->next;
  return m != NULL;
}

[[nodiscard]] static bool none_to_abort(struct request *r, struct error *err) {
  struct routing *routing;
  if (!metadata_load(r->op, shard_of(r)->metadata, r->ns, &routing, err)) return false;
  error_set(err, routing->tracked ? ERR_NoSuchReshardCollection : ERR_NamespaceNotFound,
            "No moveCollection of %s is in progress", r->ns);
  routing_unref(routing);
  return false;
}

[[nodiscard]] static bool abort_move(struct request *r, bson_t *reply, struct error *err) {
  struct move x = {.sh = shard_of(r), .ns = r->ns};
  bson_t *cmd = arena_bson(r->op->arena);
  if (!shard_require_identity(x.sh, err) || !request_needs_collection(r, err) ||
      !version_check_database(r->op, x.sh, r, r->db, err))
    return false;
  for (struct move *m = x.sh->migrations->ordered; m; m = m->next) {
    if (strcmp(m->ns, x.ns) != 0) continue;
    m->aborted = true;
    x.to = arena_strdup(r->op->arena, m->to);
  }
  if (!x.to) return none_to_abort(r, err);
  BSON_APPEND_UTF8(cmd, "_shardsvrInterruptMove", r->coll);
  while (is_aborting(x.sh, x.ns)) // repeated, because the move's request may reach the donor later
    if (!find_owner(r->op, &x, err) || !peer_call(r->op, x.sh, x.from, r->db, cmd, PEER_TIMEOUT_MS, true, NULL, err) ||
        !op_sleep(r->op, RETRY_MS, err))
      return false;
  return find_owner(r->op, &x, err) &&
         (strcmp(x.from, x.to) != 0 ||
          error_set(err, ERR_ReshardCollectionCommitted, "%s has come to shard %s already", x.ns, x.to));
}

const struct command shardd_move_collection_commands[] = {
    {"_shardsvrMoveCollection", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, move_collection,
     "Moves an unsharded collection to another shard."},
    {"_shardsvrAbortMoveCollection", NULL, CMD_WRITE | CMD_INTERNAL, abort_move,
     "Ends a moveCollection that is not decided."},
    {"_shardsvrInterruptMove", NULL, CMD_WRITE | CMD_INTERNAL, interrupt_move,
     "Ends this shard's migration of a collection."},
    {0},
};
