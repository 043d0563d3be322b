// The target of $out or $merge as it is at one moment. Both stages compare it with its state at their beginning.
#ifndef SHARDLET_SERVICE_TARGET_H
#define SHARDLET_SERVICE_TARGET_H

#include "common/query/collection_kind.h"
#include "common/service/aggregation/output.h"

struct target_state {
  bool exists;
  enum collection_kind kind;
  uint8_t uuid[16];        // all zero for a view
  const bson_t *options;   // empty if it does not exist
  const bson_t *indexes;   // an array that includes the _id index; empty if there is no collection
  const bson_t *shard_key; // NULL if it is not sharded
};

// Reads the kind, UUID and options of any collection into op->arena. May yield.
[[nodiscard]] bool target_read_options(struct pipeline_output *o, const char *db, const char *collection,
                                       struct target_state *out, struct error *err);
// Reads the whole state of the stage's target into op->arena. May yield.
[[nodiscard]] bool target_read(struct pipeline_output *o, struct target_state *out, struct error *err);

#endif
