// Small commands about this member: its parameters and commands.
#include "common/bson/doc.h"
#include "common/bson/hash.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/profile.h"
#include "common/node/commands.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/internal.h"
#include "common/node/rw_defaults.h"

[[nodiscard]] static bool get_parameter_run(struct request *r, bson_t *reply, struct error *err) {
  return parameters_get(&request_node(r)->parameters, r, reply, err);
}

[[nodiscard]] static bool set_parameter_run(struct request *r, bson_t *reply, struct error *err) {
  return parameters_set(&request_node(r)->parameters, r, reply, err);
}

[[nodiscard]] static bool profile_run(struct request *r, bson_t *reply, struct error *err) {
  return profile_set(dispatcher_profile(request_node(r)->dispatcher), r, reply, err);
}

[[nodiscard]] static bool conn_pool_stats_run(struct request *r, bson_t *reply, struct error *err) {
  conn_pool_stats_append(request_node(r)->remotes, reply);
  return true;
}

[[nodiscard]] static bool diagnostic_data_run(struct request *r, bson_t *reply, struct error *err) {
  diagnostic_data_append(r, request_node(r)->dispatcher, true, reply);
  return true;
}

[[nodiscard]] static bool cmd_line_opts_run(struct request *r, bson_t *reply, struct error *err) {
  command_line_append(request_node(r)->own->command_line, node_cluster_role(request_node(r), r->op->arena), reply);
  return true;
}

[[nodiscard]] static bool top_run(struct request *r, bson_t *reply, struct error *err) {
  top_append(dispatcher_profile(request_node(r)->dispatcher)->top, reply);
  return true;
}

[[nodiscard]] static bool list_commands_run(struct request *r, bson_t *reply, struct error *err) {
  dispatcher_list(request_node(r)->dispatcher, reply);
  return true;
}

[[nodiscard]] static bool hash_element_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  bson_value_t v = *bson_iter_value(&it);
  int32_t seed = (int32_t)doc_i64(r->body, "seed", 0);
  doc_append_value(reply, "key", &v);
  BSON_APPEND_INT32(reply, "seed", seed);
  BSON_APPEND_INT64(reply, "out", bson_hash64(&v, seed));
  return true;
}

const struct command node_diagnostic_commands[] = {
    {"hello", NULL, CMD_ANY_STATE | CMD_OP_QUERY, hello_run, "Returns the role and the limits of this server."},
    {"isMaster", "ismaster", CMD_ANY_STATE | CMD_OP_QUERY, hello_run,
     "Returns the reply of hello in the form that older clients expect."},
    {"getParameter", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, get_parameter_run,
     "Returns the values of server parameters."},
    {"setParameter", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, set_parameter_run, "Sets a server parameter."},
    {"setDefaultRWConcern", NULL, CMD_ADMIN_ONLY | CMD_WRITE, set_rw_defaults_run,
     "Sets the default read concern and write concern."},
    {"getDefaultRWConcern", NULL, CMD_ADMIN_ONLY | CMD_READ, get_rw_defaults_run,
     "Returns the default read concern and write concern."},
    {"profile", NULL, CMD_ANY_STATE, profile_run, "Configures the profiler and the logging of slow commands."},
    {"connPoolStats", NULL, CMD_ANY_STATE, conn_pool_stats_run, "Returns statistics on connections to other daemons."},
    {"getDiagnosticData", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, diagnostic_data_run,
     "Returns diagnostic data for monitoring tools."},
    {"getCmdLineOpts", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, cmd_line_opts_run,
     "Returns the options with which this process was started."},
    {"top", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, top_run, "Returns the time spent on each collection."},
    {"listCommands", NULL, CMD_ANY_STATE, list_commands_run, "Lists the commands of this server."},
    {"currentOp", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, current_op_run, "Lists the running operations."},
    {"killOp", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, kill_op_run, "Kills an operation."},
    {"_hashBSONElement", NULL, CMD_ANY_STATE | CMD_INTERNAL, hash_element_run,
     "Returns the hash of a value in a hashed index."},
    {0},
};
