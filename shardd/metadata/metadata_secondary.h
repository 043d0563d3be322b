// How a secondary learns of placement: through its primary's writes to config.cache.*.
#ifndef SHARDLET_SHARDD_METADATA_SECONDARY_H
#define SHARDLET_SHARDD_METADATA_SECONDARY_H

#include "shardd/shard.h"

// Asks the primary to refresh and to write, waits until that is applied here, reads it. The result is the caller's
// reference. err: no primary, or what it said.
bool secondary_load_routing(struct operation *op, struct shard *sh, const char *ns, struct routing **out,
                            struct error *err);
bool secondary_load_database(struct operation *op, struct shard *sh, const char *db, struct database_type *out,
                             bool *exists, struct error *err);

// Returns true if this member is not the primary and knows of none, so that a refresh could only wait. Does not yield.
bool secondary_lacks_primary(const struct shard *sh);

// After one of these failed: waits a moment and returns whether to go on, because the primary went. It is for the
// caller to see whether its successor is this member. until_ms: loop_now_ms() at which an election has taken too long.
bool secondary_has_successor(struct operation *op, int64_t until_ms, struct error *err);

#endif
