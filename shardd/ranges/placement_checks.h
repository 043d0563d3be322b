// The checks that a shard runs for a split, merge or migration before it asks the config server to commit. Each failure
// is a StaleConfig error, so that the router refreshes its table and tries again.
#ifndef SHARDLET_SHARDD_PLACEMENT_CHECKS_H
#define SHARDLET_SHARDD_PLACEMENT_CHECKS_H

#include "shardd/metadata/metadata.h"

// Checks that the collection is sharded, that it has the sender's generation, and that this shard owns a chunk of it.
[[nodiscard]] bool placement_check_sharded(struct arena *a, const struct shard *sh, const struct routing *r,
                                           const struct chunk_version *generation, struct error *err);
// Like placement_check_sharded(), but also accepts a tracked unsharded collection, because that can be moved.
[[nodiscard]] bool placement_check_tracked(struct arena *a, const struct shard *sh, const struct routing *r,
                                           const struct chunk_version *generation, struct error *err);
// Checks that [min, max) lies in one chunk of this shard, and stores that chunk in *chunk.
[[nodiscard]] bool placement_check_in_chunk(struct arena *a, const struct shard *sh, const struct routing *r,
                                            const bson_t *min, const bson_t *max, struct chunk *chunk,
                                            struct error *err);
// Checks that [min, max) is exactly one chunk of this shard.
[[nodiscard]] bool placement_check_is_chunk(struct arena *a, const struct shard *sh, const struct routing *r,
                                            const bson_t *min, const bson_t *max, struct error *err);
// Checks that [min, max) is exactly a sequence of this shard's chunks, and sets *n to their number.
[[nodiscard]] bool placement_check_chunks(struct arena *a, const struct shard *sh, const struct routing *r,
                                          const bson_t *min, const bson_t *max, size_t *n, struct error *err);

// Reads a collection's generation from the request's fields that `epoch` and `timestamp` name.
[[nodiscard]] bool placement_read_generation(const bson_t *body, const char *epoch, const char *timestamp,
                                             struct chunk_version *out, struct error *err);

#endif
