// An arena is a chain of blocks and a list of cleanups.
#include "common/base/arena.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arena_held.h"
#include "common/base/memory.h"

enum {
  // Most commands never need a second block. With its header and alignment, the first one is just below 4 KiB.
  FIRST_BLOCK = 4096 - 256,
  BLOCK_BYTES = 64 * 1024, // the size of later blocks; a large request gets a block of its own
  ALIGNMENT = 16,
  // The alignment of a bson_t, and thus of every struct that contains one. Such a struct is at least this large.
  BSON_ALIGNMENT = 128,
};

struct block {
  struct block *next;
  void *memory; // the result of memory_resize(); the block begins at its first aligned address
  size_t used, size;
  alignas(BSON_ALIGNMENT) uint8_t data[];
};

struct cleanup {
  struct cleanup *next;
  void (*fn)(void *arg);
  void *arg;
};

struct holding { // memory that arena_held() counts; either `bytes` or `arena` is set
  struct holding *next;
  const size_t *bytes;
  const struct arena *arena;
};

struct arena {
  size_t bytes;         // the size of all blocks except the first
  struct block *blocks; // newest first
  struct cleanup *cleanups;
  struct holding *holdings;
  bool uncharged;
};

// Aligns the block manually, because every command creates several arenas, and aligned_alloc() is many times slower
// than malloc().
static struct block *block_new(size_t size, bool uncharged) {
  size_t whole = sizeof(struct block) + size + BSON_ALIGNMENT - 1;
  void *memory = uncharged ? malloc(whole) : memory_resize(NULL, whole);
  if (!memory) memory_exhausted(whole);
  uintptr_t begin = ((uintptr_t)memory + BSON_ALIGNMENT - 1) & ~(uintptr_t)(BSON_ALIGNMENT - 1);
  struct block *b = (struct block *)begin;
  b->next = NULL;
  b->memory = memory;
  b->used = 0;
  b->size = size;
  return b;
}

struct arena *arena_new(void) {
  struct block *b = block_new(FIRST_BLOCK, false);
  // The arena lives in its own first block.
  struct arena *a = (struct arena *)b->data;
  b->used = (sizeof *a + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
  a->blocks = b;
  a->cleanups = NULL;
  a->holdings = NULL;
  a->bytes = 0;
  a->uncharged = false;
  return a;
}

struct arena *arena_new_uncharged(void) {
  struct arena *a = arena_new();
  a->uncharged = true;
  return a;
}

static void run_cleanups(struct arena *a) {
  // A cleanup may allocate and register further cleanups, so they are removed one by one.
  while (a->cleanups) {
    struct cleanup *c = a->cleanups;
    a->cleanups = c->next;
    c->fn(c->arg);
  }
}

void arena_free(struct arena *a) {
  if (!a) return;
  run_cleanups(a);
  struct block *b = a->blocks;
  while (b) {
    struct block *next = b->next;
    memory_free(b->memory);
    b = next;
  }
}

void arena_reset(struct arena *a) {
  run_cleanups(a);
  struct block *b = a->blocks;
  while (b->next) { // Keep the first block, which holds the arena itself and is the last in the list.
    struct block *next = b->next;
    memory_free(b->memory);
    b = next;
  }
  a->blocks = b;
  a->holdings = NULL;
  a->bytes = 0;
  b->used = (sizeof *a + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

size_t arena_bytes(const struct arena *a) {
  return a->bytes;
}

void arena_holds_bytes(struct arena *a, const size_t *bytes) {
  a->holdings = arena_memdup(a, &(struct holding){.next = a->holdings, .bytes = bytes}, sizeof(struct holding));
}

void arena_holds_arena(struct arena *a, const struct arena *other) {
  a->holdings = arena_memdup(a, &(struct holding){.next = a->holdings, .arena = other}, sizeof(struct holding));
}

size_t arena_held(const struct arena *a) {
  size_t bytes = a->bytes;
  for (const struct holding *h = a->holdings; h; h = h->next) bytes += h->arena ? arena_held(h->arena) : *h->bytes;
  return bytes;
}

void arena_release(void *a) {
  arena_free(a);
}

void arena_cleanup(struct arena **a) {
  arena_free(*a);
  *a = NULL;
}

// This function is not inlined, so that the common allocation, which fits into the current block, saves no registers.
__attribute__((noinline)) static void *alloc_in_new_block(struct arena *a, size_t need) {
  struct block *b = a->blocks, *fresh = block_new(need > BLOCK_BYTES / 4 ? need : BLOCK_BYTES, a->uncharged);
  a->bytes += fresh->size;
  if (need > BLOCK_BYTES / 4 && b->next) {
    // A dedicated block goes behind the current one, which still has room for small allocations.
    fresh->next = b->next;
    b->next = fresh;
  } else {
    fresh->next = b;
    a->blocks = fresh;
  }
  fresh->used = need;
  return fresh->data;
}

void *arena_alloc(struct arena *a, size_t size) {
  size_t alignment = size >= BSON_ALIGNMENT ? BSON_ALIGNMENT : ALIGNMENT;
  size_t need = size ? size : 1;
  struct block *b = a->blocks;
  size_t start = (b->used + alignment - 1) & ~(alignment - 1);
  if (start > b->size || b->size - start < need) return alloc_in_new_block(a, need);
  b->used = start + need;
  return b->data + start;
}

void *arena_zalloc(struct arena *a, size_t size) {
  return memset(arena_alloc(a, size), 0, size);
}

void *arena_memdup(struct arena *a, const void *src, size_t size) {
  void *p = arena_alloc(a, size);
  if (size) memcpy(p, src, size);
  return p;
}

char *arena_strndup(struct arena *a, const char *s, size_t n) {
  char *p = arena_alloc(a, n + 1);
  memcpy(p, s, n);
  p[n] = 0;
  return p;
}

void *arena_grow(struct arena *a, void *array, size_t n, size_t *cap, size_t size) {
  if (array && n < *cap) return array;
  *cap = *cap ? 2 * *cap : 8;
  void *grown = arena_alloc(a, *cap * size);
  if (n) memcpy(grown, array, n * size);
  return grown;
}

char *arena_strdup(struct arena *a, const char *s) {
  return arena_strndup(a, s, strlen(s));
}

char *arena_vprintf(struct arena *a, const char *fmt, va_list ap) {
  char brief[128]; // most texts fit here, and need not be formatted twice
  va_list again;
  va_copy(again, ap);
  int n = vsnprintf(brief, sizeof brief, fmt, ap);
  size_t len = n < 0 ? 0 : (size_t)n;
  char *p = len < sizeof brief ? arena_strndup(a, brief, len) : arena_alloc(a, len + 1);
  if (len >= sizeof brief) (void)vsnprintf(p, len + 1, fmt, again);
  va_end(again);
  return p;
}

char *arena_printf(struct arena *a, const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  char *p = arena_vprintf(a, fmt, ap);
  va_end(ap);
  return p;
}

void arena_on_free(struct arena *a, void (*fn)(void *arg), void *arg) {
  struct cleanup *c = arena_alloc(a, sizeof *c);
  c->fn = fn;
  c->arg = arg;
  c->next = a->cleanups;
  a->cleanups = c;
}

void doc_release(void *arg) {
  bson_destroy(arg);
}

bson_t *arena_bson(struct arena *a) {
  bson_t *b = arena_alloc(a, sizeof *b);
  bson_init(b);
  arena_on_free(a, doc_release, b);
  return b;
}

const bson_t *arena_bson_view(struct arena *a, const uint8_t *data, size_t len) {
  bson_t *b = arena_alloc(a, sizeof *b);
  if (!bson_init_static(b, data, len)) bson_init(b);
  return b;
}

const bson_t *arena_bson_copy(struct arena *a, const uint8_t *data, size_t len) {
  return arena_bson_view(a, arena_memdup(a, data, len), len);
}
