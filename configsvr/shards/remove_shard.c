// _configsvrRemoveShard: the first call starts draining, later ones report what is left, the last one removes the
// shard.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "configsvr/balancer/balancer.h"
#include "configsvr/catalog/chunk_commands.h"
#include "configsvr/catalog/zone_lists.h"
#include "configsvr/commands.h"
#include "configsvr/shards/shard_sets.h"
#include "configsvr/shards/untracked_collections.h"

enum state { STARTED, ONGOING, COMPLETED };

struct removal {
  const char *shard;
  bool decided; // no other shard has a prepared transaction that this one coordinates
  // results
  bool empty;
  enum state state;
  int64_t chunks, jumbo;
  // `collections` are the tracked unsharded ones, which only moveCollection moves away.
  const char **databases, **collections;
  size_t n_databases, n_collections;
  struct bson_array to_move; // collectionsToMove: `collections`, and the untracked collections of `databases`
};

[[nodiscard]] static bool check_others(struct commit *c, const struct removal *x, const struct shard_type *all,
                                       size_t n, const struct shard_type *s, struct error *err) {
  size_t others = 0;
  for (size_t i = 0; i < n; i++) others += !all[i].draining && strcmp(all[i].name, x->shard) != 0;
  if (others == 0)
    return error_set(err, ERR_IllegalOperation, "Operation not allowed because it would remove the last shard");
  bson_iter_t it;
  if (!s->tags || !bson_iter_init(&it, s->tags)) return true;
  while (bson_iter_next(&it)) {
    const char *zone = bson_iter_utf8(&it, NULL);
    const char *ns = zone ? zone_first_namespace(c->cs, c->arena, zone) : NULL;
    if (!ns || !zone_is_only_on(all, n, x->shard, zone)) continue;
    return error_set(err, ERR_ZoneStillInUse,
                     "Operation not allowed because it would remove the only shard for zone %s which has a chunk range "
                     "is associated with it. The range belongs to %s. Add another shard to the zone with "
                     "sh.addShardToZone(), or use sh.removeRangeFromZone().",
                     zone, ns);
  }
  return true;
}

static void find_databases(struct commit *c, struct removal *x) {
  const bson_t **docs;
  bson_t *primary = doc_of_str(c->arena, "primary", x->shard);
  x->n_databases = local_find(&c->cs->node, c->arena, "config.databases", primary, NULL, 0, &docs);
  x->databases = arena_alloc(c->arena, (x->n_databases + 1) * sizeof *x->databases);
  for (size_t i = 0; i < x->n_databases; i++) x->databases[i] = doc_str(docs[i], "_id", "");
}

// Returns true if the shard has a chunk. Lists the unsharded collections that it stores in x->collections.
static bool find_chunks(struct commit *c, struct removal *x) {
  const bson_t **docs;
  bson_t none = BSON_INITIALIZER;
  size_t n = local_find(&c->cs->node, c->arena, "config.collections", &none, NULL, 0, &docs);
  bool any = false;
  x->collections = arena_alloc(c->arena, (n + 1) * sizeof *x->collections);
  x->n_collections = 0;
  for (size_t i = 0; i < n; i++) {
    struct chunk_type chunk;
    uint8_t uuid[16];
    bool unsharded = doc_bool(docs[i], "unsplittable", false);
    if (any && !unsharded) continue;
    if (!doc_uuid(docs[i], "uuid", uuid) || !chunk_of_shard(c->cs, c->arena, uuid, x->shard, NULL, &chunk)) continue;
    any = true;
    if (unsharded) x->collections[x->n_collections++] = doc_str(docs[i], "_id", "");
  }
  return any;
}

[[nodiscard]] static bool log_row(struct commit *c, const struct removal *x, const char *what, struct error *err) {
  bson_t *details = doc_of_str(c->arena, "shard", x->shard);
  return commit_log(c, what, "", details, err);
}

[[nodiscard]] static bool start_draining(struct commit *c, struct removal *x, struct error *err) {
  const bson_t *doc;
  bson_t *set = ARENA_BCON(c->arena, "draining", BCON_BOOL(true));
  x->state = STARTED;
  catalog_read_doc(c->cs, c->arena, "config.shards", x->shard, &doc);
  return commit_put(c, "config.shards", doc_with(c->arena, doc, set, NULL), err) &&
         log_row(c, x, "removeShard.start", err);
}

// Records the shard in config.removedShards, because its log has events that change streams may not have read yet
// (mongos/streams/removed_shards.h). Those events end at the cluster's last change of placement, because the shard had
// lost all of its data by then.
[[nodiscard]] static bool remember(struct commit *c, const struct shard_type *s, struct error *err) {
  bson_t *row = arena_bson(c->arena), *newest = arena_bson(c->arena);
  const bson_t **placements;
  uint64_t emptied = c->now;
  BSON_APPEND_INT32(newest, "timestamp", -1);
  if (local_find(&c->cs->node, c->arena, "config.placementHistory", arena_bson(c->arena), newest, 1, &placements))
    (void)doc_timestamp(placements[0], "timestamp", &emptied);
  doc_append_ts(row, "_id", c->now);
  BSON_APPEND_UTF8(row, "name", s->name);
  BSON_APPEND_UTF8(row, "host", s->host);
  doc_append_ts(row, "emptySince", emptied);
  doc_append_ts(row, "memberAt", s->topology_time ? s->topology_time : c->now);
  return commit_put(c, "config.removedShards", row, err);
}

// Removes the shard. It also raises the topologyTime of a remaining shard, from which other daemons learn that the
// topology has changed.
[[nodiscard]] static bool finish(struct commit *c, struct removal *x, const struct shard_type *all, size_t n,
                                 struct error *err) {
  x->state = COMPLETED;
  for (size_t i = 0; i < n; i++) {
    if (strcmp(all[i].name, x->shard) == 0) continue;
    const bson_t *doc;
    bson_t *set = arena_bson(c->arena);
    doc_append_ts(set, "topologyTime", c->now);
    catalog_read_doc(c->cs, c->arena, "config.shards", all[i].name, &doc);
    if (!commit_put(c, "config.shards", doc_with(c->arena, doc, set, NULL), err)) return false;
    break;
  }
  return commit_delete_str(c, "config.shards", x->shard, err) && log_row(c, x, "removeShard", err);
}

[[nodiscard]] static bool commit_remove(struct commit *c, void *args, struct error *err) {
  struct removal *x = args;
  struct shard_type s, *all;
  size_t n;
  bool found;
  if (!catalog_read_shard(c->cs, c->arena, x->shard, &s, &found, err)) return false;
  if (!found) return error_set(err, ERR_ShardNotFound, "Shard %s does not exist", x->shard);
  if (!catalog_read_shards(c->cs, c->arena, &all, &n, err)) return false;
  find_databases(c, x);
  bool has_chunks = find_chunks(c, x);
  if (!s.draining) return check_others(c, x, all, n, &s, err) && start_draining(c, x, err);
  x->state = ONGOING;
  x->empty = !has_chunks && x->n_databases == 0;
  return !x->empty || !x->decided || (remember(c, &s, err) && finish(c, x, all, n, err));
}

// Asks the other shards whether they have prepared a transaction that this shard coordinates. Invariant: the shard is
// not removed while they do, because only it knows the outcome, and their documents would stay locked forever. The
// shard itself need not be reachable. Once it has no data, it cannot become the coordinator of another transaction,
// because a coordinator is a shard that the transaction has written to.
[[nodiscard]] static bool ask_for_undecided(struct request *r, struct removal *x, struct error *err) {
  struct shard_type *all;
  size_t n;
  x->decided = true;
  if (!catalog_read_shards(config_of(r), r->op->arena, &all, &n, err)) return false;
  for (size_t i = 0; i < n && x->decided; i++) {
    if (strcmp(all[i].name, x->shard) == 0) continue;
    bson_t *count = arena_bson(r->op->arena);
    bson_append_utf8(count, "count", -1, "preparedTransactions", -1);
    BCON_APPEND(count, "query", "{", "coordinator", BCON_UTF8(x->shard), "}");
    const bson_t *reply;
    if (!shard_call(r->op, config_of(r), all[i].name, "config", count, true, &reply, err))
      return error_prefix(err, "shard %s", all[i].name);
    x->decided = doc_i64(reply, "n", 0) == 0;
    if (!x->decided)
      log_info("SHARDING", "Cannot remove the shard yet because it coordinates a prepared transaction",
               "shardId:s preparedOn:s", x->shard, all[i].name);
  }
  return true;
}

static void add_to_move(void *ctx, const char *ns) {
  struct removal *x = ctx;
  bson_array_add_str(&x->to_move, ns);
}

// An unreachable shard does not fail the command, because movePrimary also moves the untracked collections.
static void list_collections_to_move(struct request *r, struct removal *x) {
  struct error why;
  x->to_move.bson = arena_bson(r->op->arena);
  for (size_t i = 0; i < x->n_collections; i++) add_to_move(x, x->collections[i]);
  for (size_t i = 0; i < x->n_databases; i++) {
    if (untracked_collections_each(r->op, config_of(r), x->shard, x->databases[i], add_to_move, x, &why)) continue;
    log_warn("SHARDING", "Failed to list the collections of a draining shard", "shardId:s error:e", x->shard, &why);
    return;
  }
}

static void append_names(bson_t *reply, const char *field, const char *const *names, size_t n) {
  struct bson_array array = BSON_ARRAY_BEGIN(reply, field);
  for (size_t i = 0; i < n; i++) bson_array_add_str(&array, names[i]);
  bson_array_end(reply, &array);
}

// Appends the databases and collections that the user must move, because the balancer does not move them.
static void append_to_move(bson_t *reply, const struct removal *x) {
  BSON_APPEND_UTF8(reply, "note",
                   "you need to call moveCollection for collectionsToMove and afterwards movePrimary for the "
                   "dbsToMove");
  append_names(reply, "dbsToMove", x->databases, x->n_databases);
  BSON_APPEND_ARRAY(reply, "collectionsToMove", x->to_move.bson);
}

static void report(bson_t *reply, const struct removal *x) {
  static const char *const messages[] = {"draining started successfully", "draining ongoing",
                                         "removeshard completed successfully"};
  static const char *const states[] = {"started", "ongoing", "completed"};
  bson_append_utf8(reply, "msg", -1, messages[x->state], -1);
  bson_append_utf8(reply, "state", -1, states[x->state], -1);
  if (x->state == ONGOING) {
    bson_t *remaining = DOC_BEGIN(reply, "remaining");
    // Each unsharded collection has one chunk.
    bson_append_int64(remaining, "chunks", -1, x->chunks - (int64_t)x->n_collections);
    bson_append_int64(remaining, "collectionsToMove", -1, x->to_move.n);
    bson_append_int64(remaining, "dbs", -1, (int64_t)x->n_databases);
    bson_append_int64(remaining, "jumboChunks", -1, x->jumbo);
    bson_append_document_end(reply, remaining);
  } else {
    bson_append_utf8(reply, "shard", -1, x->shard, -1);
  }
  if (x->state != COMPLETED) append_to_move(reply, x);
}

bool config_remove_shard(struct request *r, bson_t *reply, struct error *err) {
  struct removal x = {.shard = r->coll};
  if (!x.shard || !*x.shard) return error_set(err, ERR_BadValue, "%s needs a shard's name", r->name);
  if (strcmp(x.shard, "config") == 0) {
    return error_set(err, ERR_IllegalOperation,
                     "The config server is not a shard of this cluster and cannot be removed");
  }
  static const char *const namespaces[] = {"config.shards", "config.databases", "config.chunks", "config.collections",
                                           "config.tags"};
  if (!commit_run(r->op, config_of(r), namespaces, 5, commit_remove, &x, err)) return false;
  if (x.empty && (!ask_for_undecided(r, &x, err) ||
                  (x.decided && !commit_run(r->op, config_of(r), namespaces, 5, commit_remove, &x, err))))
    return false;
  if (x.state == STARTED) log_info("SHARDING", "Starting to drain shard", "shardId:s", x.shard);
  if (x.state == COMPLETED) log_info("SHARDING", "Removed shard", "shardId:s", x.shard);
  if (x.state == ONGOING && !chunks_count(r->op, config_of(r), x.shard, &x.chunks, &x.jumbo, err)) return false;
  list_collections_to_move(r, &x);
  report(reply, &x);
  balancer_wake(config_of(r)->balancer);
  return true;
}
