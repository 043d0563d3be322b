// {$near: ...}: documents by their distance from a point.
#ifndef SHARDLET_QUERY_NEAR_H
#define SHARDLET_QUERY_NEAR_H

#include "common/query/geo/geometry.h"

struct near {
  const char *path;
  struct lnglat from;
  bool flat;       // on the plane: by a 2d index alone
  bool radians;    // distances are those, not metres
  double min, max; // in the unit that it gives: metres, radians or that of the plane; max may be INFINITY
};

// Whether a field's operators are those of $near, which are read together.
bool near_is(const bson_value_t *operators);
// {$near: [1, 2], $maxDistance: 5}, {$nearSphere: {$geometry: {...}, $minDistance: 5}}... `path` is borrowed.
bool near_parse(struct arena *a, const char *path, const bson_value_t *operators, struct near *out, struct error *err);

// From the point to the nearest of the document's geometries at the path, which is *place (may be NULL). false: it has
// none, or none that has a place on the sphere. `a` is for what is needed meanwhile.
bool near_distance(const struct near *n, struct arena *a, const bson_t *doc, double *distance, bson_value_t *place);

// Returns whether a distance lies between the minimum and the maximum.
static inline bool near_includes(const struct near *n, double distance) {
  return distance >= n->min && distance <= n->max;
}

// While `skip` is true, every document satisfies the filter's $near. A caller that needs the distance anyway can then
// test it with near_distance() and near_includes(), so that it is not computed twice. The filter must have a $near. The
// call has no effect if a condition such as $expr follows the $near, because it could fail on a document out of range.
struct match;
void match_skip_near(const struct match *m, bool skip);

// Whether testing a document by this filter takes long because of the geometries or texts in it.
bool match_measures_long(const struct match *m, const bson_t *doc);

// A distance as an angle, for a search on the sphere.
double near_angle(const struct near *n, double distance);

#endif
