#include "common/node/replication/implicit_concern.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/replica_set.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/repl/members/arbiter.h"

enum { ASK_MS = 10000 };

[[nodiscard]] static bool check_cluster_default(struct operation *op, struct node *n, const bson_t *identity,
                                                struct error *err) {
  struct replica_set *config =
      replica_set_watch(n->loop, n->remotes, doc_str(identity, "configsvrConnectionString", ""), err);
  if (!config) return false;
  const bson_t *reply;
  bson_t *body = doc_of_int32(op->arena, "getDefaultRWConcern", 1);
  bool ok = replica_set_call_primary(op, config, "admin", body, ASK_MS, true, &reply, err);
  replica_set_unwatch(config);
  if (!ok) return error_prefix(err, "Failed to read the cluster's default write concern");
  if (!strcmp(doc_str(reply, "defaultWriteConcernSource", ""), "global")) return true;
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "Reconfig attempted to install a config that would change the implicit default write concern on the "
                   "shard to {w: 1}. Use the setDefaultRWConcern command to set a cluster-wide write concern on the "
                   "cluster and try the reconfig again.");
}

bool implicit_concern_check(struct operation *op, struct node *n, const bson_t *config, struct error *err) {
  bool lowers = arbiter_lowers_default(config);
  // A set without a primary cannot store a default, and its recovery must remain possible.
  if (!repl_is_primary(n->repl) || lowers == arbiter_lowers_default(repl_config(n->repl))) return true;
  const bson_t *identity;
  bson_value_t id = value_str("shardIdentity");
  if (local_find_id(n, op->arena, "admin.system.version", &id, &identity))
    return !lowers || check_cluster_default(op, n, identity, err);
  if (!node_has_no_role(n)) return true; // addShard checks a future shard
  if (rw_defaults_has_write_concern(n, op->arena)) return true;
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "Reconfig attempted to install a config that would change the implicit default write concern. Use "
                   "the setDefaultRWConcern command to set a cluster-wide write concern and try the reconfig again.");
}
