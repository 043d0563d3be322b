// What an index's keys say, so that documents need not be read: whether they match, whose they are, the values that are
// asked for, that a value was given already.
#ifndef SHARDLET_NODE_PLAN_KEYS_H
#define SHARDLET_NODE_PLAN_KEYS_H

#include "common/node/plans/plan.h"

// Fills p->keys, of a plan that has its bounds and its order.
void plan_use_keys(struct arena *a, const struct query *q, const struct access *x, struct plan *p);
// Whether its keys begin with the points of a filtered access' shard key.
bool plan_has_points(const struct plan *p, const struct access *x);
// Whether a scan meets each element of the field's arrays, in each document that it meets.
bool plan_reads_all_elements(const struct plan *p, size_t field);

// invariant: something is concluded from a row's key only if this holds: no array has come since the plan was made.
bool plan_trusts(const struct plan *p, const struct scan_row *row);
void plan_key_fields(const struct plan *p, struct key key, struct key out[KEY_MAX_FIELDS]);
// A document of these fields, in the index's order. NULL: the key does not say one of them (key_field_value()).
const bson_t *plan_key_document(struct arena *a, const struct plan *p, const struct scan_row *row, uint32_t fields);

#endif
