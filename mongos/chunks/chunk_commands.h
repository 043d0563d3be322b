// The handlers of the commands on chunks. chunk_commands.c has their table.
#ifndef SHARDLET_MONGOS_CHUNK_COMMANDS_H
#define SHARDLET_MONGOS_CHUNK_COMMANDS_H

#include "mongos/router.h"

[[nodiscard]] bool run_split(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_split_vector(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_merge_chunks(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_move_chunk(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_move_range(struct request *r, bson_t *reply, struct error *err);

#endif
