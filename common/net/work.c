// The looks of operations' budgets. See work.h.
#include "common/net/work.h"

#include "common/base/clock.h"

static bool look_and_yield(struct budget *b, struct error *err) {
  struct operation *op = b->ctx;
  if (!op_yield_due(op)) return op_check(op, err);
  if (b->save) b->save(b->save_ctx);
  return op_yield(op, err);
}

static bool look_and_pause(struct budget *b, struct error *err) {
  if (!op_yield_due(b->ctx)) return true;
  b->paused = true;
  return error_set(err, ERR_InternalError, "an evaluation that was to be done again was not");
}

static bool look_and_hold(struct budget *b, struct error *err) {
  struct operation *op = b->ctx;
  if (op->deadline_ms > clock_mono_ms()) return true;
  uv_update_time(loop_uv(op->loop)); // the loop's time stands still until others run
  return op_check(op, err);
}

static void begin(struct budget *b, bool (*look)(struct budget *b, struct error *err), const struct operation *op) {
  b->left = BUDGET_ROUND;
  b->look = look;
  b->ctx = (void *)op;
  b->save = NULL;
  b->paused = false;
}

void work_yields(struct operation *op, struct budget *b, void (*save)(void *ctx), void *ctx) {
  begin(b, look_and_yield, op);
  b->save = save;
  b->save_ctx = ctx;
}

void work_pauses(const struct operation *op, struct budget *b) {
  begin(b, look_and_pause, op);
}

void work_holds(const struct operation *op, struct budget *b) {
  begin(b, look_and_hold, op);
}

void work_rests(struct budget *b) {
  begin(b, NULL, NULL);
}
