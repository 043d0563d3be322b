// See build_buffer.h.
#include "common/store/tables/build_buffer.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/compute.h"
#include "common/base/heap.h"
#include "common/base/id_set.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/bson/key_order.h"

enum {
  // A member that restarts has to read the buffered documents again, so this fraction of their size counts too.
  DOCUMENT_SHARE = 8,
  BLOCK_ROWS = 4096, // the number of rows that one job merges
  PREFETCH_ROWS = 8,
};

struct row {
  uint64_t prefix; // the first bytes of the key, which decide most comparisons
  struct key key;
  int64_t rid;
};

// A run is a sequence of this header and the key, without alignment.
struct packed {
  int64_t rid;
  uint32_t len;
} __attribute__((packed));

struct run {
  struct row first;   // the lowest row that has not been taken
  const uint8_t *end; // of the run's bytes
};

struct run_heap {
  struct run *runs; // has the run with the lowest row first
  size_t n, cap;
};

struct block {
  size_t n;
  struct row rows[BLOCK_ROWS];
};

// The caller takes rows from one block while a job fills the other one. The job owns the heap until it has finished.
struct merge {
  struct compute_job job;
  struct block *current, *next;
  size_t taken; // from `current`
  struct block blocks[2];
};

struct build_buffer {
  struct arena *arena;    // holds the bytes of the runs
  struct build_run added; // the rows that were added since the last run
  struct run_heap heap;
  struct merge *merge; // NULL before build_buffer_merge_ahead()
  size_t rows, bytes;
  struct id_set omitted;
};

static size_t bytes_of_all;

struct build_buffer *build_buffer_new(void) {
  struct build_buffer *b = object_new(sizeof *b);
  b->arena = arena_new();
  return b;
}

void build_buffer_free(struct build_buffer *b) {
  if (!b) return;
  if (b->merge) compute_cancel(&b->merge->job);
  bytes_of_all -= b->bytes;
  arena_free(b->arena);
  id_set_free(&b->omitted);
  build_run_free(&b->added);
  free(b->heap.runs);
  free(b->merge);
  free(b);
}

size_t build_buffer_rows(const struct build_buffer *b) {
  return b->rows;
}

bool build_buffer_is_large(const struct build_buffer *b) {
  size_t large = memory_for_buffer((size_t)tunables.build_buffer_bytes);
  return b->bytes >= large || bytes_of_all / 2 >= large;
}

bool build_buffer_is_full(const struct build_buffer *b) {
  size_t full = memory_for_buffer((size_t)tunables.build_buffer_bytes) / 2 * 3;
  return (b && b->bytes >= full) || bytes_of_all / 2 >= full;
}

void build_buffer_omit(struct build_buffer *b, int64_t rid) {
  (void)id_set_add(&b->omitted, rid);
}

// --- rows ---

static struct row unpack(const uint8_t *at) {
  struct packed header;
  memcpy(&header, at, sizeof header);
  struct key key = {at + sizeof header, header.len};
  return (struct row){key_prefix(key), key, header.rid};
}

// --- runs ---

void build_run_add(struct build_run *r, const struct index_keys *keys, int64_t rid, size_t doc_bytes) {
  r->keys = array_grow(r->keys, &r->cap_keys, r->rows + keys->n, sizeof *r->keys);
  r->rids = array_grow(r->rids, &r->cap_rids, r->rows + keys->n, sizeof *r->rids);
  for (size_t i = 0; i < keys->n; i++) {
    r->keys[r->rows] = keys->keys[i];
    r->rids[r->rows++] = rid;
    r->key_bytes += keys->keys[i].len;
  }
  r->doc_bytes += doc_bytes;
}

static size_t packed_bytes(const struct build_run *r) {
  return r->rows * sizeof(struct packed) + r->key_bytes;
}

static size_t counted_bytes(const struct build_run *r) {
  return packed_bytes(r) + r->doc_bytes / DOCUMENT_SHARE;
}

// Writes the rows in ascending order to `to`, which has packed_bytes(), and returns `to`.
static uint8_t *pack_sorted(const struct build_run *r, uint8_t *to) {
  struct ordered_key *order = keys_order(r->keys, r->rows);
  uint8_t *at = to;
  for (size_t i = 0; i < r->rows; i++) {
    struct key key = r->keys[order[i].position];
    struct packed header = {r->rids[order[i].position], (uint32_t)key.len};
    at = mempcpy(mempcpy(at, &header, sizeof header), key.data, key.len);
  }
  memory_free(order);
  return to;
}

void build_run_sort(struct build_run *r) {
  r->sorted = pack_sorted(r, memory_resize(NULL, packed_bytes(r)));
}

void build_run_free(struct build_run *r) {
  free(r->keys);
  free(r->rids);
  memory_free(r->sorted);
}

// --- the heap of runs ---

static inline bool is_before(const void *a, const void *b, const void *unused) {
  const struct row *x = &((const struct run *)a)->first, *y = &((const struct run *)b)->first;
  if (x->prefix != y->prefix) return x->prefix < y->prefix;
  int order = key_compare(x->key, y->key);
  return order ? order < 0 : x->rid < y->rid;
}

static const struct heap_type lowest_first = {.size = sizeof(struct run), .precedes = is_before};

static void push_run(struct run_heap *h, struct run run) {
  h->runs = array_grow(h->runs, &h->cap, h->n + 1, sizeof *h->runs);
  heap_push(lowest_first, h->runs, &h->n, &run);
}

static struct row pop_row(struct run_heap *h) {
  struct run run = h->runs[0];
  const uint8_t *next = run.first.key.data + run.first.key.len;
  struct run rest = next < run.end ? (struct run){unpack(next), run.end} : h->runs[--h->n];
  heap_sift_down(lowest_first, h->runs, h->n, 0, &rest);
  return run.first;
}

// --- adding ---

static void count_added(struct build_buffer *b, size_t rows, size_t bytes) {
  b->rows += rows;
  b->bytes += bytes;
  bytes_of_all += bytes;
}

static void add_packed(struct build_buffer *b, const uint8_t *rows, size_t bytes) {
  if (b->merge) compute_finish(&b->merge->job);
  push_run(&b->heap, (struct run){unpack(rows), rows + bytes});
}

void build_buffer_add(struct build_buffer *b, const struct index_keys *keys, int64_t rid, size_t doc_bytes) {
  size_t before = counted_bytes(&b->added);
  build_run_add(&b->added, keys, rid, doc_bytes);
  count_added(b, keys->n, counted_bytes(&b->added) - before);
}

void build_buffer_end_run(struct build_buffer *b) {
  struct build_run *r = &b->added;
  size_t bytes = packed_bytes(r);
  if (r->rows) add_packed(b, pack_sorted(r, arena_alloc(b->arena, bytes)), bytes);
  r->rows = r->key_bytes = r->doc_bytes = 0;
}

// The copy keeps the buffer out of the heap of the compute threads, from which glibc returns less memory to the system.
void build_buffer_add_run(struct build_buffer *b, const struct build_run *r) {
  size_t bytes = packed_bytes(r);
  count_added(b, r->rows, counted_bytes(r));
  if (r->rows) add_packed(b, arena_memdup(b->arena, r->sorted, bytes), bytes);
}

// --- taking ---

static void fill_next_block(void *arg) {
  struct build_buffer *b = arg;
  struct run_heap heap = b->heap; // a copy, because the event loop writes to the same cache line for each row
  struct block *block = b->merge->next;
  size_t n = 0;
  while (n < BLOCK_ROWS && heap.n) block->rows[n++] = pop_row(&heap);
  block->n = n;
  b->heap.n = heap.n;
}

void build_buffer_merge_ahead(struct build_buffer *b) {
  if (b->merge || b->rows <= BLOCK_ROWS) return;
  b->merge = object_new(sizeof *b->merge);
  b->merge->current = &b->merge->blocks[0];
  b->merge->next = &b->merge->blocks[1];
}

static void switch_blocks(struct build_buffer *b) {
  struct merge *m = b->merge;
  struct block *used = m->current;
  compute_finish(&m->job);
  if (!m->next->n) fill_next_block(b);
  m->current = m->next;
  m->taken = 0;
  m->next = used;
  used->n = 0;
  if (b->heap.n) compute_start(&m->job, fill_next_block, b);
}

static struct row next_merged(struct build_buffer *b) {
  struct merge *m = b->merge;
  if (m->taken == m->current->n) switch_blocks(b);
  if (m->taken + PREFETCH_ROWS < m->current->n) __builtin_prefetch(m->current->rows[m->taken + PREFETCH_ROWS].key.data);
  return m->current->rows[m->taken++];
}

bool build_buffer_take(struct build_buffer *b, struct key *key, int64_t *rid) {
  struct row row = b->merge ? next_merged(b) : pop_row(&b->heap);
  *key = row.key;
  *rid = row.rid;
  b->rows--;
  return !id_set_has(&b->omitted, *rid);
}
