// One round of the balancer. It reads the settings, the shards and the collections' sizes, and lets the policy choose
// migrations (common/sharding/balancer_policy.h). It runs them in parallel, and records the round in config.actionlog.
// A round without migrations merges adjacent chunks if that is due.
//
// The round first looks for migrations that neither orphans nor a recent failure block. Only the shards that remain
// available then repeat a failed migration. The round also reports what hinders it (obstacles.h).
//
// A drain takes a round for each chunk, so its rounds do not read all collections. They continue in the order of the
// names, and only one round in each interval examines everything.
#include <time.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "configsvr/balancer/balancer_merge.h"
#include "configsvr/balancer/drain_orphans.h"
#include "configsvr/balancer/failed_moves.h"
#include "configsvr/balancer/obstacles.h"

enum {
  COLLECTIONS_PER_QUERY = 100,
  COLLECTIONS_PER_DRAIN_QUERY = 8,
  SELECTION_MS = 5000,     // after this time, a round examines no further collections
  READ_TIMEOUT_MS = 60000, // limits all reads that precede the migrations
  ZONE_BOUNDS_PER_CHUNK = 64,
  RECHECK_MS = 2000,  // limits the pause between rounds during a drain or an obstacle, so that the report stays current
  LASTING_MS = 3000,  // an obstacle that can end by itself is reported after this time
  FAILING_MS = 10000, // rounds that have failed for this long are reported
};

struct round {
  struct operation *op;
  struct balancer_term *term;
  struct balancer_view view;
  struct ordered_move *moves;                     // has capacity for one migration for each pair of shards
  struct policy_move *chosen;                     // the policy's result for one collection, with the same capacity
  size_t n, moved, splits;                        // the numbers of chosen migrations, successful migrations and splits
  size_t retries;                                 // the chosen migrations that have just failed
  bool freed_range;                               // it has ended the delay of orphans that block a drain
  struct obstacles blocks;                        // what blocks a drain until the user acts, which is reported at once
  struct obstacles obstacles;                     // all other obstacles
  int64_t began_ms;                               // monotonic time
  int64_t selected_ms, throttled_ms, migrated_ms; // the durations of the three phases
};

static int minute_of_day(void) {
  time_t now = time(NULL);
  struct tm tm;
  localtime_r(&now, &tm);
  return tm.tm_hour * 60 + tm.tm_min;
}

static bool may_balance(const struct round *r) {
  return r->view.settings.enabled && settings_in_window(&r->view.settings, minute_of_day());
}

static size_t available_shards(const struct round *r) {
  size_t n = 0;
  for (size_t i = 0; i < r->view.n_shards; i++) n += r->view.shards[i].available;
  return n;
}

// --- choosing ---

// Splits a chunk at the zone bounds inside it. The collection is balanced in the next round.
[[nodiscard]] static bool split_along_zones(struct round *r, const struct collection_view *c,
                                            const struct policy_input *in, const struct chunk *chunk,
                                            struct error *err) {
  const struct key *bounds[ZONE_BOUNDS_PER_CHUNK];
  const bson_t *keys[ZONE_BOUNDS_PER_CHUNK], *min, *max;
  size_t n = policy_zone_bounds_within(in, chunk, bounds, ZONE_BOUNDS_PER_CHUNK);
  for (size_t i = 0; i < n; i++) { // finds the document of each encoded bound
    size_t z = 0;
    while (bounds[i] != &c->zones[z].min && bounds[i] != &c->zones[z].max) z++;
    keys[i] = bounds[i] == &c->zones[z].min ? c->tags[z].min : c->tags[z].max;
  }
  chunk_docs(in->chunks, r->op->arena, chunk, &min, &max);
  log_info("BALANCER", "Splitting a chunk along its zones", "namespace:s min:b max:b", c->type.ns, min, max);
  if (!moves_split(r->op, r->term, &c->type, chunk->shard, min, max, keys, n, err)) return false;
  r->splits++;
  return true;
}

static void add_migration(struct round *r, const struct collection_view *c, const struct policy_move *m) {
  struct ordered_move *o = &r->moves[r->n++];
  *o = (struct ordered_move){.collection = &c->type,
                             .from = m->from,
                             .to = m->to,
                             .whole = m->whole,
                             .force_jumbo = m->force_jumbo,
                             .chunk_bytes = view_chunk_bytes(&r->view, c),
                             .reason = m->reason};
  chunk_docs(c->routing->chunks, r->op->arena, &m->chunk, &o->min, &o->max);
}

// Returns the policy's input. Its blocks are the orphans, followed by the recent failures with the oldest last.
static struct policy_input blocked_input(struct round *r, const struct collection_view *c) {
  struct arena *a = r->op->arena;
  struct policy_input in = view_input(&r->view, c);
  size_t failures = failed_moves_blocks(r->term->failures, a, c->type.ns, NULL);
  struct policy_block *blocks = arena_alloc(a, (c->n_orphans + failures) * sizeof *blocks);
  for (size_t i = 0; i < c->n_orphans; i++) blocks[i] = view_orphan_block(a, &r->view, c, i);
  in.blocks = blocks;
  in.n_blocks = c->n_orphans + failed_moves_blocks(r->term->failures, a, c->type.ns, blocks + c->n_orphans);
  return in;
}

[[nodiscard]] static bool choose_for_collection(struct round *r, struct collection_view *c, struct error *err) {
  if (!view_open(r->op, r->term, c, err))
    return err->code == ERR_NamespaceNotSharded; // a dropped collection needs no balancing
  if (drain_orphans_release(r->op, &r->view, c, r->term->thread->remotes)) {
    r->freed_range = true; // the next round follows at once, and it no longer finds those orphans in its way
    view_close(c);
    return true;
  }
  struct policy_input in = blocked_input(r, c);
  struct policy_move prevented = {0};
  struct chunk crossing = {0};
  in.prevented = &prevented;
  size_t n = policy_balance(&in, r->chosen, &crossing);
  bool ok = !crossing.shard || split_along_zones(r, c, &in, &crossing, err);
  for (size_t i = 0; i < n; i++) add_migration(r, c, &r->chosen[i]);
  if (prevented.from) obstacles_add_prevented(&r->obstacles, c, &prevented);
  view_close(c);
  return ok;
}

// Repeats the migration that has failed longest ago, so that all failed migrations take turns.
static void retry_for_collection(struct round *r, struct collection_view *c) {
  struct error ignored; // choose_for_collection() has logged the error
  if (!view_open(r->op, r->term, c, &ignored)) return;
  struct policy_input in = blocked_input(r, c);
  size_t n = 0;
  while (!n && in.n_blocks > c->n_orphans) {
    in.n_blocks--;
    n = policy_balance(&in, r->chosen, NULL);
  }
  if (!n && !r->n) failed_moves_forget(r->term->failures, c->type.ns); // the migrations are no longer needed
  for (size_t i = 0; i < n; i++) add_migration(r, c, &r->chosen[i]);
  r->retries += n;
  view_close(c);
}

// Moves the collections that the balancer may balance to the front, and returns their number.
static size_t select_balanced(struct collection_view *list, size_t n) {
  size_t kept = 0;
  for (size_t i = 0; i < n; i++)
    if (view_is_balanced(&list[i])) list[kept++] = list[i];
  return kept;
}

[[nodiscard]] static bool choose_among(struct round *r, struct collection_view *list, size_t n, struct error *err) {
  for (size_t i = 0; i < n; i++) {
    if (available_shards(r) < 2 || clock_mono_ms() - r->began_ms > SELECTION_MS) break;
    if (i % COLLECTIONS_PER_QUERY == 0) {
      size_t batch = n - i < COLLECTIONS_PER_QUERY ? n - i : COLLECTIONS_PER_QUERY;
      if (!view_read_sizes(r->op, &r->view, list + i, batch, err)) return false;
    }
    struct error why = {0};
    if (choose_for_collection(r, &list[i], &why)) continue;
    if (!op_check(r->op, err)) return false;
    log_warn("BALANCER", "A collection could not be balanced", "namespace:s error:e", list[i].type.ns, &why);
  }
  return true;
}

// Examines the collections from `ns` on, until it has chosen a migration.
[[nodiscard]] static bool continue_drain(struct round *r, const char *ns, struct error *err) {
  struct collection_view *list;
  for (size_t n = COLLECTIONS_PER_DRAIN_QUERY; !r->n && n == COLLECTIONS_PER_DRAIN_QUERY;) {
    if (!view_read_collections(r->op, r->term, ns, COLLECTIONS_PER_DRAIN_QUERY, &list, &n, err)) return false;
    if (n) ns = list[n - 1].type.ns;
    if (!choose_among(r, list, select_balanced(list, n), err)) return false;
  }
  return true;
}

[[nodiscard]] static bool choose_migrations(struct round *r, struct error *err) {
  struct collection_view *list;
  size_t n;
  r->moves = arena_alloc(r->op->arena, r->view.n_shards / 2 * sizeof *r->moves);
  r->chosen = arena_alloc(r->op->arena, r->view.n_shards / 2 * sizeof *r->chosen);
  bool continues = r->term->drained_ns.len && r->began_ms - r->term->last_full_ms < r->view.interval_ms;
  if (continues && !continue_drain(r, buf_str(&r->term->drained_ns), err)) return false;
  buf_clear(&r->term->drained_ns);
  if (r->n) return true;
  r->obstacles = obstacles_new(r->op->arena, &r->view); // the full pass finds them again
  r->term->last_full_ms = r->began_ms;
  if (!view_read_collections(r->op, r->term, NULL, 0, &list, &n, err)) return false;
  n = select_balanced(list, n);
  failed_moves_keep_only(r->term->failures, list, n);
  if (!choose_among(r, list, n, err)) return false;
  for (size_t i = 0; i < n && list[i].sizes && available_shards(r) >= 2; i++)
    if (failed_moves_has(r->term->failures, list[i].type.ns)) retry_for_collection(r, &list[i]);
  return true;
}

// --- obstacles ---

static bool makes_progress(const struct round *r) {
  return r->n > r->retries || r->moved || r->splits || r->freed_range;
}

static bool drains_shard(const struct round *r) {
  for (size_t i = 0; i < r->n; i++) {
    if (r->moves[i].reason == REASON_DRAINING) return true;
  }
  return false;
}

// This reads all collections, so it skips a drain that advances, unless the previous round has found it blocked.
static void examine_drains(struct round *r) {
  if (r->term->drain_blocked || !makes_progress(r) || (r->n && !drains_shard(r)))
    obstacles_add_drains(r->op, r->term, &r->blocks, &r->obstacles, may_balance(r));
  r->term->drain_blocked = r->blocks.rows.n > 0;
}

// Reports what blocks a drain, the other obstacles that have lasted, and the migrations that keep failing.
static void report_obstacles(struct round *r) {
  struct balancer_term *term = r->term;
  bool is_hindered = r->obstacles.rows.n && !makes_progress(r);
  if (!is_hindered)
    term->hindered_ms = 0;
  else if (!term->hindered_ms)
    term->hindered_ms = clock_mono_ms();
  struct obstacles all = obstacles_new(r->op->arena, &r->view);
  obstacles_add_all(&all, &r->blocks);
  if (is_hindered && clock_mono_ms() - term->hindered_ms >= LASTING_MS) obstacles_add_all(&all, &r->obstacles);
  failed_moves_report(term->failures, &all);
  term->report_obstacles(term->thread, all.rows.bson);
}

// Withdraws the report that the settings block a drain, because the selection can wait long for a shard that is down.
static void report_resumption(struct round *r) {
  struct round early = *r;
  early.blocks = obstacles_new(r->op->arena, &r->view);
  early.obstacles = obstacles_new(r->op->arena, &r->view);
  examine_drains(&early);
  report_obstacles(&early);
}

static void report_failed_round(struct round *r, const struct error *failure) {
  struct obstacles all = obstacles_new(r->op->arena, &r->view);
  r->term->hindered_ms = 0;
  if (!r->term->failing_ms) r->term->failing_ms = r->began_ms;
  if (clock_mono_ms() - r->term->failing_ms >= FAILING_MS) obstacles_add_failed_round(&all, failure);
  r->term->report_obstacles(r->term->thread, all.rows.bson);
}

// --- moving ---

// Waits until throttling_ms have passed since the previous batch of migrations began. A user is waiting for a draining
// shard, so its migrations start at once. Clears *go if the balancer was disabled meanwhile.
[[nodiscard]] static bool throttle(struct round *r, bool *go, struct error *err) {
  int64_t due = r->term->last_batch_ms && !drains_shard(r) ? r->term->last_batch_ms + r->view.throttling_ms : 0;
  *go = true;
  for (int64_t wait; (wait = due - clock_mono_ms()) > 0;) {
    bool timed_out;
    if (!event_wait_for(r->op, &r->term->thread->wake, wait, &timed_out, err) && !timed_out) return false;
  }
  if (r->term->thread->woken) {
    if (!view_read_settings(r->op, r->term, &r->view, err)) return false;
    *go = may_balance(r);
  }
  return true;
}

[[nodiscard]] static bool run_migrations(struct round *r, struct error *err) {
  int64_t start = clock_mono_ms();
  bool go;
  if (!throttle(r, &go, err)) return false;
  r->throttled_ms = clock_mono_ms() - start;
  if (!go) return true;
  start = r->term->last_batch_ms = clock_mono_ms();
  r->term->selecting = false;
  r->op->deadline_ms = OPERATION_NO_DEADLINE; // each migration has its own limits
  r->moved = moves_run(r->op, r->term, &r->view, r->moves, r->n);
  r->migrated_ms = clock_mono_ms() - start;
  if (r->moved == r->n && r->moves[0].reason == REASON_DRAINING)
    buf_printf(&r->term->drained_ns, "%s", r->moves[0].collection->ns);
  return op_check(r->op, err);
}

// --- the action log ---

static void record_round(struct round *r, const struct error *failure) {
  if (!failure && r->n == 0) return; // idle rounds are not recorded
  bson_t *d = arena_bson(r->op->arena);
  bson_append_int32(d, "executionTimeMillis", -1, (int32_t)(clock_mono_ms() - r->began_ms));
  bson_append_bool(d, "errorOccurred", -1, failure != NULL);
  if (failure) {
    bson_append_utf8(d, "errmsg", -1, failure->message, -1);
  } else {
    bson_append_int32(d, "candidateChunks", -1, (int32_t)r->n);
    bson_append_int32(d, "chunksMoved", -1, (int32_t)r->moved);
    bson_append_int32(d, "candidateUnshardedCollections", -1, 0);
    bson_append_int32(d, "unshardedCollectionsMoved", -1, 0);
    bson_append_int32(d, "imbalancedCachedCollections", -1, 0);
    BCON_APPEND(d, "times", "{", "selectionTimeMillis", BCON_INT64(r->selected_ms), "throttleTimeMillis",
                BCON_INT64(r->throttled_ms), "migrationTimeMillis", BCON_INT64(r->migrated_ms), "}");
  }
  const char *host = replica_set_primary(r->term->config);
  catalog_log_change(r->op, r->term->config, host ? host : "", "config", "balancer.round", "", d);
}

// --- the round ---

[[nodiscard]] static bool run_round(struct round *r, struct error *err) {
  if (!view_read_settings(r->op, r->term, &r->view, err)) return false;
  if (!view_read_shards(r->op, r->term, &r->view, err)) return !may_balance(r);
  bool was_stopped = r->term->stopped;
  r->term->stopped = !may_balance(r);
  if (r->term->stopped) {
    failed_moves_keep_only(r->term->failures, NULL, 0);
    examine_drains(r);
    return true;
  }
  if (was_stopped && r->term->drain_blocked) report_resumption(r);
  if (!choose_migrations(r, err)) return false;
  examine_drains(r);
  r->selected_ms = clock_mono_ms() - r->began_ms;
  report_obstacles(r); // a migration can take long, and the obstacles of the previous round may have ended
  if (r->n > 0) return run_migrations(r, err);
  return !merge_due(r->term, &r->view) || merge_all(r->op, r->term, &r->view, err);
}

bool balancer_round(struct operation *op, struct balancer_term *term, int64_t *interval_ms, bool *moved,
                    struct error *err) {
  struct round *r = arena_zalloc(op->arena, sizeof *r);
  r->op = op;
  r->term = term;
  r->view.interval_ms = 10000; // applies if the settings cannot be read
  r->began_ms = clock_mono_ms();
  r->blocks = obstacles_new(op->arena, &r->view);
  r->obstacles = obstacles_new(op->arena, &r->view);
  op_deadline_in(op, READ_TIMEOUT_MS, ERR_ExceededTimeLimit);
  term->selecting = true;
  bool ok = run_round(r, err);
  term->selecting = false;
  op->deadline_ms = OPERATION_NO_DEADLINE;
  bool rechecks = r->blocks.rows.n || r->obstacles.rows.n || drains_shard(r);
  *interval_ms = rechecks ? BSON_MIN(r->view.interval_ms, RECHECK_MS) : r->view.interval_ms;
  *moved = r->moved > 0 || r->splits > 0 || r->freed_range;
  struct error interruption = {0};
  if (!op_check(op, &interruption)) return ok;
  if (ok) {
    term->failing_ms = 0;
    report_obstacles(r);
  } else {
    report_failed_round(r, err);
  }
  record_round(r, ok ? NULL : err);
  return ok;
}

bool balancer_evaluate(struct operation *op, struct balancer_term *term, const char *ns, struct collection_balance *out,
                       struct error *err) {
  struct balancer_view v = {0};
  struct collection_view *c;
  size_t n;
  if (!view_read_collections(op, term, ns, 1, &c, &n, err)) return false;
  if (n == 0 || strcmp(c->type.ns, ns) != 0 || c->type.unsplittable)
    return error_set(err, ERR_NamespaceNotSharded, "Collection unsharded or undefined");
  if (!view_read_settings(op, term, &v, err) || !view_read_shards(op, term, &v, err) ||
      !view_read_sizes(op, &v, c, 1, err) || !view_open(op, term, c, err)) {
    return false;
  }
  struct policy_input in = view_input(&v, c);
  struct policy_move *moves = arena_alloc(op->arena, v.n_shards / 2 * sizeof *moves);
  struct chunk crossing = {0};
  size_t moving = policy_balance(&in, moves, &crossing);
  *out = (struct collection_balance){.chunk_bytes = in.chunk_bytes, .compliant = moving == 0 && !crossing.shard};
  if (!out->compliant) out->violation = move_reason_text(moving ? moves[0].reason : REASON_ZONE);
  view_close(c);
  return true;
}
