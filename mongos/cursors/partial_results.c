// See partial_results.h.
#include "mongos/cursors/partial_results.h"

#include "mongos/routing/shard_call.h"

// MongoDB reserves a quarter of the time limit, but at most 100 ms.
enum { RESERVE_DIVISOR = 4, MAX_RESERVE_MS = 100 };

bool partial_skips(const struct error *err) {
  return call_error_is_absence(err) || err->code == ERR_MaxTimeMSExpired;
}

int64_t partial_reserve_time(struct operation *op) {
  int64_t deadline = op->deadline_ms;
  if (deadline == OPERATION_NO_DEADLINE || op->deadline_code != ERR_MaxTimeMSExpired) return deadline;
  int64_t left = BSON_MAX(deadline - loop_now_ms(op->loop), 0);
  op->deadline_ms -= BSON_MIN(left / RESERVE_DIVISOR, MAX_RESERVE_MS);
  return deadline;
}
