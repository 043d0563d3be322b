// See coverage.h.
#include "mongos/writes/coverage.h"

#include <string.h>

#include "common/bson/doc_array.h"

struct coverage {
  struct covered {
    struct chunk_map *map;
    const char *shard;
  } *done;
  size_t n, cap;
};

static void release_map(void *map) {
  chunk_map_unref(map);
}

void coverage_add(struct coverage **c, struct arena *a, struct chunk_map *m, const char *shard) {
  if (*c == NULL) *c = arena_zalloc(a, sizeof **c);
  ARENA_PUSH(a, (*c)->done, (*c)->n, (*c)->cap,
             (struct covered){.map = chunk_map_ref(m), .shard = arena_strdup(a, shard)});
  arena_on_free(a, release_map, m);
}

// --- Ascending lists of ranges, whose keys point into the chunk maps ---

struct range {
  struct key min, max;
};

struct ranges {
  struct arena *arena;
  struct range *list;
  size_t n, cap;
};

static void add_range(struct ranges *l, struct range r) {
  struct range *last = l->n > 0 ? &l->list[l->n - 1] : NULL;
  if (last != NULL && key_compare(last->max, r.min) == 0) {
    last->max = r.max;
    return;
  }
  ARENA_PUSH(l->arena, l->list, l->n, l->cap, r);
}

struct selection {
  const char *shard;
  struct ranges ranges;
  struct key last; // the upper bound of the whole key space
};

static bool select_own(void *ctx, const struct chunk *c) {
  struct selection *s = ctx;
  if (strcmp(c->shard, s->shard) == 0) add_range(&s->ranges, (struct range){c->min, c->max});
  s->last = c->max;
  return true;
}

struct subtraction {
  const char *shard;
  struct range from;
  struct ranges left;
  bool any; // at least one range was subtracted
};

static bool subtract_chunk(void *ctx, const struct chunk *c) {
  struct subtraction *s = ctx;
  struct range r = {key_compare(c->min, s->from.min) < 0 ? s->from.min : c->min,
                    key_compare(c->max, s->from.max) > 0 ? s->from.max : c->max};
  if (key_compare(r.min, r.max) >= 0) return false; // chunk_map_each() takes its upper bound as inclusive
  if (strcmp(c->shard, s->shard) == 0)
    s->any = true;
  else
    add_range(&s->left, r);
  return true;
}

// Removes the ranges that `done` has finished from the list. Returns true if it has removed any.
static bool subtract(struct ranges *l, const struct covered *done) {
  struct subtraction s = {.shard = done->shard, .left = {.arena = l->arena}};
  for (size_t i = 0; i < l->n; i++) {
    s.from = l->list[i];
    chunk_map_each(done->map, (struct shard_point){s.from.min}, (struct shard_point){s.from.max}, subtract_chunk, &s);
  }
  *l = s.left;
  return s.any;
}

static void append_key(bson_t *to, const char *name, struct key k) {
  bson_append_binary(to, name, -1, BSON_SUBTYPE_BINARY, k.data, (uint32_t)k.len);
}

// Returns the ranges in the format of common/node/crud/write_batch.h.
static bson_t *ranges_document(const struct selection *s) {
  struct bson_array array = {.bson = arena_bson(s->ranges.arena)};
  for (size_t i = 0; i < s->ranges.n; i++) {
    bson_t *range = BSON_ARRAY_BEGIN_DOC(&array);
    append_key(range, "min", s->ranges.list[i].min);
    if (key_compare(s->ranges.list[i].max, s->last) != 0) append_key(range, "max", s->ranges.list[i].max);
    bson_array_end_doc(&array, range);
  }
  return array.bson;
}

static bool same_key(const struct chunk_map *a, const struct chunk_map *b) {
  return b != NULL && shard_key_equal_patterns(chunk_map_key(a)->pattern, chunk_map_key(b)->pattern);
}

// Appends ranges that were finished under another shard key. They cannot be subtracted from the current ranges, so the
// shard tests each document against them.
static void append_done(struct bson_array *array, struct arena *a, const struct covered *done) {
  struct selection s = {.shard = done->shard, .ranges = {.arena = a}};
  chunk_map_all(done->map, select_own, &s);
  bson_t *element = BSON_ARRAY_BEGIN_DOC(array);
  bson_append_document(element, "key", -1, chunk_map_key(done->map)->pattern);
  bson_append_array(element, "done", -1, ranges_document(&s));
  bson_array_end_doc(array, element);
}

static const bson_t *what_is_left(const struct coverage *c, const struct chunk_map *m, const struct selection *s) {
  struct bson_array array = bson_array_resume(ranges_document(s));
  for (size_t k = 0; k < c->n; k++)
    if (!same_key(c->done[k].map, m)) append_done(&array, s->ranges.arena, &c->done[k]);
  return array.bson;
}

void coverage_restrict(const struct coverage *c, struct arena *a, const struct chunk_map *m,
                       struct batch_targeting *t) {
  size_t kept = 0;
  t->only = arena_zalloc(a, (t->n + 1) * sizeof *t->only);
  for (size_t i = 0; i < t->n; i++) {
    struct selection s = {.shard = t->targets[i].shard, .ranges = {.arena = a}};
    bool restricted = false;
    if (m != NULL) chunk_map_all(m, select_own, &s);
    for (size_t k = 0; k < c->n; k++) restricted |= !same_key(c->done[k].map, m) || subtract(&s.ranges, &c->done[k]);
    if (m != NULL && s.ranges.n == 0) continue;
    t->targets[kept] = t->targets[i];
    t->only[kept++] = restricted ? what_is_left(c, m, &s) : NULL;
  }
  t->n = kept;
}
