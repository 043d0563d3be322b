// The handlers of the writing commands that have files of their own.
#ifndef SHARDLET_MONGOS_WRITE_COMMANDS_H
#define SHARDLET_MONGOS_WRITE_COMMANDS_H

#include "mongos/router.h"

[[nodiscard]] bool run_find_and_modify(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_bulk_write(struct request *r, bson_t *reply, struct error *err);

#endif
