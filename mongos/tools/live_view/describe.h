// Describes what a request asks for, as fields of a `request` event. No function here yields.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_DESCRIBE_H
#define SHARDLET_MONGOS_LIVE_VIEW_DESCRIBE_H

#include "common/base/buf.h"
#include "mongos/router.h"

// Appends "key" if the collection is sharded, and the "method" of the request's first statement. If that statement has
// a filter of a moderate size, also appends its "shape" and, for a sharded collection, its "reach".
void describe_shape(struct buf *to, struct router *rt, const struct request *r);
// Appends "coordinator" and "participants", which lists [shard, whether it wrote].
void describe_transaction(struct buf *to, const struct transaction *t);

#endif
