// The provisional initiation of a replica set in the container image.
//
// The image runs its initialization scripts on a standalone server, and then leaves the set uninitiated, as MongoDB's
// image does. Containers of earlier releases may rely on an automatic initiation, however. If nobody initiates the set in
// time, the member therefore initiates it alone. The user's first replSetInitiate may replace that configuration.
// A member never initiates the set alone after a configuration of several members has named it. If such a
// configuration comes later, the member still joins that set, unless a client has written to it.
//
//   SHARDLET_PROVISIONAL_SET    the path of a file that exists while the configuration is provisional
//   SHARDLET_PROVISIONAL_DUE    the path of a file that exists while the member may initiate the set alone
//   SHARDLET_PROVISIONAL_WAIT   the seconds after which a member without a configuration initiates the set
//   SHARDLET_PROVISIONAL_HOLD   a path that exists while a shell that calls rs.initiate() runs; the member then waits longer
#ifndef SHARDLET_NODE_PROVISIONAL_H
#define SHARDLET_NODE_PROVISIONAL_H

#include "common/node/node.h"

// Starts the wait in the background, if the variables ask for it and the member has no configuration. On the server of
// the scripts, marks the data instead (common/repl/members/script_data.h). May yield.
void provisional_start(struct operation *op, struct node *n);

// Prevents the automatic initiation, also after a restart.
void provisional_cancel(void);

bool provisional_is_in_force(const struct repl *repl);

// Returns true once, if the configuration is provisional and a shell that calls rs.initiate() runs. A health check
// often makes that call only if replSetGetStatus fails.
bool provisional_hides_status(const struct repl *repl);

// Returns true if the member would give up its provisional set and its data for another member's set.
bool provisional_may_leave(const struct repl *repl);
// Restarts the process as a new member. provisional_may_leave() must hold. Does not yield.
void provisional_leave(struct node *n);

// Records that the user has configured the set.
void provisional_end(void);

#endif
