// Moving an unsharded collection to another shard. See move_collection.c.
#ifndef SHARDLET_SHARDD_MOVE_COLLECTION_H
#define SHARDLET_SHARDD_MOVE_COLLECTION_H

#include "shardd/shard.h"

// Moves an unsharded collection to the shard `to`. Call it on the database's primary shard, with a request that carries
// the database's version. Fails with NamespaceNotFound if there is no unsharded collection with this name.
[[nodiscard]] bool collection_move(struct operation *op, struct request *r, const char *ns, const char *to,
                                   struct error *err);
// Like collection_move(), but for a caller that has called ddl_enter() for the database and cannot wait. A temporary
// obstacle makes it fail with an error for which collection_move_passes() returns true.
[[nodiscard]] bool collection_move_at_once(struct operation *op, struct request *r, const char *ns, const char *to,
                                           struct error *err);
bool collection_move_passes(const struct error *err);

#endif
