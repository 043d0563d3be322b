// moveChunk and moveRange. The router checks the arguments, and the config servers ask the donor to run the migration.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/chunks/chunk_commands.h"
#include "mongos/chunks/chunk_lookup.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_names.h"

// The error codes that only moveChunk uses.
enum { ERR_NO_KEY = 656450, ERR_BAD_BOUNDS = 656451, ERR_NO_CHUNK = 656452 };
// The values of forceJumbo in requests between the daemons.
enum { FORCE_NO = 0, FORCE_USER = 1 };

[[nodiscard]] static bool sharded(struct request *r, const char *ns, struct placement *p, struct error *err) {
  if (sharded_placement(r->op, router_of(r), ns, p, err)) return true;
  if (err->code != ERR_NamespaceNotSharded) return false;
  return error_set(err, ERR_NamespaceNotSharded, "Can't execute %s on unsharded collection %s", r->name, ns);
}

static bool wait_for_delete(const bson_t *body) {
  return doc_bool(body, "waitForDelete", false) || doc_bool(body, "_waitForDelete", false);
}

// Gets the value for the recipient, which is the command's write concern if the migration is throttled and has one.
static bool get_throttle(const bson_t *body, bson_value_t *out) {
  if (!doc_value(body, "secondaryThrottle", out) && !doc_value(body, "_secondaryThrottle", out)) return false;
  bson_value_t concern;
  if (value_truthy(out) && doc_value(body, "writeConcern", &concern)) *out = concern;
  return value_truthy(out);
}

// The recipient ignores a write concern that it cannot satisfy, so the router rejects it.
[[nodiscard]] static bool check_throttle(struct request *r, const char *to, struct error *err) {
  bson_t concern;
  const char *name, **hosts;
  size_t n;
  if (!doc_doc(r->body, "writeConcern", &concern)) return true;
  struct replica_set *set = shard_registry_get(r->op, router_of(r)->shards, to, err);
  if (!set || !replica_set_parse(r->op->arena, replica_set_string(set), &name, &hosts, &n, err)) return false;
  return doc_i64(&concern, "w", 0) <= (int64_t)n ||
         error_set(err, ERR_UnsatisfiableWriteConcern, "Not enough data-bearing nodes");
}

// Sends _configsvrMoveRange. If `min` or `max` is NULL, the donor chooses that bound by the chunk size.
[[nodiscard]] static bool move(struct request *r, const char *ns, const char *to, const bson_t *min, const bson_t *max,
                               bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  bson_t *body = arena_bson(r->op->arena), concern;
  bson_value_t throttle;
  bool throttled = get_throttle(r->body, &throttle);
  if (throttled && !check_throttle(r, to, err)) return false;
  bson_append_utf8(body, "_configsvrMoveRange", -1, ns, -1);
  bson_append_utf8(body, "toShard", -1, to, -1);
  if (min != NULL) bson_append_document(body, "min", -1, min);
  if (max != NULL) bson_append_document(body, "max", -1, max);
  bson_append_bool(body, "waitForDelete", -1, wait_for_delete(r->body));
  bson_append_int32(body, "forceJumbo", -1, doc_bool(r->body, "forceJumbo", false) ? FORCE_USER : FORCE_NO);
  if (throttled) BSON_APPEND_VALUE(body, "secondaryThrottle", &throttle);
  if (!throttled && doc_doc(r->body, "writeConcern", &concern)) {
    bson_append_document(body, "writeConcern", -1, &concern);
  } else {
    append_majority_concern(body, r);
  }
  bool ok = config_forward(r, "admin", body, reply, err);
  if (!ok) name_unsupported(r, err);
  routing_cache_invalidate(rt->cache, ns, NULL, NULL);
  if (!ok && stale_is(err)) return stale_give_up(err, r->name, ns);
  return ok;
}

[[nodiscard]] static bool shard_exists(struct request *r, const char *shard, struct error *err) {
  if (shard_registry_get(r->op, router_of(r)->shards, shard, err) != NULL) return true;
  if (err->code != ERR_ShardNotFound) return false;
  struct error cause = *err;
  return error_set(err, ERR_ShardNotFound,
                   "Could not move chunk :: caused by :: destination shard %s does not exist :: "
                   "caused by :: %s",
                   shard, cause.message);
}

bool run_move_chunk(struct request *r, bson_t *reply, struct error *err) {
  struct chunk_choice choice;
  struct chosen_chunk c;
  struct placement p;
  const char *ns, *db, *coll, *to;
  int64_t started = clock_mono_ms();
  if (!shard_name_resolve(r, "to", err)) return false;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !request_required_str(r, "to", &to, err)) return false;
  if (!sharded(r, ns, &p, err)) return false;
  chunk_choice_read(r->body, &choice);
  if (!chunk_choice_check(&choice, "query", err)) return false;
  if (!shard_exists(r, to, err)) return false;
  struct arena *a = r->op->arena;
  enum chunk_lookup found = chunk_of_choice(a, &p, &choice, &c);
  if (found != LOOKUP_FOUND) {
    int32_t code = found == LOOKUP_NO_KEY ? ERR_NO_KEY : found == LOOKUP_BAD_BOUNDS ? ERR_BAD_BOUNDS : ERR_NO_CHUNK;
    return error_set(err, code, "%s", lookup_text(a, &p, found, &choice));
  }
  bson_t *ignored = arena_bson(a);
  if (!move(r, ns, to, c.min, c.max, ignored, err)) return false;
  bson_append_int32(reply, "millis", -1, (int32_t)(clock_mono_ms() - started));
  return true;
}

bool run_move_range(struct request *r, bson_t *reply, struct error *err) {
  struct placement p;
  const char *ns, *db, *coll, *to;
  bson_t min, max;
  if (!shard_name_resolve(r, "toShard", err)) return false;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !request_required_str(r, "toShard", &to, err)) return false;
  bool has_min = doc_doc(r->body, "min", &min), has_max = doc_doc(r->body, "max", &max);
  if (!has_min && !has_max) {
    return error_set(err, ERR_InvalidOptions, "Missing required parameter 'min' or 'max'");
  }
  if (!sharded(r, ns, &p, err)) return false;
  if (shard_registry_get(r->op, router_of(r)->shards, to, err) == NULL) {
    return error_prefix(err, "Could not find destination shard");
  }
  bson_t *ignored = arena_bson(r->op->arena);
  return move(r, ns, to, has_min ? &min : NULL, has_max ? &max : NULL, ignored, err);
}
