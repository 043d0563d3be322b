// Notes a gap in the evidence where an application's connection pool may have been full. No function yields.
//
// A daemon sees neither the size of a pool nor the calls that wait for it. It does see the signs of such a queue: the number of
// slow attempts stops growing, and a new call begins as soon as one of them ends. Workers that never pause look the same.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_POOLS_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_POOLS_H

#include "deploy/cli/watch/report/calls_order.h"
#include "deploy/cli/watch/report/calls_tally.h"

// The pools of all applications for one daemon. A zeroed value knows nothing.
struct pools {
  struct pool {
    size_t peak;     // the most attempts that have run at once, since the last reply without a slow one
    int64_t full_us; // the time at which the peak was reached
    bool looks_full; // the latest reply showed that peak, and it has lasted
    struct refill {
      int64_t full_us, start_us, end_us; // A call that begins in this time may have waited since `full_us`.
    } refill;
  } of[CALLS_MAX_APPLICATIONS + 1];
};

// Examines the daemon's next reply, and adds the gaps to the tally.
void pools_examine(struct pools *p, const struct attempt_batch *batch, struct call_tally *t);

#endif
