// Creates or updates a local collection so that it has the UUID, options, shard key and indexes of the collection on
// another shard.
#ifndef SHARDLET_SHARDD_LOCAL_COLLECTION_H
#define SHARDLET_SHARDD_LOCAL_COLLECTION_H

#include "common/node/catalog/ddl.h"
#include "shardd/shard.h"

// The definition of a collection as another shard reports it. The pointers are borrowed.
struct collection_plan {
  const char *ns;
  uint8_t uuid[16];
  const bson_t *options;   // the options of `create`; {} = none
  const bson_t *indexes;   // array of specs; _id_ is implied
  const bson_t *shard_key; // {} = not sharded
};

// Parse and append the document {uuid, options, indexes, shardKey}.
[[nodiscard]] bool collection_plan_parse(struct arena *a, const char *ns, const bson_t *doc,
                                         struct collection_plan *out, struct error *err);
void collection_plan_append(bson_t *to, const struct collection *c);

// Sets *has if this shard owns a chunk of the collection according to the config server's current metadata.
[[nodiscard]] bool local_collection_has_chunks(struct operation *op, struct shard *sh, const char *ns, bool *has,
                                               struct error *err);

// Creates the collection, or adds its missing shard key and indexes. If this shard has no chunk of the collection, it
// also drops the indexes that the plan lacks. Fails with NamespaceExists (48) if a collection of this name has another
// UUID, or with the error of an index build.
[[nodiscard]] bool local_collection_ensure(struct operation *op, struct shard *sh, const struct collection_plan *plan,
                                           struct error *err);

// Each function writes one log entry, or none if there is nothing to change. local_collection_drop() accepts a NULL
// `uuid`, and then drops any collection with this name.
[[nodiscard]] bool local_collection_set_shard_key(struct operation *op, struct shard *sh, const char *ns,
                                                  const uint8_t uuid[16], const bson_t *key, struct error *err);
[[nodiscard]] bool local_collection_drop(struct operation *op, struct shard *sh, const char *ns, const uint8_t *uuid,
                                         struct error *err);
// Creates an index on `key` with MongoDB's default name, such as customerId_1, userId_hashed or a_1_b_hashed.
[[nodiscard]] bool local_create_index(struct operation *op, struct shard *sh, const char *ns, const bson_t *key,
                                      bool unique, struct error *err);

// Adopts the plan's options if this shard has the collection but none of its chunks. May yield.
[[nodiscard]] bool local_collection_update_options(struct operation *op, struct shard *sh,
                                                   const struct collection_plan *plan, struct error *err);

#endif
