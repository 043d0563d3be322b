#include "configsvr/tools/forecast_command.h"

#include "common/bson/doc.h"
#include "configsvr/balancer/balancer.h"

[[nodiscard]] static bool run_forecast(struct request *r, bson_t *reply, struct error *err) {
  if (!r->coll) return error_set(err, ERR_BadValue, "_shardletForecast needs a namespace");
  return balancer_forecast(r->op, config_of(r)->balancer, r->coll, doc_str(r->body, "last", r->coll), reply, err);
}

const struct command config_forecast_commands[] = {
    {"_shardletForecast", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_forecast,
     "Reports what the balancer will do next, for shardlet chunks and the live view."},
    {0},
};
