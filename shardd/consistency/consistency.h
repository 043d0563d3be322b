// checkMetadataConsistency of one database, on its primary shard: what the config servers say beside what each shard
// has.
//
// The database's lock keeps drops, renames and their like away. Chunks move and indexes are built meanwhile, which can
// look wrong for a moment: only what is found several times in a row is told.
#ifndef SHARDLET_SHARDD_CONSISTENCY_CONSISTENCY_H
#define SHARDLET_SHARDD_CONSISTENCY_CONSISTENCY_H

#include "common/service/requests/command.h"

extern const struct command shardd_consistency_commands[];

#endif
