// Stacks and the switch between them.
//
// makecontext() lays out a new stack; every later switch is _setjmp/_longjmp, because swapcontext() costs two system
// calls for a signal mask that never changes (measured: 44 ns against 2.4 us for there and back).
//
// The hardened longjmp of _FORTIFY_SOURCE refuses to jump between stacks.
#undef _FORTIFY_SOURCE
#include "common/net/loop/fiber.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/net/loop/loop.h"

#ifndef __has_feature
#define __has_feature(x) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
enum { STACK_BYTES = 4 * FIBER_STACK_BYTES }; // red zones make frames that much larger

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

// This frame is left for good by a jump, so it must not have the sanitizer's red zones.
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

void stack_enter(struct context *from, struct stack *s) {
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
