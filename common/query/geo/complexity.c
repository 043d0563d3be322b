// Estimates the work of S2 for a geometry.
//
// S2 sorts edges into cells and compares the edges of each cell. Its work is linear if edges are short, and quadratic
// if many long edges lie beside each other. The estimate projects all edges onto one axis and counts the pairs that
// overlap there. Nesting the rings of a polygon is quadratic in their number.
#include "common/query/geo/complexity.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/buf.h"
#include "common/query/geo/geometry.h"
#include "common/query/values.h"

// Costs are relative to one pair of overlapping edges, which takes S2 about 60 ns. MAX_COST is less than a second.
enum { VERTEX_COST = 60, RING_PAIR_COST = 2, MAX_COST = 12000000, COST_OF_BUDGET_UNIT = 2 };

struct edges {
  double *starts, *ends; // on the axis
  size_t n, starts_cap, ends_cap;
  uint64_t cost; // of vertices and rings
};

// The axis is oblique, so that no meridian and no parallel projects to a single point.
static double project(struct lnglat p) {
  double lng = p.lng * M_PI / 180, lat = p.lat * M_PI / 180;
  return cos(lat) * (0.53 * cos(lng) + 0.62 * sin(lng)) + 0.58 * sin(lat);
}

static void add_edge(struct edges *e, double from, double to) {
  e->starts = array_grow(e->starts, &e->starts_cap, e->n + 1, sizeof *e->starts);
  e->ends = array_grow(e->ends, &e->ends_cap, e->n + 1, sizeof *e->ends);
  e->starts[e->n] = fmin(from, to);
  e->ends[e->n++] = fmax(from, to);
}

// Adds the edges between neighbouring positions within a value. Returns whether the value is a list of positions.
static bool collect(struct edges *e, const bson_value_t *v, bool connected) {
  bson_iter_t it;
  uint64_t positions = 0, rings = 0;
  double previous = 0;
  if (!value_is_doc(v) && !value_is_array(v)) return false;
  if (value_is_doc(v)) {
    const bson_t *doc = VALUE_DOC(v);
    connected = strcmp(doc_str(doc, "type", ""), "MultiPoint") != 0;
  }
  for (value_iter(v, &it); e->cost <= MAX_COST && bson_iter_next(&it);) {
    struct lnglat p;
    if (!position_of(bson_iter_value(&it), &p)) {
      if (collect(e, bson_iter_value(&it), connected)) e->cost += rings++ * RING_PAIR_COST;
      continue;
    }
    double at = project(p);
    if (positions++ && connected && at != previous) add_edge(e, previous, at);
    previous = at;
    e->cost += VERTEX_COST;
  }
  return positions > 0;
}

static int ascending(const void *a, const void *b) {
  double x = *(const double *)a, y = *(const double *)b;
  return (x > y) - (x < y);
}

static uint64_t count_overlaps(struct edges *e) {
  uint64_t pairs = 0;
  if (!e->n) return 0;
  qsort(e->starts, e->n, sizeof *e->starts, ascending);
  qsort(e->ends, e->n, sizeof *e->ends, ascending);
  for (size_t started = 0, ended = 0; started < e->n; started++) {
    while (ended < started && e->ends[ended] <= e->starts[started]) ended++;
    pairs += started - ended;
  }
  return pairs;
}

bool geometry_check_complexity(const bson_value_t *geometry, struct error *err) {
  struct edges e = {0};
  if (!value_is_doc(geometry)) return true;
  if (geometry->value.v_doc.data_len <= GEOMETRY_LARGE) {
    budget_owe(geometry->value.v_doc.data_len);
    return true;
  }
  (void)collect(&e, geometry, true);
  uint64_t cost = e.cost > MAX_COST ? e.cost : e.cost + count_overlaps(&e);
  free(e.starts);
  free(e.ends);
  budget_owe(cost / COST_OF_BUDGET_UNIT);
  return cost <= MAX_COST ||
         error_set(err, ERR_BadValue,
                   "The geometry is too complex: it has too many vertices, rings or long edges that lie beside each "
                   "other. Simplify it, or split it into several geometries");
}
