// A router's dependence on the config servers, with realisticFailures.
//
// MongoDB's router looks up a shard in its list of shards before each request to that shard. The list becomes outdated
// whenever a monitor sees a member change its state, and whenever a change stream opens. All lookups then wait for one
// reload from any config server, and they share its failure. The loss of the last config server is such a change, so it
// stops all requests although the router has cached their routing tables. A getMore needs no lookup.
//
// This module imitates only the waits and the errors. A reply to a hello counts as the reload, and the first member that
// replies ends the wait. MongoDB chooses a member at random, so one frozen member blocks its routers only by chance.
// Requests of the router itself and of control connections never wait.
#ifndef SHARDLET_MONGOS_SHARD_LIST_H
#define SHARDLET_MONGOS_SHARD_LIST_H

#include "mongos/router.h"

// Makes the following lookups wait for a reload. Does not yield.
void shard_list_outdate(struct router *rt);
// Returns true if a client's lookup would have to wait. Does not yield.
bool shard_list_is_outdated(const struct router *rt);
// Returns true if such a lookup would wait for more than a moment. `router` is the struct router. Does not yield.
bool shard_list_is_missing(const void *router);
// Waits for the reload if the list is outdated and the operation serves a client. Fails with
// FailedToSatisfyReadPreference (133) after one search. If the reload has reached a frozen or recovering config server,
// it fails with error 202 after 30 seconds instead.
[[nodiscard]] bool shard_list_await(struct operation *op, struct router *rt, struct error *err);
// Works like shard_registry_get(), but calls shard_list_await() first.
[[nodiscard]] struct replica_set *shard_list_look_up(struct operation *op, struct router *rt, const char *shard,
                                                     struct error *err);

#endif
