// The first step of a member's clean shutdown.
#ifndef SHARDLET_REPL_RETIRE_H
#define SHARDLET_REPL_RETIRE_H

#include "common/repl/repl.h"

// Withdraws this member from all later elections. If it leads, transfers the leadership and waits for the successor.
// Returns at once if no other member could take over, and gives up after at most seven seconds. May yield.
//
// Call it before any other part of the daemon stops, because the other members' messages arrive through the server.
void repl_retire(struct operation *op, struct repl *r);

#endif
