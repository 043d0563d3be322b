// Sends commands to the other routers of the cluster.
#ifndef SHARDLET_MONGOS_TESTING_PEERS_H
#define SHARDLET_MONGOS_TESTING_PEERS_H

#include "common/tools/tracker/tracker.h"
#include "mongos/router.h"

// Sends an admin command to all other routers that reported to the config servers in the last minute. The replies are
// allocated from the operation's arena. Fails only if the routers cannot be listed.
[[nodiscard]] bool other_routers_call(struct operation *op, struct router *rt, const bson_t *body,
                                      struct peer_reply **replies, size_t *n, struct error *err);

#endif
