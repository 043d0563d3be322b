// shardletReset and shardletExpire.
//
// A reset spares admin, config, system.* and the databases of `shardlet watch --write`.
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"
#include "common/net/server/disconnects.h"
#include "common/tools/control/health.h"
#include "common/workload/names.h"
#include "common/workload/watch_database.h"
#include "mongos/tools/chaos/orphans.h"
#include "mongos/routing/shard_call.h"
#include "mongos/tools/testing/internal.h"
#include "mongos/tools/testing/peers.h"

enum { PARALLEL_DELETES = 32, CHECK_MS = 2000 };

struct reset {
  struct router *rt;
  struct arena *arena;
  struct names namespaces;
  size_t next; // the first namespace that no worker has taken
  int64_t deleted;
  struct error failure; // its code is 0 if nothing has failed
};

static const struct shard_call *call_primaries(struct request *r, const struct shard_type *shards, size_t n,
                                               const char *command) {
  struct arena *a = r->op->arena;
  struct target *targets = arena_alloc(a, n * sizeof *targets);
  for (size_t i = 0; i < n; i++) targets[i] = target_unversioned(shards[i].name);
  bson_t *body = doc_of_int32(a, command, 1);
  struct shard_call *calls = shard_calls_new(a, targets, n, body);
  if (n > 0) shard_calls_run(r, r->op, calls, n, CALL_DDL);
  return calls;
}

// Fails if the primary of a shard is stalled or locked. A shard that does not reply passes, because it may be electing.
[[nodiscard]] static bool check_shards_unblocked(struct request *r, struct error *err) {
  struct operation *op = r->op;
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(op, router_of(r)->shards, true, &shards, &n, err)) return false;
  int64_t deadline_ms = op->deadline_ms;
  op_deadline_in(op, CHECK_MS, op->deadline_code ? op->deadline_code : ERR_ExceededTimeLimit);
  const struct shard_call *calls = call_primaries(r, shards, n, "_shardletFaults");
  op->deadline_ms = deadline_ms;
  for (size_t i = 0; i < n; i++)
    if (calls[i].ok && !health_check_unblocked(op->arena, calls[i].reply, shards[i].name, err)) return false;
  return true;
}

[[nodiscard]] static bool list_collections(struct operation *op, struct reset *x, const char *db, struct error *err) {
  bson_t *body = BCON_NEW("listCollections", BCON_INT32(1), "nameOnly", BCON_BOOL(true), "filter", "{", "type", "{",
                          "$ne", "view", "}", "}", "cursor", "{", "batchSize", BCON_INT32(INT32_MAX), "}");
  const bson_t *reply = own_command(op, x->rt, db, body, err);
  struct names *all = &x->namespaces;
  if (reply == NULL) return false;
  for (bson_iter_t it = doc_iter(part_at(op->arena, reply, "cursor.firstBatch")); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    const char *name = doc_str(entry, "name", "");
    if (strncmp(name, "system.", strlen("system.")) == 0) continue;
    ARENA_PUSH(x->arena, all->list, all->n, all->capacity, arena_printf(x->arena, "%s.%s", db, name));
  }
  return true;
}

[[nodiscard]] static bool delete_documents(struct operation *op, struct reset *x, const char *ns, struct error *err) {
  bson_t *body = BCON_NEW("delete", BCON_UTF8(namespace_collection(ns)), "deletes", "[", "{", "q", "{", "}", "limit",
                          BCON_INT32(0), "}", "]");
  append_majority(body); // waits only for the commit, because a delay may last for hours
  const bson_t *reply = command_on(op, x->rt, ns, body, err);
  if (reply == NULL) return false;
  x->deleted += doc_i64(reply, "n", 0);
  const bson_t *failure = part_at(op->arena, reply, "writeErrors.0");
  return bson_empty(failure) ||
         error_set(err, (int32_t)doc_i64(failure, "code", 0), "%s", doc_str(failure, "errmsg", ""));
}

// Deleting all documents is idempotent, so a delete that a failover or a migration interrupts is repeated.
static void delete_worker(struct operation *op, size_t worker, void *ctx) {
  struct reset *x = ctx;
  while (x->next < x->namespaces.n && x->failure.code == 0) {
    const char *ns = x->namespaces.list[x->next++];
    struct error err;
    for (int tries = 1; !delete_documents(op, x, ns, &err); tries++) {
      bool transient = error_is_retriable(err.code) || err.code == ERR_QueryPlanKilled;
      if (transient && tries < STALE_RETRIES && stale_pause(op, tries, &err)) continue;
      error_prefix(&err, "Could not delete the documents of %s", ns);
      error_copy(&x->failure, &err, x->arena);
      return;
    }
  }
}

bool run_end_survivors(struct request *r, bson_t *reply, struct error *err) {
  return server_end_survivors(r->op, router_of(r)->server, err);
}

// The writes of disconnected clients would otherwise reach the next test.
[[nodiscard]] static bool end_survivors_everywhere(struct request *r, struct error *err) {
  struct peer_reply *replies;
  size_t n;
  bson_t *body = doc_of_int32(r->op->arena, "_shardletEndSurvivors", 1);
  return server_end_survivors(r->op, router_of(r)->server, err) &&
         other_routers_call(r->op, router_of(r), body, &replies, &n, err);
}

bool run_reset(struct request *r, bson_t *reply, struct error *err) {
  struct reset x = {.rt = router_of(r), .arena = r->op->arena};
  const bson_t **databases;
  size_t n;
  if (!check_shards_unblocked(r, err)) return false;
  if (realistic_failures && !end_survivors_everywhere(r, err)) return false;
  recorder_before_emptying(r, NULL);
  if (!catalog_find(r->op, x.rt->config, "databases", arena_bson(x.arena), NULL, 0, &databases, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    const char *db = doc_str(databases[i], "_id", "");
    if (is_watch_database(db)) continue; // its writer would report the documents as lost
    if (!namespace_is_internal(db) && !list_collections(r->op, &x, db, err)) return false;
  }
  n = x.namespaces.n;
  if (n > 0) op_parallel(r->op, n < PARALLEL_DELETES ? n : PARALLEL_DELETES, delete_worker, &x);
  if (x.failure.code != 0) {
    *err = x.failure;
    return false;
  }
  if (!orphans_purge(r->op, x.rt, err)) return error_prefix(err, "Could not delete the orphans");
  doc_append_num(reply, "collections", (int64_t)n);
  doc_append_num(reply, "deleted", x.deleted);
  return true;
}

bool run_expire(struct request *r, bson_t *reply, struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!check_shards_unblocked(r, err) || !shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n, err))
    return false;
  const struct shard_call *calls = call_primaries(r, shards, n, "_shardletExpire");
  int64_t deleted = 0;
  for (size_t i = 0; i < n; i++) {
    if (!calls[i].ok) {
      *err = calls[i].err;
      return false;
    }
    deleted += doc_i64(calls[i].reply, "deleted", 0);
  }
  doc_append_num(reply, "deleted", deleted);
  return true;
}
