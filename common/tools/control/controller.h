// The fault commands `step-down`, `cut`, `join`, `delay`, `lag`, `stall`, `hold` and `release`, for every kind of cluster.
//
// The process that runs them is the controller: the launcher, or else any daemon of the cluster. The section "Control
// socket" of deploy/docs/reference/json.md specifies the requests and the replies.
#ifndef SHARDLET_CONTROL_CONTROLLER_H
#define SHARDLET_CONTROL_CONTROLLER_H

#include "common/tools/control/election.h"

struct request;

// A controller lives for one request. Its hooks do the work that differs between the launcher and a daemon. Those that
// take an operation may yield.
struct controller {
  struct roster *roster;
  void *ctx;
  struct request *client; // the request that a daemon runs the command for, or NULL
  bool keeps_cuts;        // it knows and changes the cuts of a daemon that does not respond
  // Takes a daemon off the network, or puts it back. Fails with HostUnreachable if the daemon is out of reach.
  // This hook and the next replace the timer of the cut. If `for_ms` is 0, the cut has no timer afterwards.
  bool (*isolate)(struct operation *op, struct roster_daemon *d, bool isolated, int64_t for_ms, struct error *err);
  // Changes a link in both directions, so that roster->is_cut() returns `cut`.
  bool (*set_link)(struct operation *op, struct roster_daemon *a, struct roster_daemon *b, bool cut, int64_t for_ms,
                   struct error *err);
  // Returns true if a timer will end the cut between the daemons, or the isolation of `d` if `peer` is NULL.
  bool (*cut_is_timed)(const struct roster_daemon *d, const struct roster_daemon *peer);
  // Notes that the set of `d` was disturbed. If `outcome` is not NULL, waits for it.
  void (*settle)(struct operation *op, const struct controller *c, const struct roster_daemon *d,
                 struct disturbance change, struct election *outcome);
  // Reports an event, and may be NULL. `d` is NULL if the event concerns no single daemon, and it has no `source` if it
  // stands for a region.
  void (*announce)(const struct controller *c, const char *event, const struct roster_daemon *d, const char *text);
  // Returns a new roster, or NULL. Only the launcher has this hook, and its `ctx` outlives the controller.
  struct roster *(*look)(struct operation *op, void *ctx);
  // Starts an operation that runs cluster_hold_follow() with a controller of its own.
  struct operation *(*start_follower)(struct loop *l, const struct controller *c);
};

// Runs a request, and appends the fields of its reply. May yield.
typedef bool fault_request(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                           struct error *err);

void controller_announce(const struct controller *c, const char *event, const struct roster_daemon *d,
                         const char *text);

#endif
