// Sessions: what they have on this router ends here, what they have on the shards there.
#include "common/bson/doc.h"
#include "common/service/logical_sessions.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/transactions/transactions.h"

enum { KILL_TIMEOUT_MS = 5000 };

static bool run_start_session(struct request *r, bson_t *reply, struct error *err) {
  session_append_new(reply);
  return true;
}

static void forget(struct router *rt, const uint8_t lsid[16]) {
  router_cursors_kill_session(rt->cursors, lsid);
  transactions_forget(rt->transactions, lsid);
  logical_sessions_forget(rt->sessions, lsid);
}

static bool run_end_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    forget(router_of(r), ids[i]);
    logical_sessions_remove_record(router_of(r)->sessions, ids[i]);
  }
  return true;
}

static bool run_refresh_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    if (!logical_sessions_use(router_of(r)->sessions, r, ids[i], err)) return false;
  }
  return true;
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
  struct error ignored; // a member that does not answer runs nothing for anybody
  (void)remote_call(op, c->rt->remotes, c->hosts[i], &cmd, &reply, &ignored);
}

// Other routers' commands run on the shards, on secondaries too: every member hears of it.
static bool kill_on_shards(struct request *r, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  struct shard_type *shards;
  size_t n, n_all = 0, cap = 0;
  if (!shard_registry_all(r->op, rt->shards, false, &shards, &n, err)) return false;
  const char **all = NULL, **hosts, *name;
  for (size_t i = 0; i < n; i++) {
    size_t members;
    if (!replica_set_parse(a, shards[i].host, &name, &hosts, &members, err)) return false;
    for (size_t k = 0; k < members; k++) {
      all = arena_grow(a, all, n_all, &cap, sizeof *all);
      all[n_all++] = hosts[k];
    }
  }
  bson_t *body = arena_bson(a);
  doc_append_iter(body, NULL, &r->first);
  struct member_calls calls = {.rt = rt, .hosts = all, .body = body};
  if (n_all > 0) op_parallel(r->op, n_all, kill_on_member, &calls);
  return true;
}

static bool run_kill_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    session_operations_kill(r, ids[i]);
    forget(router_of(r), ids[i]);
  }
  return n == 0 || kill_on_shards(r, err);
}

static bool run_kill_all_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_operations_kill(r, NULL);
  forget(router_of(r), NULL);
  return kill_on_shards(r, err);
}

const struct command router_session_commands[] = {
    {"startSession", NULL, CMD_ANY_STATE, run_start_session, "Returns a new session id."},
    {"endSessions", NULL, CMD_ANY_STATE, run_end_sessions, "Ends sessions and closes their cursors."},
    {"refreshSessions", NULL, CMD_ANY_STATE, run_refresh_sessions, "Keeps sessions from expiring."},
    {"killSessions", NULL, CMD_ANY_STATE, run_kill_sessions, "Kills sessions and their operations."},
    {"killAllSessions", NULL, CMD_ANY_STATE, run_kill_all_sessions, "Kills all sessions and their operations."},
    {NULL, NULL, 0, NULL, NULL},
};
