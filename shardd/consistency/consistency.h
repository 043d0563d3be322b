// checkMetadataConsistency for one database. The database's primary shard compares the config servers' metadata with
// the state of each shard.
//
// The database's DDL lock excludes drops, renames and similar operations. Migrations and index builds continue, and can
// cause transient differences. The command therefore reports only differences that it finds several times in a row.
#ifndef SHARDLET_SHARDD_CONSISTENCY_CONSISTENCY_H
#define SHARDLET_SHARDD_CONSISTENCY_CONSISTENCY_H

#include "common/service/requests/command.h"

extern const struct command shardd_consistency_commands[];

#endif
