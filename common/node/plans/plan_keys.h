// Whether an index's keys say all that is asked, so that documents need not be read: to count those that match, or to
// find the different values of a path, for which one document of each value will do.
#ifndef SHARDLET_NODE_PLAN_KEYS_H
#define SHARDLET_NODE_PLAN_KEYS_H

#include "common/node/plans/planner.h"

// b: what the filter says of the index.
//
// invariant: only where each document has one row, every document has one, the row alone says whether the filter takes
// the document and whether this shard owns it, and (distinct) equal keys mean equal values.
bool keys_suffice(const struct query *q, const struct access *x, const struct index *index,
                  const struct index_bounds *b, bool multikey);
// Whether that is a reason to read all of an index that the filter does not bound.
bool keys_lead_to_values(const struct query *q, const struct index *index);
// How many leading fields of the key it takes to know the value.
size_t keys_value_fields(const struct query *q, const struct index *index);

#endif
