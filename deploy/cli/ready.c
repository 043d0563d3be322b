// The probe sends only hello, which needs no login. It uses no control connection, so a daemon that is cut off is not
// ready, as after a real network failure.
#include "deploy/cli/ready.h"

#include <signal.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/start_progress.h"
#include "deploy/cli/option_rows.h"
#include "deploy/cli/text.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/uri.h"
#include "deploy/cli/watch/no_router.h"

enum { REPLY_MS = 4000 }; // The Helm chart ends a probe after five seconds.

static const struct option ready_options[] = {
    NUMBER("port", "N", 1, 65535, "Check the daemon on this port of 127.0.0.1 (default: 27017)."),
    STRING("uri", "URI", "Check every host of this connection string, with its TLS options."),
    {0},
};

const struct option_group ready_group = {NULL, ready_options, false};

struct probe {
  struct uri uri;
  struct error err;
  bool ready;
};

// Returns NULL if the daemon is ready. A router or a standalone server replies like a primary, and a router replies
// only while it serves clients.
static const char *obstacle(const bson_t *hello) {
  if (doc_bool(hello, "isWritablePrimary", false)) return NULL;
  if (!doc_has(hello, "setName")) return "its replica set has not been initiated, or has not added it yet";
  if (!doc_bool(hello, "secondary", false) && !doc_bool(hello, "arbiterOnly", false))
    return "it is copying or recovering its data, is in maintenance mode, or was removed from its replica set";
  if (!doc_has(hello, "primary")) return "it knows no primary";
  // The set would lose its majority if a rolling restart continued with the next member now.
  return doc_bool(hello, "votePending", false) ? "its vote does not count yet, because it has not caught up" : NULL;
}

[[nodiscard]] static bool check_daemon(struct operation *op, struct remotes *remotes, const struct uri *uri,
                                       const char *host, struct error *err) {
  bson_t *body = ARENA_BCON(op->arena, "hello", BCON_INT32(1));
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *hello;
  struct error cause;
  const char *reason = remote_call(op, remotes, host, &command, &hello, &cause) ? obstacle(hello) : cause.message;
  if (!reason) return uri_check_hello(uri, host, hello, err);
  if (strstr(reason, "takes TLS only"))
    reason = arena_printf(op->arena, "it requires TLS, so pass --uri 'mongodb://%s/?tls=true&tlsCAFile=FILE'", host);
  return error_set(err, ERR_OperationFailed, "%s is not ready: %s.", host, reason);
}

static void run(struct operation *op, void *probe) {
  struct probe *p = probe;
  struct remotes *remotes = remotes_new(op->loop, "shardlet");
  p->ready = true;
  for (size_t i = 0; p->ready && i < p->uri.n_hosts; i++)
    p->ready = check_daemon(op, remotes, &p->uri, p->uri.hosts[i], &p->err);
  remotes_close(remotes);
  loop_stop(op->loop);
}

[[nodiscard]] static bool select_daemons(const struct command_line *line, struct uri *uri, struct error *err) {
  const struct options *o = line->options;
  if (options_has(o, "uri") && options_has(o, "port"))
    return error_set(err, ERR_BadValue, "--uri cannot be combined with --port.");
  if (getenv(GAME_DAY_VARIABLE) && locate_is_implicit(line)) {
    locate_select(line, false);
    return locate_routers(line, uri, err);
  }
  const char *local = arena_printf(line->arena, "mongodb://127.0.0.1:%ld/", options_int(o, "port", DEFAULT_PORT));
  return uri_parse(line->arena, options_string(o, "uri", local), uri, err);
}

int command_ready(const char *name, struct command_line *line) {
  struct probe p = {0};
  if (!select_daemons(line, &p.uri, &p.err) || !check_daemon_has_started(line, &p.err)) return print_error(&p.err);
  log_set_verbosity(LOG_FATAL);
  (void)signal(SIGPIPE, SIG_IGN);
  struct loop *loop = loop_new();
  loop_secure(loop, p.uri.security);
  (void)operation_start(loop, "ready", run, &p);
  loop_run(loop);
  loop_free(loop);
  const char *starting = p.ready || options_has(line->options, "uri") ? NULL : start_progress_of_container(line->arena);
  if (starting) (void)error_set(&p.err, ERR_HostUnreachable, "%s", starting);
  return p.ready ? 0 : print_error(&p.err);
}
