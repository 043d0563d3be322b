// See near_rows.h.
#include "common/node/plans/near_rows.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/heap.h"
#include "common/base/id_set.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/query/match/bounds_geo.h"

// MOST_BYTES limits the buffered documents. After a ring with ENOUGH rows, the radius grows at its slowest rate.
enum { MOST_BYTES = 100 * 1024 * 1024, ENOUGH = 50 };

struct waiting {
  double distance;
  uint64_t at; // the order of arrival, which breaks ties in distance
  uint8_t *doc;
  size_t len;
};

struct near_rows {
  struct arena *arena, *scratch;
  const struct plan *plan;
  const struct near *near;
  double done, ring; // the distance up to which all rows have been read, and the outer radius of the current ring
  size_t met;        // the number of rows in the current ring
  struct sphere_seen *seen;
  struct id_set rids;
  struct waiting *heap; // the nearest first
  size_t n, cap, bytes;
  uint64_t arrived;
  uint8_t *given;
  bson_t current;
};

static void free_rows(void *arg) {
  struct near_rows *n = arg;
  for (size_t i = 0; i < n->n; i++) free(n->heap[i].doc);
  free(n->heap);
  free(n->given);
  id_set_free(&n->rids);
  sphere_seen_free(n->seen);
}

struct near_rows *near_rows_new(struct arena *a, const struct plan *p) {
  struct near_rows *n = arena_zalloc(a, sizeof *n);
  *n = (struct near_rows){.arena = a, .scratch = arena_child(a), .plan = p, .near = p->near, .done = -1};
  n->seen = sphere_seen_new();
  arena_on_free(a, free_rows, n);
  return n;
}

static double first_ring(const struct near *n) {
  double least = n->flat ? 1e-3 : n->radians ? 1e-5 : 64; // metres
  return fmax(least, n->min);
}

static double next_ring(const struct near_rows *n) {
  if (!n->plan->bounds.n_constrained) return INFINITY; // every ring would read the whole index
  if (n->done < 0) return first_ring(n->near);
  double wider = n->done * (n->met >= ENOUGH ? 1.5 : n->met ? 2 : 8);
  bool all = n->near->flat ? wider > 1000 : near_angle(n->near, wider) >= M_PI;
  return all ? INFINITY : wider;
}

bool near_rows_ring(struct near_rows *n, struct key_range **ranges, size_t *n_ranges) {
  if (n->done >= n->near->max || isinf(n->done)) return false;
  n->ring = fmin(next_ring(n), n->near->max);
  n->met = 0;
  const struct plan *p = n->plan;
  struct index_bounds bounds = p->bounds;
  bounds.fields = arena_memdup(n->arena, p->bounds.fields, p->bounds.n_fields * sizeof *bounds.fields);
  bson_iter_t it;
  struct interval_set set = {0};
  if (bson_iter_init_find(&it, p->index_key, n->near->path))
    (void)bounds_of_near(n->arena, bson_iter_utf8(&it, NULL), n->near, n->ring, n->seen, &set);
  for (size_t i = 0; i < bounds.n_fields; i++) {
    if (strcmp(bounds.fields[i].path, n->near->path) != 0) continue;
    bounds.fields[i].intervals = set.list;
    bounds.fields[i].n = set.n;
  }
  *n_ranges = bounds_ranges(n->arena, &bounds, p->index_key, PLAN_MAX_RANGES, ranges);
  return true;
}

void near_rows_ring_done(struct near_rows *n) {
  n->done = n->ring;
}

static inline bool is_nearer(const void *a, const void *b, const void *unused) {
  const struct waiting *x = a, *y = b;
  return x->distance != y->distance ? x->distance < y->distance : x->at < y->at;
}

static const struct heap_type nearest_first = {.size = sizeof(struct waiting), .precedes = is_nearer};

bool near_rows_add(struct near_rows *n, const bson_t *doc, int64_t rid, struct error *err) {
  if (!id_set_add(&n->rids, rid)) return true;
  struct waiting w = {.at = n->arrived++, .len = doc->len};
  arena_reset(n->scratch);
  if (!near_distance(n->near, n->scratch, doc, &w.distance, NULL) || !near_includes(n->near, w.distance)) return true;
  n->met++;
  n->bytes += doc->len + sizeof w;
  w.doc = n->bytes <= MOST_BYTES ? malloc(doc->len) : NULL;
  if (!w.doc)
    return error_set(err, ERR_QueryExceededMemoryLimitNoDiskUseAllowed,
                     "$near has more than %d bytes of documents that wait for nearer ones", MOST_BYTES);
  memcpy(w.doc, bson_get_data(doc), doc->len);
  n->heap = array_grow(n->heap, &n->cap, n->n + 1, sizeof *n->heap);
  heap_push(nearest_first, n->heap, &n->n, &w);
  return true;
}

const bson_t *near_rows_take(struct near_rows *n) {
  if (!n->n || n->heap[0].distance > n->done) return NULL;
  struct waiting w = n->heap[0];
  heap_remove(nearest_first, n->heap, &n->n, 0);
  n->bytes -= w.len + sizeof w;
  free(n->given);
  n->given = w.doc;
  doc_view(&n->current, w.doc, w.len);
  return &n->current;
}
