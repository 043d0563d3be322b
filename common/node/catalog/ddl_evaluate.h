// Evaluates a DDL command so that it disturbs transactions only if it changes the catalog.
//
// The exclusive lock of a namespace waits for the transactions that have written to it, and finally aborts them.
// Applications repeat their DDL commands at every start, so a command is first evaluated under the shared lock.
#ifndef SHARDLET_NODE_DDL_EVALUATE_H
#define SHARDLET_NODE_DDL_EVALUATE_H

#include "common/node/catalog/ddl.h"

enum ddl_effect {
  DDL_FAILS,      // `err` is set
  DDL_COMPATIBLE, // the write is empty, or its changes do not affect other writes
  DDL_EXCLUSIVE,  // the changes need the exclusive lock
};

// Checks a command against the applied catalog and adds its changes to `w`. It must not yield, and it can be called twice.
typedef enum ddl_effect ddl_evaluation(struct ddl *d, struct write *w, void *ctx, struct error *err);

// Calls `evaluate` under the lock that its effect requires. On success, `w` holds that lock and the changes, and the
// caller must commit or abandon it without yielding first. On failure, `w` is abandoned. May yield.
//
// A daemon's own steps, which have no d->command, always take the exclusive lock. They rely on it to wait for earlier writes.
[[nodiscard]] bool ddl_evaluate(struct ddl *d, struct write *w, const char *ns, ddl_evaluation *evaluate, void *ctx,
                                struct error *err);

#endif
