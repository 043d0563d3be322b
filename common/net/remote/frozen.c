#include "common/net/remote/frozen.h"

#include <stdio.h>

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set_status.h"
#include "common/net/remote/unreached.h"

enum {
  MAX_REPORTED = 16,
  RETRY_GAP_MS = 2000, // exceeds the pause before a router or a coordinator repeats a failed attempt
};

// The latest waits for a shard that have failed.
static struct failed_wait {
  char noun[32], ns[256], shard[128]; // `ns` can be empty
  int64_t until_ms;                   // the loop time at which it is no longer reported
} failed_waits[MAX_REPORTED];
static size_t next_failed_wait;

[[nodiscard]] static bool await_ping(struct operation *op, struct remotes *r, const char *host, int64_t timeout_ms,
                                     struct error *err) {
  struct remote_command cmd = {.db = "admin", .timeout_ms = timeout_ms};
  if (!host || !frozen_call_waits(op, &cmd)) return true;
  bson_t *ping = arena_bson(op->arena);
  const bson_t *reply;
  struct error ignored; // The following calls meet any other failure of the host themselves.
  BSON_APPEND_INT32(ping, "ping", 1);
  cmd.body = ping;
  return remote_call(op, r, arena_strdup(op->arena, host), &cmd, &reply, &ignored) || op_check(op, err);
}

bool frozen_await(struct operation *op, struct remotes *r, const char *host, struct error *err) {
  return await_ping(op, r, host, 0, err);
}

struct config_wait {
  struct remotes *remotes;
  const char *primary, **secondaries;
  size_t n_secondaries;
};

// A branch fails only if its operation ends, which the parent checks itself.
static void await_config_member(struct operation *op, size_t i, void *ctx) {
  const struct config_wait *w = ctx;
  struct error ignored;
  if (i == w->n_secondaries) {
    (void)frozen_await(op, w->remotes, w->primary, &ignored);
    return;
  }
  const struct coordinated_work *work = operation_work(op);
  COORDINATED_WORK(op, work->noun, work->ns, loop_now_ms(op->loop) + CONFIG_COMMAND_TIMEOUT_MS);
  (void)await_ping(op, w->remotes, w->secondaries[i], CONFIG_COMMAND_TIMEOUT_MS, &ignored);
}

bool frozen_await_config(struct operation *op, struct remotes *r, const struct replica_set *config, bool with_primary,
                         struct error *err) {
  if (!realistic_failures || !operation_work(op)) return true;
  struct config_wait w = {
      .remotes = r, .primary = replica_set_primary(config), .secondaries = replica_set_secondaries(config, op->arena)};
  if (w.primary) w.primary = arena_strdup(op->arena, w.primary);
  while (w.secondaries[w.n_secondaries]) w.n_secondaries++;
  size_t n = w.n_secondaries + with_primary;
  if (n) op_parallel(op, n, await_config_member, &w);
  return op_check(op, err);
}

void shard_wait_begin(struct operation *op, const char *shard) {
  operation_coordination(op)->awaited_shard = shard;
}

void shard_wait_end(struct operation *op, bool has_failed) {
  const char *shard = operation_coordination(op)->awaited_shard;
  const struct coordinated_work *work = operation_work(op);
  operation_coordination(op)->awaited_shard = NULL;
  if (!has_failed || !work) return;
  struct failed_wait w = {.until_ms = loop_now_ms(op->loop) + RETRY_GAP_MS};
  // A truncated name could be invalid UTF-8.
  if (snprintf(w.noun, sizeof w.noun, "%s", work->noun) < (int)sizeof w.noun &&
      snprintf(w.ns, sizeof w.ns, "%s", work->ns ? work->ns : "") < (int)sizeof w.ns &&
      snprintf(w.shard, sizeof w.shard, "%s", shard) < (int)sizeof w.shard)
    failed_waits[next_failed_wait++ % MAX_REPORTED] = w;
}

struct report {
  struct arena *arena;
  const bson_t *rows[MAX_REPORTED];
  size_t n;
};

// Returns false if the report is full.
static bool add_row(struct report *x, const struct coordinated_work *work, const char *field, const char *awaited) {
  bson_t *row = arena_bson(x->arena);
  BSON_APPEND_UTF8(row, "operation", work->noun);
  BSON_APPEND_UTF8(row, field, awaited);
  if (work->ns) BSON_APPEND_UTF8(row, "ns", work->ns);
  for (size_t i = 0; i < x->n; i++)
    if (bson_equal(x->rows[i], row)) return true;
  x->rows[x->n++] = row;
  return x->n < MAX_REPORTED;
}

static bool report_frozen_wait(void *ctx, struct operation *op) {
  const char *host = operation_coordination(op)->awaited;
  return !host || !host_is_unreached(op->loop, host) || add_row(ctx, operation_work(op), "host", host);
}

static bool report_shard_wait(void *ctx, struct operation *op) {
  const char *shard = operation_coordination(op)->awaited_shard;
  return !shard || !operation_work(op) || add_row(ctx, operation_work(op), "shard", shard);
}

static void append_rows(const struct report *x, const char *field, bson_t *reply) {
  struct bson_array rows = {.bson = arena_bson(x->arena)};
  for (size_t i = 0; i < x->n; i++) bson_array_add(&rows, x->rows[i]);
  if (rows.n) BSON_APPEND_ARRAY(reply, field, rows.bson);
}

void frozen_waits_append(struct loop *l, bson_t *reply) {
  if (!realistic_failures) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct report members = {.arena = a}, shards = {.arena = a};
  operations_each(l, report_frozen_wait, &members);
  operations_each(l, report_shard_wait, &shards);
  for (size_t i = 0; i < MAX_REPORTED && shards.n < MAX_REPORTED; i++) {
    const struct failed_wait *w = &failed_waits[i];
    if (w->until_ms > loop_now_ms(l))
      (void)add_row(&shards, &(struct coordinated_work){w->noun, *w->ns ? w->ns : NULL}, "shard", w->shard);
  }
  append_rows(&members, "frozenWaits", reply);
  append_rows(&shards, "shardWaits", reply);
}
