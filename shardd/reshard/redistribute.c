// What the new collection is like: its indexes, its chunks and zones.
#include "shardd/reshard/redistribute.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/sharding/distribution.h"
#include "common/bson/array.h"
#include "common/service/faults/fail_points.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/reshard/switch.h"

struct layout {
  struct shard_key key;
  bool unique, unsplittable;
  struct distribution distribution;
  bson_t *plan; // for the step "prepare"
  struct initial_chunk *chunks;
  size_t n_chunks;
};

// --- from the shards' first answers ---

static bool add_key_index(struct arena *a, const bson_t *key, const bson_t **indexes, struct error *err) {
  struct bson_array all = {.bson = arena_bson(a)};
  const char *name = index_name_of(a, key);
  bson_t other, *spec = arena_bson(a);
  bson_iter_t it;
  for (bson_iter_init(&it, *indexes); bson_iter_next(&it);) {
    iter_doc(&other, &it);
    if (!strcmp(doc_str(&other, "name", ""), name))
      return error_set(err, ERR_InvalidOptions,
                       "The index %s cannot serve the new shard key: it is sparse, partial or multikey, has a "
                       "collation, or is not on every shard",
                       name);
    bson_array_add(&all, &other);
  }
  BSON_APPEND_DOCUMENT(spec, "key", key);
  BSON_APPEND_UTF8(spec, "name", name);
  bson_array_add(&all, spec);
  *indexes = all.bson;
  return true;
}

// Options and indexes are those of the donor with the first chunk, which listIndexes asks, too.
static bool begin_plan(struct operation *op, struct lead *l, struct layout *x, struct error *err) {
  struct arena *a = op->arena;
  struct collection_plan model;
  struct chunk first;
  bson_t *donors = arena_bson(a);
  int32_t n = 0;
  size_t chosen = 0;
  l->copies = true;
  if (!lead_begin(op, l, x->unsplittable ? NULL : x->key.pattern, err)) return false;
  chunk_map_find(l->routing->chunks, bound_point(a, shard_key_global_min(chunk_map_key(l->routing->chunks), a)),
                 &first);
  for (size_t i = 0; i < l->all.n; i++) {
    if (!doc_has(l->replies[i], "uuid")) continue;
    if (!n || !strcmp(l->all.names[i], first.shard)) chosen = i;
    BSON_APPEND_INT32(donors, l->all.names[i], n++);
  }
  if (!collection_plan_parse(a, l->r->ns, l->replies[chosen], &model, err) ||
      (lead_sum(l, "unindexed") && !add_key_index(a, x->key.pattern, &model.indexes, err)))
    return false;
  l->progress.all_documents = lead_sum(l, "documents");
  l->progress.all_bytes = lead_sum(l, "bytes");
  l->verifies = lead_sum(l, "verifies") == (int64_t)l->all.n;
  if (!l->verifies)
    log_warn("RESHARD", "Resharding without verification, because a shard runs an older release", "namespace:s",
             l->r->ns);
  x->plan = arena_bson(a);
  BSON_APPEND_BOOL(x->plan, "verifies", l->verifies);
  doc_append_uuid(x->plan, "uuid", l->id);
  BSON_APPEND_DOCUMENT(x->plan, "key", x->key.pattern);
  BSON_APPEND_DOCUMENT(x->plan, "options", model.options);
  BSON_APPEND_ARRAY(x->plan, "indexes", model.indexes);
  BSON_APPEND_DOCUMENT(x->plan, "donors", donors);
  return true;
}

// --- once the chunks are known ---

static const bson_t *commit_of(struct arena *a, const struct lead *l, const struct layout *x, const bson_t *chunks) {
  bson_t *commit = lead_commit(a, l, "_configsvrCommitReshardCollection", x->key.pattern);
  struct bson_array zones = {.bson = arena_bson(a)};
  for (size_t i = 0; i < x->distribution.n_zones; i++) {
    struct tag_type zone = x->distribution.zones[i];
    zone.ns = l->r->ns;
    bson_array_add(&zones, tag_type_doc(a, &zone));
  }
  doc_append_uuid(commit, "uuid", l->id);
  BSON_APPEND_BOOL(commit, "unique", x->unique);
  BSON_APPEND_BOOL(commit, "unsplittable", x->unsplittable);
  BSON_APPEND_ARRAY(commit, "chunks", chunks);
  BSON_APPEND_ARRAY(commit, "zones", zones.bson);
  return commit;
}

static const bson_t *outcome_of(struct arena *a, const struct lead *l, const struct layout *x) {
  bson_t *outcome = arena_bson(a), *told = arena_bson(a);
  bson_iter_t it;
  BSON_APPEND_BOOL(told, "unique", x->unique);
  if (x->distribution.n_chunks) BSON_APPEND_INT64(told, "numInitialChunks", (int64_t)x->distribution.n_chunks);
  if (doc_get(l->r->body, "collation", &it)) doc_append_iter(told, NULL, &it);
  if (x->distribution.n_zones && doc_get(l->r->body, "zones", &it)) doc_append_iter(told, NULL, &it);
  BSON_APPEND_BOOL(outcome, "replace", true);
  lead_event(l, "reshardCollection", x->key.pattern, told, outcome);
  return outcome;
}

static bool carry_out(struct operation *op, struct lead *l, const struct layout *x, struct error *err) {
  struct arena *a = op->arena;
  const bson_t *chunks = initial_chunks_array(a, x->chunks, x->n_chunks);
  bson_t *recipients = arena_bson(a);
  BSON_APPEND_BOOL(recipients, l->sh->name, true); // a database's primary shard knows all of its collections
  for (size_t i = 0; i < x->n_chunks; i++)
    if (!doc_has(recipients, x->chunks[i].shard)) BSON_APPEND_BOOL(recipients, x->chunks[i].shard, true);
  BSON_APPEND_DOCUMENT(x->plan, "recipients", recipients);
  BSON_APPEND_ARRAY(x->plan, "chunks", chunks);
  if (!lead_step(op, l, "prepare", x->plan, err)) return false;
  // invariant: a shard that gets chunks takes part, also if it was removed and added while they were chosen
  if (lead_sum(l, "receives") != bson_count_keys(recipients))
    return error_set(err, ERR_ConflictingOperationInProgress, "A shard was removed meanwhile");
  lead_report(op, l, "cloning");
  return fail_point_pause(op, FAIL_reshardingPauseCoordinatorBeforeCloning, err) &&
         switch_over(op, l, commit_of(a, l, x, chunks), outcome_of(a, l, x), err);
}

static bool check_tracked(const struct lead *l, struct error *err) {
  return l->routing->tracked || error_set(err, ERR_NamespaceNotFound, "Expected collection %s to be tracked", l->r->ns);
}

// --- reshardCollection ---

static bool choose_chunks(struct operation *op, struct lead *l, struct layout *x, struct error *err) {
  struct arena *a = op->arena;
  size_t wanted = distribution_sample_size(&x->distribution), n = 0, cap = 0;
  const bson_t **sample = NULL;
  bson_t *fields = arena_bson(a), keys, key;
  int64_t all = l->progress.all_documents;
  BSON_APPEND_DOUBLE(fields, "share", all > (int64_t)wanted ? (double)wanted / (double)all : 1);
  for (bool more = wanted > 0; more; more = lead_sum(l, "more") > 0) {
    if (!lead_step(op, l, "sample", fields, err)) return false;
    for (size_t i = 0; i < l->all.n; i++) {
      bson_iter_t it;
      if (!doc_doc(l->replies[i], "keys", &keys)) continue;
      for (bson_iter_init(&it, &keys); bson_iter_next(&it);) {
        iter_doc(&key, &it);
        sample = arena_grow(a, sample, n, &cap, sizeof(const bson_t *));
        sample[n++] = doc_copy(a, &key);
      }
    }
  }
  return distribution_chunks(a, &x->distribution, sample, n, &x->chunks, &x->n_chunks, err);
}

// Zones stay where the key does; for another key they have to be said, if only as [].
static bool read_distribution(struct operation *op, const struct lead *l, bool same_key, struct distribution *d,
                              struct error *err) {
  struct shard_type *shards;
  bson_t given;
  if (!catalog_load_shards(op, l->sh->config, &shards, &d->n_shards, err)) return false;
  d->shards = shards;
  if (!distribution_parse(op->arena, l->r->body, d, err)) return false;
  if (doc_doc(l->r->body, "zones", &given)) return true;
  return ddl_zones_of(op, l->sh, l->r->ns, &d->zones, &d->n_zones, err) &&
         (same_key || !d->n_zones || error_set(err, ERR_BadValue, "Must specify value for zones field"));
}

bool reshard_attempt(struct operation *op, struct lead *l, struct error *err) {
  const bson_t *body = l->r->body;
  struct layout x = {.distribution = {.key = &x.key}};
  bson_t key, collation;
  if (!check_tracked(l, err) || !lead_check_sharded(l, err) || !request_required_doc(l->r, "key", &key, err) ||
      !shard_key_parse(op->arena, &key, &x.key, err))
    return false;
  if (doc_bool(body, "unique", false)) return error_set(err, ERR_BadValue, "The unique field must be false");
  if (doc_doc(body, "collation", &collation) && strcmp(doc_str(&collation, "locale", ""), "simple") != 0)
    return error_set(err, ERR_BadValue, "The collation for reshardCollection must be {locale: 'simple'}, but found: %s",
                     doc_text(op->arena, &collation));
  bool same_key = shard_key_equal_patterns(&key, l->routing->collection.key);
  x.unique = same_key && l->routing->collection.unique;
  if (!read_distribution(op, l, same_key, &x.distribution, err)) return false;
  if (same_key && !doc_bool(body, "forceRedistribution", false)) return true;
  return begin_plan(op, l, &x, err) && choose_chunks(op, l, &x, err) && carry_out(op, l, &x, err);
}

// --- unshardCollection ---

// By the shards' first answers.
static bool find_least_loaded(struct operation *op, const struct lead *l, const char **out, struct error *err) {
  int64_t least = INT64_MAX;
  for (size_t i = 0; i < l->all.n; i++) {
    int64_t load = doc_i64(l->replies[i], "load", 0);
    if (load >= least || !ddl_check_target(op, l->sh, l->all.names[i], err)) continue;
    least = load;
    *out = l->all.names[i];
  }
  return *out != NULL;
}

bool unshard_attempt(struct operation *op, struct lead *l, struct error *err) {
  struct initial_chunk whole = {.shard = doc_str(l->r->body, "toShard", NULL)};
  struct layout x = {.unsplittable = true, .distribution = {.n_chunks = 1}, .chunks = &whole, .n_chunks = 1};
  bson_t *key = arena_bson(op->arena);
  BSON_APPEND_INT32(key, "_id", 1);
  if (!check_tracked(l, err) || !shard_key_parse(op->arena, key, &x.key, err) ||
      (whole.shard && !ddl_check_target(op, l->sh, whole.shard, err)))
    return false;
  if (l->routing->collection.unsplittable)
    return !whole.shard || chunk_map_shard_count(l->routing->chunks, whole.shard) ||
           error_set(err, ERR_NamespaceNotSharded, "%s is unsharded already: moveCollection takes it to another shard",
                     l->r->ns);
  whole.min = shard_key_global_min(&x.key, op->arena);
  whole.max = shard_key_global_max(&x.key, op->arena);
  return begin_plan(op, l, &x, err) && (whole.shard || find_least_loaded(op, l, &whole.shard, err)) &&
         carry_out(op, l, &x, err);
}
