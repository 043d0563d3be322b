// Distinguishes the calls that carry a client's request from the router's own calls, for realisticFailures.
#ifndef SHARDLET_MONGOS_CLIENT_CALL_H
#define SHARDLET_MONGOS_CLIENT_CALL_H

#include "common/net/loop/operation.h"

struct router;

// Returns the value of remote_command.for_client for a call that the operation makes now. It is false without
// realisticFailures, for background work, and if other requests would have to wait for the call. Does not yield.
bool call_is_for_client(const struct operation *op);
// Waits while the config primary is frozen, if the operation's calls are for a client (common/net/remote/frozen.h).
// `noun` and `ns` name the request for users, and `ns` may be NULL. Fails only if the operation ends.
[[nodiscard]] bool client_await_config_primary(struct operation *op, struct router *rt, const char *noun,
                                               const char *ns, struct error *err);

#endif
