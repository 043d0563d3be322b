// Returns documents in the order of their distance from a point, by scanning an index in growing rings around it.
//
// Each ring scans the keys within its radius that no earlier ring has covered. Its documents are buffered here until no
// later ring can contain a nearer one.
#ifndef SHARDLET_NODE_NEAR_ROWS_H
#define SHARDLET_NODE_NEAR_ROWS_H

#include "common/node/plans/planner.h"

struct near_rows;

struct near_rows *near_rows_new(struct arena *a, const struct plan *p);
// Returns the key ranges of the next ring, of which there may be none. Returns false if no ring is left.
bool near_rows_ring(struct near_rows *n, struct key_range **ranges, size_t *n_ranges);
void near_rows_ring_done(struct near_rows *n);
// Takes a document of a ring's scan, unless its distance is out of range. Fails with
// QueryExceededMemoryLimitNoDiskUseAllowed.
[[nodiscard]] bool near_rows_add(struct near_rows *n, const bson_t *doc, int64_t rid, struct error *err);
// Returns the nearest document, which is valid until the next call. Returns NULL if a later ring may have a nearer one.
const bson_t *near_rows_take(struct near_rows *n);

#endif
