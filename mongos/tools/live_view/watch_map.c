// Where the ranges are, in truth and as this router believes, and what changes: from the config servers, four times a
// second.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/observer/incident_text.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/stale_log.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/tools/live_view/key_json.h"

enum {
  STEP_MS = 2000,
  MOST_ROWS = 20000, // beyond it a map is told as a sample of
  SLICES = 4096,
  CHANGES = 60,         // of config.changelog that are looked at; more come in no quarter of a second
  FIRST_CHANGES = 12,   // A recording begins with this many rows of any age,
  RECENT_CHANGES = 400, // and with up to this many of the last ten minutes.
  RECENT_MS = 10 * 60 * 1000,
  SLOW_TICKS = 4,     // what need not be known as soon is asked every so many rounds
  SAMPLED_TICKS = 20, // a sampled map is told whole after each change
  SMALL_MAP = 300,    // a map with at most this many chunks is read in full every SLOW_TICKS rounds
  MOST_COLLECTIONS = 200,
  DEFAULT_CHUNK_MIB = 128,
};

struct watched_map {
  char *ns;
  struct routing *truth, *router; // as told last; NULL: not yet
  bool invalidated;               // the router will refresh its table before the next request
  uint64_t keyframe;
};

struct map_watch {
  struct view *view;
  struct watched_map maps[VIEW_CHOICES]; // in the slots of view->collections
  char *last_change;                     // the newest row's _id
  uint64_t keyframe;                     // of the rest
  int64_t stopped_ms;                    // the last time at which the balancer was known to be stopped, or 0
  struct buf collections, balancer;      // as told last
  int64_t chunk_mib;                     // the cluster's chunk size
  bool answers;                          // the config servers do
};

struct map_watch *map_watch_new(struct view *v) {
  struct map_watch *m = object_new(sizeof *m);
  m->view = v;
  return m;
}

static void forget(struct watched_map *m) {
  if (m->truth) routing_unref(m->truth);
  if (m->router) routing_unref(m->router);
  free(m->ns);
  *m = (struct watched_map){0};
}

void map_watch_free(struct map_watch *m) {
  for (size_t i = 0; i < VIEW_CHOICES; i++) forget(&m->maps[i]);
  free(m->last_change);
  buf_free(&m->collections);
  buf_free(&m->balancer);
  free(m);
}

void map_watch_renew(struct map_watch *m) {
  free(m->last_change);
  m->last_change = NULL;
}

struct routing *map_watch_truth(const struct view *v, const char *ns) {
  for (size_t i = 0; i < VIEW_CHOICES; i++)
    if (v->maps->maps[i].ns && !strcmp(v->maps->maps[i].ns, ns)) return v->maps->maps[i].truth;
  return NULL;
}

// --- a map as text ---

struct rows {
  struct chunk *chunks; // views into the map
  size_t n, step, skip;
};

static bool take_row(void *ctx, const struct chunk *c) {
  struct rows *r = ctx;
  if (r->skip--) return true;
  r->skip = r->step - 1;
  r->chunks[r->n++] = *c;
  return true;
}

static bool is_sampled(const struct routing *r) {
  return r && r->tracked && chunk_map_count(r->chunks) > MOST_ROWS;
}

static struct rows rows_of(struct arena *a, const struct routing *r) {
  size_t count = chunk_map_count(r->chunks);
  struct rows rows = {.step = is_sampled(r) ? count / SLICES : 1};
  rows.chunks = arena_alloc(a, (count / rows.step + 1) * sizeof *rows.chunks);
  chunk_map_all(r->chunks, take_row, &rows);
  return rows;
}

// [min, shard, major, minor, jumbo]; a range ends where the next one begins.
static void add_row(struct buf *to, struct arena *a, const struct routing *r, const struct chunk *c) {
  const bson_t *min, *max;
  chunk_docs(r->chunks, a, c, &min, &max);
  buf_add_byte(to, '[');
  json_key(to, a, min);
  buf_add_byte(to, ',');
  json_text(to, c->shard);
  buf_printf(to, ",%u,%u,%d]", c->major, c->minor, c->jumbo);
}

static void add_version(struct buf *to, const struct routing *r) {
  struct chunk_version v = {0};
  if (r->tracked) v = chunk_map_version(r->chunks);
  buf_printf(to, ",\"version\":[%u,%u]", v.major, v.minor);
}

static bool same_row(const struct chunk *a, const struct chunk *b) {
  return a->major == b->major && a->minor == b->minor && a->jumbo == b->jumbo && !strcmp(a->shard, b->shard);
}

static void add_separator(struct buf *to) {
  if (to->len) buf_add_byte(to, ',');
}

// What makes `after` of `before`: "drop", the lower bounds of ranges that are gone, and "put", the new and changed
// ones.
static void add_difference(struct buf *to, struct arena *a, const struct routing *before, const struct routing *after) {
  struct rows old = rows_of(a, before), now = rows_of(a, after);
  struct buf drop __attribute__((cleanup(buf_cleanup))) = {0}, put __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0, j = 0; i < old.n || j < now.n;) {
    int order = i == old.n ? 1 : j == now.n ? -1 : key_compare(old.chunks[i].min, now.chunks[j].min);
    if (order < 0) {
      const bson_t *min, *max;
      chunk_docs(before->chunks, a, &old.chunks[i++], &min, &max);
      add_separator(&drop);
      json_key(&drop, a, min);
      continue;
    }
    bool changed = order > 0 || !same_row(&old.chunks[i], &now.chunks[j]);
    if (changed) {
      add_separator(&put);
      add_row(&put, a, after, &now.chunks[j]);
    }
    i += order == 0;
    j++;
  }
  buf_printf(to, ",\"drop\":[%s],\"put\":[%s]", buf_str(&drop), buf_str(&put));
}

static void add_whole(struct buf *to, struct arena *a, const struct routing *r, int64_t chunk_mib) {
  const struct collection_type *c = &r->collection;
  buf_printf(to, ",\"key\":");
  json_doc(to, c->key);
  buf_printf(to, ",\"chunk_size\":%lld",
             (long long)(c->max_chunk_size_bytes > 0 ? c->max_chunk_size_bytes : chunk_mib * 1024 * 1024));
  struct rows rows = rows_of(a, r);
  buf_printf(to, ",\"chunks\":%zu,\"sampled\":%s,\"ranges\":[", chunk_map_count(r->chunks),
             is_sampled(r) ? "true" : "false");
  for (size_t i = 0; i < rows.n; i++) {
    if (i) buf_add_byte(to, ',');
    add_row(to, a, r, &rows.chunks[i]);
  }
  buf_printf(to, "]");
}

static struct buf *begin(struct view *v, const char *type, const char *ns) {
  struct buf *to = journal_event(v->journal, type);
  buf_printf(to, ",\"ns\":");
  json_text(to, ns);
  return to;
}

static void end(struct view *v) {
  journal_end(v->journal);
  web_news(v->web);
}

// --- one collection ---

static bool same_version(const struct routing *a, const struct routing *b) {
  if (a->tracked != b->tracked) return false;
  if (!a->tracked) return true;
  struct chunk_version x = chunk_map_version(a->chunks), y = chunk_map_version(b->chunks);
  return chunk_version_equal(&x, &y);
}

static bool same_generation(const struct routing *a, const struct routing *b) {
  if (!a->tracked || !b->tracked) return false;
  struct chunk_version x = chunk_map_version(a->chunks), y = chunk_map_version(b->chunks);
  return chunk_version_same_generation(&x, &y);
}

static bool is_of_earlier_generation(const struct routing *cached, const struct routing *truth) {
  return cached && truth && cached->tracked && truth->tracked &&
         cached->collection.timestamp < truth->collection.timestamp;
}

static void tell_truth(struct view *v, struct arena *a, struct watched_map *m, struct routing *now, bool whole) {
  if (now->tracked && (whole || is_sampled(now) || is_sampled(m->truth))) {
    struct buf *to = begin(v, "map", m->ns);
    add_version(to, now);
    add_whole(to, a, now, v->maps->chunk_mib);
  } else if (now->tracked) {
    struct buf *to = begin(v, "map_change", m->ns);
    add_version(to, now);
    add_difference(to, a, m->truth, now);
  } else {
    (void)begin(v, "map_gone", m->ns);
  }
  end(v);
}

// Told as what differs from the truth: nothing, nearly always.
static void tell_router(struct view *v, struct arena *a, const struct watched_map *m) {
  struct buf *to = begin(v, "router_map", m->ns);
  json_text((buf_printf(to, ",\"router\":"), to), v->rt->host_port);
  bool comparable = m->router && m->truth && same_generation(m->router, m->truth);
  buf_printf(to, ",\"known\":%s", comparable ? "true" : "false");
  buf_printf(to, ",\"invalidated\":%s", m->invalidated ? "true" : "false");
  if (is_of_earlier_generation(m->router, m->truth)) buf_printf(to, ",\"earlier\":true");
  if (comparable) add_version(to, m->router);
  if (comparable && !same_version(m->truth, m->router) && !is_sampled(m->truth) && !is_sampled(m->router))
    add_difference(to, a, m->truth, m->router);
  end(v);
}

static bool count_jumbo(void *count, const struct chunk *c) {
  *(size_t *)count += c->jumbo;
  return true;
}

static size_t jumbo_chunks(const struct routing *r) {
  size_t n = 0;
  chunk_map_all(r->chunks, count_jumbo, &n);
  return n;
}

static bool is_small(const struct routing *r) {
  return chunk_map_count(r->chunks) <= SMALL_MAP;
}

// The balancer marks a chunk as jumbo without a new version, so an incremental read can miss the flag.
static bool full_read_is_due(const struct view *v, const struct watched_map *m, int round) {
  if (!m->truth || !m->truth->tracked || is_sampled(m->truth)) return false;
  return m->keyframe != v->keyframe || (round % SLOW_TICKS == 0 && is_small(m->truth));
}

[[nodiscard]] static bool look_at_map(struct operation *op, struct view *v, struct watched_map *m, bool in_full,
                                      struct error *err) {
  struct routing *now;
  bool incremental;
  if (!catalog_load_routing(op, v->rt->config, m->ns, in_full ? NULL : m->truth, &now, &incremental, err)) return false;
  // From here to the end nobody else runs: what is told is of one moment.
  struct routing *router = routing_cache_peek(v->rt->cache, m->ns);
  bool whole = !m->truth || m->keyframe != v->keyframe || !same_generation(m->truth, now) ||
               m->truth->collection.max_chunk_size_bytes != now->collection.max_chunk_size_bytes;
  bool changed = whole ? !m->truth || m->keyframe != v->keyframe || m->truth->tracked || now->tracked
                       : !same_version(m->truth, now) || (is_small(now) && jumbo_chunks(m->truth) != jumbo_chunks(now));
  // A page animates a migration only if it gets the change, so a keyframe must not replace that event.
  if (whole && m->truth && same_generation(m->truth, now) && !same_version(m->truth, now) && !is_sampled(now))
    tell_truth(v, op->arena, m, now, false);
  if (changed) tell_truth(v, op->arena, m, now, whole);
  if (m->truth) routing_unref(m->truth);
  m->truth = now;
  m->keyframe = v->keyframe;
  bool invalidated = routing_cache_is_invalidated(v->rt->cache, m->ns);
  if (!changed && router == m->router && invalidated == m->invalidated) return true;
  m->invalidated = invalidated;
  if (router) (void)routing_ref(router);
  if (m->router) routing_unref(m->router);
  m->router = router;
  tell_router(v, op->arena, m);
  return true;
}

// Returns the map for a slot of v->collections, or NULL if the slot is free.
static struct watched_map *map_of(struct view *v, size_t slot) {
  struct watched_map *m = &v->maps->maps[slot];
  const char *ns = v->collections[slot].name;
  if (m->ns && (!ns || strcmp(m->ns, ns) != 0)) {
    (void)begin(v, "map_gone", m->ns); // Pages must not take its last state for a later one.
    end(v);
    forget(m);
  }
  if (ns && !m->ns) m->ns = bson_strdup(ns);
  return ns ? m : NULL;
}

// --- what happened ---

static void tell_change(struct view *v, struct arena *a, const bson_t *row) {
  bson_t details, part;
  const char *what = doc_str(row, "what", "");
  struct buf *to = begin(v, "change", doc_str(row, "ns", ""));
  buf_printf(to, ",\"time\":%lld,\"what\":", (long long)reply_date(row, "time"));
  json_text(to, what);
  buf_printf(to, ",\"id\":");
  json_text(to, doc_str(row, "_id", ""));
  buf_printf(to, ",\"shard\":");
  json_text(to, doc_str(row, "shard", ""));
  if (doc_doc(row, "details", &details)) {
    bool is_split = doc_doc(&details, "left", &part) || doc_doc(&details, "chunk", &part);
    json_bounds(to, a, is_split ? &part : &details);
    if (!strcmp(what, "moveChunk.from") && doc_doc(&details, "min", &part))
      buf_printf(to, ",\"chunk\":%u", stale_log_chunk_id(bound_key(a, &part)));
    buf_printf(to, ",\"details\":");
    json_doc(to, &details);
    const char *failure = migration_failure_text(a, what, doc_str(row, "ns", ""), bounds_text(a, &details), &details);
    if (failure) buf_printf(to, ",\"text\":");
    if (failure) json_text(to, failure);
  }
  end(v);
  if (!strcmp(what, "resharding.coordinator.transition")) v->reshards = true;
}

[[nodiscard]] static bool look_at_changes(struct operation *op, struct view *v, struct error *err) {
  struct map_watch *w = v->maps;
  bson_t *newest = doc_of_int32(op->arena, "$natural", -1);
  const bson_t **rows;
  size_t n, old = 0;
  // Nearly always nothing has happened, and one row says so.
  if (!catalog_find(op, v->rt->config, "changelog", arena_bson(op->arena), newest, 1, &rows, &n, err)) return false;
  if (!n || (w->last_change && !strcmp(doc_str(rows[0], "_id", ""), w->last_change))) return true;
  int most = w->last_change ? CHANGES : RECENT_CHANGES;
  if (!catalog_find(op, v->rt->config, "changelog", arena_bson(op->arena), newest, most, &rows, &n, err)) return false;
  while (old < n && (!w->last_change || strcmp(doc_str(rows[old], "_id", ""), w->last_change) != 0)) old++;
  while (!w->last_change && old > FIRST_CHANGES && reply_date(rows[old - 1], "time") < clock_wall_ms() - RECENT_MS)
    old--;
  for (size_t i = old; i > 0; i--) tell_change(v, op->arena, rows[i - 1]);
  if (!old) return true;
  free(w->last_change);
  w->last_change = bson_strdup(doc_str(rows[0], "_id", ""));
  return shard_registry_follow(op, v->rt->shards, err); // another router may have added or removed a shard
}

// --- the rest ---

// Tells `text` as an event's fields when it is not what was told last.
static void tell_if_new(struct view *v, const char *type, struct buf *told, struct buf *text, bool again) {
  if (again || told->len != text->len || memcmp(buf_str(told), buf_str(text), text->len) != 0) {
    buf_add(journal_event(v->journal, type), text->data, text->len);
    end(v);
  }
  buf_free(told);
  *told = *text;
}

[[nodiscard]] static bool look_at_collections(struct operation *op, struct view *v, bool again, struct error *err) {
  const bson_t **rows;
  size_t n;
  struct buf text = {0};
  if (!catalog_find(op, v->rt->config, "collections", arena_bson(op->arena), NULL, MOST_COLLECTIONS, &rows, &n, err))
    return false;
  buf_printf(&text, ",\"names\":[");
  for (size_t i = 0; i < n; i++) {
    const char *ns = doc_str(rows[i], "_id", "");
    if (!strncmp(ns, "config.", 7) || doc_bool(rows[i], "unsplittable", false)) continue;
    if (text.data[text.len - 1] != '[') buf_add_byte(&text, ',');
    json_text(&text, ns);
  }
  buf_printf(&text, "]");
  tell_if_new(v, "collections", &v->maps->collections, &text, again);
  return true;
}

[[nodiscard]] static bool look_at_balancer(struct operation *op, struct view *v, struct error *err) {
  const bson_t *reply, *policy;
  bson_t *ask = arena_bson(op->arena), *get = arena_bson(op->arena);
  struct buf text = {0};
  int64_t asked_ms = clock_wall_ms();
  BSON_APPEND_INT32(ask, "_configsvrBalancerStatus", 1);
  if (!replica_set_call_primary(op, v->rt->config, "admin", ask, STEP_MS, true, &reply, err)) return false;
  BCON_APPEND(get, "getParameter", BCON_INT32(1), "balancerClassicPolicy", BCON_INT32(1));
  if (!replica_set_call_primary(op, v->rt->config, "admin", get, STEP_MS, true, &policy, err)) return false;
  bool is_on = strcmp(doc_str(reply, "mode", ""), "off") != 0;
  buf_printf(&text, ",\"on\":%s", is_on ? "true" : "false");
  // A start gets its earliest possible time, so that it precedes the balancer's first split or migration.
  if (!is_on) v->maps->stopped_ms = asked_ms;
  if (is_on && v->maps->stopped_ms) buf_printf(&text, ",\"time\":%lld", (long long)v->maps->stopped_ms);
  buf_printf(&text, ",\"classic\":%s", doc_bool(policy, "balancerClassicPolicy", false) ? "true" : "false");
  tell_if_new(v, "balancer", &v->maps->balancer, &text, false);
  return true;
}

[[nodiscard]] static bool look_at_chunk_size(struct operation *op, struct view *v, struct error *err) {
  const bson_t **rows;
  size_t n;
  bson_t *filter = doc_of_str(op->arena, "_id", "chunksize");
  if (!catalog_find(op, v->rt->config, "settings", filter, NULL, 1, &rows, &n, err)) return false;
  int64_t mib = n ? doc_i64(rows[0], "value", 0) : 0;
  if (mib < 1 || mib > INT32_MAX) mib = DEFAULT_CHUNK_MIB;
  if (v->maps->chunk_mib && v->maps->chunk_mib != mib) v->keyframe++;
  v->maps->chunk_mib = mib;
  return true;
}

// Each step has its own time limit, because distant config servers need a round trip for each read.
[[nodiscard]] static bool look(struct operation *op, struct view *v, int round, int64_t limit_ms, struct error *err) {
  bool again = v->maps->keyframe != v->keyframe;
  // The changes precede the list of collections, so that a page can open on the collection that changed last.
  if (!look_at_changes(op, v, err)) return false;
  view_deadline(op, limit_ms);
  if (round % SLOW_TICKS == 0 || again) {
    if (!look_at_collections(op, v, again, err)) return false;
    if (again) buf_clear(&v->maps->balancer);
    view_deadline(op, limit_ms);
    // A secondary can supply everything else.
    if (replica_set_primary(v->rt->config) && !look_at_balancer(op, v, err)) return false;
    v->maps->keyframe = v->keyframe;
    if (!look_at_chunk_size(op, v, err)) return false;
  }
  view_expire_choices(v, v->collections);
  view_expire_choices(v, v->sets);
  for (size_t i = 0; i < VIEW_CHOICES; i++) (void)map_of(v, i); // A collection may have changed its slot.
  for (size_t i = 0; i < VIEW_CHOICES; i++) {
    struct watched_map *m = map_of(v, i);
    if (!m || (is_sampled(m->truth) && round % SAMPLED_TICKS != 0)) continue;
    view_deadline(op, limit_ms);
    if (!look_at_map(op, v, m, full_read_is_due(v, m, round), err)) return false;
  }
  return true;
}

static void watch_catalog(struct operation *op, struct view *v) {
  int round = 0, failures = 0;
  struct error err;
  do {
    if (loop_now_ms(op->loop) - v->keyframe_ms > VIEW_KEYFRAME_MS) {
      v->keyframe++;
      v->keyframe_ms = loop_now_ms(op->loop);
    }
    // A timeout closes the connection, so the next attempt also needs time for a handshake.
    int64_t limit_ms = failures == 1 ? 3 * STEP_MS : STEP_MS;
    view_deadline(op, limit_ms);
    failures = look(op, v, round++, limit_ms, &err) ? 0 : failures + 1;
    if (op->killed) return;
    bool answers = !failures || (failures == 1 && round > 1); // Lost packets can make one round fail.
    if (answers != v->maps->answers || round == 1) {
      buf_printf(journal_event(v->journal, "config"), ",\"answers\":%s", answers ? "true" : "false");
      end(v);
    }
    v->maps->answers = answers;
  } while (view_pause(op, v, VIEW_TICK_MS));
}

static void run_branch(struct operation *op, size_t i, void *view) {
  struct arena *shared = op->arena; // view_pause() resets the arena, which the branches share with their parent
  op->arena = arena_new();
  (i ? watch_migrations : watch_catalog)(op, view);
  arena_free(op->arena);
  op->arena = shared;
  op_end_siblings(op); // both branches must start again if a page has just opened
}

// The shards and the config servers are polled independently, because either can be down.
void watch_map(struct operation *op, struct view *v) {
  op_parallel(op, 2, run_branch, v);
}
