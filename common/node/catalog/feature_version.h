// The document featureCompatibilityVersion in admin.system.version. Backup and upgrade scripts read it, and shardlet
// does not.
#ifndef SHARDLET_NODE_FEATURE_VERSION_H
#define SHARDLET_NODE_FEATURE_VERSION_H

#include "common/node/node.h"

// Writes the document if the replica set lacks it. A member calls this while it steps up. May yield. A failure is only
// logged, because the next primary tries again.
void feature_version_store(struct operation *op, struct node *n);

#endif
