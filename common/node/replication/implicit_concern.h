// MongoDB's rule that a reconfiguration must not change the implicit default write concern. An arbiter can lower that
// default to w: 1, so the user has to run setDefaultRWConcern first.
#ifndef SHARDLET_NODE_IMPLICIT_CONCERN_H
#define SHARDLET_NODE_IMPLICIT_CONCERN_H

#include "common/node/node.h"

// Fails with NewReplicaSetConfigurationIncompatible if the new configuration violates the rule. May yield.
[[nodiscard]] bool implicit_concern_check(struct operation *op, struct node *n, const bson_t *config,
                                          struct error *err);

#endif
