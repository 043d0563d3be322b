// Finds the chunk that a command selects with a query on the shard key, with its bounds, or with a key inside it.
#ifndef SHARDLET_MONGOS_CHUNK_LOOKUP_H
#define SHARDLET_MONGOS_CHUNK_LOOKUP_H

#include "mongos/routing/placement.h"

enum chunk_lookup { LOOKUP_FOUND, LOOKUP_NO_KEY, LOOKUP_BAD_BOUNDS, LOOKUP_NO_CHUNK };

// `find` and `bounds` of split, moveChunk and clearJumboFlag, as given; empty and null count as not given.
struct chunk_choice {
  bson_t find;
  bool has_find, has_bounds; // has_bounds means that `bounds` is an array
  size_t n_bounds;
  bson_t min, max; // empty when missing
};
void chunk_choice_read(const bson_t *body, struct chunk_choice *out);
// Checks that exactly one of `find` and `bounds` is given, and that `bounds` has two elements. The parameter `find` is
// the command's name for that field. Fails with InvalidOptions.
[[nodiscard]] bool chunk_choice_check(const struct chunk_choice *c, const char *find, struct error *err);

struct chosen_chunk {
  struct chunk chunk;
  const bson_t *min, *max;
};

// Finds the chunk by `find` or by `bounds`, whichever was given.
enum chunk_lookup chunk_of_choice(struct arena *a, const struct placement *p, const struct chunk_choice *c,
                                  struct chosen_chunk *out);
void chunk_of_key(struct arena *a, const struct placement *p, const bson_t *key, struct chosen_chunk *out);

// Returns the message for a failed lookup. The commands share these messages, but use different error codes.
const char *lookup_text(struct arena *a, const struct placement *p, enum chunk_lookup why,
                        const struct chunk_choice *c);

// Invalidates the namespace's cached routing table, and loads its current placement. Fails with NamespaceNotSharded if
// it is not sharded.
[[nodiscard]] bool sharded_placement(struct operation *op, struct router *rt, const char *ns, struct placement *out,
                                     struct error *err);

// Runs fn with a freshly loaded placement, and retries a few times if a shard reports a stale version. If that error
// persists, the request itself is wrong, and the client gets OperationFailed.
typedef bool (*chunk_operation_fn)(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                   struct error *err);
[[nodiscard]] bool chunk_operation(struct request *r, const char *ns, chunk_operation_fn fn, void *ctx,
                                   struct error *err);

#endif
