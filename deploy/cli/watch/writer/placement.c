// Places the writer's collection on all shards, so that the inserts notice the failure of any primary.
//
// The balancer ignores a collection as small as this one. The writer's own migrations could conflict with the user's,
// so it starts one only if a shard was added, was unavailable at the start, or is draining.
#include <string.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/writer/internal.h"

enum { CHECK_MS = 1000, FAILED_MOVE_PAUSE_MS = 4000 };

// Runs a command, and frees it.
[[nodiscard]] static bool run(struct operation *op, struct watch_writer *w, const char *db, bson_t *body,
                              struct error *err) {
  bool ok = writer_call(op, w, db, body, WRITE_MS, err) != NULL;
  bson_destroy(body);
  return ok;
}

// `shards` is a reply from config.shards.
static bool is_draining(const bson_t *shards, const char *name) {
  bson_t row;
  return array_find_doc(shards, "cursor.firstBatch", "_id", name, &row) && doc_bool(&row, "draining", false);
}

// Returns the first shard that can receive data, or NULL. Shards are usually removed from the end of this order.
static const char *first_recipient(const struct watch_writer *w, const bson_t *shards, bool without_range) {
  bson_t row;
  const struct evidence *p = w->feed->evidence;
  for (size_t i = 0; i < p->n; i++) {
    const char *set = p->daemons[i]->set;
    if (!evidence_starts_set(p, i) || !strcmp(set, CONFIG_SET) || (without_range && map_gets(w->owners, set))) continue;
    bool is_listed = bson_empty(shards) || array_find_doc(shards, "cursor.firstBatch", "_id", set, &row);
    if (is_listed && set_is_usable(p, set) && !is_draining(shards, set)) return set;
  }
  return NULL;
}

// Returns the reply from config.shards, or NULL if the catalog cannot be changed now.
static const bson_t *read_shards(struct operation *op, struct watch_writer *w) {
  const struct evidence *p = w->feed->evidence;
  if (!evidence_is_complete(p) || !set_is_usable(p, CONFIG_SET)) return NULL;
  return writer_find(op, w, "shards", arena_bson(op->arena));
}

// --- the creation ---

// Returns true if every set is writable, and no cut separates two primaries.
static bool all_shards_cooperate(const struct evidence *p) {
  for (size_t i = 0; i < p->n; i++) {
    if (!evidence_starts_set(p, i)) continue;
    if (!set_is_writable(p, p->daemons[i]->set)) return false;
    const struct daemon_state *primary = evidence_primary(p, p->daemons[i]->set);
    for (size_t k = 0; k < p->n; k++)
      if (p->daemons[k]->state == DAEMON_PRIMARY && daemons_are_cut(primary, p->daemons[k])) return false;
  }
  return true;
}

// An empty collection gets a chunk on every shard. A collection with a document starts on its primary shard alone.
[[nodiscard]] static bool keep_on_primary_shard(struct operation *op, struct watch_writer *w, struct error *err) {
  bson_t *insert = BCON_NEW("insert", BCON_UTF8(w->collection), "documents", "[", "{", "_id", BCON_INT64(0), "}", "]");
  if (!run(op, w, w->database, insert, err) && err->code != ERR_DuplicateKey) return false;
  return run(op, w, w->database,
             BCON_NEW("createIndexes", BCON_UTF8(w->collection), "indexes", "[", "{", "key", "{", "_id", "hashed", "}",
                      "name", "_id_hashed", "}", "]", "commitQuorum", "majority"),
             err);
}

[[nodiscard]] static bool create(struct operation *op, struct watch_writer *w, const char *primary, struct error *err) {
  bson_t *enable = BCON_NEW("enableSharding", BCON_UTF8(w->database));
  if (primary) BSON_APPEND_UTF8(enable, "primaryShard", primary);
  w->may_exist = true;
  if (!run(op, w, "admin", enable, err) && err->code != ERR_NamespaceExists) return false;
  if (!all_shards_cooperate(w->feed->evidence) && !keep_on_primary_shard(op, w, err)) return false;
  return run(op, w, "admin", BCON_NEW("shardCollection", BCON_UTF8(w->ns), "key", "{", "_id", "hashed", "}"), err);
}

[[nodiscard]] static bool create_unsharded(struct operation *op, struct watch_writer *w, struct error *err) {
  w->may_exist |= writer_recipient(w) != NULL;
  return run(op, w, w->database, BCON_NEW("create", BCON_UTF8(w->collection)), err) || err->code == ERR_NamespaceExists;
}

[[nodiscard]] static bool create_sharded(struct operation *op, struct watch_writer *w, struct error *err) {
  const struct evidence *p = w->feed->evidence;
  if (!evidence_is_complete(p) || !set_is_usable(p, CONFIG_SET))
    return error_set(err, ERR_HostUnreachable, "The config servers are unavailable");
  const bson_t *shards = read_shards(op, w);
  const char *primary = first_recipient(w, shards ? shards : arena_bson(op->arena), false);
  if (!primary && !all_shards_cooperate(p)) return error_set(err, ERR_HostUnreachable, "No shard is available");
  return create(op, w, primary, err);
}

static bool is_transient(const struct watch_writer *w, const struct error *err) {
  if (error_is_retriable(err->code) || error_is_network(err->code)) return true;
  const struct daemon_state *recipient = writer_recipient(w);
  if (err->code != ERR_Unauthorized && recipient && doc_has(recipient->faults, "failCommand")) return true;
  return err->code == ERR_FailedToSatisfyReadPreference ||
         (err->code != ERR_Unauthorized && !all_shards_cooperate(w->feed->evidence));
}

bool placement_create(struct operation *op, struct watch_writer *w, struct error *err) {
  int32_t reported = 0;
  do {
    arena_reset(op->arena);
    if (w->feed->plain ? create_unsharded(op, w, err) : create_sharded(op, w, err)) return true;
    if (!is_transient(w, err)) return false;
    writer_report_error(op->arena, w, err, &reported);
  } while (op_sleep(op, RETRY_MS, err));
  return false;
}

// --- migrations ---

static int64_t range_max(const struct watch_writer *w, size_t i) {
  return i + 1 < w->n_ranges ? w->ranges[i + 1].min : INT64_MAX;
}

static void append_bound(bson_t *body, const char *name, int64_t hash) {
  if (hash == INT64_MIN)
    BCON_APPEND(body, BCON_UTF8(name), "{", "_id", BCON_MINKEY, "}");
  else if (hash == INT64_MAX)
    BCON_APPEND(body, BCON_UTF8(name), "{", "_id", BCON_MAXKEY, "}");
  else
    BCON_APPEND(body, BCON_UTF8(name), "{", "_id", BCON_INT64(hash), "}");
}

// Orphans on the donor would keep the range from returning, and with that a later removeShard from completing.
static bson_t *move_command(const struct watch_writer *w, int64_t min, int64_t max, const char *to) {
  bson_t *body = BCON_NEW("moveRange", BCON_UTF8(w->ns), "toShard", BCON_UTF8(to), "waitForDelete", BCON_BOOL(true));
  append_bound(body, "min", min);
  append_bound(body, "max", max);
  return body;
}

// Returns a command that gives half of the widest available range to a shard without a range, or NULL.
static bson_t *plan_spread(const struct watch_writer *w, const bson_t *shards) {
  const char *to = first_recipient(w, shards, true);
  int64_t half = 0, max = 0;
  for (size_t i = 0; to && i < w->n_ranges; i++) {
    int64_t own_half = range_max(w, i) / 2 - w->ranges[i].min / 2;
    if (own_half <= half || !set_is_usable(w->feed->evidence, w->ranges[i].shard)) continue;
    half = own_half;
    max = range_max(w, i);
  }
  return half ? move_command(w, max - half, max, to) : NULL;
}

// Returns a command that takes a range or the database off a draining shard, or NULL.
static bson_t *plan_drain(struct operation *op, struct watch_writer *w, const bson_t *shards) {
  bool any_drains = false;
  bson_t *filter = arena_bson(op->arena), row;
  for (struct array_reader r = array_at(shards, "cursor.firstBatch"); array_next_doc(&r, &row);)
    any_drains |= doc_bool(&row, "draining", false);
  const char *to = any_drains ? first_recipient(w, shards, false) : NULL;
  if (!to) return NULL;
  for (size_t i = 0; i < w->n_ranges; i++)
    if (is_draining(shards, w->ranges[i].shard) && set_is_usable(w->feed->evidence, w->ranges[i].shard))
      return move_command(w, w->ranges[i].min, range_max(w, i), to);
  BSON_APPEND_UTF8(filter, "_id", w->database);
  const bson_t *reply = writer_find(op, w, "databases", filter);
  if (!reply || !array_find_doc(reply, "cursor.firstBatch", "_id", w->database, &row)) return NULL;
  const char *from = doc_str(&row, "primary", "");
  if (!is_draining(shards, from) || !set_is_usable(w->feed->evidence, from)) return NULL;
  return BCON_NEW("movePrimary", BCON_UTF8(w->database), "to", BCON_UTF8(to));
}

// The user's hold is not meant for the writer's migration.
static bool hold_awaits_migration(const bson_t *hold) {
  return !strcmp(doc_str(hold, "operation", ""), "migration") && strcmp(doc_str(hold, "state", ""), "finished") != 0;
}

// Forgets the removed shards, so that a new shard with the same name gets a range.
static void forget_removed_shards(struct watch_writer *w, const bson_t *shards) {
  const struct evidence *p = w->feed->evidence;
  bson_t row;
  for (size_t i = 0; i < p->n; i++)
    if (!array_find_doc(shards, "cursor.firstBatch", "_id", p->daemons[i]->set, &row))
      (void)map_removes(w->owners, p->daemons[i]->set);
}

int64_t placement_maintain(struct operation *op, struct watch_writer *w) {
  struct error ignored;
  const bson_t *shards = read_shards(op, w);
  if (shards) forget_removed_shards(w, shards);
  if (!shards || hold_awaits_migration(evidence_hold(op->arena, w->feed->evidence))) return CHECK_MS;
  bson_t *command = plan_drain(op, w, shards);
  if (!command) command = plan_spread(w, shards);
  if (!command) return CHECK_MS;
  if (!run(op, w, "admin", command, &ignored)) return FAILED_MOVE_PAUSE_MS;
  ranges_refresh(op, w);
  return RETRY_MS;
}
