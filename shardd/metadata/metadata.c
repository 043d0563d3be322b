// See metadata.h. The cache holds namespaces and databases by name, with their refresh state and the requests that use
// them.
#include "shardd/metadata/metadata.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/failover_time.h"
#include "shardd/background.h"
#include "shardd/metadata/metadata_secondary.h"

enum {
  IDLE_NAMESPACES = 20000, // at this number of entries, those without users or critical sections are dropped
  LOAD_ATTEMPTS = 10,      // the limit on reloads if the result is invalidated before the caller can use it
  SUCCESSOR_MS = 10000,    // how long a secondary waits for a new primary; an election takes less
};

struct metadata {
  struct shard *sh;
  struct map *namespaces; // ns -> struct ns_metadata
  struct map *databases;  // db -> struct db_metadata
  uint64_t last_seq;
  struct metadata_hooks hooks;
};

struct metadata *metadata_new(struct shard *sh, const struct metadata_hooks *hooks) {
  struct metadata *m = object_new(sizeof *m);
  m->sh = sh;
  m->hooks = *hooks;
  m->namespaces = map_new();
  m->databases = map_new();
  return m;
}

static void free_ns(void *p) {
  struct ns_metadata *n = p;
  routing_unref(n->routing);
  routing_unref(n->base);
  routing_unref(n->confirmed);
  free(n->section.owner);
  free(n->section.reason);
  free(n->ns);
  free(n);
}

static void free_db(void *p) {
  struct db_metadata *d = p;
  free(d->name);
  free(d->primary);
  free(d);
}

void metadata_free(struct metadata *m) {
  if (!m) return;
  map_free(m->namespaces, free_ns);
  map_free(m->databases, free_db);
  free(m);
}

// --- entries ---

static bool drop_if_idle(void *ctx, const void *key, size_t len, void *value) {
  struct metadata *m = ctx;
  struct ns_metadata *n = value;
  if (!n->users && !n->pins && !n->section.owner && !n->refresh.running) {
    map_remove(m->namespaces, key, len);
    free_ns(n);
  }
  return true;
}

struct ns_metadata *metadata_find_ns(struct metadata *m, const char *ns) {
  return map_gets(m->namespaces, ns);
}

struct ns_metadata *metadata_ns(struct metadata *m, const char *ns) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  if (n) return n;
  // Clients can name any number of namespaces, so idle entries are dropped to limit the memory.
  if (map_count(m->namespaces) >= IDLE_NAMESPACES) map_each(m->namespaces, drop_if_idle, m);
  n = object_new(sizeof *n);
  n->ns = string_new("%s", ns);
  map_puts(m->namespaces, ns, n);
  return n;
}

static bool drop_database_if_idle(void *ctx, const void *key, size_t len, void *value) {
  struct metadata *m = ctx;
  struct db_metadata *d = value;
  if (!d->pins && !d->refresh.running && !d->blocked) {
    map_remove(m->databases, key, len);
    free_db(d);
  }
  return true;
}

static struct db_metadata *database_entry(struct metadata *m, const char *db) {
  struct db_metadata *d = map_gets(m->databases, db);
  if (d) return d;
  if (map_count(m->databases) >= IDLE_NAMESPACES) map_each(m->databases, drop_database_if_idle, m);
  d = object_new(sizeof *d);
  d->name = string_new("%s", db);
  map_puts(m->databases, db, d);
  return d;
}

void metadata_pin(struct ns_metadata *n) {
  n->pins++;
}

void metadata_unpin(struct ns_metadata *n) {
  n->pins--;
}

// --- forgetting ---

static void set_confirmed(struct ns_metadata *n, struct routing *r) {
  struct routing *old = n->confirmed;
  n->confirmed = r ? routing_ref(r) : NULL;
  routing_unref(old);
}

static void make_unknown(struct ns_metadata *n) {
  refresh_invalidate(&n->refresh);
  routing_unref(n->routing);
  n->routing = NULL;
}

static void forget_routing(struct ns_metadata *n) {
  make_unknown(n);
  set_confirmed(n, NULL);
}

void metadata_invalidate(struct metadata *m, const char *ns) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  if (n) forget_routing(n);
}

static void forget_database(struct db_metadata *d) {
  refresh_invalidate(&d->refresh);
  d->known = d->confirmed = false;
}

struct prefix {
  struct metadata *m;
  const char *text;
  size_t len;
  bool untracked_only;
};

static bool forget_if_in_database(void *ctx, const void *key, size_t len, void *value) {
  const struct prefix *p = ctx;
  struct ns_metadata *n = value;
  if (len <= p->len || memcmp(key, p->text, p->len) != 0) return true;
  if (!p->untracked_only || (n->routing && !n->routing->tracked)) forget_routing(n);
  if (n->confirmed && !n->confirmed->tracked) set_confirmed(n, NULL);
  // The entries of dropped databases would make each later pass slower.
  if (!p->untracked_only && !n->base) (void)drop_if_idle(p->m, key, len, n);
  return true;
}

static void forget_namespaces(struct metadata *m, const char *db, bool untracked_only) {
  char *text = string_new("%s.", db);
  struct prefix p = {.m = m, .text = text, .len = strlen(text), .untracked_only = untracked_only};
  map_each(m->namespaces, forget_if_in_database, &p);
  free(text);
}

void metadata_invalidate_database(struct metadata *m, const char *db) {
  struct db_metadata *d = map_gets(m->databases, db);
  if (d) forget_database(d);
  forget_namespaces(m, db, false);
}

void metadata_change_applied(struct metadata *m, const char *ns) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  if (!n) return;
  if (!repl_is_primary(m->sh->node.repl)) forget_routing(n);
  if (!n->routing) set_confirmed(n, NULL);
}

void metadata_database_change_applied(struct metadata *m, const char *db) {
  if (!repl_is_primary(m->sh->node.repl)) metadata_invalidate_database(m, db);
  struct db_metadata *d = map_gets(m->databases, db);
  if (d && !d->known) d->confirmed = false;
}

static bool invalidate_db(void *ctx, const void *key, size_t len, void *value) {
  forget_database(value);
  return true;
}

static bool invalidate_ns(void *ctx, const void *key, size_t len, void *value) {
  forget_routing(value);
  return true;
}

void section_end(struct critical_section *s) {
  free(s->owner);
  free(s->reason);
  s->owner = s->reason = NULL;
  s->reads = false;
  s->unknown_since_ms = 0;
  event_signal(&s->changed);
}

void metadata_invalidate_everything(struct metadata *m) {
  map_each(m->namespaces, invalidate_ns, NULL);
  map_each(m->databases, invalidate_db, NULL);
}

// --- changes of role ---

static struct chunk_version shard_version(const struct metadata *m, const struct routing *r) {
  return r->tracked ? chunk_map_shard_version(r->chunks, m->sh->name) : chunk_version_unsharded();
}

static bool reset_ns(void *ctx, const void *key, size_t len, void *value) {
  struct ns_metadata *n = value;
  make_unknown(n);
  if (n->section.owner) set_confirmed(n, NULL); // the change may have been committed (rule V8)
  routing_unref(n->base);
  n->base = NULL;
  // Fail the running multi-document writes, because another primary may move their ranges away and back.
  for (struct access *u = n->users; u; u = u->next)
    if (u->many_since_ms) u->ended = ERR_InterruptedDueToReplStateChange;
  section_end(&n->section);
  return true;
}

static bool reset_db(void *ctx, const void *key, size_t len, void *value) {
  struct db_metadata *d = value;
  refresh_invalidate(&d->refresh);
  if (d->blocked) d->confirmed = false;
  d->known = d->blocked = false;
  event_signal(&d->unblocked);
  return true;
}

static void reset_all(struct metadata *m) {
  map_each(m->namespaces, reset_ns, NULL);
  map_each(m->databases, reset_db, NULL);
}

void metadata_forget_all(struct metadata *m) {
  reset_all(m);
  metadata_invalidate_everything(m);
}

void metadata_step_up(struct metadata *m) {
  reset_all(m);
}

static bool restore_ns(void *ctx, const void *key, size_t len, void *value) {
  struct metadata *m = ctx;
  struct ns_metadata *n = value;
  if (!n->confirmed) return true;
  n->routing = routing_ref(n->confirmed);
  n->version = shard_version(m, n->routing);
  n->seq = ++m->last_seq;
  return true;
}

static bool restore_db(void *ctx, const void *key, size_t len, void *value) {
  struct db_metadata *d = value;
  d->known = d->confirmed;
  return true;
}

void metadata_step_down(struct metadata *m) {
  reset_all(m);
  map_each(m->namespaces, restore_ns, m);
  map_each(m->databases, restore_db, NULL);
}

// --- confirming a primary's metadata ---

struct confirmation {
  struct metadata *m;
  uint64_t seq; // the `seq` of the entry to confirm
  char name[];  // a namespace or a database
};

// If the barrier succeeds, no other member was primary when the entry was loaded.
static void confirm(struct operation *op, void *confirmation) {
  struct confirmation *c = confirmation;
  struct error err = {0};
  if (repl_barrier(op, c->m->sh->node.repl, &err)) {
    struct ns_metadata *n = metadata_find_ns(c->m, c->name);
    struct db_metadata *d = map_gets(c->m->databases, c->name);
    if (n && n->routing && n->seq == c->seq) set_confirmed(n, n->routing);
    if (d && d->known && d->seq == c->seq) d->confirmed = true;
  }
  free(c);
}

// Runs in the background, so that a refresh does not wait for a majority.
static void confirm_soon(struct metadata *m, const char *name, uint64_t seq) {
  size_t size = strlen(name) + 1;
  struct confirmation *c = object_new(sizeof *c + size);
  c->m = m;
  c->seq = seq;
  memcpy(c->name, name, size);
  background_start(m->sh, "confirmMetadata", confirm, c);
}

// Confirms the table that was just installed. An equal shard version proves that this shard has the same ranges in it
// as in the confirmed table.
static void confirm_table(struct metadata *m, struct ns_metadata *n) {
  bool proved = !repl_in_office(m->sh->node.repl);
  if (!proved && n->confirmed) {
    struct chunk_version before = shard_version(m, n->confirmed);
    proved = chunk_version_compatible(&before, &n->version);
  }
  set_confirmed(n, proved ? n->routing : NULL);
  if (!proved) confirm_soon(m, n->ns, n->seq);
}

// --- a namespace's refresh ---

static const char *version_or_unsharded(struct arena *a, const struct routing *r) {
  if (!r || !r->tracked) return "UNSHARDED";
  struct chunk_version v = chunk_map_version(r->chunks);
  return chunk_version_text(a, &v);
}

[[nodiscard]] static bool load_from_config(struct operation *op, struct metadata *m, struct ns_metadata *n,
                                           struct routing **out, struct error *err) {
  struct shard *sh = m->sh;
  if (!m->hooks.settle_collection(op, sh, n->ns, err)) return false;
  struct routing *known = n->base ? routing_ref(n->base) : NULL;
  bool incremental = false, was_incremental = known != NULL;
  int64_t begun = clock_mono_us();
  int64_t *active = was_incremental ? &sh->counters.active_incremental_refreshes : &sh->counters.active_full_refreshes;
  ++*active;
  bool ok = catalog_load_routing(op, sh->config, n->ns, known, out, &incremental, err);
  --*active;
  int64_t us = clock_mono_us() - begun;
  sh->counters.refresh_wait_us += us;
  if (!ok) {
    sh->counters.failed_refreshes++;
    log_warn("SH_REFR", "Refresh of a collection failed", "namespace:s error:e", n->ns, err);
  } else {
    ++*(incremental ? &sh->counters.incremental_refreshes : &sh->counters.full_refreshes);
    log_info("SH_REFR", "Refreshed cached collection", "namespace:s lookupSinceVersion:s newVersion:s durationMillis:l",
             n->ns, version_or_unsharded(op->arena, known), version_or_unsharded(op->arena, *out), us / 1000);
  }
  routing_unref(known);
  return ok;
}

// Takes over the caller's reference.
static void install(struct metadata *m, struct ns_metadata *n, struct routing *r) {
  if (n->routing && n->routing->tracked && r->tracked) {
    struct chunk_version v = chunk_map_version(r->chunks), old = chunk_map_version(n->routing->chunks);
    // Invariant: an older version never replaces a newer one.
    if (chunk_version_same_generation(&old, &v) && chunk_version_compare(&v, &old) <= 0) {
      routing_unref(r);
      return;
    }
  }
  routing_unref(n->routing);
  routing_unref(n->base);
  n->routing = r;
  n->base = r->tracked ? routing_ref(r) : NULL;
  n->version = shard_version(m, r);
  n->seq = ++m->last_seq;
  confirm_table(m, n);
}

// Loads the routing table. A primary reads it from the config server, and any other member from its primary. The member
// can become primary during the wait.
[[nodiscard]] static bool load_routing(struct operation *op, struct metadata *m, struct ns_metadata *n,
                                       struct routing **out, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + SUCCESSOR_MS + failover_time_ms;
  while (!repl_is_primary(m->sh->node.repl)) {
    if (secondary_load_routing(op, m->sh, n->ns, out, err)) return true;
    if (!secondary_has_successor(op, until, err)) return false;
  }
  return load_from_config(op, m, n, out, err);
}

// Names the wait of a refresh, both for the operation that loads the metadata and for those that share its result.
#define WAITING_FOR_REFRESH(op, m, name)                                                                               \
  WAITING(op, refresh, "a refresh of the routing metadata", .on = (name),                                              \
          .detail = repl_is_primary((m)->sh->node.repl) ? NULL : REFRESH_FROM_PRIMARY)

[[nodiscard]] static bool refresh_ns(struct operation *op, struct metadata *m, struct ns_metadata *n, uint64_t ticket,
                                     struct error *err) {
  WAITING_FOR_REFRESH(op, m, n->ns);
  for (;;) {
    bool lead;
    if (!refresh_join(op, &n->refresh, ticket, &lead, err)) return false;
    if (!lead) return true;
    struct routing *r = NULL;
    bool ok = load_routing(op, m, n, &r, err);
    if (refresh_end(&n->refresh, ok)) {
      install(m, n, r);
      if (repl_is_primary(m->sh->node.repl)) m->hooks.refreshed(m->sh, n->ns);
    } else {
      routing_unref(r);
    }
    if (ok) continue;
    refresh_share_failure(op, &n->refresh, err);
    return false;
  }
}

bool metadata_refresh(struct operation *op, struct metadata *m, const char *ns, struct error *err) {
  if (!shard_require_identity(m->sh, err)) return false;
  struct ns_metadata *n = metadata_ns(m, ns);
  uint64_t ticket = refresh_ask(&n->refresh);
  metadata_pin(n);
  bool ok = refresh_ns(op, m, n, ticket, err);
  metadata_unpin(n);
  return ok;
}

void metadata_renew(struct operation *op, struct metadata *m, const char *ns, const char *after) {
  struct error err = {0};
  if (metadata_refresh(op, m, ns, &err)) return;
  metadata_invalidate(m, ns);
  log_warn("SHARDING", "Metadata could not be refreshed", "namespace:s after:s error:e", ns, after, &err);
}

bool metadata_advance(struct metadata *m, const char *ns, const struct routing *from, struct routing *next) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  bool current = n && n->routing == from; // false if it was invalidated or refreshed meanwhile
  if (current)
    install(m, n, next);
  else
    routing_unref(next);
  return current;
}

bool metadata_load(struct operation *op, struct metadata *m, const char *ns, struct routing **out, struct error *err) {
  for (int i = 0; i < LOAD_ATTEMPTS; i++) {
    if (!metadata_refresh(op, m, ns, err)) return false;
    struct ns_metadata *n = metadata_find_ns(m, ns);
    if (n && n->routing) {
      *out = routing_ref(n->routing);
      return true;
    }
  }
  return error_set(err, ERR_ConflictingOperationInProgress, "The placement of %s changed %d times while it was read",
                   ns, LOAD_ATTEMPTS);
}

// --- a database's refresh ---

[[nodiscard]] static bool read_database(struct operation *op, struct shard *sh, const char *name,
                                        struct database_type *out, bool *exists, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + SUCCESSOR_MS + failover_time_ms;
  while (!repl_is_primary(sh->node.repl)) {
    if (secondary_load_database(op, sh, name, out, exists, err)) return true;
    if (!secondary_has_successor(op, until, err)) return false;
  }
  return sh->metadata->hooks.settle_database(op, sh, name, err) &&
         catalog_load_database(op, sh->config, name, out, exists, err);
}

[[nodiscard]] static bool load_database(struct operation *op, struct metadata *m, struct db_metadata *d,
                                        struct error *err) {
  struct database_type t = {0};
  bool exists = false, ok = read_database(op, m->sh, d->name, &t, &exists, err);
  if (!ok) refresh_share_failure(op, &d->refresh, err);
  if (!refresh_end(&d->refresh, ok)) return ok;
  // Invariant: the fact that a collection is untracked holds for only one version of its database. The collection may
  // have been sharded under another primary shard, and only that shard was notified.
  bool same = exists && database_version_equal(&d->version, &t.version);
  if (!same) forget_namespaces(m, d->name, true);
  free(d->primary);
  d->primary = exists ? string_new("%s", t.primary) : NULL;
  d->version = exists ? t.version : (struct database_version){0};
  d->exists = exists;
  d->known = true;
  d->seq = ++m->last_seq;
  d->confirmed = !repl_in_office(m->sh->node.repl) || (d->confirmed && same);
  if (!d->confirmed && exists) confirm_soon(m, d->name, d->seq);
  return true;
}

bool metadata_refresh_database(struct operation *op, struct metadata *m, const char *db, struct error *err) {
  if (!shard_require_identity(m->sh, err)) return false;
  struct db_metadata *d = database_entry(m, db);
  uint64_t ticket = refresh_ask(&d->refresh);
  d->pins++;
  bool ok = true;
  WAITING_FOR_REFRESH(op, m, db);
  for (bool lead = true; ok && lead;) {
    ok = refresh_join(op, &d->refresh, ticket, &lead, err);
    if (ok && lead) ok = load_database(op, m, d, err);
  }
  d->pins--;
  return ok;
}

bool metadata_load_database(struct operation *op, struct metadata *m, const char *db, struct database_type *out,
                            bool *exists, struct error *err) {
  for (int i = 0; i < LOAD_ATTEMPTS; i++) {
    if (!metadata_refresh_database(op, m, db, err)) return false;
    const struct db_metadata *d = metadata_database(m, db);
    if (!d) continue; // it was invalidated again before this fiber resumed
    *exists = d->exists;
    if (d->exists)
      *out = (struct database_type){
          .name = arena_strdup(op->arena, db), .primary = arena_strdup(op->arena, d->primary), .version = d->version};
    return true;
  }
  return error_set(err, ERR_ConflictingOperationInProgress,
                   "The metadata of database %s changed %d times while it was being read", db, LOAD_ATTEMPTS);
}

const struct db_metadata *metadata_database(struct metadata *m, const char *db) {
  struct db_metadata *d = map_gets(m->databases, db);
  return d && d->known ? d : NULL;
}

void metadata_block_database(struct metadata *m, const char *db, bool block) {
  struct db_metadata *d = database_entry(m, db);
  d->blocked = block;
  event_signal(&d->unblocked);
}

bool metadata_database_blocked(const struct metadata *m, const char *db) {
  const struct db_metadata *d = map_gets(m->databases, db);
  return d && d->blocked;
}

bool metadata_wait_database(struct operation *op, struct metadata *m, const char *db, struct error *err) {
  struct db_metadata *d = map_gets(m->databases, db);
  if (!d || !d->blocked) return true;
  bool ok = true;
  d->pins++;
  WAITING(op, criticalSection, "the end of the critical section of database {on}", .on = db);
  while (ok && d->blocked) ok = event_wait(op, &d->unblocked, err);
  d->pins--;
  return ok;
}

// --- users ---

struct owner_search {
  const char *shard;
  struct key max; // exclusive
  bool found;
};

static bool is_owner(void *ctx, const struct chunk *c) {
  struct owner_search *s = ctx;
  if (key_compare(c->min, s->max) >= 0) return false; // chunk_map_each() takes its upper bound as inclusive
  s->found = !strcmp(c->shard, s->shard);
  return !s->found;
}

bool range_has_owner(const struct chunk_map *chunks, const char *shard, struct shard_point min, struct key max) {
  struct owner_search s = {.shard = shard, .max = max};
  chunk_map_each(chunks, min, (struct shard_point){max}, is_owner, &s);
  return s.found;
}

bool metadata_user_owns_part(const struct access *u, struct key min, struct key max) {
  if (!u->owner_map) return true; // the collection was untracked, so this shard owned all of it
  return range_has_owner(u->owner_map, u->shard, (struct shard_point){min}, max);
}

bool metadata_has_older_users(struct metadata *m, const char *ns, struct key min, struct key max) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  for (const struct access *u = n ? n->users : NULL; u; u = u->next)
    if (metadata_user_owns_part(u, min, max)) return true;
  return false;
}

void metadata_end_older_users(struct metadata *m, const char *ns, struct key min, struct key max) {
  struct ns_metadata *n = metadata_find_ns(m, ns);
  for (struct access *u = n ? n->users : NULL; u; u = u->next)
    if (!u->of_snapshot && metadata_user_owns_part(u, min, max)) u->ended = ERR_QueryPlanKilled;
}

struct each {
  bool (*fn)(void *ctx, struct ns_metadata *n);
  void *ctx;
};

static bool each_ns(void *ctx, const void *key, size_t len, void *value) {
  const struct each *e = ctx;
  return e->fn(e->ctx, value);
}

void metadata_each(struct metadata *m, bool (*fn)(void *ctx, struct ns_metadata *n), void *ctx) {
  struct each e = {.fn = fn, .ctx = ctx};
  map_each(m->namespaces, each_ns, &e);
}

size_t metadata_count(const struct metadata *m, size_t *databases) {
  if (databases) *databases = map_count(m->databases);
  return map_count(m->namespaces);
}
