// Tells the open pages what the balancer will do with their collections. The event `forecast` has the fields of
// forecasts_row() (mongos/tools/chunks/forecasts.h).
#ifndef SHARDLET_MONGOS_LIVE_VIEW_WATCH_FORECASTS_H
#define SHARDLET_MONGOS_LIVE_VIEW_WATCH_FORECASTS_H

#include "mongos/tools/live_view/internal.h"

void watch_forecasts(struct operation *op, struct view *v); // a watcher

#endif
