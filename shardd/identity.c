// See identity.h. A shard's name and cluster are permanent, but its hosts and the config servers' hosts can change.
#include "shardd/identity.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/net/remote/cluster_id.h"
#include "shardd/peer.h"

enum { KEEP_MS = 1000 };

// Adopts the config servers' hosts from an updated identity document. The primary or an administrator has changed them.
static void follow(struct shard *sh, const char *config) {
  struct error err = {0};
  if (!strcmp(config, sh->config_string)) return;
  if (!replica_set_seed(sh->config, config, &err)) {
    log_error("SHARDING", "The shard identity names no usable config server", "connectionString:s error:e", config,
              &err);
    return;
  }
  free(sh->config_string);
  sh->config_string = string_new("%s", config);
  log_info("SHARDING", "Updating the stored hosts of the config servers", "configsvrConnectionString:s", config);
}

void identity_applied(struct shard *sh, const bson_t *doc) {
  struct error err = {0};
  const char *name = doc_str(doc, "shardName", NULL), *config = doc_str(doc, "configsvrConnectionString", NULL);
  if (!name || !config || strcmp(doc_str(doc, "_id", ""), IDENTITY_ID) != 0) return;
  if (sh->name) {
    if (!strcmp(sh->name, name)) follow(sh, config);
    return;
  }
  sh->config = replica_set_watch(sh->loop, sh->node.remotes, config, &err);
  if (!sh->config) {
    log_error("SHARDING", "The shard identity names no usable config server", "connectionString:s error:e", config,
              &err);
    return;
  }
  sh->shards = shard_registry_new(sh->loop, sh->node.remotes, sh->config);
  sh->name = string_new("%s", name);
  sh->config_string = string_new("%s", config);
  doc_oid(doc, "clusterId", &sh->cluster_id);
  cluster_id_set(&sh->cluster_id);
  log_info("SHARDING", "initialized sharding components", "shardName:s configsvrConnectionString:s", name, config);
  event_signal(&sh->changed);
}

void identity_load(struct shard *sh) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t id = value_str(IDENTITY_ID);
  const bson_t *doc;
  if (local_find_id(&sh->node, a, IDENTITY_NS, &id, &doc)) identity_applied(sh, doc);
}

static bool same_identity(const struct shard *sh, const char *name, const bson_oid_t *cluster) {
  return !strcmp(sh->name, name) && bson_oid_equal(&sh->cluster_id, cluster);
}

[[nodiscard]] static bool write_identity(struct operation *op, struct shard *sh, const char *name,
                                         const bson_oid_t *cluster, const char *config, struct error *err) {
  bson_t *doc = ARENA_BCON(op->arena, "_id", BCON_UTF8(IDENTITY_ID), "shardName", BCON_UTF8(name), "clusterId",
                           BCON_OID(cluster), "configsvrConnectionString", BCON_UTF8(config));
  return local_put_now(op, &sh->node, IDENTITY_NS, doc, err);
}

bool identity_give(struct operation *op, struct shard *sh, const bson_t *identity, struct error *err) {
  const char *name = doc_str(identity, "shardName", NULL),
             *config = doc_str(identity, "configsvrConnectionString", NULL);
  bson_oid_t cluster;
  if (!name || !config || !doc_oid(identity, "clusterId", &cluster))
    return error_set(err, ERR_NoSuchKey, "shardIdentity needs shardName, clusterId and configsvrConnectionString");
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *set;
  const char **hosts;
  size_t n;
  if (!replica_set_parse(a, config, &set, &hosts, &n, err)) return false;
  if (sh->name) {
    if (same_identity(sh, name, &cluster)) return true;
    return error_set(
        err, ERR_IllegalOperation,
        "This member is shard %s of another cluster, or under another name, already; its data directory must "
        "be emptied before it can become shard %s",
        sh->name, name);
  }
  return write_identity(op, sh, name, &cluster, config, err);
}

// --- Membership changes ---

// Stores the config servers' current hosts, because a restarted member looks for them at the stored addresses.
[[nodiscard]] static bool store_config_hosts(struct operation *op, struct shard *sh, struct error *err) {
  const char *now = arena_strdup(op->arena, replica_set_string(sh->config));
  return !strcmp(now, sh->config_string) || write_identity(op, sh, sh->name, &sh->cluster_id, now, err);
}

// Returns this set's connection string, "rs/host:port,host:port", with the members that its `hello` reply lists.
static const char *own_hosts(struct operation *op, const struct shard *sh) {
  static const char *const lists[] = {"hosts", "passives"};
  bson_t *hello = arena_bson(op->arena);
  const char *text = arena_printf(op->arena, "%s/", repl_set_name(sh->node.repl)), *comma = "";
  repl_hello(sh->node.repl, hello);
  for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
    bson_t list;
    bson_iter_t it;
    if (!doc_doc(hello, lists[i], &list) || !bson_iter_init(&it, &list)) continue;
    for (; bson_iter_next(&it); comma = ",")
      text = arena_printf(op->arena, "%s%s%s", text, comma, bson_iter_utf8(&it, NULL));
  }
  return text;
}

// Reports this set's hosts for config.shards, unless they equal *told, the last report. The config servers also monitor
// the set, but they may have been down while all of its members were replaced.
[[nodiscard]] static bool tell_own_hosts(struct operation *op, struct shard *sh, char **told, struct error *err) {
  const char *now = own_hosts(op, sh);
  if (*told && !strcmp(*told, now)) return true;
  const bson_t *reply;
  bson_t *body = ARENA_BCON(op->arena, "_configsvrSetShardHosts", BCON_UTF8(sh->name), "host", BCON_UTF8(now));
  if (!config_call(op, sh, body, &reply, err)) {
    if (err->code != ERR_IllegalOperation) return false;
    // The request is not repeated, because it would succeed as soon as the original has no primary.
    log_warn("SHARDING",
             "The config servers reject this replica set as a copy of a running shard. Restart it with "
             "skipShardingConfigurationChecks=true",
             "error:e", err);
  }
  free(*told);
  *told = string_new("%s", now);
  return true;
}

void identity_keep(struct operation *op, void *arg) {
  struct shard *sh = arg;
  char *told = NULL;
  while (op_sleep_periodic(op, KEEP_MS, NULL)) {
    struct error err = {0};
    arena_reset(op->arena);
    if (sh->name && !(store_config_hosts(op, sh, &err) && tell_own_hosts(op, sh, &told, &err)))
      log_debug("SHARDING", "Failed to update the hosts of the shard or its config servers; retrying", "error:e", &err);
  }
  free(told);
}
