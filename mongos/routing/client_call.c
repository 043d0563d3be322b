// See client_call.h.
#include "mongos/routing/client_call.h"

#include <string.h>

#include "common/net/loop/operation_internal.h"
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
