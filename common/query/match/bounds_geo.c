// See bounds_geo.h.
#include "common/query/match/bounds_geo.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/geo/plane.h"
#include "common/query/match/match_internal.h"
#include "common/query/text/text.h"
#include "common/query/values.h"

static struct interval_set intervals_of(struct arena *a, const struct cell_range *ranges, size_t n) {
  struct interval *list = arena_alloc(a, n * sizeof *list);
  for (size_t i = 0; i < n; i++)
    list[i] = interval_of(value_int64(ranges[i].low), true, value_int64(ranges[i].high), true);
  return (struct interval_set){list, n}; // the ranges are already sorted and disjoint
}

static struct interval_set on_sphere(struct arena *a, const struct sphere_shape *s, struct sphere_seen *seen) {
  struct cell_range *ranges;
  size_t n = sphere_ranges(s, seen, &ranges);
  struct interval_set out = intervals_of(a, ranges, n);
  free(ranges);
  return out;
}

static struct interval_set on_plane(struct arena *a, struct lnglat low, struct lnglat high) {
  struct cell_range ranges[PLANE_MAX_RANGES];
  return intervals_of(a, ranges, plane_ranges(low, high, ranges));
}

static struct interval_set around(struct arena *a, struct lnglat centre, double angle) {
  struct lnglat low, high;
  plane_around(centre, angle, &low, &high);
  return on_plane(a, low, high);
}

static void corners_of(const struct geometry *g, struct lnglat *low, struct lnglat *high) {
  *low = g->at;
  *high = g->to;
  if (g->kind == GEOMETRY_CIRCLE) {
    *low = (struct lnglat){g->at.lng - g->radius, g->at.lat - g->radius};
    *high = (struct lnglat){g->at.lng + g->radius, g->at.lat + g->radius};
  }
  for (size_t i = 0; i < g->n; i++) {
    struct lnglat p = g->corners[i];
    *low = i ? (struct lnglat){fmin(low->lng, p.lng), fmin(low->lat, p.lat)} : p;
    *high = i ? (struct lnglat){fmax(high->lng, p.lng), fmax(high->lat, p.lat)} : p;
  }
}

static bool bounds_of_words(struct arena *a, const struct text_query *q, struct interval_set *out) {
  const struct text_word *words;
  size_t n = text_query_words(q, &words);
  struct interval *list = arena_alloc(a, n * sizeof *list);
  for (size_t i = 0; i < n; i++) list[i] = interval_point(value_strn(words[i].word, words[i].len));
  *out = (struct interval_set){list, n};
  return text_query_bound(q);
}

bool bounds_of_place(struct arena *a, const char *kind, const struct match_node *n, struct interval_set *out) {
  if (n->kind == MATCH_TEXT) return strcmp(kind, "text") == 0 && bounds_of_words(a, n->text, out);
  if (n->kind == MATCH_NEAR) return bounds_of_near(a, kind, n->near, n->near->max, NULL, out);
  if (n->kind != MATCH_GEO) return false;
  const struct geometry *g = n->geo;
  if (strcmp(kind, "2dsphere") == 0) {
    if (!g->shape || (g->flat && g->kind != GEOMETRY_POINT)) return false;
    *out = on_sphere(a, g->shape, NULL);
    return true;
  }
  if (g->cap) {
    *out = around(a, g->at, g->radius);
    return true;
  }
  struct lnglat low, high;
  if (strcmp(kind, "2d") != 0 || !g->flat || g->kind == GEOMETRY_POINT) return false;
  corners_of(g, &low, &high);
  *out = on_plane(a, low, high);
  return true;
}

bool bounds_of_near(struct arena *a, const char *kind, const struct near *n, double distance, struct sphere_seen *seen,
                    struct interval_set *out) {
  static const double more = 1 + 1e-9; // a margin for rounding errors
  bool sphere = strcmp(kind, "2dsphere") == 0;
  if (sphere ? n->flat : strcmp(kind, "2d") != 0 || !(n->flat || n->radians)) return false;
  distance *= more;
  if (n->flat) {
    *out = on_plane(a, (struct lnglat){n->from.lng - distance, n->from.lat - distance},
                    (struct lnglat){n->from.lng + distance, n->from.lat + distance});
    return true;
  }
  double angle = fmin(near_angle(n, distance), M_PI);
  if (!sphere) {
    *out = around(a, n->from, angle);
    return true;
  }
  struct sphere_shape *cap = sphere_shape_new();
  sphere_set_cap(cap, n->from, angle);
  *out = on_sphere(a, cap, seen);
  sphere_shape_free(cap);
  return true;
}
