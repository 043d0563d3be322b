// The versions of collections, shards and databases, in MongoDB's wire format. deploy/docs/sharding.md explains when
// they change. No function here yields.
//
// A chunk version is {epoch, timestamp, major|minor}. The epoch and the timestamp identify the collection's generation.
// Migrations increment the major version, and splits and merges increment the minor version. The collection version is
// the highest version of any chunk. A shard version is the highest version of that shard's chunks, or 0|0 if it has
// none.
#ifndef SHARDLET_SHARDING_VERSION_H
#define SHARDLET_SHARDING_VERSION_H

#include <bson/bson.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/error.h"

struct chunk_version {
  bson_oid_t epoch;
  uint64_t timestamp;
  uint32_t major, minor;
};

struct chunk_version chunk_version_unsharded(void); // Returns UNSHARDED, whose fields are all zero.
struct chunk_version chunk_version_ignored(void);   // Returns IGNORED, which makes a shard skip the placement check.
bool chunk_version_is_unsharded(const struct chunk_version *v);
bool chunk_version_is_ignored(const struct chunk_version *v);
bool chunk_version_same_generation(const struct chunk_version *a, const struct chunk_version *b);
// Returns true if the generation and the major version are equal. A shard accepts a request under this condition.
bool chunk_version_compatible(const struct chunk_version *received, const struct chunk_version *wanted);
// Compares by timestamp, major and minor version, in this order. Do not pass UNSHARDED or IGNORED.
int chunk_version_compare(const struct chunk_version *a, const struct chunk_version *b);
bool chunk_version_equal(const struct chunk_version *a, const struct chunk_version *b);

// Parses {e, t, v: Timestamp(major, minor)}. Fails with BadValue or NoSuchKey.
[[nodiscard]] bool chunk_version_parse(const bson_t *doc, struct chunk_version *out, struct error *err);
void chunk_version_append(bson_t *to, const char *name, const struct chunk_version *v);
uint64_t chunk_version_lastmod(const struct chunk_version *v); // Returns major|minor as the 64 bits of a Timestamp.
// Formats the version as "{ e: ObjectId(...), t: Timestamp(...), v: Timestamp(11, 1) }".
const char *chunk_version_text(struct arena *a, const struct chunk_version *v);

struct database_version {
  uint8_t uuid[16];
  uint64_t timestamp;
  int32_t last_mod; // 0 is the fixed version of admin and config
};
[[nodiscard]] bool database_version_parse(const bson_t *doc, struct database_version *out, struct error *err);
void database_version_append(bson_t *to, const char *name, const struct database_version *v);
bool database_version_equal(const struct database_version *a, const struct database_version *b);

// Fill err with StaleConfig or StaleDbVersion and its extra fields, such as ns, vReceived, vWanted and shardId.
// `wanted` is NULL if the shard does not know its version.
[[nodiscard]] bool error_stale_config(struct error *err, struct arena *a, const char *ns,
                                      const struct chunk_version *received, const struct chunk_version *wanted,
                                      const char *shard_id, const char *why);
[[nodiscard]] bool error_stale_db_version(struct error *err, struct arena *a, const char *db,
                                          const struct database_version *received,
                                          const struct database_version *wanted);
// Reads the extra fields of a StaleConfig error. *has_wanted is false if the shard did not know its version.
bool error_read_stale_config(const struct error *err, const char **ns, struct chunk_version *wanted, bool *has_wanted);

#endif
