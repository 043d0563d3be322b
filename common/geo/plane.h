// Index keys for points on the plane, in Z-order, so that a few key ranges cover a rectangle. No function here yields.
//
// Each coordinate is mapped to an integer with the same order, and the key interleaves the bits of both integers. Each
// square of the resulting quadtree is one range of keys.
#ifndef SHARDLET_GEO_PLANE_H
#define SHARDLET_GEO_PLANE_H

#include "common/geo/sphere.h"

int64_t plane_key(struct lnglat p);
// plane_ranges() computes ascending, disjoint ranges that contain the key of every point in the rectangle from `low` to
// `high`. They can include points outside it. The corners may be infinite.
enum { PLANE_MAX_RANGES = 32 };
size_t plane_ranges(struct lnglat low, struct lnglat high, struct cell_range out[PLANE_MAX_RANGES]);

// Computes a rectangle, in degrees, that contains all points within `angle` of the centre. It spans all longitudes if
// the circle reaches a pole or the antimeridian.
void plane_around(struct lnglat centre, double angle, struct lnglat *low, struct lnglat *high);

#endif
