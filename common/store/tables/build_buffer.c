// See build_buffer.h.
#include "common/store/tables/build_buffer.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/id_set.h"
#include "common/base/memory.h"
#include "common/bson/key_order.h"

enum {
  LARGE_BYTES = 32 << 20, // of one buffer; all buffers together may have twice as much
  FULL_BYTES = 48 << 20,
  // A member that restarts has to read the buffered documents again, so this fraction of their size counts too.
  DOCUMENT_SHARE = 8,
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

struct build_buffer {
  struct arena *arena; // holds the bytes of the runs
  struct key *keys;    // of the rows that were added since the last run, in ascending order of their record ids
  int64_t *rids;
  size_t n_added, cap_keys, cap_rids;
  struct run *heap; // has the run with the lowest row first
  size_t n_runs, cap_runs;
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
  bytes_of_all -= b->bytes;
  arena_free(b->arena);
  id_set_free(&b->omitted);
  free(b->keys);
  free(b->rids);
  free(b->heap);
  free(b);
}

size_t build_buffer_rows(const struct build_buffer *b) {
  return b->rows;
}

bool build_buffer_is_large(const struct build_buffer *b) {
  return b->bytes >= LARGE_BYTES || bytes_of_all / 2 >= LARGE_BYTES;
}

bool build_buffer_is_full(const struct build_buffer *b) {
  return (b && b->bytes >= FULL_BYTES) || bytes_of_all / 2 >= FULL_BYTES;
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

static inline bool is_before(const struct row *x, const struct row *y) {
  if (x->prefix != y->prefix) return x->prefix < y->prefix;
  int order = key_compare(x->key, y->key);
  return order ? order < 0 : x->rid < y->rid;
}

void build_buffer_add(struct build_buffer *b, const struct index_keys *keys, int64_t rid, size_t doc_bytes) {
  size_t bytes = doc_bytes / DOCUMENT_SHARE;
  b->keys = array_grow(b->keys, &b->cap_keys, b->n_added + keys->n, sizeof *b->keys);
  b->rids = array_grow(b->rids, &b->cap_rids, b->n_added + keys->n, sizeof *b->rids);
  for (size_t i = 0; i < keys->n; i++) {
    b->keys[b->n_added] = keys->keys[i];
    b->rids[b->n_added++] = rid;
    bytes += sizeof(struct packed) + keys->keys[i].len;
  }
  b->rows += keys->n;
  b->bytes += bytes;
  bytes_of_all += bytes;
}

// --- runs ---

static void push_run(struct build_buffer *b, struct run run) {
  b->heap = array_grow(b->heap, &b->cap_runs, b->n_runs + 1, sizeof *b->heap);
  size_t at = b->n_runs++;
  for (; at && is_before(&run.first, &b->heap[(at - 1) / 2].first); at = (at - 1) / 2)
    b->heap[at] = b->heap[(at - 1) / 2];
  b->heap[at] = run;
}

void build_buffer_end_run(struct build_buffer *b) {
  if (!b->n_added) return;
  struct ordered_key *order = keys_order(b->keys, b->n_added);
  size_t size = b->n_added * sizeof(struct packed);
  for (size_t i = 0; i < b->n_added; i++) size += b->keys[i].len;
  uint8_t *start = arena_alloc(b->arena, size), *at = start;
  for (size_t i = 0; i < b->n_added; i++) {
    struct key key = b->keys[order[i].position];
    struct packed header = {b->rids[order[i].position], (uint32_t)key.len};
    at = mempcpy(mempcpy(at, &header, sizeof header), key.data, key.len);
  }
  memory_free(order);
  b->n_added = 0;
  push_run(b, (struct run){unpack(start), at});
}

static void replace_first_run(struct build_buffer *b, struct run run) {
  size_t at = 0;
  for (size_t child; (child = 2 * at + 1) < b->n_runs; at = child) {
    child += child + 1 < b->n_runs && is_before(&b->heap[child + 1].first, &b->heap[child].first);
    if (!is_before(&b->heap[child].first, &run.first)) break;
    b->heap[at] = b->heap[child];
  }
  b->heap[at] = run;
}

bool build_buffer_take(struct build_buffer *b, struct key *key, int64_t *rid) {
  struct run run = b->heap[0];
  *key = run.first.key;
  *rid = run.first.rid;
  const uint8_t *next = key->data + key->len;
  replace_first_run(b, next < run.end ? (struct run){unpack(next), run.end} : b->heap[--b->n_runs]);
  b->rows--;
  return !id_set_has(&b->omitted, *rid);
}
