// Looks up config.chunks on the config server. The lookups use its indexes, so a million chunks cost no more than a
// few. They read the applied state, and copy their results into the arena. Only chunks_count() may yield.
#ifndef SHARDLET_CONFIGSVR_CHUNK_TABLE_H
#define SHARDLET_CONFIGSVR_CHUNK_TABLE_H

#include "common/sharding/catalog_types.h"
#include "configsvr/catalog/commit.h"

// Each lookup of one chunk returns false if there is none. A damaged document counts as missing, so the caller rejects
// its request.
bool chunk_newest(struct config_server *cs, struct arena *a, const uint8_t uuid[16], struct chunk_type *out);
// Finds the chunk that contains `key`, which must have all fields of the shard key.
bool chunk_containing(struct config_server *cs, struct arena *a, const uint8_t uuid[16], const bson_t *key,
                      struct chunk_type *out);
// Finds the shard's first chunk in key order, and skips the chunk with the _id `except` unless that is NULL.
bool chunk_of_shard(struct config_server *cs, struct arena *a, const uint8_t uuid[16], const char *shard,
                    const bson_oid_t *except, struct chunk_type *out);
// Lists up to `limit` chunks whose lower bound is in [from, to), in key order.
size_t chunks_in_range(struct config_server *cs, struct arena *a, const uint8_t uuid[16], const bson_t *from,
                       const bson_t *to, size_t limit, struct chunk_type **out);
// Lists up to `limit` chunks whose lower bound is below `to`, in descending key order.
size_t chunks_before(struct config_server *cs, struct arena *a, const uint8_t uuid[16], const bson_t *to, size_t limit,
                     struct chunk_type **out);
// Lists up to `limit` chunks of a collection in key order, starting at the key `from`, or at the first chunk if `from`
// is NULL. If `shard` is not NULL, lists only that shard's chunks.
size_t chunks_of(struct config_server *cs, struct arena *a, const uint8_t uuid[16], const char *shard,
                 const bson_t *from, size_t limit, struct chunk_type **out);

// Counts a shard's chunks in all collections, and the jumbo chunks among them. May yield.
[[nodiscard]] bool chunks_count(struct operation *op, struct config_server *cs, const char *shard, int64_t *all,
                                int64_t *jumbo, struct error *err);

int chunk_bound_compare(const bson_t *a, const bson_t *b); // Compares two complete shard keys.

// version_of() combines a chunk's major and minor version with its collection's generation. The other two return the
// highest version of a collection or of a shard, which is 0|0 if it has no chunk.
struct chunk_version version_of(const struct collection_type *c, uint32_t major, uint32_t minor);
struct chunk_version collection_version(struct config_server *cs, struct arena *a, const struct collection_type *c);
struct chunk_version shard_version(struct config_server *cs, struct arena *a, const struct collection_type *c,
                                   const char *shard);

[[nodiscard]] bool chunk_put(struct commit *c, const struct chunk_type *chunk, struct error *err);
// Bumps the collection's version by giving its newest chunk the next minor version.
[[nodiscard]] bool chunk_bump_newest(struct commit *c, const struct collection_type *coll, struct error *err);

#endif
