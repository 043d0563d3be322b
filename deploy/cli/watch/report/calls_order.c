#include "deploy/cli/watch/report/calls_order.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/buf.h"

enum {
  MAX_WAITING = 1 << 18,
  INSIDE_US = 50000,
  // A process that resumes can answer a fetch before it has read the requests that arrived during its pause.
  SETTLING_REPLIES = 3,
  SETTLING_US = 90000, // the least time between two of these replies
};

struct attempt_source {
  struct call_attempt *running; // as of the last reply
  size_t n_running, capacity;
  int64_t replies_us[SETTLING_REPLIES]; // the latest ones without a cut, oldest first
  int64_t listed_us;                    // the time of `running`
  struct attempt_source *next;
};

struct attempt_order {
  struct arena *arena;
  struct call_joiner *joiner;
  struct attempt_source *sources;
  struct call_attempt *waiting;
  size_t n, capacity;
  int64_t released_us;  // the attempts before this time have been passed on, unless a running one holds them back
  int64_t overtaken_us; // the same for a time that some source had not reported yet
  struct map *given_up; // the ids of the running attempts that were passed on before their end
};

static void free_order(void *order) {
  struct attempt_order *o = order;
  for (struct attempt_source *s = o->sources; s; s = s->next) free(s->running);
  free(o->waiting);
}

struct attempt_order *attempt_order_new(struct arena *a, struct call_joiner *j) {
  struct attempt_order *o = arena_alloc(a, sizeof *o);
  *o = (struct attempt_order){a, j, .given_up = map_in_arena(a)};
  arena_on_free(a, free_order, o);
  return o;
}

struct attempt_source *attempt_order_add_source(struct attempt_order *o) {
  struct attempt_source *s = arena_alloc(o->arena, sizeof *s);
  *s = (struct attempt_source){.next = o->sources};
  return o->sources = s;
}

// The start of a request that had to wait in its socket is known only to a few milliseconds. A session's attempts do not
// overlap, so any later moment of an attempt gives the same order.
static int64_t position_us(const struct call_attempt *a) {
  return a->start_us + BSON_MIN((a->end_us - a->start_us) / 2, INSIDE_US);
}

static int compare_positions(const void *left, const void *right) {
  const struct call_attempt *a = left, *b = right;
  if (position_us(a) != position_us(b)) return position_us(a) < position_us(b) ? -1 : 1;
  if (a->id == b->id) return a->flags - b->flags; // A correction has one more flag than its attempt.
  return (a->id > b->id) - (a->id < b->id);
}

// Returns the earliest running attempt of each session.
static struct map *running_by_session(struct arena *a, const struct attempt_order *o) {
  struct map *earliest = map_in_arena(a);
  for (const struct attempt_source *s = o->sources; s; s = s->next) {
    for (size_t i = 0; i < s->n_running; i++) {
      struct call_attempt *r = &s->running[i];
      const struct call_attempt *other = map_get(earliest, &r->session, sizeof r->session);
      if (r->session && (!other || r->start_us < other->start_us) && !map_get(o->given_up, &r->id, sizeof r->id))
        (void)map_put(earliest, &r->session, sizeof r->session, r);
    }
  }
  return earliest;
}

// Passes on the sorted attempts before a time. With `must`, a running attempt is given up instead of holding back its session.
static void release_sorted(struct attempt_order *o, int64_t until_us, bool must) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct map *running = running_by_session(a, o);
  size_t kept = 0, i = 0;
  for (; i < o->n && position_us(&o->waiting[i]) < until_us; i++) {
    const struct call_attempt *next = &o->waiting[i];
    const struct call_attempt *earlier = map_get(running, &next->session, sizeof next->session);
    bool is_held = earlier && earlier->start_us < position_us(next);
    if (is_held && !must) {
      o->waiting[kept++] = *next;
      continue;
    }
    if (is_held) {
      (void)map_remove(running, &next->session, sizeof next->session);
      (void)map_put(o->given_up, &earlier->id, sizeof earlier->id, o);
      struct call_attempt lost = *earlier;
      lost.flags |= ATTEMPT_LOST;
      call_joiner_add(o->joiner, &lost);
    }
    call_joiner_add(o->joiner, next);
  }
  memmove(o->waiting + kept, o->waiting + i, (o->n - i) * sizeof *o->waiting);
  o->n -= i - kept;
}

static void release(struct attempt_order *o, int64_t until_us) {
  if (until_us <= o->released_us || !o->n) return;
  qsort(o->waiting, o->n, sizeof *o->waiting, compare_positions);
  release_sorted(o, until_us, false);
  o->released_us = until_us;
}

static void make_room(struct attempt_order *o, size_t n) {
  while (o->n && o->n + n > MAX_WAITING) {
    qsort(o->waiting, o->n, sizeof *o->waiting, compare_positions);
    int64_t until_us = position_us(&o->waiting[o->n / 2]) + 1;
    release_sorted(o, until_us, true);
    o->overtaken_us = BSON_MAX(o->overtaken_us, until_us);
  }
}

static void push(struct attempt_order *o, const struct call_attempt *a) {
  if (!map_remove(o->given_up, &a->id, sizeof a->id)) ARRAY_PUSH(o->waiting, o->n, o->capacity, *a);
}

static bool was_running(const struct attempt_source *s, uint64_t id) {
  for (size_t i = 0; i < s->n_running; i++)
    if (s->running[i].id == id) return true;
  return false;
}

bool attempt_order_add(struct attempt_order *o, struct attempt_source *s, const struct attempt_batch *batch) {
  bool is_complete = true;
  make_room(o, batch->n_ended);
  for (size_t i = 0; i < batch->n_ended; i++) {
    const struct call_attempt *a = &batch->ended[i];
    if (position_us(a) < o->overtaken_us && a->start_us >= s->replies_us[0] && attempt_has_failed(a) &&
        !was_running(s, a->id))
      is_complete = false;
    else
      push(o, a);
  }
  if (batch->has_more) return is_complete;
  s->n_running = 0;
  for (size_t i = 0; i < batch->n_running; i++) {
    const struct call_attempt *a = &batch->running[i];
    if (position_us(a) < o->overtaken_us && a->start_us >= s->listed_us) {
      (void)map_put(o->given_up, &a->id, sizeof a->id, o);
      is_complete = false;
    }
    ARRAY_PUSH(s->running, s->n_running, s->capacity, *a);
  }
  s->listed_us = batch->now_us;
  if (batch->is_cut || batch->now_us - s->replies_us[SETTLING_REPLIES - 1] < SETTLING_US) return is_complete;
  memmove(s->replies_us, s->replies_us + 1, sizeof s->replies_us - sizeof *s->replies_us);
  s->replies_us[SETTLING_REPLIES - 1] = batch->now_us;
  int64_t reported_us = INT64_MAX;
  for (const struct attempt_source *one = o->sources; one; one = one->next)
    reported_us = BSON_MIN(reported_us, one->replies_us[0]);
  release(o, reported_us);
  return is_complete;
}

static void take_running(struct attempt_order *o, struct attempt_source *s, enum attempt_flags flags) {
  make_room(o, s->n_running);
  for (size_t i = 0; i < s->n_running; i++) {
    s->running[i].flags |= flags;
    push(o, &s->running[i]);
  }
  s->n_running = 0;
}

void attempt_order_lose(struct attempt_order *o, struct attempt_source *s, bool has_died) {
  for (size_t i = 0; has_died && i < s->n_running; i++) s->running[i].flags &= ~ATTEMPT_RUNNING;
  take_running(o, s, ATTEMPT_LOST);
}

void attempt_order_finish(struct attempt_order *o) {
  for (struct attempt_source *s = o->sources; s; s = s->next) take_running(o, s, 0);
  release(o, INT64_MAX);
}
