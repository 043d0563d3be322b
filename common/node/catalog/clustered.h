// Clustered collections. Their documents are read in the order of the _id index, which they report as their clustered
// index and not as a separate index.
#ifndef SHARDLET_NODE_CLUSTERED_H
#define SHARDLET_NODE_CLUSTERED_H

#include "common/node/node.h"

// Checks the `clusteredIndex` and `expireAfterSeconds` options of a create command.
[[nodiscard]] bool clustered_check(const bson_t *command, struct error *err);
void clustered_append(struct arena *a, const bson_t *command, bson_t *options);

// Returns the specification that the _id index of a clustered collection has under these options.
const bson_t *clustered_id_index(struct arena *a, const struct collection *c, const bson_t *options);

// Applies collMod's expireAfterSeconds, which is a number or "off". Sets *options and *index (the specification of the
// _id index) to their new values if they change. Fails with InvalidOptions unless the collection is clustered or a time
// series.
[[nodiscard]] bool clustered_modify(struct arena *a, const struct collection *c, const bson_t *command,
                                    const bson_t **options, const bson_t **index, struct error *err);

#endif
