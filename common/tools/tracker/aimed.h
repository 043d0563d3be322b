// The entry to the faults that are aimed at particular requests. Routers and members call it in the same way.
#ifndef SHARDLET_WORKLOAD_TESTING_AIMED_H
#define SHARDLET_WORKLOAD_TESTING_AIMED_H

#include "common/tools/tracker/injector.h"

// Looks at a client's request after it has entered its transaction, while chaos is on. Returns false and sets *err if it
// injects a fault. May yield.
[[nodiscard]] bool aimed_admit(struct injector *in, struct request *r, struct error *err);
// Looks at a client's finished request while chaos is on. Returns true if it has replaced the reply with the host's error
// for a lost reply. May yield.
bool aimed_finish(struct injector *in, const struct request *r, bson_t *reply, const struct error *err);

#endif
