// Taking a rule's shard key away from a collection, so that the application does not notice.
//
// unshardCollection copies the documents into a collection with a new UUID, and older snapshots cannot read that one. A
// collection with documents is therefore unsharded in place: its chunks migrate to one shard, which then makes
// the collection unsplittable. The copy remains for empty collections, and for those whose chunks cannot migrate.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "mongos/tools/chaos/orphans.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/testing/internal.h"

enum { COPY_TRIES = 10, MAX_STEPS = 200, FAILURES_PER_HOME = 20, RETRY_MS = 25, MERGE_TIMEOUT_MS = 60000 };

bool current_placement(struct request *r, const char *ns, struct placement *p, struct error *err) {
  struct router *rt = router_of(r);
  routing_cache_invalidate(rt->cache, ns, NULL, NULL);
  return placement_get(r->op, rt, ns, false, p, err);
}

struct stray {
  const char *home; // the shard that gets all chunks
  struct chunk chunk;
  bool found;
};

static bool find_stray(void *ctx, const struct chunk *c) {
  struct stray *s = ctx;
  s->chunk = *c;
  s->found = strcmp(c->shard, s->home) != 0;
  return !s->found;
}

// A range cannot return to a shard that still has orphans in it.
static bool has_orphans(struct request *r, const struct placement *p, const char *shard) {
  const struct shard_key *key = placement_key(p);
  return orphans_overlap(r->op, router_of(r), shard, p->ns, shard_key_global_min(key, r->op->arena),
                         shard_key_global_max(key, r->op->arena));
}

[[nodiscard]] static bool move_home(struct request *r, const struct placement *p, struct stray *s, struct error *err) {
  const bson_t *min, *max;
  if (has_orphans(r, p, s->home) && (!orphans_release(r->op, router_of(r), p->ns) || has_orphans(r, p, s->home)))
    return error_set(err, ERR_OrphanedRangeCleanUpFailed, "The orphans on %s cannot be deleted yet", s->home);
  chunk_docs(p->routing->chunks, r->op->arena, &s->chunk, &min, &max);
  bson_t *body =
      BCON_NEW("moveRange", BCON_UTF8(p->ns), "toShard", BCON_UTF8(s->home), "min", BCON_DOCUMENT((bson_t *)min), "max",
               BCON_DOCUMENT((bson_t *)max), "forceJumbo", BCON_BOOL(true));
  append_majority(body); // does not wait for delayed secondaries
  return own_command(r->op, router_of(r), "admin", body, err) != NULL;
}

[[nodiscard]] static bool make_unsplittable(struct request *r, const struct placement *p, const char *home,
                                            struct error *err) {
  struct arena *a = r->op->arena;
  const struct shard_key *key = placement_key(p);
  bson_t *body = ARENA_BCON(a, "mergeChunks", BCON_UTF8(p->ns), "bounds", "[",
                            BCON_DOCUMENT(shard_key_global_min(key, a)), BCON_DOCUMENT(shard_key_global_max(key, a)),
                            "]", "epoch", BCON_OID(&p->routing->collection.epoch), "unsplittable", BCON_BOOL(true));
  doc_append_ts(body, "timestamp", p->routing->collection.timestamp);
  struct replica_set *set = shard_registry_get(r->op, router_of(r)->shards, home, err);
  bool ok = set != NULL && replica_set_call_primary(r->op, set, "admin", body, MERGE_TIMEOUT_MS, true, NULL, err);
  routing_cache_invalidate(router_of(r)->cache, p->ns, NULL, NULL);
  return ok;
}

// Failures are normal. Applications create their indexes concurrently, and each index aborts a migration. Another router
// may also be unsharding the collection.
[[nodiscard]] static bool gather_on(struct request *r, const char *ns, const char *home, struct error *err) {
  for (int steps = 0, failures = 0; steps < MAX_STEPS; steps++) {
    struct placement p;
    struct stray s = {.home = home};
    if (!current_placement(r, ns, &p, err)) return false;
    if (!placement_sharded(&p)) {
      (void)orphans_release(r->op, router_of(r), ns);
      return true;
    }
    chunk_map_all(p.routing->chunks, find_stray, &s);
    if (s.found ? move_home(r, &p, &s, err) : make_unsplittable(r, &p, home, err)) continue;
    if (++failures == FAILURES_PER_HOME || !op_sleep(r->op, RETRY_MS, err)) return false;
  }
  return error_set(err, ERR_ConflictingOperationInProgress, "The chunks did not arrive in %d steps", MAX_STEPS);
}

// If a cursor keeps orphans on the primary shard, another shard takes the collection.
[[nodiscard]] static bool unshard_in_place(struct request *r, const struct placement *p, struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (gather_on(r, p->ns, p->primary, err)) return true;
  if (err->code != ERR_OrphanedRangeCleanUpFailed ||
      !shard_registry_all(r->op, router_of(r)->shards, false, &shards, &n, err))
    return false;
  for (size_t i = 0; i < n; i++) {
    if (!shards[i].draining && !has_orphans(r, p, shards[i].name)) return gather_on(r, p->ns, shards[i].name, err);
  }
  return error_set(err, ERR_OrphanedRangeCleanUpFailed, "Cursors read orphans on all shards");
}

[[nodiscard]] static bool unshard_by_copy(struct request *r, const struct placement *p, struct error *err) {
  struct error ignored;
  for (int tries = 1;; tries++) {
    bson_t *command = BCON_NEW("unshardCollection", BCON_UTF8(p->ns), "toShard", BCON_UTF8(p->primary));
    append_majority(command); // does not wait for delayed secondaries
    if (own_command(r->op, router_of(r), "admin", command, err) != NULL) return true;
    if (err->code == ERR_NamespaceNotSharded || err->code == ERR_NamespaceNotFound) return true;
    // A migration, a failover or another router may be in the way.
    if (tries == COPY_TRIES || !op_check(r->op, &ignored) || !stale_pause(r->op, tries, &ignored))
      return error_prefix(err, "Could not undo the shard key rule for %s", p->ns);
  }
}

static bool has_documents(struct request *r, const char *ns) {
  struct error ignored;
  const bson_t *reply =
      command_on(r->op, router_of(r), ns, BCON_NEW("count", BCON_UTF8(namespace_collection(ns))), &ignored);
  return reply == NULL || doc_i64(reply, "n", 0) > 0;
}

bool unshard(struct request *r, const struct placement *p, enum unshard_way way, struct error *err) {
  struct error why;
  bool in_place = way == UNSHARD_UNNOTICED && has_documents(r, p->ns);
  if (way == UNSHARD_UNNOTICED) (in_place ? postponed_note_needed : postponed_note_needless)(testing_of(r), p->ns);
  if (in_place && !unshard_in_place(r, p, &why)) {
    log_info("SHARDING", "Failed to unshard a collection in place; copying it", "namespace:s error:e", p->ns, &why);
    in_place = false;
  }
  if (!in_place && !unshard_by_copy(r, p, err)) return false;
  key_index_drop_added(r, p);
  return true;
}
