// movePrimary: another shard becomes a database's primary. See move_primary.c.
#ifndef SHARDLET_SHARDD_MOVE_PRIMARY_H
#define SHARDLET_SHARDD_MOVE_PRIMARY_H

#include "shardd/ddl/ddl_coordinator.h"

// Completes a movePrimary whose outcome this shard does not know. This shard's primary must call it before it reads the
// database's primary shard from the config server. Fails if the config server is unavailable.
[[nodiscard]] bool move_primary_settle(struct operation *op, struct shard *sh, const char *db, struct error *err);

#endif
