// Documents by their distance from a point: those of an index, ring after ring around it.
//
// A ring is a scan of the keys that are within its distance and were in no ring before. What it gives waits here until
// nothing that is nearer can come any more.
#ifndef SHARDLET_NODE_NEAR_ROWS_H
#define SHARDLET_NODE_NEAR_ROWS_H

#include "common/node/plans/planner.h"

struct near_rows;

struct near_rows *near_rows_new(struct arena *a, const struct plan *p);
// The ranges of the next ring, which may be none. false: there is no ring left.
bool near_rows_ring(struct near_rows *n, struct key_range **ranges, size_t *n_ranges);
void near_rows_ring_done(struct near_rows *n);
// Takes a document of a ring's scan, unless its distance is out of range. Fails with
// QueryExceededMemoryLimitNoDiskUseAllowed.
bool near_rows_add(struct near_rows *n, const bson_t *doc, int64_t rid, struct error *err);
// The nearest one, valid until the next call; NULL: another ring may have a nearer one.
const bson_t *near_rows_take(struct near_rows *n);

#endif
