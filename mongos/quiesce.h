// Lets the clients' work finish after SIGTERM.
//
// As in MongoDB, hello fails with ShutdownInProgress, so that drivers turn to other routers while the running commands
// finish. A driver then cannot continue its cursors and transactions on this router, so the router first waits for a
// moment at which none is in use. Unlike MongoDB, it exits as soon as it is idle.
//
// With realisticFailures, the router uses MongoDB's quiesce mode instead (common/service/quiesce_mode.h).
#ifndef SHARDLET_MONGOS_QUIESCE_H
#define SHARDLET_MONGOS_QUIESCE_H

#include "mongos/router.h"

void quiesce_add_parameter(struct parameters *p);
// Notes a client's request. In quiesce mode, rejects it if it could open a cursor or a transaction. Does not yield.
[[nodiscard]] bool quiesce_admit(const struct request *r, struct error *err);
// Fails with ShutdownInProgress in quiesce mode. Does not yield.
[[nodiscard]] bool quiesce_check(struct error *err);
// Implements daemon.quiesce. Returns when the router is idle, the timeout has passed or the operation is killed.
void quiesce_run(struct operation *op, void *router);

#endif
