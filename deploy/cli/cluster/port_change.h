// Moves the cluster of an existing folder to other ports.
//
// The former ports may belong to another cluster by now. The launcher therefore first starts the members isolated from
// the rest of the cluster, corrects every stored address, and stops them again. A marker file exists until that is
// complete. Each step can be repeated, so the next start completes an interrupted change on any port.
//
// If an interrupted change cannot finish for a set, the cluster starts nevertheless, because the user can repair a set
// only while its members run. The set stays `unfinished`, and it stays `isolated` if it stores former addresses.
#ifndef SHARDLET_LAUNCHER_PORT_CHANGE_H
#define SHARDLET_LAUNCHER_PORT_CHANGE_H

#include "deploy/cli/cluster/fleet.h"

// Returns true if the data directory has the marker file.
bool port_change_is_pending(struct arena *a, const struct settings *s);
// Begins a growth, and creates the marker file durably. Call it before the folder records the new shape.
[[nodiscard]] bool port_change_begin(struct arena *a, const struct settings *s, struct error *err);
// Starts the members, corrects the addresses, completes a growth, and stops the members again. Prints a warning for each
// unfinished set. May yield.
[[nodiscard]] bool port_change_run(struct operation *op, struct fleet *f, struct error *err);
// Tries again for the unfinished sets of a running cluster, and restarts the sets that need no isolation any more.
// Returns true if the change is complete. May yield.
bool port_change_continue(struct operation *op, struct fleet *f);

#endif
