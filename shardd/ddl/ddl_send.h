// Sends the steps of a DDL operation with a stamp, so that a late copy has no effect (common/node/catalog/ddl_fence.h).
// Both functions yield, retry as those of peer.h do, and fail with NotWritablePrimary if this member is not the primary.
// *reply is allocated from the operation's arena, and `reply` may be NULL.
#ifndef SHARDLET_SHARDD_DDL_SEND_H
#define SHARDLET_SHARDD_DDL_SEND_H

#include "shardd/shard.h"

[[nodiscard]] bool ddl_send_to_shard(struct operation *op, struct shard *sh, const char *shard, const char *db,
                                     const bson_t *body, const bson_t **reply, struct error *err);
[[nodiscard]] bool ddl_send_to_config(struct operation *op, struct shard *sh, const bson_t *body, const bson_t **reply,
                                      struct error *err);

#endif
