// See shard_sets.h. A set is monitored from its first use. There are few of them, so they are freed only when the
// daemon stops.
#include "configsvr/shards/shard_sets.h"

#include "configsvr/catalog/catalog_read.h"

void shard_sets_init(struct config_server *cs) {
  cs->shard_sets = map_new();
}

void shard_sets_free(struct config_server *cs) {
  replica_sets_free(cs->shard_sets);
  cs->shard_sets = NULL;
}

struct replica_set *shard_set(struct operation *op, struct config_server *cs, const char *shard, struct error *err) {
  struct shard_type s;
  if (!cs->shard_sets) return error_null(err, ERR_ShutdownInProgress, "The config server is shutting down");
  if (!catalog_need_shard(cs, op->arena, shard, &s, err)) return NULL;
  replica_sets_reseed(cs->shard_sets, s.name, s.host);
  return replica_sets_get(cs->shard_sets, cs->loop, cs->node.remotes, s.name, s.host, s.topology_time, err);
}

[[nodiscard]] static bool call(struct operation *op, struct config_server *cs, const char *shard, const char *db,
                               const bson_t *body, int64_t timeout_ms, bool idempotent, const bson_t **reply,
                               struct error *err) {
  struct replica_set *set = shard_set(op, cs, shard, err);
  return set && replica_set_call_primary(op, set, db, body, timeout_ms, idempotent, reply, err);
}

bool shard_call(struct operation *op, struct config_server *cs, const char *shard, const char *db, const bson_t *body,
                bool idempotent, const bson_t **reply, struct error *err) {
  return call(op, cs, shard, db, body, 0, idempotent, reply, err);
}

bool shard_call_for(struct operation *op, struct config_server *cs, const char *shard, const char *db,
                    const bson_t *body, int64_t timeout_ms, const bson_t **reply, struct error *err) {
  return call(op, cs, shard, db, body, timeout_ms, true, reply, err);
}
