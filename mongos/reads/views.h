// Reads of views through a router. The database's primary shard replies with the view's definition. The router then
// runs the command as an aggregate on the underlying collection, wherever that is stored.
#ifndef SHARDLET_MONGOS_VIEWS_H
#define SHARDLET_MONGOS_VIEWS_H

#include "mongos/router.h"

// Runs a reading command, or an explain of one.
[[nodiscard]] bool views_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err),
                              bson_t *reply, struct error *err);

#endif
