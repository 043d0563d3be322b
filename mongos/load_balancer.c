// See load_balancer.h.
#include "mongos/load_balancer.h"

#include "common/bson/doc.h"
#include "common/net/server/balanced.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/transactions/transactions.h"

enum { LOAD_BALANCER_SUPPORT_MISMATCH = 354 }; // the error code LoadBalancerSupportMismatch

static void connection_closed(void *router, uint64_t connection) {
  struct router *rt = router;
  router_cursors_kill_pinned(rt->cursors, connection);
  transactions_abort_pinned(rt->transactions, connection);
}

bool load_balancer_listen(struct router *rt, struct error *err) {
  if (rt->load_balancer_port == 0) return true;
  if (rt->load_balancer_port == server_port(rt->server))
    return error_set(err, ERR_BadValue, "loadBalancerPort must differ from --port");
  return server_listen_balanced(rt->server, (int)rt->load_balancer_port, connection_closed, err);
}

static bool is_balanced(const struct request *r) {
  return r->conn != NULL && connection_is_balanced(r->conn);
}

bool load_balancer_hello(const struct request *r, bson_t *reply, struct error *err) {
  if (!is_balanced(r)) return true;
  if (doc_bool(r->body, "loadBalanced", false))
    return BSON_APPEND_OID(reply, "serviceId", &router_of(r)->topology.process);
  return !doc_has(r->body, "client") ||
         error_set(err, LOAD_BALANCER_SUPPORT_MISMATCH,
                   "This port is for a load balancer. Connect with the option loadBalanced=true");
}

void load_balancer_pin(const struct request *r, const bson_t *reply) {
  if (r->conn == NULL) return;
  uint64_t connection = is_balanced(r) ? connection_id(r->conn) : 0;
  if (r->transaction != NULL) r->transaction->pinned_to = connection;
  if (connection != 0) router_cursor_pin(router_of(r), reply, connection);
}
