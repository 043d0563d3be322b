// Handles an update that changes a document's shard key so that it belongs to another shard.
//
//   - In a transaction, the shard deletes the document and returns its new version, which the router inserts on the new
//     owner.
//   - For a retryable write, the shard rejects the update without a change. The router then sends it again in an
//     internal transaction.
//   - In any other case, the shard's rejection is final.
//
// Invariant: one transaction both deletes the document on one shard and inserts it on the other, or neither happens.
#ifndef SHARDLET_MONGOS_MOVED_DOCUMENT_H
#define SHARDLET_MONGOS_MOVED_DOCUMENT_H

#include "mongos/routing/shard_call.h"

// Tells the shard that the router will insert a moved document. Call it before the call, and only for a command with
// one statement.
void moved_expect(const struct request *r, bson_t *body);
// Completes the move after the call, if one is needed. The call then holds the outcome of the whole update. Returns
// false if the document could not be moved.
bool moved_settle(struct request *r, struct shard_call *call, const char *ns, int32_t stmt_id);

#endif
