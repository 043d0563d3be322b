// Clustered collections: their _id index is the order in which they are read, and the only one that they show of _id.
#ifndef SHARDLET_NODE_CLUSTERED_H
#define SHARDLET_NODE_CLUSTERED_H

#include "common/node/node.h"

// `clusteredIndex` and `expireAfterSeconds` of a create command.
bool clustered_check(const bson_t *command, struct error *err);
void clustered_append(struct arena *a, const bson_t *command, bson_t *options);

// Returns the specification that the _id index of a clustered collection has under these options.
const bson_t *clustered_id_index(struct arena *a, const struct collection *c, const bson_t *options);

// collMod's expireAfterSeconds: a number or "off". *options and *index (the _id index's spec) as they will be;
// untouched where nothing changes. err InvalidOptions: not a clustered or time series collection.
bool clustered_modify(struct arena *a, const struct collection *c, const bson_t *command, const bson_t **options,
                      const bson_t **index, struct error *err);

#endif
