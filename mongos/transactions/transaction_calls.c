// Sends commits and aborts to the shards. See transactions.h.
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/shard_call.h"
#include "mongos/routing/shard_errors.h"
#include "mongos/routing/shard_list.h"
#include "mongos/transactions/transactions.h"

enum { ABORT_TIMEOUT_MS = 5000 };

[[nodiscard]] static struct replica_set *set_of(struct operation *op, struct router *rt, const char *shard,
                                                struct error *err) {
  return !strcmp(shard, CONFIG_PARTICIPANT) ? rt->config : shard_list_look_up(op, rt, shard, err);
}

bool transaction_call_shard(struct operation *op, struct router *rt, const char *shard, const bson_t *body,
                            int64_t timeout_ms, const bson_t **reply, struct error *err) {
  struct replica_set *set = set_of(op, rt, shard, err);
  if (set == NULL) return false;
  const char *host;
  struct remote_command cmd = {.db = "admin", .body = body, .for_client = call_is_for_client(op)};
  if (!cmd.for_client) cmd.timeout_ms = timeout_ms;
  if (!shard_call_with_retries(op, set, READ_PRIMARY, NULL, &cmd, reply, &host, err)) {
    call_failure_for_client(err, shard, *reply);
    return false;
  }
  operation_note_concern(op, *reply);
  bson_t concern;
  if (cmd.for_client)
    *reply = call_reply_for_client(op->arena, shard, doc_doc(body, "writeConcern", &concern) ? &concern : NULL, *reply);
  return true;
}

// --- abort ---

static bson_t *abort_body(struct arena *a, const struct transaction *t) {
  bson_t *body = doc_of_int32(a, "abortTransaction", 1);
  transaction_append_id(t, body);
  return body;
}

struct abort_job {
  struct arena *arena;
  struct router *rt;
  const bson_t *body;
  const char **shards;
  size_t n;
};

static void send_abort(struct operation *op, size_t i, void *ctx) {
  const struct abort_job *job = ctx;
  const bson_t *reply;
  struct error ignored; // the shard has already aborted the transaction, or it will when the transaction expires
  (void)transaction_call_shard(op, job->rt, job->shards[i], job->body, ABORT_TIMEOUT_MS, &reply, &ignored);
}

static void run_aborts(struct operation *op, void *arg) {
  struct abort_job *job = arg;
  op_parallel(op, job->n, send_abort, job);
  arena_free(job->arena);
}

static struct abort_job *abort_job_new(struct arena *a, struct router *rt, const struct transaction *t) {
  struct abort_job *job = arena_zalloc(a, sizeof *job);
  *job = (struct abort_job){.arena = a, .rt = rt, .body = abort_body(a, t), .n = t->n};
  job->shards = arena_zalloc(a, (t->n + 1) * sizeof *job->shards);
  for (size_t i = 0; i < t->n; i++) job->shards[i] = arena_strdup(a, t->participants[i].shard);
  return job;
}

void transaction_abort_later(struct router *rt, const struct transaction *t) {
  if (t->n == 0 || rt->stopping) return;
  operation_start(rt->loop, "abort transaction", run_aborts, abort_job_new(arena_new(), rt, t));
}

void transaction_abort_now(struct operation *op, struct router *rt, const struct transaction *t) {
  if (t->n > 0) op_parallel(op, t->n, send_abort, abort_job_new(op->arena, rt, t));
}

struct primary_search {
  struct router *rt;
  const struct transaction *t;
};

static void await_primary(struct operation *op, size_t i, void *ctx) {
  const struct primary_search *search = ctx;
  const char *host;
  struct error ignored; // the command has already failed
  struct replica_set *set = set_of(op, search->rt, search->t->participants[i].shard, &ignored);
  if (set != NULL) (void)replica_set_select(op, set, READ_PRIMARY, NULL, &host, &ignored);
}

void transaction_await_primaries(struct operation *op, struct router *rt, const struct transaction *t) {
  struct error ignored; // the command has already failed
  if (t->n > 0)
    op_parallel(op, t->n, await_primary, &(struct primary_search){rt, t});
  else
    (void)shard_list_await(op, rt, &ignored); // MongoDB's router enlists a participant before it looks up the shard.
}
