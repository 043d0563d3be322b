#include "shardd/tools/fault_command.h"

#include "common/tools/control/fault_command.h"
#include "common/tools/control/link_delay_spread.h"
#include "shardd/shard.h"

[[nodiscard]] static bool find_seeds(struct request *r, struct discovery_seeds *seeds, struct error *err) {
  const struct shard *sh = shard_of(r);
  struct arena *a = r->op->arena;
  const char *own = discovery_connection_string(a, repl_config(sh->node.repl));
  if (!own) return error_set(err, ERR_NotYetInitialized, "This server is not a member of an initiated replica set.");
  bson_t *sets = doc_of_str(a, shard_enabled(sh) ? sh->name : repl_set_name(sh->node.repl), own);
  *seeds = (struct discovery_seeds){.config = sh->config ? arena_strdup(a, replica_set_string(sh->config)) : NULL,
                                    .shards = sets,
                                    .with_routers = true};
  return true;
}

[[nodiscard]] static bool run_fault(struct request *r, bson_t *reply, struct error *err) {
  return fault_command_run(r, find_seeds, reply, err);
}

[[nodiscard]] static bool run_delay_links(struct request *r, bson_t *reply, struct error *err) {
  return link_delays_command_run(r, find_seeds, reply, err);
}

const struct command shardd_fault_commands[] = {
    {"shardletFault", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_fault,
     "Runs a fault command of the program shardlet (tests only)."},
    LINK_DELAYS_COMMAND(run_delay_links),
    {0},
};
