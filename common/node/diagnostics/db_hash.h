// The dbHash command. Like MongoDB, it computes an MD5 hash of each collection's documents in the order of _id,
// including orphans. It reads all collections at the same snapshot time, while writes continue.
#ifndef SHARDLET_NODE_DIAGNOSTICS_DB_HASH_H
#define SHARDLET_NODE_DIAGNOSTICS_DB_HASH_H

#include "common/service/requests/command.h"

[[nodiscard]] bool db_hash_run(struct request *r, bson_t *reply, struct error *err);

#endif
