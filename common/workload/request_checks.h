// The checks that examine a client's request before it runs. The daemon that receives the request makes them, whether it
// is a router or a member. Each error has MongoDB's code.
#ifndef SHARDLET_WORKLOAD_REQUEST_CHECKS_H
#define SHARDLET_WORKLOAD_REQUEST_CHECKS_H

#include "common/service/requests/command.h"

// Fails if MongoDB rejects the request both with and without a router. A daemon's request always passes.
// `transaction_concern` is the read concern of the request's transaction, or NULL. May run commands through `d`, and may
// therefore yield.
[[nodiscard]] bool request_check(struct dispatcher *d, const struct request *r, const bson_t *transaction_concern,
                                 struct error *err);

// Searches a filter, including its $and, $or and $nor, for a top-level operator.
bool filter_has_operator(const bson_t *filter, const char *name);

#endif
