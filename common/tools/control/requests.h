// The handlers of the fault commands (controller.h). Every function that takes an operation may yield.
// A request must come from fault_options_read().
#ifndef SHARDLET_CONTROL_REQUESTS_H
#define SHARDLET_CONTROL_REQUESTS_H

#include "common/tools/control/controller.h"

// Returns the handler of a command such as "step-down", or NULL.
fault_request *fault_request_find(const char *name);

[[nodiscard]] fault_request request_cut, request_join, request_delay, request_lag, request_hold, request_release,
    request_step_down, request_stall;

// Makes a primary hand over to a secondary, and waits for the successor.
[[nodiscard]] bool step_down_primary(struct operation *op, const struct controller *c,
                                     const struct roster_daemon *primary, struct election *outcome, struct error *err);
// Returns those daemons of a region that are the primaries of their sets. Does not yield.
struct daemon_list step_down_targets(const struct roster *r, const struct daemon_list *asked);
// Returns true if the set has a secondary.
bool step_down_has_successor(const struct roster *r, const char *set);

// Ends the stalls of the daemons, and returns those that had one. It uses only the controller's hook `announce`.
struct daemon_list stalls_end(struct operation *op, const struct controller *c, const struct daemon_list *daemons);
// Describes a result of stalls_end() that is not empty.
const char *stalls_ended_text(struct arena *a, const struct daemon_list *ended);

// Waits until an operation reaches the hold, ends the hold on the other members, and announces the event.
void cluster_hold_follow(struct operation *op, const struct controller *c);
// Describes a hold in a sentence, from the fields of the reply to "hold". The result contains a client's namespace.
const char *cluster_hold_text(struct arena *a, const bson_t *hold);
// Merges the `hold` of a member's _shardletFaults into `cluster`, which starts empty and stays so if there is no hold.
// After all members, `cluster` has the fields of the reply to "hold".
void cluster_hold_merge(bson_t *cluster, const bson_t *hold, const char *shard, const char *host);

#endif
