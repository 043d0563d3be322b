// Geometry on the sphere, by the S2 library: the one place that speaks C++.
//
// A shape is a set of points, lines and polygons, or a cap. Coordinates are degrees, distances radians. Cells are those
// of S2: numbers whose descendants are a range around them, so that an index over them finds what is in a region.
// Nothing here aborts on what a client sends: a shape that S2 would not take is refused when it is added.
#ifndef SHARDLET_GEO_SPHERE_H
#define SHARDLET_GEO_SPHERE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct lnglat {
  double lng, lat; // within [-180, 180] and [-90, 90]
};

struct sphere_ring { // of a polygon: closed, without the last point that repeats the first
  const struct lnglat *points;
  size_t n;
};

enum sphere_fault { SPHERE_FINE, SPHERE_FEW_POINTS, SPHERE_LOOP, SPHERE_HOLES, SPHERE_POLYGON };

struct sphere_shape;

struct sphere_shape *sphere_shape_new(void);
void sphere_shape_free(struct sphere_shape *s); // NULL is allowed

void sphere_add_point(struct sphere_shape *s, struct lnglat p);
// Points that repeat the one before count once. `why` receives what S2 says. false: fewer than two, or antipodal ones.
bool sphere_add_line(struct sphere_shape *s, const struct lnglat *points, size_t n, char *why, size_t room);
// The first ring is the outline, others are holes in it. The area is the smaller side of the outline, or with `winding`
// (for one ring alone) the one to its left.
enum sphere_fault sphere_add_polygon(struct sphere_shape *s, const struct sphere_ring *rings, size_t n, bool winding,
                                     char *why, size_t room);
void sphere_set_cap(struct sphere_shape *s, struct lnglat center, double radius);

// Whether each part of `inner` lies within a polygon or the cap of `outer`.
bool sphere_contains(const struct sphere_shape *outer, const struct sphere_shape *inner);
bool sphere_intersects(const struct sphere_shape *a, const struct sphere_shape *b);
// From a point to the nearest of the shape.
double sphere_distance(const struct sphere_shape *s, struct lnglat from);

// --- cells ---

struct cell_range { // of keys, both inclusive
  int64_t low, high;
};

// A set of cells, in the order of their keys.
struct cell_list {
  int64_t *keys; // malloc'd
  size_t n;
};
void cell_list_free(struct cell_list *l);

// The cells under which an index has the shape: that of a point is the smallest one.
void sphere_index_cells(const struct sphere_shape *s, struct cell_list *out);
// Returns a fingerprint of the cells that S2 chooses for some fixed shapes. S2 has no version number at run time.
const char *sphere_version(void);
// Those of a circle around all the points, for a shape that is too large to be looked at each time it is indexed. All
// of the sphere where they are far apart, or none.
void sphere_rough_cells(const struct lnglat *points, size_t n, struct cell_list *out);
// Ranges that have a key of everything that meets the shape: its cells with all below them, and those that are around
// them. malloc'd, ascending, apart. `skip`: cells whose ranges are known already, to which these are added; NULL: none.
struct sphere_seen;
size_t sphere_ranges(const struct sphere_shape *s, struct sphere_seen *skip, struct cell_range **out);
struct sphere_seen *sphere_seen_new(void);
void sphere_seen_free(struct sphere_seen *s);

#ifdef __cplusplus
}
#endif

#endif
