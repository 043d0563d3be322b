// Builds the command that makes a donor migrate a range. Both _configsvrMoveRange and the balancer use this pure
// function.
#ifndef SHARDLET_CONFIGSVR_MOVE_REQUEST_H
#define SHARDLET_CONFIGSVR_MOVE_REQUEST_H

#include "common/sharding/catalog_types.h"

struct move_request {
  const struct collection_type *collection;
  const char *from, *to;
  const bson_t *min, *max; // at least one is set; the donor chooses the other
  int64_t chunk_bytes;
  int force_jumbo; // 0 = not forced, 1 = forced by a user, 2 = forced by the balancer for a drain
  bool wait_for_delete;
  bson_value_t secondary_throttle; // a boolean or a write concern; all zeros if it is not set
};

const bson_t *move_request_command(struct arena *a, const struct move_request *m);

#endif
