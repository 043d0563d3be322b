// Distinguishes the calls that carry a client's request from the router's own calls, for realisticFailures.
#ifndef SHARDLET_MONGOS_CLIENT_CALL_H
#define SHARDLET_MONGOS_CLIENT_CALL_H

#include "common/net/loop/operation.h"

// Returns the value of remote_command.for_client for a call that the operation makes now. It is false without
// realisticFailures, for background work, and if other requests would have to wait for the call. Does not yield.
bool call_is_for_client(const struct operation *op);

#endif
