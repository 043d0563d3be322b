// Checks whether a collection can be sharded as requested. If it is empty or missing, also creates it and its shard key
// index.
#ifndef SHARDLET_SHARDD_SHARD_COLLECTION_CHECKS_H
#define SHARDLET_SHARDD_SHARD_COLLECTION_CHECKS_H

#include "common/sharding/shard_key.h"
#include "shardd/shard.h"

struct shard_collection { // the arguments and state of one shardCollection
  const char *ns;
  struct shard_key key;
  bool unique, presplit_hashed_zones, implicitly_create_index, enforce_uniqueness_check;
  bool simple_collation; // the request specifies the simple collation
  bool has_db_version;
  struct database_version db_version;
  bool has_expected_uuid;
  uint8_t expected_uuid[16];
  const bson_t *time_series; // the normalized `timeseries` option, or NULL

  uint8_t uuid[16]; // the collection's existing or future UUID
  // The collection's previous shard key; {} = none. An unsharded collection that was moved has {_id: 1}.
  const bson_t *key_before;
  bool empty, created; // `empty`: it has no documents. `created`: this command has created the collection or its index.
  struct chunk_version version; // the resulting collection version
};

[[nodiscard]] bool shard_collection_parse(struct request *r, struct shard_collection *out, struct error *err);

// Compares the request with the config server's metadata in `r`. Sets *done if the collection is already sharded in the
// same way, and fails with AlreadyInitialized (23) if it is sharded differently. If the collection is unsharded and on
// another shard, sets *elsewhere to that shard's name.
[[nodiscard]] bool shard_collection_check_tracked(struct arena *a, const struct shard *sh, struct shard_collection *x,
                                                  const struct routing *r, bool *done, const char **elsewhere,
                                                  struct error *err);

// Checks that the collection's collation and unique indexes allow the requested shard key.
[[nodiscard]] bool shard_collection_check_key(struct arena *a, const struct shard_collection *x,
                                              const struct collection *c, struct error *err);

// Checks an existing collection before the critical section, so that a rejected command disturbs no transaction.
[[nodiscard]] bool shard_collection_check_early(struct arena *a, struct shard *sh, struct shard_collection *x,
                                                struct error *err);

// Checks the collection's options, indexes and documents. If there are no documents, creates the collection and its
// index as needed. Call it in the critical section.
[[nodiscard]] bool shard_collection_prepare(struct operation *op, struct shard *sh, struct shard_collection *x,
                                            struct error *err);

#endif
