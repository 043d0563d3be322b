// Keeps the copies of the table of delays (common/service/faults/link_delays.h) equal and up to date.
//
// While there are delays, one process compares its table with every daemon's several times a second. A daemon that was
// paused or restarted therefore learns of a delay or a repair that it has missed. The same process looks at the cluster
// every second, so that a region's delay follows a changed tag and reaches a new daemon. It is the launcher if there is
// one. Otherwise it is a daemon, and another one takes over when the comparisons cease.
#ifndef SHARDLET_CONTROL_LINK_DELAY_SPREAD_H
#define SHARDLET_CONTROL_LINK_DELAY_SPREAD_H

#include "common/tools/control/fault_command.h"

// Returns a roster in op's arena, or NULL. May yield.
typedef struct roster *roster_finder(struct operation *op, void *ctx);

// Adds the roster's daemons and their regions to this process's table. Does not yield.
void link_delays_follow_roster(struct operation *op, const struct roster *r);
// Replaces the rules of this process's table. Does not yield.
void link_delays_set_rules(struct operation *op, const bson_t *rules);
// Compares this process's table with those of the roster's responding daemons, and replaces the older ones. Fails with
// the error of a daemon that rejects the table, after the others have received it. May yield.
[[nodiscard]] bool link_delays_exchange(struct operation *op, const struct roster *r, struct error *err);
// Repeats that in the background until no delay is left, unless this process does so already. `ctx` must live as long as
// the loop. Does not yield.
void link_delays_keep(struct loop *l, roster_finder *look, void *ctx);
// Begins a comparison even if no delay is left, unless there has never been one. The launcher calls it when a daemon has
// started, because the delays that the daemon has inherited may have been repaired meanwhile. Does not yield.
void link_delays_compare_soon(struct loop *l);

// Runs _shardletDelayLinks, which is a daemon's side of a comparison. May yield.
[[nodiscard]] bool link_delays_command_run(struct request *r, seed_finder *find_seeds, bson_t *reply,
                                           struct error *err);
#define LINK_DELAYS_COMMAND(run)                                                                                       \
  {"_shardletDelayLinks", nullptr, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run,                                 \
   "Compares and replaces the table of delays between daemons."}

#endif
