// Implements $near, which selects and orders documents by their distance from a point.
#ifndef SHARDLET_QUERY_NEAR_H
#define SHARDLET_QUERY_NEAR_H

#include "common/query/geo/geometry.h"

struct near {
  const char *path;
  struct lnglat from;
  bool flat;       // the query is on the plane, so only a 2d index can serve it
  bool radians;    // distances are in radians instead of metres
  double min, max; // in the query's unit: metres, radians or that of the plane; max may be INFINITY
};

// Returns true if a field's operators are those of a $near, which must be parsed together.
bool near_is(const bson_value_t *operators);
// Parses operators such as {$near: [1, 2], $maxDistance: 5} or {$nearSphere: {$geometry: {...}, $minDistance: 5}}.
// `path` is not copied.
[[nodiscard]] bool near_parse(struct arena *a, const char *path, const bson_value_t *operators, struct near *out,
                              struct error *err);

// Computes the distance from the point to the nearest of the document's geometries at the path, and sets *place to that
// geometry unless `place` is NULL. Returns false if the document has no geometry there, or none that can be projected
// onto the sphere. `a` provides temporary memory.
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

// Returns true if matching this document is slow, because the filter must read a large geometry or text in it.
bool match_measures_long(const struct match *m, const bson_t *doc);

// Converts a distance to an angle, for a search on the sphere.
double near_angle(const struct near *n, double distance);

#endif
