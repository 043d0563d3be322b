// Finds an index that yields the first document of each group (common/query/pipeline/group_order.h) without the others.
//
// The leading fields of the index must determine the group, and the following fields must have the group's order. The
// query then reads one document for each value of the leading fields. A group can have several such values, so the
// pipeline keeps all its stages.
//
// The index can also begin with a document that contains the grouped fields, such as the meta field of a time series.
// An _id with several fields needs such an index. There is no such scan if the index bounds do not answer the whole
// filter, if the index is multikey, or if the index or the command has a collation.
#ifndef SHARDLET_NODE_GROUP_SCAN_H
#define SHARDLET_NODE_GROUP_SCAN_H

#include "common/node/plans/query.h"
#include "common/query/pipeline/pipeline.h"

// Sets the fields `sort` and `distinct` of a query without a sort, if the planner would then choose such a scan for the
// remaining stages of `p`. Returns false and leaves the query unchanged otherwise. `c` may be NULL. Does not yield.
bool group_scan_prepare(struct arena *a, const struct collection *c, const struct pipeline *p, struct query *q);

#endif
