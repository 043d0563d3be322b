// See shared_versions.h.
#include "common/store/mvcc/shared_versions.h"

#include "common/base/arena_held.h"
#include "common/base/arena_map.h"
#include "common/base/breath.h"
#include "common/base/heap.h"
#include "common/store/mvcc/view_internal.h"

// A snapshot session has no open view between its reads, so a part outlives its last old reader by this many trims.
enum { KEPT_TRIMS = 50 };

struct passed {                  // a version that had ended when the horizon reached it
  const struct version *version; // NULL once it is admitted
  uint64_t latest;               // the latest end of this version and all before it in the list
};

struct shared {
  struct view_collection part;
  struct history *history;
  size_t counted_bytes;           // the part's contribution to history->index_bytes
  uint64_t base;                  // the earliest time that it serves
  uint64_t built_at;              // the store's time when it was created
  int kept_trims;                 // the number of further trims that the part survives even without a view
  const struct version **waiting; // a heap of the versions that begin after the horizon
  size_t n_waiting, cap_waiting;
  struct passed *passed;
  size_t n_passed, cap_passed;
  struct map *searched; // for the times before the horizon: how much of `passed` has been searched, as a size_t
};

static bool begins_earlier(const void *a, const void *b, const void *context) {
  return (*(struct version *const *)a)->replaced->until < (*(struct version *const *)b)->replaced->until;
}

static const struct heap_type by_beginning = {.size = sizeof(struct version *), .precedes = begins_earlier};

static void free_shared(void *shared) {
  struct shared *x = shared;
  x->history->index_bytes -= x->counted_bytes;
  arena_free(x->part.arena);
}

static struct shared *new_shared(struct store *s, uint32_t number, uint64_t base) {
  struct arena *a = arena_new_uncharged();
  struct shared *x = arena_alloc(a, sizeof *x);
  *x = (struct shared){
      .part = {.arena = a, .number = number, .shared = true, .seen = history_place_after(&s->history, base)},
      .history = &s->history,
      .base = base,
      .built_at = s->last_ts};
  if (!s->shared_parts) s->shared_parts = map_new();
  struct shared *old = map_put(s->shared_parts, &number, sizeof number, x);
  if (old) free_shared(old);
  return x;
}

static void count_bytes(struct shared *x) {
  x->history->index_bytes += arena_bytes(x->part.arena) - x->counted_bytes;
  x->counted_bytes = arena_bytes(x->part.arena);
}

bool shared_parts_are_full(struct view_collection *p) {
  struct shared *x = (struct shared *)p;
  count_bytes(x);
  return x->history->index_bytes > history_index_limit();
}

// Admits a version, or keeps it for a later or an earlier reader.
static void place(struct store *s, struct shared *x, const struct version *version) {
  struct view_collection *p = &x->part;
  breath_tick();
  if (version_holds_at(version, p->horizon)) {
    part_admit(s, p, version);
  } else if (version->until > p->horizon) {
    x->waiting = arena_grow(p->arena, x->waiting, x->n_waiting, &x->cap_waiting, sizeof(struct version *));
    heap_push(by_beginning, x->waiting, &x->n_waiting, &version);
  } else {
    uint64_t latest = x->n_passed ? x->passed[x->n_passed - 1].latest : 0;
    ARENA_PUSH(p->arena, x->passed, x->n_passed, x->cap_passed,
               (struct passed){version, BSON_MAX(latest, version->until)});
  }
}

// The jumps are those of Myers' random-access stack: two consecutive jumps of equal length are joined.
static void link_jump(struct version *version) {
  const struct version *before = version->replaced;
  version->jump = before ? before : version;
  if (!before) return;
  const struct version *far = before->jump;
  version->depth = (before->depth + 1U) & INT32_MAX;
  if (before->depth - far->depth == far->depth - far->jump->depth) version->jump = far->jump;
}

static void take_record(struct store *s, struct shared *x, const struct old_version *o) {
  struct view_collection *p = &x->part;
  const struct version *newest = part_newest(p, o->rid);
  if (o->ts <= (newest ? newest->until : x->base)) return; // it holds at no time that the part serves
  struct version *version = arena_alloc(p->arena, sizeof *version);
  *version = (struct version){.data = o->len ? old_version_bytes(o) : NULL, .rid = o->rid, .until = o->ts};
  part_link(p, version);
  link_jump(version);
  place(s, x, version);
}

static void admit_waiting(struct store *s, struct shared *x) {
  while (x->n_waiting && x->waiting[0]->replaced->until <= x->part.horizon) {
    const struct version *version = x->waiting[0];
    heap_remove(by_beginning, x->waiting, &x->n_waiting, 0);
    place(s, x, version);
  }
}

static void admit_passed(struct store *s, struct shared *x, uint64_t time) {
  if (!x->n_passed || x->passed[x->n_passed - 1].latest <= time) return;
  if (!x->searched) x->searched = map_in_arena(x->part.arena);
  size_t *searched = map_get(x->searched, &time, sizeof time);
  if (!searched) (void)map_put(x->searched, &time, sizeof time, searched = arena_zalloc(x->part.arena, sizeof(size_t)));
  for (struct passed *at = x->passed + x->n_passed; at > x->passed + *searched && at[-1].latest > time;) {
    if (!(--at)->version || !version_holds_at(at->version, time)) continue;
    part_admit(s, &x->part, at->version);
    at->version = NULL;
  }
  *searched = x->n_passed;
}

// Returns the earliest time that an open read-only view shows, or UINT64_MAX if there is no such view.
static uint64_t oldest_view(const struct history *h) {
  uint64_t time = UINT64_MAX;
  for (const struct history_reader *r = h->readers; r; r = r->next)
    if (r->shared_time) time = BSON_MIN(time, r->shared_time);
  return BSON_MAX(time, h->since);
}

struct view_collection *shared_part(const struct view *v, uint32_t number) {
  struct store *s = v->store;
  const struct history *h = &s->history;
  uint64_t time = v->shown;
  struct shared *x = s->shared_parts ? map_get(s->shared_parts, &number, sizeof number) : NULL;
  if (!x || x->part.seen.segment < h->first) x = new_shared(s, number, time);
  // The new part serves all open views, because each of them could otherwise cause another rebuild.
  if (time < x->base) x = new_shared(s, number, BSON_MIN(time, oldest_view(h)));
  if (time < x->built_at) x->kept_trims = KEPT_TRIMS;
  x->part.horizon = BSON_MAX(x->part.horizon, time);
  bool owns_step = !breath.pause;
  if (owns_step) breath = (struct breath){.pause = v->pause, .ctx = v->pause_ctx};
  admit_waiting(s, x);
  for (const struct old_version *o; (o = history_next(h, &x->part.seen));)
    if (o->collection == number) take_record(s, x, o);
  if (owns_step) breath = (struct breath){0};
  admit_passed(s, x, time);
  return &x->part;
}

struct trim {
  struct map *parts;
  uint64_t oldest_view, next_view; // the times of the oldest open view and of a new majority read
  size_t n_views;
};

static bool trim_one(void *trim, const void *key, size_t len, void *shared) {
  const struct trim *t = trim;
  struct shared *x = shared;
  count_bytes(x);
  if (x->kept_trims) x->kept_trims--;
  bool is_outdated = !x->kept_trims && x->built_at < t->oldest_view && x->built_at <= t->next_view;
  // A view sees one version of each document. The next reader and a session between its reads count as two more views.
  // A new part would have to take the waiting versions again.
  bool is_bloated = x->part.n > 2 * (t->n_views + 2) * x->part.n_documents + x->n_waiting;
  if (is_outdated || is_bloated) free_shared(map_remove(t->parts, key, len));
  return true;
}

void shared_parts_trim(struct store *s) {
  const struct history *h = &s->history;
  if (!s->shared_parts || !map_count(s->shared_parts)) return;
  struct trim t = {s->shared_parts, oldest_view(h), h->kept ? BSON_MAX(h->kept, h->since) : UINT64_MAX};
  for (const struct history_reader *r = h->readers; r; r = r->next) t.n_views += r->shared_time != 0;
  map_each(s->shared_parts, trim_one, &t);
}

void shared_parts_free(struct store *s) {
  map_free(s->shared_parts, free_shared);
  s->shared_parts = NULL;
}
