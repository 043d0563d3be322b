// The router's cache of primary shards and routing tables. routing_cache.h explains when an entry is refreshed.
//
// A fiber that waits for an entry's refresh holds a pointer to it, so only an entry without users is removed. That
// happens if its collection or database was dropped, or if there are too many entries.
#include "mongos/routing/routing_cache.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/realistic.h"
#include "common/service/requests/command.h"
#include "mongos/routing/shard_call.h"

// Limits the entries of each kind, because a client may name any number of namespaces that do not exist.
enum { CACHE_MAX_ENTRIES = 50000 };
// The cache looks for dropped databases when it has this many entries more than twice the existing databases.
enum { CACHE_SPARE_DATABASES = 64 };
// A database's refresh is repeated at most this often if its entry is invalidated while it runs. The last result is then used.
enum { CACHE_REFRESH_TRIES = 10 };
// A request waits this long for another one that creates its database. It then tries itself.
enum { CREATION_WAIT_MS = 100 };

// Serializes the refreshes of one entry.
struct refreshes {
  struct mutex mutex;
  uint64_t begun;  // counts the refreshes
  uint64_t failed; // the number of the last refresh that reached no config server
};

struct collection_entry {
  struct routing *routing; // NULL = never loaded or forgotten
  bool invalidated;        // the next use must refresh the entry
  uint64_t invalidations;  // lets a refresh notice an invalidation that happened while it ran
  uint64_t unversioned;    // counts the invalidations without a wanted version
  bool has_wanted;
  struct chunk_version wanted; // the highest version that a shard has reported since the last refresh
  uint64_t ignored_placement;  // a table with this placement time or an earlier one is loaded with the time 0
  struct refreshes refreshes;
  size_t users; // the fibers that keep this struct across a yield
};

struct database_entry {
  bool known, invalidated;
  uint64_t invalidations;
  char *primary;
  struct database_version version;
  struct refreshes refreshes;
  uint64_t absent;      // the number of the last refresh that did not find the database
  size_t creators;      // fibers that are creating it
  struct event created; // one of them has finished
  size_t users;
};

struct routing_cache {
  struct loop *loop;
  struct replica_set *config;
  struct shard_registry *shards; // reloaded after each refresh; may be NULL
  struct map *collections, *databases;
  size_t existing_databases; // as of the last search for dropped ones
  int64_t stale_config_errors, wait_us, full_started, incremental_started, failed;
  int64_t full_active, incremental_active;
  struct error unreachable; // the error of the last refresh that reached no config server
};

struct routing_cache *routing_cache_new(struct loop *l, struct replica_set *config) {
  struct routing_cache *c = object_new(sizeof *c);
  c->loop = l;
  c->config = config;
  c->collections = map_new();
  c->databases = map_new();
  return c;
}

void routing_cache_follow(struct routing_cache *c, struct shard_registry *shards) {
  c->shards = shards;
}

static void collection_entry_free(void *value) {
  struct collection_entry *e = value;
  if (e->routing != NULL) routing_unref(e->routing);
  free(e);
}

static void database_entry_free(void *value) {
  struct database_entry *e = value;
  free(e->primary);
  free(e);
}

void routing_cache_free(struct routing_cache *c) {
  if (c == NULL) return;
  map_free(c->collections, collection_entry_free);
  map_free(c->databases, database_entry_free);
  free(c);
}

// A pass that removes the unused entries of one map.
struct sweep {
  struct map *map;
  bool collections;
  const struct map *kept; // the databases whose entries stay; NULL = none
};

static bool sweep_one(void *ctx, const void *key, size_t len, void *value) {
  struct sweep *s = ctx;
  size_t users = s->collections ? ((struct collection_entry *)value)->users : ((struct database_entry *)value)->users;
  const char *dot = memchr(key, '.', len);
  size_t database_len = dot ? (size_t)(dot - (const char *)key) : len;
  if (users > 0 || (s->kept && map_get(s->kept, key, database_len))) return true;
  map_remove(s->map, key, len);
  if (s->collections) {
    collection_entry_free(value);
  } else {
    database_entry_free(value);
  }
  return true;
}

// Returns the entry with this name, and creates an empty one if there is none.
static void *entry_of(struct map *m, bool collections, const char *name) {
  void *e = map_gets(m, name);
  if (e != NULL) return e;
  if (map_count(m) >= CACHE_MAX_ENTRIES) {
    struct sweep s = {.map = m, .collections = collections};
    map_each(m, sweep_one, &s);
  }
  e = object_new(collections ? sizeof(struct collection_entry) : sizeof(struct database_entry));
  map_puts(m, name, e);
  return e;
}

// --- one refresh at a time ---

// Returns the number of the first refresh whose failure applies to a request that arrives now. With realisticFailures,
// this includes the running refresh, as on MongoDB.
static uint64_t first_shared_refresh(const struct refreshes *x) {
  return realistic_failures && x->mutex.held && x->begun > 0 ? x->begun : x->begun + 1;
}

// Starts a refresh. The caller holds the mutex. Fails if the refresh `first_shared` or a later one has reached no config
// server. Otherwise each queued request would wait for a timeout of its own.
[[nodiscard]] static bool begin_refresh(struct routing_cache *c, struct refreshes *x, uint64_t first_shared,
                                        struct error *err) {
  if (x->failed >= first_shared) {
    *err = c->unreachable;
    return false;
  }
  x->begun++;
  return true;
}

static void note_failure(struct routing_cache *c, struct refreshes *x, const struct error *err) {
  if (!call_error_is_absence(err)) return;
  x->failed = x->begun;
  c->unreachable = *err;
  c->unreachable.extra = NULL; // it points into the operation's arena
}

// --- collections ---

static const char *version_text(struct arena *a, const struct routing *r) {
  if (r == NULL) return "NONE";
  if (!r->tracked) return "UNSHARDED";
  struct chunk_version v = chunk_map_version(r->chunks);
  return chunk_version_text(a, &v);
}

static void log_refresh(struct operation *op, const char *ns, const struct routing *before, const struct routing *now,
                        int64_t started_us) {
  int64_t ms = (clock_mono_us() - started_us) / 1000;
  const char *since = version_text(op->arena, before), *text = version_text(op->arena, now);
  if (!now->tracked && (before == NULL || !before->tracked)) {
    log_debug("SHARDING", "Collection is not tracked", "namespace:s durationMillis:l", ns, ms);
    return;
  }
  log_info("SHARDING", "Refreshed cached collection",
           "namespace:s lookupSinceVersion:s newVersion:s timeInStore:s durationMillis:l", ns, since, text, text, ms);
}

// Returns true if the loaded table is current. The counters are those from the start of the refresh. If the entry was
// invalidated since, the table must contain the versions that the shards have reported.
static bool is_current(const struct collection_entry *e, const struct routing *now, uint64_t invalidations,
                       uint64_t unversioned) {
  if (e->invalidations == invalidations) return true;
  if (e->unversioned != unversioned || !e->has_wanted || !now->tracked) return false;
  struct chunk_version has = chunk_map_version(now->chunks);
  return chunk_version_same_generation(&has, &e->wanted) && chunk_version_compare(&has, &e->wanted) >= 0;
}

[[nodiscard]] static bool reload_shards(struct operation *op, struct routing_cache *c, struct error *err) {
  return !c->shards || shard_registry_follow(op, c->shards, err);
}

// Reads the table from the config servers once. The caller holds the entry's mutex.
[[nodiscard]] static bool refresh_once(struct operation *op, struct routing_cache *c, const char *ns,
                                       struct collection_entry *e, struct error *err) {
  int64_t started = clock_mono_us();
  uint64_t invalidations = e->invalidations, unversioned = e->unversioned;
  struct routing *before = e->routing != NULL ? routing_ref(e->routing) : NULL, *now = NULL;
  bool expect_incremental = before != NULL && before->tracked, incremental = false;
  int64_t *active = expect_incremental ? &c->incremental_active : &c->full_active;
  if (expect_incremental) {
    c->incremental_started++;
  } else {
    c->full_started++;
  }
  ++*active;
  // An untracked collection is on the primary shard, and loading its database has updated the list of shards.
  bool ok = catalog_load_routing(op, c->config, ns, before, &now, &incremental, err) &&
            (!now->tracked || reload_shards(op, c, err));
  --*active;
  if (ok) {
    log_refresh(op, ns, before, now, started);
    if (e->routing != NULL) routing_unref(e->routing);
    e->routing = now;
    if (now->placed_at <= e->ignored_placement) now->placed_at = 0;
    if (is_current(e, now, invalidations, unversioned)) e->invalidated = e->has_wanted = false;
  } else {
    routing_unref(now);
    c->failed++;
    note_failure(c, &e->refreshes, err);
    log_info("SHARDING", "Error refreshing cached collection", "namespace:s durationMillis:l error:e", ns,
             (clock_mono_us() - started) / 1000, err);
  }
  if (before != NULL) routing_unref(before);
  return ok;
}

// Adds the awaited refresh to the message of a timeout. Returns false.
[[nodiscard]] static bool explain_timeout(const char *name, struct error *err) {
  if (err->code != ERR_MaxTimeMSExpired) return false;
  return error_prefix(err, "Could not refresh the routing table of %s", name);
}

// Refreshes the entry until it is valid. Concurrent requests wait for the mutex, and then use the first one's result.
[[nodiscard]] static bool refresh(struct operation *op, struct routing_cache *c, const char *ns,
                                  struct collection_entry *e, struct error *err) {
  int64_t started = clock_mono_us();
  uint64_t first_shared = first_shared_refresh(&e->refreshes);
  bool ok = true;
  WAITING(op, refresh, "the config servers", .on = ns);
  while (ok && (e->routing == NULL || e->invalidated)) {
    if (!mutex_lock(op, &e->refreshes.mutex, err)) return explain_timeout(ns, err);
    if (e->routing == NULL || e->invalidated)
      ok = begin_refresh(c, &e->refreshes, first_shared, err) && refresh_once(op, c, ns, e, err);
    mutex_unlock(&e->refreshes.mutex);
  }
  c->wait_us += clock_mono_us() - started;
  return ok || explain_timeout(ns, err);
}

bool routing_cache_get(struct operation *op, struct routing_cache *c, const char *ns, struct routing **out,
                       struct error *err) {
  struct collection_entry *e = entry_of(c->collections, true, ns);
  if (e->routing != NULL && !e->invalidated) {
    *out = routing_ref(e->routing);
    return true;
  }
  e->users++;
  bool ok = refresh(op, c, ns, e, err);
  e->users--;
  if (ok) *out = routing_ref(e->routing);
  return ok;
}

void routing_cache_ignore_placement(struct routing_cache *c, const char *ns) {
  struct collection_entry *e = map_gets(c->collections, ns);
  if (e == NULL || e->routing == NULL || e->routing->placed_at == 0) return;
  e->ignored_placement = e->routing->placed_at;
  e->routing->placed_at = 0;
}

struct routing *routing_cache_peek(struct routing_cache *c, const char *ns) {
  struct collection_entry *e = map_gets(c->collections, ns);
  return e != NULL ? e->routing : NULL;
}

bool routing_cache_is_invalidated(const struct routing_cache *c, const char *ns) {
  const struct collection_entry *e = map_gets(c->collections, ns);
  return e != NULL && e->invalidated;
}

static void raise_wanted(struct collection_entry *e, const struct chunk_version *wanted) {
  bool newer = !e->has_wanted || !chunk_version_same_generation(wanted, &e->wanted) ||
               chunk_version_compare(wanted, &e->wanted) > 0;
  if (newer) e->wanted = *wanted;
  e->has_wanted = true;
}

void routing_cache_invalidate(struct routing_cache *c, const char *ns, const struct routing *seen,
                              const struct chunk_version *wanted) {
  struct collection_entry *e = map_gets(c->collections, ns);
  if (e == NULL || (seen != NULL && e->routing != seen)) return;
  e->invalidated = true;
  e->invalidations++;
  bool comparable = wanted != NULL && !chunk_version_is_unsharded(wanted) && !chunk_version_is_ignored(wanted);
  if (comparable) {
    raise_wanted(e, wanted);
  } else {
    e->unversioned++;
  }
}

// --- databases ---

// Another router may have dropped a database, so the config servers are asked which ones exist. The entries of the
// others stay, because they keep the router working while the config servers are down.
static void remove_dropped_databases(struct operation *op, struct routing_cache *c) {
  const bson_t **docs;
  size_t n;
  struct error ignored = {0};
  if (map_count(c->databases) < 2 * c->existing_databases + CACHE_SPARE_DATABASES) return;
  c->existing_databases = map_count(c->databases); // keeps other fibers from searching too
  if (!catalog_find(op, c->config, "databases", arena_bson(op->arena), NULL, 0, &docs, &n, &ignored)) return;
  struct map *existing = map_new();
  (void)map_puts(existing, "admin", existing);
  (void)map_puts(existing, "config", existing);
  for (size_t i = 0; i < n; i++) (void)map_puts(existing, doc_str(docs[i], "_id", ""), existing);
  map_each(c->databases, sweep_one, &(struct sweep){.map = c->databases, .kept = existing});
  map_each(c->collections, sweep_one, &(struct sweep){.map = c->collections, .collections = true, .kept = existing});
  map_free(existing, NULL);
  c->existing_databases = n;
}

[[nodiscard]] static bool database_refresh(struct operation *op, struct routing_cache *c, const char *db,
                                           struct database_entry *e, bool *exists, struct error *err) {
  uint64_t invalidations = e->invalidations;
  struct database_type found;
  if (!catalog_load_database(op, c->config, db, &found, exists, err) || (*exists && !reload_shards(op, c, err))) {
    note_failure(c, &e->refreshes, err);
    return false;
  }
  free(e->primary);
  e->primary = NULL;
  e->known = *exists;
  if (!*exists) e->absent = e->refreshes.begun;
  if (*exists) {
    e->primary = string_new("%s", found.primary);
    e->version = found.version;
    if (e->invalidations == invalidations) e->invalidated = false;
  }
  remove_dropped_databases(op, c);
  return true;
}

bool routing_cache_database(struct operation *op, struct routing_cache *c, const char *db, struct database_type *out,
                            bool *exists, struct error *err) {
  struct database_entry *e = entry_of(c->databases, false, db);
  uint64_t arrival = e->refreshes.begun, first_shared = first_shared_refresh(&e->refreshes);
  *exists = true;
  bool ok = true;
  e->users++;
  WAITING(op, refresh, "the config servers", .on = db);
  for (int tries = 0; ok && *exists && (!e->known || e->invalidated) && tries < CACHE_REFRESH_TRIES; tries++) {
    ok = mutex_lock(op, &e->refreshes.mutex, err);
    if (!ok) break;
    if (!e->known && e->absent > arrival)
      *exists = false; // that refresh began after this request, so another one would be no more current
    else if (!e->known || e->invalidated)
      ok = begin_refresh(c, &e->refreshes, first_shared, err) && database_refresh(op, c, db, e, exists, err);
    mutex_unlock(&e->refreshes.mutex);
  }
  e->users--;
  if (!ok) return explain_timeout(db, err);
  if (!*exists) return true;
  if (!e->known) {
    *exists = false; // dropped while this fiber waited
    return true;
  }
  *out = (struct database_type){
      .name = arena_strdup(op->arena, db), .primary = arena_strdup(op->arena, e->primary), .version = e->version};
  return true;
}

bool routing_cache_create_database(struct operation *op, struct routing_cache *c, const char *db,
                                   bool (*create)(struct operation *op, void *ctx, const char *db, struct error *err),
                                   void *ctx, struct database_type *out, bool *exists, struct error *err) {
  struct database_entry *e = entry_of(c->databases, false, db);
  bool timed_out = false;
  e->users++;
  WAITING(op, refresh, "the creation of database {on}", .on = db);
  bool ok = !e->creators || event_wait_for(op, &e->created, CREATION_WAIT_MS, &timed_out, err) || timed_out;
  bool creates = ok && (!e->known || e->invalidated);
  if (creates) {
    e->creators++;
    ok = create(op, ctx, db, err);
    routing_cache_invalidate_database(c, db, NULL);
  }
  ok = ok && routing_cache_database(op, c, db, out, exists, err);
  if (creates) {
    e->creators--;
    event_signal(&e->created);
  }
  e->users--;
  return ok;
}

void routing_cache_invalidate_database(struct routing_cache *c, const char *db, const struct database_version *seen) {
  struct database_entry *e = map_gets(c->databases, db);
  if (e == NULL || (seen != NULL && e->known && !database_version_equal(seen, &e->version))) return;
  e->invalidated = true;
  e->invalidations++;
}

void routing_cache_preload(struct operation *op, struct routing_cache *c) {
  const bson_t **rows;
  size_t n;
  struct error ignored = {0};
  if (!catalog_find(op, c->config, "collections", arena_bson(op->arena), NULL, 0, &rows, &n, &ignored)) return;
  for (size_t i = 0; i < n; i++) {
    const char *ns = doc_str(rows[i], "_id", ""), *name = namespace_database(op->arena, ns);
    struct database_type db;
    struct routing *table;
    bool exists;
    if (!routing_cache_database(op, c, name, &db, &exists, &ignored)) return;
    if (!exists) continue;
    if (!routing_cache_get(op, c, ns, &table, &ignored)) return;
    routing_unref(table);
  }
}

// --- forgetting ---

static void collection_forget(struct collection_entry *e) {
  if (e->routing != NULL) routing_unref(e->routing);
  e->routing = NULL;
  e->invalidated = true;
  e->invalidations++;
  e->unversioned++;
}

void routing_cache_forget(struct routing_cache *c, const char *ns) {
  struct collection_entry *e = map_gets(c->collections, ns);
  if (e == NULL) return;
  if (e->users > 0)
    collection_forget(e);
  else
    collection_entry_free(map_removes(c->collections, ns));
}

static bool is_in_database(const char *ns, size_t len, const char *db) {
  size_t n = strlen(db);
  return len > n && memcmp(ns, db, n) == 0 && ns[n] == '.';
}

static bool forget_in_database(void *db, const void *key, size_t len, void *value) {
  if (is_in_database(key, len, db)) collection_forget(value);
  return true;
}

static bool forget_unless_untracked(void *db, const void *key, size_t len, void *value) {
  const struct collection_entry *e = value;
  bool untracked = e->routing != NULL && !e->routing->tracked && !e->invalidated;
  return untracked || forget_in_database(db, key, len, value);
}

void routing_cache_drop_database(struct routing_cache *c, const char *db) {
  map_each(c->collections, forget_unless_untracked, (void *)db);
  routing_cache_invalidate_database(c, db, NULL);
}

void routing_cache_forget_database(struct routing_cache *c, const char *db) {
  map_each(c->collections, forget_in_database, (void *)db);
  routing_cache_invalidate_database(c, db, NULL);
}

static bool forget_collection(void *ctx, const void *key, size_t len, void *value) {
  collection_forget(value);
  return true;
}

static bool forget_database(void *ctx, const void *key, size_t len, void *value) {
  struct database_entry *e = value;
  e->invalidated = true;
  e->invalidations++;
  return true;
}

void routing_cache_forget_all(struct routing_cache *c) {
  map_each(c->collections, forget_collection, NULL);
  map_each(c->databases, forget_database, NULL);
}

// --- counters ---

void routing_cache_count_stale(struct routing_cache *c) {
  c->stale_config_errors++;
}

static bool count_loaded(void *ctx, const void *key, size_t len, void *value) {
  const struct collection_entry *e = value;
  if (e->routing != NULL && e->routing->tracked) ++*(int64_t *)ctx;
  return true;
}

static bool count_known(void *ctx, const void *key, size_t len, void *value) {
  const struct database_entry *e = value;
  if (e->known) ++*(int64_t *)ctx;
  return true;
}

void routing_cache_status(const struct routing_cache *c, bson_t *out) {
  int64_t collections = 0, databases = 0;
  map_each(c->collections, count_loaded, &collections);
  map_each(c->databases, count_known, &databases);
  bson_append_int64(out, "numDatabaseEntries", -1, databases);
  bson_append_int64(out, "numCollectionEntries", -1, collections);
  bson_append_int64(out, "numIndexEntries", -1, 0);
  bson_append_int64(out, "countStaleConfigErrors", -1, c->stale_config_errors);
  bson_append_int64(out, "totalRefreshWaitTimeMicros", -1, c->wait_us);
  bson_append_int64(out, "numActiveIncrementalRefreshes", -1, c->incremental_active);
  bson_append_int64(out, "countIncrementalRefreshesStarted", -1, c->incremental_started);
  bson_append_int64(out, "numActiveFullRefreshes", -1, c->full_active);
  bson_append_int64(out, "countFullRefreshesStarted", -1, c->full_started);
  bson_append_int64(out, "countFailedRefreshes", -1, c->failed);
}
