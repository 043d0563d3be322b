// Splits chunks automatically under the classic policy (the config servers' parameter balancerClassicPolicy). If
// inserts have made a chunk larger than the chunk size, it is split at its median key, as in MongoDB before 6.0.3. The
// primary samples the applied writes, and a worker measures the chunks that have grown and splits them.
#ifndef SHARDLET_SHARDD_AUTO_SPLIT_H
#define SHARDLET_SHARDD_AUTO_SPLIT_H

#include "shardd/shard.h"

struct auto_split *auto_split_new(struct shard *sh);
void auto_split_free(struct auto_split *s); // Accepts NULL.

// Reports that this primary has stored a document. The call is cheap, and it does not yield. `doc` needs only the shard
// key, and `size` is that of the whole document.
void auto_split_wrote(struct auto_split *s, const struct collection *c, const bson_t *doc, size_t size);
// Runs the worker on a primary, in its own fiber, until its operation is killed.
void auto_split_run(struct operation *op, void *auto_split);

#endif
