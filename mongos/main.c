// mongos: the router of a cluster.
//
// It listens once it can read the catalog, from the config servers' primary or, during an outage, from a secondary.
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/cursor_owner.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_history.h"
#include "common/net/remote/rollbacks.h"
#include "common/net/server/connection_limit.h"
#include "common/net/server/disconnects.h"
#include "common/service/aggregation/spill_files.h"
#include "common/service/faults/fail_command.h"
#include "common/service/faults/faults.h"
#include "common/service/faults/write_stall.h"
#include "common/service/parameters/cluster_parameters.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/profile.h"
#include "common/service/profiling/query_stats.h"
#include "common/service/quiesce_mode.h"
#include "common/service/regions.h"
#include "common/service/requests/request.h"
#include "common/service/requests/system_variables.h"
#include "common/service/session_commands.h"
#include "common/service/start_note.h"
#include "common/workload/request_checks.h"
#include "mongos/analysis/analyze.h"
#include "mongos/analysis/sampler.h"
#include "mongos/chunks/series_names.h"
#include "mongos/routing/shard_list.h"
#include "mongos/tools/chaos/chaos.h"
#include "mongos/tools/chaos/fault_commands.h"
#include "mongos/tools/chunks/command.h"
#include "mongos/cursors/leases.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/ddl/departed_drops.h"
#include "mongos/diagnostics/maintenance.h"
#include "mongos/tools/live_view/live_view.h"
#include "mongos/load_balancer.h"
#include "mongos/quiesce.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_errors.h"
#include "mongos/rw_defaults.h"
#include "mongos/tools/hooks.h"
#include "mongos/tools/testing/testing.h"
#include "mongos/transactions/own_transaction.h"
#include "mongos/users.h"

enum { DEFAULT_PORT = 27017, DEFAULT_CONNECTIONS = 65536, STOP_GRACE_MS = 3000, STOP_POLL_MS = 5 };

static const struct option own_options[] = {
    {.name = "liveViewForwarded", .type = OPTION_FLAG, .help = "Serve the live view through a forwarded port too."},
    {.name = "addShards",
     .type = OPTION_STRING,
     .argument = "LIST",
     .help = "Shards to add, such as \"sh1/host:port;sh2/host:port\"."},
    {.name = NULL},
};

static const struct command *const command_tables[] = {
    router_read_commands,
    router_write_commands,
    router_database_commands,
    router_collection_commands,
    router_shard_key_commands,
    router_index_commands,
    router_stats_commands,
    router_chunk_commands,
    router_balancer_commands,
    router_zone_commands,
    router_shard_commands,
    router_cache_commands,
    router_diagnostic_commands,
    router_operation_commands,
    router_user_commands,
    login_commands,
    router_maintenance_commands,
    router_analysis_commands,
    router_testing_commands,
    router_chunk_list_commands,
    process_commands,
    monitor_commands,
    session_commands,
    router_transaction_commands,
    fail_point_commands,
    fault_commands,
    router_fault_commands,
    router_chaos_commands,
    router_view_commands,
    NULL,
};

// --- Gossiping the cluster time, and completing each reply ---

static void gossip_incoming(void *ctx, const bson_t *reply) {
  cluster_clock_read(&((struct router *)ctx)->clock, reply);
}

static void gossip_outgoing(void *ctx, bson_t *body) {
  cluster_clock_append(&((struct router *)ctx)->clock, body);
}

// The statements of insert, update and delete are counted when they are parsed (write_command.c).
static void count_operation(struct router *rt, const struct command *command) {
  switch (command_counter(command)) {
  case COUNTER_QUERY: rt->ops[OPS_QUERY]++; break;
  case COUNTER_GETMORE: rt->ops[OPS_GETMORE]++; break;
  case COUNTER_COMMAND: rt->ops[OPS_COMMAND]++; break;
  default: break;
  }
}

[[nodiscard]] static bool admit(void *daemon, struct request *r, struct error *err) {
  struct router *rt = daemon;
  cluster_clock_read(&rt->clock, r->body);
  if (!system_variables_bind(r, &rt->clock, err)) return false;
  count_operation(rt, r->command);
  client_note(r, rt->host_port);
  default_max_time_apply(rt->default_max_time_ms, r);
  router_concern_admit(r);
  rt->hooks->request_begins(r);
  if (r->has_lsid && !logical_sessions_use(rt->sessions, r, r->lsid, err)) return false;
  // A getMore is interrupted in its handler instead, which knows whether the error needs the label of a change stream.
  if (rt->stopping && !(r->command->flags & CMD_ANY_STATE) && command_counter(r->command) != COUNTER_GETMORE) {
    return error_set(err, ERR_ShutdownInProgress, "The server is in quiesce mode and will shut down");
  }
  if (!quiesce_admit(r, err)) return false;
  rt->hooks->request_arrives(r);
  if (!fail_command_before(r, err)) {
    if (!transactions_is_open_for(r)) trace_doubt_commit(r->op); // The injected error may meet a repeated commit.
    return false;
  }
  return transactions_enter(r, err) && departed_drops_admit(r, err) && series_names_admit(r, err) &&
         request_check(rt->dispatcher, r, r->transaction ? r->transaction->read_concern : NULL, err) &&
         rt->hooks->admit(r, err);
}

// Returns true if the reply needs the label RetryableWriteError. A driver may safely send such a write again, because
// every shard executes it only once for its txnNumber.
static bool retry_helps(const struct request *r, const bson_t *reply, const struct error *err) {
  bson_t concern;
  // The Node.js driver retries a write after a rejected handshake only if the handshake's error has the label.
  // MongoDB's quiesce mode sends none.
  if (err != NULL && err->code == ERR_ShutdownInProgress && r->command != NULL && r->command->flags & CMD_OP_QUERY)
    return !doc_has(reply, "errorLabels") && !quiesce_mode_is_on();
  if (!r->has_txn_number || r->autocommit_given || doc_has(reply, "errorLabels")) return false;
  int32_t code = err != NULL ? err->code : 0;
  if (err == NULL && doc_doc(reply, "writeConcernError", &concern)) code = (int32_t)doc_i64(&concern, "code", 0);
  return error_is_retriable(code) && !retry_label_is_withheld(code);
}

static void finish(void *daemon, struct request *r, bson_t *reply, const struct error *err) {
  struct router *rt = daemon;
  rt->hooks->request_ends(r, err);
  bool gone = err != NULL ? err->code == ERR_ClientDisconnect : !fail_command_after(r, reply);
  if (err == NULL) sampler_take(rt->sampler, r);
  rt->hooks->record(r, reply, err);
  load_balancer_pin(r, reply);
  transactions_leave(r, reply, err);
  if (!rt->hooks->finish(r, reply, &err)) gone = true;
  if (retry_helps(r, reply, err)) {
    BCON_APPEND(reply, "errorLabels", "[", "RetryableWriteError", "]");
  }
  if (gone) {
    bson_reinit(reply); // the connection is closed
    return;
  }
  if (rt->clock.time == 0) return; // the router has not received a cluster time yet
  cluster_clock_append(&rt->clock, reply);
  uint64_t ts = r->conn != NULL && err == NULL ? operation_event_time(r->op) : 0;
  if (ts != 0) ts = BSON_MAX(ts, operation_concern(r->op)->read_time);
  if (ts == 0) ts = r->operation_time != 0 ? r->operation_time : rt->clock.time;
  doc_append_ts(reply, "operationTime", ts);
}

static void handle(void *ctx, struct operation *op, struct connection *c, const struct message *m, bson_t *reply) {
  struct router *rt = ctx;
  if (!rt->hooks->answer(rt, op, c, m, reply)) dispatch(rt->dispatcher, op, c, m, reply);
  router_cursor_end_if_abandoned(ctx, c, reply);
}

// --- start and stop ---

// Splits a text such as "a;b" into a list that ends with NULL.
static const char *const *split_list(struct arena *a, const char *text, const char *separator) {
  char *copy = arena_strdup(a, text), *rest = NULL;
  size_t n = 0;
  const char **list = arena_zalloc(a, (strlen(text) / 2 + 2) * sizeof *list);
  for (char *item = strtok_r(copy, separator, &rest); item != NULL; item = strtok_r(NULL, separator, &rest)) {
    list[n++] = item;
  }
  return list;
}

[[nodiscard]] static bool listen_to_clients(struct router *rt, const struct options *o, struct error *err) {
  const char *bind = options_has(o, "bind_ip_all") ? "0.0.0.0" : options_string(o, "bind_ip", "127.0.0.1");
  const char *const *addresses = split_list(rt->arena, bind, ",");
  struct server_options s = {.bind_ips = addresses,
                             .port = (int)options_int(o, "port", DEFAULT_PORT),
                             .max_connections = (size_t)options_int(o, "maxConns", DEFAULT_CONNECTIONS),
                             .what = "mongos"};
  while (addresses[s.n_bind_ips] != NULL) s.n_bind_ips++;
  rt->server = server_listen(rt->loop, &s, handle, rt, err);
  if (rt->server == NULL) return false;
  server_select_survivors(rt->server, dispatcher_outlives_client, rt->dispatcher);
  return load_balancer_listen(rt, err);
}

[[nodiscard]] static bool wait_for_config_servers(struct operation *op, struct router *rt, struct error *err) {
  const char *secondary;
  replica_set_allow_fallback(rt->config); // shards reject requests that were routed by stale metadata
  log_info("SHARDING", "Waiting for the config servers to have a primary", "configdb:s", rt->config_string);
  start_note_write(op->arena, arena_printf(op->arena, "the config servers %s", rt->config_string));
  while (!replica_set_select_fallback(op, rt->config, &secondary, err)) {
    if (err->code != ERR_FailedToSatisfyReadPreference && !error_is_network(err->code)) return false;
    log_warn("SHARDING", "The config servers have no primary yet, waiting for one", "configdb:s error:e",
             rt->config_string, err);
  }
  if (secondary != NULL)
    log_warn("SHARDING", "Starting without a config server primary; reading from a secondary", "host:s", secondary);
  else
    log_info("SHARDING", "The config servers have a primary", "host:s", replica_set_primary(rt->config));
  return true;
}

// A failure does not stop the router, because it reads the settings again every ten seconds.
[[nodiscard]] static bool load_testing_settings(struct operation *op, struct router *rt, struct error *err) {
  return rt->hooks->load_settings(op, rt, err) || op_check(op, err);
}

static char *own_name(const struct options *o) {
  char host[256] = "localhost";
  gethostname(host, sizeof host - 1);
  return bson_strdup_printf("%s:%ld", host, options_int(o, "port", DEFAULT_PORT));
}

static bool is_other(void *ctx, const struct operation *op) {
  return op != ctx;
}

// Kills all operations except `op` and waits for them, because they may use the state that is freed next.
static void end_operations(struct operation *op, struct router *rt) {
  struct error ignored;
  for (int64_t waited = 0; waited < STOP_GRACE_MS && loop_fibers(rt->loop) > 1; waited += STOP_POLL_MS) {
    operations_kill(rt->loop, ERR_InterruptedAtShutdown, is_other, op);
    if (!op_sleep(op, STOP_POLL_MS, &ignored)) return;
  }
}

// Frees the router's state. It also works if set_up() has failed partway.
static void tear_down(struct operation *op, struct router *rt) {
  rt->stopping = true;
  if (rt->server != NULL) {
    server_stop_accepting(rt->server);
    server_close(op, rt->server, ERR_InterruptedAtShutdown, STOP_GRACE_MS);
  }
  end_operations(op, rt);
  if (rt->remotes != NULL) remotes_close(rt->remotes);
  write_blocks_watch_shard_list(NULL, NULL);
  shard_registry_free(rt->shards);
  if (rt->config != NULL) replica_set_unwatch(rt->config);
  end_operations(op, rt); // the monitors' fibers
  view_free(rt->view);
  router_cursors_free(rt->cursors);
  router_transactions_free(rt->transactions);
  own_sessions_free(rt->own_sessions);
  fail_points_free();
  logical_sessions_free(rt->sessions);
  routing_cache_free(rt->cache);
  rw_defaults_free(rt);
  sampler_free(rt->sampler);
  chaos_free(rt->chaos);
  testing_free(rt->testing);
  dispatcher_free(rt->dispatcher);
  auth_free(rt->auth);
  bson_free(rt->host_port);
  parameters_free(&rt->parameters);
  arena_free(rt->arena);
}

// Rejects a malformed connection string in --addShards, because add_shards() would retry it forever.
[[nodiscard]] static bool check_shards(struct arena *a, const char *const *connection_strings, struct error *err) {
  const char *name, **hosts;
  size_t n;
  for (; *connection_strings != NULL; connection_strings++) {
    if (!replica_set_parse(a, *connection_strings, &name, &hosts, &n, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool set_up(struct operation *op, struct router *rt, const struct options *o, struct error *err) {
  rt->config_string = options_string(o, "configdb", NULL);
  if (rt->config_string == NULL) {
    return error_set(err, ERR_BadValue, "mongos needs its config servers: --configdb SET/HOST:PORT");
  }
  const char *region = options_string(o, "region", NULL);
  if (region && !region_check_name(region, err)) return error_prefix(err, "--region");
  own_region_set(region);
  const char *const *shards = split_list(rt->arena, options_string(o, "addShards", ""), ";");
  if (!check_shards(rt->arena, shards, err)) return false;
  cursor_memory_init(&rt->cursor_memory, &rt->parameters);
  parameters_add_cursor_timeout(&rt->parameters, &rt->cursor_timeout_ms);
  quiesce_add_parameter(&rt->parameters);
  parameters_add_slow_step(&rt->parameters);
  parameters_add_int(&rt->parameters, "failoverTimeMillis", &failover_time_ms, 0, FAILOVER_TIME_LIMIT_MS, false);
  parameters_add_bool(&rt->parameters, "realisticFailures", &realistic_failures, false);
  parameters_add_bool(&rt->parameters, "rollbacks", &rollbacks_enabled, false);
  parameters_add_bool(&rt->parameters, "exemptInternalConnections", &exempt_internal_connections, false);
  query_stats_add_parameter(&rt->parameters, &rt->query_stats_rate);
  fail_points_init(&rt->parameters, ON_ROUTER);
  rt->spill_files = spill_files_new(rt->arena, rt->loop, NULL, &rt->parameters);
  static bool no_table_scans; // has no effect, as on MongoDB's router
  parameters_add_bool(&rt->parameters, "notablescan", &no_table_scans, true);
  parameters_add_int(&rt->parameters, "loadBalancerPort", &rt->load_balancer_port, 0, UINT16_MAX, false);
  rt->sessions = logical_sessions_new(&rt->parameters);
  session_commands_init(&router_session_hooks);
  rt->auth = router_auth_new(rt);
  rt->testing = testing_new(rt);
  rt->chaos = chaos_new(rt);
  faults_read_options(o);
  if (!parameters_from_options(&rt->parameters, o, err)) return false;
  rollbacks_imply_realistic();
  failover_time_apply_default();
  rt->remotes = remotes_new(rt->loop, "mongos");
  remotes_own_cursors(rt->remotes, leases_note_unanswered, rt);
  remotes_set_gossip(rt->remotes, gossip_incoming, gossip_outgoing, rt);
  rt->config = replica_set_watch(rt->loop, rt->remotes, rt->config_string, err);
  if (rt->config == NULL) return false;
  replica_set_history_start(rt->config);
  rt->shards = shard_registry_new(rt->loop, rt->remotes, rt->config);
  rt->cache = routing_cache_new(rt->loop, rt->config);
  routing_cache_follow(rt->cache, rt->shards);
  if (!wait_for_config_servers(op, rt, err)) return false;
  if (!add_shards(op, rt, shards, err)) return false;
  routing_cache_preload(op, rt->cache);
  write_blocks_watch_shard_list(shard_list_is_missing, rt);
  rt->sampler = sampler_new(rt);
  router_rw_defaults_load(op, rt); // The first requests need them, and the background job may be late.
  if (!load_testing_settings(op, rt, err)) return false;
  rt->cursors = router_cursors_new(rt);
  rt->transactions = router_transactions_new(rt);
  struct dispatch_hooks hooks = {
      .daemon = rt, .admit = admit, .finish = finish, .guard = auth_guard(rt->auth), .routes = true};
  rt->dispatcher = dispatcher_new(command_tables, &hooks);
  profile_configure(dispatcher_profile(rt->dispatcher), o, &rt->query_stats_rate);
  if (!listen_to_clients(rt, o, err)) return false;
  rt->view = view_new(rt, options_has(o, "liveViewForwarded"));
  uptime_start(rt);
  return true;
}

[[nodiscard]] static bool start(struct operation *op, struct loop *l, const struct options *o, void **state,
                                struct error *err) {
  struct arena *a = arena_new();
  struct router *rt = arena_zalloc(a, sizeof *rt);
  rt->arena = a;
  rt->hooks = &tool_hooks;
  rt->command_line = o;
  rt->loop = l;
  rt->started_ms = clock_wall_ms();
  rt->host_port = own_name(o);
  topology_init(&rt->topology);
  *state = rt;
  bool ok = set_up(op, rt, o, err);
  start_note_write(op->arena, NULL);
  if (ok) return true;
  tear_down(op, rt);
  return false;
}

static void stop(struct operation *op, void *state) {
  tear_down(op, state);
}

int main(int argc, char **argv) {
  const struct daemon d = {.program = "mongos",
                           .summary = "the router of a sharded cluster",
                           .own_options = own_options,
                           .start = start,
                           .stop = stop,
                           .quiesce = quiesce_run};
  return daemon_main(&d, argc, argv);
}
