// splitVector on a router. Connectors use it to divide a collection into partitions. The router forwards the command to
// the shard that owns the whole range.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/chunks/chunk_commands.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"

struct range_owner {
  struct key max; // exclusive
  const char *shard;
  bool several;
};

static bool note_owner(void *ctx, const struct chunk *c) {
  struct range_owner *o = ctx;
  if (key_compare(c->min, o->max) >= 0) return false;
  o->several = strcmp(c->shard, o->shard) != 0;
  return !o->several;
}

// Bounds of another key pattern do not restrict the shard key, so they stand for the whole collection.
static const bson_t *bound_of(struct request *r, const struct shard_key *k, const char *field,
                              const bson_t *otherwise) {
  bson_t pattern, bound;
  if (!doc_doc(r->body, "keyPattern", &pattern) || !shard_key_leads(k, &pattern) || bson_count_keys(&pattern) != k->n ||
      !doc_doc(r->body, field, &bound) || bson_empty(&bound))
    return otherwise;
  return shard_key_extend(k, r->op->arena, &bound, false);
}

[[nodiscard]] static bool find_owner(struct request *r, const struct placement *p, const char **shard,
                                     struct error *err) {
  struct arena *a = r->op->arena;
  const struct shard_key *k = placement_key(p);
  struct shard_point min = bound_point(a, bound_of(r, k, "min", shard_key_global_min(k, a)));
  struct shard_point max = bound_point(a, bound_of(r, k, "max", shard_key_global_max(k, a)));
  struct chunk first;
  chunk_map_find(p->routing->chunks, min, &first);
  struct range_owner o = {.max = max.key, .shard = first.shard};
  if (key_compare(min.key, max.key) < 0) chunk_map_each(p->routing->chunks, min, max, note_owner, &o);
  *shard = o.shard;
  return !o.several ||
         error_set(err, ERR_InvalidOptions, "splitVector needs a range of %s that a single shard owns", p->ns);
}

bool run_split_vector(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  const char *ns, *db, *coll;
  struct placement p;
  if (!namespace_argument(r, &ns, &db, &coll, err)) return false;
  if (strcmp(db, r->db) != 0)
    return error_set(err, ERR_IllegalOperation, "Send splitVector to the database of its collection, %s", db);
  // The shard checks no version for this command, so the placement must be fresh.
  routing_cache_invalidate_database(rt->cache, db, NULL);
  routing_cache_invalidate(rt->cache, ns, NULL, NULL);
  if (!placement_get(r->op, rt, ns, false, &p, err)) return false;
  if (p.kind == PLACE_NOWHERE) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  if (p.kind == PLACE_CONFIG)
    return error_set(err, ERR_CommandNotSupported, "splitVector is not supported in the database %s", db);
  const char *shard = p.primary;
  if (p.kind == PLACE_CHUNKS && !find_owner(r, &p, &shard, err)) return false;
  struct shard_call call = {.target = target_unversioned(shard), .body = forward_body(r, NULL)};
  shard_call_run(r, r->op, &call, CALL_READ);
  if (!shard_calls_ok(rt, &p, &call, 1, err)) return false;
  forward_reply(reply, call.reply);
  return true;
}
