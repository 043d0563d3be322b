// Operations. An operation is the unit of work of a fiber, with an arena, a deadline and a kill flag.
//
// Every command has an operation. Internal work, such as a migration, a refresh or the range deleter, starts its own. A
// function that can reach an operation may yield (see loop.h).
#ifndef SHARDLET_NET_OPERATION_H
#define SHARDLET_NET_OPERATION_H

#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/net/loop/loop.h"

#define OPERATION_NO_DEADLINE INT64_MAX

struct operation {
  struct loop *loop;
  struct fiber *fiber;
  struct arena *arena;
  int64_t deadline_ms;   // in loop_now_ms() time, or OPERATION_NO_DEADLINE
  int32_t deadline_code; // the error at the deadline; ERR_MaxTimeMSExpired for clients
  int32_t killed; // the error code with which it was killed, such as Interrupted or InterruptedAtShutdown; 0 = none
  int64_t slice_start_us;   // when the fiber was last resumed, for op_yield_if_due()
  uint64_t id;              // opid, for currentOp and killOp
  const char *what;         // the name of the command or job, for the server log
  struct operation *parent; // set in a parallel branch
  struct wait *waiting;     // internal: the wait in which it is parked
  size_t branches;          // internal: the number of running parallel branches
  // The currentOp fields of a job that users can see and kill. The document must outlive the operation, or this field
  // must be reset first. It is NULL for internal work that is hidden from users.
  const bson_t *about;
  // This is a member's background work, which shutdown must end. Unlike `what`, the flag stays set while the operation
  // runs a command, and that command does not count as a user's.
  bool background;
  bool control;      // it runs a request from a control connection (remote/control.h)
  void *next, *prev; // internal: the loop's list of operations
};

// The metrics of a running command.
struct effort {
  int64_t keys, docs; // the numbers examined
  int64_t returned;   // documents returned by a member's cursors
  int64_t yields;
  bool sorted; // it sorted in memory because no index provided the order
};

// Returns the metrics of the command that the operation or its parent runs, or NULL if there is none. Does not yield.
struct effort *operation_effort(const struct operation *op);

// Starts a fiber with a new operation and arena, which are freed when fn returns. There is no deadline. `what` is
// copied. A permanent job should call arena_reset(op->arena) between rounds, which is safe because the operation is not
// in the arena. Does not yield.
struct operation *operation_start(struct loop *l, const char *what, void (*fn)(struct operation *op, void *arg),
                                  void *arg);

// Makes the current or next wait of the operation and of its branches fail with `code`. Does not yield.
void operation_kill(struct operation *op, int32_t code);
// Kills all operations of the loop for which pick() returns true, or all of them if pick is NULL.
void operations_kill(struct loop *l, int32_t code, bool (*pick)(void *ctx, const struct operation *op), void *ctx);
void operations_each(struct loop *l, bool (*fn)(void *ctx, struct operation *op), void *ctx);
struct operation *operation_find(struct loop *l, uint64_t id);

// Sets the deadline to `ms` from now, unless the current deadline is earlier. The old deadline is never restored.
void op_deadline_in(struct operation *op, int64_t ms, int32_t code);
// Fails if the operation was killed or its deadline has passed. Does not yield.
[[nodiscard]] bool op_check(struct operation *op, struct error *err);

// The following waits fail if the operation is killed or its deadline passes. trace.h says how to name a wait.
//
// Such a failure lasts, so every later wait and check reports it too. If bounded work must finish in any case, it can
// therefore discard the result of a sleep or a yield, and it then loses only the pause. But a failed wait does not yield,
// so a loop that waits for another fiber must end at the failure, or else it blocks the whole process. A job without a
// deadline can also reset `killed` before each wait, as those do that wait for their own fibers to end.
[[nodiscard]] bool op_sleep(struct operation *op, int64_t ms, struct error *err);
// Lets the other fibers run once. Also fails if the command has exceeded its memory limit.
[[nodiscard]] bool op_yield(struct operation *op, struct error *err);
// Yields if the fiber has run for more than a millisecond.
[[nodiscard]] bool op_yield_if_due(struct operation *op, struct error *err);
// Returns true if a yield is due, so that the caller can save its scans first. Does not yield.
bool op_yield_due(const struct operation *op);

// Runs job(arg) in libuv's thread pool and waits for it. A kill does not cancel the job or end the wait.
void op_run_in_pool(struct operation *op, void (*job)(void *arg), void *arg);

// Runs fn for each i from 0 to n - 1 and waits for all calls. Each call has its own fiber and operation, which shares
// this operation's deadline and kill. fn must store its own results. If n is 1, fn runs in this fiber.
void op_parallel(struct operation *op, size_t n, void (*fn)(struct operation *op, size_t i, void *ctx), void *ctx);
// Kills the other branches of the same op_parallel() with CallbackCanceled. Does not yield.
void op_end_siblings(const struct operation *op);

// Calls step() until it fails or sets *more to false. *more is true before each call. Each call gets a new op->arena,
// so the memory of a long loop does not accumulate, and the locks of a failed step are released. The extra fields of
// err are copied to the original arena.
[[nodiscard]] bool op_in_batches(struct operation *op,
                                 bool (*step)(struct operation *op, void *ctx, bool *more, struct error *err),
                                 void *ctx, struct error *err);

// A condition variable for fibers. A signal is not remembered, so check the condition, wait, and check it again. The
// event must stay at its address while a fiber waits on it.
struct event {
  struct wait *first;
};
[[nodiscard]] bool event_wait(struct operation *op, struct event *e, struct error *err);
// Like event_wait(), but after `ms` it sets *timed_out and returns false without an error.
[[nodiscard]] bool event_wait_for(struct operation *op, struct event *e, int64_t ms, bool *timed_out,
                                  struct error *err);
void event_signal(struct event *e); // Wakes all current waiters. Does not yield.

// A lock that fibers acquire in order of arrival. Use it to serialize long work, such as refreshes, and not to protect
// data.
struct mutex {
  bool held;
  struct event freed;
};
[[nodiscard]] bool mutex_lock(struct operation *op, struct mutex *m, struct error *err);
void mutex_unlock(struct mutex *m);

#endif
