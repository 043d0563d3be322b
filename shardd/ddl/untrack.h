// The last step of movePrimary. A migration needs its collection in config.collections, but a collection that was not
// listed there before the move must not be listed afterwards.
#ifndef SHARDLET_SHARDD_UNTRACK_H
#define SHARDLET_SHARDD_UNTRACK_H

#include "shardd/shard.h"

// Asks the database's primary shard to untrack the collection. That drops the copy on this shard, so if cursors still
// read the copy, it happens in the background after they have ended. If it fails, the collection remains tracked and
// usable, and the failure is logged. May yield.
void untrack_after_move(struct operation *op, struct shard *sh, const char *ns);

#endif
