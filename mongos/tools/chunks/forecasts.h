// Asks the config servers' primary what the balancer will do (configsvr/balancer/forecast.h). It uses a control
// connection, so an injected fault of this router does not affect the answer.
#ifndef SHARDLET_MONGOS_CHUNKS_FORECASTS_H
#define SHARDLET_MONGOS_CHUNKS_FORECASTS_H

#include "mongos/router.h"

struct forecasts {
  const bson_t *reply;   // empty after a failure
  const bson_t *unknown; // the forecast of a collection that the reply lacks
};

// Covers the sharded collections from `first` to `last`. A failure becomes a forecast with the state "unknown". The
// result is in op's arena. May yield.
struct forecasts forecasts_ask(struct operation *op, struct router *rt, const char *first, const char *last);
// Returns the fields {ns, major, balancer} of a collection. `major` is missing if the chunks were not read.
const bson_t *forecasts_row(struct arena *a, const struct forecasts *f, const char *ns);

#endif
