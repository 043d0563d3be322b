// Collections that a transaction creates. Its own statements work on drafts (common/store/catalog/draft.h); for
// everybody else they come into being with the entry that commits it, indexes and documents included, or never.
//
// An open transaction has no lock on such a name, so that nobody waits for it. Whoever creates the collection first
// wins, and the other transactions end with a write conflict when they commit, as in MongoDB.
#ifndef SHARDLET_NODE_CREATIONS_H
#define SHARDLET_NODE_CREATIONS_H

#include "common/node/node.h"

// The collection of this name as the request sees it: its transaction's draft, or the store's. NULL: there is none.
struct collection *request_collection(const struct request *r, const char *ns);
// Creates it in the request's transaction. May yield, for the check of versions. err NamespaceExists,
// TransactionTooLarge, OperationNotSupportedInTransaction for a view.
bool creation_add(struct request *r, const char *ns, const bson_t *options, struct error *err);
// In the step that commits or prepares the transaction: locks the names of its drafts, and those of their databases
// shared. err WriteConflict: the transaction has to end.
bool creations_claim(struct transaction *t, struct error *err);
// Does the same for a transaction that has written to several shards. In strict mode it fails with
// OperationNotSupportedInTransaction if the transaction creates a collection, as MongoDB does.
bool creations_claim_distributed(struct transaction *t, struct error *err);

#endif
