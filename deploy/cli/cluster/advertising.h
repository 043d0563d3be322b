// The launcher's side of common/net/server/advertised.h. No function yields.
#ifndef SHARDLET_LAUNCHER_ADVERTISING_H
#define SHARDLET_LAUNCHER_ADVERTISING_H

#include "deploy/cli/cluster/fleet.h"

// Prepares this process's environment for the start of a daemon.
void advertising_export(struct arena *a, const struct member *m);
// Returns the address that rs.reconfig() or --advertise has given to a daemon, or NULL. It is valid as long as `a`.
const char *advertising_address(struct arena *a, const struct member *m);
// Prints how clients outside this machine or container reach the cluster.
// `page_port` is the port of a plain set's live view, or 0.
void advertising_describe(const struct fleet *f, int page_port);

#endif
