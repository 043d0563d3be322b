// Finds a namespace's location in the router's cache, and the shards that a filter targets. See placement.h.
#include "mongos/routing/placement.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/work.h"
#include "common/net/remote/frozen.h"
#include "common/query/match/implied.h"
#include "common/service/requests/rejection.h"
#include "common/sharding/targeting.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/body.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_call.h"
#include "mongos/routing/stale_log.h"

static void release_routing(void *routing) {
  routing_unref(routing);
}

bool database_is_on_config(const char *db) {
  return strcmp(db, "config") == 0 || strcmp(db, "admin") == 0;
}

[[nodiscard]] static bool create_database(struct operation *op, void *rt, const char *db, struct error *err) {
  bson_t *body = doc_of_str(op->arena, "_configsvrCreateDatabase", db);
  append_majority(body);
  const bson_t *reply;
  return config_call(op, rt, "admin", body, true, &reply, err);
}

bool placement_get_database(struct operation *op, struct router *rt, const char *db, bool create, struct placement *out,
                            struct error *err) {
  *out = (struct placement){.kind = PLACE_NOWHERE, .ns = db, .db = db};
  if (database_is_on_config(db)) {
    out->kind = PLACE_CONFIG;
    return true;
  }
  if (strcmp(db, "local") == 0) {
    rejections_note(op, REJECTION_LOCAL_DATABASE);
    return error_set(err, ERR_IllegalOperation, "Can't use 'local' database through mongos");
  }
  struct database_type found;
  bool exists;
  const char *config_primary = replica_set_primary(rt->config); // The refresh can outlast an election.
  if (!routing_cache_database(op, rt->cache, db, &found, &exists, err)) return false;
  if (!exists && create) {
    COORDINATED_WORK(op, call_is_for_client(op) ? "creation" : NULL, db);
    if (!frozen_await(op, rt->remotes, config_primary, err)) return false;
    if (!routing_cache_create_database(op, rt->cache, db, create_database, rt, &found, &exists, err)) return false;
    // Another client has already dropped it again.
    if (!exists) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  }
  if (!exists) return true;
  out->kind = PLACE_PRIMARY;
  out->primary = found.primary;
  out->db_version = found.version;
  return true;
}

[[nodiscard]] static bool look_up(struct operation *op, struct router *rt, const char *ns, bool create,
                                  struct placement *out, struct error *err) {
  if (!placement_get_database(op, rt, namespace_database(op->arena, ns), create, out, err)) return false;
  out->ns = ns;
  if (out->kind != PLACE_PRIMARY) return true;
  if (!routing_cache_get(op, rt->cache, ns, &out->routing, err)) return false;
  arena_on_free(op->arena, release_routing, out->routing);
  if (out->routing->tracked) out->kind = PLACE_CHUNKS;
  return true;
}

bool placement_get(struct operation *op, struct router *rt, const char *ns, bool create, struct placement *out,
                   struct error *err) {
  bool changed = false;
  if (!look_up(op, rt, ns, create, out, err)) return false;
  if (create && out->kind == PLACE_PRIMARY && !rt->hooks->before_creation(op, rt, out, &changed, err)) return false;
  return !changed || look_up(op, rt, ns, create, out, err);
}

bool placement_sharded(const struct placement *p) {
  if (p->kind != PLACE_CHUNKS) return false;
  // A snapshot may be older than the moment at which a rule unsharded the collection in place.
  return !p->routing->collection.unsplittable || (p->past != NULL && chunk_map_count(p->past->chunks) > 1);
}

const struct shard_key *placement_key(const struct placement *p) {
  return chunk_map_key(p->routing->chunks);
}

static bool is_simple(const bson_t *collation) {
  return strcmp(doc_str(collation, "locale", "simple"), "simple") == 0;
}

// Returns the collation that applies to a statement, or NULL if strings compare byte by byte, as in the shard key.
static const bson_t *effective_collation(struct arena *a, const struct placement *p, const bson_t *body) {
  bson_t own;
  if (body != NULL && doc_doc(body, "collation", &own) && !bson_empty(&own))
    return is_simple(&own) ? NULL : doc_copy(a, &own);
  const bson_t *inherited = p->routing->collection.default_collation;
  return inherited == NULL || is_simple(inherited) ? NULL : inherited;
}

// --- targets ---

static const struct chunk_map *owners_of(const struct placement *p) {
  return p->past != NULL ? p->past->chunks : p->routing->chunks;
}

// Returns true if {field: value} is certainly a plain equality that can be routed by its bytes. `simple` means that no
// collation applies.
static bool plain_value(const bson_value_t *v, bool simple) {
  switch (v->value_type) {
  case BSON_TYPE_ARRAY:
  case BSON_TYPE_REGEX:
  case BSON_TYPE_UNDEFINED: return false;
  case BSON_TYPE_UTF8:
  case BSON_TYPE_SYMBOL: return simple;
  case BSON_TYPE_DOCUMENT: {
    const bson_t *doc = VALUE_DOC(v);
    bson_iter_t it;
    if (!simple || !bson_iter_init(&it, doc)) return false;
    return !bson_iter_next(&it) || bson_iter_key(&it)[0] != '$';
  }
  default: return true;
  }
}

// Searches the bytes of the filter, which is far cheaper than parsing it. An empty array has the length 5.
static bool may_be_always_false(const bson_t *filter) {
  static const char in[] = "$in\0\5", all[] = "$all\0\5", never[] = "$alwaysFalse";
  const uint8_t *data = bson_get_data(filter);
  return memchr(data, '$', filter->len) &&
         (memmem(data, filter->len, in, sizeof in) || memmem(data, filter->len, all, sizeof all) ||
          memmem(data, filter->len, never, sizeof never));
}

// Handles the common case without parsing the filter. Finds the chunk if the filter has a plain value for each field of
// the shard key, and returns false otherwise.
static bool plain_key(struct arena *a, const struct placement *p, const bson_t *filter, bool simple,
                      struct chunk *out) {
  const struct shard_key *k = placement_key(p);
  for (size_t i = 0; i < k->n; i++) {
    bson_value_t v;
    if (strchr(k->paths[i], '.') != NULL || !doc_value(filter, k->paths[i], &v)) return false;
    if (!plain_value(&v, simple)) return false;
  }
  struct shard_point at;
  struct error ignored;
  if (!path_shard_point(a, filter, k->pattern, &at, &ignored)) return false;
  chunk_map_find(owners_of(p), at, out);
  return true;
}

static struct target *one_target(struct arena *a, struct target t, size_t *n) {
  struct target *one = arena_alloc(a, sizeof *one);
  *one = t;
  *n = 1;
  return one;
}

// MongoDB's router uses the value of $$NOW only to target pipelines and writes.
static const bson_t *variables_for_targeting(struct arena *a, const bson_t *command, const bson_t *let) {
  if (!doc_has(command, "find") && !doc_has(command, "count") && !doc_has(command, "distinct")) return let;
  return DOC_WITHOUT(a, let, "NOW");
}

bool placement_targets(struct arena *a, const struct placement *p, const struct filter_spec *f, struct target **out,
                       size_t *n, bool *exact, struct error *err) {
  *exact = false;
  if (!placement_sharded(p)) {
    *n = placement_all(a, p, out);
    return true;
  }
  const bson_t *collation = effective_collation(a, p, f->options);
  bool simple = collation == NULL;
  struct chunk chunk;
  if (plain_key(a, p, f->filter, simple, &chunk) && !may_be_always_false(f->filter)) {
    *exact = true;
    stale_log_note_chunk(f->op, &chunk);
    *out = one_target(a, target_shard(p, chunk.shard), n);
    return true;
  }
  struct budget budget = {0}; // the filter does not outlive this function
  struct match_options o = {.budget = &budget};
  if (!body_let(a, f->command, &o.let, err)) return false;
  if (o.let != NULL) o.let = variables_for_targeting(a, f->command, o.let);
  if (!simple && !collation_parse(a, collation, &o.collation, err)) return false;
  // Yielding is safe, because the operation holds a reference to the routing table and the command owns the filter.
  work_yields(f->op, &budget, NULL, NULL);
  const struct match *match = match_parse_for_targeting(a, f->filter, &o, err);
  if (match == NULL) return false;
  // MongoDB discards even an equality on the key in such a filter. An upsert needs that equality for its new document.
  if (match_always_false(match) && (f->options == NULL || !doc_bool(f->options, "upsert", false))) {
    *n = placement_all(a, p, out);
    return true;
  }
  struct targets found;
  if (!target_filter(a, owners_of(p), match, simple, &found, err)) return false;
  *exact = found.exact_key;
  const bson_t *key;
  if (*exact && stale_log_lacks_chunk(f->op) && shard_key_of_filter(placement_key(p), a, match, &key)) {
    chunk_map_find(owners_of(p), bound_point(a, key), &chunk);
    stale_log_note_chunk(f->op, &chunk);
  }
  *n = found.n;
  *out = arena_alloc(a, found.n * sizeof **out);
  for (size_t i = 0; i < found.n; i++) (*out)[i] = target_shard(p, found.shards[i]);
  return true;
}

struct gather_shards {
  struct arena *arena;
  const struct placement *p;
  struct target *targets;
  size_t n, cap;
};

static bool gather_shard(void *ctx, const char *shard) {
  struct gather_shards *g = ctx;
  ARENA_PUSH(g->arena, g->targets, g->n, g->cap, target_shard(g->p, shard));
  return true;
}

size_t placement_all(struct arena *a, const struct placement *p, struct target **out) {
  size_t n = 1;
  if (p->kind == PLACE_CONFIG) {
    *out = one_target(a, target_config(), &n);
    return n;
  }
  if (p->kind == PLACE_PRIMARY) {
    *out = one_target(a, target_primary(p), &n);
    return n;
  }
  struct gather_shards g = {.arena = a, .p = p};
  if (p->kind == PLACE_CHUNKS) chunk_map_shards(owners_of(p), gather_shard, &g);
  *out = g.targets;
  return g.n;
}

static bool count_shard(void *ctx, const char *shard) {
  ++*(size_t *)ctx;
  return true;
}

void placement_count(struct router *rt, enum targeted_family family, const struct placement *p, size_t n_targets) {
  enum targeted_width width = TARGETED_UNSHARDED;
  if (placement_sharded(p)) {
    size_t owners = 0;
    chunk_map_shards(owners_of(p), count_shard, &owners);
    width = n_targets == 1 ? TARGETED_ONE : n_targets >= owners ? TARGETED_ALL : TARGETED_MANY;
  }
  rt->targeted[family][width]++;
}
