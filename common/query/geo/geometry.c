// Reads geometries, and compares them. See geometry.h.
#include "common/query/geo/geometry.h"

#include <math.h>
#include <string.h>

#include "common/query/geo/complexity.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

enum { WHY = 300 }; // the size of the buffer for S2's error message

static bool holds_fields(const bson_value_t *v) {
  return value_is_doc(v) || value_is_array(v);
}

// --- positions ---

[[nodiscard]] static bool read_position(const bson_value_t *v, struct lnglat *out, struct error *err) {
  if (!holds_fields(v)) {
    return error_set(err, ERR_BadValue, "Point must be an array or object, instead got type %s",
                     value_is_missing(v) ? "missing" : type_name(v->value_type));
  }
  return position_of(v, out) || error_set(err, ERR_BadValue, "Point must only contain numeric elements");
}

[[nodiscard]] static bool read_place(const bson_value_t *v, struct lnglat *out, struct error *err) {
  return read_position(v, out, err) &&
         (position_on_earth(*out) ||
          error_set(err, ERR_BadValue, "Longitude/latitude is out of bounds, lng: %g lat: %g", out->lng, out->lat));
}

[[nodiscard]] static bool read_places(struct arena *a, const bson_value_t *v, const char *what, struct lnglat **out,
                                      size_t *n, struct error *err) {
  *n = 0;
  if (!value_is_array(v)) return error_set(err, ERR_BadValue, "%s coordinates must be an array", what);
  *out = arena_alloc(a, value_count(v) * sizeof **out);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (!read_place(bson_iter_value(&it), &(*out)[(*n)++], err)) return false;
  }
  return true;
}

// --- GeoJSON ---

struct reader {
  struct arena *arena;
  struct geometry *out;
  struct error *err;
  bool winding; // the `crs` specifies that the winding order of the vertices determines the interior
  bool inside;  // the reader is inside a GeometryCollection
};

static bool add_point(struct reader *r, const bson_value_t *v) {
  struct lnglat p;
  if (!read_place(v, &p, r->err)) return false;
  sphere_add_point(r->out->shape, p);
  return true;
}

static bool read_point(struct reader *r, const bson_value_t *v) {
  if (!add_point(r, v)) return false;
  if (!r->inside) r->out->kind = GEOMETRY_POINT;
  return position_of(v, &r->out->at);
}

static bool read_line(struct reader *r, const bson_value_t *v) {
  struct lnglat *points;
  size_t n;
  char why[WHY] = "it must have at least 2 vertices";
  return read_places(r->arena, v, "LineString", &points, &n, r->err) &&
         (sphere_add_line(r->out->shape, points, n, why, sizeof why) ||
          error_set(r->err, ERR_BadValue, "GeoJSON LineString is not valid: %s", why));
}

static bool read_ring(struct reader *r, const bson_value_t *v, struct sphere_ring *ring) {
  struct lnglat *points;
  if (!read_places(r->arena, v, "Polygon", &points, &ring->n, r->err)) return false;
  ring->points = points;
  if (!ring->n) return error_set(r->err, ERR_BadValue, "Loop has no vertices");
  if (points[0].lng != points[ring->n - 1].lng || points[0].lat != points[ring->n - 1].lat)
    return error_set(r->err, ERR_BadValue, "Loop is not closed, first vertex does not equal last vertex");
  return true;
}

static bool read_polygon(struct reader *r, const bson_value_t *v) {
  if (!value_is_array(v)) return error_set(r->err, ERR_BadValue, "Polygon coordinates must be an array");
  size_t n = 0, most = value_count(v);
  struct sphere_ring *rings = arena_alloc(r->arena, most * sizeof *rings);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (!read_ring(r, bson_iter_value(&it), &rings[n++])) return false;
  }
  if (!n) return error_set(r->err, ERR_BadValue, "Polygon has no loops.");
  if (r->winding && n > 1) return error_set(r->err, ERR_BadValue, "Only one simple loop is allowed in a big polygon");
  r->out->has_area = true;
  r->out->winding = r->winding;
  char why[WHY] = "";
  switch (sphere_add_polygon(r->out->shape, rings, n, r->winding, why, sizeof why)) {
  case SPHERE_FINE: return true;
  case SPHERE_FEW_POINTS: return error_set(r->err, ERR_BadValue, "Loop must have at least 3 different vertices");
  case SPHERE_LOOP: return error_set(r->err, ERR_BadValue, "Loop is not valid: %s", why);
  case SPHERE_HOLES:
    return error_set(r->err, ERR_BadValue,
                     "Secondary loops not contained by first exterior loop - secondary loops must be holes");
  default: return error_set(r->err, ERR_BadValue, "Polygon isn't valid: %s", why);
  }
}

static bool read_each(struct reader *r, const bson_value_t *v, const char *what,
                      bool (*one)(struct reader *r, const bson_value_t *v)) {
  size_t n = 0;
  if (!value_is_array(v)) return error_set(r->err, ERR_BadValue, "%s coordinates must be an array", what);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n++) {
    if (!one(r, bson_iter_value(&it))) return false;
  }
  return n || error_set(r->err, ERR_BadValue, "%s coordinates must have at least 1 element", what);
}

static bool read_points(struct reader *r, const bson_value_t *v) {
  return read_each(r, v, "MultiPoint", add_point);
}

static bool read_lines(struct reader *r, const bson_value_t *v) {
  return read_each(r, v, "MultiLineString", read_line);
}

static bool read_polygons(struct reader *r, const bson_value_t *v) {
  return read_each(r, v, "MultiPolygon", read_polygon);
}

static bool read_geojson(struct reader *r, const bson_value_t *v);

static bool read_collected(struct reader *r, const bson_value_t *v) {
  if (!value_is_doc(v)) return error_set(r->err, ERR_BadValue, "Element of a GeometryCollection must be an object");
  return read_geojson(r, v);
}

static bool read_collection(struct reader *r, const bson_value_t *v) {
  if (r->inside) return error_set(r->err, ERR_BadValue, "GeometryCollections cannot be nested");
  r->inside = true;
  return read_each(r, v, "GeometryCollection", read_collected);
}

static const struct {
  const char *name, *field;
  bool (*read)(struct reader *r, const bson_value_t *v);
} GEOJSON[] = {
    {"Point", "coordinates", read_point},
    {"LineString", "coordinates", read_line},
    {"Polygon", "coordinates", read_polygon},
    {"MultiPoint", "coordinates", read_points},
    {"MultiLineString", "coordinates", read_lines},
    {"MultiPolygon", "coordinates", read_polygons},
    {"GeometryCollection", "geometries", read_collection},
};

static bool read_system(struct reader *r, const bson_t *geometry, bool polygon) {
  static const char winding[] = "urn:x-mongodb:crs:strictwinding:EPSG:4326";
  bson_value_t crs;
  bson_t properties;
  if (!doc_value(geometry, "crs", &crs)) return true;
  if (!value_is_doc(&crs)) return error_set(r->err, ERR_BadValue, "GeoJSON CRS must be an object");
  const bson_t *view = VALUE_DOC(&crs);
  if (strcmp(doc_str(view, "type", ""), "name") != 0 || !doc_doc(view, "properties", &properties))
    return error_set(r->err, ERR_BadValue, "GeoJSON CRS must have field \"type\": \"name\" and \"properties\"");
  const char *name = doc_str(&properties, "name", "");
  r->winding = strcmp(name, winding) == 0;
  if (r->winding && !polygon)
    return error_set(r->err, ERR_BadValue, "Strict winding order is only supported by polygon");
  return r->winding || strcmp(name, "EPSG:4326") == 0 || strcmp(name, "urn:ogc:def:crs:OGC:1.3:CRS84") == 0 ||
         error_set(r->err, ERR_BadValue, "Unknown CRS name: %s", name);
}

static bool read_geojson(struct reader *r, const bson_value_t *v) {
  const bson_t *geometry = VALUE_DOC(v);
  const char *type = doc_str(geometry, "type", "");
  for (size_t i = 0; i < sizeof GEOJSON / sizeof *GEOJSON; i++) {
    if (strcmp(GEOJSON[i].name, type) != 0) continue;
    bson_value_t parts;
    if (!doc_value(geometry, GEOJSON[i].field, &parts)) parts = value_missing();
    return read_system(r, geometry, GEOJSON[i].read == read_polygon) && GEOJSON[i].read(r, &parts);
  }
  return error_set(r->err, ERR_BadValue, "unknown GeoJSON type: %s", type);
}

static void free_shape(void *arg) {
  sphere_shape_free(arg);
}

static struct sphere_shape *new_shape(struct arena *a) {
  struct sphere_shape *s = sphere_shape_new();
  arena_on_free(a, free_shape, s);
  return s;
}

// --- pairs ---

static bool is_pair(const bson_value_t *v) {
  bson_iter_t it;
  return value_is_array(v) || (value_is_doc(v) && value_iter(v, &it) && bson_iter_next(&it) && iter_is_number(&it));
}

[[nodiscard]] static bool read_pair(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  *out = (struct geometry){.kind = GEOMETRY_POINT, .flat = true};
  if (!read_position(v, &out->at, err)) return false;
  if (!position_on_earth(out->at)) return true;
  out->shape = new_shape(a);
  sphere_add_point(out->shape, out->at);
  return true;
}

[[nodiscard]] static bool read_either(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  if (is_pair(v)) return read_pair(a, v, out, err);
  *out = (struct geometry){.kind = GEOMETRY_SHAPE, .shape = new_shape(a)};
  struct reader r = {.arena = a, .out = out, .err = err};
  return read_geojson(&r, v);
}

bool geometry_stored(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  if (!holds_fields(v)) return error_set(err, ERR_BadValue, "geo element must be an array or object");
  return read_either(a, v, out, err);
}

bool geometry_point(struct arena *a, const bson_value_t *v, struct geometry *out, double *more, struct error *err) {
  if (!holds_fields(v)) return error_set(err, ERR_BadValue, "Point must be an array or object");
  if (!geometry_check_complexity(v, err) || !read_either(a, v, out, err)) return false;
  if (out->kind != GEOMETRY_POINT) return error_set(err, ERR_BadValue, "Expected geojson geometry with type Point");
  size_t n = out->flat ? value_count(v) : 2;
  if (n == 2) return true;
  if (n > 3 || !more) return error_set(err, ERR_BadValue, "Point must only contain two numeric elements");
  bson_iter_t it = value_elements(v);
  for (size_t i = 0; i < 3; i++) bson_iter_next(&it);
  if (!iter_is_number(&it)) return error_set(err, ERR_BadValue, "Point must only contain numeric elements");
  *more = value_double(bson_iter_value(&it));
  return true;
}

// --- flat shapes ---

static bool nth(const bson_value_t *v, size_t n, bson_value_t *out) {
  *out = value_missing();
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n--) {
    if (n) continue;
    *out = *bson_iter_value(&it);
    return true;
  }
  return false;
}

[[nodiscard]] static bool ask_box(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  bson_value_t one, other;
  struct lnglat p, q;
  nth(v, 0, &one);
  nth(v, 1, &other);
  if (!read_position(&one, &p, err) || !read_position(&other, &q, err)) return false;
  out->kind = GEOMETRY_BOX;
  out->at = (struct lnglat){fmin(p.lng, q.lng), fmin(p.lat, q.lat)};
  out->to = (struct lnglat){fmax(p.lng, q.lng), fmax(p.lat, q.lat)};
  return true;
}

[[nodiscard]] static bool ask_polygon(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  out->kind = GEOMETRY_POLYGON;
  out->corners = arena_alloc(a, value_count(v) * sizeof *out->corners);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (!read_position(bson_iter_value(&it), &out->corners[out->n++], err)) return false;
  }
  return out->n >= 3 ||
         error_set(err, ERR_BadValue, "Polygon must have at least 3 points, instead got %zu vertices", out->n);
}

[[nodiscard]] static bool read_circle(const bson_value_t *v, struct geometry *out, struct error *err) {
  bson_value_t centre, radius, more;
  nth(v, 0, &centre);
  if (!read_position(&centre, &out->at, err)) return false;
  nth(v, 1, &radius);
  if (!value_is_number(&radius) || !(value_double(&radius) >= 0))
    return error_set(err, ERR_BadValue, "Radius must be a non-negative number");
  out->radius = value_double(&radius);
  return !nth(v, 2, &more) ||
         error_set(err, ERR_BadValue, "Only 2 fields allowed for circular region, but more were provided");
}

[[nodiscard]] static bool ask_center(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err) {
  out->kind = GEOMETRY_CIRCLE;
  return read_circle(v, out, err);
}

[[nodiscard]] static bool ask_center_sphere(struct arena *a, const bson_value_t *v, struct geometry *out,
                                            struct error *err) {
  *out = (struct geometry){.kind = GEOMETRY_SHAPE, .has_area = true, .cap = true};
  if (!read_circle(v, out, err)) return false;
  if (!position_on_earth(out->at))
    return error_set(err, ERR_BadValue, "Longitude/latitude is out of bounds, lng: %g lat: %g", out->at.lng,
                     out->at.lat);
  out->shape = new_shape(a);
  sphere_set_cap(out->shape, out->at, out->radius);
  return true;
}

[[nodiscard]] static bool ask_geometry(struct arena *a, const bson_value_t *v, struct geometry *out,
                                       struct error *err) {
  return geometry_check_complexity(v, err) && read_either(a, v, out, err);
}

static const struct {
  const char *name;
  bool (*read)(struct arena *a, const bson_value_t *v, struct geometry *out, struct error *err);
} ASKED[] = {
    {"$geometry", ask_geometry},          {"$box", ask_box}, {"$polygon", ask_polygon}, {"$center", ask_center},
    {"$centerSphere", ask_center_sphere},
};

bool geometry_asked(struct arena *a, const char *name, const bson_value_t *v, struct geometry *out, struct error *err) {
  *out = (struct geometry){.flat = true, .has_area = true};
  for (size_t i = 0; holds_fields(v) && i < sizeof ASKED / sizeof *ASKED; i++) {
    if (strcmp(ASKED[i].name, name) == 0) return ASKED[i].read(a, v, out, err);
  }
  return error_set(err, ERR_BadValue, "unknown geo specifier: %s", name);
}

// --- comparing ---

// Tests by ray casting: `p` is inside if a ray from it to the right meets an odd number of edges. Corners and the edges
// that are parallel to an axis count as inside. As in MongoDB, a point on a slanted edge is inside only if the polygon
// lies to its left.
static bool polygon_has(const struct geometry *polygon, struct lnglat p) {
  bool inside = false;
  for (size_t i = 0, k = polygon->n - 1; i < polygon->n; k = i++) {
    struct lnglat a = polygon->corners[k], b = polygon->corners[i];
    if (p.lng == a.lng && p.lat == a.lat) return true;
    if (p.lat < fmin(a.lat, b.lat) || p.lat > fmax(a.lat, b.lat)) continue;
    if (a.lat == b.lat) {
      if (p.lng >= fmin(a.lng, b.lng) && p.lng <= fmax(a.lng, b.lng)) return true;
      continue;
    }
    if (p.lat == fmin(a.lat, b.lat) || p.lng > fmax(a.lng, b.lng)) continue;
    if (a.lng == b.lng && p.lng == a.lng) return true;
    double crossing = (p.lat - a.lat) * (b.lng - a.lng) / (b.lat - a.lat) + a.lng;
    if (p.lng <= crossing) inside = !inside;
  }
  return inside;
}

// If the point has the centre's longitude or latitude, it is compared without a subtraction, whose rounding could move
// it outside the circle.
static bool circle_has(const struct geometry *circle, struct lnglat p) {
  struct lnglat c = circle->at;
  if (p.lng == c.lng) return fmin(p.lat, c.lat) + circle->radius >= fmax(p.lat, c.lat);
  if (p.lat == c.lat) return fmin(p.lng, c.lng) + circle->radius >= fmax(p.lng, c.lng);
  return hypot(p.lng - c.lng, p.lat - c.lat) <= circle->radius;
}

static bool flat_contains(const struct geometry *area, struct lnglat p) {
  switch (area->kind) {
  case GEOMETRY_BOX:
    return p.lng >= area->at.lng && p.lng <= area->to.lng && p.lat >= area->at.lat && p.lat <= area->to.lat;
  case GEOMETRY_POLYGON: return polygon_has(area, p);
  case GEOMETRY_CIRCLE: return circle_has(area, p);
  default: return false;
  }
}

bool geometry_contains(const struct geometry *area, const struct geometry *g) {
  if (g->winding) return false;
  if (area->flat) return g->kind == GEOMETRY_POINT && flat_contains(area, g->at);
  return g->shape && sphere_contains(area->shape, g->shape);
}

bool geometry_intersects(const struct geometry *asked, const struct geometry *g) {
  return !g->winding && g->shape && sphere_intersects(asked->shape, g->shape);
}

void geometry_positions(const bson_value_t *v, struct arena *a, struct lnglat **list, size_t *n, size_t *cap) {
  struct lnglat p;
  if (!holds_fields(v)) return;
  if (value_is_array(v) && position_of(v, &p)) {
    *list = arena_grow(a, *list, *n, cap, sizeof **list);
    (*list)[(*n)++] = p;
    return;
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);)
    geometry_positions(bson_iter_value(&it), a, list, n, cap);
}
