// Plans the new collection of a resharding or an unsharding: its indexes, chunks and zones. Start at reshard_attempt().
#include "shardd/reshard/redistribute.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/work.h"
#include "common/sharding/distribution.h"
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

// --- planning from the replies to the step "begin" ---

[[nodiscard]] static bool add_key_index(struct arena *a, const bson_t *key, const bson_t **indexes, struct error *err) {
  struct bson_array all = {.bson = arena_bson(a)};
  const char *name = index_name_of(a, key);
  bson_t *spec = arena_bson(a);
  for (bson_iter_t it = doc_iter(*indexes); bson_iter_next(&it);) {
    if (!strcmp(doc_str(ITER_DOC(&it), "name", ""), name))
      return error_set(err, ERR_InvalidOptions,
                       "The index %s cannot serve the new shard key: it is sparse, partial or multikey, has a "
                       "collation, or is not on every shard",
                       name);
    bson_array_add(&all, ITER_DOC(&it));
  }
  BSON_APPEND_DOCUMENT(spec, "key", key);
  BSON_APPEND_UTF8(spec, "name", name);
  bson_array_add(&all, spec);
  *indexes = all.bson;
  return true;
}

// Starts the attempt and the plan. The options and indexes are those of the donor with the first chunk, because
// listIndexes reads them from that shard too.
[[nodiscard]] static bool begin_plan(struct operation *op, struct lead *co, struct layout *layout, struct error *err) {
  struct arena *a = op->arena;
  struct collection_plan model;
  struct chunk first;
  bson_t *donors = arena_bson(a);
  int32_t n = 0;
  size_t chosen = 0;
  co->copies = true;
  if (!reshard_begin_attempt(op, co, layout->unsplittable ? NULL : layout->key.pattern, err)) return false;
  chunk_map_find(co->routing->chunks, bound_point(a, shard_key_global_min(chunk_map_key(co->routing->chunks), a)),
                 &first);
  for (size_t i = 0; i < co->shards.n; i++) {
    if (!doc_has(co->replies[i], "uuid")) continue;
    if (!n || !strcmp(co->shards.names[i], first.shard)) chosen = i;
    BSON_APPEND_INT32(donors, co->shards.names[i], n++);
  }
  if (!collection_plan_parse(a, co->r->ns, co->replies[chosen], &model, err) ||
      (reshard_sum_replies(co, "unindexed") && !add_key_index(a, layout->key.pattern, &model.indexes, err)))
    return false;
  co->progress.total_documents = reshard_sum_replies(co, "documents");
  co->progress.total_bytes = reshard_sum_replies(co, "bytes");
  layout->plan = arena_bson(a);
  doc_append_uuid(layout->plan, "uuid", co->id);
  BSON_APPEND_DOCUMENT(layout->plan, "key", layout->key.pattern);
  BSON_APPEND_DOCUMENT(layout->plan, "options", model.options);
  BSON_APPEND_ARRAY(layout->plan, "indexes", model.indexes);
  BSON_APPEND_DOCUMENT(layout->plan, "donors", donors);
  return true;
}

// --- copying into the chosen chunks ---

static const bson_t *make_commit(struct arena *a, const struct lead *co, const struct layout *layout,
                                 const bson_t *chunks) {
  bson_t *commit = reshard_commit_command(a, co, "_configsvrCommitReshardCollection", layout->key.pattern);
  struct bson_array zones = {.bson = arena_bson(a)};
  for (size_t i = 0; i < layout->distribution.n_zones; i++) {
    struct tag_type zone = layout->distribution.zones[i];
    zone.ns = co->r->ns;
    bson_array_add(&zones, tag_type_doc(a, &zone));
  }
  doc_append_uuid(commit, "uuid", co->id);
  BSON_APPEND_BOOL(commit, "unique", layout->unique);
  BSON_APPEND_BOOL(commit, "unsplittable", layout->unsplittable);
  BSON_APPEND_ARRAY(commit, "chunks", chunks);
  BSON_APPEND_ARRAY(commit, "zones", zones.bson);
  return commit;
}

static const bson_t *make_outcome(struct arena *a, const struct lead *co, const struct layout *layout) {
  bson_t *outcome = arena_bson(a), *description = arena_bson(a);
  bson_iter_t it;
  BSON_APPEND_BOOL(description, "unique", layout->unique);
  if (layout->distribution.n_chunks)
    BSON_APPEND_INT64(description, "numInitialChunks", (int64_t)layout->distribution.n_chunks);
  doc_append_field(description, NULL, co->r->body, "collation");
  if (layout->distribution.n_zones && doc_get(co->r->body, "zones", &it)) doc_append_iter(description, NULL, &it);
  BSON_APPEND_BOOL(outcome, "replace", true);
  reshard_append_event(co, "reshardCollection", layout->key.pattern, description, outcome);
  return outcome;
}

[[nodiscard]] static bool copy_and_switch(struct operation *op, struct lead *co, const struct layout *layout,
                                          struct error *err) {
  struct arena *a = op->arena;
  const bson_t *chunks = initial_chunks_array(a, layout->chunks, layout->n_chunks);
  bson_t *recipients = arena_bson(a);
  BSON_APPEND_BOOL(recipients, co->sh->name, true); // a database's primary shard has all of its collections
  for (size_t i = 0; i < layout->n_chunks; i++)
    if (!doc_has(recipients, layout->chunks[i].shard)) BSON_APPEND_BOOL(recipients, layout->chunks[i].shard, true);
  BSON_APPEND_DOCUMENT(layout->plan, "recipients", recipients);
  BSON_APPEND_ARRAY(layout->plan, "chunks", chunks);
  if (!reshard_send_step(op, co, "prepare", layout->plan, err)) return false;
  // Every shard that gets chunks must participate. It might not if the cluster's shards changed while they were chosen.
  if (reshard_sum_replies(co, "receives") != bson_count_keys(recipients))
    return error_set(err, ERR_ConflictingOperationInProgress, "A recipient shard was removed during the operation");
  reshard_report_state(op, co, "cloning");
  return fail_point_pause(op, FAIL_reshardingPauseCoordinatorBeforeCloning, err) &&
         switch_over(op, co, make_commit(a, co, layout, chunks), make_outcome(a, co, layout), err);
}

[[nodiscard]] static bool check_tracked(const struct lead *co, struct error *err) {
  return co->routing->tracked ||
         error_set(err, ERR_NamespaceNotFound, "Expected collection %s to be tracked", co->r->ns);
}

// --- reshardCollection ---

[[nodiscard]] static bool choose_chunks(struct operation *op, struct lead *co, struct layout *layout,
                                        struct error *err) {
  struct arena *a = op->arena;
  size_t wanted = distribution_sample_size(&layout->distribution), n = 0, cap = 0;
  const bson_t **sample = NULL;
  bson_t *fields = arena_bson(a), keys;
  int64_t all = co->progress.total_documents;
  BSON_APPEND_DOUBLE(fields, "share", all > (int64_t)wanted ? (double)wanted / (double)all : 1);
  for (bool more = wanted > 0; more; more = reshard_sum_replies(co, "more") > 0) {
    if (!reshard_send_step(op, co, "sample", fields, err)) return false;
    for (size_t i = 0; i < co->shards.n; i++) {
      if (!doc_doc(co->replies[i], "keys", &keys)) continue;
      for (bson_iter_t it = doc_iter(&keys); bson_iter_next(&it);)
        ARENA_PUSH(a, sample, n, cap, doc_copy(a, ITER_DOC(&it)));
    }
  }
  return distribution_chunks(a, &layout->distribution, sample, n, &layout->chunks, &layout->n_chunks, err);
}

// Reads the requested distribution. The collection keeps its zones if the key stays the same. If it has zones and gets
// another key, the request must specify `zones`, which may be empty.
[[nodiscard]] static bool read_distribution(struct operation *op, const struct lead *co, bool same_key,
                                            struct distribution *d, struct error *err) {
  struct shard_type *shards;
  bson_t given;
  if (!catalog_load_shards(op, co->sh->config, &shards, &d->n_shards, err)) return false;
  d->shards = shards;
  if (!distribution_parse(op->arena, co->r->body, d, err)) return false;
  if (doc_doc(co->r->body, "zones", &given)) return true;
  if (!ddl_zones_of(op, co->sh, co->r->ns, &d->zones, &d->n_zones, err)) return false;
  if (!same_key && d->n_zones) return error_set(err, ERR_BadValue, "Must specify value for zones field");
  for (size_t i = 0; i < d->n_zones; i++) tag_type_complete(op->arena, d->key, &d->zones[i]);
  return true;
}

bool reshard_attempt(struct operation *op, struct lead *co, struct error *err) {
  const bson_t *body = co->r->body;
  struct layout layout = {.distribution = {.key = &layout.key, .budget = work_yielding(op)}};
  bson_t key, collation;
  if (!check_tracked(co, err) || !reshard_check_sharded(co, err) || !request_required_doc(co->r, "key", &key, err) ||
      !shard_key_parse(op->arena, &key, &layout.key, err))
    return false;
  if (doc_bool(body, "unique", false)) return error_set(err, ERR_BadValue, "The unique field must be false");
  if (doc_doc(body, "collation", &collation) && strcmp(doc_str(&collation, "locale", ""), "simple") != 0)
    return error_set(err, ERR_BadValue, "The collation for reshardCollection must be {locale: 'simple'}, but found: %s",
                     doc_text(op->arena, &collation));
  bool same_key = shard_key_equal_patterns(&key, co->routing->collection.key);
  layout.unique = same_key && co->routing->collection.unique;
  if (!read_distribution(op, co, same_key, &layout.distribution, err)) return false;
  if (same_key && !doc_bool(body, "forceRedistribution", false)) return true;
  return begin_plan(op, co, &layout, err) && choose_chunks(op, co, &layout, err) &&
         copy_and_switch(op, co, &layout, err);
}

// --- unshardCollection ---

// Chooses the shard with the least data that may receive the collection, from the replies to the step "begin".
[[nodiscard]] static bool find_least_loaded(struct operation *op, const struct lead *co, const char **out,
                                            struct error *err) {
  int64_t least = INT64_MAX;
  for (size_t i = 0; i < co->shards.n; i++) {
    int64_t load = doc_i64(co->replies[i], "load", 0);
    if (load >= least || !ddl_check_target(op, co->sh, co->shards.names[i], err)) continue;
    least = load;
    *out = co->shards.names[i];
  }
  return *out != NULL;
}

bool unshard_attempt(struct operation *op, struct lead *co, struct error *err) {
  struct initial_chunk whole = {.shard = doc_str(co->r->body, "toShard", NULL)};
  struct layout layout = {.unsplittable = true, .distribution = {.n_chunks = 1}, .chunks = &whole, .n_chunks = 1};
  bson_t *key = doc_of_int32(op->arena, "_id", 1);
  if (!check_tracked(co, err) || !shard_key_parse(op->arena, key, &layout.key, err) ||
      (whole.shard && !ddl_check_target(op, co->sh, whole.shard, err)))
    return false;
  if (co->routing->collection.unsplittable)
    return !whole.shard || chunk_map_shard_count(co->routing->chunks, whole.shard) ||
           error_set(err, ERR_NamespaceNotSharded,
                     "%s is already unsharded; use moveCollection to move it to another shard", co->r->ns);
  whole.min = shard_key_global_min(&layout.key, op->arena);
  whole.max = shard_key_global_max(&layout.key, op->arena);
  return begin_plan(op, co, &layout, err) && (whole.shard || find_least_loaded(op, co, &whole.shard, err)) &&
         copy_and_switch(op, co, &layout, err);
}
