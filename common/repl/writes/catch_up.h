// A wait for replication that does not make a secondary depend on a primary for long.
#ifndef SHARDLET_REPL_CATCH_UP_H
#define SHARDLET_REPL_CATCH_UP_H

#include "common/repl/repl.h"

// Waits like repl_wait_applied(), but succeeds early if this member is primary, or if it has received nothing from a
// primary for five election timeouts. It does not wait for no-ops. May yield.
bool repl_catch_up(struct operation *op, struct repl *r, uint64_t ts, struct error *err);

#endif
