// A bound on the time that S2 needs for a GeoJSON geometry. S2 cannot be interrupted, so the event loop passes it only
// geometries within this bound.
//
// The sizes in deploy/docs/reference/limits.md are the largest polygons that $geoWithin accepted in a bisection: a
// circle, a polygon with small holes, and one with long adjacent edges. A combination allows fewer of each.
#ifndef SHARDLET_QUERY_GEO_COMPLEXITY_H
#define SHARDLET_QUERY_GEO_COMPLEXITY_H

#include "common/base/error.h"

// Fails with BadValue if the geometry has too many vertices, rings or overlapping edges. Does not validate it. Takes
// time O(n log n) for n vertices, and records the expected work of S2 with budget_owe().
[[nodiscard]] bool geometry_check_complexity(const bson_value_t *geometry, struct error *err);

#endif
