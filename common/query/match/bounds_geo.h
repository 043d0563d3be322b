// Computes the bounds of geospatial conditions on 2dsphere and 2d indexes.
#ifndef SHARDLET_QUERY_BOUNDS_GEO_H
#define SHARDLET_QUERY_BOUNDS_GEO_H

#include "common/query/geo/near.h"
#include "common/query/match/intervals.h"

struct match_node;

// `kind` is "2dsphere" or "2d", as in the key pattern. Returns false if such an index cannot answer the condition.
bool bounds_of_place(struct arena *a, const char *kind, const struct match_node *n, struct interval_set *out);
// Computes the keys of all geometries within `distance` of the point. The distance has the unit of `n`, and it may be
// INFINITY. Unless `seen` is NULL, the result omits the keys that earlier calls have returned.
bool bounds_of_near(struct arena *a, const char *kind, const struct near *n, double distance, struct sphere_seen *seen,
                    struct interval_set *out);

#endif
