// The handlers of the writing commands that have files of their own.
#ifndef SHARDLET_MONGOS_WRITE_COMMANDS_H
#define SHARDLET_MONGOS_WRITE_COMMANDS_H

#include "mongos/router.h"

bool run_find_and_modify(struct request *r, bson_t *reply, struct error *err);
bool run_bulk_write(struct request *r, bson_t *reply, struct error *err);
// For explain: a bulkWrite of one statement as the insert, update or delete command that it becomes. err InvalidLength:
// more.
const bson_t *bulk_write_as_command(struct request *r, const char **db, struct error *err);

#endif
