#include "configsvr/fault_command.h"

#include <stdlib.h>

#include "common/service/control/daemon_controller.h"
#include "configsvr/config_server.h"

static bool run_fault(struct request *r, bson_t *reply, struct error *err) {
  if (getenv("SHARDLET_CONTROL"))
    return error_set(err, ERR_IllegalOperation,
                     "This is a config server of a launcher's cluster. Name a router, or omit --uri.");
  struct discovery_seeds seeds = {.config = config_connection_string(r->op->arena, config_of(r)), .with_routers = true};
  if (!seeds.config) return error_set(err, ERR_NotYetInitialized, "The config servers have not been initiated yet.");
  return daemon_controller_command(r, &seeds, reply, err);
}

const struct command config_fault_commands[] = {
    {"shardletFault", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_fault,
     "Runs a fault command of the program shardlet (tests only)."},
    {0},
};
