// The commands with which clients inspect and configure the router itself.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/profile.h"
#include "mongos/diagnostics/hello.h"
#include "mongos/reads/aggregate.h"

[[nodiscard]] static bool run_is_db_grid(struct request *r, bson_t *reply, struct error *err) {
  const char *host = router_of(r)->host_port;
  bson_append_int32(reply, "isdbgrid", -1, 1);
  bson_append_utf8(reply, "hostname", -1, host, (int)(strrchr(host, ':') - host));
  return true;
}

[[nodiscard]] static bool run_get_parameter(struct request *r, bson_t *reply, struct error *err) {
  return parameters_get(&router_of(r)->parameters, r, reply, err);
}

[[nodiscard]] static bool run_set_parameter(struct request *r, bson_t *reply, struct error *err) {
  return parameters_set(&router_of(r)->parameters, r, reply, err);
}

[[nodiscard]] static bool run_profile(struct request *r, bson_t *reply, struct error *err) {
  return profile_set(dispatcher_profile(router_of(r)->dispatcher), r, reply, err);
}

[[nodiscard]] static bool run_conn_pool_stats(struct request *r, bson_t *reply, struct error *err) {
  conn_pool_stats_append(router_of(r)->remotes, reply);
  bson_t *sets = DOC_BEGIN(reply, "replicaSets");
  shard_registry_append_status(router_of(r)->shards, sets);
  bson_append_document_end(reply, sets);
  return true;
}

[[nodiscard]] static bool run_diagnostic_data(struct request *r, bson_t *reply, struct error *err) {
  diagnostic_data_append(r, router_of(r)->dispatcher, false, reply);
  return true;
}

[[nodiscard]] static bool run_cmd_line_opts(struct request *r, bson_t *reply, struct error *err) {
  command_line_append(router_of(r)->command_line, NULL, reply);
  return true;
}

[[nodiscard]] static bool run_list_commands(struct request *r, bson_t *reply, struct error *err) {
  dispatcher_list(router_of(r)->dispatcher, reply);
  return true;
}

// Fails without an error code, as MongoDB does. Shells and tools recognize a router by the field `info`.
[[nodiscard]] static bool run_repl_set_status(struct request *r, bson_t *reply, struct error *err) {
  BCON_APPEND(reply, "info", "mongos", "ok", BCON_DOUBLE(0), "errmsg",
              "replSetGetStatus is not supported through mongos");
  return true;
}

enum { ASK = CMD_ANY_STATE | CMD_READ, ASK_FIRST = CMD_ANY_STATE | CMD_READ | CMD_OP_QUERY };
enum { ADMIN = CMD_ANY_STATE | CMD_ADMIN_ONLY };

const struct command router_diagnostic_commands[] = {
    {"hello", NULL, ASK_FIRST, run_hello, "Returns the role and the limits of this server."},
    {"isMaster", "ismaster", ASK_FIRST, run_is_master,
     "Returns the reply of hello in the form that older clients expect."},
    {"isdbgrid", NULL, ASK, run_is_db_grid, "Confirms that this server is a router."},
    {"profile", NULL, CMD_ANY_STATE, run_profile, "Configures the logging of slow commands."},
    {"connPoolStats", NULL, CMD_ANY_STATE, run_conn_pool_stats, "Returns statistics on connections to other daemons."},
    {"getDiagnosticData", NULL, ADMIN, run_diagnostic_data, "Returns diagnostic data for monitoring tools."},
    {"getCmdLineOpts", NULL, ADMIN, run_cmd_line_opts, "Returns the options with which this process was started."},
    {"listCommands", NULL, ASK, run_list_commands, "Lists the commands of this server."},
    {"getParameter", NULL, ADMIN, run_get_parameter, "Returns the values of server parameters."},
    {"setParameter", NULL, ADMIN, run_set_parameter, "Sets a server parameter."},
    {"replSetGetStatus", NULL, ADMIN, run_repl_set_status,
     "Returns an error on a router. Run it on a member of a replica set."},
    {NULL, NULL, 0, NULL, NULL},
};
