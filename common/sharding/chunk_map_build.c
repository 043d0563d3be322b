// Builds a routing table, either from all chunks or from an old table and the changed chunks.
//
// An update visits the old blocks in order. It shares each block that no changed chunk overlaps. The remaining chunks
// of the other blocks go into new blocks, together with the changed chunks.
#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/bson/key_order.h"
#include "common/sharding/chunk_map_internal.h"

enum {
  PENDING_MAX = 2 * BLOCK_CHUNKS,
  // A new block with fewer chunks absorbs its neighbour, and both become about half full. Repeated small changes would
  // otherwise leave many tiny blocks.
  BLOCK_CHUNKS_MIN = 64,
  CHECKED_CHUNKS = 4000,   // checking a larger table after each update would slow down the tests
  SHARDS_MAX = UINT16_MAX, // a block has 16 bits for a shard
};

struct sortable {
  uint64_t prefix;
  const struct chunk *chunk;
};

struct builder {
  struct chunk_map *m;
  struct arena *scratch;
  struct block_item *pending; // the chunks for the next new blocks
  size_t n_pending;
  size_t blocks_cap, prefixes_cap;
  const struct sortable *changed;
  size_t n, next; // the number of changed chunks, and the first one that is not added yet
  struct key at;  // the table is complete below this key
};

static int by_min(const void *a, const void *b) {
  const struct sortable *x = a, *y = b;
  if (x->prefix != y->prefix) return x->prefix < y->prefix ? -1 : 1;
  return key_compare(x->chunk->min, y->chunk->min);
}

static struct sortable *sorted(const struct chunk *chunks, size_t n) {
  struct sortable *s = object_new(n * sizeof *s);
  for (size_t i = 0; i < n; i++) s[i] = (struct sortable){key_prefix(chunks[i].min), &chunks[i]};
  qsort(s, n, sizeof *s, by_min);
  return s;
}

// --- shards ---

static void *copy_of(const void *items, size_t n, size_t room, size_t size) {
  void *copy = object_new(room * size);
  return n ? memcpy(copy, items, n * size) : copy;
}

// Returns the shard's index in the map's table, and adds the shard if it is new. Returns SHARDS_MAX if the table is
// full.
static uint16_t shard_number(struct chunk_map *m, const char *name) {
  size_t at, n = m->n_shards;
  if (chunk_map_find_name(m, name, &at)) return m->by_name[at];
  if (n == SHARDS_MAX) return SHARDS_MAX;
  struct map_shard *shards = copy_of(m->shards, n, n + 1, sizeof *shards);
  uint16_t *by_name = copy_of(m->by_name, n, n + 1, sizeof *by_name);
  shards[n] = (struct map_shard){.name = arena_strdup(m->common->arena, name)};
  memmove(by_name + at + 1, by_name + at, (n - at) * sizeof *by_name);
  by_name[at] = (uint16_t)n;
  free(m->shards);
  free(m->by_name);
  m->shards = shards;
  m->by_name = by_name;
  return (uint16_t)m->n_shards++;
}

static bool newer(uint32_t major, uint32_t minor, uint32_t than_major, uint32_t than_minor) {
  return major > than_major || (major == than_major && minor > than_minor);
}

// Adds a block's summaries to the shards' counts and versions. They are adjusted for each added or removed block, so
// that an update need not read the unchanged blocks.
static struct block *count_in(struct chunk_map *m, struct block *b) {
  for (const struct block_shard *from = b->shards; from < b->shards + b->n_shards; from++) {
    struct map_shard *to = &m->shards[from->shard];
    to->count += from->count;
    if (newer(to->major, to->minor, from->major, from->minor)) continue;
    to->major = from->major;
    to->minor = from->minor;
    to->doubtful = false;
  }
  return b;
}

static void count_out(struct chunk_map *m, const struct block *b) {
  for (const struct block_shard *from = b->shards; from < b->shards + b->n_shards; from++) {
    struct map_shard *to = &m->shards[from->shard];
    to->count -= from->count;
    if (to->major == from->major && to->minor == from->minor) to->doubtful = true;
    if (to->count == 0) *to = (struct map_shard){.name = to->name};
  }
}

// Recomputes all shards' summaries if a shard has lost its newest chunk without getting a newer one. No commit causes
// that, but the table must be correct for any input.
static void settle_doubts(struct chunk_map *m) {
  bool doubts = false;
  for (size_t i = 0; i < m->n_shards; i++) doubts |= m->shards[i].doubtful;
  if (!doubts) return;
  for (size_t i = 0; i < m->n_shards; i++) m->shards[i] = (struct map_shard){.name = m->shards[i].name};
  for (size_t i = 0; i < m->n_blocks; i++) count_in(m, m->blocks[i]);
}

static void finish(struct chunk_map *m) {
  settle_doubts(m);
  m->version.major = m->version.minor = 0;
  for (const struct map_shard *s = m->shards; s < m->shards + m->n_shards; s++) {
    m->count += s->count;
    m->n_owners += s->count > 0;
    if (newer(s->major, s->minor, m->version.major, m->version.minor))
      m->version.major = s->major, m->version.minor = s->minor;
  }
}

// --- making blocks ---

static void add_block(struct builder *b, struct block *block, uint64_t prefix) {
  struct chunk_map *m = b->m;
  if (m->n_blocks == b->blocks_cap) {
    m->blocks = array_grow(m->blocks, &b->blocks_cap, m->n_blocks + 1, sizeof *m->blocks);
    m->prefixes = array_grow(m->prefixes, &b->prefixes_cap, b->blocks_cap, sizeof *m->prefixes);
  }
  m->prefixes[m->n_blocks] = prefix;
  m->blocks[m->n_blocks++] = block;
}

static void make_block(struct builder *b, const struct block_item *items, size_t n) {
  add_block(b, count_in(b->m, block_make(items, n)), key_prefix(items[n - 1].max));
}

// Divides the pending chunks evenly into as few blocks as possible.
static void flush(struct builder *b) {
  size_t blocks = (b->n_pending + BLOCK_CHUNKS - 1) / BLOCK_CHUNKS, done = 0;
  for (size_t i = 0; i < blocks; i++) {
    size_t n = (b->n_pending - done) / (blocks - i);
    make_block(b, b->pending + done, n);
    done += n;
  }
  b->n_pending = 0;
}

static void add_item(struct builder *b, const struct block_item *it) {
  if (b->n_pending == PENDING_MAX) {
    make_block(b, b->pending, BLOCK_CHUNKS);
    b->n_pending -= BLOCK_CHUNKS;
    memmove(b->pending, b->pending + BLOCK_CHUNKS, b->n_pending * sizeof *b->pending);
  }
  b->pending[b->n_pending++] = *it;
}

// --- chunks ---

// Stores a bound's values in the item, without their field names.
static void strip(struct arena *a, const bson_t *bound, struct block_item *it) {
  bson_t values = BSON_INITIALIZER;
  for (bson_iter_t iter = doc_iter(bound); bson_iter_next(&iter);) doc_append_iter(&values, "", &iter);
  it->values = arena_memdup(a, bson_get_data(&values), values.len);
  it->values_len = values.len;
  bson_destroy(&values);
}

[[nodiscard]] static bool refuse(struct error *err, struct builder *b, const struct chunk *c, const char *what) {
  return error_set(err, ERR_IncompatibleShardingMetadata, "The routing table has %s at chunk [%s, %s) on shard %s",
                   what, c->min_doc ? doc_text(b->scratch, c->min_doc) : "..", doc_text(b->scratch, c->max_doc),
                   c->shard);
}

// Adds the next changed chunk, which must begin where everything before it ends.
[[nodiscard]] static bool add_changed(struct builder *b, struct error *err) {
  const struct chunk *c = b->changed[b->next].chunk;
  int order = key_compare(c->min, b->at);
  if (order != 0) return refuse(err, b, c, order < 0 ? "an overlap" : "a gap");
  if (key_compare(c->min, c->max) >= 0) return refuse(err, b, c, "an empty range");
  struct block_item it = {.max = c->max, .major = c->major, .minor = c->minor, .jumbo = c->jumbo};
  it.shard = shard_number(b->m, c->shard);
  if (it.shard == SHARDS_MAX) return refuse(err, b, c, "too many shards");
  strip(b->scratch, c->max_doc, &it);
  add_item(b, &it);
  b->at = c->max;
  b->next++;
  return true;
}

// Adds one chunk of the old map, or the changed chunks that replace it, which must cover it completely.
[[nodiscard]] static bool add_old(struct builder *b, const struct block_item *old, struct key old_min,
                                  struct error *err) {
  bool replaced = key_compare(b->at, old_min) > 0;
  while (b->next < b->n && key_compare(b->changed[b->next].chunk->min, old->max) < 0) {
    if (!add_changed(b, err)) return false;
    replaced = true;
  }
  if (!replaced) {
    add_item(b, old);
    b->at = old->max;
  } else if (key_compare(b->at, old->max) < 0) {
    return refuse(err, b, b->changed[b->next - 1].chunk, "a gap behind it");
  }
  return true;
}

// Returns the lower bound of block i.
static struct key block_min(const struct chunk_map *m, size_t i) {
  return i ? block_max(m->blocks[i - 1], m->blocks[i - 1]->n - 1) : m->common->min;
}

// Shares the old blocks from index i on that no changed chunk overlaps. Returns the index of the first block that it
// has not shared.
static size_t share_blocks(struct builder *b, const struct chunk_map *old, size_t i) {
  if ((b->n_pending > 0 && b->n_pending < BLOCK_CHUNKS_MIN) || key_compare(b->at, block_min(old, i)) != 0) return i;
  size_t end = b->next == b->n ? old->n_blocks : chunk_map_block_of(old, b->changed[b->next].chunk->min);
  if (end <= i) return i;
  flush(b);
  for (; i < end; i++) add_block(b, block_ref(old->blocks[i]), old->prefixes[i]);
  b->at = block_min(old, end);
  return end;
}

[[nodiscard]] static bool take_apart(struct builder *b, const struct block *block, struct key min, struct error *err) {
  count_out(b->m, block);
  for (size_t i = 0; i < block->n; i++) {
    struct block_item it = block_item_at(block, i);
    if (!add_old(b, &it, i ? block_max(block, i - 1) : min, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool build(struct builder *b, const struct chunk_map *old, struct error *err) {
  b->at = b->m->common->min;
  for (size_t i = 0; old && (i = share_blocks(b, old, i)) < old->n_blocks; i++) {
    if (!take_apart(b, old->blocks[i], block_min(old, i), err)) return false;
  }
  while (b->next < b->n) {
    if (!add_changed(b, err)) return false;
  }
  // Invariant: each key has one owner, so the chunks must now reach from the all-MinKey bound to the all-MaxKey bound.
  if (b->n == 0 && !old) return error_set(err, ERR_IncompatibleShardingMetadata, "The collection has no chunks");
  if (key_compare(b->at, b->m->common->max) != 0) return refuse(err, b, b->changed[b->n - 1].chunk, "a gap behind it");
  flush(b);
  return true;
}

// Returns whether the bounds ascend, and whether the summaries that updates maintain agree with the chunks.
static bool is_consistent(const struct chunk_map *m) {
  struct map_shard *shards = object_new(m->n_shards * sizeof *shards);
  struct key at = m->common->min;
  bool ok = true;
  for (size_t i = 0; i < m->n_blocks; i++) {
    for (size_t j = 0; j < m->blocks[i]->n; j++) {
      struct block_item it = block_item_at(m->blocks[i], j);
      struct map_shard *s = &shards[it.shard];
      ok &= key_compare(at, it.max) < 0;
      at = it.max;
      s->count++;
      if (newer(it.major, it.minor, s->major, s->minor)) s->major = it.major, s->minor = it.minor;
    }
    ok &= m->prefixes[i] == key_prefix(at);
  }
  for (size_t i = 0; i < m->n_shards; i++) {
    const struct map_shard *s = &m->shards[i];
    ok &= s->count == shards[i].count && s->major == shards[i].major && s->minor == shards[i].minor;
  }
  free(shards);
  return ok;
}

static void check_map(const struct chunk_map *m) {
  INVARIANT(m->n_owners > 0 && m->n_owners <= m->count && m->n_blocks <= m->count);
  INVARIANT(key_compare(block_min(m, m->n_blocks), m->common->max) == 0);
  INVARIANT_SLOW(m->count > CHECKED_CHUNKS || is_consistent(m));
}

[[nodiscard]] static struct chunk_map *build_map(struct chunk_map *m, const struct chunk_map *old,
                                                 const struct chunk *chunks, size_t n, struct error *err) {
  struct sortable *changed = sorted(chunks, n);
  struct builder b = {.m = m, .scratch = arena_new(), .changed = changed, .n = n};
  b.pending = object_new(PENDING_MAX * sizeof *b.pending);
  bool ok = build(&b, old, err);
  if (ok) {
    finish(m);
    check_map(m);
  }
  free(b.pending);
  free(changed);
  arena_free(b.scratch);
  if (ok) return m;
  chunk_map_unref(m);
  return NULL;
}

[[nodiscard]] static struct chunk_map_common *common_new(const bson_t *pattern, struct error *err) {
  struct chunk_map_common *c = object_new(sizeof *c);
  c->refs = 1;
  c->arena = arena_new();
  if (!shard_key_parse(c->arena, pattern, &c->key, err)) {
    chunk_map_common_unref(c);
    return NULL;
  }
  c->min = bound_key(c->arena, shard_key_global_min(&c->key, c->arena));
  c->max = bound_key(c->arena, shard_key_global_max(&c->key, c->arena));
  return c;
}

struct chunk_map *chunk_map_make(const bson_t *pattern, const struct chunk_version *generation,
                                 const struct chunk *chunks, size_t n, struct error *err) {
  struct chunk_map_common *common = common_new(pattern, err);
  if (!common) return NULL;
  struct chunk_map *m = object_new(sizeof *m);
  *m = (struct chunk_map){.refs = 1, .common = common, .version = *generation};
  return build_map(m, NULL, chunks, n, err);
}

struct chunk_map *chunk_map_update(const struct chunk_map *old, const struct chunk *changed, size_t n,
                                   struct error *err) {
  struct chunk_map *m = object_new(sizeof *m);
  *m = (struct chunk_map){.refs = 1, .common = old->common, .version = old->version, .n_shards = old->n_shards};
  m->common->refs++;
  m->shards = copy_of(old->shards, old->n_shards, old->n_shards, sizeof *m->shards);
  m->by_name = copy_of(old->by_name, old->n_shards, old->n_shards, sizeof *m->by_name);
  return build_map(m, old, changed, n, err);
}
