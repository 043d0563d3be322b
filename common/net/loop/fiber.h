// Stacks and the switches between them, from which loop.c builds its fibers. Internal to common/net.
#ifndef SHARDLET_NET_FIBER_H
#define SHARDLET_NET_FIBER_H

#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>

// The saved state of a fiber or of the scheduler while it is suspended.
struct context {
  jmp_buf jump;
  const void *stack; // the lowest usable address; NULL for the thread's own stack until the first switch to a fiber
  size_t stack_bytes;
  void *fake_stack; // belongs to the address sanitizer
  void *thread;     // belongs to the thread sanitizer
};

// A stack with a routine that runs on it for as long as the stack lives.
struct stack {
  struct context context;
  uint8_t *mapping;     // the guard region, then the stack
  struct context *from; // the context that last entered it; NULL before the first entry
  void (*routine)(void *arg);
  void *arg;
};

// Maps a stack with a guard region below it. routine(arg) starts at the first switch, and it must never return. The
// process exits if there is no memory for the stack. *s must not be moved afterwards.
void stack_new(struct stack *s, void (*routine)(void *arg), void *arg);
void stack_free(struct stack *s); // `s` must not be the running stack.

// Switches to `s`, and returns when that stack calls stack_leave().
void stack_enter(struct context *from, struct stack *s);
// Switches from the running stack `s` back to the context that entered it. Returns when `s` is entered again.
void stack_leave(struct stack *s);

#endif
