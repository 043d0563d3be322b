// Reads the balancer's view of the cluster: settings, shards, collections, sizes, chunks and zones.
#include "configsvr/balancer/balancer_view.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/replica_set_status.h"
#include "common/sharding/zone_rows.h"

enum { BRIEF_SEARCH_MS = 1000, BRIEF_CALL_MS = 5000 }; // the limits of an impatient view

bool view_config_call(struct operation *op, struct balancer_term *term, const char *db, const bson_t *body,
                      const bson_t **reply, struct error *err) {
  return replica_set_call_primary(op, term->config, db, body, VIEW_CALL_TIMEOUT_MS, true, reply, err);
}

bool view_shard_call(struct operation *op, struct balancer_term *term, const char *shard, const char *db,
                     const bson_t *body, int64_t timeout_ms, const bson_t **reply, struct error *err) {
  struct replica_set *set = shard_registry_get(op, term->shards, shard, err);
  return set && replica_set_call_primary(op, set, db, body, timeout_ms, true, reply, err);
}

// --- settings ---

[[nodiscard]] static bool read_parameters(struct operation *op, struct balancer_term *term, struct balancer_view *v,
                                          struct error *err) {
  static const char *const names[] = {"balancerMigrationsThrottlingMs", "balancerRoundIntervalMs",
                                      "balancerClassicPolicy", "autoMergerIntervalSecs"};
  const bson_t *reply;
  bson_t *get = arena_bson(op->arena);
  bson_append_int32(get, "getParameter", -1, 1);
  for (size_t i = 0; i < 4; i++) bson_append_int32(get, names[i], -1, 1);
  if (!view_config_call(op, term, "admin", get, &reply, err)) return false;
  v->throttling_ms = doc_i64(reply, names[0], 1000);
  v->interval_ms = doc_i64(reply, names[1], 10000);
  v->classic = doc_bool(reply, names[2], false);
  v->merge_interval_ms = 1000 * doc_i64(reply, names[3], 3600);
  return true;
}

bool view_read_settings(struct operation *op, struct balancer_term *term, struct balancer_view *v, struct error *err) {
  const bson_t **docs;
  size_t n;
  bson_t none = BSON_INITIALIZER;
  return read_parameters(op, term, v, err) &&
         catalog_find(op, term->config, "settings", &none, NULL, 0, &docs, &n, err) &&
         settings_read(docs, n, &v->settings, err);
}

bool view_in_window(const struct balancer_view *v) {
  time_t now = time(NULL);
  struct tm tm;
  localtime_r(&now, &tm);
  return settings_in_window(&v->settings, tm.tm_hour * 60 + tm.tm_min);
}

bool view_may_balance(const struct balancer_view *v) {
  return v->settings.enabled && view_in_window(v);
}

// --- the order of a turn ---

// Compares two names by their hashes, so that a further name does not change the order of the others.
static int compare_in_turn(const char *left, const char *right, const uint64_t *turn) {
  uint64_t x = fnv1a_64(FNV1A_64_BASIS, left, strlen(left)) ^ hash_mix(*turn);
  uint64_t y = fnv1a_64(FNV1A_64_BASIS, right, strlen(right)) ^ hash_mix(*turn);
  return x == y ? strcmp(left, right) : splitmix64(&x) < splitmix64(&y) ? -1 : 1;
}

static int compare_shards(const void *left, const void *right, void *turn) {
  return compare_in_turn(((const struct shard_type *)left)->name, ((const struct shard_type *)right)->name, turn);
}

static int compare_collections(const void *left, const void *right, void *turn) {
  const struct collection_view *x = left, *y = right;
  return compare_in_turn(x->type.ns, y->type.ns, turn);
}

// --- shards ---

bool view_read_shards(struct operation *op, struct balancer_term *term, struct balancer_view *v, struct error *err) {
  struct shard_type *shards;
  if (!shard_registry_all(op, term->shards, true, &shards, &v->n_shards, err)) return false;
  if (v->n_shards) qsort_r(shards, v->n_shards, sizeof *shards, compare_shards, &term->turn);
  v->donations = arena_zalloc(op->arena, v->n_shards * sizeof *v->donations);
  v->shards = arena_zalloc(op->arena, v->n_shards * sizeof *v->shards);
  v->sets = arena_zalloc(op->arena, v->n_shards * sizeof(struct replica_set *));
  for (size_t i = 0; i < v->n_shards; i++) {
    v->shards[i] = (struct policy_shard){
        .name = shards[i].name, .draining = shards[i].draining, .tags = shards[i].tags, .available = true};
    v->sets[i] = shard_registry_get(op, term->shards, shards[i].name, err);
    if (!v->sets[i]) return false;
  }
  return true;
}

// --- collections ---

bool view_is_balanced(const struct collection_view *c) {
  const struct collection_type *t = &c->type;
  return !t->no_balance && t->allow_migrations && t->permit_migrations && !t->defragment && !t->unsplittable;
}

bool view_read_collections(struct operation *op, struct balancer_term *term, const char *ns, int64_t most,
                           struct collection_view **out, size_t *n, struct error *err) {
  const bson_t **docs;
  bson_t *filter = arena_bson(op->arena);
  if (ns) BCON_APPEND(filter, "_id", "{", "$gte", BCON_UTF8(ns), "}");
  const bson_t *sort = ns ? doc_of_int32(op->arena, "_id", 1) : NULL;
  if (!catalog_find(op, term->config, "collections", filter, sort, most, &docs, n, err)) return false;
  *out = arena_zalloc(op->arena, *n * sizeof **out);
  for (size_t i = 0; i < *n; i++)
    if (!collection_type_parse(op->arena, docs[i], &(*out)[i].type, err))
      return error_prefix(err, "config.collections");
  if (!ns) qsort_r(*out, *n, sizeof **out, compare_collections, &term->turn);
  return true;
}

// --- sizes ---

struct size_query {
  struct arena *arena; // the round's arena
  struct balancer_view *view;
  struct collection_view *list;
  size_t n;
  const bson_t *body;
  struct error *errors; // by shard
  bool *ok;
};

static const bson_t *size_command(struct arena *a, const struct collection_view *list, size_t n) {
  bson_t *body = doc_of_int32(a, "_shardsvrGetStatsForBalancing", 1), one;
  struct bson_array array = BSON_ARRAY_BEGIN(body, "collections");
  for (size_t i = 0; i < n; i++) {
    bson_array_begin_doc(&array, &one);
    bson_append_utf8(&one, "ns", -1, list[i].type.ns, -1);
    doc_append_uuid(&one, "UUID", list[i].type.uuid);
    bson_array_end_doc(&array, &one);
  }
  bson_array_end(body, &array);
  bson_append_int32(body, "scaleFactor", -1, 1);
  bson_append_bool(body, "withOrphans", -1, true);
  return body;
}

static void take_orphans(struct arena *a, struct collection_view *c, size_t shard, const bson_t *stats) {
  bson_t row, min, max;
  for (struct array_reader rows = array_at(stats, "orphans"); array_next_doc(&rows, &row);) {
    struct orphaned_range o = {.shard = shard};
    if (!doc_uuid(&row, "_id", o.task) || !doc_doc(&row, "min", &min) || !doc_doc(&row, "max", &max)) continue;
    int64_t delay_ms = doc_i64(&row, "delayMs", 0);
    o.min = doc_copy(a, &min);
    o.max = doc_copy(a, &max);
    o.until_ms = delay_ms ? clock_wall_ms() + delay_ms : 0;
    c->orphans = arena_grow(a, c->orphans, c->n_orphans, &c->orphans_capacity, sizeof o);
    c->orphans[c->n_orphans++] = o;
  }
}

static void take_sizes(const struct size_query *q, size_t shard, const bson_t *reply) {
  bson_t one;
  for (struct array_reader stats = array_at(reply, "stats"); array_next_doc(&stats, &one);) {
    const char *ns = doc_str(&one, "namespace", "");
    for (size_t i = 0; i < q->n; i++) {
      if (strcmp(q->list[i].type.ns, ns) != 0) continue;
      q->list[i].sizes[shard] = doc_i64(&one, "collSize", 0);
      take_orphans(q->arena, &q->list[i], shard, &one);
    }
  }
}

static struct running_migration donation_of(struct arena *a, const char *shard, const bson_t *reply) {
  bson_t status, chunk, min, max;
  if (!doc_doc(reply, "migrations", &status) || !doc_bool(&status, "isDonorShard", false))
    return (struct running_migration){};
  bool has_range = doc_doc(&status, "chunk", &chunk) && doc_doc(&chunk, "min", &min) && doc_doc(&chunk, "max", &max) &&
                   !bson_empty(&min) && !bson_empty(&max);
  return (struct running_migration){.ns = arena_strdup(a, doc_str(&status, "collection", "")),
                                    .from = shard,
                                    .to = arena_strdup(a, doc_str(&status, "destination", "")),
                                    .min = has_range ? doc_copy(a, &min) : NULL,
                                    .max = has_range ? doc_copy(a, &max) : NULL};
}

[[nodiscard]] static bool call_within(struct operation *op, struct replica_set *set, const bson_t *body, int64_t ms,
                                      const bson_t **reply, struct error *err) {
  int64_t deadline_ms = op->deadline_ms;
  int32_t code = op->deadline_code;
  if (ms) op_deadline_in(op, with_round_trips(ms, CALL_TRIPS), ERR_NetworkTimeout);
  bool ok = replica_set_call_primary(op, set, "admin", body, VIEW_CALL_TIMEOUT_MS, true, reply, err);
  op->deadline_ms = deadline_ms;
  op->deadline_code = code;
  return ok;
}

static void ask_size(struct operation *op, size_t shard, void *ctx) {
  struct size_query *q = ctx;
  const bson_t *reply;
  struct balancer_view *v = q->view;
  struct error *err = &q->errors[shard];
  q->ok[shard] = call_within(op, v->sets[shard], q->body, v->impatient ? BRIEF_SEARCH_MS : 0, &reply, err);
  if (!q->ok[shard] && v->impatient && !replica_set_lacks_primary(v->sets[shard])) // the primary may only be slow
    q->ok[shard] = call_within(op, v->sets[shard], q->body, BRIEF_CALL_MS, &reply, err);
  if (!q->ok[shard]) return;
  take_sizes(q, shard, reply);
  v->donations[shard] = donation_of(q->arena, v->shards[shard].name, reply);
}

bool view_read_sizes(struct operation *op, struct balancer_view *v, struct collection_view *list, size_t n,
                     struct error *err) {
  if (n == 0 || v->n_shards == 0) return true;
  struct size_query q = {.arena = op->arena, .view = v, .list = list, .n = n, .body = size_command(op->arena, list, n)};
  q.errors = arena_zalloc(op->arena, v->n_shards * sizeof *q.errors);
  q.ok = arena_zalloc(op->arena, v->n_shards * sizeof *q.ok);
  for (size_t i = 0; i < n; i++) list[i].sizes = arena_zalloc(op->arena, v->n_shards * sizeof(int64_t));
  op_parallel(op, v->n_shards, ask_size, &q);
  for (size_t i = 0; i < v->n_shards; i++) {
    if (q.ok[i]) continue;
    *err = q.errors[i];
    v->silent_shard = v->shards[i].name;
    return error_prefix(err, "Could not get the collections' sizes from shard %s", v->shards[i].name);
  }
  return true;
}

// --- chunks and zones ---

void view_forget(struct balancer_term *term, const char *ns) {
  routing_unref(map_removes(term->routings, ns));
}

[[nodiscard]] static bool open_routing(struct operation *op, struct balancer_term *term, struct collection_view *c,
                                       struct error *err) {
  struct routing *known = map_gets(term->routings, c->type.ns);
  bool incremental;
  if (known) routing_ref(known); // another operation may replace it in the map during the load
  bool ok = catalog_load_routing(op, term->config, c->type.ns, known, &c->routing, &incremental, err);
  routing_unref(known);
  if (!ok) return false;
  if (!c->routing->tracked) {
    view_forget(term, c->type.ns);
    return true;
  }
  routing_unref(map_puts(term->routings, c->type.ns, routing_ref(c->routing)));
  return true;
}

[[nodiscard]] static bool open_zones(struct operation *op, struct balancer_term *term, struct collection_view *c,
                                     struct error *err) {
  bson_t *filter = zone_rows_filter(op->arena, c->type.ns, false), *sort = arena_bson(op->arena);
  const bson_t **docs;
  bson_append_int32(sort, "min", -1, 1);
  if (!catalog_find(op, term->config, "tags", filter, sort, 0, &docs, &c->n_zones, err)) return false;
  const struct shard_key *key = chunk_map_key(c->routing->chunks);
  c->zones = arena_alloc(op->arena, c->n_zones * sizeof *c->zones);
  c->tags = arena_alloc(op->arena, c->n_zones * sizeof *c->tags);
  for (size_t i = 0; i < c->n_zones; i++) {
    struct tag_type *t = &c->tags[i];
    if (!tag_type_parse(op->arena, docs[i], t, err)) return error_prefix(err, "config.tags of %s", c->type.ns);
    tag_type_complete(op->arena, key, t);
    c->zones[i] = (struct policy_zone){bound_key(op->arena, t->min), bound_key(op->arena, t->max), t->tag};
  }
  return true;
}

bool view_open(struct operation *op, struct balancer_term *term, struct collection_view *c, struct error *err) {
  if (c->kept) {
    c->routing = routing_ref(c->kept);
    return true;
  }
  if (!open_routing(op, term, c, err)) return false;
  if (c->routing->tracked && open_zones(op, term, c, err)) return true;
  if (!c->routing->tracked) error_set(err, ERR_NamespaceNotSharded, "Collection %s was dropped", c->type.ns);
  view_close(c);
  return false;
}

void view_close(struct collection_view *c) {
  routing_unref(c->routing);
  c->routing = NULL;
}

int64_t view_chunk_bytes(const struct balancer_view *v, const struct collection_view *c) {
  return c->type.max_chunk_size_bytes > 0 ? c->type.max_chunk_size_bytes : v->settings.chunk_bytes;
}

struct policy_input view_input(struct balancer_view *v, const struct collection_view *c) {
  for (size_t i = 0; i < v->n_shards; i++) v->shards[i].size = c->sizes ? c->sizes[i] : 0;
  return (struct policy_input){.chunks = c->routing->chunks,
                               .shards = v->shards,
                               .n_shards = v->n_shards,
                               .zones = c->zones,
                               .n_zones = c->n_zones,
                               .chunk_bytes = view_chunk_bytes(v, c),
                               .attempt_jumbo = v->settings.attempt_jumbo,
                               .classic = v->classic};
}

struct policy_block view_orphan_block(struct arena *a, const struct balancer_view *v, const struct collection_view *c,
                                      size_t i) {
  const struct orphaned_range *o = &c->orphans[i];
  return (struct policy_block){v->shards[o->shard].name, bound_key(a, o->min), bound_key(a, o->max)};
}

bool view_jumbo_prevents(const struct balancer_view *v, const struct policy_move *m) {
  return m->chunk.jumbo && (m->reason != REASON_ZONE || !v->settings.attempt_jumbo);
}

const struct orphaned_range *view_blocking_orphans(struct arena *a, const struct balancer_view *v,
                                                   const struct collection_view *c, const struct policy_move *m) {
  const struct orphaned_range *last = NULL;
  for (size_t i = 0; i < c->n_orphans; i++) {
    struct policy_block b = view_orphan_block(a, v, c, i);
    if (policy_block_applies(&b, m->to, &m->chunk) && (!last || c->orphans[i].until_ms > last->until_ms))
      last = &c->orphans[i];
  }
  return last;
}
