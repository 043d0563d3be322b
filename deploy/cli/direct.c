#include "deploy/cli/direct.h"

#include <signal.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/control.h"
#include "common/service/regions.h"
#include "common/service/requests/known_fields.h"
#include "common/tools/control/target.h"

enum { PING_MS = 3000, LAST_PING_MS = 15000, LOGIN_MS = 30000, CHECK_MS = 1000, POLL_MS = 50, RESTART_MS = 90000 };

struct call {
  struct arena *arena;
  const struct uri *uri;
  struct remotes *remotes;
  const char *host, *db;
  const bson_t *command, *reply;
  bool control;
  struct error *err;
};

// Returns true if any reply arrives.
[[nodiscard]] static bool responds(struct operation *op, const struct call *c, int64_t timeout_ms, struct error *err) {
  const bson_t *reply;
  bson_t *body = doc_of_int32(op->arena, "ping", 1);
  struct remote_command ping = {.db = "admin", .body = body, .timeout_ms = timeout_ms, .probe = true};
  return remote_call(op, c->remotes, c->host, &ping, &reply, err) || reply;
}

static void send_command(struct operation *op, struct call *c) {
  struct remote_command command = {.db = c->db, .body = c->command};
  const bson_t *reply;
  op_deadline_in(op, LOGIN_MS, ERR_NetworkTimeout);
  if (c->uri->user && !uri_log_in(op, c->remotes, c->uri, c->host, c->err)) return;
  op->deadline_ms = OPERATION_NO_DEADLINE;
  if (remote_call(op, c->remotes, c->host, &command, &reply, c->err)) c->reply = doc_copy(c->arena, reply);
}

// A command can wait for an election or a hold, so it has no time limit. It ends if its host stops responding.
static void send_or_supervise(struct operation *op, size_t branch, void *ctx) {
  struct call *c = ctx;
  struct error err;
  if (branch == 0) {
    send_command(op, c);
    op_end_siblings(op);
    return;
  }
  while (op_sleep(op, CHECK_MS, &err))
    if (!responds(op, c, LAST_PING_MS, &err) && !op->killed) remotes_interrupt(c->remotes, c->host, true);
}

static void explain(const struct call *c) {
  if (c->err->code == ERR_CommandNotFound)
    (void)error_set(c->err, ERR_CommandNotFound, "%s is not a shardlet %s, or its version is too old.", c->host,
                    c->control ? "daemon" : "router");
}

// A controller that kills, pauses or restarts itself cannot wait for the outcome. Returns true if the command would do that to
// the current host as part of a region.
static bool halts_own_region(struct operation *op, const struct call *c) {
  const char *region = target_region(doc_str(c->command, "what", NULL));
  if (!region || !known_fields_contain("kill pause restart", doc_str(c->command, "shardletFault", ""))) return false;
  struct remote_command ask = {
      .db = "admin", .body = doc_of_int32(op->arena, "_shardletFaults", 1), .timeout_ms = PING_MS};
  const bson_t *reply;
  struct error ignored; // The command itself reports the error.
  return (!c->uri->user || uri_log_in(op, c->remotes, c->uri, c->host, &ignored)) &&
         remote_call(op, c->remotes, c->host, &ask, &reply, &ignored) &&
         !strcmp(doc_str(reply, REGION_FIELD, ""), region);
}

static void send_to_host(struct operation *op, struct call *c) {
  op_parallel(op, 2, send_or_supervise, c);
  if (!c->reply) explain(c);
}

// Skips the hosts of other replica sets, as a driver does.
static void try_hosts(struct operation *op, struct call *c) {
  struct error first = {0};
  const char *last_resort = NULL;
  for (size_t i = 0; i < c->uri->n_hosts; i++) {
    c->host = c->uri->hosts[i];
    int64_t timeout_ms = i + 1 < c->uri->n_hosts ? PING_MS : LAST_PING_MS;
    if (responds(op, c, timeout_ms, c->err) && uri_check_set(op, c->remotes, c->uri, c->host, timeout_ms, c->err)) {
      if (halts_own_region(op, c)) {
        last_resort = c->host;
        continue;
      }
      send_to_host(op, c);
      if (c->reply || c->control || !error_is_network(c->err->code)) return;
    }
    if (i == 0 || c->err->code == ERR_InvalidReplicaSetConfig) first = *c->err;
  }
  if (last_resort) {
    c->host = last_resort;
    send_to_host(op, c);
  } else if (first.code == ERR_InvalidReplicaSetConfig) {
    *c->err = first;
  } else {
    (void)error_set(c->err, first.code, "No router or member responds. %s", first.message);
  }
}

bool direct_call(struct operation *op, const struct uri *uri, const char *db, const bson_t *command,
                 const bson_t **reply, struct error *err) {
  struct call c = {op->arena, uri, remotes_new(op->loop, "shardlet"), .db = db, .command = command, .err = err};
  try_hosts(op, &c);
  remotes_close(c.remotes);
  return (*reply = c.reply) != NULL;
}

struct work {
  bool (*fn)(struct operation *op, void *ctx, struct error *err);
  void *ctx;
  struct error *err;
  bool ok;
};

static void run(struct operation *op, void *arg) {
  struct work *w = arg;
  w->ok = w->fn(op, w->ctx, w->err);
  w->err->extra = NULL; // it was in the operation's arena
  loop_stop(op->loop);
}

bool direct_run(const struct uri *uri, bool (*fn)(struct operation *op, void *ctx, struct error *err), void *ctx,
                struct error *err) {
  struct work w = {fn, ctx, err};
  log_set_verbosity(LOG_FATAL);
  (void)signal(SIGPIPE, SIG_IGN);
  struct loop *loop = loop_new();
  loop_secure(loop, uri->security);
  (void)operation_start(loop, "request", run, &w);
  loop_run(loop);
  loop_free(loop);
  return w.ok;
}

// A daemon cannot report the end of its own restart, so a script's next command could otherwise overlap with it.
static void await_restart(struct operation *op, struct call *c) {
  bool has_stopped = false;
  op_deadline_in(op, RESTART_MS, ERR_ExceededTimeLimit);
  while (op_sleep(op, POLL_MS, c->err)) {
    if (!responds(op, c, PING_MS, c->err))
      has_stopped = true;
    else if (has_stopped)
      return;
  }
  c->reply = NULL;
  (void)error_set(c->err, ERR_OperationFailed, "%s has not returned from its restart. See its log.", c->host);
}

[[nodiscard]] static bool run_command(struct operation *op, void *ctx, struct error *err) {
  struct call *c = ctx;
  c->remotes = c->control ? control_remotes(op->loop) : remotes_new(op->loop, "shardlet");
  try_hosts(op, c);
  if (c->reply && doc_has(c->reply, "restarting")) await_restart(op, c);
  remotes_close(c->remotes);
  return c->reply != NULL;
}

const bson_t *direct_command(struct arena *a, const struct uri *uri, bool control, const bson_t *command,
                             struct error *err) {
  struct call c = {.arena = a, .uri = uri, .db = "admin", .command = command, .control = control, .err = err};
  return direct_run(uri, run_command, &c, err) ? c.reply : NULL;
}
