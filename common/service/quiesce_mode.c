#include "common/service/quiesce_mode.h"

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"
#include "common/net/server/connection.h"
#include "common/service/daemon.h"
#include "common/service/profiling/client.h"

enum { DEFAULT_PERIOD_SECONDS = 15 };

static int64_t signaled_ms = DEFAULT_PERIOD_SECONDS * 1000L;
static int64_t commanded_ms = -1; // is negative unless the command has begun the shutdown
static int64_t mode_end_ms;       // loop time
static bool has_begun, is_on;
static shutdown_condition *may_shut_down;

void quiesce_mode_init(struct parameters *p, const char *parameter, shutdown_condition *condition) {
  parameters_add_int(p, parameter, &signaled_ms, 0, INT32_MAX, true);
  may_shut_down = condition;
}

struct quiesce_period quiesce_mode_begin_shutdown(void) {
  has_begun = true;
  return (struct quiesce_period){commanded_ms < 0 ? signaled_ms : commanded_ms, .is_signaled = commanded_ms < 0};
}

void quiesce_mode_run(struct operation *op, struct topology *topology, int64_t end_ms) {
  INVARIANT(realistic_failures && has_begun && !is_on);
  int64_t ms = end_ms - loop_now_ms(op->loop);
  if (ms <= 0 || !op_check(op, NULL)) return;
  log_info("REPL", "Entering quiesce mode for shutdown", "quiesceTimeMillis:l", ms);
  is_on = true;
  mode_end_ms = end_ms;
  topology_bump(topology);
  (void)op_sleep(op, ms, NULL);
  log_info("REPL", "Exiting quiesce mode for shutdown", NULL);
}

bool quiesce_mode_is_on(void) {
  return is_on;
}

void quiesce_mode_append_state(bson_t *reply) {
  if (!is_on) return;
  BSON_APPEND_BOOL(reply, "quiescing", true);
  if (commanded_ms < 0) BSON_APPEND_BOOL(reply, "signaled", true);
}

// The cluster's daemons and tools may still connect. Replication, a router's cursors and `shardlet status` would
// otherwise depend on the connections that happen to be open.
[[nodiscard]] static bool check_hello(struct request *r, const struct topology *topology, struct error *err) {
  if (!is_on || (client_is_daemon(r) && doc_has(r->body, "client"))) return true;
  (void)error_set(err, ERR_ShutdownInProgress, "The server is in quiesce mode and will shut down");
  bson_t *extra = arena_bson(r->op->arena);
  BSON_APPEND_INT64(extra, "remainingQuiesceTimeMillis", BSON_MAX(mode_end_ms - loop_now_ms(r->op->loop), 0));
  topology_append(topology, extra);
  err->extra = extra;
  return false;
}

bool quiesce_mode_await_topology(struct request *r, struct topology *topology, struct error *err) {
  return check_hello(r, topology, err) && topology_await(r, topology, err) && check_hello(r, topology, err);
}

[[nodiscard]] static bool read_period(const struct request *r, int64_t *ms, struct error *err) {
  bson_iter_t it;
  if (doc_get(r->body, "timeoutSecs", &it) && !iter_is_number(&it))
    return error_set(err, ERR_TypeMismatch, "BSON field 'shutdown.timeoutSecs' is the wrong type, expected a number");
  int64_t seconds = doc_i64(r->body, "timeoutSecs", DEFAULT_PERIOD_SECONDS);
  *ms = BSON_MIN(BSON_MAX(seconds, 0), INT32_MAX) * 1000;
  return true;
}

bool quiesce_mode_shutdown_command(struct request *r, struct error *err) {
  int64_t ms = 0, began_ms = loop_now_ms(r->op->loop);
  if (!read_period(r, &ms, err)) return false;
  r->waited = true;
  if (!has_begun && may_shut_down && !doc_bool(r->body, "force", false) && !may_shut_down(r, ms, err)) return false;
  if (!has_begun) { // A second signal would end the period.
    has_begun = true;
    commanded_ms = BSON_MAX(began_ms + ms - loop_now_ms(r->op->loop), 0);
    daemon_shutdown(r->op->loop);
  }
  struct event never = {0};
  if (!r->conn || event_wait(r->op, &never, err)) return true;
  connection_close(r->conn);
  return error_set(err, ERR_ClientDisconnect, "The server is shutting down"); // suppresses the reply
}
