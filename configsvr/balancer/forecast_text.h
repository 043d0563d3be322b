// Puts a forecast into words and fields. The program shardlet and the live view show these sentences unchanged.
#ifndef SHARDLET_CONFIGSVR_FORECAST_TEXT_H
#define SHARDLET_CONFIGSVR_FORECAST_TEXT_H

#include "configsvr/balancer/balancer_moves.h"

// What a rehearsal has found for one collection.
struct outlook {
  struct balancer_view *view;               // all its shards must be available, unless it has a silent shard
  const struct collection_view *collection; // it must be open, unless the view has a silent shard
  const struct ordered_move **next;         // the migrations that the balancer starts next if its settings allow that
  struct running_migration *running;
  size_t n_next, n_running;
  const struct ordered_move *needed; // the migration that it would get if it were the only collection, or NULL
  struct running_migration rival;    // the migration for which `needed` waits
  bool rival_is_planned;             // the rival has not started yet
  const char *failure;               // the error of the last migration from the next donor, or NULL
};

// Returns a BalancerForecast of deploy/npm/formats.d.ts. Does not yield.
const bson_t *forecast_describe(struct arena *a, const struct outlook *o);

#endif
