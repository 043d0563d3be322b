// The processes that run a daemon's scripts (common/query/script/engine.h): started when needed, ended when idle.
//
// An operation keeps its worker, and thus its global variables, until it ends. It also loses the worker if it has made
// no call for a second while other operations wait for one, because it may itself be waiting for one of them.
// Invariant: no operation sees the state that another operation has left in a worker.
#ifndef SHARDLET_NET_SCRIPTS_WORKERS_H
#define SHARDLET_NET_SCRIPTS_WORKERS_H

#include "common/net/loop/operation.h"

// A worker runs this same program, so only a program that calls engine_main() when it is started as a worker may open
// workers. Close them after all operations have ended.
void workers_open(struct loop *l);
void workers_close(struct loop *l);

// Sets the function that appends the stored functions of an operation's database to *out. It may yield. It is called
// before the operation's first $where.
typedef bool workers_stored_reader(void *ctx, struct operation *op, bson_t *out, struct error *err);
void workers_set_stored_reader(struct loop *l, workers_stored_reader *read, void *ctx);

// Makes a call, and blocks the thread for at most `patience_us`. Returns the result in `a`, or NULL if it has not
// arrived. The call then keeps running, and it is not executed again if the operation's next call is the same one.
const bson_t *workers_try(const struct operation *op, const bson_t *call, const bson_t *scope, int64_t patience_us,
                          struct arena *a);

// Makes a call and waits for its result. May yield. Returns NULL with the operation's error, with Interrupted after a
// minute, or with JSInterpreterFailure if the worker has died.
[[nodiscard]] const bson_t *workers_call(struct operation *op, const bson_t *call, const bson_t *scope, struct arena *a,
                                         struct error *err);

#endif
