// See setup.h. One operation performs the setup and then the upkeep, for as long as this member is primary.
#include "configsvr/catalog/setup.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/replication/initiation.h"
#include "common/repl/writes/write.h"
#include "configsvr/balancer/balancer.h"
#include "configsvr/catalog/trim.h"
#include "configsvr/shards/shard_hosts.h"

enum {
  RETRY_MS = 200, // the pause after a failed setup, for example without a majority
  INTERVAL_MS = 10000,
};

const char setup_operation[] = "ConfigUpkeep";

struct index_spec {
  const char *ns;
  const char *fields[4]; // "-x" = descending
  bool unique;
};

// The catalog's indexes, which are the same as in MongoDB. The setup also creates each collection that is listed here.
static const struct index_spec indexes[] = {
    {"config.chunks", {"uuid", "min"}, true},
    {"config.chunks", {"uuid", "shard", "min"}, true},
    {"config.chunks", {"uuid", "lastmod"}, true},
    {"config.chunks", {"uuid", "shard", "onCurrentShardSince"}, false},
    {"config.shards", {"host"}, true},
    {"config.tags", {"ns", "min"}, true},
    {"config.tags", {"ns", "tag"}, false},
    {"config.placementHistory", {"nss", "-timestamp"}, true},
};

[[nodiscard]] static bool ensure_index(struct config_server *cs, struct write *w, const struct index_spec *s,
                                       struct error *err) {
  __attribute__((cleanup(bson_destroy))) bson_t key = BSON_INITIALIZER;
  for (size_t i = 0; i < 4 && s->fields[i]; i++) {
    bool descending = s->fields[i][0] == '-';
    bson_append_int32(&key, s->fields[i] + descending, -1, descending ? -1 : 1);
  }
  return local_ensure_index(&cs->node, w, s->ns, &key, s->unique, err);
}

static bool find_version(struct config_server *cs, struct arena *a, const bson_t **doc) {
  return local_find_one(&cs->node, a, "config.version", doc_of_int32(a, "_id", 1), doc);
}

bool setup_cluster_id(struct config_server *cs, bson_oid_t *id) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const bson_t *doc;
  return find_version(cs, a, &doc) && doc_oid(doc, "clusterId", id);
}

[[nodiscard]] static bool ensure_version(struct operation *op, struct config_server *cs, struct write *w,
                                         struct error *err) {
  const bson_t *doc;
  if (find_version(cs, op->arena, &doc)) return true;
  bson_t *version = arena_bson(op->arena);
  bson_oid_t id;
  bson_oid_init(&id, NULL);
  bson_append_int32(version, "_id", -1, 1);
  bson_append_oid(version, "clusterId", -1, &id);
  return local_put(&cs->node, w, "config.version", version, err);
}

[[nodiscard]] static bool set_up(struct operation *op, struct config_server *cs, struct error *err) {
  struct write *w = write_begin(op, cs->node.repl);
  if (!write_await_namespace(op, w, "config.version", true, err)) return false;
  write_atomic(w);
  bool ok = true;
  for (size_t i = 0; ok && i < sizeof indexes / sizeof *indexes; i++) ok = ensure_index(cs, w, &indexes[i], err);
  ok = ok && ensure_version(op, cs, w, err);
  if (!ok) {
    write_abandon(w);
    return false;
  }
  if (!write_is_empty(w)) return write_commit(op, w, err);
  write_abandon(w); // the catalog is already complete
  return true;
}

static bool still(const struct config_server *cs, int64_t term) {
  return repl_in_office(cs->node.repl) && repl_term(cs->node.repl) == term;
}

static void upkeep(struct operation *op, void *arg) {
  struct config_server *cs = arg;
  int64_t term = cs->upkeep_term;
  struct error err = {0};
  // A former standalone server is primary before replSetInitiate, but the balancer needs the set's addresses.
  bool initiated = initiation_await(op, &cs->node);
  while (initiated && still(cs, term) && !set_up(op, cs, &err)) {
    log_warn("SHARDING", "The config server could not complete its catalog, trying again", "error:e", &err);
    if (!op_sleep(op, RETRY_MS, &err)) break;
  }
  if (still(cs, term) && op_check(op, &err)) {
    cs->ready_term = term;
    event_signal(&cs->became_ready);
    balancer_start(cs->balancer, term, config_connection_string(op->arena, cs));
  }
  while (op_sleep(op, INTERVAL_MS, &err) && still(cs, term)) {
    shard_hosts_update(op, cs);
    trim_logs(op, cs);
  }
  if (cs->upkeep == op) cs->upkeep = NULL;
}

void setup_role_changed(struct config_server *cs, bool primary, int64_t term) {
  if (cs->upkeep) operation_kill(cs->upkeep, ERR_InterruptedDueToReplStateChange);
  cs->upkeep = NULL;
  balancer_stop(cs->balancer);
  event_signal(&cs->became_ready); // setup_wait() checks the role again
  if (!primary) return;
  cs->upkeep_term = term;
  cs->upkeep = operation_start(cs->loop, setup_operation, upkeep, cs);
}

bool setup_wait(struct operation *op, struct config_server *cs, struct error *err) {
  for (;;) {
    if (!repl_in_office(cs->node.repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
    if (cs->ready_term == repl_term(cs->node.repl)) return true;
    if (!event_wait(op, &cs->became_ready, err)) return false;
  }
}
