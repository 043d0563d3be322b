// See cursor_time.h.
#include "common/service/cursors/cursor_time.h"

void cursor_time_begin(struct cursor_time *t, const struct request *r) {
  *t = (struct cursor_time){
      .limited = r->max_time_ms > 0, .left_ms = r->max_time_ms, .since_ms = loop_now_ms(r->op->loop)};
}

void cursor_time_rest(struct cursor_time *t, const struct loop *l) {
  t->left_ms -= loop_now_ms(l) - t->since_ms;
  if (t->left_ms < 0) t->left_ms = 0;
}

void cursor_time_resume(struct cursor_time *t, struct operation *op) {
  t->since_ms = loop_now_ms(op->loop);
  if (t->limited) op_deadline_in(op, t->left_ms, ERR_MaxTimeMSExpired);
}

int64_t cursor_await_ms(const struct request *r) {
  enum { USUAL_MS = 1000 };
  return r->max_time_ms ? r->max_time_ms : USUAL_MS;
}

int64_t cursor_awaits_until(const struct request *r) {
  return loop_now_ms(r->op->loop) + cursor_await_ms(r);
}

bool cursor_refuse_time(struct error *err) {
  return error_set(err, ERR_BadValue, "maxTimeMS can only be used with getMore for tailable, awaitData cursors");
}
