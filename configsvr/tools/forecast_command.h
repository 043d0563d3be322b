// {_shardletForecast: FIRST, last: LAST} asks the balancer what it will do with the sharded collections from the
// namespace FIRST to the namespace LAST. configsvr/balancer/forecast.h describes the reply. Only the primary can answer.
#ifndef SHARDLET_CONFIGSVR_FORECAST_COMMAND_H
#define SHARDLET_CONFIGSVR_FORECAST_COMMAND_H

#include "common/service/requests/command.h"

extern const struct command config_forecast_commands[];

#endif
