// Updates after which the document belongs to another shard, for its shard key has another value.
//
//   in a transaction    its shard deletes the document and hands out the new one, which is inserted where it belongs
//   a retryable write   its shard refuses it and changes nothing; the statement goes there again, in a transaction that
//                       the router begins by itself
//   otherwise           its shard refuses it for good
//
// invariant: the document is deleted in one place and inserted in the other by one transaction, or neither.
#ifndef SHARDLET_MONGOS_MOVED_DOCUMENT_H
#define SHARDLET_MONGOS_MOVED_DOCUMENT_H

#include "mongos/routing/shard_call.h"

// Only for a command of one statement. Before its call: says to the shard that the new document is looked after.
void moved_expect(const struct request *r, bson_t *body);
// After it: does what is left. The call's outcome is that of the whole then. false: the document could not move.
bool moved_settle(struct request *r, struct shard_call *call, const char *ns, int32_t stmt_id);

#endif
