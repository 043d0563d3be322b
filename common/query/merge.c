// Merges sorted streams with a heap of their next keys. See merge.h.
#include "common/query/merge.h"

#include "common/base/heap.h"

struct entry {
  struct key key;
  size_t stream;
};

struct merge {
  size_t n;
  struct entry *entries; // a binary heap
};

struct merge *merge_new(struct arena *a, size_t n_streams) {
  struct merge *m = arena_zalloc(a, sizeof *m);
  m->entries = arena_zalloc(a, (n_streams > 0 ? n_streams : 1) * sizeof *m->entries);
  return m;
}

static inline bool is_before(const void *a, const void *b, const void *unused) {
  const struct entry *x = a, *y = b;
  int c = key_compare(x->key, y->key);
  return c != 0 ? c < 0 : x->stream < y->stream;
}

static const struct heap_type lowest_first = {.size = sizeof(struct entry), .precedes = is_before};

void merge_put(struct merge *m, size_t stream, struct key key) {
  heap_push(lowest_first, m->entries, &m->n, &(struct entry){.key = key, .stream = stream});
}

size_t merge_count(const struct merge *m) {
  return m->n;
}

size_t merge_first(const struct merge *m) {
  return m->entries[0].stream;
}

void merge_take(struct merge *m) {
  heap_remove(lowest_first, m->entries, &m->n, 0);
}
