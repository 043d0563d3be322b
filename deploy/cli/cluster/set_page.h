// The live view of a plain replica set, which the launcher serves itself on the port after the last member.
//
// That port does not belong to the cluster. If it is taken, or if a daemon or another launcher needs it later, the page
// moves to a free port.
#ifndef SHARDLET_LAUNCHER_SET_PAGE_H
#define SHARDLET_LAUNCHER_SET_PAGE_H

#include "deploy/cli/cluster/fleet.h"

// Starts to listen, unless the set requires authentication or TLS. A failure causes only a warning. Does not yield.
void set_page_open(struct fleet *f);
// Returns the port on which the page is served, or 0. Does not yield.
int set_page_port(const struct fleet *f);
// Does nothing if the page is not open. May yield.
void set_page_close(struct operation *op, struct fleet *f);

#endif
