// Combines the shards' replies to explain.
#ifndef SHARDLET_MONGOS_EXPLAIN_H
#define SHARDLET_MONGOS_EXPLAIN_H

#include "mongos/reads/aggregate.h"
#include "mongos/routing/shard_call.h"

// Appends the explanation of a find, count, distinct, findAndModify, update or delete. `stage` is the router's stage,
// such as SINGLE_SHARD or SHARD_MERGE.
void explain_append_query(struct request *r, const char *stage, const struct shard_call *calls, size_t n,
                          int64_t millis, bson_t *reply);
// Appends the explanation of an aggregate. `plan` is NULL if the whole pipeline went to one shard.
void explain_append_pipeline(struct request *r, const struct aggregate_plan *plan, const struct shard_call *calls,
                             size_t n, bson_t *reply);
// Appends serverInfo, serverParameters and command, which end every explain.
void explain_append_common(struct request *r, const bson_t *inner, bson_t *reply);

#endif
