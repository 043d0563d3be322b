// The write concern of a commit. A commit is always stored by a majority of the voters. If the client requires more,
// the router waits for that after the decision.
#ifndef SHARDLET_MONGOS_COMMIT_CONCERN_H
#define SHARDLET_MONGOS_COMMIT_CONCERN_H

#include "mongos/transactions/transactions.h"

// Waits for the write concern of the request's committed transaction, or for the cluster's default. The wait covers the
// shards that have written, or all participants if none has. Appends writeConcernError if it fails. May yield.
void commit_await_concern(struct request *r, bson_t *reply);

#endif
