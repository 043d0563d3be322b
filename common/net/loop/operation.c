// The lifetime of operations, their deadlines, and how they are killed.
#include "common/net/loop/operation.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/timers.h"
#include "common/net/loop/trace.h"

struct start {
  struct operation *op;
  void (*fn)(struct operation *op, void *arg);
  void *arg;
};

// An operation has its own allocation outside its arena, because a job may reset that arena.
struct operation_block {
  struct operation op;
  struct start start;
  int64_t started_us;
  uint64_t event_time;
  struct concern_state concern;
  struct coordination_state coordination;
  struct running_command command;
  bool has_connection, has_random_input;
  struct trace *trace;
  struct wait_scope *scope;
  char *wait_reason; // see operation_keep_wait_reason(); NULL = none
  char what[];
};

static void ring_add(struct loop *l, struct operation *op) {
  struct operation *first = l->operations;
  if (!first) {
    op->next = op->prev = l->operations = op;
    return;
  }
  struct operation *last = first->prev;
  op->next = first;
  op->prev = last;
  last->next = first->prev = op;
}

static void ring_remove(struct loop *l, struct operation *op) {
  struct operation *next = op->next, *prev = op->prev;
  if (next == op) {
    l->operations = NULL;
    return;
  }
  next->prev = prev;
  prev->next = next;
  if (l->operations == op) l->operations = next;
}

struct operation *operation_new(struct loop *l, struct arena *a, const char *what) {
  size_t len = strlen(what) + 1;
  struct operation_block *b = object_new(sizeof *b + len);
  memcpy(b->what, what, len);
  b->op = (struct operation){.loop = l,
                             .arena = a,
                             .deadline_ms = OPERATION_NO_DEADLINE,
                             .deadline_code = ERR_MaxTimeMSExpired,
                             .id = ++l->last_operation_id,
                             .what = b->what};
  b->started_us = clock_mono_us();
  ring_add(l, &b->op);
  return &b->op;
}

int64_t operation_started_us(const struct operation *op) {
  return ((const struct operation_block *)op)->started_us;
}

struct request *operation_request(const struct operation *op) {
  return ((const struct operation_block *)op)->command.request;
}

struct running_command operation_command(const struct operation *op) {
  return ((const struct operation_block *)op)->command;
}

void operation_runs(struct operation *op, struct running_command command) {
  ((struct operation_block *)op)->command = command;
}

void operation_note_connection(struct operation *op) {
  ((struct operation_block *)op)->has_connection = true;
}

bool operation_serves_client(const struct operation *op) {
  while (op->parent) op = op->parent;
  return ((const struct operation_block *)op)->has_connection && !op->control;
}

void operation_note_random_input(struct operation *op) {
  for (; op; op = op->parent) ((struct operation_block *)op)->has_random_input = true;
}

bool operation_has_random_input(const struct operation *op) {
  return ((const struct operation_block *)op)->has_random_input;
}

struct effort *operation_effort(const struct operation *op) {
  while (op && !operation_request(op)) op = op->parent;
  return op ? operation_command(op).effort : NULL;
}

struct trace *operation_trace(const struct operation *op) {
  while (op->parent && !((const struct operation_block *)op)->trace) op = op->parent;
  return ((const struct operation_block *)op)->trace;
}

void operation_set_trace(struct operation *op, struct trace *t) {
  ((struct operation_block *)op)->trace = t;
}

struct wait_scope **operation_scope(struct operation *op) {
  return &((struct operation_block *)op)->scope;
}

void operation_note_event(struct operation *op, uint64_t ts) {
  for (; op; op = op->parent) {
    struct operation_block *b = (struct operation_block *)op;
    if (ts > b->event_time) b->event_time = ts;
  }
}

uint64_t operation_event_time(const struct operation *op) {
  return ((const struct operation_block *)op)->event_time;
}

struct concern_state *operation_concern(struct operation *op) {
  while (op->parent) op = op->parent;
  return &((struct operation_block *)op)->concern;
}

struct coordination_state *operation_coordination(struct operation *op) {
  return &((struct operation_block *)op)->coordination;
}

const struct coordinated_work *operation_work(struct operation *op) {
  while (op->parent && !operation_coordination(op)->work) op = op->parent;
  return operation_coordination(op)->work;
}

bool operation_may_write(struct operation *op, struct error *err) {
  int32_t code = operation_concern(op)->unconfirmed;
  return !code || error_set(err, code, "the operation is incomplete, because a majority has not stored its first part");
}

void operation_keep_wait_reason(struct operation *op, const char *reason) {
  struct operation_block *b = (struct operation_block *)op;
  if (!b->wait_reason) b->wait_reason = bson_strdup(reason);
}

static void forget_wait_reason(struct operation *op) {
  struct operation_block *b = (struct operation_block *)op;
  bson_free(b->wait_reason);
  b->wait_reason = NULL;
}

void operation_end(struct operation *op) {
  forget_wait_reason(op);
  ring_remove(op->loop, op);
  free(op); // the first member of its block
}

void operation_has_thread(struct operation *op) {
  op->slice_start_us = clock_mono_us();
}

static void run_operation(void *arg) {
  struct start *s = arg;
  struct operation *op = s->op;
  struct arena *a = op->arena;
  operation_has_thread(op);
  s->fn(op, s->arg);
  operation_end(op);
  arena_free(a);
}

struct operation *operation_start(struct loop *l, const char *what, void (*fn)(struct operation *op, void *arg),
                                  void *arg) {
  struct operation *op = operation_new(l, arena_new(), what);
  struct start *s = &((struct operation_block *)op)->start;
  *s = (struct start){.op = op, .fn = fn, .arg = arg};
  op->fiber = fiber_start(l, what, run_operation, s);
  return op;
}

void operation_kill(struct operation *op, int32_t code) {
  if (!op->killed) __atomic_store_n(&op->killed, code, __ATOMIC_RELAXED); // work_off_loop() reads it in the pool
  if (op->waiting) wait_end(op->waiting, WAIT_KILLED);
  if (!op->branches) return;
  // The recursive call finds the branches of a branch. Branches are rarely nested deeply.
  for (struct operation *o = op->next; o != op; o = o->next) {
    if (o->parent == op) operation_kill(o, code);
  }
}

void operations_each(struct loop *l, bool (*fn)(void *ctx, struct operation *op), void *ctx) {
  struct operation *op = l->operations;
  if (!op) return;
  do {
    struct operation *next = op->next;
    if (!fn(ctx, op)) return;
    op = next;
  } while (op != l->operations);
}

struct pick {
  int32_t code;
  bool (*wants)(void *ctx, const struct operation *op);
  void *ctx;
};

static bool kill_picked(void *ctx, struct operation *op) {
  const struct pick *p = ctx;
  if (!p->wants || p->wants(p->ctx, op)) operation_kill(op, p->code);
  return true;
}

void operations_kill(struct loop *l, int32_t code, bool (*pick)(void *ctx, const struct operation *op), void *ctx) {
  struct pick p = {.code = code, .wants = pick, .ctx = ctx};
  operations_each(l, kill_picked, &p);
}

static bool is_sibling(void *ctx, const struct operation *op) {
  const struct operation *of = ctx;
  return op != of && op->parent == of->parent;
}

void op_end_siblings(const struct operation *op) {
  if (op->parent) operations_kill(op->loop, ERR_CallbackCanceled, is_sibling, (void *)op);
}

struct operation *operation_find(struct loop *l, uint64_t id) {
  struct operation *op = l->operations;
  if (!op) return NULL;
  do {
    if (op->id == id) return op;
    op = op->next;
  } while (op != l->operations);
  return NULL;
}

void op_deadline_in(struct operation *op, int64_t ms, int32_t code) {
  int64_t now = loop_now_ms(op->loop);
  int64_t at = ms < OPERATION_NO_DEADLINE - now ? now + ms : OPERATION_NO_DEADLINE;
  if (at >= op->deadline_ms) return;
  forget_wait_reason(op); // a nested command may have restored an earlier deadline
  op->deadline_ms = at;
  op->deadline_code = code;
}

// The Node.js driver silently ends a cursor's stream if an error contains "operation was interrupted". Only the errors
// that a client has caused may have these words, because a failure would otherwise look like the end of the results.
const char *op_kill_text(int32_t code) {
  switch (code) {
  case ERR_Interrupted: return "operation was interrupted";
  case ERR_ClientDisconnect: return "operation was interrupted because a client disconnected";
  case ERR_CursorNotFound: return "operation was interrupted because its cursor was killed";
  case ERR_ExceededTimeLimit:
  case ERR_MaxTimeMSExpired: return "operation exceeded time limit";
  case ERR_InterruptedAtShutdown: return "interrupted at shutdown";
  case ERR_InterruptedDueToReplStateChange: return "interrupted because the replica set member changed its state";
  case ERR_QueryPlanKilled: return "interrupted because the query plan was killed";
  case ERR_LockTimeout: return "interrupted because a wait for a lock has timed out";
  case ERR_NetworkTimeout: return "operation timed out";
  case ERR_NotWritablePrimary: return "interrupted because this member is not primary any more";
  case ERR_PrimarySteppedDown: return "interrupted because the primary stepped down";
  case ERR_WriteConcernFailed: return "waiting for replication timed out, and the operation may be incomplete";
  default: return "interrupted by the server";
  }
}

bool op_check(struct operation *op, struct error *err) {
  if (op->killed) return error_set(err, op->killed, "%s", op_kill_text(op->killed));
  if (op->deadline_ms > loop_now_ms(op->loop)) return true;
  const char *reason = ((const struct operation_block *)op)->wait_reason;
  return error_set(err, op->deadline_code, "%s%s", op_kill_text(op->deadline_code), reason ? reason : "");
}
