// The option commitQuorum of createIndexes.
//
// The primary commits an index when it has built it, and the members do not vote. The quorum only delays the reply until
// that many members have applied the commit. Without realisticFailures, only an explicit quorum does so.
#ifndef SHARDLET_NODE_COMMIT_QUORUM_H
#define SHARDLET_NODE_COMMIT_QUORUM_H

#include "common/node/node.h"

// Fails if the quorum is invalid or if the set cannot satisfy it. Does not yield.
[[nodiscard]] bool commit_quorum_check(const struct request *r, struct error *err);
// Appends the field commitQuorum to the reply. Does not yield.
void commit_quorum_append(const struct request *r, bson_t *reply);
// Waits until the quorum has applied all that this member has applied. The caller must hold no lock.
[[nodiscard]] bool commit_quorum_await(struct request *r, struct error *err);

#endif
