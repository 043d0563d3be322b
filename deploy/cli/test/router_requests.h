// Runs the router's testing commands for the launcher, which can log in as a member of the cluster.
#ifndef SHARDLET_LAUNCHER_ROUTER_REQUESTS_H
#define SHARDLET_LAUNCHER_ROUTER_REQUESTS_H

#include "deploy/cli/cluster/fleet.h"

enum { ROUTER_REQUEST_MS = 120000 };

// Returns the router's command for a control request ("report", "reset", "expire" or "label"). Returns NULL for any
// other request.
const bson_t *router_command_for(struct arena *a, const bson_t *request);
// Returns a router's reply without the fields that every reply has.
const bson_t *router_result(struct arena *a, const bson_t *reply);

// Runs an admin command on the first router that responds, or on the primary of a plain set. Sets *result to
// router_result() of its reply.
[[nodiscard]] bool router_call(struct operation *op, struct fleet *f, const bson_t *body, const bson_t **result,
                               struct error *err);
// Runs such a request, and appends the fields of the control socket's reply.
[[nodiscard]] bool router_request_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *fields,
                                      struct error *err);
// Sends the settings' shardletConfigure. If there is none and an earlier run configured the cluster, turns off chaos
// and keeps the other settings. Sets *in_force to the router's settings, or to NULL if the cluster has none.
[[nodiscard]] bool router_configure(struct operation *op, struct fleet *f, const bson_t **in_force, struct error *err);
// Stops chaos and returns the report, in the operation's arena.
[[nodiscard]] bool router_final_report(struct operation *op, struct fleet *f, const bson_t **report, struct error *err);

#endif
