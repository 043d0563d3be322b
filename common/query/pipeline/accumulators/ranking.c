// The values that come first or last by a key: a heap with the one on top that goes next.
#include "common/query/pipeline/accumulators/ranking.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/heap.h"
#include "common/bson/doc_array.h"
#include "common/query/values.h"

struct ranked {
  uint8_t *bytes; // the key, then a document {"": value}
  size_t key_len, len;
  uint64_t arrival;
};

struct ranking {
  size_t limit;
  enum ranking_end end;
  struct ranked *heap;
  size_t n, cap, bytes;
  uint64_t arrivals;
};

static void free_ranking(void *arg) {
  struct ranking *r = arg;
  for (size_t i = 0; i < r->n; i++) free(r->heap[i].bytes);
  free(r->heap);
}

struct ranking *ranking_new(struct arena *a, size_t n, enum ranking_end end) {
  struct ranking *r = arena_zalloc(a, sizeof *r);
  r->limit = n;
  r->end = end;
  arena_on_free(a, free_ranking, r);
  return r;
}

static int by_key(const void *a, const void *b) {
  const struct ranked *x = a, *y = b;
  int order = key_compare((struct key){x->bytes, x->key_len}, (struct key){y->bytes, y->key_len});
  return order ? order : (x->arrival > y->arrival) - (x->arrival < y->arrival);
}

// Whether x has to go before y when there are too many. Of equal keys the one that came last goes.
static inline bool goes_first(const void *a, const void *b, const void *ranking) {
  const struct ranked *x = a, *y = b;
  const struct ranking *r = ranking;
  if (r->end == KEEP_LATEST) return x->arrival < y->arrival;
  int order = key_compare((struct key){x->bytes, x->key_len}, (struct key){y->bytes, y->key_len});
  if (order == 0) return x->arrival > y->arrival;
  return r->end == KEEP_FIRST ? order > 0 : order < 0;
}

HEAP_INLINE struct heap_type heap_type_of(const struct ranking *r) {
  return (struct heap_type){.size = sizeof(struct ranked), .precedes = goes_first, .context = r};
}

void ranking_add(struct ranking *r, struct key key, const bson_value_t *v) {
  struct ranked new = {.bytes = (uint8_t *)key.data, .key_len = key.len, .arrival = r->arrivals++};
  bool full = r->n == r->limit;
  if (full && !goes_first(&r->heap[0], &new, r)) return;
  bson_t doc = BSON_INITIALIZER;
  doc_append_value(&doc, "", v);
  new.len = key.len + doc.len;
  new.bytes = object_new(new.len);
  if (key.len) memcpy(new.bytes, key.data, key.len);
  memcpy(new.bytes + key.len, bson_get_data(&doc), doc.len);
  bson_destroy(&doc);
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

size_t ranking_bytes(const struct ranking *r) {
  return r->bytes + r->cap * sizeof *r->heap;
}

static bool value_of(const struct ranked *x, bson_iter_t *it) {
  return bson_iter_init_from_data(it, x->bytes + x->key_len, x->len - x->key_len) && bson_iter_next(it);
}

// In order; it is a heap again afterwards, as values may follow (a window gives its result after each).
static void sort_heap(struct ranking *r, struct budget *b) {
  (void)budget_sort(b, r->heap, r->n, sizeof *r->heap, by_key, NULL);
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
  for (size_t i = 0; i < r->n && budget_check(b, NULL); i++) {
    bson_iter_t it;
    const char *key = bson_array_next_key(&list);
    if (value_of(&r->heap[i], &it)) doc_append_iter(array, key, &it);
  }
  make_heap(r, b);
}

void ranking_save(struct ranking *r, struct budget *b, bson_t *array) {
  struct bson_array list = {.bson = array};
  sort_heap(r, b);
  for (size_t i = 0; i < r->n && budget_check(b, NULL); i++) {
    bson_iter_t it;
    bson_t pair;
    bson_array_begin_doc(&list, &pair);
    bson_append_binary(&pair, "k", -1, BSON_SUBTYPE_BINARY, r->heap[i].bytes, (uint32_t)r->heap[i].key_len);
    if (value_of(&r->heap[i], &it)) doc_append_iter(&pair, "v", &it);
    bson_array_end_doc(&list, &pair);
  }
  make_heap(r, b);
}

bool ranking_merge(struct ranking *r, struct budget *b, const bson_value_t *array) {
  bson_iter_t it;
  if (!value_is_array(array)) return false;
  for (value_iter(array, &it); bson_iter_next(&it) && budget_check(b, NULL);) {
    bson_t pair;
    bson_value_t key, v;
    iter_doc(&pair, &it);
    if (!doc_value(&pair, "k", &key) || key.value_type != BSON_TYPE_BINARY || !doc_value(&pair, "v", &v)) return false;
    ranking_add(r, (struct key){key.value.v_binary.data, key.value.v_binary.data_len}, &v);
  }
  return true;
}
