// Telling shards of a transaction's end. See transactions.h.
#include <string.h>

#include "mongos/routing/shard_call.h"
#include "mongos/transactions/transactions.h"

enum { ABORT_TIMEOUT_MS = 5000 };

bool transaction_ask(struct operation *op, struct router *rt, const char *shard, const bson_t *body, int64_t timeout_ms,
                     const bson_t **reply, struct error *err) {
  struct replica_set *set =
      !strcmp(shard, CONFIG_PARTICIPANT) ? rt->config : shard_registry_get(op, rt->shards, shard, err);
  if (set == NULL) return false;
  if (replica_set_call_primary(op, set, "admin", body, timeout_ms, true, reply, err)) return true;
  call_error_for_client(err, shard);
  return false;
}

// --- abort ---

static bson_t *abort_body(struct arena *a, const struct transaction *t) {
  bson_t *body = arena_bson(a);
  bson_append_int32(body, "abortTransaction", -1, 1);
  transaction_append_id(t, body);
  return body;
}

struct aborts {
  struct arena *arena;
  struct router *rt;
  const bson_t *body;
  const char **shards;
  size_t n;
};

static void abort_branch(struct operation *op, size_t i, void *ctx) {
  const struct aborts *j = ctx;
  const bson_t *reply;
  struct error ignored; // the shard ends it by its age, or has ended it
  (void)transaction_ask(op, j->rt, j->shards[i], j->body, ABORT_TIMEOUT_MS, &reply, &ignored);
}

static void run_aborts(struct operation *op, void *arg) {
  struct aborts *j = arg;
  op_parallel(op, j->n, abort_branch, j);
  arena_free(j->arena);
}

static struct aborts *aborts_of(struct arena *a, struct router *rt, const struct transaction *t) {
  struct aborts *j = arena_zalloc(a, sizeof *j);
  *j = (struct aborts){.arena = a, .rt = rt, .body = abort_body(a, t), .n = t->n};
  j->shards = arena_zalloc(a, (t->n + 1) * sizeof *j->shards);
  for (size_t i = 0; i < t->n; i++) j->shards[i] = arena_strdup(a, t->participants[i].shard);
  return j;
}

void transaction_abort_later(struct router *rt, const struct transaction *t) {
  if (t->n == 0 || rt->stopping) return;
  operation_start(rt->loop, "abort transaction", run_aborts, aborts_of(arena_new(), rt, t));
}

void transaction_abort_now(struct operation *op, struct router *rt, const struct transaction *t) {
  if (t->n > 0) op_parallel(op, t->n, abort_branch, aborts_of(op->arena, rt, t));
}
