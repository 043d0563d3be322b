// Writes the config.changelog rows for a collection that becomes tracked. The events are shardCollection.start and
// .end, or createCollection.start and .end if the collection stays unsharded.
#ifndef SHARDLET_SHARDD_CREATE_LOG_H
#define SHARDLET_SHARDD_CREATE_LOG_H

#include "shardd/change_log.h"

void create_log_start(struct operation *op, struct shard *sh, const char *what, const char *ns, const bson_t *key);
void create_log_end(struct operation *op, struct shard *sh, const char *what, const char *ns, const uint8_t uuid[16],
                    const struct chunk_version *v, bool empty, size_t n_chunks);

#endif
