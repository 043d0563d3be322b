// A secondary learns the placement of data from the rows that its primary writes to config.cache.*.
#ifndef SHARDLET_SHARDD_METADATA_SECONDARY_H
#define SHARDLET_SHARDD_METADATA_SECONDARY_H

#include "shardd/shard.h"

// Ask the primary to refresh and write its metadata, wait until this member has applied that write, and read the rows.
// The caller owns a reference to the routing table. They fail if there is no primary, or with the primary's error.
[[nodiscard]] bool secondary_load_routing(struct operation *op, struct shard *sh, const char *ns, struct routing **out,
                                          struct error *err);
[[nodiscard]] bool secondary_load_database(struct operation *op, struct shard *sh, const char *db,
                                           struct database_type *out, bool *exists, struct error *err);

// Returns true if this member is not the primary and knows of none, so that a refresh could only wait. Does not yield.
bool secondary_lacks_primary(const struct shard *sh);

// Decides whether to retry after one of the loads above has failed. If the primary was lost, waits a moment and returns
// true. The caller must then check whether this member has become primary itself. Returns false once loop_now_ms() has
// reached `until_ms`, the deadline for an election.
[[nodiscard]] bool secondary_has_successor(struct operation *op, int64_t until_ms, struct error *err);

#endif
