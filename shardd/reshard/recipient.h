// Writing donors' batches into the collection that is to take over. A recipient remembers nothing between two of them.
//
// Invariants
// - A donor replaces and deletes only what it has sent itself: a record id, modulo the number of donors, says whose a
//   document is. Two shards may have the same `_id`: for a moment when a document moves, or for good.
// - A document whose `_id` or unique key another one has is refused, and its older version deleted. So once every donor
//   has sent its last changes nothing here is out of date, and what is refused after that is a true duplicate.
// - If the `_id` is not unique, a batch has `appends: true`. A document then replaces nothing, and a deletion removes all
//   of the donor's documents with that `_id`.
#ifndef SHARDLET_SHARDD_RESHARD_RECIPIENT_H
#define SHARDLET_SHARDD_RESHARD_RECIPIENT_H

#include "shardd/shard.h"

// The command {id, donor, donors, last, appends?, deleted: [{_id}], documents, records}; answers {refused: [_id]}.
bool recipient_receive(struct request *r, bson_t *reply, struct error *err);

#endif
