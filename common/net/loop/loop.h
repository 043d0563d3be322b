// The event loop and its fibers. One thread runs the loop, and only that thread touches a daemon's data.
//
// A fiber has its own stack, so code that waits reads from top to bottom. A fiber never runs inside a library's
// callback: the callback marks it ready, and the scheduler resumes it. Only loop_post() may be called from other threads.
//
// The yield rule. A fiber runs without interruption until it yields, and any state can change while it is suspended. So
// a condition that was checked before a yield must be checked again in the step that acts on it.
//
// A function may yield if it can reach a `struct operation`. Most such functions take the operation or a
// `struct request`. Others take an object that holds one, such as a write batch, a scan, a pipeline stage, a work budget
// or a callback's context. Assume that all of these yield unless their contract says otherwise. A function that can reach
// no operation never yields; pass the operation's arena to such a function if it needs memory. Callbacks of libuv and
// of loop_post() and loop_defer() run outside fibers and must not yield.
//
// The compiler does not enforce the rule. Mark code that depends on not yielding with ATOMIC_SECTION() (atomic.h).
#ifndef SHARDLET_NET_LOOP_H
#define SHARDLET_NET_LOOP_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "common/base/error.h"

struct loop;
struct fiber;

// Twice what the deepest recursion takes: documents, expressions and paths of DOC_MAX_DEPTH levels (common/bson/doc.h).
enum { FIBER_STACK_BYTES = 512 * 1024 };

struct loop *loop_new(void);
void loop_run(struct loop *l);  // until loop_stop() and until no fiber is left
void loop_stop(struct loop *l); // from the loop's own thread
void loop_free(struct loop *l);
uv_loop_t *loop_uv(struct loop *l);
int64_t loop_now_ms(const struct loop *l); // monotonic, as of this turn

// Runs fn(arg) in the loop's thread; may be called from any thread.
void loop_post(struct loop *l, void (*fn)(void *arg), void *arg);
// Runs fn(arg) in this turn, after the ready fibers: for what a callback must not do itself.
void loop_defer(struct loop *l, void (*fn)(void *arg), void *arg);

// Starts a fiber (it runs in this turn or the next, never inside this call). name: for the log's "ctx"; copied.
struct fiber *fiber_start(struct loop *l, const char *name, void (*fn)(void *arg), void *arg);
struct fiber *fiber_current(struct loop *l); // NULL outside of fibers
size_t loop_fibers(const struct loop *l);    // alive

// The two primitives; everything else is made of them. fiber_park() returns when fiber_ready() was called for it since
// it parked or just before (one token is remembered). Use the waits of operation.h instead, which know deadlines and
// kills.
void fiber_park(struct loop *l);
void fiber_ready(struct fiber *f);

// In the middle of a long step that no other fiber may see half done: libuv's callbacks run once, so that the network
// and the clock go on, and then this fiber again, before any other. What callbacks do must not concern the step.
void fiber_breathe(struct loop *l);

#endif
