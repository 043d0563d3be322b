// Runs inputs on the stack that the daemons' fibers have: what recurses too deep there is to be found here.
#ifndef SHARDLET_FUZZ_FIBER_STACK_H
#define SHARDLET_FUZZ_FIBER_STACK_H

#include "common/net/loop/fiber.h"

struct input {
  struct stack stack;
  void (*fn)(const uint8_t *data, size_t size);
  const uint8_t *data;
  size_t size;
};

static void run_inputs(void *arg) {
  struct input *i = arg;
  for (;;) {
    i->fn(i->data, i->size);
    stack_leave(&i->stack);
  }
}

static void on_fiber_stack(void (*fn)(const uint8_t *data, size_t size), const uint8_t *data, size_t size) {
  static struct input input;
  static struct context fuzzer;
  input.fn = fn;
  input.data = data;
  input.size = size;
  if (!input.stack.mapping) stack_new(&input.stack, run_inputs, &input);
  stack_enter(&fuzzer, &input.stack);
}

#endif
