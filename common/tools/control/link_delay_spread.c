#include "common/tools/control/link_delay_spread.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/fault_timers.h"
#include "common/service/faults/faults.h"
#include "common/service/faults/link_delays.h"
#include "common/tools/control/launcher_client.h"

enum {
  ROUND_MS = 250,
  LOOK_MS = 1000,
  ROUND_REPLY_MS = 500,
  COMMAND_REPLY_MS = 5000,
  TAKE_OVER_MS = 1000, // the silence after which the table's first daemon takes over
  TURN_MS = 100,       // the further time for each later daemon
};

static int64_t own_version(void) {
  return doc_i64(link_delays_table(), "version", 0);
}

// --- changes ---

static void replace_array(struct operation *op, const char *field, const bson_t *array, int64_t version) {
  bson_t *next = DOC_WITHOUT(op->arena, link_delays_table(), "version", field);
  BCON_APPEND(next, "version", BCON_INT64(version), BCON_UTF8(field), BCON_ARRAY(array));
  link_delays_adopt(op->loop, next, nullptr);
}

// A command raises the version by far more than a look at the cluster does, so it wins if they coincide. The random
// part separates the commands on two sides of a partition, because tables with equal versions would never be exchanged.
void link_delays_set_rules(struct operation *op, const bson_t *rules) {
  enum { COMMAND_STEP = 1000 };
  int64_t next = own_version() + COMMAND_STEP + (int64_t)(random_u64() % COMMAND_STEP), now_ms = clock_wall_ms();
  replace_array(op, "rules", rules, BSON_MAX(now_ms, next));
}

// `known` is the daemon's present row, or NULL. A roster may lack the region of a daemon that does not respond.
static const bson_t *daemon_row(struct arena *a, const struct roster_daemon *d, const bson_t *known) {
  const char *region = daemon_region(d);
  if (!region && known && !d->responds) return known;
  bson_t *row = doc_of_str(a, "id", d->id);
  if (d->alias) BSON_APPEND_UTF8(row, "alias", d->alias);
  if (d->is_router) BSON_APPEND_BOOL(row, "isRouter", true);
  if (region) BSON_APPEND_UTF8(row, "region", region);
  return row;
}

// The table keeps the daemons that the roster lacks, because a roster is incomplete while the config servers are down.
void link_delays_follow_roster(struct operation *op, const struct roster *r) {
  struct bson_array rows = {.bson = arena_bson(op->arena)};
  struct map *unlisted = map_new();
  bson_t row, before;
  for (size_t i = 0; i < r->all.n; i++)
    if (!r->all.items[i]->retired) (void)map_puts(unlisted, r->all.items[i]->id, r->all.items[i]);
  for (struct array_reader known = array_at(link_delays_table(), "daemons"); array_next_doc(&known, &row);) {
    const struct roster_daemon *d = map_removes(unlisted, doc_str(&row, "id", ""));
    bson_array_add(&rows, d ? daemon_row(op->arena, d, &row) : &row);
  }
  for (size_t i = 0; i < r->all.n; i++)
    if (map_removes(unlisted, r->all.items[i]->id))
      bson_array_add(&rows, daemon_row(op->arena, r->all.items[i], nullptr));
  map_free(unlisted, nullptr);
  if (!doc_doc(link_delays_table(), "daemons", &before) || !doc_equal_bytes(&before, rows.bson))
    replace_array(op, "daemons", rows.bson, own_version() + 1);
}

// --- comparisons ---

struct comparison {
  struct roster_daemon daemon;
  int64_t timeout_ms;
  struct error rejection;
};

// The table itself travels only if the versions differ.
static void compare(struct operation *op, size_t i, void *all) {
  struct comparison *c = (struct comparison *)all + i;
  for (int attempt = 0; attempt < 2; attempt++) {
    bson_t *command =
        ARENA_BCON(op->arena, "_shardletDelayLinks", BCON_UTF8(c->daemon.id), "version", BCON_INT64(own_version()));
    if (attempt) BSON_APPEND_DOCUMENT(command, "table", link_delays_message(op->arena));
    const bson_t *reply;
    struct error err;
    bson_t newer;
    if (!daemon_call(op, &c->daemon, command, c->timeout_ms, &reply, &err)) {
      if (reply && !error_is_retriable(err.code)) c->rejection = err;
      // A pooled connection may lead to an earlier process of the daemon.
      if (err.code == ERR_HostUnreachable) continue;
      return;
    }
    if (doc_doc(reply, "table", &newer)) link_delays_adopt(op->loop, &newer, nullptr);
    if (doc_i64(reply, "version", 0) >= own_version()) return;
  }
}

bool link_delays_exchange(struct operation *op, const struct roster *r, struct error *err) {
  struct comparison *all = arena_zalloc(op->arena, (r->all.n + 1) * sizeof *all);
  size_t n = 0;
  for (size_t i = 0; i < r->all.n; i++)
    if (r->all.items[i]->responds && !r->all.items[i]->retired)
      all[n++] = (struct comparison){*r->all.items[i], COMMAND_REPLY_MS};
  if (n) op_parallel(op, n, compare, all);
  for (size_t i = 0; i < n; i++)
    if (all[i].rejection.code && !all[i].daemon.external)
      return error_set(err, all[i].rejection.code, "%s: %s", all[i].daemon.name, all[i].rejection.message);
  return op_check(op, err);
}

static void compare_with_all(struct operation *op) {
  size_t n;
  const bson_t **rows = array_docs(op->arena, doc_copy(op->arena, link_delays_table()), "daemons", &n);
  struct comparison *all = arena_zalloc(op->arena, (n + 1) * sizeof *all);
  size_t others = 0;
  for (size_t i = 0; i < n; i++) {
    struct roster_daemon d = {.id = doc_str(rows[i], "id", ""), .is_router = doc_bool(rows[i], "isRouter", false)};
    if (strcmp(d.id, link_delays_own_id()) != 0) all[others++] = (struct comparison){d, ROUND_REPLY_MS};
  }
  if (others) op_parallel(op, others, compare, all);
}

// --- the background ---

static struct {
  roster_finder *look; // NULL in a daemon that has a launcher
  void *ctx;
  int64_t visited_ms; // when another process has last compared its table with this one, or 0
} keeper;

static bool is_own_turn(void) {
  int64_t wait_ms = TAKE_OVER_MS;
  bson_t row;
  for (struct array_reader rows = array_at(link_delays_table(), "daemons");
       array_next_doc(&rows, &row) && strcmp(doc_str(&row, "id", ""), link_delays_own_id()) != 0;)
    wait_ms += TURN_MS;
  return !keeper.visited_ms || clock_mono_ms() - keeper.visited_ms >= wait_ms;
}

// The rounds run as fault timers, which end when the process stops. Their owner keeps them out of all reports.
static void schedule(struct loop *l, const char *name, int64_t ms, fault_expiry *round) {
  struct fault_key key = {name, .owner = &keeper};
  if (link_delays_exist() && !fault_timer_remaining(key)) fault_timer_set(l, key, ms, round);
}

static void run_comparisons(struct operation *op, struct fault_key key) {
  if (is_own_turn()) compare_with_all(op);
  schedule(op->loop, key.fault, ROUND_MS, run_comparisons);
}

// A look takes seconds while a daemon is paused, so it must not hold up the comparisons.
static void run_look(struct operation *op, struct fault_key key) {
  const struct roster *r = keeper.look && is_own_turn() ? keeper.look(op, keeper.ctx) : nullptr;
  if (r) link_delays_follow_roster(op, r);
  schedule(op->loop, key.fault, LOOK_MS, run_look);
}

void link_delays_keep(struct loop *l, roster_finder *look, void *ctx) {
  keeper.look = look;
  keeper.ctx = ctx;
  schedule(l, "comparisons", ROUND_MS, run_comparisons);
  schedule(l, "look", LOOK_MS, run_look);
}

void link_delays_compare_soon(struct loop *l) {
  if (own_version()) fault_timer_set(l, (struct fault_key){"comparisons", .owner = &keeper}, 1, run_comparisons);
}

// --- a daemon's side ---

static struct discovery_seeds seeds; // owns `config` and `shards`

static struct roster *discover(struct operation *op, void *ctx) {
  struct discovery_seeds copy = seeds;
  if (seeds.config) copy.config = arena_strdup(op->arena, seeds.config);
  if (seeds.shards) copy.shards = doc_copy(op->arena, seeds.shards);
  return discover_cluster(op, &copy, &(struct error){});
}

// A member that is not initiated yet cannot look at the cluster, so it keeps its earlier seeds or has none.
static void update_seeds(struct request *r, seed_finder *find_seeds) {
  struct discovery_seeds found;
  if (!find_seeds(r, &found, &(struct error){})) return;
  bson_free((char *)seeds.config);
  bson_destroy((bson_t *)seeds.shards);
  seeds = found;
  seeds.config = bson_strdup(found.config);
  seeds.shards = found.shards ? bson_copy(found.shards) : nullptr;
}

// Limits the numbers, so that no sum overflows and no delay is longer than a command could make it.
[[nodiscard]] static bool check_table(const struct request *r, const bson_t *table, struct error *err) {
  enum { MAX_TABLE_BYTES = 1024 * 1024 };
  constexpr uint64_t max_time = INT64_MAX / 4;
  bool valid = r->coll && table->len <= MAX_TABLE_BYTES && (uint64_t)doc_i64(table, "version", 0) <= max_time &&
               (uint64_t)doc_i64(table, "nowMs", 0) <= max_time;
  bson_t rule;
  for (struct array_reader rules = array_at(table, "rules"); valid && array_next_doc(&rules, &rule);)
    valid = (uint64_t)doc_i64(&rule, "ms", 0) <= FAULT_MAX_MS && (uint64_t)doc_i64(&rule, "endsAtMs", 0) <= max_time;
  return valid || error_set(err, ERR_BadValue, "%s requires the id of this daemon and a valid table", r->name);
}

bool link_delays_command_run(struct request *r, seed_finder *find_seeds, bson_t *reply, struct error *err) {
  bson_t view;
  const bson_t *given = doc_doc(r->body, "table", &view) ? &view : arena_bson(r->op->arena);
  if (!faults_check_allowed(r, err) || !check_table(r, given, err)) return false;
  link_delays_adopt(r->op->loop, given, r->coll);
  keeper.visited_ms = clock_mono_ms();
  if (link_delays_exist() && !launcher_there()) update_seeds(r, find_seeds);
  link_delays_keep(r->op->loop, launcher_there() ? nullptr : discover, nullptr);
  BSON_APPEND_INT64(reply, "version", own_version());
  if (own_version() > doc_i64(r->body, "version", 0))
    BSON_APPEND_DOCUMENT(reply, "table", link_delays_message(r->op->arena));
  return true;
}
