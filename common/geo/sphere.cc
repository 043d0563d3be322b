// Implements shapes with S2. See sphere.h.
//
// S2 aborts the process if an argument is invalid. Every loop, line and polygon is therefore built with S2's own checks
// disabled (S2Debug::DISABLE), and is kept only if S2 then reports that it is valid.
#include "common/geo/sphere.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <new>
#include <set>
#include <string>
#include <vector>

#include <s2/s2cap.h>
#include <s2/s2cell.h>
#include <s2/s2cell_union.h>
#include <s2/s2latlng.h>
#include <s2/s2loop.h>
#include <s2/s2polygon.h>
#include <s2/s2polyline.h>
#include <s2/s2region_coverer.h>

using std::unique_ptr;
using std::vector;

struct sphere_shape {
  vector<S2Point> points;
  vector<unique_ptr<S2Polyline>> lines;
  vector<unique_ptr<S2Polygon>> polygons;
  unique_ptr<S2Cap> cap;
  bool winding = false; // its polygon may cover more than half of the sphere
};

struct sphere_seen {
  S2CellUnion cells;
  std::set<S2CellId> around;
};

namespace {

constexpr int FINEST_LEVEL = 23;   // the smallest cells for lines and areas, about a metre wide
constexpr int CELLS_OF_SHAPE = 20; // the cells that cover an indexed shape or a query's region

S2Point point_of(struct lnglat p) {
  return S2LatLng::FromDegrees(p.lat, p.lng).Normalized().ToPoint();
}

S2Cell cell_of(const S2Point &p) {
  return S2Cell(S2CellId(p));
}

// Converts the points, and drops consecutive duplicates.
vector<S2Point> points_of(const struct lnglat *points, size_t n) {
  vector<S2Point> out;
  for (size_t i = 0; i < n; i++) {
    S2Point p = point_of(points[i]);
    if (out.empty() || out.back() != p) out.push_back(p);
  }
  return out;
}

void tell(const S2Error &error, char *why, size_t room) {
  if (room) (void)snprintf(why, room, "%s", error.text().c_str());
}

double distance_to(const S2Polyline &line, const S2Point &from) {
  int next;
  return S1Angle(from, line.Project(from, &next)).radians();
}

double distance_to(const S2Polygon &polygon, const S2Point &from) {
  return S1Angle(from, polygon.Project(from)).radians();
}

double distance_from(const struct sphere_shape &s, const S2Point &from) {
  double least = INFINITY;
  for (const S2Point &p : s.points) least = std::min(least, S1Angle(from, p).radians());
  for (const auto &line : s.lines) least = std::min(least, distance_to(*line, from));
  for (const auto &polygon : s.polygons) least = std::min(least, distance_to(*polygon, from));
  return least;
}

// --- comparing parts; a point is treated as its smallest cell, so that it intersects any shape on which it lies ---

bool meets(const S2Polygon &polygon, const S2Point &p) {
  return polygon.Contains(p) || polygon.MayIntersect(cell_of(p));
}

bool point_meets(const S2Point &p, const struct sphere_shape &s) {
  S2Cell cell = cell_of(p);
  for (const S2Point &q : s.points) {
    if (cell.id() == S2CellId(q)) return true;
  }
  for (const auto &line : s.lines) {
    if (line->MayIntersect(cell)) return true;
  }
  return std::any_of(s.polygons.begin(), s.polygons.end(), [&](const auto &polygon) { return meets(*polygon, p); });
}

bool line_meets(const S2Polyline &line, const struct sphere_shape &s) {
  for (const S2Point &p : s.points) {
    if (line.MayIntersect(cell_of(p))) return true;
  }
  for (const auto &other : s.lines) {
    if (line.Intersects(*other)) return true;
  }
  return std::any_of(s.polygons.begin(), s.polygons.end(),
                     [&](const auto &polygon) { return polygon->Intersects(line); });
}

// Returns true if the line shares a vertex with the polygon. For a polygon with a winding order, that also counts as an
// intersection.
bool touches(const S2Polygon &polygon, const S2Polyline &line) {
  const S2Loop &loop = *polygon.loop(0);
  for (int i = 0; i < loop.num_vertices(); i++) {
    for (int k = 0; k < line.num_vertices(); k++) {
      if (loop.vertex(i) == line.vertex(k)) return true;
    }
  }
  return false;
}

bool polygon_meets(const S2Polygon &polygon, bool winding, const struct sphere_shape &s) {
  for (const S2Point &p : s.points) {
    if (meets(polygon, p)) return true;
  }
  for (const auto &line : s.lines) {
    if (polygon.Intersects(*line) || (winding && touches(polygon, *line))) return true;
  }
  return std::any_of(s.polygons.begin(), s.polygons.end(),
                     [&](const auto &other) { return polygon.Intersects(*other); });
}

// Tests the first vertex separately, because S2 considers a line whose ends nearly coincide to be within every polygon.
bool has_line(const S2Polygon &polygon, const unique_ptr<S2Polyline> &line) {
  return meets(polygon, line->vertex(0)) && polygon.Contains(*line);
}

// A shape lies within the cap if its distance from the cap's antipode is at least the radius of the cap's complement.
bool within_cap(const S2Cap &cap, double distance_from_antipode) {
  return cap.is_full() || distance_from_antipode >= cap.Complement().GetRadius().radians();
}

bool cap_contains(const S2Cap &cap, const struct sphere_shape &s) {
  S2Point antipode = -cap.center();
  for (const S2Point &p : s.points) {
    if (!cap.MayIntersect(cell_of(p))) return false;
  }
  for (const auto &line : s.lines) {
    if (!within_cap(cap, distance_to(*line, antipode))) return false;
  }
  return std::all_of(s.polygons.begin(), s.polygons.end(),
                     [&](const auto &polygon) { return within_cap(cap, distance_to(*polygon, antipode)); });
}

template <typename Part, typename Within>
bool all_within_one(const vector<Part> &parts, const struct sphere_shape &outer, Within within) {
  return std::all_of(parts.begin(), parts.end(), [&](const Part &part) {
    return std::any_of(outer.polygons.begin(), outer.polygons.end(),
                       [&](const auto &polygon) { return within(*polygon, part); });
  });
}

// --- cells ---

vector<S2CellId> covering(const S2Region &region) {
  S2RegionCoverer coverer;
  coverer.mutable_options()->set_max_cells(CELLS_OF_SHAPE);
  coverer.mutable_options()->set_max_level(FINEST_LEVEL);
  vector<S2CellId> out;
  coverer.GetCovering(region, &out);
  return out;
}

vector<S2CellId> cells_of(const struct sphere_shape &s) {
  vector<S2CellId> out;
  auto add = [&](const S2Region &region) {
    vector<S2CellId> some = covering(region);
    out.insert(out.end(), some.begin(), some.end());
  };
  for (const S2Point &p : s.points) out.emplace_back(p);
  for (const auto &line : s.lines) add(*line);
  for (const auto &polygon : s.polygons) add(*polygon);
  if (s.cap) add(*s.cap);
  return out;
}

int64_t key_of(S2CellId id) {
  return static_cast<int64_t>(id.id());
}

template <typename T> T *copy_out(const vector<T> &from) {
  T *out = static_cast<T *>(malloc((from.size() + 1) * sizeof(T)));
  if (!out) throw std::bad_alloc();
  std::copy(from.begin(), from.end(), out);
  return out;
}

bool by_low(const struct cell_range &a, const struct cell_range &b) {
  return a.low < b.low;
}

// Merges the ranges that touch or overlap.
vector<struct cell_range> joined(vector<struct cell_range> ranges) {
  std::sort(ranges.begin(), ranges.end(), by_low);
  vector<struct cell_range> out;
  for (const struct cell_range &r : ranges) {
    if (!out.empty() && r.low <= out.back().high)
      out.back().high = std::max(out.back().high, r.high);
    else
      out.push_back(r);
  }
  return out;
}

} // namespace

struct sphere_shape *sphere_shape_new(void) {
  return new sphere_shape;
}

void sphere_shape_free(struct sphere_shape *s) {
  delete s;
}

void sphere_add_point(struct sphere_shape *s, struct lnglat p) {
  s->points.push_back(point_of(p));
}

bool sphere_add_line(struct sphere_shape *s, const struct lnglat *points, size_t n, char *why, size_t room) {
  vector<S2Point> vertices = points_of(points, n);
  S2Error error;
  if (vertices.size() < 2) return false;
  auto line = std::make_unique<S2Polyline>(vertices, S2Debug::DISABLE);
  if (line->FindValidationError(&error)) {
    tell(error, why, room);
    return false;
  }
  s->lines.push_back(std::move(line));
  return true;
}

enum sphere_fault sphere_add_polygon(struct sphere_shape *s, const struct sphere_ring *rings, size_t n, bool winding,
                                     char *why, size_t room) {
  vector<unique_ptr<S2Loop>> loops;
  S2Error error;
  for (size_t i = 0; i < n; i++) {
    vector<S2Point> vertices = points_of(rings[i].points, rings[i].n);
    if (vertices.size() > 1 && vertices.front() == vertices.back()) vertices.pop_back();
    if (vertices.size() < 3) return SPHERE_FEW_POINTS;
    auto loop = std::make_unique<S2Loop>(vertices, S2Debug::DISABLE);
    if (loop->FindValidationError(&error)) {
      tell(error, why, room);
      return SPHERE_LOOP;
    }
    if (!winding) loop->Normalize();
    if (i > 0 && !loops.front()->Contains(*loop)) return SPHERE_HOLES;
    loops.push_back(std::move(loop));
  }
  auto polygon = std::make_unique<S2Polygon>();
  polygon->set_s2debug_override(S2Debug::DISABLE);
  if (winding)
    polygon->Init(std::move(loops.front()));
  else
    polygon->InitNested(std::move(loops));
  // One valid loop is a valid polygon, and checking it again would build a second index of its edges.
  if (n > 1 && polygon->FindValidationError(&error)) {
    tell(error, why, room);
    return SPHERE_POLYGON;
  }
  s->polygons.push_back(std::move(polygon));
  s->winding = s->winding || winding;
  return SPHERE_FINE;
}

void sphere_set_cap(struct sphere_shape *s, struct lnglat center, double radius) {
  s->cap = std::make_unique<S2Cap>(point_of(center), S1Angle::Radians(radius));
}

bool sphere_contains(const struct sphere_shape *outer, const struct sphere_shape *inner) {
  if (outer->cap) return cap_contains(*outer->cap, *inner);
  return all_within_one(inner->points, *outer, meets) && all_within_one(inner->lines, *outer, has_line) &&
         all_within_one(inner->polygons, *outer, [](const S2Polygon &p, const auto &in) { return p.Contains(*in); });
}

bool sphere_intersects(const struct sphere_shape *a, const struct sphere_shape *b) {
  if (a->cap) return distance_from(*b, a->cap->center()) <= a->cap->GetRadius().radians();
  for (const S2Point &p : a->points) {
    if (point_meets(p, *b)) return true;
  }
  for (const auto &line : a->lines) {
    if (line_meets(*line, *b)) return true;
  }
  return std::any_of(a->polygons.begin(), a->polygons.end(),
                     [&](const auto &polygon) { return polygon_meets(*polygon, a->winding, *b); });
}

double sphere_distance(const struct sphere_shape *s, struct lnglat from) {
  return distance_from(*s, point_of(from));
}

void cell_list_free(struct cell_list *l) {
  free(l->keys);
  *l = (struct cell_list){nullptr, 0};
}

void sphere_index_cells(const struct sphere_shape *s, struct cell_list *out) {
  vector<int64_t> keys;
  for (S2CellId id : cells_of(*s)) keys.push_back(key_of(id));
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  out->keys = copy_out(keys);
  out->n = keys.size();
}

void sphere_rough_cells(const struct lnglat *points, size_t n, struct cell_list *out) {
  // A circle that covers less than half of the sphere also contains the lines between its points.
  constexpr double WIDEST = 80 * M_PI / 180;
  S2Point sum(0, 0, 0);
  for (size_t i = 0; i < n; i++) sum += point_of(points[i]);
  double radius = n && sum.Norm() > 1e-9 ? 0 : M_PI;
  S2Point center = radius == 0 ? S2Point(sum.Normalize()) : S2Point(1, 0, 0);
  for (size_t i = 0; i < n && radius < M_PI; i++)
    radius = std::max(radius, S1Angle(center, point_of(points[i])).radians() + 1e-9);
  struct sphere_shape around;
  around.cap = std::make_unique<S2Cap>(center, S1Angle::Radians(radius > WIDEST ? M_PI : radius));
  sphere_index_cells(&around, out);
}

const char *sphere_version(void) {
  static const std::string version = [] {
    uint64_t hash = 1;
    for (double size : {0.00003, 0.002, 0.1, 3.0, 40.0}) {
      const struct lnglat corners[] = {{11, 7}, {11 + size, 7}, {11 + 2 * size, 7 + size}, {11 - size, 7 + size / 2}};
      const struct sphere_ring ring = {corners, std::size(corners)};
      struct sphere_shape shape;
      sphere_add_point(&shape, corners[2]);
      sphere_add_line(&shape, corners, ring.n, nullptr, 0);
      sphere_add_polygon(&shape, &ring, 1, false, nullptr, 0);
      sphere_set_cap(&shape, corners[0], size / 100);
      for (S2CellId id : cells_of(shape)) hash = (hash ^ id.id() ^ hash >> 29) * UINT64_C(0x100000001B3);
    }
    return "S2 " + std::to_string(hash);
  }();
  return version.c_str();
}

struct sphere_seen *sphere_seen_new(void) {
  return new sphere_seen;
}

void sphere_seen_free(struct sphere_seen *s) {
  delete s;
}

size_t sphere_ranges(const struct sphere_shape *s, struct sphere_seen *skip, struct cell_range **out) {
  struct sphere_seen nothing;
  struct sphere_seen *seen = skip ? skip : &nothing;
  S2CellUnion cells(cells_of(*s));
  S2CellUnion fresh = cells.Difference(seen->cells);
  vector<struct cell_range> ranges;
  // Half of the cell ids are negative as keys. No cell spans both halves, so each cell is still a single range.
  for (S2CellId id : fresh) {
    ranges.push_back({key_of(id.range_min()), key_of(id.range_max())});
    for (int level = id.level() - 1; level >= 0; level--) {
      S2CellId around = id.parent(level);
      if (seen->around.insert(around).second) ranges.push_back({key_of(around), key_of(around)});
    }
  }
  if (skip) seen->cells = seen->cells.Union(cells);
  ranges = joined(std::move(ranges));
  *out = copy_out(ranges);
  return ranges.size();
}
