// The scheduler. It runs the ready fibers between two polls of the network, and never inside a callback of libuv.
#include "common/net/loop/loop.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/probe.h"
#include "common/net/loop/steps.h"
#include "common/net/server/cut.h"

enum {
  IDLE_STACKS = 16, // this many idle stacks are always kept, and further ones only while they are needed regularly
  TRIM_MS = 1000,
  RUNS_PER_TURN = 2000, // fibers that wake each other must not keep the network waiting
  // How long writers wait for short work before the scheduler runs them first (fiber_join_writers()).
  WRITERS_WAIT_US = 250,
};

static void list_add(struct fiber_list *list, struct fiber *f) {
  f->next = NULL;
  if (list->last)
    list->last->next = f;
  else
    list->first = f;
  list->last = f;
}

static struct fiber *list_take(struct fiber_list *list) {
  struct fiber *f = list->first;
  if (!f) return NULL;
  list->first = f->next;
  if (!list->first) list->last = NULL;
  return f;
}

static void task_add(struct task_list *list, void (*fn)(void *arg), void *arg) {
  struct task *t = object_new(sizeof *t);
  *t = (struct task){.fn = fn, .arg = arg};
  if (!list->first) list->end = &list->first;
  *list->end = t;
  list->end = &t->next;
}

static bool task_run_first(struct task_list *list) {
  struct task *t = list->first;
  if (!t) return false;
  list->first = t->next;
  struct task run = *t;
  free(t);
  run.fn(run.arg);
  return true;
}

// --- fibers ---

static void fiber_routine(void *arg) {
  struct fiber *f = arg;
  for (;;) { // an idle fiber is reused with a new fn
    f->fn(f->arg);
    f->fn = NULL;
    stack_leave(&f->stack);
  }
}

struct fiber *fiber_start(struct loop *l, const char *name, void (*fn)(void *arg), void *arg) {
  struct fiber *f = list_take(&l->idle);
  if (f) {
    l->n_idle--;
    if (l->n_idle < l->least_idle) l->least_idle = l->n_idle;
  } else {
    f = object_new(sizeof *f);
    f->loop = l;
    stack_new(&f->stack, fiber_routine, f);
  }
  f->fn = fn;
  f->arg = arg;
  f->memory = NULL;
  f->parked = f->token = f->probe = false;
  size_t n = strnlen(name, sizeof f->name - 1);
  memcpy(f->name, name, n);
  f->name[n] = 0;
  l->n_fibers++;
  list_add(&l->ready, f);
  return f;
}

static void fiber_destroy(struct fiber *f) {
  stack_free(&f->stack);
  free(f);
}

// Frees the idle stacks that were not needed since the last call.
static void trim_idle(uv_timer_t *timer) {
  struct loop *l = timer->data;
  size_t keep = l->n_idle - l->least_idle;
  if (keep < IDLE_STACKS) keep = IDLE_STACKS;
  while (l->n_idle > keep) {
    fiber_destroy(list_take(&l->idle));
    l->n_idle--;
  }
  l->least_idle = l->n_idle;
  if (l->n_idle <= IDLE_STACKS) (void)uv_timer_stop(timer);
}

static void fiber_end(struct loop *l, struct fiber *f) {
  l->n_fibers--;
  f->next = l->idle.first; // reuse the most recent stack first, because it is the most likely to be cached
  l->idle.first = f;
  if (!l->idle.last) l->idle.last = f;
  l->n_idle++;
  if (l->n_idle > IDLE_STACKS && !uv_is_active((uv_handle_t *)&l->trim_timer)) {
    l->least_idle = l->n_idle;
    (void)uv_timer_start(&l->trim_timer, trim_idle, TRIM_MS, TRIM_MS);
  }
}

static void fiber_run(struct loop *l, struct fiber *f) {
  l->current = f;
  f->long_work = false;
  log_set_context(f->name);
  memory_charge_to(f->memory);
  stack_enter(&l->context, &f->stack);
  memory_charge_to(NULL);
  step_end(l);
  l->current = NULL;
  if (!f->fn) fiber_end(l, f);
}

struct fiber *fiber_current(struct loop *l) {
  return l->current;
}

size_t loop_fibers(const struct loop *l) {
  return l->n_fibers;
}

void fiber_park(struct loop *l) {
  atomic_section_forbid();
  struct fiber *f = l->current;
  if (f->token) {
    f->token = false;
    return;
  }
  f->parked = true;
  stack_leave(&f->stack);
}

void fiber_ready(struct fiber *f) {
  if (!f->parked) {
    f->token = true;
    return;
  }
  f->parked = false;
  list_add(&f->loop->ready, f);
}

void fiber_yield(struct loop *l) {
  atomic_section_forbid();
  struct fiber *f = l->current;
  f->long_work = true;
  list_add(&l->yielded, f);
  stack_leave(&f->stack);
}

static bool short_work_is_next(const struct loop *l) {
  return l->ready.first && !l->ready.first->long_work;
}

void fiber_join_writers(struct loop *l) {
  atomic_section_forbid();
  if (l->alone || (!short_work_is_next(l) && !l->writers.first)) return;
  struct fiber *f = l->current;
  if (!l->writers.first) l->writers_due_us = clock_mono_us() + WRITERS_WAIT_US;
  list_add(&l->writers, f);
  stack_leave(&f->stack);
}

void fiber_breathe(struct loop *l) {
  const char *section = atomic_section_begin(NULL); // a probe may wait although this fiber must not
  struct memory_account *account = memory_charge_to(NULL);
  int64_t ticks = step_earlier_ticks + step_ticks;
  step_earlier_ticks = 0; // the probes have steps of their own
  l->alone = l->current;
  stack_leave(&l->current->stack);
  step_earlier_ticks = ticks;
  memory_charge_to(account);
  atomic_section_end(&section);
}

void fiber_make_probe(struct fiber *f) {
  f->probe = true;
}

bool fiber_runs_during_a_step(const struct loop *l) {
  return l->alone != NULL;
}

void fiber_end_probe(struct loop *l) {
  struct fiber *f = l->current;
  f->probe = false;
  if (!l->alone) return;
  list_add(&l->ready, f);
  stack_leave(&f->stack);
}

// --- the loop ---

static void run_posted(uv_async_t *async) {
  struct loop *l = async->data;
  l->posted_waits = l->alone != NULL;
  while (!l->posted_waits) {
    uv_mutex_lock(&l->posted_lock);
    struct task_list now = l->posted;
    l->posted.first = NULL;
    uv_mutex_unlock(&l->posted_lock);
    if (!now.first) return;
    while (task_run_first(&now)) continue;
  }
}

// Runs before every poll. The poll must not block if a timer, or another callback earlier in libuv's iteration, has
// just made work ready. uv_stop() does not end the iteration, but only makes the poll return at once.
static void before_poll(uv_prepare_t *prepare) {
  struct loop *l = prepare->data;
  if (l->ready.first || l->deferred.first || (l->stopping && !l->n_fibers)) uv_stop(&l->uv);
}

static void timers_init(struct loop *l) {
  (void)uv_timer_init(&l->uv, &l->wait_timer);
  l->wait_timer.data = l;
  l->wait_timer_at = INT64_MAX;
}

static void timers_close(struct loop *l) {
  uv_close((uv_handle_t *)&l->wait_timer, NULL);
}

struct loop *loop_new(void) {
  struct loop *l = object_new(sizeof *l);
  int rc = uv_loop_init(&l->uv);
  if (!rc) rc = uv_mutex_init(&l->posted_lock);
  if (!rc) rc = uv_async_init(&l->uv, &l->posted_async, run_posted);
  if (!rc) rc = uv_timer_init(&l->uv, &l->trim_timer);
  if (!rc) rc = uv_prepare_init(&l->uv, &l->before_poll);
  if (!rc) rc = uv_prepare_start(&l->before_poll, before_poll);
  if (rc) log_fatal("CONTROL", "Cannot set up the event loop", "reason:s", uv_strerror(rc));
  l->uv.data = l;
  l->posted_async.data = l->trim_timer.data = l->before_poll.data = l;
  timers_init(l);
  cut_init(l);
  return l;
}

// Runs the probes of a list. The other fibers keep their order.
static void run_probes(struct loop *l, struct fiber_list *list) {
  struct fiber_list all = *list, probes = {0};
  *list = (struct fiber_list){0};
  for (struct fiber *f; (f = list_take(&all));) list_add(f->probe ? &probes : list, f);
  for (struct fiber *f; (f = list_take(&probes));) fiber_run(l, f);
}

// If a fiber is in fiber_breathe(), runs the probes and then resumes that fiber. Returns false if it has called
// fiber_breathe() again.
static bool run_alone(struct loop *l) {
  struct fiber *f = l->alone;
  if (f) {
    run_probes(l, &l->writers);
    run_probes(l, &l->ready);
  }
  l->alone = NULL;
  if (f) fiber_run(l, f);
  if (!l->alone && l->posted_waits) run_posted(&l->posted_async);
  return !l->alone;
}

static struct fiber *take_next(struct loop *l) {
  bool write = l->writers.first && (!short_work_is_next(l) || clock_mono_us() >= l->writers_due_us);
  l->steps++;
  return list_take(write ? &l->writers : &l->ready);
}

// Runs the ready fibers and then the deferred tasks, until none is left or RUNS_PER_TURN is reached.
static void run_ready(struct loop *l) {
  for (int i = 0; i < RUNS_PER_TURN && run_alone(l); i++) {
    struct fiber *f = take_next(l);
    if (f)
      fiber_run(l, f);
    else if (task_run_first(&l->deferred))
      step_end(l);
    else
      break;
  }
  log_set_context("loop");
}

static void wake_yielded(struct loop *l) {
  struct fiber *f;
  while ((f = list_take(&l->yielded))) list_add(&l->ready, f);
}

void loop_run(struct loop *l) {
  while (!l->stopping || l->n_fibers) {
    run_ready(l);
    if (l->stopping && !l->n_fibers) break;
    bool busy = l->alone || l->ready.first || l->writers.first || l->yielded.first || l->deferred.first;
    (void)uv_run(&l->uv, busy ? UV_RUN_NOWAIT : UV_RUN_ONCE);
    step_end(l);
    wake_yielded(l);
  }
}

void loop_stop(struct loop *l) {
  l->stopping = true;
}

// Closes the loop's own handles, and completes the closes that others have begun. It waits for the requests in the
// thread pool, which end by themselves. A handle that its owner has not closed is leaked.
static void drain(struct loop *l) {
  uv_close((uv_handle_t *)&l->posted_async, NULL);
  uv_close((uv_handle_t *)&l->trim_timer, NULL);
  uv_close((uv_handle_t *)&l->before_poll, NULL);
  timers_close(l);
  cut_close(l);
  for (int i = 0; i < 100 && uv_loop_alive(&l->uv); i++) (void)uv_run(&l->uv, UV_RUN_NOWAIT);
  while (l->uv.active_reqs.count) (void)uv_run(&l->uv, UV_RUN_ONCE);
}

void loop_free(struct loop *l) {
  lookups_abandon(l);
  run_posted(&l->posted_async);
  while (task_run_first(&l->deferred)) continue;
  drain(l);
  while (task_run_first(&l->at_free)) continue;
  if (uv_loop_close(&l->uv) != 0) log_warn("CONTROL", "The event loop ended with open handles", NULL);
  struct fiber *f;
  while ((f = list_take(&l->idle))) fiber_destroy(f);
  uv_mutex_destroy(&l->posted_lock);
  free(l->timed);
  free(l);
}

uv_loop_t *loop_uv(struct loop *l) {
  return &l->uv;
}

int64_t loop_now_ms(const struct loop *l) {
  return (int64_t)uv_now(&l->uv);
}

void loop_post(struct loop *l, void (*fn)(void *arg), void *arg) {
  uv_mutex_lock(&l->posted_lock);
  task_add(&l->posted, fn, arg);
  uv_mutex_unlock(&l->posted_lock);
  (void)uv_async_send(&l->posted_async);
}

void loop_defer(struct loop *l, void (*fn)(void *arg), void *arg) {
  task_add(&l->deferred, fn, arg);
}

void loop_at_free(struct loop *l, void (*fn)(void *arg), void *arg) {
  struct task *t = object_new(sizeof *t);
  *t = (struct task){.fn = fn, .arg = arg, .next = l->at_free.first};
  l->at_free.first = t;
}
