// A ranking is a heap whose top is the next value to be evicted.
#include "common/query/pipeline/accumulators/ranking.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/heap.h"
#include "common/bson/array_walk.h"
#include "common/bson/compare.h"
#include "common/bson/doc_array.h"
#include "common/bson/writer.h"
#include "common/query/values.h"

struct ranked {
  uint8_t *bytes; // the key, then a document {"": value}
  size_t key_len, len;
  uint64_t arrival;
};

struct ranking {
  size_t limit;
  enum ranking_end end;
  const struct collation *collation;
  struct ranked *heap;
  size_t n, cap, bytes;
  uint64_t arrivals;
};

static void free_ranking(void *arg) {
  struct ranking *r = arg;
  for (size_t i = 0; i < r->n; i++) free(r->heap[i].bytes);
  free(r->heap);
}

struct ranking *ranking_new(struct arena *a, size_t n, enum ranking_end end, const struct collation *c) {
  struct ranking *r = arena_zalloc(a, sizeof *r);
  r->limit = n;
  r->end = end;
  r->collation = c;
  arena_on_free(a, free_ranking, r);
  return r;
}

static bson_value_t value_of(const struct ranked *x) {
  struct elements at = elements_in(x->bytes + x->key_len, x->len - x->key_len);
  bson_value_t v;
  return array_walk_next(&at, &v) ? v : value_missing();
}

static bool ranks_values(const struct ranking *r) {
  return r->end == KEEP_LEAST || r->end == KEEP_GREATEST;
}

static int compare_values(const struct ranking *r, bson_value_t x, bson_value_t y) {
  return r->end == KEEP_LEAST ? value_compare_by(r->collation, &x, &y) : value_compare_by(r->collation, &y, &x);
}

static int compare_ranks(const struct ranking *r, const struct ranked *x, const struct ranked *y) {
  if (ranks_values(r)) return compare_values(r, value_of(x), value_of(y));
  return key_compare((struct key){x->bytes, x->key_len}, (struct key){y->bytes, y->key_len});
}

static int by_rank(const void *a, const void *b, void *ranking) {
  const struct ranked *x = a, *y = b;
  int order = compare_ranks(ranking, x, y);
  return order ? order : (x->arrival > y->arrival) - (x->arrival < y->arrival);
}

// Returns true if x must be evicted before y. If their keys are equal, the later one is evicted first.
static inline bool goes_first(const void *a, const void *b, const void *ranking) {
  const struct ranked *x = a, *y = b;
  const struct ranking *r = ranking;
  if (r->end == KEEP_LATEST) return x->arrival < y->arrival;
  int order = compare_ranks(ranking, x, y);
  if (order == 0) return x->arrival > y->arrival;
  return r->end == KEEP_LAST ? order < 0 : order > 0;
}

HEAP_INLINE struct heap_type heap_type_of(const struct ranking *r) {
  return (struct heap_type){.size = sizeof(struct ranked), .precedes = goes_first, .context = r};
}

void ranking_add(struct ranking *r, struct key key, const bson_value_t *v) {
  struct ranked new = {.bytes = (uint8_t *)key.data, .key_len = key.len, .arrival = r->arrivals++};
  bool full = r->n == r->limit;
  if (full && !(ranks_values(r) ? compare_values(r, *v, value_of(r->heap)) < 0 : goes_first(r->heap, &new, r))) return;
  struct buf doc __attribute__((cleanup(buf_cleanup))) = {0};
  size_t start = writer_begin(&doc);
  writer_value(&doc, "", v);
  writer_end(&doc, start);
  new.len = key.len + doc.len;
  new.bytes = object_new(new.len);
  if (key.len) memcpy(new.bytes, key.data, key.len);
  memcpy(new.bytes + key.len, doc.data, doc.len);
  r->bytes += new.len;
  if (full) {
    r->bytes -= r->heap[0].len;
    free(r->heap[0].bytes);
    heap_sift_down(heap_type_of(r), r->heap, r->n, 0, &new);
    return;
  }
  r->heap = array_grow(r->heap, &r->cap, r->n + 1, sizeof *r->heap);
  heap_push(heap_type_of(r), r->heap, &r->n, &new);
}

size_t ranking_limit(const struct ranking *r) {
  return r->limit;
}

size_t ranking_bytes(const struct ranking *r) {
  return r->bytes + r->cap * sizeof *r->heap;
}

// Sorts the values. The caller must restore the heap with make_heap(), because more values may follow. A window asks
// for a result after each value.
static void sort_heap(struct ranking *r, struct budget *b) {
  (void)budget_sort_by(b, r->heap, r->n, sizeof *r->heap, by_rank, r, NULL);
}

static void make_heap(struct ranking *r, struct budget *b) {
  for (size_t i = r->n / 2; i-- > 0 && budget_check(b, NULL);) {
    struct ranked moved = r->heap[i];
    heap_sift_down(heap_type_of(r), r->heap, r->n, i, &moved);
  }
}

void ranking_values(struct ranking *r, struct budget *b, bson_t *array) {
  struct bson_array list = {.bson = array};
  sort_heap(r, b);
  for (size_t i = 0; i < r->n && budget_check(b, NULL); i++) bson_array_add_value(&list, value_of(&r->heap[i]));
  make_heap(r, b);
}

void ranking_save(struct ranking *r, struct budget *b, bson_t *array) {
  struct bson_array list = {.bson = array};
  sort_heap(r, b);
  for (size_t i = 0; i < r->n && budget_check(b, NULL); i++) {
    struct key key = {r->heap[i].bytes, r->heap[i].key_len};
    bson_value_t v = value_of(&r->heap[i]);
    bson_t *pair = BSON_ARRAY_BEGIN_DOC(&list);
    bson_append_binary(pair, "k", -1, BSON_SUBTYPE_BINARY, key.data, (uint32_t)key.len);
    doc_append_value(pair, "v", &v);
    bson_array_end_doc(&list, pair);
  }
  make_heap(r, b);
}

bool ranking_merge(struct ranking *r, struct budget *b, const bson_value_t *array) {
  if (!value_is_array(array)) return false;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it) && budget_check(b, NULL);) {
    bson_value_t key, v;
    const bson_t *pair = ITER_DOC(&it);
    if (!doc_value(pair, "k", &key) || key.value_type != BSON_TYPE_BINARY || !doc_value(pair, "v", &v)) return false;
    ranking_add(r, (struct key){key.value.v_binary.data, key.value.v_binary.data_len}, &v);
  }
  return true;
}
