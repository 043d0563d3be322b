// Builds the commands that give a collection its shard key. The script prints them, and the rehearsal runs them.
//
// An index with exactly the key is used, and unhidden if necessary. If that index is descending, partial, sparse or
// collated, another one is built under a free name. If a longer index starts with the key, or the indexes are unknown,
// an index is built only if shardCollection asks for one. Under a default collation, the index and the key get the
// simple collation. If the dump's config.collections has another key, the collection is resharded.
#ifndef SHARDLET_CLI_PLAN_SHARDING_COMMANDS_H
#define SHARDLET_CLI_PLAN_SHARDING_COMMANDS_H

#include "deploy/cli/plan/plan.h"

// shardCollection fails with one of these texts if no index supports the key. Other errors have the same code.
#define NO_INDEX_MESSAGE "Please create an index"
#define NO_VALID_INDEX_MESSAGE "find valid index"

// Each command has no effect if it is repeated.
struct sharding_commands {
  const char *db, *collection;
  const bson_t *index;      // createIndexes or collMod, for the collection's database; NULL if the index exists
  const char *index_reason; // a sentence, which can contain names
  bool index_is_fallback;   // `index` runs only if `shard` fails for lack of an index, and `shard` is then repeated
  const bson_t *shard;      // shardCollection or reshardCollection, for the database admin
};

// Returns the key that the user has named, or otherwise the recommended key. Returns NULL if there is no such key or if
// MongoDB would reject it. *why_not is then a sentence with the reason.
const struct candidate *key_to_apply(const struct plan *p, const struct collection_plan *c, const char **why_not);
bool is_current_key(const struct collection_plan *c, const struct candidate *key);
// Returns whether the dump defines an index that supports the key, provided that the index is not multikey.
bool has_supporting_index(const struct collection_plan *c, const bson_t *key);

// Returns the commands for a collection that is not sharded yet.
struct sharding_commands commands_to_shard(struct arena *a, const struct collection_plan *c, const bson_t *key);
// Returns the commands for a sharded collection. `documents` is the number of its documents in the cluster.
struct sharding_commands commands_to_reshard(struct arena *a, const struct collection_plan *c,
                                             const struct candidate *key, int64_t documents);

#endif
