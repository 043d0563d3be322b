// Asking the shards for the time. See start_time.h.
#include "mongos/streams/start_time.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/distance.h"
#include "common/sharding/catalog_client.h"

enum { ANSWER_MS = 2000 };

struct asking {
  struct router *rt;
  struct shard_type *shards;
  const char *ns; // NULL if the stream watches a database or the cluster
  bool written;   // a write to `ns` is running on this router
  uint64_t time;
  uint64_t *applied; // each shard's last applied time, as far as it is known
};

static bool look_for_write(void *ctx, struct operation *op) {
  struct asking *x = ctx;
  const struct request *r = operation_request(op);
  x->written |=
      r != NULL && r->command != NULL && r->command->flags & CMD_WRITE && r->ns != NULL && !strcmp(r->ns, x->ns);
  return !x->written;
}

static bool ask(struct operation *op, struct asking *x, size_t i, const bson_t *body, const bson_t **reply) {
  struct error ignored;
  op_deadline_in(op, with_round_trips(ANSWER_MS, CALL_TRIPS), ERR_ExceededTimeLimit); // applies only to this branch
  struct replica_set *set = shard_registry_at(x->rt->shards, x->shards[i].host, &ignored);
  return set != NULL && replica_set_call_primary(op, set, "admin", body, 0, true, reply, &ignored);
}

// A reply's operationTime is that of the last entry that was applied.
static void ping(struct operation *op, size_t i, void *ctx) {
  struct asking *x = ctx;
  const bson_t *reply;
  bson_t *body = doc_of_int32(op->arena, "ping", 1);
  if (!ask(op, x, i, body, &reply))
    x->applied[i] = UINT64_MAX; // reach() skips this shard
  else if (doc_timestamp(reply, "operationTime", &x->applied[i]) && x->applied[i] > x->time)
    x->time = x->applied[i];
}

// Makes the shard log an entry at or after the stream's start time. Only a log entry keeps its next primary from
// writing at an earlier time.
static void reach(struct operation *op, size_t i, void *ctx) {
  struct asking *x = ctx;
  if (x->applied[i] >= x->time) return;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT64(body, "_reachTime", 0);
  doc_append_ts(body, "time", x->time);
  (void)ask(op, x, i, body, NULL);
}

uint64_t present_time(struct request *r) {
  struct asking x = {.rt = router_of(r), .ns = r->ns, .time = router_of(r)->clock.time};
  struct error ignored; // opening the stream reports the same error
  size_t n;
  if (r->after_cluster_time > x.time) x.time = r->after_cluster_time;
  if (x.ns != NULL) operations_each(x.rt->loop, look_for_write, &x);
  if (!shard_registry_all(r->op, x.rt->shards, false, &x.shards, &n, &ignored) || n == 0) return x.time;
  x.applied = arena_zalloc(r->op->arena, n * sizeof *x.applied);
  if (!x.written) op_apart(r->op, n, ping, &x);
  op_apart(r->op, n, reach, &x);
  return x.time;
}
