#include "common/service/faults/daemon_names.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/net/remote/control.h"

bool runs_in_container(void) {
  return getenv("SHARDLET_RUN_PREFIX") != NULL;
}

bool runs_in_pod(void) {
  return runs_in_container() && getenv("KUBERNETES_SERVICE_HOST");
}

const char *kubectl_command(struct arena *a) {
  const char *name = getenv("SHARDLET_POD_NAMESPACE");
  return name && *name ? arena_printf(a, "kubectl -n %s", name) : "kubectl";
}

int64_t own_instance(void) {
  static int64_t instance;
  if (!instance) instance = (int64_t)(random_u64() | 1);
  return instance;
}

const char *own_hostname(struct arena *a) {
  char name[256] = "localhost";
  (void)gethostname(name, sizeof name - 1);
  return arena_strdup(a, name);
}

// Returns ":port" if the id has this machine's name, and otherwise NULL.
static const char *own_port(struct arena *a, const char *id) {
  const char *own = own_hostname(a);
  size_t n = strlen(own);
  return !strncmp(id, own, n) && id[n] == ':' ? id + n : NULL;
}

bool is_loopback_host(const char *host) {
  return !strncmp(host, "127.", 4) || !strncmp(host, "localhost", 9) || !strncmp(host, "[::1]", 5);
}

const char *short_host(struct arena *a, const char *id) {
  const char *port = strrchr(id, ':');
  if (port && (strstr(id, ".svc:") || strstr(id, ".svc.cluster.local:")))
    return arena_printf(a, "%.*s%s", (int)strcspn(id, "."), id, strcmp(port, ":27017") ? port : "");
  return port && !strcmp(port, ":27017") ? arena_strndup(a, id, (size_t)(port - id)) : id;
}

const char *member_name(struct arena *a, const char *replica_set, const char *id, size_t index, size_t members) {
  if (!is_loopback_host(id) && (runs_in_container() || !own_port(a, id))) return short_host(a, id);
  return members == 1 ? replica_set : arena_printf(a, "%s-%zu", replica_set, index + 1);
}

const char *router_address(struct arena *a, const char *id) {
  const char *port = own_port(a, id);
  return port ? arena_printf(a, "127.0.0.1%s", port) : id;
}

bool control_call(struct operation *op, const char *id, bool is_router, const struct remote_command *command,
                  const bson_t **reply, struct error *err) {
  struct remotes *remotes = control_remotes(op->loop);
  const char *address = is_router ? router_address(op->arena, id) : id;
  if (remote_call(op, remotes, address, command, reply, err)) return true;
  return address != id && !*reply && err->code == ERR_HostUnreachable &&
         remote_call(op, remotes, id, command, reply, err);
}
