// The errors of single statements in a shard's reply.
#ifndef SHARDLET_MONGOS_WRITE_ERROR_H
#define SHARDLET_MONGOS_WRITE_ERROR_H

#include "common/base/arena.h"
#include "common/base/error.h"

// Parses one element of writeErrors into an error, whose extra fields are copied into `a`. Sets *index to the
// statement's position in the child batch, or to -1 if it has none.
void write_error_parse(struct arena *a, const bson_t *entry, int64_t *index, struct error *err);
// Parses the reply's first write error. Returns false if there is none.
[[nodiscard]] bool write_error_first(struct arena *a, const bson_t *reply, struct error *err);

// If err says that a statement's document would move to another shard, replaces it with the error that such a statement
// must be sent alone, and returns true.
[[nodiscard]] bool moved_refuse(struct error *err);

#endif
