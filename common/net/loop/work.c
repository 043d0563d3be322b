// The checks that an operation's budget makes after each round. See work.h.
#include "common/net/loop/work.h"

#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/scripts/workers.h"

[[nodiscard]] static bool look_and_yield(struct budget *b, struct error *err) {
  struct operation *op = b->ctx;
  if (!op_yield_due(op)) return op_check(op, err) && memory_check(err);
  if (b->save) b->save(b->save_ctx);
  return op_yield(op, err);
}

[[nodiscard]] static bool look_and_pause(struct budget *b, struct error *err) {
  if (!memory_check(err)) return false;
  if (!op_yield_due(b->ctx)) return true;
  b->paused = true;
  return error_set(err, ERR_InternalError, "an evaluation that was to be done again was not");
}

// This runs in the thread pool while the loop's thread may kill the operation. No timer ticks in the pool, so the
// function adds a debt that makes every budget_spend() call it again.
[[nodiscard]] static bool look_from_pool(struct budget *b, struct error *err) {
  const struct operation *op = b->ctx;
  int32_t code = __atomic_load_n(&op->killed, __ATOMIC_RELAXED);
  if (!code && clock_mono_ms() >= op->deadline_ms) code = op->deadline_code;
  if (code) return error_set(err, code, "%s", op_kill_text(code));
  budget_owe(BUDGET_ROUND);
  return memory_check(err);
}

// Runs a script. Most calls finish in less time than it takes to save and resume a scan, so the thread first blocks for
// up to PATIENCE_US before it yields.
[[nodiscard]] static const bson_t *run_script(struct budget *b, const bson_t *call, const bson_t *scope,
                                              struct arena *a, struct error *err) {
  enum { PATIENCE_US = 500 };
  if (!budget_spend(b, BUDGET_ROUND, err)) return NULL; // spend first, so that a pause never discards a result
  const bson_t *answer = b->paused ? NULL : workers_try(b->ctx, call, scope, PATIENCE_US, a);
  if (answer) return answer;
  if (b->look == look_and_yield) {
    if (b->save) b->save(b->save_ctx);
    return workers_call(b->ctx, call, scope, a, err);
  }
  b->paused = true;
  b->left = 0;
  return error_null(err, ERR_CommandNotSupported, "JavaScript is not supported in this place");
}

static void begin(struct budget *b, bool (*look)(struct budget *b, struct error *err), const struct operation *op) {
  b->left = BUDGET_ROUND;
  b->look = look;
  b->ctx = (void *)op;
  b->save = NULL;
  b->run_script = op ? run_script : NULL;
  b->paused = b->off_loop = false;
}

void work_yields(struct operation *op, struct budget *b, void (*save)(void *ctx), void *ctx) {
  begin(b, look_and_yield, op);
  b->save = save;
  b->save_ctx = ctx;
}

struct budget *work_yielding(struct operation *op) {
  struct budget *b = arena_alloc(op->arena, sizeof *b);
  work_yields(op, b, NULL, NULL);
  return b;
}

void work_pauses(const struct operation *op, struct budget *b) {
  begin(b, look_and_pause, op);
}

void work_rests(struct budget *b) {
  begin(b, NULL, NULL);
}

void work_off_loop(const struct operation *op, struct budget *b) {
  begin(b, look_from_pool, op);
  b->run_script = NULL;
  b->off_loop = true;
}

bool work_in_pool(struct budget *b, void (*job)(void *arg), void *arg, struct error *err) {
  if (b->look != look_and_yield)
    return error_set(err, ERR_InternalError,
                     "Internal error: the evaluation needs to yield where yielding is not allowed");
  if (b->save) b->save(b->save_ctx);
  op_run_in_pool(b->ctx, job, arg);
  return op_check(b->ctx, err);
}
