// Places: no document that a condition matches is outside the ranges of keys that a geo index is searched in.
#include "json.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/fast_hash.h"
#include "common/geo/plane.h"
#include "common/geo/sphere.h"
#include "common/query/geo/near.h"
#include "common/query/index/index_form.h"
#include "common/query/match/bounds.h"
#include "tests/support/case_filter.h"
#include "tests/support/environment.h"

static uint64_t seed;

static double between(double low, double high) {
  return low + (high - low) * (double)(splitmix64(&seed) >> 11) / 9007199254740992.0;
}

static int roll(int n) {
  return (int)between(0, n);
}

static const char *place(struct arena *a, double lng, double lat) {
  return arena_printf(a, "[%.17g, %.17g]", fmax(-180, fmin(180, lng)), fmax(-90, fmin(90, lat)));
}

// Shapes of all sizes, often near each other.
static void somewhere(double *lng, double *lat, double *size) {
  bool wide = roll(4) == 0;
  *lng = wide ? between(-180, 180) : between(-3, 3);
  *lat = wide ? between(-88, 88) : between(-3, 3);
  *size = pow(10, between(-3, 1));
}

static const char *square(struct arena *a, double x, double y, double r) {
  return arena_printf(a, "[%s, %s, %s, %s, %s]", place(a, x - r, y - r), place(a, x + r, y - r), place(a, x + r, y + r),
                      place(a, x - r, y + r), place(a, x - r, y - r));
}

static const char *random_json(struct arena *a, bool area) {
  double x, y, r;
  somewhere(&x, &y, &r);
  switch (area ? 2 : roll(4)) {
  case 0: return arena_printf(a, "{'type': 'Point', 'coordinates': %s}", place(a, x, y));
  case 1:
    return arena_printf(a, "{'type': 'LineString', 'coordinates': [%s, %s]}", place(a, x, y), place(a, x + r, y - r));
  case 2: return arena_printf(a, "{'type': 'Polygon', 'coordinates': [%s]}", square(a, x, y, r));
  default:
    return arena_printf(a, "{'type': 'MultiPoint', 'coordinates': [%s, %s]}", place(a, x, y), place(a, x + r, y));
  }
}

static const char *random_place(struct arena *a) {
  double x, y, r;
  somewhere(&x, &y, &r);
  return place(a, x, y);
}

static const char *random_condition(struct arena *a) {
  double x, y, r;
  somewhere(&x, &y, &r);
  switch (roll(9)) {
  case 0: return arena_printf(a, "{'$geoWithin': {'$geometry': %s}}", random_json(a, true));
  case 1: return arena_printf(a, "{'$geoIntersects': {'$geometry': %s}}", random_json(a, false));
  case 2: return arena_printf(a, "{'$geoWithin': {'$centerSphere': [%s, %g]}}", place(a, x, y), r / 50);
  case 3: return arena_printf(a, "{'$geoWithin': {'$box': [%s, %s]}}", place(a, x, y), place(a, x + r, y + r));
  case 4: return arena_printf(a, "{'$geoWithin': {'$center': [%s, %g]}}", place(a, x, y), r);
  case 5: return arena_printf(a, "{'$geoWithin': {'$polygon': %s}}", square(a, x, y, r));
  case 6: return arena_printf(a, "{'$near': %s, '$maxDistance': %g}", place(a, x, y), r);
  case 7: return arena_printf(a, "{'$nearSphere': %s, '$maxDistance': %g}", place(a, x, y), r / 50);
  default:
    return arena_printf(a, "{'$near': {'$geometry': {'type': 'Point', 'coordinates': %s}, '$maxDistance': %g}}",
                        place(a, x, y), r * 1e5);
  }
}

static bool inside(const struct key_range *ranges, size_t n, const struct index_keys *keys) {
  for (size_t k = 0; k < keys->n; k++) {
    for (size_t i = 0; i < n; i++) {
      if (key_compare(ranges[i].low, keys->keys[k]) <= 0 &&
          (!ranges[i].high.len || key_compare(keys->keys[k], ranges[i].high) < 0))
        return true;
    }
  }
  return false;
}

static void random_places(void **state) {
  static const char *const patterns[] = {"{'g': '2dsphere'}", "{'g': '2d'}", "{'a': 1, 'g': '2dsphere'}"};
  size_t matched = 0, narrowed = 0;
  size_t divisor = (size_t)quick_or(3, 1);
  for (size_t round = 0; round < 6000 / divisor; round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const char *which = patterns[roll(3)];
    bool plane = strstr(which, "'2d'") != NULL;
    const char *condition = random_condition(a);
    const char *value = plane || roll(3) == 0 ? random_place(a) : random_json(a, false);
    const bson_t *doc = json(a, arena_printf(a, "{'a': 1, 'g': %s}", value));
    struct error err = {0};
    struct match *m = match_parse(a, json(a, arena_printf(a, "{'a': 1, 'g': %s}", condition)), NULL, &err);
    if (!m) print_error("%s: %s\n", condition, err.message);
    assert_non_null(m);
    struct index_form form;
    struct index_keys keys;
    struct index_bounds b;
    struct key_range *ranges;
    assert_true(index_form_read(a, json(a, arena_printf(a, "{'key': %s}", which)), &form, &err));
    assert_true(index_form_keys(a, &form, doc, &keys, &err));
    bounds_build(a, m, form.pattern, keys.multikey, &b);
    size_t n = bounds_ranges(a, &b, form.pattern, 10000, &ranges);
    bool matches = match_doc(m, doc), in = inside(ranges, n, &keys);
    if (matches && !in) {
      print_error("%s is outside of %s in %s\n", value, condition, which);
      fail();
    }
    matched += matches;
    narrowed += !in;
  }
  if (matched < 200 / divisor || narrowed < 2000 / divisor)
    print_error("%zu matched, %zu narrowed\n", matched, narrowed);
  assert_true(matched >= 200 / divisor && narrowed >= 2000 / divisor); // the test tests something
}

// Rings around a point: each leaves out what the ones before had, and together they have all that is within.
static void rings(void **state) {
  for (int round = 0; round < 50; round++) {
    struct sphere_seen *seen = sphere_seen_new();
    struct lnglat centre = {between(-180, 180), between(-90, 90)}, points[200];
    bool met[200] = {false};
    for (size_t i = 0; i < 200; i++) points[i] = (struct lnglat){between(-180, 180), between(-90, 90)};
    for (double angle = 0.01; angle < 7; angle *= 2) {
      struct sphere_shape *cap = sphere_shape_new();
      struct cell_range *ranges;
      sphere_set_cap(cap, centre, fmin(angle, M_PI));
      size_t n = sphere_ranges(cap, seen, &ranges);
      for (size_t i = 0; i < 200; i++) {
        struct sphere_shape *point = sphere_shape_new();
        struct cell_list cells;
        sphere_add_point(point, points[i]);
        sphere_index_cells(point, &cells);
        bool in = false;
        for (size_t k = 0; k < n; k++) in = in || (ranges[k].low <= cells.keys[0] && cells.keys[0] <= ranges[k].high);
        assert_false(in && met[i]);
        met[i] = met[i] || in;
        assert_true(met[i] || sphere_distance(point, centre) > angle);
        cell_list_free(&cells);
        sphere_shape_free(point);
      }
      free(ranges);
      sphere_shape_free(cap);
    }
    sphere_seen_free(seen);
  }
}

// What would end the process if S2 were asked.
static void no_geometries(void **state) {
  static const char *const table[] = {
      "{'type': 'Polygon', 'coordinates': [[[0, 0], [1, 1], [1, 0], [0, 1], [0, 0]]]}",
      "{'type': 'Polygon', 'coordinates': [[[0, 0], [0, 0], [0, 0], [0, 0]]]}",
      "{'type': 'Polygon', 'coordinates': [[[0, 0], [90, 0], [180, 0], [0, 0]]]}",
      "{'type': 'Polygon', 'coordinates': [[[0, 0], [9, 0], [9, 9], [0, 0]], [[0, 0], [9, 0], [9, 9], [0, 0]]]}",
      "{'type': 'Polygon', 'coordinates': [[[0, 0], [9, 0], [9, 9], [0, 0]], [[1, 0], [2, 0], [2, 1], [1, 0]]]}",
      "{'type': 'LineString', 'coordinates': [[0, 0], [180, 0]]}",
      "{'type': 'LineString', 'coordinates': [[0, 90], [0, -90]]}",
      "{'type': 'MultiPolygon', 'coordinates': [[]]}",
      "{'type': 'GeometryCollection', 'geometries': [5]}",
  };
  for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const bson_t *doc = json(a, table[i]);
    bson_value_t v = value_doc(doc);
    struct geometry g;
    struct error err = {0};
    bool taken = geometry_stored(a, &v, &g, &err);
    assert_true(taken || err.code == ERR_BadValue);
    if (taken) print_message("taken: %s\n", table[i]);
  }
}

// Both ends of the line are the north pole, but for rounding.
static void line_without_length(void **state) {
  static const struct {
    const char *polygon;
    bool matches;
  } cases[] = {{"[[[3, 1], [6, 1], [6, 4], [3, 1]]]", false}, {"[[[0, 80], [120, 80], [-120, 80], [0, 80]]]", true}};
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *doc = json(a, "{'g': {'type': 'LineString', 'coordinates': [[180, 90], [0, 90]]}}");
  for (size_t i = 0; i < 2; i++) {
    struct error err = {0};
    struct match *m = match_parse(a,
                                  json(a, arena_printf(a,
                                                       "{'g': {'$geoWithin': {'$geometry': {'type': 'Polygon', "
                                                       "'coordinates': %s}}}}",
                                                       cases[i].polygon)),
                                  NULL, &err);
    assert_non_null(m);
    assert_int_equal(match_doc(m, doc), cases[i].matches);
  }
}

static int validations;

#define COUNTED_VALIDATION(symbol)                                                                                     \
  bool __real_##symbol(const void *shape, void *error);                                                                \
  bool __wrap_##symbol(const void *shape, void *error) {                                                               \
    validations++;                                                                                                     \
    return __real_##symbol(shape, error);                                                                              \
  }
COUNTED_VALIDATION(_ZNK6S2Loop19FindValidationErrorEP7S2Error)
COUNTED_VALIDATION(_ZNK9S2Polygon19FindValidationErrorEP7S2Error)

// Each validation indexes all edges without yielding.
static void one_ring_is_validated_once(void **state) {
  const struct lnglat square[] = {{0, 0}, {9, 0}, {9, 9}, {0, 9}}, crossed[] = {{0, 0}, {9, 9}, {9, 0}, {0, 9}};
  struct sphere_shape *s = sphere_shape_new();
  char why[200];
  validations = 0;
  assert_int_equal(sphere_add_polygon(s, &(struct sphere_ring){square, 4}, 1, false, why, sizeof why), SPHERE_FINE);
  assert_int_equal(validations, 1);
  assert_int_equal(sphere_add_polygon(s, &(struct sphere_ring){crossed, 4}, 1, false, why, sizeof why), SPHERE_LOOP);
  sphere_shape_free(s);
}

int main(void) {
  seed = test_seed();
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(random_places),
      cmocka_unit_test(rings),
      cmocka_unit_test(no_geometries),
      cmocka_unit_test(line_without_length),
      cmocka_unit_test(one_ring_is_validated_once),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
