// How writes treat orphans: the documents that remain on a shard after their range has moved away.
#ifndef SHARDLET_NODE_ORPHANS_H
#define SHARDLET_NODE_ORPHANS_H

#include "common/node/crud/write_batch.h"

// Returns whether a client that is connected to this shard directly writes an orphan. Change streams must not report
// such a write, so the caller marks it as part of a migration. Does not yield.
bool orphan_is_written(const struct batch *b, const struct collection *c, const bson_t *doc);

// Deletes the orphan that has the _id of `doc`, if there is one, without a change event. Unless `even_if_in_use` is
// set, an orphan that a cursor may still need is kept. Outside a transaction the caller must return STEP_WAIT if
// *removed is set, because the deletion is not visible before it is applied.
[[nodiscard]] enum step orphan_remove(struct batch *b, struct collection *c, const bson_t *doc, bool even_if_in_use,
                                      bool *removed, struct error *err);

#endif
