// Describes the shards' replies to the query of a demonstration, for the event "request". The functions do not yield.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_REPLIES_H
#define SHARDLET_MONGOS_LIVE_VIEW_REPLIES_H

#include "common/base/buf.h"
#include "mongos/routing/shard_call.h"

// Appends a JSON object that describes a finished call. `sent` is the shard version of the request. A rejection has
// `wanted` if the shard knows its version. A result has the number of its `documents`, and also their `rows` if the
// query is sorted and they are few.
void reply_describe(struct buf *to, const struct request *r, const struct shard_call *call);
// Appends `,"rows":[[_id, value],...]` for the first batch of a reply to `find`. Both are strings, and the value is that
// of the first field of `sort`. Appends nothing if the batch has more than a few documents.
void reply_add_rows(struct buf *to, const bson_t *reply, const bson_t *sort);

#endif
