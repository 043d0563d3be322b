// See shared_versions.h.
#include "common/store/mvcc/shared_versions.h"

#include "common/base/arena_held.h"
#include "common/base/heap.h"
#include "common/store/mvcc/view_internal.h"

struct shared {
  struct view_collection part;
  uint64_t base;            // the earliest time that it serves
  uint64_t built_at;        // the store's time when it was created
  struct version **waiting; // a heap of the versions that begin after the horizon
  size_t n_waiting, cap_waiting;
};

static bool begins_earlier(const void *a, const void *b, const void *context) {
  return (*(struct version *const *)a)->replaced->until < (*(struct version *const *)b)->replaced->until;
}

static const struct heap_type by_beginning = {.size = sizeof(struct version *), .precedes = begins_earlier};

static void free_shared(void *shared) {
  arena_free(((struct shared *)shared)->part.arena);
}

static struct shared *new_shared(struct store *s, uint32_t number, uint64_t base) {
  struct arena *a = arena_new_uncharged();
  struct shared *x = arena_alloc(a, sizeof *x);
  *x = (struct shared){
      .part = {.arena = a, .number = number, .shared = true, .seen = history_place_after(&s->history, base)},
      .base = base,
      .built_at = s->last_ts};
  if (!s->shared_parts) s->shared_parts = map_new();
  struct shared *old = map_put(s->shared_parts, &number, sizeof number, x);
  if (old) free_shared(old);
  return x;
}

static void take_record(struct store *s, struct shared *x, const struct old_version *o) {
  struct view_collection *p = &x->part;
  struct version *newest = part_newest(p, o->rid);
  if (o->ts <= (newest ? newest->last->until : x->base)) return; // it holds at no time that the part serves
  struct version *version = arena_alloc(p->arena, sizeof *version);
  *version = (struct version){.data = o->len ? old_version_bytes(o) : NULL, .rid = o->rid, .until = o->ts};
  if (!newest) {
    version->last = version;
    return part_add(s, p, version);
  }
  version->replaced = newest->last;
  newest->last = version;
  x->waiting = arena_grow(p->arena, x->waiting, x->n_waiting, &x->cap_waiting, sizeof(struct version *));
  heap_push(by_beginning, x->waiting, &x->n_waiting, &version);
}

static void admit_waiting(struct store *s, struct shared *x) {
  while (x->n_waiting && x->waiting[0]->replaced->until <= x->part.horizon) {
    struct version *version = x->waiting[0];
    heap_remove(by_beginning, x->waiting, &x->n_waiting, 0);
    version->last = version->replaced->last;
    part_add(s, &x->part, version);
  }
}

// Returns the earliest time that an open read-only view shows, or UINT64_MAX if there is no such view.
static uint64_t oldest_view(const struct history *h) {
  uint64_t time = UINT64_MAX;
  for (const struct history_reader *r = h->readers; r; r = r->next)
    if (r->shared_time) time = BSON_MIN(time, r->shared_time);
  return BSON_MAX(time, h->since);
}

struct view_collection *shared_part(struct store *s, uint32_t number, uint64_t time) {
  const struct history *h = &s->history;
  struct shared *x = s->shared_parts ? map_get(s->shared_parts, &number, sizeof number) : NULL;
  if (!x || x->part.seen.segment < h->first) x = new_shared(s, number, time);
  // The new part serves all open views, because each of them could otherwise cause another rebuild.
  if (time < x->base) x = new_shared(s, number, BSON_MIN(time, oldest_view(h)));
  for (const struct old_version *o; (o = history_next(h, &x->part.seen));)
    if (o->collection == number) take_record(s, x, o);
  x->part.horizon = BSON_MAX(x->part.horizon, time);
  admit_waiting(s, x);
  return &x->part;
}

struct trim {
  struct map *parts;
  uint64_t oldest_view, next_view; // the times of the oldest open view and of a new majority read
};

static bool trim_one(void *trim, const void *key, size_t len, void *shared) {
  const struct trim *t = trim;
  uint64_t built_at = ((const struct shared *)shared)->built_at;
  if (built_at < t->oldest_view && built_at <= t->next_view) free_shared(map_remove(t->parts, key, len));
  return true;
}

void shared_parts_trim(struct store *s) {
  const struct history *h = &s->history;
  if (!s->shared_parts || !map_count(s->shared_parts)) return;
  struct trim t = {s->shared_parts, oldest_view(h), h->kept ? BSON_MAX(h->kept, h->since) : UINT64_MAX};
  map_each(s->shared_parts, trim_one, &t);
}

void shared_parts_free(struct store *s) {
  map_free(s->shared_parts, free_shared);
  s->shared_parts = NULL;
}
