// Predicts what the balancer will do with a collection, for `shardlet chunks`, `shardlet add-shard` and the live view.
// It runs in the balancer's thread and rehearses the next round (selection.h), so it has no policy of its own.
//
// A collection that needs no migration even when all shards are available needs none in a round either. The other
// collections are therefore read only if a requested one needs a migration.
#ifndef SHARDLET_CONFIGSVR_FORECAST_H
#define SHARDLET_CONFIGSVR_FORECAST_H

#include "configsvr/balancer/balancer_view.h"

// Appends these fields for the sharded collections from `first` to `last`. Fails if the catalog cannot be read, but not
// if a shard is down. May yield.
//
//   collections   [{ns, major, balancer}], where `balancer` is a BalancerForecast of deploy/npm/formats.d.ts, and `major`
//                 is the major version of the chunks that it refers to, or is missing if they were not read
//   examined      {collections, chunks, shards}, by which a caller that polls can pace itself
[[nodiscard]] bool forecast_append(struct operation *op, struct balancer_term *term, const char *first,
                                   const char *last, bson_t *out, struct error *err);

#endif
