// What there is to try. Each demonstration is ordinary commands on the real cluster, in collections of its own with
// ranges of 1 MB; the page tells what it sees of them as it would of anybody's.
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/faults/faults.h"
#include "common/tools/live_view/set_demos.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/live_view/demo_balancer.h"
#include "mongos/tools/live_view/replies.h"

enum {
  FILLING = 5000, // orders with which a range is past its size
  SEEN_MS = 600,  // until the page has been told what changed
};

struct demo {
  struct view *view;
  const struct demonstration *what; // NULL for a demonstration of a replica set
  const struct set_demo *set_demo;
  char *set; // may be NULL
};

#define RUN(db, ...) demo_command(op, v, db, NULL, err, __VA_ARGS__)

// Reloads this router's routing table, so that an earlier migration does not add a StaleConfig to the demonstration.
[[nodiscard]] static bool refresh_router(struct operation *op, struct view *v, struct error *err) {
  struct routing *r;
  routing_cache_forget(v->rt->cache, VIEW_ORDERS);
  if (!routing_cache_get(op, v->rt->cache, VIEW_ORDERS, &r, err)) return false;
  routing_unref(r);
  return op_sleep(op, SEEN_MS, err);
}

// --- ranges ---

struct owned {
  const char *shard;
  const bson_t *min, *max;
  double low;    // the smallest customer of it that has a number
  double middle; // a customer in its middle
};

struct owned_list {
  struct arena *arena;
  const struct routing *routing;
  struct owned *ranges;
  size_t n;
};

static double first_number(const bson_t *bound, double otherwise) {
  bson_iter_t it;
  return bson_iter_init(&it, bound) && bson_iter_next(&it) && iter_is_number(&it) ? bson_iter_as_double(&it)
                                                                                  : otherwise;
}

static bool take_range(void *ctx, const struct chunk *c) {
  struct owned_list *l = ctx;
  struct owned *o = &l->ranges[l->n++];
  o->shard = arena_strdup(l->arena, c->shard);
  chunk_docs(l->routing->chunks, l->arena, c, &o->min, &o->max);
  o->low = first_number(o->min, 0);
  o->middle = (o->low + first_number(o->max, o->low + SAMPLE_RANGE)) / 2;
  return true;
}

// As the config servers have them now.
[[nodiscard]] static bool read_ranges(struct operation *op, struct view *v, struct owned_list *out, struct error *err) {
  struct routing *r;
  bool incremental;
  if (!catalog_load_routing(op, v->rt->config, VIEW_ORDERS, NULL, &r, &incremental, err)) return false;
  *out = (struct owned_list){.arena = op->arena, .routing = r};
  out->ranges = arena_alloc(op->arena, (r->tracked ? chunk_map_count(r->chunks) : 0) * sizeof *out->ranges);
  if (r->tracked) chunk_map_all(r->chunks, take_range, out);
  routing_unref(r);
  return out->n > 0 || error_set(err, ERR_NamespaceNotSharded, VIEW_ORDERS " was dropped.");
}

static size_t count_of(const struct owned_list *l, const char *shard) {
  size_t n = 0;
  for (size_t i = 0; i < l->n; i++) n += !strcmp(l->ranges[i].shard, shard);
  return n;
}

// Returns false if the shard has no primary, or if it has orphans in the range. The latter also sets *has_orphans.
static bool can_receive(struct operation *op, struct view *v, const char *shard, const struct owned *range,
                        bool *has_orphans) {
  bson_t *body = arena_bson(op->arena), cursor, batch;
  BSON_APPEND_UTF8(body, "find", "rangeDeletions");
  BCON_APPEND(body, "filter", "{", "nss", BCON_UTF8(VIEW_ORDERS), "}");
  BSON_APPEND_BOOL(body, "singleBatch", true);
  const bson_t *reply = view_ask_primary(op, v, shard, "config", body, VIEW_SILENT_MS);
  if (!reply) return false;
  bson_iter_t it;
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch) || !bson_iter_init(&it, &batch))
    return false;
  while (bson_iter_next(&it)) {
    bson_t old, min, max;
    const bson_t *task = ITER_DOC(&it);
    if (!doc_doc(task, "range", &old) || !doc_doc(&old, "min", &min) || !doc_doc(&old, "max", &max)) return false;
    if (key_compare(bound_key(op->arena, &min), bound_key(op->arena, range->max)) < 0 &&
        key_compare(bound_key(op->arena, range->min), bound_key(op->arena, &max)) < 0) {
      *has_orphans = true;
      return false;
    }
  }
  return true;
}

// What leaves the shards most even, from the end of the key space on. Not the last range, which an increasing key
// fills.
[[nodiscard]] static bool find_move(struct operation *op, struct view *v, const struct owned_list *l,
                                    const struct owned **range, const char **to, bool *has_orphans, struct error *err) {
  struct shard_type *shards;
  size_t n;
  int64_t best = INT64_MAX;
  if (!shard_registry_all(op, v->rt->shards, false, &shards, &n, err)) return false;
  if (n < 2) return error_set(err, ERR_IllegalOperation, "A migration requires at least two shards.");
  for (size_t i = l->n; i > 0; i--) {
    const struct owned *r = &l->ranges[i - 1];
    for (size_t s = 0; s < n; s++) {
      int64_t uneven = (int64_t)count_of(l, shards[s].name) - (int64_t)count_of(l, r->shard) + (i == l->n ? 1000 : 0);
      if (!strcmp(shards[s].name, r->shard) || uneven >= best || !can_receive(op, v, shards[s].name, r, has_orphans))
        continue;
      best = uneven;
      *range = r;
      *to = shards[s].name;
    }
  }
  return best < INT64_MAX ||
         error_set(err, ERR_IllegalOperation, "No chunk can migrate, because no recipient has a primary.");
}

// Reads the chunks, and chooses a migration. A shard accepts no range in which it has orphans, and these stay for 15
// minutes. If earlier demonstrations have left them everywhere, the sample is therefore created again.
[[nodiscard]] static bool choose_move(struct operation *op, struct view *v, const struct owned **range, const char **to,
                                      struct error *err) {
  struct owned_list l;
  bool has_orphans = false;
  if (read_ranges(op, v, &l, err) && find_move(op, v, &l, range, to, &has_orphans, err)) return true;
  if (!has_orphans) return false;
  stage_tell_progress(&v->stage, NULL, "Creating the sample again, to remove its orphans");
  return sample_renew_orders(op, v, err) && refresh_router(op, v, err) && read_ranges(op, v, &l, err) &&
         find_move(op, v, &l, range, to, &has_orphans, err);
}

// By the config servers, as the balancer does it: this router is not told.
[[nodiscard]] static bool move(struct operation *op, struct view *v, const struct owned *range, const char *to,
                               struct error *err) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  BSON_APPEND_UTF8(body, "_configsvrMoveRange", VIEW_ORDERS);
  BSON_APPEND_UTF8(body, "toShard", to);
  BSON_APPEND_DOCUMENT(body, "min", range->min);
  BSON_APPEND_DOCUMENT(body, "max", range->max);
  BSON_APPEND_BOOL(body, "waitForDelete", false);
  BSON_APPEND_INT32(body, "forceJumbo", 0);
  append_majority(body);
  return config_call(op, v->rt, "admin", body, false, &reply, err);
}

// --- the demonstrations ---

// The page counts the first batch of each shard, which must therefore hold all its matches.
[[nodiscard]] static bool find_all(struct operation *op, struct view *v, const char *name, const char *customers,
                                   struct error *err) {
  return RUN(VIEW_DB,
             "{'find':'orders','filter':{'customerId':%s},'projection':{'_id':1},'batchSize':100000,"
             "'singleBatch':true,'comment':'live view: %s'}",
             customers, name);
}

[[nodiscard]] static bool find_by_key(struct operation *op, struct view *v, struct error *err) {
  return refresh_router(op, v, err) && find_all(op, v, "key", "470", err);
}

// Selects a range around the first boundary between two shards. If the cluster has no further shard, that would look
// like a broadcast, so the range then covers two chunks of one shard.
[[nodiscard]] static bool find_range(struct operation *op, struct view *v, struct error *err) {
  struct owned_list l;
  struct shard_type *shards;
  size_t n;
  if (!refresh_router(op, v, err) || !read_ranges(op, v, &l, err) ||
      !shard_registry_all(op, v->rt->shards, false, &shards, &n, err))
    return false;
  int from = (int)l.ranges[0].low, to = (int)ceil(l.ranges[0].middle);
  for (size_t i = l.n - 1; i > 0; i--) {
    bool is_boundary = strcmp(l.ranges[i - 1].shard, l.ranges[i].shard) != 0;
    if (is_boundary != (n > 2)) continue;
    from = (int)l.ranges[i - 1].middle;
    to = (int)ceil(l.ranges[i].middle);
  }
  return find_all(op, v, "range", arena_printf(op->arena, "{'$gte':%d,'$lt':%d}", from, to), err);
}

// Returns the next chunk after `i` that another shard owns, wrapping around. Returns `i` if one shard owns all chunks.
static size_t next_on_other_shard(const struct owned_list *l, size_t i) {
  size_t next = (i + 1) % l->n;
  while (next != i && !strcmp(l->ranges[next].shard, l->ranges[i].shard)) next = (next + 1) % l->n;
  return next;
}

// Puts the three largest orders on alternating shards, so that the router has rows to merge. Each run replaces them,
// because their chunks may have migrated.
[[nodiscard]] static bool plant_largest_orders(struct operation *op, struct view *v, struct error *err) {
  enum { PLANTED = 3, LOWEST = 21480, STEP = 1735 }; // random_total() stays below 21,000
  struct owned_list l;
  if (!read_ranges(op, v, &l, err) ||
      !RUN(VIEW_DB, "{'delete':'orders','deletes':[{'q':{'total':{'$gte':%d}},'limit':0}]}", LOWEST))
    return false;
  size_t chunk = 0;
  for (int i = 0; i < PLANTED; i++, chunk = next_on_other_shard(&l, chunk))
    if (!RUN(VIEW_DB, "{'insert':'orders','documents':[{'_id':%lld,'customerId':%d,'status':'open','total':%d}]}",
             -(long long)(clock_wall_ms() * PLANTED + i), (int)l.ranges[chunk].middle, LOWEST + i * STEP))
      return false;
  return true;
}

// The event "merged" has the rows that the client has received.
[[nodiscard]] static bool find_without_key(struct operation *op, struct view *v, struct error *err) {
  const bson_t *reply;
  bson_t *sort = doc_of_int32(op->arena, "total", -1);
  if (!refresh_router(op, v, err) || !plant_largest_orders(op, v, err) ||
      !demo_command(op, v, VIEW_DB, &reply, err,
                    "{'find':'orders','filter':{'status':'open'},'sort':{'total':-1},'limit':3,'singleBatch':true,"
                    "'comment':'live view: all'}"))
    return false;
  struct buf *to = journal_event(v->journal, "merged");
  buf_printf(to, ",\"options\":\".sort({total: -1}).limit(3)\"");
  reply_add_rows(to, reply, sort);
  journal_end(v->journal);
  web_news(v->web);
  return true;
}

// With balancerClassicPolicy the shard has cut the range by itself by then; else nobody does before it is moved.
[[nodiscard]] static bool fill(struct operation *op, struct view *v, struct error *err) {
  enum { STEP = 80 };
  struct owned_list l;
  if (!read_ranges(op, v, &l, err)) return false;
  size_t before = l.n;
  int customer = (int)l.ranges[l.n - 1].low + STEP;
  int64_t first = clock_wall_ms() << 20;
  for (int i = 0; i < FILLING; i += SAMPLE_BATCH)
    if (!sample_insert_orders(op, v, first + i, customer, err) || !op_sleep(op, VIEW_TICK_MS, err)) return false;
  if (!op_sleep(op, 4L * SEEN_MS, err) || !read_ranges(op, v, &l, err)) return false;
  return l.n > before || RUN("admin", "{'split':'" VIEW_ORDERS "','middle':{'customerId':%d}}", customer);
}

[[nodiscard]] static bool move_one(struct operation *op, struct view *v, struct error *err) {
  const struct owned *range;
  const char *to;
  return choose_move(op, v, &range, &to, err) && move(op, v, range, to, err);
}

// A range that this router believes elsewhere; NULL: it knows them all.
static const struct owned *misplaced(struct view *v, const struct owned_list *l) {
  struct routing *r = routing_cache_peek(v->rt->cache, VIEW_ORDERS);
  if (!r || !r->tracked) return NULL;
  for (size_t i = 0; i < l->n; i++) {
    struct chunk c;
    chunk_map_find(r->chunks, bound_point(l->arena, l->ranges[i].min), &c);
    if (strcmp(c.shard, l->ranges[i].shard) != 0) return &l->ranges[i];
  }
  return NULL;
}

// Moves a range and keeps the writer off both shards: its next order there would find out first.
[[nodiscard]] static bool make_old_map(struct operation *op, struct view *v, struct error *err) {
  const struct owned *range;
  const char *to;
  if (!choose_move(op, v, &range, &to, err)) return false;
  writer_avoid(v->writer, range->shard, to);
  int64_t until_ms = loop_now_ms(op->loop) + WRITER_PATIENCE_MS;
  do {
    if (loop_now_ms(op->loop) > until_ms)
      return error_set(err, ERR_ExceededTimeLimit, "The writer is still waiting for %s or %s.", range->shard, to);
    if (!op_sleep(op, WRITER_POLL_MS, err)) return false;
  } while (writer_touches(v->writer));
  return move(op, v, range, to, err) && op_sleep(op, 2L * SEEN_MS, err);
}

[[nodiscard]] static bool use_old_map(struct operation *op, struct view *v, struct error *err) {
  enum { TRIES = 3 }; // another client's request may refresh the routing table first
  struct owned_list l;
  const struct owned *range = NULL;
  // If the cached table is already marked as stale, the router refreshes it without a StaleConfig from a shard.
  if (!refresh_router(op, v, err)) return false;
  for (int i = 0; i < TRIES && !range; i++) {
    if (!read_ranges(op, v, &l, err)) return false;
    if (!misplaced(v, &l) && (!make_old_map(op, v, err) || !read_ranges(op, v, &l, err))) return false;
    range = misplaced(v, &l);
  }
  if (!range) return error_set(err, ERR_IllegalOperation, "Another operation has already refreshed the routing table.");
  return find_all(op, v, "old", arena_printf(op->arena, "%d", (int)range->middle), err);
}

[[nodiscard]] static bool increasing_key(struct operation *op, struct view *v, struct error *err) {
  return refresh_router(op, v, err) && demo_inserts(op, v, "orders", err);
}

[[nodiscard]] static bool compare_bulks(struct operation *op, struct view *v, struct error *err) {
  return sample_have_hashed(op, v, err) && demo_bulk(op, v, err);
}

[[nodiscard]] static bool hashed_key(struct operation *op, struct view *v, struct error *err) {
  return sample_have_hashed(op, v, err) && demo_inserts(op, v, "hashed", err);
}

// The reply does not always reveal the outcome after a failover, so the config servers are asked for the owner.
static const char *migrate(struct operation *op, struct view *v, const struct walk *walk) {
  struct error err = {0}, later;
  struct owned_list l;
  bool ok = move(op, v, &(struct owned){.min = walk->min, .max = walk->max}, walk->to, &err);
  const char *outcome =
      ok ? "The command succeeded." : arena_printf(op->arena, "The command failed (%s).", err.message);
  if (!read_ranges(op, v, &l, &later)) return outcome;
  for (size_t i = 0; i < l.n; i++)
    if (bson_equal(l.ranges[i].min, walk->min))
      return arena_printf(op->arena, "%s The routing table assigns the chunk to %s.", outcome, l.ranges[i].shard);
  return outcome;
}

[[nodiscard]] static bool walk_migration(struct operation *op, struct view *v, struct error *err) {
  const struct owned *range;
  const char *to;
  if (!choose_move(op, v, &range, &to, err)) return false;
  struct walk walk = {
      .kind = "migration", .from = range->shard, .to = to, .min = range->min, .max = range->max, .run = migrate};
  return walk_run(op, v, &walk, err);
}

[[nodiscard]] static bool walk_commit(struct operation *op, struct view *v, struct error *err) {
  struct owned_list l;
  if (!refresh_router(op, v, err) || !read_ranges(op, v, &l, err)) return false;
  for (const struct owned *first = l.ranges, *other = first; other < l.ranges + l.n; other++) {
    if (!strcmp(other->shard, first->shard)) continue;
    struct walk walk = {.kind = "commit",
                        .from = first->shard,
                        .to = other->shard,
                        .customers = {(int)first->low, (int)other->low},
                        .run = demo_commit};
    return walk_run(op, v, &walk, err);
  }
  return error_set(err, ERR_IllegalOperation, "A two-phase commit requires chunks on two shards.");
}

[[nodiscard]] static bool restart_secondary(struct operation *op, struct view *v, struct error *err) {
  struct owned_list l;
  return read_ranges(op, v, &l, err) && demo_secondary(op, v, l.ranges[0].shard, (int)l.ranges[0].low, err);
}

[[nodiscard]] static bool load_sample(struct operation *op, struct view *v, struct error *err) {
  return true; // sample_have_orders() did it
}

static const struct demonstration {
  const char *name;
  bool (*run)(struct operation *op, struct view *v, struct error *err);
  bool needs_orders;
} demonstrations[] = {
    {"sample", load_sample, true},
    {"key", find_by_key, true},
    {"range", find_range, true},
    {"all", find_without_key, true},
    {"fill", fill, true},
    {"move", move_one, true},
    {"old", use_old_map, true},
    {"increasing", increasing_key, true},
    {"hashed", hashed_key, true},
    {"bulk", compare_bulks, true},
    {"secondary", restart_secondary, true},
    {"walk-migration", walk_migration, true},
    {"walk-commit", walk_commit, true},
    {"balancer", demo_balancer, false},
    {"jumbo", demo_jumbo, false},
};

static void run_map_demo(struct operation *op, struct view *v, const struct demonstration *d) {
  struct error err = {0};
  stage_tell_demo(&v->stage, d->name, "begins", NULL, NULL);
  bool ok = stage_await_recovery(op, &v->stage, NULL, &err) && (!d->needs_orders || sample_have_orders(op, v, &err)) &&
            d->run(op, v, &err);
  writer_avoid(v->writer, NULL, NULL);
  if (!ok) log_warn("CONTROL", "A demonstration failed", "name:s error:e", d->name, &err);
  stage_tell_demo(&v->stage, d->name, ok ? "ended" : "failed", NULL, ok ? NULL : err.message);
}

static void run_demo(struct operation *op, void *arg) {
  struct demo *d = arg;
  if (d->what)
    run_map_demo(op, d->view, d->what);
  else
    set_demo_run(op, &d->view->stage, d->set_demo, d->set);
  d->view->demonstrates = false;
  writer_end_lesson(d->view->writer);
  bson_free(d->set);
  free(d);
}

bool demo_start(struct view *v, const char *name, const char *set, struct error *err) {
  struct demo found = {.view = v, .set_demo = set_demo_find(name)};
  if (v->demonstrates) return error_set(err, ERR_ConflictingOperationInProgress, "Another demonstration is running.");
  for (size_t i = 0; i < sizeof demonstrations / sizeof *demonstrations; i++)
    if (!strcmp(demonstrations[i].name, name)) found.what = &demonstrations[i];
  if (!found.what && !found.set_demo) return error_set(err, ERR_BadValue, "Unknown demonstration: %s", name);
  if (found.set_demo && !faults_are_allowed())
    return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  struct demo *d = object_new(sizeof *d);
  *d = found;
  d->set = bson_strdup(set);
  v->demonstrates = true;
  (void)operation_start(v->rt->loop, "viewDemo", run_demo, d);
  return true;
}
