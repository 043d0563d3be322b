#include "deploy/cli/cluster/direct_shards.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/shards.h"
#include "deploy/cli/direct.h"
#include "deploy/cli/locate.h"

// The compose file sets it to the connection string of its third replica set.
#define SPARE_SHARD_VARIABLE "SHARDLET_COMPOSE_SPARE_SHARD"

struct resizing {
  struct uri uri;
  const char *shard, *progress; // `shard` is NULL for add-shard
  bson_t *reply;
};

// Tries the members of a connection string in turn, because only the primary accepts a write.
[[nodiscard]] static bool call_members(struct operation *op, struct uri uri, const char *connection, const char *db,
                                       const bson_t *body, const bson_t **reply, struct error *err) {
  const char *name, **hosts;
  size_t n;
  if (!replica_set_parse(op->arena, connection, &name, &hosts, &n, err)) return false;
  uri.n_hosts = 1;
  for (uri.hosts = hosts; uri.hosts < hosts + n; uri.hosts++)
    if (direct_call(op, &uri, db, body, reply, err)) return true;
  return false;
}

[[nodiscard]] static bool call(struct operation *op, void *ctx, const char *set, const char *db, const bson_t *body,
                               const bson_t **reply, struct error *err) {
  const struct resizing *x = ctx;
  bson_t *ask = arena_bson(op->arena), map;
  BSON_APPEND_INT32(ask, "getShardMap", 1);
  if (!set) return direct_call(op, &x->uri, db, body, reply, err);
  return direct_call(op, &x->uri, "admin", ask, reply, err) &&
         call_members(op, x->uri, doc_doc(*reply, "map", &map) ? doc_str(&map, set, "") : "", db, body, reply, err);
}

[[nodiscard]] static bool add_spare(struct operation *op, const struct cluster_access *c, const struct resizing *x,
                                    struct error *err) {
  const char *address = getenv(SPARE_SHARD_VARIABLE), *name, **hosts;
  const bson_t *shards, *ignored;
  bson_t row;
  size_t n;
  if (!address && runs_in_pod())
    return error_set(err, ERR_IllegalOperation,
                     "Under Helm, run:\n  helm%s upgrade RELEASE CHART --reuse-values --set shards=N",
                     kubectl_command(op->arena) + strlen("kubectl"));
  if (!address)
    return error_set(err, ERR_IllegalOperation,
                     "Only a launcher or the compose file provides a further shard. Start a replica set with "
                     "--shardsvr, and add it with sh.addShard().");
  if (!replica_set_parse(op->arena, address, &name, &hosts, &n, err) ||
      !shards_command(op, c, "listShards", "", &shards, err))
    return false;
  if (array_find_doc(shards, "shards", "_id", name, &row))
    return error_set(err, ERR_IllegalOperation, "%s is already a shard, and the compose file has no other.", name);
  bson_t *hello = doc_of_int32(op->arena, "hello", 1);
  if (!call_members(op, (struct uri){.security = x->uri.security}, address, "admin", hello, &ignored, err))
    return error_set(err, ERR_HostUnreachable, "%s is not running. Start it first:\n  %s --profile sh3 up -d --wait",
                     name, user_compose_command(op->arena));
  struct bson_array names = BSON_ARRAY_BEGIN(x->reply, "names");
  for (size_t i = 0; i < n; i++) bson_array_add_str(&names, member_name(op->arena, name, hosts[i], i, n));
  bson_array_end(x->reply, &names);
  return shard_add_set(op, c, name, address, x->reply, err);
}

[[nodiscard]] static bool resize(struct operation *op, void *ctx, struct error *err) {
  const struct resizing *x = ctx;
  const struct cluster_access c = {call, ctx};
  if (!x->shard) return add_spare(op, &c, x, err);
  return shard_drain(op, &c, x->shard, x->progress, x->reply, err);
}

const bson_t *direct_shards_run(const struct command_line *line, const bson_t *request, const char *progress,
                                struct error *err) {
  struct resizing x = {.shard = doc_str(request, "what", NULL), .progress = progress, .reply = arena_bson(line->arena)};
  BSON_APPEND_BOOL(x.reply, "ok", true);
  return locate_routers(line, &x.uri, err) && direct_run(&x.uri, resize, &x, err) ? x.reply : NULL;
}
