// The geometries in documents and queries: GeoJSON, legacy coordinate pairs and flat shapes.
//
// Unlike in MongoDB, a polygon can have a hole inside a hole, or a hole that touches the outer ring twice. They are
// accepted because stored documents can contain them and every member must compute the same keys.
#ifndef SHARDLET_QUERY_GEOMETRY_H
#define SHARDLET_QUERY_GEOMETRY_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/geo/sphere.h"

struct geometry {
  enum { GEOMETRY_POINT, GEOMETRY_SHAPE, GEOMETRY_BOX, GEOMETRY_POLYGON, GEOMETRY_CIRCLE } kind;
  bool flat; // a coordinate pair or a shape on the plane; otherwise it lies on the sphere
  bool has_area;
  bool winding; // a polygon that may cover more than half of the sphere; occurs only in queries
  // `at` is a POINT, the centre of a CIRCLE or the lower corner of a BOX, and `to` is the upper corner of a BOX.
  struct lnglat at, to;
  double radius;              // the radius of a CIRCLE, or that of a cap in radians
  bool cap;                   // a SHAPE that is a circle on the sphere, around `at`
  struct lnglat *corners;     // the vertices of a POLYGON
  size_t n;                   // the number of vertices
  struct sphere_shape *shape; // NULL if the geometry cannot be projected onto the sphere
};

// Parses the value of a document's field. Fails with BadValue. The result is allocated from `a`.
[[nodiscard]] bool geometry_stored(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err);
// Parses the shape of a query such as {$geoWithin: {$geometry: ...}}. `name` is $geometry, $box, $polygon, $center or
// $centerSphere.
[[nodiscard]] bool geometry_asked(struct arena *a, const char *name, const bson_value_t *v, struct geometry *out,
                                  struct error *err);
// Parses the point of a $near. A coordinate pair may have the maximum distance as a third number, which is stored in
// *more. If `more` is NULL, a third number is an error.
[[nodiscard]] bool geometry_point(struct arena *a, const bson_value_t *v, struct geometry *out, double *more,
                                  struct error *err);

// Parsing a larger geometry takes more than a millisecond or two, so it is done in the thread pool where possible.
enum { GEOMETRY_LARGE = 40000 }; // bytes
// Appends all positions that occur anywhere in a value, without validating it as a geometry.
void geometry_positions(const bson_value_t *v, struct arena *a, struct lnglat **list, size_t *n, size_t *cap);

bool geometry_contains(const struct geometry *area, const struct geometry *g);
bool geometry_intersects(const struct geometry *asked, const struct geometry *g);

// Reads two numbers, which are the first elements of an array or the first fields of a document.
bool position_of(const bson_value_t *v, struct lnglat *out);
bool position_on_earth(struct lnglat p);

#endif
