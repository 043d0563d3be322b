// The finding `duplicated-insert`.
//
// A router generates the _id of a document that has none, and it generates another one for the driver's retry. If the
// shard key contains _id, the retry can reach a shard that has not seen the first attempt. Only a lost reply shows the
// duplicate, but the request alone shows the risk, so the finding needs no fault.
//
// The retry of an upsert without _id normally finds the document of the first attempt. If that document does not match
// the filter, MongoDB 8.0 inserts it again. shardlet asks all shards for the first attempt, so only the finding shows it.
#ifndef SHARDLET_MONGOS_CHAOS_DUPLICATED_INSERTS_H
#define SHARDLET_MONGOS_CHAOS_DUPLICATED_INSERTS_H

#include "mongos/router.h"

// Records the findings of an application's request that was executed. Returns true if a retry could duplicate one of its
// documents, and a baseline or a comment has accepted that. May yield.
bool duplicated_inserts_record(const struct request *r, const bson_t *reply);

#endif
