// Documents that a transaction moves to another shard, because their shard key changes.
//
// If only one of the two shards lagged, majority reads would miss such a document or return it twice until the lag ends.
// The commit therefore raises the collection's floor (common/store/mvcc/floor.h) on both shards, as a migration does.
// No function here yields.
#ifndef SHARDLET_NODE_MOVED_DOCUMENTS_H
#define SHARDLET_NODE_MOVED_DOCUMENTS_H

#include <stdint.h>

struct transaction;

// Notes that a document of `ns` leaves or arrives in this transaction.
void moved_documents_note(struct transaction *t, const char *ns);
// Lets majority reads of those collections see the commit, which has the time `ts`. Call it before the proposal.
void moved_documents_reveal(const struct transaction *t, uint64_t ts);

#endif
