#include "deploy/cli/watch/no_router.h"

#include "common/bson/doc.h"
#include "common/net/remote/cluster_id.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/start_note.h"
#include "common/service/start_progress.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/locate.h"

enum { REPLY_MS = 2500 };

const char *starting_daemon_text(const struct command_line *line) {
  if (!locate_is_implicit(line)) return NULL;
  const char *member = start_progress_of_container(line->arena);
  if (member) return member;
  const char *awaited = start_note_read(line->arena);
  if (!awaited) return NULL;
  return arena_printf(line->arena, "The router in this container does not listen yet. It is waiting for %s.", awaited);
}

bool check_daemon_has_started(const struct command_line *line, struct error *err) {
  const char *text = starting_daemon_text(line);
  return !text || error_set(err, ERR_HostUnreachable, "%s", text);
}

struct config_servers {
  struct remotes *remotes;
  struct uri uri;
  size_t responding, primaries, cut_off;
  bool replaced;
};

static bool is_cut_off(struct operation *op, const char *host) {
  bson_t *body = doc_of_int32(op->arena, "_shardletFaults", 1);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *reply;
  struct error ignored;
  return control_call(op, host, false, &command, &reply, &ignored) && doc_bool(reply, "isolated", false);
}

static void probe(struct operation *op, size_t i, void *ctx) {
  struct config_servers *c = ctx;
  bson_t *body = doc_of_int32(op->arena, "hello", 1);
  cluster_id_append(body);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *reply;
  struct error err;
  if (!remote_call(op, c->remotes, c->uri.hosts[i], &command, &reply, &err)) {
    if (err.code != ERR_NetworkTimeout && is_cut_off(op, c->uri.hosts[i])) c->cut_off++;
    return;
  }
  c->responding++;
  c->replaced |= cluster_id_reports_replaced(reply);
  c->primaries += doc_bool(reply, "isWritablePrimary", false);
}

void explain_no_router(struct operation *op, const struct command_line *line, struct error *err) {
  struct config_servers c = {0};
  struct error cause = *err;
  if (!check_daemon_has_started(line, err) || !error_is_network(cause.code)) return;
  if (!locate_bypasses_launcher(line))
    (void)error_set(err, cause.code, "No address of the cluster responds, and '%s' shows why. %s",
                    user_command(op->arena, "status"), cause.message);
  if (!locate_config_servers(line, &c.uri)) return;
  // Like a router's connections, these do not pass through a cut.
  c.remotes = remotes_new(op->loop, "shardlet");
  op_parallel(op, c.uri.n_hosts, probe, &c);
  remotes_close(c.remotes);
  const char *config = c.replaced ? CATALOG_REPLACED_TEXT "." : "The config servers have a primary.";
  if (!c.primaries)
    config = arena_printf(op->arena, "%zu of %zu config servers can be reached%s. " ROUTER_START_TEXT, c.responding,
                          c.uri.n_hosts, c.responding ? ", and no primary" : "");
  if (c.cut_off)
    config = arena_printf(op->arena, "%s %zu config %s cut off the network, and '%s' repairs that.", config, c.cut_off,
                          c.cut_off == 1 ? "server is" : "servers are", user_command(op->arena, "join"));
  const char *list = runs_in_pod() ? arena_printf(op->arena, "%s get pods", kubectl_command(op->arena))
                                   : arena_printf(op->arena, "%s ps -a", user_compose_command(op->arena));
  (void)error_set(err, cause.code, "No router responds. %s '%s' shows the containers. %s", config, list, cause.message);
}
