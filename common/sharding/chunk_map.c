// The routing table: searching and reading it.
#include "common/sharding/chunk_map.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/key_order.h"
#include "common/sharding/chunk_map_internal.h"

struct place { // a chunk's position
  size_t block, i;
};

void chunk_map_common_unref(struct chunk_map_common *c) {
  if (--c->refs > 0) return;
  arena_free(c->arena);
  free(c);
}

struct chunk_map *chunk_map_ref(struct chunk_map *m) {
  m->refs++;
  return m;
}

void chunk_map_unref(struct chunk_map *m) {
  if (!m || --m->refs > 0) return;
  for (size_t i = 0; i < m->n_blocks; i++) block_unref(m->blocks[i]);
  free(m->blocks);
  free(m->prefixes);
  free(m->shards);
  free(m->by_name);
  chunk_map_common_unref(m->common);
  free(m);
}

const struct shard_key *chunk_map_key(const struct chunk_map *m) {
  return &m->common->key;
}

struct chunk_version chunk_map_version(const struct chunk_map *m) {
  return m->version;
}

bool chunk_map_find_name(const struct chunk_map *m, const char *name, size_t *at) {
  size_t low = 0, high = m->n_shards;
  while (low < high) {
    *at = low + (high - low) / 2;
    int c = strcmp(m->shards[m->by_name[*at]].name, name);
    if (c == 0) return true;
    if (c < 0) {
      low = *at + 1;
    } else {
      high = *at;
    }
  }
  *at = low;
  return false;
}

size_t chunk_map_shard_numbers(const struct chunk_map *m) {
  return m->n_shards;
}

size_t chunk_map_shard_number(const struct chunk_map *m, const char *shard) {
  size_t at;
  return chunk_map_find_name(m, shard, &at) ? m->by_name[at] : m->n_shards;
}

static const struct map_shard *find_shard(const struct chunk_map *m, const char *name) {
  size_t at;
  return chunk_map_find_name(m, name, &at) ? &m->shards[m->by_name[at]] : NULL;
}

struct chunk_version chunk_map_shard_version(const struct chunk_map *m, const char *shard) {
  const struct map_shard *s = find_shard(m, shard);
  struct chunk_version v = m->version;
  v.major = s && s->count ? s->major : 0;
  v.minor = s && s->count ? s->minor : 0;
  return v;
}

size_t chunk_map_count(const struct chunk_map *m) {
  return m->count;
}

size_t chunk_map_shard_count(const struct chunk_map *m, const char *shard) {
  const struct map_shard *s = find_shard(m, shard);
  return s ? s->count : 0;
}

size_t chunk_map_memory(const struct chunk_map *m) {
  size_t bytes = sizeof *m + m->n_blocks * (sizeof *m->blocks + sizeof *m->prefixes) +
                 m->n_shards * (sizeof *m->shards + sizeof *m->by_name);
  for (size_t i = 0; i < m->n_blocks; i++) bytes += m->blocks[i]->bytes;
  return bytes;
}

// Returns the first chunk whose upper bound is above `key`. If `after` is false, an equal bound also qualifies. The
// all-MaxKey point lies in the last chunk.
static struct place locate(const struct chunk_map *m, struct key key, bool after) {
  uint64_t prefix = key_prefix(key);
  size_t low = 0, high = m->n_blocks;
  while (low < high) {
    size_t mid = low + (high - low) / 2;
    bool before;
    if (m->prefixes[mid] != prefix) {
      before = m->prefixes[mid] < prefix;
    } else {
      int c = key_compare(block_max(m->blocks[mid], m->blocks[mid]->n - 1), key);
      before = after ? c <= 0 : c < 0;
    }
    if (before) {
      low = mid + 1;
    } else {
      high = mid;
    }
  }
  if (low == m->n_blocks) return (struct place){low - 1, m->blocks[low - 1]->n - 1};
  return (struct place){low, block_search(m->blocks[low], key, prefix, after)};
}

size_t chunk_map_block_of(const struct chunk_map *m, struct key key) {
  return locate(m, key, true).block;
}

static bool predecessor(const struct chunk_map *m, struct place *p) {
  if (p->i > 0) {
    p->i--;
    return true;
  }
  if (p->block == 0) return false;
  p->block--;
  p->i = m->blocks[p->block]->n - 1;
  return true;
}

static bool successor(const struct chunk_map *m, struct place *p) {
  if (++p->i < m->blocks[p->block]->n) return true;
  p->i = 0;
  return ++p->block < m->n_blocks;
}

static struct chunk view(const struct chunk_map *m, struct place p) {
  const struct block *b = m->blocks[p.block];
  struct place before = p;
  return (struct chunk){.min = predecessor(m, &before) ? block_max(m->blocks[before.block], before.i) : m->common->min,
                        .max = block_max(b, p.i),
                        .shard = m->shards[b->shard_of[p.i]].name,
                        .shard_number = b->shard_of[p.i],
                        .major = b->majors[p.i],
                        .minor = b->minors[p.i],
                        .jumbo = b->jumbo[p.i] != 0};
}

void chunk_map_find(const struct chunk_map *m, struct shard_point at, struct chunk *out) {
  *out = view(m, locate(m, at.key, true));
}

void chunk_map_each(const struct chunk_map *m, struct shard_point low, struct shard_point high,
                    bool (*fn)(void *ctx, const struct chunk *c), void *ctx) {
  struct place p = locate(m, low.key, true), last = locate(m, high.key, true);
  do {
    struct chunk c = view(m, p);
    if (p.block > last.block || (p.block == last.block && p.i > last.i) || !fn(ctx, &c)) return;
  } while (successor(m, &p));
}

static void mark(const struct chunk_map *m, struct owner_list *l, uint16_t shard) {
  if (!l->seen[shard]) l->names[l->n++] = m->shards[shard].name;
  l->seen[shard] = true;
}

struct owner_list chunk_map_no_owners(const struct chunk_map *m, struct arena *a) {
  return (struct owner_list){.names = arena_alloc(a, m->n_owners * sizeof(char *)),
                             .seen = arena_zalloc(a, m->n_shards * sizeof(bool))};
}

void chunk_map_add_owners(const struct chunk_map *m, struct shard_point low, struct shard_point high,
                          struct owner_list *l) {
  struct place first = locate(m, low.key, true), last = locate(m, high.key, true);
  for (size_t at = first.block; at <= last.block && l->n < m->n_owners; at++) {
    const struct block *b = m->blocks[at];
    size_t from = at == first.block ? first.i : 0, to = at == last.block ? last.i + 1 : b->n;
    if (from == 0 && to == b->n) {
      for (size_t i = 0; i < b->n_shards; i++) mark(m, l, b->shards[i].shard);
    } else {
      for (size_t i = from; i < to; i++) mark(m, l, b->shard_of[i]);
    }
  }
}

void chunk_map_all(const struct chunk_map *m, bool (*fn)(void *ctx, const struct chunk *c), void *ctx) {
  struct place p = {0, 0};
  do {
    struct chunk c = view(m, p);
    if (!fn(ctx, &c)) return;
  } while (successor(m, &p));
}

bool chunk_map_owned_by(const struct chunk_map *m, struct shard_point at, const char *shard) {
  struct place p = locate(m, at.key, true);
  return strcmp(m->shards[m->blocks[p.block]->shard_of[p.i]].name, shard) == 0;
}

void chunk_map_shards(const struct chunk_map *m, bool (*fn)(void *ctx, const char *shard), void *ctx) {
  for (size_t i = 0; i < m->n_shards; i++) {
    const struct map_shard *s = &m->shards[m->by_name[i]];
    if (s->count && !fn(ctx, s->name)) return;
  }
}

// Returns a bound as a document, by adding the key pattern's field names to its values.
static const bson_t *named(const struct chunk_map *m, struct arena *a, const struct block_item *it) {
  bson_t *out = arena_bson(a);
  bson_iter_t iter;
  bson_iter_init_from_data(&iter, it->values, it->values_len);
  for (size_t i = 0; i < m->common->key.n && bson_iter_next(&iter); i++) {
    doc_append_iter(out, m->common->key.paths[i], &iter);
  }
  return out;
}

void chunk_docs(const struct chunk_map *m, struct arena *a, const struct chunk *c, const bson_t **min,
                const bson_t **max) {
  struct place p = locate(m, c->max, false);
  struct block_item it = block_item_at(m->blocks[p.block], p.i);
  *max = named(m, a, &it);
  if (predecessor(m, &p)) {
    it = block_item_at(m->blocks[p.block], p.i);
    *min = named(m, a, &it);
  } else {
    *min = shard_key_global_min(&m->common->key, a);
  }
}
