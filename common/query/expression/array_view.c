// See array_view.h.
#include "common/query/expression/array_view.h"

#include "common/base/arena_held.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/compare.h"
#include "common/bson/splice.h"
#include "common/query/variables.h"

enum {
  MIN_BYTES = 128, // a shorter array is walked faster than it is looked up
  SAMPLE_BYTES = 32,
  WALKS_BEFORE_OFFSETS = 2,
  SCANS_BEFORE_HASHING = 3, // building the table costs several scans
};

struct array_cache {
  struct variables *vars;
  size_t reserved; // this cache's part of vars->cached_array_bytes
  size_t held;     // the bytes of memory, for arena_held()
  bool pinned;
  size_t length;                // of the previous array, in bytes
  uint8_t sample[SAMPLE_BYTES]; // its last bytes
  struct buf copy;              // the described array, unless the cache is pinned
  struct splice_origin origin;  // of the array that was last found to equal `copy`
  size_t walks;
  uint32_t *offsets; // NULL until they are needed
  size_t n;
  struct array_search search;
};

// --- the cache ---

static void clear(void *arg) {
  struct array_cache *cache = arg;
  buf_free(&cache->copy);
  memory_free(cache->offsets);
  element_set_free(&cache->search.set);
  *cache = (struct array_cache){.vars = cache->vars, .reserved = cache->reserved};
}

struct array_cache *array_cache_new(struct expr_parser *p) {
  struct array_cache *cache = arena_zalloc(p->arena, sizeof *cache);
  cache->vars = p->vars;
  arena_on_free(p->arena, clear, cache);
  arena_holds_bytes(p->arena, &cache->held);
  return cache;
}

void array_cache_pin(struct array_cache *cache) {
  clear(cache);
  cache->pinned = true;
}

void array_cache_unpin(struct array_cache *cache) {
  clear(cache);
}

static void count_memory(struct array_cache *cache) {
  cache->held =
      cache->copy.cap + cache->n * sizeof *cache->offsets + cache->search.set.capacity * sizeof(struct element_slot);
}

static bool reserve(struct array_cache *cache, size_t bytes) {
  if (bytes <= cache->reserved) return true;
  size_t total = cache->vars->cached_array_bytes + bytes - cache->reserved;
  if (total > (size_t)tunables.array_cache_bytes) return false;
  cache->vars->cached_array_bytes = total;
  cache->reserved = bytes;
  return true;
}

// Returns true if the cache describes this array. An address proves nothing, because documents reuse their buffers.
// The sample avoids the copy if every call has a different array.
static bool recognize(struct array_cache *cache, const uint8_t *data, size_t length) {
  if (cache->pinned) return reserve(cache, length);
  struct splice_origin origin = splice_origin_of(data);
  bool is_known = origin.series && origin.series == cache->origin.series && origin.offset == cache->origin.offset;
  if (cache->copy.len == length && (is_known || memcmp(cache->copy.data, data, length) == 0)) {
    cache->origin = origin;
    return true;
  }
  if (cache->copy.len) clear(cache);
  const uint8_t *sample = data + length - SAMPLE_BYTES;
  if (cache->length == length && memcmp(cache->sample, sample, SAMPLE_BYTES) == 0 && reserve(cache, length)) {
    buf_add(&cache->copy, data, length);
    count_memory(cache);
  }
  cache->length = length;
  memcpy(cache->sample, sample, SAMPLE_BYTES);
  return false;
}

struct array_view array_view_of(const struct expr_call *c, size_t i) {
  struct array_view view = {.v = c->v, .array = &c->args[i]};
  struct array_cache *cache = c->e->args[i]->cache;
  size_t length = view.array->value.v_doc.data_len;
  if (cache && length >= MIN_BYTES && recognize(cache, view.array->value.v_doc.data, length)) view.cache = cache;
  return view;
}

void array_view_free(struct array_view *view) {
  element_set_free(&view->own.set);
}

// --- by position ---

// Returns true if the cache has the offsets of the elements. Collects them if the array was walked repeatedly.
static bool prepare_offsets(const struct array_view *view) {
  struct array_cache *cache = view->cache;
  if (!cache || cache->walks++ < WALKS_BEFORE_OFFSETS) return false;
  if (cache->offsets) return true;
  cache->offsets = memory_resize(NULL, array_length(view->array) * sizeof *cache->offsets);
  for (struct elements e = array_walk(view->array); elements_next(&e);) cache->offsets[cache->n++] = (uint32_t)e.at;
  count_memory(cache);
  return true;
}

size_t array_view_length(const struct array_view *view) {
  return prepare_offsets(view) ? view->cache->n : array_length(view->array);
}

// Moves before the last `count` elements. It walks in blocks, and repeats only the last two of them.
static bool seek_from_end(struct elements *walk, size_t count) {
  enum { MIN_BLOCK = 64 };
  size_t block = count > MIN_BLOCK ? count : MIN_BLOCK, remaining = 0;
  for (struct elements ahead = *walk;; remaining = block) {
    struct elements start = ahead;
    size_t n = array_walk_skip(&ahead, block);
    remaining += n;
    if (n < block) break;
    *walk = start;
  }
  if (remaining < count) return false;
  (void)array_walk_skip(walk, remaining - count);
  return true;
}

bool array_view_seek(const struct array_view *view, int64_t position, struct elements *walk) {
  *walk = array_walk(view->array);
  if (position == 0) return true;
  if (prepare_offsets(view)) {
    int64_t n = (int64_t)view->cache->n;
    if (position < -n) return false;
    walk->next = position < n ? view->cache->offsets[position < 0 ? position + n : position] : walk->end;
    return true;
  }
  if (position < 0) return seek_from_end(walk, (size_t)-position);
  (void)array_walk_skip(walk, (size_t)position);
  return true;
}

bson_value_t array_view_slice(const struct array_view *view, int64_t position, int64_t count) {
  struct array_builder list;
  struct elements walk;
  array_begin(&list, view->v);
  (void)array_view_seek(view, position, &walk);
  while (count-- > 0 && !view->v->stopped && elements_next(&walk)) array_add_element(&list, &walk);
  return array_end(&list);
}

// --- by value ---

static inline bool equals(const struct evaluation *v, const struct elements *e, const bson_value_t *value) {
  bson_value_t element;
  if (value->value_type == BSON_TYPE_INT32 && e->data[e->at] == BSON_TYPE_INT32)
    return elements_integer(e) == value->value.v_int32;
  struct elements copy = *e; // lets the caller keep its walk in registers
  return elements_value(&copy, &element) && value_compare_by(v->collation, &element, value) == 0;
}

// Tests at most `limit` elements. Returns the number of elements before the equal one and sets *offset, or returns -1.
static int64_t scan(struct evaluation *v, struct elements walk, const bson_value_t *value, int64_t limit,
                    size_t *offset) {
  for (int64_t i = 0; i < limit && elements_next(&walk) && expr_spend(v, 1); i++) {
    if (!equals(v, &walk, value)) continue;
    *offset = walk.at;
    return i;
  }
  return -1;
}

// Adds the remaining elements to the hash table. After an interruption, the next evaluation continues this work.
static bool complete_table(const struct array_view *view, struct array_search *s) {
  struct elements e = s->hashed ? array_walk_from(view->array, s->hashed) : array_walk(view->array);
  bson_value_t element;
  for (; expr_spend(view->v, 1) && array_walk_next(&e, &element); s->hashed = e.next)
    (void)element_set_add(&s->set, view->v->collation, view->array, &element, e.at);
  if (view->cache) count_memory(view->cache);
  return !view->v->stopped;
}

size_t array_view_find(struct array_view *view, const bson_value_t *value) {
  struct array_search *s = view->cache ? &view->cache->search : &view->own;
  size_t length = view->array->value.v_doc.data_len, offset = 0;
  if (value_is_missing(value)) return 0;
  // A comparison ends at the first difference, but a hash reads the whole value.
  bool is_larger = expr_work_on(value, 1) > expr_work_on(view->array, 1);
  if (length >= MIN_BYTES && s->scanned >= SCANS_BEFORE_HASHING * length && !is_larger)
    return complete_table(view, s) ? element_set_find(&s->set, view->v->collation, view->array, value) : 0;
  (void)scan(view->v, array_walk(view->array), value, INT64_MAX, &offset);
  s->scanned += offset ? offset : length;
  return offset;
}

static int64_t position_of_offset(const struct array_cache *cache, size_t offset) {
  size_t low = 0;
  for (size_t n = cache->n; n > 1; n -= n / 2) low += cache->offsets[low + n / 2] <= offset ? n / 2 : 0;
  return (int64_t)low;
}

int64_t array_view_position(struct array_view *view, const bson_value_t *value, int64_t from, int64_t to) {
  size_t offset;
  if (value_is_missing(value)) return -1;
  if (prepare_offsets(view)) {
    offset = array_view_find(view, value);
    if (!offset) return -1;
    int64_t first = position_of_offset(view->cache, offset);
    if (first >= from) return first < to ? first : -1;
  }
  struct elements walk;
  (void)array_view_seek(view, from, &walk);
  int64_t distance = scan(view->v, walk, value, to - from, &offset);
  return distance < 0 ? -1 : from + distance;
}
