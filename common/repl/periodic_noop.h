// The no-ops that advance the time of an idle replica set. Drivers and tools compute a secondary's staleness from the times
// of the members' last writes. Without no-ops, the first write after a pause would make that staleness as long as the pause.
#ifndef SHARDLET_REPL_PERIODIC_NOOP_H
#define SHARDLET_REPL_PERIODIC_NOOP_H

#include "common/repl/repl.h"
#include "common/service/parameters/parameters.h"

// The state of periodic_noop_tick(). It starts with zeros.
struct idle_period {
  uint64_t ts;      // the time of the last applied entry
  int64_t since_ms; // loop_now_ms() at which the period began
};

// Adds writePeriodicNoops and periodicNoopIntervalSecs.
void periodic_noop_add_parameters(struct parameters *p);
// Proposes a no-op if this member accepts writes and has been idle for the interval. Call it at least once per second.
// Does not yield.
void periodic_noop_tick(struct repl *r, struct idle_period *idle);

#endif
