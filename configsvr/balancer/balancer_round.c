// One round of the balancer. It reads the settings, the shards and the collections' sizes, and chooses migrations
// (selection.h). It runs them in parallel, and records the round in config.actionlog.
// A round without migrations merges adjacent chunks if that is due.
// The round also reports what hinders it (obstacles.h).
#include "common/base/clock.h"
#include "configsvr/balancer/balancer_merge.h"
#include "configsvr/balancer/failed_moves.h"
#include "configsvr/balancer/obstacles.h"
#include "configsvr/balancer/selection.h"

enum {
  READ_TIMEOUT_MS = 60000, // limits all reads that precede the migrations
  RECHECK_MS = 2000,  // limits the pause between rounds during a drain or an obstacle, so that the report stays current
  LASTING_MS = 3000,  // an obstacle that can end by itself is reported after this time
  FAILING_MS = 10000, // rounds that have failed for this long are reported
};

struct round {
  struct operation *op;
  struct balancer_term *term;
  struct balancer_view view;
  struct selection chosen;
  size_t moved;                                   // the number of successful migrations
  struct obstacles blocks;                        // what blocks a drain until the user acts, which is reported at once
  struct obstacles obstacles;                     // all other obstacles
  int64_t began_ms;                               // monotonic time
  int64_t selected_ms, throttled_ms, migrated_ms; // the durations of the three phases
};

// --- obstacles ---

static bool makes_progress(const struct round *r) {
  return r->chosen.n > r->chosen.retries || r->moved || r->chosen.splits || r->chosen.freed_range;
}

static bool drains_shard(const struct round *r) {
  for (size_t i = 0; i < r->chosen.n; i++) {
    if (r->chosen.moves[i].reason == REASON_DRAINING) return true;
  }
  return false;
}

// This reads all collections, so it skips a drain that advances, unless the previous round has found it blocked.
static void examine_drains(struct round *r) {
  if (r->term->drain_blocked || !makes_progress(r) || (r->chosen.n && !drains_shard(r)))
    obstacles_add_drains(r->op, r->term, &r->blocks, &r->obstacles, view_may_balance(&r->view));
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
    *go = view_may_balance(&r->view);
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
  r->moved = moves_run(r->op, r->term, &r->view, r->chosen.moves, r->chosen.n);
  r->migrated_ms = clock_mono_ms() - start;
  r->term->turn++;
  if (r->moved == r->chosen.n && r->chosen.moves[0].reason == REASON_DRAINING)
    buf_printf(&r->term->drained_ns, "%s", r->chosen.moves[0].collection->ns);
  return op_check(r->op, err);
}

// --- the action log ---

static void record_round(struct round *r, const struct error *failure) {
  if (!failure && r->chosen.n == 0) return; // idle rounds are not recorded
  bson_t *d = arena_bson(r->op->arena);
  bson_append_int32(d, "executionTimeMillis", -1, (int32_t)(clock_mono_ms() - r->began_ms));
  bson_append_bool(d, "errorOccurred", -1, failure != NULL);
  if (failure) {
    bson_append_utf8(d, "errmsg", -1, failure->message, -1);
  } else {
    bson_append_int32(d, "candidateChunks", -1, (int32_t)r->chosen.n);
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
  if (!view_read_shards(r->op, r->term, &r->view, err)) return !view_may_balance(&r->view);
  bool was_stopped = r->term->stopped;
  r->term->stopped = !view_may_balance(&r->view);
  if (r->term->stopped) {
    failed_moves_keep_only(r->term->failures, NULL, 0);
    buf_clear(&r->term->drained_ns);
    examine_drains(r);
    return true;
  }
  if (was_stopped && r->term->drain_blocked) report_resumption(r);
  if (!selection_run(&r->chosen, err)) return false;
  r->term->batch = r->chosen.moves;
  r->term->n_batch = r->chosen.n;
  examine_drains(r);
  r->selected_ms = clock_mono_ms() - r->began_ms;
  report_obstacles(r); // a migration can take long, and the obstacles of the previous round may have ended
  if (r->chosen.n > 0) return run_migrations(r, err);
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
  r->chosen =
      (struct selection){.op = op, .term = term, .view = &r->view, .obstacles = &r->obstacles, .began_ms = r->began_ms};
  op_deadline_in(op, READ_TIMEOUT_MS, ERR_ExceededTimeLimit);
  term->selecting = true;
  bool ok = run_round(r, err);
  term->selecting = false;
  term->n_batch = 0;
  if (r->chosen.timed_out || !ok) term->turn++; // the next round begins with other collections
  op->deadline_ms = OPERATION_NO_DEADLINE;
  bool rechecks = r->blocks.rows.n || r->obstacles.rows.n || drains_shard(r);
  *interval_ms = rechecks ? BSON_MIN(r->view.interval_ms, RECHECK_MS) : r->view.interval_ms;
  *moved = r->moved > 0 || r->chosen.splits > 0 || r->chosen.freed_range;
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
