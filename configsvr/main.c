// The main program of configsvr. It runs a node with the catalog's commands, and the balancer in a separate thread.
#include <string.h>

#include "common/net/remote/cluster_id.h"
#include "common/node/replication/member_quiesce.h"
#include "common/repl/retire.h"
#include "common/service/daemon.h"
#include "common/node/users/initial_root.h"
#include "common/store/change_reader.h"
#include "configsvr/balancer/balancer.h"
#include "configsvr/catalog/settings.h"
#include "configsvr/catalog/setup.h"
#include "configsvr/config_server.h"
#include "configsvr/tools/fault_command.h"
#include "configsvr/tools/forecast_command.h"
#include "configsvr/shards/shard_sets.h"

enum { STOP_TURN_MS = 5, STOP_TURNS = 1000 };

static const struct command *const tables[] = {config_commands, config_fault_commands, config_forecast_commands, NULL};

// --- hooks ---

static void role_changed(void *ctx, enum member_state state, int64_t term) {
  struct config_server *cs = ctx;
  if (cs->started) setup_role_changed(cs, state == MEMBER_PRIMARY, term);
}

static bool touches_uuid(void *ctx, const struct change *c) {
  const uint8_t **uuid = ctx;
  if (memcmp(*uuid, c->uuid, 16) != 0) return true;
  *uuid = NULL; // NULL tells the caller that the collection was found
  return false;
}

// Publishes the cluster's id, and whether the catalog has a shard. The last shard cannot be removed, so both are final
// once a shard exists. A member without a configuration may still discard its id to join another member's set.
static void publish_cluster(void *ctx) {
  static bool has_shard;
  struct config_server *cs = ctx;
  bson_oid_t id;
  if (has_shard || !cs->started || !repl_config(cs->node.repl) || !setup_cluster_id(cs, &id)) return;
  bson_t all = BSON_INITIALIZER;
  has_shard = local_count(&cs->node, "config.shards", &all) > 0;
  cluster_id_set(&id);
  cluster_id_set_catalog_empty(!has_shard);
}

// Wakes the balancer after any change of config.settings, whether by a command or by a direct write.
static void applied(void *ctx, uint64_t index, const bson_t *entry) {
  struct config_server *cs = ctx;
  publish_cluster(cs);
  if (!cs->started || !repl_in_office(cs->node.repl)) return;
  const struct collection *settings = store_collection(cs->node.store, "config.settings");
  if (!settings) return;
  const uint8_t *uuid = settings->uuid;
  changes_each(entry, touches_uuid, &uuid);
  if (!uuid) balancer_wake(cs->balancer);
}

[[nodiscard]] static bool validate(void *ctx, const char *ns, const bson_t *doc, struct error *err) {
  return strcmp(ns, "config.settings") != 0 || settings_validate(doc, err);
}

static void server_status(void *ctx, bson_t *reply) {
  struct config_server *cs = ctx;
  struct arena *a = arena_new();
  const char *config = config_connection_string(a, cs);
  bson_t sharding;
  bson_append_document_begin(reply, "sharding", -1, &sharding);
  if (config) bson_append_utf8(&sharding, "configsvrConnectionString", -1, config, -1);
  bson_append_document_end(reply, &sharding);
  // A config server never acts as a shard, so it has no migrations or range deletions to count.
  BCON_APPEND(reply, "shardingStatistics", "{", "configServerInShardCache", BCON_BOOL(false), "}");
  arena_free(a);
}

// --- start and stop ---

static void add_parameters(struct config_server *cs) {
  struct parameters *all = &cs->node.parameters;
  cs->history_window_seconds = 300;
  cs->resharding_minimum_ms = 300000;
  cs->balancer_throttling_ms = 1000;
  cs->balancer_interval_ms = 10000;
  cs->auto_merger_interval_seconds = 3600;
  parameters_add_int(all, "minSnapshotHistoryWindowInSeconds", &cs->history_window_seconds, 0, 1000000, true);
  parameters_add_int(all, "reshardingMinimumOperationDurationMillis", &cs->resharding_minimum_ms, 0, INT64_MAX, true);
  parameters_add_int(all, "balancerMigrationsThrottlingMs", &cs->balancer_throttling_ms, 0, 3600000, true);
  parameters_add_int(all, "balancerRoundIntervalMs", &cs->balancer_interval_ms, 10, 3600000, true);
  parameters_add_int(all, "autoMergerIntervalSecs", &cs->auto_merger_interval_seconds, 1, 1000000, true);
  parameters_add_bool(all, "balancerClassicPolicy", &cs->balancer_classic, true);
}

[[nodiscard]] static bool start(struct operation *op, struct loop *l, const struct options *o, void **state,
                                struct error *err) {
  // A node may contain a bson_t, which needs this alignment.
  struct config_server *cs = aligned_alloc(128, (sizeof *cs + 127) / 128 * 128);
  if (!cs) return error_set(err, ERR_ExceededMemoryLimit, "Out of memory");
  memset(cs, 0, sizeof *cs);
  cs->loop = l;
  add_parameters(cs);
  shard_sets_init(cs);
  struct node_options n = {
      .program = "configsvr",
      .options = o,
      .tables = tables,
      .hooks = {.ctx = cs, .validate = validate, .server_status = server_status},
      .repl_hooks = {.ctx = cs, .applied = applied, .role_changed = role_changed, .replaced = publish_cluster},
      .daemon = cs};
  // The process exits, so nothing is freed.
  if (!node_start(op, &cs->node, l, &n, err) || !initial_root_start(&cs->node, err)) return false;
  cs->balancer = balancer_new(l);
  cs->started = true;
  *state = cs;
  publish_cluster(cs);
  if (repl_in_office(cs->node.repl)) setup_role_changed(cs, true, repl_term(cs->node.repl));
  return true;
}

// Returns true for the config server's own commands and its upkeep, which use the state that stop() frees.
static bool is_ours(void *ctx, const struct operation *op) {
  return op->what && (strncmp(op->what, "_configsvr", 10) == 0 || strcmp(op->what, setup_operation) == 0);
}

static bool count_ours(void *ctx, struct operation *op) {
  if (is_ours(NULL, op)) ++*(size_t *)ctx;
  return true;
}

static void end_operations(struct operation *op, struct config_server *cs) {
  struct error err = {0};
  for (int i = 0; i < STOP_TURNS; i++) {
    size_t n = 0;
    operations_kill(cs->loop, ERR_InterruptedAtShutdown, is_ours, NULL);
    operations_each(cs->loop, count_ours, &n);
    if (n == 0 || !op_sleep(op, STOP_TURN_MS, &err)) return;
  }
}

static void quiesce(struct operation *op, void *state) {
  struct config_server *cs = state;
  member_quiesce(op, &cs->node);
}

static void stop(struct operation *op, void *state) {
  struct config_server *cs = state;
  repl_retire(op, cs->node.repl);
  cs->started = false;
  setup_role_changed(cs, false, 0);
  if (cs->node.server) server_stop_accepting(cs->node.server);
  end_operations(op, cs);
  struct balancer *b = cs->balancer;
  cs->balancer = NULL; // later calls to the balancer fail
  balancer_free(op, b);
  shard_sets_free(cs);
  node_stop(op, &cs->node);
  free(cs);
}

int main(int argc, char **argv) {
  struct daemon d = {.program = "configsvr",
                     .summary = "keeps a cluster's metadata and balances its shards",
                     .start = start,
                     .stop = stop,
                     .quiesce = quiesce};
  return daemon_main(&d, argc, argv);
}
