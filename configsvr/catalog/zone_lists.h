// Lookups of zones that several commands share.
#ifndef SHARDLET_CONFIGSVR_ZONE_LISTS_H
#define SHARDLET_CONFIGSVR_ZONE_LISTS_H

#include "common/sharding/catalog_types.h"
#include "configsvr/config_server.h"

// Returns true if no shard other than this one is in the zone.
bool zone_is_only_on(const struct shard_type *shards, size_t n, const char *shard, const char *zone);
// Returns a namespace that has a range in the zone, allocated from `a`, or NULL if there is none. Does not yield.
const char *zone_first_namespace(struct config_server *cs, struct arena *a, const char *zone);
// Works like catalog_read_tags(), but reads the ignored ranges instead if `ignored` is set (common/sharding/zone_rows.h).
[[nodiscard]] bool zone_read_rows(struct config_server *cs, struct arena *a, const char *ns, bool ignored,
                                  struct tag_type **out, size_t *n, struct error *err);

#endif
