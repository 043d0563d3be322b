#include "common/net/remote/frozen.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/unreached.h"

enum { MAX_REPORTED = 16 };

bool frozen_await(struct operation *op, struct remotes *r, const char *host, struct error *err) {
  struct remote_command cmd = {.db = "admin"};
  if (!host || !frozen_call_waits(op, &cmd)) return true;
  bson_t *ping = arena_bson(op->arena);
  const bson_t *reply;
  struct error ignored; // The following calls meet any other failure of the host themselves.
  BSON_APPEND_INT32(ping, "ping", 1);
  cmd.body = ping;
  return remote_call(op, r, arena_strdup(op->arena, host), &cmd, &reply, &ignored) || op_check(op, err);
}

struct report {
  struct arena *arena;
  const bson_t *rows[MAX_REPORTED];
  size_t n;
};

static bool report_wait(void *ctx, struct operation *op) {
  struct report *x = ctx;
  const char *host = operation_coordination(op)->awaited;
  if (!host || !host_is_unreached(op->loop, host)) return true;
  const struct coordinated_work *work = operation_work(op);
  bson_t *row = arena_bson(x->arena);
  BCON_APPEND(row, "operation", BCON_UTF8(work->noun), "host", BCON_UTF8(host));
  if (work->ns) BSON_APPEND_UTF8(row, "ns", work->ns);
  for (size_t i = 0; i < x->n; i++)
    if (bson_equal(x->rows[i], row)) return true;
  x->rows[x->n++] = row;
  return x->n < MAX_REPORTED;
}

void frozen_waits_append(struct loop *l, bson_t *reply) {
  if (!realistic_failures) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct report x = {.arena = a};
  struct bson_array rows = {.bson = arena_bson(a)};
  operations_each(l, report_wait, &x);
  for (size_t i = 0; i < x.n; i++) bson_array_add(&rows, x.rows[i]);
  if (rows.n) BSON_APPEND_ARRAY(reply, "frozenWaits", rows.bson);
}
