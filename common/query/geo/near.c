// Parses $near and computes distances. See near.h.
#include "common/query/geo/near.h"

#include <math.h>
#include <string.h>

#include "common/bson/path.h"
#include "common/query/values.h"

static const double EARTH_RADIUS = 6378.1 * 1000; // metres

static bool is_operator(const char *name) {
  return strcmp(name, "$near") == 0 || strcmp(name, "$nearSphere") == 0 || strcmp(name, "$geoNear") == 0;
}

bool near_is(const bson_value_t *operators) {
  bson_iter_t it;
  return value_iter(operators, &it) && bson_iter_next(&it) && is_operator(bson_iter_key(&it)) &&
         (BSON_ITER_HOLDS_DOCUMENT(&it) || BSON_ITER_HOLDS_ARRAY(&it));
}

[[nodiscard]] static bool read_limit(const bson_iter_t *at, int32_t no_number, int32_t negative, double *out,
                                     struct error *err) {
  bson_iter_t it = *at;
  const char *name = bson_iter_key(&it);
  if (!iter_is_number(&it)) return error_set(err, no_number, "%s must be a number", name);
  *out = value_double(bson_iter_value(&it));
  return *out >= 0 || error_set(err, negative, "%s must be non-negative", name);
}

// Parses the legacy form {$near: [1, 2, maximum distance], $minDistance: 1, $maxDistance: 5}.
[[nodiscard]] static bool read_pairs(struct arena *a, const bson_value_t *operators, struct geometry *from,
                                     struct near *out, struct error *err) {
  for (bson_iter_t it = value_elements(operators); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (is_operator(name)) {
      if (!geometry_point(a, bson_iter_value(&it), from, &out->max, err)) return false;
      if (!(out->max >= 0)) return error_set(err, 18522, "max distance must be non-negative");
    } else if (strcmp(name, "$minDistance") == 0) {
      if (!read_limit(&it, 16893, 16894, &out->min, err)) return false;
    } else if (strcmp(name, "$maxDistance") == 0) {
      if (!read_limit(&it, 16895, 16896, &out->max, err)) return false;
    } else if (strcmp(name, "$uniqueDocs") != 0) {
      return error_set(err, 34413, "invalid argument in geo near query: %s", name);
    }
  }
  return true;
}

// Parses the form {$near: {$geometry: {...}, $minDistance: 1, $maxDistance: 5}}.
[[nodiscard]] static bool read_geometry(struct arena *a, const bson_value_t *operators, struct geometry *from,
                                        struct near *out, struct error *err) {
  bool found = false;
  bson_iter_t it = value_elements(operators);
  bson_iter_next(&it);
  const bson_value_t *argument = bson_iter_value(&it);
  for (bson_iter_t inside = value_elements(argument); bson_iter_next(&inside);) {
    const char *name = bson_iter_key(&inside);
    if (strcmp(name, "$geometry") == 0) {
      if (!geometry_point(a, bson_iter_value(&inside), from, NULL, err))
        return error_prefix(err, "invalid point in geo near query $geometry argument");
      if (from->flat) return error_set(err, ERR_BadValue, "$near requires geojson point");
      found = true;
    } else if (strcmp(name, "$minDistance") == 0) {
      if (!read_limit(&inside, ERR_BadValue, ERR_BadValue, &out->min, err)) return false;
    } else if (strcmp(name, "$maxDistance") == 0) {
      if (!read_limit(&inside, ERR_BadValue, ERR_BadValue, &out->max, err)) return false;
    } else {
      return error_set(err, ERR_BadValue, "invalid argument in geo near query: %s", name);
    }
  }
  if (!found) return error_set(err, ERR_BadValue, "$geometry is required for geo near query");
  if (!bson_iter_next(&it)) return true;
  return error_set(err,
                   is_operator(bson_iter_key(&it)) || strstr(bson_iter_key(&it), "Distance") ? ERR_BadValue : 34413,
                   "geo near accepts just one argument when querying for a GeoJSON point. Extra field found: %s",
                   bson_iter_key(&it));
}

// Returns true if the operator's argument is the point itself, as a pair or as GeoJSON without $geometry.
static bool is_direct(const bson_value_t *argument) {
  struct lnglat p;
  bson_iter_t it;
  return position_of(argument, &p) ||
         (value_is_doc(argument) && value_iter(argument, &it) && bson_iter_find(&it, "type"));
}

bool near_parse(struct arena *a, const char *path, const bson_value_t *operators, struct near *out, struct error *err) {
  *out = (struct near){.path = path, .max = INFINITY};
  struct geometry from = {0};
  bson_iter_t it = value_elements(operators);
  bson_iter_next(&it);
  bool sphere = strcmp(bson_iter_key(&it), "$nearSphere") == 0;
  bool ok = is_direct(bson_iter_value(&it)) ? read_pairs(a, operators, &from, out, err)
                                            : read_geometry(a, operators, &from, out, err);
  if (!ok) return false;
  if (sphere && !from.shape) return error_set(err, ERR_BadValue, "Legacy point is out of bounds for spherical query");
  out->from = from.at;
  out->flat = from.flat && !sphere;
  out->radians = from.flat && sphere;
  return true;
}

// --- distances ---

struct search {
  const struct near *near;
  struct arena *arena;
  double least;
  bson_value_t place;
  bool found;
};

static double distance_of(const struct near *n, const struct geometry *g) {
  if (n->flat) return g->kind == GEOMETRY_POINT ? hypot(g->at.lng - n->from.lng, g->at.lat - n->from.lat) : INFINITY;
  if (!g->shape || g->winding) return INFINITY;
  double metres = sphere_distance(g->shape, n->from) * EARTH_RADIUS;
  return n->radians ? metres / EARTH_RADIUS : metres;
}

static bool measure(struct search *s, const bson_value_t *v) {
  struct geometry g;
  if (!geometry_stored(s->arena, v, &g, NULL)) return false;
  double distance = distance_of(s->near, &g);
  if (isinf(distance) || (s->found && distance >= s->least)) return true;
  s->found = true;
  s->least = distance;
  s->place = *v;
  return true;
}

static bool reached(void *ctx, const bson_value_t *v) {
  struct search *s = ctx;
  if (!v || measure(s, v) || !value_is_array(v)) return true;
  // The value is an array of geometries, which a 2d index allows.
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) (void)measure(s, bson_iter_value(&it));
  return true;
}

bool near_distance(const struct near *n, struct arena *a, const bson_t *doc, double *distance, bson_value_t *place) {
  struct search s = {.near = n, .arena = a};
  path_each(doc, n->path, reached, &s);
  *distance = s.least;
  if (place) *place = s.place;
  return s.found;
}

double near_angle(const struct near *n, double distance) {
  return n->radians ? distance : distance / EARTH_RADIUS;
}
