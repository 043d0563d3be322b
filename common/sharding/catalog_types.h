// The documents of config.*: one struct each, read and written in MongoDB's field order.
#ifndef SHARDLET_SHARDING_CATALOG_TYPES_H
#define SHARDLET_SHARDING_CATALOG_TYPES_H

#include "common/sharding/version.h"

struct shard_key;

struct shard_type {
  const char *name, *host;
  bool draining;
  const bson_t *tags; // array, NULL = none
  uint64_t topology_time;
};

struct database_type {
  const char *name, *primary;
  struct database_version version;
};

struct collection_type {
  const char *ns;
  bson_oid_t epoch;
  int64_t lastmod_ms;
  uint64_t timestamp;
  uint8_t uuid[16];
  const bson_t *key;
  const bson_t *default_collation; // NULL = simple
  bool unique;
  int64_t max_chunk_size_bytes; // 0 = not set
  bool no_balance;
  bool allow_migrations;  // true when absent
  bool permit_migrations; // true when absent
  bool has_enable_auto_merge, enable_auto_merge;
  bool defragment;
  bool unsplittable;
  const bson_t *time_series; // the option `timeseries` when the collection was sharded; NULL for other collections
};

struct chunk_history {
  uint64_t valid_after;
  const char *shard;
};

struct chunk_type {
  bson_oid_t id;
  uint8_t uuid[16];
  const bson_t *min, *max;
  const char *shard;
  uint32_t major, minor;
  bool has_jumbo, jumbo;
  uint64_t on_current_shard_since;
  struct chunk_history *history; // newest first
  size_t n_history;
};

struct tag_type {
  const char *ns;
  const bson_t *id; // {_id} of any type, because users write rows as well; if NULL, tag_type_doc() generates one
  const bson_t *min, *max;
  const char *tag;
};

// Parse a document. The pointers in *out point into `doc` or the arena. They fail with NoSuchKey or TypeMismatch, which
// names the field.
[[nodiscard]] bool shard_type_parse(struct arena *a, const bson_t *doc, struct shard_type *out, struct error *err);
[[nodiscard]] bool database_type_parse(struct arena *a, const bson_t *doc, struct database_type *out,
                                       struct error *err);
[[nodiscard]] bool collection_type_parse(struct arena *a, const bson_t *doc, struct collection_type *out,
                                         struct error *err);
[[nodiscard]] bool chunk_type_parse(struct arena *a, const bson_t *doc, struct chunk_type *out, struct error *err);
[[nodiscard]] bool tag_type_parse(struct arena *a, const bson_t *doc, struct tag_type *out, struct error *err);
// Completes the bounds of a zone with MinKey. Before version 0.6, a stored bound could remain a prefix of the shard key.
void tag_type_complete(struct arena *a, const struct shard_key *key, struct tag_type *t);
// Turns a zone of system.buckets.NAME into one of the time series `ns`, whose option `timeseries` is `series`.
void tag_type_move_to_series(struct arena *a, const char *ns, const bson_t *series, struct tag_type *t);
bool tags_name_zone(const bson_t *tags, const char *zone); // `tags` is a shard's array, or NULL.
const bson_t *shard_type_doc(struct arena *a, const struct shard_type *t);
const bson_t *database_type_doc(struct arena *a, const struct database_type *t);
const bson_t *collection_type_doc(struct arena *a, const struct collection_type *t);
const bson_t *chunk_type_doc(struct arena *a, const struct chunk_type *t);
const bson_t *tag_type_doc(struct arena *a, const struct tag_type *t);

#endif
