// Records migrations, and lists them in _configsvrGetChunkMoves.
#include "configsvr/catalog/move_history.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "configsvr/catalog/chunk_commands.h"
#include "configsvr/commands.h"

#define DELETED_ID "deleted"

enum {
  DELETED_PER_COMMIT = 16,
  MOST_MOVES = 1000,    // in one reply; a router and the shards undo them without yielding
  MOST_BYTES = 1 << 20, // the size of those moves, which are sent with each read
};

static size_t find_rows(struct config_server *cs, struct arena *a, const char *ns, const bson_t *filter,
                        const char *sort_by, int direction, size_t limit, const bson_t ***rows) {
  bson_t *sort = doc_of_int32(a, sort_by, direction);
  return local_find(&cs->node, a, ns, filter, sort, limit, rows);
}

static bson_t *time_filter(struct arena *a, const char *field, const char *comparison, uint64_t time) {
  bson_t *filter = arena_bson(a), condition;
  BSON_APPEND_DOCUMENT_BEGIN(filter, field, &condition);
  doc_append_ts(&condition, comparison, time);
  bson_append_document_end(filter, &condition);
  return filter;
}

[[nodiscard]] static bool delete_expired(struct commit *c, struct error *err) {
  uint64_t limit = ((c->now >> 32) - (uint64_t)c->cs->history_window_seconds) << 32, last = 0;
  const bson_t **rows;
  const bson_t *filter = time_filter(c->arena, "_id", "$lt", limit);
  size_t n = find_rows(c->cs, c->arena, MOVE_HISTORY_NS, filter, "_id", 1, DELETED_PER_COMMIT, &rows);
  for (size_t i = 0; i < n; i++) {
    bson_value_t id;
    (void)doc_timestamp(rows[i], "_id", &last);
    if (doc_value(rows[i], "_id", &id) && !commit_delete(c, MOVE_HISTORY_NS, &id, err)) return false;
  }
  if (n == 0) return true;
  bson_t *mark = ARENA_BCON(c->arena, "_id", BCON_UTF8(DELETED_ID));
  doc_append_ts(mark, "upTo", last);
  return commit_put(c, MOVE_HISTORY_NS, mark, err);
}

bool move_history_add(struct commit *c, const struct chunk_type *moved, const char *from, struct error *err) {
  bson_t *row = arena_bson(c->arena);
  doc_append_ts(row, "_id", c->now);
  doc_append_uuid(row, "uuid", moved->uuid);
  BCON_APPEND(row, "min", BCON_DOCUMENT(moved->min), "max", BCON_DOCUMENT(moved->max), "from", BCON_UTF8(from), "to",
              BCON_UTF8(moved->shard));
  return delete_expired(c, err) && commit_put(c, MOVE_HISTORY_NS, row, err);
}

// --- _configsvrGetChunkMoves ---

struct inquiry {
  struct config_server *cs;
  struct arena *arena;
  struct collection_type collection;
  uint64_t time;
};

[[nodiscard]] static bool unknown(const struct inquiry *q, const char *why, struct error *err) {
  return error_set(err, ERR_StaleChunkHistory, "Cannot route a read of %s at Timestamp(%u, %u) because %s",
                   q->collection.ns, (unsigned)(q->time >> 32), (unsigned)q->time, why);
}

[[nodiscard]] static bool append_move(const struct inquiry *q, const bson_t *row, struct bson_array *list,
                                      struct error *err) {
  struct shard_type donor;
  uint64_t committed = 0;
  bool found;
  (void)doc_timestamp(row, "_id", &committed);
  if (committed < q->collection.timestamp) return unknown(q, "its shard key or name has changed since then", err);
  if (!catalog_read_shard(q->cs, q->arena, doc_str(row, "from", ""), &donor, &found, err)) return false;
  if (!found) return unknown(q, "a shard that owned a chunk has been removed", err);
  bson_t *move = DOC_WITHOUT(q->arena, row, "_id", "uuid");
  bson_array_add(list, move);
  return true;
}

[[nodiscard]] static bool append_moves(const struct inquiry *q, bson_t *reply, struct error *err) {
  const bson_t *mark, **rows;
  uint64_t deleted = 0;
  if (catalog_read_doc(q->cs, q->arena, MOVE_HISTORY_NS, DELETED_ID, &mark))
    (void)doc_timestamp(mark, "upTo", &deleted);
  if (deleted > q->time) return unknown(q, "that time is older than minSnapshotHistoryWindowInSeconds", err);
  bson_t *filter = time_filter(q->arena, "_id", "$gt", q->time);
  struct bson_array list = {.bson = arena_bson(q->arena)};
  doc_append_uuid(filter, "uuid", q->collection.uuid);
  size_t n = find_rows(q->cs, q->arena, MOVE_HISTORY_NS, filter, "_id", -1, MOST_MOVES + 1, &rows);
  for (size_t i = 0; i < n; i++)
    if (!append_move(q, rows[i], &list, err)) return false;
  if (n > MOST_MOVES || list.bson->len > MOST_BYTES) return unknown(q, "too many chunks have moved since then", err);
  return BSON_APPEND_ARRAY(reply, "moves", list.bson);
}

// Returns the namespace's last document of config.placementHistory up to `time`, or NULL.
static const bson_t *placement_at(const struct inquiry *q, const char *ns, uint64_t time) {
  const bson_t **rows;
  bson_t *filter = time_filter(q->arena, "timestamp", "$lte", time);
  BSON_APPEND_UTF8(filter, "nss", ns);
  return find_rows(q->cs, q->arena, "config.placementHistory", filter, "timestamp", -1, 1, &rows) ? rows[0] : NULL;
}

// Returns true if the document of config.placementHistory, which may be NULL, is not that of a drop.
static bool has_shards(const bson_t *placement) {
  bson_t shards;
  return placement && doc_doc(placement, "shards", &shards) && !bson_empty(&shards);
}

// Handles a time before the collection's current generation. If the collection was untracked then, it appends the shard
// that had all documents. That shard detects whether it has dropped or renamed the collection since.
[[nodiscard]] static bool append_origin(const struct inquiry *q, bson_t *reply, struct error *err) {
  const char *ns = q->collection.ns;
  const bson_t *then = placement_at(q, ns, q->time), *created = placement_at(q, ns, q->collection.timestamp);
  uint8_t uuid[16];
  if (has_shards(then)) {
    bool same = doc_uuid(then, "uuid", uuid) && memcmp(uuid, q->collection.uuid, sizeof uuid) == 0;
    return same || error_set(err, ERR_SnapshotUnavailable,
                             "%s has been dropped or resharded since timestamp: Timestamp(%u, %u)", ns,
                             (unsigned)(q->time >> 32), (unsigned)q->time);
  }
  uint64_t created_at = 0;
  if (created) (void)doc_timestamp(created, "timestamp", &created_at);
  if (created_at != q->collection.timestamp) return unknown(q, "its shard key or name has changed since then", err);
  struct database_type db;
  bool found;
  if (!catalog_read_database(q->cs, q->arena, namespace_database(q->arena, ns), &db, &found, err)) return false;
  if (!found || (db.version.timestamp > q->time && has_shards(placement_at(q, db.name, q->time))))
    return unknown(q, "its database has been dropped or moved since then", err);
  return BSON_APPEND_UTF8(reply, "untrackedOn", db.primary);
}

// {_configsvrGetChunkMoves: ns, epoch, after: Timestamp} returns {moves, untrackedOn?}.
bool config_get_chunk_moves(struct request *r, bson_t *reply, struct error *err) {
  struct inquiry q = {.cs = config_of(r), .arena = r->op->arena};
  const char *ns;
  bson_oid_t epoch;
  bool found;
  if (!request_namespace(r, &ns, err)) return false;
  if (!doc_oid(r->body, "epoch", &epoch) || !doc_timestamp(r->body, "after", &q.time))
    return error_set(err, ERR_BadValue, "epoch must be an ObjectId, and after must be a timestamp");
  if (!repl_barrier(r->op, q.cs->node.repl, err) ||
      !catalog_read_collection(q.cs, q.arena, ns, &q.collection, &found, err))
    return false;
  if (!found) return error_set(err, ERR_StaleEpoch, "The collection %s is no longer sharded", ns);
  return chunk_check_generation(&q.collection, &epoch, 0, err) &&
         (q.time >= q.collection.timestamp || append_origin(&q, reply, err)) && append_moves(&q, reply, err);
}
