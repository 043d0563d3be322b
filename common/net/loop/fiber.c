// Stacks and the switch between them.
//
// makecontext() lays out a new stack; every later switch is _setjmp/_longjmp, because swapcontext() costs two system
// calls for a signal mask that never changes (measured: 44 ns against 2.4 us for a round trip).
//
// The hardened longjmp of _FORTIFY_SOURCE refuses to jump between stacks.
#undef _FORTIFY_SOURCE
#include "common/net/loop/fiber.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/stack_growth.h"
#include "common/net/loop/loop.h"

#ifndef __has_feature
#define __has_feature(x) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
enum { STACK_BYTES = 4 * FIBER_STACK_BYTES }; // the sanitizer's red zones enlarge the frames

static void announce_stack(struct context *c) {}

static void announce_switch(struct context *from, const struct context *to) {
  __sanitizer_start_switch_fiber(&from->fake_stack, to->stack, to->stack_bytes);
}

static void finish_switch(void *fake, struct context *came_from) {
  __sanitizer_finish_switch_fiber(fake, &came_from->stack, &came_from->stack_bytes);
}

static void forget_stack(struct context *c) {
  ASAN_UNPOISON_MEMORY_REGION(c->stack, c->stack_bytes); // the addresses may be mapped again for something else
}
#elif defined(__SANITIZE_THREAD__) || __has_feature(thread_sanitizer)
#include <sanitizer/tsan_interface.h>
enum { STACK_BYTES = 4 * FIBER_STACK_BYTES };

static void announce_stack(struct context *c) {
  c->thread = __tsan_create_fiber(0);
}

static void announce_switch(struct context *from, const struct context *to) {
  if (!from->thread) from->thread = __tsan_get_current_fiber(); // the thread's own stack
  __tsan_switch_to_fiber(to->thread, 0);
}

static void finish_switch(void *fake, struct context *came_from) {}

static void forget_stack(struct context *c) {
  __tsan_destroy_fiber(c->thread);
}
#else
enum { STACK_BYTES = FIBER_STACK_BYTES };

static void announce_stack(struct context *c) {}

static void announce_switch(struct context *from, const struct context *to) {}

static void finish_switch(void *fake, struct context *came_from) {}

static void forget_stack(struct context *c) {}
#endif

// A frame that is larger than the guard could skip it. The size is a multiple of every page size, and costs no memory.
enum { GUARD_BYTES = 256 * 1024 };

void stack_new(struct stack *s, void (*routine)(void *arg), void *arg) {
  uint8_t *base = mmap(NULL, STACK_BYTES + GUARD_BYTES, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  if (base == MAP_FAILED || mprotect(base, GUARD_BYTES, PROT_NONE) != 0) {
    log_fatal("CONTROL", "No memory for another fiber's stack", "reason:s", strerror(errno));
  }
  *s = (struct stack){.mapping = base,
                      .context = {.stack = base + GUARD_BYTES, .stack_bytes = STACK_BYTES},
                      .routine = routine,
                      .arg = arg};
  announce_stack(&s->context);
}

void stack_free(struct stack *s) {
  forget_stack(&s->context);
  (void)munmap(s->mapping, s->context.stack_bytes + GUARD_BYTES);
  s->mapping = NULL;
}

// Where a new stack begins. makecontext() passes ints, so the address comes in two halves.
static void begin(unsigned high, unsigned low) {
  struct stack *s = (struct stack *)((uintptr_t)high << 32 | low); // NOLINT(performance-no-int-to-ptr)
  finish_switch(NULL, s->from);
  s->routine(s->arg);
}

// A jump leaves this frame and never returns to it, so it must not have the sanitizer's red zones.
__attribute__((no_sanitize("address"))) static void enter_first(struct stack *s) {
  ucontext_t start;
  (void)getcontext(&start);
  start.uc_stack.ss_sp = s->mapping + GUARD_BYTES;
  start.uc_stack.ss_size = s->context.stack_bytes;
  start.uc_link = NULL;
  uintptr_t at = (uintptr_t)s;
  makecontext(&start, (void (*)(void))begin, 2, (unsigned)(at >> 32), (unsigned)at);
  (void)setcontext(&start);
}

static void switch_to(struct context *from, struct stack *s) {
  bool first = !s->from;
  s->from = from;
  announce_switch(from, &s->context);
  if (_setjmp(from->jump) == 0) {
    if (first) enter_first(s);
    _longjmp(s->context.jump, 1);
  }
  finish_switch(from->fake_stack, &s->context);
}

void stack_leave(struct stack *from) {
  announce_switch(&from->context, from->from);
  if (_setjmp(from->context.jump) == 0) _longjmp(from->from->jump, 1);
  finish_switch(from->context.fake_stack, from->from);
}

// --- further stacks of a fiber (common/base/stack_growth.h) ---

enum {
  LOW_BYTES = STACK_BYTES / 8 * 5, // exceeds the need of the deepest other recursion, which is half a stack
  MAX_SPARE_EXTENSIONS = 16,
};

struct extension {
  struct stack stack;
  void (*fn)(void *arg);
  void *arg;
  struct extension *next_spare;
};

static thread_local struct stack *running; // the first stack of the running fiber, or NULL
static thread_local struct extension *spares;
static thread_local size_t n_spares;

static void set_running(struct stack *s) {
  running = s;
  stack_growth.low_mark = s ? (uintptr_t)s->context.stack + LOW_BYTES : 0;
}

static void extension_routine(void *arg) {
  for (struct extension *e = arg;; stack_leave(&e->stack)) e->fn(e->arg);
}

static struct extension *take_extension(void) {
  struct extension *e = spares;
  if (e) {
    spares = e->next_spare;
    n_spares--;
    return e;
  }
  e = object_new(sizeof *e);
  stack_new(&e->stack, extension_routine, e);
  return e;
}

static void release_extension(struct extension *e) {
  if (n_spares == MAX_SPARE_EXTENSIONS) {
    stack_free(&e->stack);
    free(e);
    return;
  }
  e->next_spare = spares;
  spares = e;
  n_spares++;
}

// The fiber may yield and resume on the extension. Its context must describe that stack meanwhile, for the sanitizers
// and for the low mark.
static void continue_on(struct stack *fiber, const struct context *c) {
  fiber->context.stack = c->stack;
  fiber->context.thread = c->thread;
  set_running(fiber);
}

static void call_on_extension(void (*fn)(void *arg), void *arg) {
  struct stack *fiber = running;
  struct context caller = {.stack = fiber->context.stack, .stack_bytes = STACK_BYTES, .thread = fiber->context.thread};
  struct extension *e = take_extension();
  e->fn = fn;
  e->arg = arg;
  continue_on(fiber, &e->stack.context);
  switch_to(&caller, &e->stack);
  continue_on(fiber, &caller);
  release_extension(e);
}

void stack_enter(struct context *from, struct stack *s) {
  struct stack *outer = running;
  stack_growth.call = call_on_extension;
  set_running(s);
  switch_to(from, s);
  set_running(outer);
}
