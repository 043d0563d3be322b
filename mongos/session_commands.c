// The router's part of the session commands. It ends a session's cursors and transaction here, and forwards kills to
// the shards.
#include "common/bson/doc.h"
#include "common/service/session_commands.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/transactions/transactions.h"

enum { KILL_TIMEOUT_MS = 5000 };

static struct logical_sessions *sessions_of(const struct request *r) {
  return router_of(r)->sessions;
}

static void release(const struct request *r, const uint8_t lsid[16]) {
  router_cursors_kill_session(router_of(r)->cursors, lsid);
  transactions_forget(router_of(r)->transactions, lsid);
}

// --- killing ---

struct member_calls {
  struct router *rt;
  const char **hosts;
  const bson_t *body;
};

static void kill_on_member(struct operation *op, size_t i, void *ctx) {
  const struct member_calls *c = ctx;
  struct remote_command cmd = {.db = "admin", .body = c->body, .timeout_ms = KILL_TIMEOUT_MS};
  const bson_t *reply;
  struct error ignored; // best effort; an unreachable member cannot serve the session
  (void)remote_call(op, c->rt->remotes, c->hosts[i], &cmd, &reply, &ignored);
}

// Forwards the kill to every member of every shard, because other routers may be running the session's commands there,
// even on secondaries.
[[nodiscard]] static bool kill_on_shards(struct request *r, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  struct shard_type *shards;
  size_t n, n_all = 0, cap = 0;
  if (!shard_registry_latest(r->op, rt->shards, &shards, &n, err)) return false;
  const char **all = NULL, **hosts, *name;
  for (size_t i = 0; i < n; i++) {
    size_t members;
    if (!replica_set_parse(a, shards[i].host, &name, &hosts, &members, err)) return false;
    for (size_t k = 0; k < members; k++) {
      ARENA_PUSH(a, all, n_all, cap, hosts[k]);
    }
  }
  bson_t *body = arena_bson(a);
  doc_append_iter(body, NULL, &r->first);
  struct member_calls calls = {.rt = rt, .hosts = all, .body = body};
  if (n_all > 0) op_parallel(r->op, n_all, kill_on_member, &calls);
  return true;
}

const struct session_hooks router_session_hooks = {
    .sessions = sessions_of, .release = release, .forward_kill = kill_on_shards};
