// The recipient of a resharding writes the donors' batches into the new collection. It keeps no state between batches.
//
// Invariants
// - A donor replaces and deletes only the documents that it has sent. A document's record id, modulo the number of
//   donors, identifies its donor. This matters because two shards can have the same `_id`, either briefly while an
//   update moves a document, or permanently.
// - If another document has the same `_id` or unique key, the recipient rejects the new document and deletes its older
//   version. After every donor has sent its last changes, no document is outdated, so a conflict is then a true
//   duplicate.
// - If the `_id` is not unique, a batch has `appends: true`. A document then replaces nothing, and a deletion removes
//   all of the donor's documents with that `_id`.
#ifndef SHARDLET_SHARDD_RESHARD_RECIPIENT_H
#define SHARDLET_SHARDD_RESHARD_RECIPIENT_H

#include "shardd/shard.h"

// Implements _shardsvrReshardReceive. The request is {id, donor, donors, last, appends?, deleted: [{_id}], documents,
// records}. The reply is {refused: [_id]}, which lists the rejected documents. May yield.
[[nodiscard]] bool recipient_receive(struct request *r, bson_t *reply, struct error *err);

#endif
