// MongoDB's quiesce mode, in which a daemon with realisticFailures spends the last seconds before its shutdown.
//
// The daemon serves all commands except hello, which fails with ShutdownInProgress. Monitors therefore stop selecting the
// daemon, and drivers cannot open connections to it. The period does not end early if the daemon is idle.
#ifndef SHARDLET_SERVICE_QUIESCE_MODE_H
#define SHARDLET_SERVICE_QUIESCE_MODE_H

#include "common/service/parameters/parameters.h"
#include "common/service/topology.h"

// Waits for at most `ms` until the daemon may shut down without `force`. May yield.
typedef bool shutdown_condition(struct request *r, int64_t ms, struct error *err);

// Registers the period of a signaled shutdown under the name `parameter`. `condition` may be NULL.
void quiesce_mode_init(struct parameters *p, const char *parameter, shutdown_condition *condition);

struct quiesce_period {
  int64_t ms;
  bool is_signaled; // is false after the command shutdown
};
// Notes that the shutdown has begun, and returns its period. Does not yield.
struct quiesce_period quiesce_mode_begin_shutdown(void);
// Enters quiesce mode, and wakes the monitors that wait on `topology`. Returns at the loop time `end_ms`, or earlier if
// the operation is killed. The mode lasts until the process exits.
void quiesce_mode_run(struct operation *op, struct topology *topology, int64_t end_ms);
bool quiesce_mode_is_on(void);
// Appends `quiescing` in quiesce mode, and also `signaled` if a signal has begun the shutdown. Does not yield.
void quiesce_mode_append_state(bson_t *reply);
// Works like topology_await(), but fails with ShutdownInProgress in quiesce mode. Call it after client_note().
[[nodiscard]] bool quiesce_mode_await_topology(struct request *r, struct topology *topology, struct error *err);

// Implements the command shutdown with realisticFailures. If the shutdown begins, the client gets no reply, and its
// connection closes at the end of the period.
[[nodiscard]] bool quiesce_mode_shutdown_command(struct request *r, struct error *err);

#endif
