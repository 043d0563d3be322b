// See client_call.h.
#include "mongos/routing/client_call.h"

#include <string.h>

#include "common/net/loop/operation_internal.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/realistic.h"
#include "mongos/router_hooks.h"

bool call_is_for_client(const struct operation *op) {
  if (!realistic_failures || !operation_serves_client(op)) return false;
  const struct operation *running = op;
  while (running != NULL && operation_request(running) == NULL) running = running->parent;
  if (running == NULL) return false;
  const struct request *r = operation_request(running);
  // The router accesses its own state in the config database under locks that other requests need.
  if (r->conn == NULL && strcmp(r->db, "config") == 0) return false;
  return !hooks_of(r)->holds_claim(router_of(r), op);
}

bool client_await_config_primary(struct operation *op, struct router *rt, const char *noun, const char *ns,
                                 struct error *err) {
  COORDINATED_WORK(op, call_is_for_client(op) ? noun : NULL, ns);
  return frozen_await(op, rt->remotes, replica_set_primary(rt->config), err);
}
