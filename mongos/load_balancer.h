// Support for drivers with loadBalanced=true. Such a driver cannot choose its router, so it keeps each cursor and each
// transaction on one connection. If that connection closes, the router ends them. No function here yields.
#ifndef SHARDLET_MONGOS_LOAD_BALANCER_H
#define SHARDLET_MONGOS_LOAD_BALANCER_H

#include "mongos/router.h"

// Opens the port of the parameter loadBalancerPort, if it is set.
[[nodiscard]] bool load_balancer_listen(struct router *rt, struct error *err);
// Appends serviceId to the reply of a hello on that port. Rejects a handshake there that lacks loadBalanced: true.
[[nodiscard]] bool load_balancer_hello(const struct request *r, bson_t *reply, struct error *err);
// Ties the request's transaction and the reply's cursor to the request's connection, if it came through that port.
void load_balancer_pin(const struct request *r, const bson_t *reply);

#endif
