// Administrative commands for a single member: fsync and its lock, compact, dbHash, lockInfo and the cluster
// parameters.
#ifndef SHARDLET_NODE_DIAGNOSTICS_MAINTENANCE_H
#define SHARDLET_NODE_DIAGNOSTICS_MAINTENANCE_H

#include "common/node/node.h"

extern const struct command node_maintenance_commands[];

// Runs before every command. It makes a write wait while the member is locked or stalled, and gives a read the default
// maxTimeMS.
[[nodiscard]] bool maintenance_admit(struct request *r, struct error *err);
void maintenance_tick(struct node *n); // Call it about once a second.
void maintenance_stop(struct node *n); // Releases the fsync lock at shutdown.

// Adds the size of the empty pages in the collection's files to *bytes. May yield, so the caller must hold `c`. Fails
// only if the operation is interrupted.
[[nodiscard]] bool maintenance_add_unused_bytes(struct operation *op, const struct collection *c, int64_t *bytes,
                                                struct error *err);

// Returns true for a mongod without --shardsvr and --configsvr. The names shardd and configsvr imply those options.
bool node_has_no_role(const struct node *n);
// Returns "shardsvr" or "configsvr", or NULL if the member is not part of a sharded cluster.
const char *node_cluster_role(struct node *n, struct arena *a);

#endif
