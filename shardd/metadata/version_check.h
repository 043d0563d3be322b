// The shard version check of every read and write. It implements node_hooks (common/node/node.h) for shardd.
//
// A shard accepts a request whose epoch, timestamp and major version equal its own. Otherwise the first matching rule
// applies:
//
//   1. If a critical section is active, the request waits for its end.
//   2. If the shard's metadata is unknown, or the request has a newer version, the shard refreshes its metadata.
//   3. The request fails with StaleConfig, which contains the received and the wanted version.
//      The router then refreshes its routing table.
#ifndef SHARDLET_SHARDD_VERSION_CHECK_H
#define SHARDLET_SHARDD_VERSION_CHECK_H

#include "shardd/metadata/metadata.h"

// Sets the hooks of the version check, such as enter, still, leave and may_create.
void version_check_hooks(struct shard *sh, struct node_hooks *hooks);

// Checks the request's databaseVersion, if it has one. Fails with StaleDbVersion. A member without a shard identity
// rejects every request that has a version. May yield.
bool version_check_database(struct operation *op, struct shard *sh, const struct request *r, const char *db,
                            struct error *err);

#endif
