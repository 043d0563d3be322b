// The part of the command `delay` that makes the links between daemons slow (common/service/faults/link_delays.h).
#ifndef SHARDLET_CONTROL_LINK_DELAY_REQUEST_H
#define SHARDLET_CONTROL_LINK_DELAY_REQUEST_H

#include "common/tools/control/controller.h"

// Returns true if a request of `delay` has a region or `from`, so that it concerns only links. Does not yield.
bool delay_names_links(const bson_t *request);
// Runs such a request.
[[nodiscard]] fault_request request_link_delay;
// Ends the delays of links that a request with the duration 0 names, or all of them if it has no target. Sets *text to a
// description, or to NULL if there were none. May yield.
[[nodiscard]] bool link_delays_end(struct operation *op, const struct controller *c, const bson_t *request,
                                   const char **text, struct error *err);

#endif
