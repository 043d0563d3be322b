// The collections that a transaction creates. Its statements work on drafts (common/store/catalog/draft.h). Other
// operations first see such a collection, with its indexes and documents, when the transaction's commit is applied.
//
// An open transaction does not lock the name, so no other operation waits for it. The first creation that commits
// succeeds. Any other transaction that creates the collection fails with WriteConflict at its commit, as in MongoDB.
#ifndef SHARDLET_NODE_CREATIONS_H
#define SHARDLET_NODE_CREATIONS_H

#include "common/node/node.h"

// Returns the collection as the request sees it, which is its transaction's draft or else the stored collection.
// Returns NULL if neither exists, or if catalog_hides() applies.
struct collection *request_collection(const struct request *r, const char *ns);
// Creates a draft in the request's transaction. Fails with NamespaceExists, DatabaseDifferCase or TransactionTooLarge, or
// with OperationNotSupportedInTransaction for a view. May yield.
[[nodiscard]] bool creation_add(struct request *r, const char *ns, const bson_t *options, struct error *err);
// Locks the names of the drafts exclusively, and the names of their databases in shared mode. Call it in the
// uninterrupted step that commits or prepares. If it fails with WriteConflict or DatabaseDifferCase, the caller must abort.
[[nodiscard]] bool creations_claim(struct transaction *t, struct error *err);
// Does the same for a transaction that has written to several shards. It fails with
// OperationNotSupportedInTransaction if the transaction creates a collection, as MongoDB does. A request that has
// DISPLACED_FIELD is exempt.
[[nodiscard]] bool creations_claim_distributed(const struct request *r, struct transaction *t, struct error *err);

#endif
