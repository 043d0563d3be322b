// Runs the migrations that the policy has chosen. Internal to the balancer's files.
#ifndef SHARDLET_CONFIGSVR_BALANCER_MOVES_H
#define SHARDLET_CONFIGSVR_BALANCER_MOVES_H

#include "configsvr/balancer/balancer_view.h"

struct ordered_move {
  const struct collection_type *collection;
  const char *from, *to;
  const bson_t *min, *max; // the bounds of the chunk
  bool whole;
  int force_jumbo;
  int64_t chunk_bytes;
  enum move_reason reason;
  // results
  bool started, ended, ok;
  struct error err;
};

// Requests all migrations from their donors, waits for them, and returns the number that have succeeded. A chunk that
// was too large to migrate is split or marked as jumbo. Balancing is disabled for a collection that has lost its shard
// key index.
size_t moves_run(struct operation *op, struct balancer_term *term, const struct balancer_view *v,
                 struct ordered_move *list, size_t n);
// Asks the owning shard to split a chunk at these keys.
[[nodiscard]] bool moves_split(struct operation *op, struct balancer_term *term, const struct collection_type *coll,
                               const char *shard, const bson_t *min, const bson_t *max, const bson_t *const *keys,
                               size_t n, struct error *err);

#endif
