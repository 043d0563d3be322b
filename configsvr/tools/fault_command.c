#include "configsvr/tools/fault_command.h"

#include "common/tools/control/fault_command.h"
#include "common/tools/control/link_delay_spread.h"
#include "configsvr/config_server.h"

[[nodiscard]] static bool find_seeds(struct request *r, struct discovery_seeds *seeds, struct error *err) {
  *seeds =
      (struct discovery_seeds){.config = config_connection_string(r->op->arena, config_of(r)), .with_routers = true};
  return seeds->config || error_set(err, ERR_NotYetInitialized, "The config servers have not been initiated yet.");
}

[[nodiscard]] static bool run_fault(struct request *r, bson_t *reply, struct error *err) {
  return fault_command_run(r, find_seeds, reply, err);
}

[[nodiscard]] static bool run_delay_links(struct request *r, bson_t *reply, struct error *err) {
  return link_delays_command_run(r, find_seeds, reply, err);
}

const struct command config_fault_commands[] = {
    {"shardletFault", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_fault,
     "Runs a fault command of the program shardlet (tests only)."},
    LINK_DELAYS_COMMAND(run_delay_links),
    {0},
};
