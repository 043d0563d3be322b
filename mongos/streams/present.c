// Asking the shards for the time. See present.h.
#include "mongos/streams/present.h"

#include "common/net/operation_internal.h"
#include "common/sharding/catalog_client.h"

enum { ANSWER_MS = 2000 };

struct asking {
  struct router *rt;
  struct shard_type *shards;
};

// Every reply brings the router's clock forward.
static void ping(struct operation *op, size_t i, void *ctx) {
  const struct asking *x = ctx;
  struct error ignored;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT32(body, "ping", 1);
  op_deadline_in(op, ANSWER_MS, ERR_MaxTimeMSExpired); // this branch's own
  struct replica_set *set = shard_registry_at(x->rt->shards, x->shards[i].host, &ignored);
  if (set != NULL) (void)replica_set_call_primary(op, set, "admin", body, 0, true, NULL, &ignored);
}

uint64_t present_time(struct request *r) {
  struct asking x = {.rt = router_of(r)};
  struct error ignored; // opening the stream will meet it again
  size_t n;
  // Without a reload: programs write right after they have begun to watch, and do not wait for the stream to be open.
  if (shard_registry_all(r->op, x.rt->shards, false, &x.shards, &n, &ignored) && n > 0) op_apart(r->op, n, ping, &x);
  return x.rt->clock.time > r->after_cluster_time ? x.rt->clock.time : r->after_cluster_time;
}
