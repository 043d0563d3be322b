// Starts and stops a replica-set member that serves documents.
//
// A start opens the data directory, replays the log, builds the command table and then listens on the port. A timer
// fiber commits and checkpoints the store every 100 ms, and it ends idle cursors. A stop undoes these steps in reverse
// order, and it ends every running command with InterruptedAtShutdown.
#include "common/node/node.h"

#include "common/base/breath.h"
#include "common/base/clock.h"
#include "common/base/durability.h"
#include "common/base/compute.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/rollbacks.h"
#include "common/net/remote/isolation.h"
#include "common/net/server/connection_limit.h"
#include "common/net/server/disconnects.h"
#include "common/node/catalog/ddl_fence.h"
#include "common/node/catalog/feature_version.h"
#include "common/node/concern_limit.h"
#include "common/node/tools/between_tests.h"
#include "common/node/replication/member_quiesce.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/script_data.h"
#include "common/repl/members/standalone.h"
#include "common/repl/writes/majority_point.h"
#include "common/service/regions.h"
#include "common/service/session_commands.h"
#include "common/tools/observer/member_command.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/profile.h"
#include "common/service/profiling/query_stats.h"
#include "common/service/requests/request.h"
#include "common/service/aggregation/spill_files.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/fail_points.h"
#include "common/service/faults/faults.h"
#include "common/node/crud/capped_trim.h"
#include "common/node/crud/local_database.h"
#include "common/node/crud/validation.h"
#include "common/node/crud/where.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/diagnostics/rolled_back_ids.h"
#include "common/node/indexes/ttl.h"
#include "common/node/plans/table_scans.h"
#include "common/node/internal.h"
#include "common/node/node_options.h"
#include "common/node/replication/initiation.h"
#include "common/node/sessions/attempts.h"
#include "common/node/sessions/cursors.h"
#include "common/node/streams/late_index.h"
#include "common/node/tools/member_testing.h"
#include "common/node/transactions/prepared.h"
#include "common/node/transactions/transaction.h"
#include "common/node/users/users.h"
#include "common/repl/periodic_noop.h"

enum {
  TICK_MS = 100,
  CURSOR_SWEEP_MS = 4000,
  DEFAULTS_MS = 1000,
  SHUTDOWN_GRACE_MS = 5000, // the time allowed for sending the remaining replies
  OPLOG_MB = 256,
  RECORDS_TIMEOUT_MS = 60000,
};

static const struct command *const node_tables[] = {node_crud_commands,
                                                    node_user_commands,
                                                    login_commands,
                                                    node_ddl_commands,
                                                    node_stats_commands,
                                                    node_diagnostic_commands,
                                                    session_commands,
                                                    node_repl_commands,
                                                    node_sync_commands,
                                                    node_stream_commands,
                                                    node_transaction_commands,
                                                    process_commands,
                                                    monitor_commands,
                                                    node_maintenance_commands,
                                                    node_between_tests_commands,
                                                    fail_point_commands,
                                                    fault_commands,
                                                    observed_member_commands,
                                                    node_testing_commands,
                                                    node_rolled_back_commands};

static struct logical_sessions *sessions_of(const struct request *r) {
  return request_node(r)->sessions;
}

static void release_session(const struct request *r, const uint8_t lsid[16]) {
  cursors_kill_session(request_node(r), lsid);
  transactions_kill_session(request_node(r), lsid);
}

static const struct session_hooks session_hooks = {
    .sessions = sessions_of, .release = release_session, .refresh = cursors_renew};

static void tick(struct operation *op, void *arg) {
  struct node *n = arg;
  int64_t period = period_effective_ms(TICK_MS);
  struct commit_stall stall = {0};
  struct idle_period idle = {0};
  for (int64_t ms = period; op_sleep_periodic(op, period, NULL); ms += period) {
    arena_reset(op->arena);
    concern_limit_tick(n, &stall, period);
    if (!n->own->standalone) periodic_noop_tick(n->repl, &idle);
    majority_point_tick(n->repl);
    store_tick(op, n->store);
    node_topology_check(n);
    transactions_tick(n);
    if (ms % CURSOR_SWEEP_MS < period) {
      logical_sessions_expire(n->sessions);
      cursors_expire(n);
    }
    if (ms % DEFAULTS_MS < period) rw_defaults_load(n);
    if (ms % DEFAULTS_MS < period) maintenance_tick(n);
  }
}

// Runs a command for the session records on the set's primary, which may be another member.
[[nodiscard]] static bool call_for_sessions(struct operation *op, void *ctx, const bson_t *command,
                                            const bson_t **reply, struct error *err) {
  struct node *n = ctx;
  bson_t *answer = arena_bson(op->arena), *hello = arena_bson(op->arena);
  *reply = answer;
  if (repl_in_office(n->repl)) return dispatch_local(n->dispatcher, op, "config", command, answer, err);
  repl_hello(n->repl, hello);
  const char *primary = doc_str(hello, "primary", NULL);
  struct remote_command call = {.db = "config", .body = command, .timeout_ms = RECORDS_TIMEOUT_MS};
  return primary ? remote_call(op, n->remotes, primary, &call, reply, err)
                 : error_set(err, ERR_NotWritablePrimary, "no primary is known");
}

static void record_sessions(struct operation *op, void *arg) {
  struct node *n = arg;
  logical_sessions_keep_records(op, n->sessions, call_for_sessions, n);
}

// --- hooks of the layers below ---

static void on_request(void *ctx, struct operation *op, struct connection *c, const struct message *m, bson_t *reply) {
  struct node *n = ctx;
  dispatch(n->dispatcher, op, c, m, reply);
  cursor_end_if_abandoned(n, c, reply);
}

static void on_applied(void *ctx, uint64_t index, const bson_t *entry) {
  struct node *n = ctx;
  const struct repl_hooks *h = &n->own->repl_hooks;
  local_applied(n);
  transactions_applied(n);
  late_index_applied(n->own->late_index, index, entry);
  if (h->applied) h->applied(h->ctx, index, entry);
}

static void on_stepping_up(struct operation *op, void *ctx) {
  struct node *n = ctx;
  store_reset_counters(n->store);
  local_role_changed(n);
  transactions_tick(n); // ends the transactions of earlier terms, which releases their locks
  if (!n->own->stopping) prepared_restore(op, n);
  const struct repl_hooks *h = &n->own->repl_hooks;
  if (h->stepping_up) h->stepping_up(op, h->ctx);
  if (!n->own->stopping) feature_version_store(op, n);
}

// Tools wait for these lines of MongoDB's log after they have initiated a set. Testcontainers for Rust needs the second.
static void log_primary(int64_t term) {
  log_info("REPL", "Transition to primary complete; database writes are now permitted", "term:l", term);
  if (runs_in_container()) log_info("REPL", "Rebuilding PrimaryOnlyService due to stepUp", NULL);
}

// A former standalone server leads its Raft group before replSetInitiate, so no election follows that command.
static void await_conversion(struct operation *op, void *arg) {
  struct node *n = arg;
  int64_t term = repl_term(n->repl);
  if (!initiation_await(op, n) || !repl_in_office(n->repl) || repl_term(n->repl) != term) return;
  feature_version_store(op, n);
  log_primary(term);
}

static void on_role_changed(void *ctx, enum member_state state, int64_t term) {
  struct node *n = ctx;
  local_role_changed(n);
  // The first requests must not get weaker concerns than they got from the former primary.
  if (state == MEMBER_PRIMARY || state == MEMBER_SECONDARY) rw_defaults_load(n);
  node_topology_check(n); // wakes the waiting hellos before transactions_tick() interrupts the transactions
  transactions_tick(n);
  if (n->own->testing) member_testing_role_changed(n);
  const struct repl_hooks *h = &n->own->repl_hooks;
  if (h->role_changed) h->role_changed(h->ctx, state, term);
  if (state != MEMBER_PRIMARY) return;
  index_builds_resume(n);
  trims_resume(n);
  if (!repl_config(n->repl))
    node_background(n, "conversion", await_conversion, n);
  else if (!n->own->standalone)
    log_primary(term);
}

static void on_replaced(void *ctx) {
  struct node *n = ctx;
  local_role_changed(n);
  transactions_store_replaced(n);
  late_index_reset(n->own->late_index);
  // The new data has its own generation numbers, so the cached validators cannot be matched to it.
  validators_free(n->own->validators);
  n->own->validators = validators_new();
  const struct repl_hooks *h = &n->own->repl_hooks;
  if (h->replaced) h->replaced(h->ctx);
}

static void gossip_in(void *ctx, const bson_t *reply) {
  cluster_clock_read(&((struct node *)ctx)->clock, reply);
}

static void gossip_out(void *ctx, bson_t *body) {
  struct node *n = ctx;
  if (n->clock.time) cluster_clock_append(&n->clock, body);
}

// --- start ---

static void hear_signals(void *loop) {
  fiber_breathe(loop);
}

// The store may rebuild indexes for a long time without yielding, and SIGTERM must still end the process.
[[nodiscard]] static struct store *open_store(struct node *n, const struct store_options *o, struct error *err) {
  breath = (struct breath){.pause = hear_signals, .ctx = n->loop};
  struct store *s = store_open(o, err);
  breath = (struct breath){0};
  return s;
}

[[nodiscard]] static bool open_data(struct operation *op, struct node *n, const struct node_options *o,
                                    struct error *err) {
  struct store_options store = {.dbpath = options_string(o->options, "dbpath", NULL),
                                .role = n->program,
                                .cache_bytes = (size_t)n->store_cache_kb * 1024,
                                .read_log = repl_read_summary};
  n->own->dbpath = arena_strdup(n->own->arena, store.dbpath);
  n->store = open_store(n, &store, err);
  if (!n->store) return false;
  n->own->documents = own_documents_open(store.dbpath, err);
  if (!n->own->documents) return false;
  n->remotes = remotes_new(n->loop, n->program);
  remotes_set_gossip(n->remotes, gossip_in, gossip_out, n);
  struct repl_options repl = {.set_name = node_set_name(o->options),
                              .dbpath = store.dbpath,
                              .role = n->program,
                              .store = n->store,
                              .remotes = n->remotes,
                              .clock = &n->clock,
                              .self = n->host_port,
                              .readers_bytes = (uint64_t)options_int(o->options, "oplogSize", OPLOG_MB) << 20,
                              .is_default_size = !options_has(o->options, "oplogSize"),
                              .log_bytes = (uint64_t)n->log_kb * 1024,
                              .rollbacks = rollbacks_enabled && strcmp(n->program, "configsvr") != 0};
  if (standalone_may_be_empty(&repl)) {
    if (!standalone_discard_if_empty(op, &repl, err)) return false;
    store_close(n->store);
    repl.store = n->store = store_open(&store, err);
    if (!n->store) return false;
  }
  struct repl_hooks hooks = {.ctx = n,
                             .applied = on_applied,
                             .stepping_up = on_stepping_up,
                             .role_changed = on_role_changed,
                             .replaced = on_replaced};
  n->repl = repl_start(op, n->loop, &repl, &hooks, err);
  return n->repl != NULL;
}

static bool has_collection(void *ctx, const char *ns) {
  return store_collection(((const struct node *)ctx)->store, ns) != NULL;
}

static struct dispatcher *make_dispatcher(struct node *n, const struct node_options *o) {
  size_t own = 0, shared = sizeof node_tables / sizeof *node_tables;
  while (o->tables && o->tables[own]) own++;
  const struct command **tables = arena_zalloc(n->own->arena, (own + shared + 1) * sizeof *tables);
  for (size_t i = 0; i < own; i++) tables[i] = o->tables[i];
  for (size_t i = 0; i < shared; i++) tables[own + i] = node_tables[i];
  struct dispatch_hooks hooks = {.daemon = n, .admit = node_admit, .finish = node_finish, .guard = auth_guard(n->auth)};
  struct dispatcher *d = dispatcher_new(tables, &hooks);
  dispatcher_profile(d)->top = top_new(has_collection, n);
  profile_configure(dispatcher_profile(d), o->options, &n->own->query_stats_rate);
  return d;
}

static void make_private(struct node *n, const struct node_options *o) {
  struct arena *a = arena_new();
  n->own = arena_zalloc(a, sizeof *n->own);
  n->own->arena = a;
  n->own->command_line = o->options;
  n->own->repl_hooks = o->repl_hooks;
  n->own->creating = map_new();
  n->own->reserved = map_new();
  n->own->usage = map_new();
  n->own->ddl_fence = ddl_fence_new();
  n->own->attempts = attempts_new();
  n->own->validators = validators_new();
  n->own->builds = map_new();
  n->own->late_index = late_index_new(n);
  n->own->transactions = transactions_new(n);
  n->own->started_wall_ms = clock_wall_ms();
  topology_init(&n->own->topology);
  n->started_ms = clock_mono_ms();
  n->cursors = cursors_new(&n->parameters);
  session_commands_init(&session_hooks);
  n->sessions = logical_sessions_new(&n->parameters);
}

// Prepares the member for its first client. Clients may write to a standalone server as soon as it listens.
[[nodiscard]] static bool take_role(struct operation *op, struct node *n, const struct options *o, struct error *err) {
  const char *set = repl_set_name(n->repl);
  n->own->standalone = node_is_standalone(o);
  if (n->own->standalone) return standalone_start(op, n->repl, err);
  if (strcmp(set, node_set_name(o)) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig,
                     "%s belongs to a member of the replica set \"%s\": start it with --replSet %s", n->own->dbpath,
                     set, set);
  return addresses_check(op, n->repl, n->host_port, err);
}

bool node_start(struct operation *op, struct node *n, struct loop *l, const struct node_options *o, struct error *err) {
  n->loop = l;
  n->program = o->program;
  n->hooks = o->hooks;
  n->daemon = o->daemon;
  make_private(n, o);
  if (!node_options_check(n->program, o->options, err)) return false;
  parameters_add_bool(&n->parameters, "syncFiles", &sync_files, false);
  parameters_add_int(&n->parameters, "minBackgroundPeriodMillis", &min_period_ms, 0, MIN_PERIOD_LIMIT_MS, false);
  parameters_add_bool(&n->parameters, "skipShardingConfigurationChecks", &replica_sets_isolated, false);
  parameters_add_cursor_timeout(&n->parameters, &n->cursor_timeout_ms);
  parameters_add_slow_step(&n->parameters);
  parameters_add_int(&n->parameters, "failoverTimeMillis", &failover_time_ms, 0, FAILOVER_TIME_LIMIT_MS, false);
  parameters_add_bool(&n->parameters, "realisticFailures", &realistic_failures, false);
  parameters_add_bool(&n->parameters, "rollbacks", &rollbacks_enabled, false);
  parameters_add_bool(&n->parameters, "exemptInternalConnections", &exempt_internal_connections, false);
  fail_points_init(&n->parameters, !strcmp(o->program, "configsvr") ? ON_CONFIG : ON_SHARD);
  query_stats_add_parameter(&n->parameters, &n->own->query_stats_rate);
  n->spill_files = spill_files_new(n->own->arena, l, options_string(o->options, "dbpath", NULL), &n->parameters);
  n->own->ttl = ttl_monitor_new(n);
  table_scans_add_parameter(&n->parameters);
  periodic_noop_add_parameters(&n->parameters);
  member_quiesce_init(n);
  n->auth = node_auth_new(n);
  n->store_cache_kb = STORE_CACHE_KB_DEFAULT;
  n->log_kb = LOG_KB_DEFAULT;
  parameters_add_int(&n->parameters, "storeCacheSizeKB", &n->store_cache_kb, STORE_CACHE_KB_MIN, STORE_CACHE_KB_MAX,
                     false);
  parameters_add_int(&n->parameters, "logSizeKB", &n->log_kb, LOG_KB_MIN, LOG_KB_MAX, false);
  n->patch_min_bytes = PATCH_BYTES_DEFAULT;
  parameters_add_int(&n->parameters, "logPatchMinDocumentBytes", &n->patch_min_bytes, PATCH_BYTES_MIN, PATCH_BYTES_MAX,
                     true);
  parameters_add_int(&n->parameters, "indexBuildThreads", &compute_thread_setting, COMPUTE_AUTOMATIC,
                     COMPUTE_MAX_THREADS, true);
  n->host_port = node_host_port(n->own->arena, n->program, o->options);
  faults_read_options(o->options);
  regions_option = options_string(o->options, "regions", NULL);
  if (!parameters_from_options(&n->parameters, o->options, err)) return false;
  rollbacks_imply_realistic();
  failover_time_apply_default();
  // The data may be a copy of a shard's, and its stored addresses may name a running cluster.
  if (node_is_standalone(o->options)) replica_sets_isolated = true;
  if (!open_data(op, n, o, err) || !take_role(op, n, o->options, err)) return false;
  n->dispatcher = make_dispatcher(n, o);
  where_use_stored_functions(n);
  if (!member_testing_start(op, n, err)) return false;
  struct server_options listen = {.port = node_port(n->program, o->options), .what = n->program};
  listen.bind_ips = node_bind_ips(n->own->arena, o->options, &listen.n_bind_ips);
  listen.max_connections = (size_t)options_int(o->options, "maxConns", 20000);
  n->server = server_listen(l, &listen, on_request, n, err);
  if (!n->server) return false;
  server_select_survivors(n->server, dispatcher_outlives_client, n->dispatcher);
  node_background(n, "timer", tick, n);
  node_background(n, "LogicalSessionCacheRefresh", record_sessions, n);
  ttl_monitor_start(n->own->ttl);
  size_t members;
  const char *const *hosts = node_initiate_hosts(n->own->arena, o->options, &members);
  if (members) n->own->initiation = initiation_start(n, hosts, members);
  if (node_runs_init_scripts()) script_data_mark(op, n->repl);
  log_info("CONTROL", "Ready to serve", "program:s address:s replSet:s", n->program, n->host_port,
           repl_set_name(n->repl));
  return true;
}

void node_stop(struct operation *op, struct node *n) {
  if (!n->own) return;
  n->own->stopping = true;
  maintenance_stop(n);
  if (n->server) server_stop_accepting(n->server);
  if (n->server) server_close(op, n->server, ERR_InterruptedAtShutdown, SHUTDOWN_GRACE_MS);
  maintenance_stop(n); // releases the lock of an fsync that was still acquiring it during the first call
  node_end_background(op, n);
  if (n->own->testing) member_testing_stop(n);
  cursors_free(n);
  fail_points_free();
  transactions_free(n->own->transactions);
  n->own->transactions = NULL;
  logical_sessions_free(n->sessions);
  if (n->repl) repl_stop(op, n->repl);
  if (n->remotes) remotes_close(n->remotes);
  store_close(n->store);
  dispatcher_free(n->dispatcher);
  auth_free(n->auth);
  parameters_free(&n->parameters);
  local_free(n);
  usage_free(n);
  map_free(n->own->builds, NULL);
  late_index_free(n->own->late_index);
  ddl_fence_free(n->own->ddl_fence);
  attempts_free(n->own->attempts);
  validators_free(n->own->validators);
  own_documents_free(n->own->documents);
  ttl_monitor_free(n->own->ttl);
  bson_destroy(n->own->hello);
  bson_destroy(n->own->defaults.write);
  arena_free(n->own->arena);
  n->own = NULL;
}
