// The processes that run a daemon's scripts (common/query/script/engine.h): started when needed, ended when idle.
//
// An operation keeps its worker, and with it its global variables, until it ends; or until it has not called for a
// second while others wait, since it may be waiting for one of them. Invariant: no operation sees what another left.
#ifndef SHARDLET_NET_SCRIPTS_WORKERS_H
#define SHARDLET_NET_SCRIPTS_WORKERS_H

#include "common/net/loop/operation.h"

// Only a program that calls engine_main() when it is told to may have workers. Closed when no operation is left.
void workers_open(struct loop *l);
void workers_close(struct loop *l);

// Sets the function that appends the stored functions of an operation's database to *out. It may yield. It is called
// before the operation's first $where.
typedef bool workers_stored_reader(void *ctx, struct operation *op, bson_t *out, struct error *err);
void workers_set_stored_reader(struct loop *l, workers_stored_reader *read, void *ctx);

// The answer to a call, in `a`, if it comes within patience_us, for which the thread blocks. NULL: it did not. The call
// then goes on, and is not made twice if it is the operation's next one, too.
const bson_t *workers_try(const struct operation *op, const bson_t *call, const bson_t *scope, int64_t patience_us,
                          struct arena *a);

// Waits for it. NULL with the operation's error, Interrupted after a minute, JSInterpreterFailure if the worker died.
const bson_t *workers_call(struct operation *op, const bson_t *call, const bson_t *scope, struct arena *a,
                           struct error *err);

#endif
