// Starts the fibers that run a member's background work, and ends them when the member stops.
#include <stdio.h>
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/node/node.h"
#include "common/node/internal.h"

struct background {
  struct node *node;
  void (*fn)(struct operation *op, void *arg);
  void *arg;
};

static void run_background(struct operation *op, void *arg) {
  struct background b = *(struct background *)arg;
  free(arg);
  b.fn(op, b.arg);
  b.node->own->fibers--;
  event_signal(&b.node->own->fiber_ended);
}

void node_background(struct node *n, const char *what, void (*fn)(struct operation *op, void *arg), void *arg) {
  struct background *b = object_new(sizeof *b);
  *b = (struct background){.node = n, .fn = fn, .arg = arg};
  n->own->fibers++;
  char name[128];
  (void)snprintf(name, sizeof name, "node: %s", what);
  operation_start(n->loop, name, run_background, b)->background = true;
}

static bool is_background(void *ctx, const struct operation *op) {
  return op->background;
}

void node_end_background(struct operation *op, struct node *n) {
  operations_kill(n->loop, ERR_InterruptedAtShutdown, is_background, NULL);
  while (n->own->fibers && event_wait(op, &n->own->fiber_ended, NULL)) continue;
}
