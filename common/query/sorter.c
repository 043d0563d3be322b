// Sorts documents. With a limit, it keeps only the first documents, in a heap. Whenever the memory is full, its
// contents are written to disk as a sorted run. The runs are finally merged, one block at a time.
#include <stdlib.h>
#include <string.h>

#include "common/base/arena_held.h"
#include "common/base/heap.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/bson/key.h"
#include "common/bson/key_order.h"
#include "common/query/sort_internal.h"
#include "common/query/spill/runs.h"
#include "common/query/values.h"

struct entry {
  // The key, the document, and a further document with its metadata if they are kept. memory_resize() allocates them.
  uint8_t *bytes;
  uint64_t prefix; // the start of the key, which decides most comparisons without a cache miss
  uint32_t key_len, value_len;
  uint64_t at; // the order of arrival, which keeps the sort stable
};

struct sorter {
  const struct sort *sort;
  struct metadata *metadata; // NULL: not kept
  size_t limit;
  struct entry *entries;
  size_t n, cap, next;
  uint64_t arrived;
  size_t bytes;
  struct arena *arena;
  struct spill *spill, in_memory; // `spill` points to `in_memory` unless the caller sets another
  struct runs *runs;              // NULL: all is in memory
  enum { ADDING, FINISHED, MERGING, MERGED } state;
  size_t merged;  // how many documents came back from the runs
  struct buf key; // of the document being added
  bson_t current; // the view that sorter_next() gave last
};

static void sorter_free(void *arg) {
  struct sorter *x = arg;
  for (size_t i = 0; i < x->n; i++) memory_free(x->entries[i].bytes);
  free(x->entries);
  buf_free(&x->key);
}

struct sorter *sorter_new(struct arena *a, const struct sort *s, size_t limit) {
  struct sorter *x = arena_zalloc(a, sizeof *x);
  x->sort = s;
  x->limit = limit;
  x->arena = a;
  x->in_memory = spill_of(&(struct spill_options){0}, SPILL_SORT, "Sort", NULL);
  x->spill = &x->in_memory;
  arena_on_free(a, sorter_free, x);
  arena_holds_bytes(a, &x->bytes);
  return x;
}

static int compare_bytes(const uint8_t *a, size_t na, const uint8_t *b, size_t nb) {
  size_t n = na < nb ? na : nb;
  int order = n ? memcmp(a, b, n) : 0;
  return order ? order : (na > nb) - (na < nb);
}

static int compare_entries(const void *a, const void *b) {
  const struct entry *x = a, *y = b;
  if (x->prefix != y->prefix) return x->prefix < y->prefix ? -1 : 1;
  int order = compare_bytes(x->bytes, x->key_len, y->bytes, y->key_len);
  return order ? order : (x->at > y->at) - (x->at < y->at);
}

static inline bool is_greater(const void *a, const void *b, const void *unused) {
  return compare_entries(a, b) > 0;
}

// If there is a limit, the entries form a heap while documents are added. The first entry is the next to be discarded.
static const struct heap_type greatest_first = {.size = sizeof(struct entry), .precedes = is_greater};

static size_t entry_bytes(const struct entry *e) {
  return sizeof *e + e->key_len + e->value_len;
}

[[nodiscard]] static bool add_entry(struct sorter *x, struct key key, struct key doc, const bson_t *metadata,
                                    struct error *err) {
  size_t value_len = doc.len + (metadata ? metadata->len : 0);
  struct entry e = {memory_resize(NULL, key.len + value_len), key_prefix(key), (uint32_t)key.len, (uint32_t)value_len,
                    x->arrived++};
  if (key.len) memcpy(e.bytes, key.data, key.len);
  memcpy(e.bytes + key.len, doc.data, doc.len);
  if (metadata) memcpy(e.bytes + key.len + doc.len, bson_get_data(metadata), metadata->len);
  x->bytes += entry_bytes(&e);
  x->entries = array_grow(x->entries, &x->cap, x->n + 1, sizeof *x->entries);
  if (x->limit && x->state == ADDING)
    heap_push(greatest_first, x->entries, &x->n, &e);
  else
    x->entries[x->n++] = e;
  return true;
}

static void release(struct entry *e) {
  memory_free(e->bytes);
  e->bytes = NULL;
}

void sorter_keep_metadata(struct sorter *x, struct metadata *m) {
  x->metadata = metadata_asked(m) ? m : NULL;
}

[[nodiscard]] static bool add_document(struct sorter *x, struct key key, const bson_t *doc, struct error *err) {
  struct key bytes = {bson_get_data(doc), doc->len};
  if (!x->metadata) return add_entry(x, key, bytes, NULL, err);
  __attribute__((cleanup(bson_destroy))) bson_t metadata = BSON_INITIALIZER;
  metadata_write(x->metadata, &metadata);
  return add_entry(x, key, bytes, &metadata, err);
}

[[nodiscard]] static bool make_key(struct sorter *x, const bson_t *doc, struct error *err) {
  buf_clear(&x->key);
  return sort_key_append_checked(x->sort, doc, &x->key, err);
}

bool sorter_add(struct sorter *x, const bson_t *doc, struct error *err) {
  return make_key(x, doc, err) && sorter_add_by(x, (struct key){x->key.data, x->key.len}, doc, err);
}

bool sorter_excludes(const struct sorter *x, struct key prefix) {
  // The sort is stable, so a later document with an equal key would be dropped too.
  return x->limit && x->n == x->limit &&
         compare_bytes(prefix.data, prefix.len, x->entries->bytes, x->entries->key_len) >= 0;
}

bool sorter_add_by(struct sorter *x, struct key key, const bson_t *doc, struct error *err) {
  if (sorter_excludes(x, key)) return true;
  if (x->limit && x->n == x->limit) {
    struct entry *last = &x->entries[0];
    x->bytes -= entry_bytes(last);
    memory_free(last->bytes);
    heap_remove(greatest_first, x->entries, &x->n, 0);
  }
  memory_accumulates();
  if (!add_document(x, key, doc, err)) return false;
  return x->bytes <= x->spill->memory || spill_begin(x->spill, err);
}

[[nodiscard]] static bool sort_entries(struct sorter *x, struct budget *b, struct error *err) {
  return budget_sort(b, x->entries, x->n, sizeof *x->entries, compare_entries, err);
}

bool sorter_finish(struct sorter *x, struct budget *b, struct error *err) {
  x->state = FINISHED;
  return x->runs || sort_entries(x, b, err);
}

const bson_t *sorter_next(struct sorter *x) {
  if (x->next) release(&x->entries[x->next - 1]);
  if (x->next == x->n) return NULL;
  enum { PREFETCH_ENTRIES = 8 };
  if (x->next + PREFETCH_ENTRIES < x->n) {
    const struct entry *ahead = &x->entries[x->next + PREFETCH_ENTRIES];
    __builtin_prefetch(ahead->bytes);
    __builtin_prefetch(ahead->bytes + ahead->key_len + ahead->value_len);
  }
  const struct entry *e = &x->entries[x->next++];
  const uint8_t *doc = e->bytes + e->key_len;
  uint32_t len;
  memcpy(&len, doc, sizeof len);
  len = BSON_UINT32_FROM_LE(len);
  doc_view(&x->current, doc, len);
  if (x->metadata) {
    const bson_t *metadata = DOC_VIEW(doc + len, e->value_len - len);
    metadata_read(x->metadata, metadata);
  }
  return &x->current;
}

struct key sorter_key(const struct sorter *x) {
  return (struct key){x->entries[x->next - 1].bytes, x->entries[x->next - 1].key_len};
}

// --- the disk ---

void sorter_spill_to(struct sorter *x, struct spill *s) {
  x->spill = s;
}

[[nodiscard]] static bool write_run(struct sorter *x, struct error *err) {
  if (!x->runs) x->runs = runs_new(x->arena, x->spill);
  if (!sort_entries(x, x->spill->budget, err)) return false;
  for (size_t i = 0; i < x->n; i++) {
    struct entry *e = &x->entries[i];
    struct tape_record r = {{e->bytes, e->key_len}, {e->bytes + e->key_len, e->value_len}};
    if (!runs_add(x->runs, r, err)) return false;
    release(e);
  }
  runs_end_one(x->runs);
  x->n = x->bytes = 0;
  return true;
}

[[nodiscard]] static bool read_block(struct sorter *x, struct error *err) {
  if (x->n) release(&x->entries[x->n - 1]);
  x->n = x->next = x->bytes = 0;
  for (x->state = MERGING; x->bytes < spill_block_bytes(x->spill); x->merged++) {
    const struct tape_record *r = NULL;
    if ((!x->limit || x->merged < x->limit) && !runs_next(x->runs, &r, err)) return false;
    if (!r) {
      x->state = MERGED;
      break;
    }
    if (!add_entry(x, r->key, r->value, NULL, err)) return false;
  }
  return true;
}

bool sorter_has_work(const struct sorter *x) {
  switch (x->state) {
  case ADDING: return x->bytes > x->spill->memory;
  case FINISHED: return x->runs != NULL;
  case MERGING: return x->next == x->n;
  default: return false;
  }
}

bool sorter_work(struct sorter *x, struct error *err) {
  if (!sorter_has_work(x)) return true;
  if (x->state != MERGING && !write_run(x, err)) return false;
  return x->state == ADDING || read_block(x, err);
}
