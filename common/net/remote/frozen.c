#include "common/net/remote/frozen.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set_status.h"
#include "common/net/remote/unreached.h"

enum { MAX_REPORTED = 16 };

static bool await_ping(struct operation *op, struct remotes *r, const char *host, int64_t timeout_ms,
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

bool frozen_await_config_secondaries(struct operation *op, struct remotes *r, const struct replica_set *config,
                                     struct error *err) {
  const struct coordinated_work *work = operation_work(op);
  if (!realistic_failures || !work) return true;
  int64_t until_ms = loop_now_ms(op->loop) + CONFIG_COMMAND_TIMEOUT_MS;
  COORDINATED_WORK(op, work->noun, work->ns, until_ms);
  for (const char **host = replica_set_secondaries(config, op->arena); *host; host++) {
    int64_t left_ms = until_ms - loop_now_ms(op->loop);
    if (left_ms > 0 && !await_ping(op, r, *host, left_ms, err)) return false;
  }
  return true;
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

static void append_rows(struct loop *l, bool (*report)(void *ctx, struct operation *op), const char *field,
                        bson_t *reply) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct report x = {.arena = a};
  struct bson_array rows = {.bson = arena_bson(a)};
  operations_each(l, report, &x);
  for (size_t i = 0; i < x.n; i++) bson_array_add(&rows, x.rows[i]);
  if (rows.n) BSON_APPEND_ARRAY(reply, field, rows.bson);
}

void frozen_waits_append(struct loop *l, bson_t *reply) {
  if (!realistic_failures) return;
  append_rows(l, report_frozen_wait, "frozenWaits", reply);
  append_rows(l, report_shard_wait, "shardWaits", reply);
}
