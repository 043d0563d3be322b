// The changes and locks of a prepared transaction that is too large for one prepare record.
//
//   config.preparedTransactionParts {_id: {lsid: UUID, txnNumber, part}, locks | c}
//
// The prepare record has the number of these documents in `parts`, and the size of the changes in `bytes`. One entry
// group (common/store/entry_group.h) inserts them with the record, and another one deletes them with it. They therefore
// never exist without their record.
#ifndef SHARDLET_NODE_PREPARED_PARTS_H
#define SHARDLET_NODE_PREPARED_PARTS_H

#include "common/node/transactions/internal.h"

// Adds the documents to the atomic write `w`, and sets t->n_parts. May yield.
[[nodiscard]] bool prepared_parts_put(struct operation *op, struct transaction *t, struct write *w, struct error *err);
// Adds the deletion of the documents to the atomic write `w`. Does not yield.
[[nodiscard]] bool prepared_parts_delete(struct transaction *t, struct write *w, struct error *err);
// Returns a copy in `a` of the document with this number, or NULL if it is missing. Does not yield.
const bson_t *prepared_parts_get(struct node *n, struct arena *a, const uint8_t lsid[16], int64_t txn_number,
                                 int32_t number);

#endif
