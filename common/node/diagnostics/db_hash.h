// dbHash: MD5 over each collection's documents in the order of _id, orphans included, as MongoDB computes it. All are
// read as of one time, while writes go on.
#ifndef SHARDLET_NODE_DIAGNOSTICS_DB_HASH_H
#define SHARDLET_NODE_DIAGNOSTICS_DB_HASH_H

#include "common/service/requests/command.h"

bool db_hash_run(struct request *r, bson_t *reply, struct error *err);

#endif
