// One wait of one fiber, and the heap of waits that end by time. Internal to common/net.
#ifndef SHARDLET_NET_TIMERS_H
#define SHARDLET_NET_TIMERS_H

#include "common/net/loop/loop_internal.h"
#include "common/net/loop/operation.h"

enum wait_outcome { WAIT_RUNS, WAIT_SIGNALLED, WAIT_TIMED_OUT, WAIT_KILLED };

// A wait lives on the waiting fiber's stack. It ends only once, because the code that ends it removes it from the
// event's list and from the heap.
struct wait {
  struct operation *op;
  struct event *event;      // NULL when only time or a kill ends it
  struct wait *next, *prev; // the ring of the waits for the same event
  int64_t at_ms;            // when it times out; INT64_MAX = never
  size_t heap_at;           // its position in loop->timed plus 1; 0 = not in the heap
  enum wait_outcome outcome;
};

void timers_add(struct loop *l, struct wait *w);

// Ends a wait that has not ended yet, and makes its fiber ready.
void wait_end(struct wait *w, enum wait_outcome outcome);

#endif
