// The state is a list of weighted points. If there are too many, neighbouring points are merged. Fewer are merged near
// the ends, because quantiles such as 0.999 need more precision there.
#include "common/query/pipeline/accumulators/quantiles.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/memory.h"
#include "common/bson/doc_array.h"
#include "common/query/values.h"

enum { MAX_POINTS = 8192, FINENESS = 200 };

struct point {
  double x, weight;
};

struct quantiles {
  struct point *points;
  size_t n, cap;
  size_t sorted; // the number of leading points that are sorted
  double total;
  unsigned selections; // the quantiles that were found without sorting
};

static void free_quantiles(void *arg) {
  struct quantiles *q = arg;
  free(q->points);
}

struct quantiles *quantiles_new(struct arena *a) {
  struct quantiles *q = arena_zalloc(a, sizeof *q);
  arena_on_free(a, free_quantiles, q);
  return q;
}

static int by_number(const void *a, const void *b) {
  const struct point *x = a, *y = b;
  return (x->x > y->x) - (x->x < y->x);
}

// Sorts the points. A few new points are inserted one by one, because a growing window asks for a result after each
// number.
static void sort_points(struct quantiles *q) {
  enum { FEW = 16 };
  if (q->n - q->sorted > FEW) {
    qsort(q->points, q->n, sizeof *q->points, by_number);
    q->sorted = q->n;
  }
  for (; q->sorted < q->n; q->sorted++) {
    struct point new = q->points[q->sorted];
    size_t low = 0, high = q->sorted;
    while (low < high) {
      size_t middle = (low + high) / 2;
      if (q->points[middle].x <= new.x)
        low = middle + 1;
      else
        high = middle;
    }
    memmove(&q->points[low + 1], &q->points[low], (q->sorted - low) * sizeof *q->points);
    q->points[low] = new;
  }
}

static void join_neighbours(struct quantiles *q) {
  size_t n = 0;
  double before = 0;
  sort_points(q);
  for (size_t i = 1; i < q->n; i++) {
    struct point *last = &q->points[n];
    const struct point *next = &q->points[i];
    double weight = last->weight + next->weight, middle = (before + weight / 2) / q->total;
    bool alike = last->x == next->x || (isfinite(last->x) && isfinite(next->x));
    if (alike && weight <= 4 * q->total * middle * (1 - middle) / FINENESS) {
      if (last->x != next->x) last->x += (next->x - last->x) * next->weight / weight;
      last->weight = weight;
    } else {
      before += last->weight;
      q->points[++n] = *next;
    }
  }
  q->n = q->sorted = n + 1;
}

static void add_point(struct quantiles *q, struct point p) {
  if (q->n == MAX_POINTS) join_neighbours(q);
  ARRAY_PUSH(q->points, q->n, q->cap, p);
  q->total += p.weight;
}

void quantiles_add(struct quantiles *q, double x) {
  if (!isnan(x)) add_point(q, (struct point){x, 1});
}

bool quantiles_any(const struct quantiles *q) {
  return q->n > 0;
}

// Finds the number with this rank by quickselect, in linear time. Returns false if the caller must sort instead.
static bool select_rank(const struct quantiles *q, size_t rank, double *out) {
  enum { MAX_ROUNDS = 40 }; // bounds the work if the pivots are bad
  size_t n = q->n;
  double *memory = memory_resize(NULL, 2 * n * sizeof *memory), *numbers = memory, *spare = memory + n;
  bool found = false;
  for (size_t i = 0; i < n; i++) numbers[i] = q->points[i].x;
  for (int round = 0; n && !found && round < MAX_ROUNDS; round++) {
    double pivot = *out = numbers[n / 2], *lower = numbers, *higher = spare;
    size_t below = 0, above = 0;
    for (size_t i = 0; i < n; i++) { // has no branch, because the processor could not predict it
      double x = lower[below] = higher[above] = numbers[i];
      below += x < pivot;
      above += x > pivot;
    }
    found = rank >= below && rank < n - above;
    if (rank < below) {
      n = below;
    } else if (!found) {
      rank -= n - above;
      n = above;
      numbers = higher;
      spare = lower;
    }
  }
  memory_free(memory);
  return found && *out != 0; // only the sort decides between 0 and -0
}

double quantiles_rank(double count, double p) {
  return fmin(fmax(ceil(count * p) - 1, 0), count - 1);
}

double quantiles_at(struct quantiles *q, double p) {
  enum { MAX_SELECTIONS = 8 }; // one sort is cheaper than more of them
  double rank = quantiles_rank(q->total, p), before = 0, selected = 0;
  bool is_exact = q->total == (double)q->n;
  if (is_exact && !q->sorted && q->selections++ < MAX_SELECTIONS && select_rank(q, (size_t)rank, &selected))
    return selected;
  size_t i = 0;
  sort_points(q);
  if (is_exact) return q->points[(size_t)rank].x;
  for (; i + 1 < q->n && before + q->points[i].weight <= rank; i++) before += q->points[i].weight;
  const struct point *at = &q->points[i];
  // A point lies at the middle rank of the numbers that it stands for. Interpolate linearly between two points.
  double off = rank - (before + (at->weight - 1) / 2);
  if (at->weight <= 1 || off == 0 || (off < 0 ? i == 0 : i + 1 == q->n)) return at->x;
  const struct point *beside = off < 0 ? at - 1 : at + 1;
  return isfinite(beside->x) ? at->x + (beside->x - at->x) * fabs(off) * 2 / (at->weight + beside->weight) : at->x;
}

size_t quantiles_bytes(const struct quantiles *q) {
  return q->cap * sizeof *q->points;
}

void quantiles_save(const struct quantiles *q, bson_t *array) {
  struct bson_array numbers = {.bson = array};
  for (size_t i = 0; i < 2 * q->n; i++)
    bson_array_add_value(&numbers, value_real(i % 2 ? q->points[i / 2].weight : q->points[i / 2].x));
}

bool quantiles_merge(struct quantiles *q, const bson_value_t *array) {
  if (!value_is_array(array)) return false;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it);) {
    struct point p = {.x = value_double(bson_iter_value(&it))};
    if (!bson_iter_next(&it)) return false;
    p.weight = value_double(bson_iter_value(&it));
    if (!(p.weight > 0)) return false;
    add_point(q, p);
  }
  return true;
}
