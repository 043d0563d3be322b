// See plane.h.
#include "common/geo/plane.h"

#include <math.h>
#include <string.h>

// Maps a coordinate to an unsigned integer with the same order. The bits of a negative float are inverted.
static uint32_t ordered(double d) {
  float f = (float)d; // rounding is monotonic, so it preserves the order
  uint32_t bits;
  if (f == 0) f = 0; // turns -0 into 0
  memcpy(&bits, &f, sizeof bits);
  return bits & 0x80000000U ? ~bits : bits | 0x80000000U;
}

static uint64_t spread(uint32_t n) {
  uint64_t x = n;
  x = (x | x << 16) & 0x0000ffff0000ffffU;
  x = (x | x << 8) & 0x00ff00ff00ff00ffU;
  x = (x | x << 4) & 0x0f0f0f0f0f0f0f0fU;
  x = (x | x << 2) & 0x3333333333333333U;
  return (x | x << 1) & 0x5555555555555555U;
}

// Converts a key to a signed number with the same order.
static int64_t signed_order(uint64_t key) {
  return (int64_t)(key ^ 0x8000000000000000U);
}

int64_t plane_key(struct lnglat p) {
  return signed_order(spread(ordered(p.lng)) << 1 | spread(ordered(p.lat)));
}

struct square { // a square of the quadtree, which covers all values of the lowest `bits` bits of x and y
  uint32_t x, y;
  int bits;
};

struct rectangle {
  uint32_t x0, y0, x1, y1;
};

static uint32_t free_bits(int bits) {
  return bits == 32 ? UINT32_MAX : (1U << bits) - 1;
}

static bool overlaps(struct square s, const struct rectangle *r) {
  uint32_t more = free_bits(s.bits);
  return s.x <= r->x1 && s.x + more >= r->x0 && s.y <= r->y1 && s.y + more >= r->y0;
}

static bool lies_within(struct square s, const struct rectangle *r) {
  uint32_t more = free_bits(s.bits);
  return s.x >= r->x0 && s.x + more <= r->x1 && s.y >= r->y0 && s.y + more <= r->y1;
}

// The quarters of a square that the rectangle touches, in the order of their keys.
static size_t quarters(struct square s, const struct rectangle *r, struct square out[4]) {
  size_t n = 0;
  int bits = s.bits - 1;
  for (uint32_t i = 0; i < 4; i++) {
    struct square q = {s.x | (i >> 1) << bits, s.y | (i & 1) << bits, bits};
    if (overlaps(q, r)) out[n++] = q;
  }
  return n;
}

// Divides the squares level by level for as long as there is room for their quarters.
static size_t divide(const struct rectangle *r, struct square out[PLANE_MAX_RANGES]) {
  struct square next[PLANE_MAX_RANGES + 4];
  size_t n = 1;
  out[0] = (struct square){0, 0, 32};
  for (bool finer = true; finer;) {
    size_t count = 0;
    finer = false;
    for (size_t i = 0; i < n; i++) {
      bool whole = out[i].bits == 0 || lies_within(out[i], r);
      finer = finer || !whole;
      if (whole)
        next[count++] = out[i];
      else
        count += quarters(out[i], r, next + count);
      if (count > PLANE_MAX_RANGES) return n;
    }
    memcpy(out, next, count * sizeof *out);
    n = count;
  }
  return n;
}

size_t plane_ranges(struct lnglat low, struct lnglat high, struct cell_range out[PLANE_MAX_RANGES]) {
  struct rectangle r = {ordered(low.lng), ordered(low.lat), ordered(high.lng), ordered(high.lat)};
  struct square squares[PLANE_MAX_RANGES];
  size_t n = divide(&r, squares), joined = 0;
  for (size_t i = 0; i < n; i++) {
    uint64_t from = spread(squares[i].x) << 1 | spread(squares[i].y);
    uint64_t more = spread(free_bits(squares[i].bits)) * 3;
    struct cell_range range = {signed_order(from), signed_order(from + more)};
    if (joined && out[joined - 1].high + 1 == range.low)
      out[joined - 1].high = range.high;
    else
      out[joined++] = range;
  }
  return joined;
}

void plane_around(struct lnglat centre, double angle, struct lnglat *low, struct lnglat *high) {
  static const double degree = M_PI / 180, more = 1e-6; // `more` is a margin for rounding errors
  double lat = angle / degree + more;
  *low = (struct lnglat){-INFINITY, centre.lat - lat};
  *high = (struct lnglat){INFINITY, centre.lat + lat};
  if (low->lat <= -90 || high->lat >= 90) return;
  double lng = asin(sin(angle) / cos(centre.lat * degree)) / degree + more;
  if (centre.lng - lng <= -180 || centre.lng + lng >= 180) return;
  low->lng = centre.lng - lng;
  high->lng = centre.lng + lng;
}
