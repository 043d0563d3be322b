// The checks of strict mode that examine a request before it runs. The daemon that receives an application's request
// makes them, whether it is a router or a member. Each error has MongoDB's code.
#ifndef SHARDLET_WORKLOAD_STRICT_CHECKS_H
#define SHARDLET_WORKLOAD_STRICT_CHECKS_H

#include "common/service/requests/command.h"

// Fails if MongoDB rejects the request both with and without a router. `transaction_concern` is the read concern of the
// request's transaction, or NULL. May run commands through `d`, and may therefore yield.
bool strict_check_request(struct dispatcher *d, const struct request *r, const bson_t *transaction_concern,
                          struct error *err);

// Searches a filter, including its $and, $or and $nor, for a top-level operator.
bool filter_has_operator(const bson_t *filter, const char *name);
bool strict_reject_where(struct error *err); // Sets the error of a misplaced $where, and returns false.

#endif
