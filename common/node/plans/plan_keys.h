// Uses index keys to avoid reading documents. A key can show whether its document matches, which shard owns it, what
// its requested values are, and whether a distinct value has already been returned.
#ifndef SHARDLET_NODE_PLAN_KEYS_H
#define SHARDLET_NODE_PLAN_KEYS_H

#include "common/node/plans/plan.h"

// Fills p->keys. The plan must already have its bounds and its order.
void plan_use_keys(struct arena *a, const struct query *q, const struct access *x, struct plan *p);
// Returns true if the plan's keys begin with the shard key. The access must be one that filters orphans.
bool plan_has_points(const struct plan *p, const struct access *x);
// Returns true if the scan reads every element of the field's arrays in each document that it reaches.
bool plan_reads_all_elements(const struct plan *p, size_t field);

// invariant: a row's key may stand in for its document only if this returns true, which means that no new array has
// appeared since the plan was made.
bool plan_trusts(const struct plan *p, const struct scan_row *row);
void plan_key_fields(const struct plan *p, struct key key, struct key out[KEY_MAX_FIELDS]);
// Builds a document of the given fields from the row's key, in the order of the index. Returns NULL if the key does not
// determine one of the values (key_field_value()).
const bson_t *plan_key_document(struct arena *a, const struct plan *p, const struct scan_row *row, uint32_t fields);

#endif
