// The write concern of a commit. What is committed a majority has; who asks for more waits after the decision.
#ifndef SHARDLET_MONGOS_COMMIT_CONCERN_H
#define SHARDLET_MONGOS_COMMIT_CONCERN_H

#include "mongos/transactions/transactions.h"

// The request's transaction is committed: waits for the request's concern, or the cluster's default, on all shards that
// wrote (if none did: that read). Appends writeConcernError.
void commit_await_concern(struct request *r, bson_t *reply);

#endif
