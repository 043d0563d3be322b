// Commands that change a collection's shard key. The database's primary shard coordinates them
// (shardd/reshard/README.md).
#include <ctype.h>

#include "mongos/ddl/ddl.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_names.h"

// Forwards the command under its internal name, for example reshardCollection as _shardsvrReshardCollection.
[[nodiscard]] static bool run_on_primary_shard(struct request *r, bson_t *reply, struct error *err) {
  const char *const own[] = {r->name, "writeConcern", "lsid", "txnNumber", "maxTimeMS", NULL};
  const char *ns, *db, *coll;
  if (!shard_name_resolve(r, "toShard", err) || !shard_name_resolve(r, "shardDistribution", err)) return false;
  const bson_t *answer;
  if (!namespace_argument(r, &ns, &db, &coll, err)) return false;
  bson_t *body = arena_bson(r->op->arena);
  bson_append_utf8(body, arena_printf(r->op->arena, "_shardsvr%c%s", toupper(r->name[0]), r->name + 1), -1, coll, -1);
  forward_fields(body, r->body, own);
  append_majority_concern(body, r);
  bool ok = primary_call(r, db, NULL, false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_invalidate(router_of(r)->cache, ns, NULL, NULL);
  return ok && (answer != NULL || error_set(err, ERR_NamespaceNotFound, "database %s not found", db));
}

enum { ADMIN = CMD_WRITE | CMD_ADMIN_ONLY };

const struct command router_shard_key_commands[] = {
    {"reshardCollection", NULL, ADMIN, run_on_primary_shard, "Reshards a collection by a new shard key."},
    {"unshardCollection", NULL, ADMIN, run_on_primary_shard,
     "Moves a sharded collection to one shard and removes its shard key."},
    {"refineCollectionShardKey", NULL, ADMIN, run_on_primary_shard, "Adds fields to a shard key."},
    {"untrackUnshardedCollection", NULL, ADMIN, run_on_primary_shard,
     "Removes an unsharded collection from config.collections."},
    {"abortReshardCollection", NULL, ADMIN, run_on_primary_shard, "Aborts a running reshardCollection."},
    {"abortUnshardCollection", NULL, ADMIN, run_on_primary_shard, "Aborts a running unshardCollection."},
    {"abortMoveCollection", NULL, ADMIN, run_on_primary_shard, "Aborts a running moveCollection."},
    {"cleanupReshardCollection", NULL, ADMIN, run_on_primary_shard,
     "Has no effect, because the shards clean up after a resharding."},
    {"commitReshardCollection", NULL, ADMIN, run_on_primary_shard,
     "Makes a resharding block writes without catching up first."},
    {NULL, NULL, 0, NULL, NULL},
};
