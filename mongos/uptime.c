// The router's background exchanges with the config servers. It updates its document in config.mongos and its session
// records, reloads the defaults and shards that other routers may have changed, and adds the shards of --addShards.
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/logical_sessions.h"
#include "common/service/regions.h"
#include "common/service/start_note.h"
#include "common/sharding/catalog_client.h"
#include "mongos/analysis/sampler.h"
#include "mongos/diagnostics/maintenance.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/shard_call.h"
#include "mongos/rw_defaults.h"

enum { UPTIME_PERIOD_MS = 10000, ADD_SHARD_RETRY_MS = 20, ADD_SHARD_LOG_EVERY = 100, CALL_TIMEOUT_MS = 30000 };

// {update: "mongos", updates: [{q: {_id}, u: {$set: ..., $setOnInsert: {created}}, upsert: true}]}
static bson_t *uptime_command(struct router *rt, struct arena *a) {
  int64_t now = clock_wall_ms();
  bson_t *body = arena_bson(a), updates, entry, u, set, list;
  bson_append_utf8(body, "update", -1, "mongos", -1);
  bson_append_array_begin(body, "updates", -1, &updates);
  bson_append_document_begin(&updates, "0", 1, &entry);
  BCON_APPEND(&entry, "q", "{", "_id", BCON_UTF8(rt->host_port), "}");
  bson_append_document_begin(&entry, "u", -1, &u);
  bson_append_document_begin(&u, "$set", -1, &set);
  bson_append_array_begin(&set, "advisoryHostFQDNs", -1, &list);
  bson_append_array_end(&set, &list);
  bson_append_bool(&set, "embeddedRouter", -1, false);
  bson_append_utf8(&set, "mongoVersion", -1, shardlet_version, -1);
  bson_append_date_time(&set, "ping", -1, now);
  bson_append_int64(&set, "up", -1, (now - rt->started_ms) / 1000);
  bson_append_bool(&set, "waiting", -1, true);
  if (own_region()) BSON_APPEND_UTF8(&set, REGION_FIELD, own_region());
  bson_append_document_end(&u, &set);
  if (!own_region()) BCON_APPEND(&u, "$unset", "{", REGION_FIELD, BCON_BOOL(true), "}");
  BCON_APPEND(&u, "$setOnInsert", "{", "created", BCON_DATE_TIME(rt->started_ms), "}");
  bson_append_document_end(&entry, &u);
  bson_append_bool(&entry, "upsert", -1, true);
  bson_append_document_end(&updates, &entry);
  bson_append_array_end(body, &updates);
  append_majority(body);
  return body;
}

// serverStatus uses this copy, because it must respond while the config servers are down.
static void load_chunk_size(struct operation *op, struct router *rt) {
  enum { DEFAULT_CHUNK_MB = 128, MEGABYTE = 1024 * 1024 };
  bson_t *filter = arena_bson(op->arena);
  const bson_t **rows;
  size_t n;
  struct error ignored = {0}; // the next period tries again
  BSON_APPEND_UTF8(filter, "_id", "chunksize");
  if (!catalog_find(op, rt->config, "settings", filter, NULL, 1, &rows, &n, &ignored)) return;
  int64_t megabytes = n ? doc_i64(rows[0], "value", DEFAULT_CHUNK_MB) : DEFAULT_CHUNK_MB;
  if (megabytes > 0 && megabytes <= INT64_MAX / MEGABYTE) rt->chunk_bytes = megabytes * MEGABYTE;
}

static void uptime_run(struct operation *op, void *arg) {
  struct router *rt = arg;
  struct error err = {0};
  do {
    const bson_t *reply;
    if (!config_call(op, rt, "config", uptime_command(rt, op->arena), true, &reply, &err)) {
      log_info("SHARDING", "Failed to report this router's uptime", "error:e", &err);
    }
    // If one of these loads fails, the router keeps what it has until the next round.
    (void)rt->hooks->load_settings(op, rt, &err);
    router_rw_defaults_load(op, rt);
    cluster_parameters_load(op, rt);
    sampler_tick(op, rt->sampler);
    // Reload the shards, so that broadcasts also reach shards that were added through other routers.
    (void)shard_registry_reload(op, rt->shards, &err);
    load_chunk_size(op, rt);
    arena_reset(op->arena);
  } while (op_sleep(op, UPTIME_PERIOD_MS, &err));
}

[[nodiscard]] static bool call_for_sessions(struct operation *op, void *ctx, const bson_t *command,
                                            const bson_t **reply, struct error *err) {
  return config_call(op, ctx, "config", command, true, reply, err);
}

static void record_sessions(struct operation *op, void *arg) {
  struct router *rt = arg;
  logical_sessions_keep_records(op, rt->sessions, call_for_sessions, rt);
}

void uptime_start(struct router *rt) {
  operation_start(rt->loop, "LogicalSessionCacheRefresh", record_sessions, rt);
  operation_start(rt->loop, "uptime", uptime_run, rt);
}

// --- --addShards ---

[[nodiscard]] static bool add_shard(struct operation *op, struct router *rt, const char *connection_string,
                                    struct error *err) {
  const bson_t *reply;
  bson_t *body =
      ARENA_BCON(op->arena, "_configsvrAddShard", BCON_UTF8(connection_string), "unlessRemoved", BCON_BOOL(true));
  append_majority(body);
  if (!config_call(op, rt, "admin", body, true, &reply, err)) {
    if (err->code != ERR_ShardNotFound) return false;
    log_info("SHARDING", "Skipping a shard of --addShards that was removed; use addShard to add it again", "host:s",
             connection_string);
    return true;
  }
  log_info("SHARDING", "Added a shard", "shard:s host:s", doc_str(reply, "shardAdded", ""), connection_string);
  struct error ignored; // uptime_run() reloads the list again later
  (void)shard_registry_reload(op, rt->shards, &ignored);
  return true;
}

// Returns true if this replica set is already a shard. A restarting router then need not wait for its primary.
static bool is_shard(struct operation *op, struct router *rt, const char *connection_string) {
  const char *slash = strchr(connection_string, '/');
  struct shard_type *shards;
  struct error err;
  size_t n;
  if (slash == NULL || !shard_registry_all(op, rt->shards, true, &shards, &n, &err)) return false;
  for (size_t i = 0; i < n; i++) {
    if (strncmp(shards[i].host, connection_string, (size_t)(slash + 1 - connection_string)) == 0) return true;
  }
  return false;
}

bool add_shards(struct operation *op, struct router *rt, const char *const *connection_strings, struct error *err) {
  for (const char *const *shard = connection_strings; *shard != NULL; shard++) {
    if (is_shard(op, rt, *shard)) continue;
    start_note_write(op->arena, arena_printf(op->arena, "the config servers to add the shard %s", *shard));
    for (int tries = 0; !add_shard(op, rt, *shard, err); tries++) {
      if (tries % ADD_SHARD_LOG_EVERY == 0) {
        log_info("SHARDING", "Waiting until a shard can be added", "host:s error:e", *shard, err);
        if (err->code == ERR_IllegalOperation)
          start_note_write(op->arena, arena_printf(op->arena, "the config servers to add a shard. %s", err->message));
      }
      if (!op_sleep(op, ADD_SHARD_RETRY_MS, err)) return false;
    }
  }
  return true;
}
