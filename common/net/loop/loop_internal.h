// The internals of a loop, which the files of common/net share.
#ifndef SHARDLET_NET_LOOP_INTERNAL_H
#define SHARDLET_NET_LOOP_INTERNAL_H

#include "common/net/loop/fiber.h"
#include "common/net/loop/loop.h"

struct lookup;
struct operation;
struct wait;

struct fiber {
  struct stack stack;
  struct loop *loop;
  void (*fn)(void *arg);
  void *arg;
  bool parked, token;            // `token` records a fiber_ready() that came while the fiber was not parked
  bool long_work;                // it is ready because it has yielded
  bool probe;                    // see probe.h
  struct fiber *next;            // in one of the loop's lists
  struct memory_account *memory; // charged while the fiber runs; NULL if it runs no command
  char name[24];
};

struct fiber_list {
  struct fiber *first, *last;
};

// An element of a list of functions to run.
struct task {
  void (*fn)(void *arg);
  void *arg;
  struct task *next;
};

struct task_list {
  struct task *first, **end;
};

struct loop {
  uv_loop_t uv;
  struct context context; // the scheduler's own, while a fiber runs
  struct fiber *current;
  struct fiber *alone;       // the fiber that is in fiber_breathe(); only probes run before it resumes
  struct fiber_list ready;   // run in this turn
  struct fiber_list writers; // run when no short work is ready: fiber_join_writers()
  struct fiber_list yielded; // run after the next poll of the network
  struct fiber_list idle;    // ended fibers, kept with their stacks for the next ones
  int64_t writers_due_us;
  uint64_t steps; // incremented before a fiber is resumed, except after fiber_breathe() and for the probes during it
  size_t n_fibers, n_idle;
  size_t least_idle; // the fewest idle fibers since the last trim, which is the number that were not needed
  bool stopping;

  const struct security *security; // security/security.h

  bool cut; // the daemon is cut off the network; see cut.h
  uv_signal_t cut_signals[2];
  int cut_balance;         // the number of cut signals minus the number of join signals
  struct map *cut_exempt;  // the handles of the control connections
  struct remotes *control; // NULL until control_remotes() is called

  struct monitored_host *monitored; // remote/unreached.h

  struct task_list deferred;
  uv_mutex_t posted_lock; // protects `posted`, the only field that other threads access
  struct task_list posted;
  bool posted_waits; // the posted tasks are delayed until no fiber is in fiber_breathe()
  uv_async_t posted_async;
  uv_timer_t trim_timer;
  uv_prepare_t before_poll;

  // Waits that end by time, a heap with the earliest first.
  struct wait **timed;
  size_t n_timed, cap_timed;
  uv_timer_t wait_timer;
  int64_t wait_timer_at; // when wait_timer fires; INT64_MAX = not set

  struct operation *operations; // a ring; NULL when there is none
  struct lookup *lookups;       // the running lookups of host names (address.c)
  struct workers *workers;      // the processes that run scripts (scripts/workers.c); NULL = none
  uint64_t last_operation_id;

  struct {                // trace_notices.c
    struct trace *first;  // the running requests, in the order in which their next notices are due
    int64_t tick_us;      // when the ticker last ran; 0 if there is no ticker
    int64_t ask_until_us; // a request that begins before this time may have been waiting in its socket
    bool used;            // a request has begun since the last tick
  } traces;

  struct task_list at_free;
};

// Suspends the running fiber until all ready fibers have run and the network has been polled.
void fiber_yield(struct loop *l);

// Lets the ready fibers that have short work run first. Call it before a write to a socket. The writes of many requests
// then follow each other, so their reader is woken only once, and the kernel's code and ours do not keep evicting each
// other from the caches. It waits neither for the network nor for fibers that have yielded, and it returns at once if
// no short work is ready and no other writer is waiting.
void fiber_join_writers(struct loop *l);

// Leaves the pending lookups of host names to their threads (address.c).
void lookups_abandon(struct loop *l);

// Runs fn(arg) in loop_free() after all handles are closed, with the newest call first. Use it to free memory that the
// handles need until then.
void loop_at_free(struct loop *l, void (*fn)(void *arg), void *arg);

#endif
