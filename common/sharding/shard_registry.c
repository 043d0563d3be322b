// Maps the names of shards to their replica sets. See catalog_client.h.
//
// The registry is loaded from config.shards at its first use, when a name is unknown, and on request. One reload runs
// at a time. A waiting operation shares the outcome of a reload that began after its own request.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_status.h"
#include "common/sharding/catalog_client.h"

enum {
  LOOK_MS = 5000,
  FOLLOW_MS = 500,
  // In a cluster with more shards, a set is monitored only from its first use. Otherwise every shard would keep polling
  // every other shard.
  WATCHED_AHEAD = 64,
};

struct shard_registry {
  struct loop *loop;
  struct remotes *remotes;
  struct replica_set *config;
  struct map *sets;          // the monitors, managed by replica_sets_get()
  struct arena *arena;       // holds `shards`, and is replaced with them
  struct shard_type *shards; // sorted by name
  size_t n_shards;
  uint64_t topology_time; // the highest topologyTime of the shards
  bool loaded;
  struct mutex reloading;
  int64_t looked_ms;         // the time of the last reload for a shard that does not reply
  uint64_t begun, finished;  // the numbers of the last reload that has begun, and of the last that has succeeded
  uint64_t failed;           // the number of the last reload that reached no config server
  struct error search_error; // the error of that reload
};

struct shard_registry *shard_registry_new(struct loop *l, struct remotes *r, struct replica_set *config) {
  struct shard_registry *g = object_new(sizeof *g);
  g->loop = l;
  g->remotes = r;
  g->config = config;
  g->sets = map_new();
  g->arena = arena_new();
  return g;
}

void shard_registry_free(struct shard_registry *g) {
  if (!g) return;
  replica_sets_free(g->sets);
  arena_free(g->arena);
  free(g);
}

static int by_name(const void *a, const void *b) {
  return strcmp(((const struct shard_type *)a)->name, ((const struct shard_type *)b)->name);
}

[[nodiscard]] static struct replica_set *monitor_of(const struct shard_registry *g, const struct shard_type *s,
                                                    struct error *err) {
  return replica_sets_get(g->sets, g->loop, g->remotes, s->name, s->host, s->topology_time, err);
}

[[nodiscard]] static bool watch(struct shard_registry *g, const struct shard_type *s, struct error *err) {
  return monitor_of(g, s, err) || error_prefix(err, "shard %s", s->name);
}

// Replaces the list of shards with the documents that were read.
[[nodiscard]] static bool adopt(struct shard_registry *g, const bson_t **docs, size_t n, struct error *err) {
  // Until a router has seen a shard, it follows any config servers, because they may be an empty replacement.
  if (n) replica_set_adopt_cluster(g->config);
  struct arena *a = arena_new();
  struct shard_type *shards = arena_alloc(a, n * sizeof *shards);
  for (size_t i = 0; i < n; i++) {
    if (!shard_type_parse(a, docs[i], &shards[i], err) || (n <= WATCHED_AHEAD && !watch(g, &shards[i], err))) {
      arena_free(a);
      return false;
    }
    replica_sets_reseed(g->sets, shards[i].name, shards[i].host);
  }
  qsort(shards, n, sizeof *shards, by_name);
  arena_free(g->arena);
  g->arena = a;
  g->shards = shards;
  g->n_shards = n;
  g->topology_time = 0;
  for (size_t i = 0; i < n; i++) g->topology_time = BSON_MAX(g->topology_time, shards[i].topology_time);
  g->loaded = true;
  return true;
}

[[nodiscard]] static bool read_shards(struct operation *op, struct shard_registry *g, struct error *err) {
  const bson_t **docs;
  size_t n;
  bson_t none = BSON_INITIALIZER;
  return catalog_find(op, g->config, "shards", &none, NULL, 0, &docs, &n, err) && adopt(g, docs, n, err);
}

bool shard_registry_reload(struct operation *op, struct shard_registry *g, struct error *err) {
  // The queued requests fail together, because each would otherwise search after the previous one. With
  // realisticFailures, they share even the failure of the running reload, as on MongoDB.
  uint64_t seen = g->begun, first_shared = realistic_failures && g->failed < seen ? seen : seen + 1;
  if (!mutex_lock(op, &g->reloading, err)) return false;
  bool ok = true;
  if (g->finished <= seen && g->failed >= first_shared) {
    ok = error_set(err, g->search_error.code, "%s", g->search_error.message);
  } else if (g->finished <= seen) {
    uint64_t mine = ++g->begun;
    ok = read_shards(op, g, err);
    if (ok) g->finished = mine;
    if (!ok && (err->code == ERR_FailedToSatisfyReadPreference || error_is_network(err->code))) {
      g->failed = mine;
      (void)error_set(&g->search_error, err->code, "%s", err->message);
    }
  }
  mutex_unlock(&g->reloading);
  return ok;
}

// Invariant: both adding and removing a shard leave a document whose topologyTime is above all earlier ones.
bool shard_registry_follow(struct operation *op, struct shard_registry *g, struct error *err) {
  if (!g->loaded) return shard_registry_reload(op, g, err);
  const bson_t **docs;
  size_t n;
  bson_t *filter = arena_bson(op->arena), later;
  BSON_APPEND_DOCUMENT_BEGIN(filter, "topologyTime", &later);
  doc_append_ts(&later, "$gt", g->topology_time);
  bson_append_document_end(filter, &later);
  return catalog_find(op, g->config, "shards", filter, NULL, 1, &docs, &n, err) &&
         (n == 0 || shard_registry_reload(op, g, err));
}

struct replica_set *shard_registry_find(const struct shard_registry *g, const char *shard) {
  const struct shard_type wanted = {.name = shard};
  const struct shard_type *s = g->loaded ? bsearch(&wanted, g->shards, g->n_shards, sizeof wanted, by_name) : NULL;
  return s ? monitor_of(g, s, NULL) : NULL;
}

struct replica_set *shard_registry_get(struct operation *op, struct shard_registry *g, const char *shard,
                                       struct error *err) {
  struct replica_set *set = shard_registry_find(g, shard);
  // If no member of the shard replies, all of them may have been replaced unnoticed. config.shards then has the new
  // hosts.
  int64_t now = loop_now_ms(op->loop);
  if (set && !replica_set_primary(set) && replica_set_primary(g->config) && now - g->looked_ms >= LOOK_MS &&
      !replica_set_answers(op, set)) {
    g->looked_ms = now;
    struct error ignored;
    if (shard_registry_reload(op, g, &ignored)) set = shard_registry_find(g, shard);
  }
  if (set) return set;
  if (!shard_registry_reload(op, g, err)) return NULL;
  set = shard_registry_find(g, shard);
  if (!set) error_set(err, ERR_ShardNotFound, "Shard %s not found", shard);
  return set;
}

void shard_registry_append_status(const struct shard_registry *g, bson_t *out) {
  replica_set_append_status(g->config, out);
  for (size_t i = 0; i < g->n_shards; i++) {
    const struct replica_set *set = map_gets(g->sets, g->shards[i].name);
    if (set) replica_set_append_status(set, out);
  }
}

struct replica_set *shard_registry_at(struct shard_registry *g, const char *host, struct error *err) {
  for (size_t i = 0; i < g->n_shards; i++)
    if (!strcmp(g->shards[i].host, host)) return monitor_of(g, &g->shards[i], err);
  return monitor_of(g, &(struct shard_type){.name = host, .host = host}, err);
}

static const bson_t *copy_tags(struct arena *a, const bson_t *tags) {
  return tags ? doc_copy(a, tags) : NULL;
}

bool shard_registry_all(struct operation *op, struct shard_registry *g, bool reload, struct shard_type **out, size_t *n,
                        struct error *err) {
  if ((reload || !g->loaded) && !shard_registry_reload(op, g, err)) return false;
  *n = g->n_shards;
  *out = arena_alloc(op->arena, g->n_shards * sizeof **out);
  for (size_t i = 0; i < g->n_shards; i++) {
    struct shard_type *to = &(*out)[i];
    *to = g->shards[i];
    to->name = arena_strdup(op->arena, to->name);
    to->host = arena_strdup(op->arena, to->host);
    to->tags = copy_tags(op->arena, to->tags);
  }
  return true;
}

bool shard_registry_latest(struct operation *op, struct shard_registry *g, struct shard_type **out, size_t *n,
                           struct error *err) {
  struct error ignored = {0}; // If the config servers do not answer in time, the cached list is used.
  int64_t deadline_ms = op->deadline_ms;
  op_deadline_in(op, with_round_trips(FOLLOW_MS, CALL_TRIPS),
                 op->deadline_code ? op->deadline_code : ERR_ExceededTimeLimit);
  if (replica_set_primary(g->config)) (void)shard_registry_follow(op, g, &ignored);
  op->deadline_ms = deadline_ms;
  return shard_registry_all(op, g, false, out, n, err);
}

// Adds a set's connection string to the three parts of the map.
static void append_set(struct arena *a, const char *name, const char *connection_string, bson_t *map, bson_t *hosts,
                       bson_t *strings) {
  const char *set, **list;
  size_t n;
  bson_append_utf8(map, name, -1, connection_string, -1);
  bson_append_utf8(strings, connection_string, -1, name, -1);
  if (!replica_set_parse(a, connection_string, &set, &list, &n, NULL)) return;
  for (size_t i = 0; i < n; i++) bson_append_utf8(hosts, list[i], -1, name, -1);
}

void shard_map_append(struct arena *a, const struct shard_type *shards, size_t n, const char *config, bson_t *reply) {
  bson_t *map = arena_bson(a), *hosts = arena_bson(a), *strings = arena_bson(a);
  for (size_t i = 0; i < n; i++) append_set(a, shards[i].name, shards[i].host, map, hosts, strings);
  append_set(a, "config", config, map, hosts, strings);
  bson_append_document(reply, "map", -1, map);
  bson_append_document(reply, "hosts", -1, hosts);
  bson_append_document(reply, "connStrings", -1, strings);
}

bool shard_registry_map(struct operation *op, struct shard_registry *g, bool reload, bson_t *reply, struct error *err) {
  if ((reload || !g->loaded) && !shard_registry_reload(op, g, err)) return false;
  shard_map_append(op->arena, g->shards, g->n_shards, replica_set_string(g->config), reply);
  return true;
}
