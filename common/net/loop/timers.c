// The waits that end by time: a binary heap behind one timer of libuv. Setting a deadline costs no system call.
#include "common/net/loop/timers.h"

#include "common/base/buf.h"
#include "common/base/heap.h"

static bool is_earlier(const void *a, const void *b, const void *unused) {
  return (*(struct wait *const *)a)->at_ms < (*(struct wait *const *)b)->at_ms;
}

static void note_index(void *element, size_t at) {
  (*(struct wait **)element)->heap_at = at + 1;
}

static const struct heap_type earliest_first = {
    .size = sizeof(struct wait *), .precedes = is_earlier, .placed = note_index};

static void ring(uv_timer_t *timer);

// Moves the timer only to an earlier time. If the earliest wait has already ended, the timer fires once without effect.
static void set_timer(struct loop *l) {
  if (!l->n_timed || l->timed[0]->at_ms >= l->wait_timer_at) return;
  l->wait_timer_at = l->timed[0]->at_ms;
  int64_t ms = l->wait_timer_at - loop_now_ms(l);
  (void)uv_timer_start(&l->wait_timer, ring, ms > 0 ? (uint64_t)ms : 0, 0);
}

static void ring(uv_timer_t *timer) {
  struct loop *l = timer->data;
  int64_t now = loop_now_ms(l);
  l->wait_timer_at = INT64_MAX;
  while (l->n_timed && l->timed[0]->at_ms <= now) wait_end(l->timed[0], WAIT_TIMED_OUT);
  set_timer(l);
}

void timers_add(struct loop *l, struct wait *w) {
  l->timed = array_grow(l->timed, &l->cap_timed, l->n_timed + 1, sizeof(struct wait *));
  heap_push(earliest_first, l->timed, &l->n_timed, &w);
  set_timer(l);
}

static void timers_remove(struct loop *l, struct wait *w) {
  if (w->heap_at) heap_remove(earliest_first, l->timed, &l->n_timed, w->heap_at - 1);
  w->heap_at = 0;
}

static void event_remove(struct wait *w) {
  struct event *e = w->event;
  if (w->next == w) {
    e->first = NULL;
  } else {
    w->next->prev = w->prev;
    w->prev->next = w->next;
    if (e->first == w) e->first = w->next;
  }
  w->event = NULL;
}

void wait_end(struct wait *w, enum wait_outcome outcome) {
  if (w->outcome != WAIT_RUNS) return;
  w->outcome = outcome;
  if (w->event) event_remove(w);
  timers_remove(w->op->loop, w);
  w->op->waiting = NULL;
  fiber_ready(w->op->fiber);
}
