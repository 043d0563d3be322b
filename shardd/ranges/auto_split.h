// The classic policy (config servers' parameter balancerClassicPolicy): a range that inserts have made larger than the
// chunk size is cut in two at its median key, as MongoDB did before 6.0.3. The primary notes where the log puts
// documents; a worker measures the ranges that have grown and cuts them.
#ifndef SHARDLET_SHARDD_AUTO_SPLIT_H
#define SHARDLET_SHARDD_AUTO_SPLIT_H

#include "shardd/shard.h"

struct auto_split *auto_split_new(struct shard *sh);
void auto_split_free(struct auto_split *s); // NULL is allowed

// A document was put into a collection of this primary. Cheap, and does not yield.
// `doc` needs only the shard key, and `size` is that of the whole document.
void auto_split_wrote(struct auto_split *s, const struct collection *c, const bson_t *doc, size_t size);
// In a fiber of its own, while this member is primary; it ends when its operation is killed.
void auto_split_run(struct operation *op, void *auto_split);

#endif
