// The statements of a request that the router has received.
#ifndef SHARDLET_MONGOS_TESTING_STATEMENTS_H
#define SHARDLET_MONGOS_TESTING_STATEMENTS_H

#include "common/workload/shape.h"
#include "common/workload/statements.h"
#include "mongos/router.h"

// Works like statements_of_request(), and resolves the known views.
bool statements_each(const struct request *r, statement_fn fn, void *ctx);

#endif
