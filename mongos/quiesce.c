#include "mongos/quiesce.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/realistic.h"
#include "common/service/profiling/client.h"
#include "common/service/quiesce_mode.h"
#include "common/workload/watch_database.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/transactions/transactions.h"

enum {
  POLL_MS = 2,
  NOTICE_MS = 1000,    // the time that a busy driver gets to notice the shutdown
  CONNECTING_MS = 500, // a driver that has just opened a connection may be opening more
  ABANDONED_MS = 1000, // the router does not wait for a cursor or a transaction that has been idle for this long
  IN_FLIGHT_MS = 100,  // for requests that were sent before the driver noticed the shutdown, and for aborts
};

static int64_t last_request_ms, last_statement_ms,
    last_handshake_ms; // loop time; a statement is a request in a transaction
static bool quiescing;

void quiesce_add_parameter(struct parameters *p) {
  quiesce_mode_init(p, "mongosShutdownTimeoutMillisForSignaledShutdown", NULL);
}

bool quiesce_check(struct error *err) {
  return !quiescing || error_set(err, ERR_ShutdownInProgress, "The server is in quiesce mode and will shut down");
}

static bool may_open_cursor(const struct request *r) {
  return !strcmp(r->command->name, "find") || !strcmp(r->command->name, "aggregate");
}

// Returns false for monitoring, `watch --write`, and a getMore that waits for new data. None of them ever ends.
static bool is_client_work(const struct request *r) {
  return !(r->command->flags & CMD_ANY_STATE) && !r->waited &&
         !(r->conn && (client_is_daemon(r) || is_watch_application(client_application(r))));
}

bool quiesce_admit(const struct request *r, struct error *err) {
  if (r->command->flags & CMD_OP_QUERY && doc_has(r->body, "client")) last_handshake_ms = loop_now_ms(r->op->loop);
  if (!r->conn || r->command->flags & CMD_ANY_STATE) return true;
  if (r->autocommit_given) last_statement_ms = loop_now_ms(r->op->loop);
  if (!quiescing || is_client_work(r)) last_request_ms = loop_now_ms(r->op->loop);
  if (!quiescing) return true;
  bool opens = r->autocommit_given ? r->starts_transaction : may_open_cursor(r);
  return !opens || quiesce_check(err);
}

struct running {
  size_t commands;
  size_t continued; // the commands that further requests to this router may follow
};

static bool count_running(void *ctx, struct operation *op) {
  struct running *n = ctx;
  const struct request *r = op->parent ? NULL : operation_request(op);
  if (!r || !is_client_work(r) || operation_concern(op)->client_has_left) return true;
  n->commands++;
  n->continued += r->autocommit_given || may_open_cursor(r);
  return true;
}

static struct running running_now(const struct router *rt) {
  struct running n = {0};
  operations_each(rt->loop, count_running, &n);
  return n;
}

static bool has_open_transactions(const struct router *rt) {
  __attribute__((cleanup(bson_destroy))) bson_t status = BSON_INITIALIZER;
  router_transactions_status(rt->transactions, &status);
  return doc_i64(&status, "currentOpen", 0) > 0;
}

static bool has_pinned_clients(const struct router *rt) {
  int64_t now = loop_now_ms(rt->loop);
  if (running_now(rt).continued || router_cursors_in_use(rt, ABANDONED_MS)) return true;
  // A driver may not retry a transaction whose first statement is waiting for a connection.
  bool connecting = now - last_handshake_ms < CONNECTING_MS;
  return now - last_statement_ms < ABANDONED_MS && (connecting || has_open_transactions(rt));
}

static bool is_busy(const struct router *rt) {
  return running_now(rt).commands || loop_now_ms(rt->loop) - last_request_ms < IN_FLIGHT_MS;
}

static void wait_while(struct operation *op, const struct router *rt, bool (*holds)(const struct router *rt),
                       int64_t until_ms) {
  struct error ignored;
  while (holds(rt) && loop_now_ms(op->loop) < until_ms && op_sleep(op, POLL_MS, &ignored)) continue;
}

static void await_idle_clients(struct operation *op, struct router *rt, int64_t timeout_ms) {
  struct error ignored;
  int64_t start_ms = loop_now_ms(op->loop);
  wait_while(op, rt, has_pinned_clients, start_ms + timeout_ms / 3);
  log_info("COMMAND", "Entering quiesce mode for mongos shutdown", "quiesceTimeMillis:l", timeout_ms);
  quiescing = true;
  bool monitored = rt->topology.changed.first != NULL;
  topology_bump(&rt->topology);
  // The Node.js driver does not retry a write whose connection closes just after the driver has noticed the shutdown.
  if (monitored) (void)op_sleep(op, BSON_MIN(NOTICE_MS, timeout_ms / 3), &ignored);
  wait_while(op, rt, is_busy, start_ms + timeout_ms);
  log_info("COMMAND", "Exiting quiesce mode for mongos shutdown", "runningCommands:l",
           (int64_t)running_now(rt).commands);
}

void quiesce_run(struct operation *op, void *router) {
  struct router *rt = router;
  struct error ignored;
  int64_t period_ms = quiesce_mode_begin_shutdown().ms;
  if (realistic_failures && period_ms)
    quiesce_mode_run(op, &rt->topology, loop_now_ms(op->loop) + period_ms);
  else
    await_idle_clients(op, rt, period_ms);
  if (!has_open_transactions(rt)) return;
  // The shards would otherwise keep the locks of these transactions until they expire.
  transactions_forget(rt->transactions, NULL);
  (void)op_sleep(op, IN_FLIGHT_MS, &ignored);
}
