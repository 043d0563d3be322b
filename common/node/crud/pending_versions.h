// The document versions that a batch has written and that are not applied yet. No function here yields.
//
// A statement must wait if its filter can match such a version. The first versions are kept as copies, against which any
// filter can be tested. In most large batches, every statement has equality conditions on the same fields, such as _id.
// For those fields a hash of each version's values is kept too, so such a batch neither tests the copies nor waits when
// they reach their limit.
#ifndef SHARDLET_NODE_PENDING_VERSIONS_H
#define SHARDLET_NODE_PENDING_VERSIONS_H

#include "common/node/plans/query.h"

struct pending_versions;

struct pending_versions *pending_new(struct arena *a); // The result is freed with the arena.
void pending_add(struct pending_versions *p, const bson_t *doc);
// Returns true if the filter may match one of the versions, or if deciding that would take long.
bool pending_may_match(struct pending_versions *p, const struct operation *op, const struct query *q);
void pending_clear(struct pending_versions *p);

#endif
