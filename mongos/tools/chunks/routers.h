// Compares the routers' cached routing tables with the config servers' table. Both functions may yield.
#ifndef SHARDLET_MONGOS_CHUNKS_ROUTERS_H
#define SHARDLET_MONGOS_CHUNKS_ROUTERS_H

#include "common/sharding/catalog_client.h"
#include "common/tools/control/roster.h"

// Returns the routers of a roster without the retired ones. A launcher's routers get the names of `shardlet status`.
struct daemon_list routers_select(struct operation *op, const struct roster *roster);
// Appends the array `routers`.
void routers_append(struct operation *op, const struct daemon_list *routers, const struct routing *truth, bson_t *out);

#endif
