// Scheduling of periodic background work. Waking an idle process costs more than most of that work, so all periods are
// counted from the same origin. Jobs whose periods are multiples of each other then share one wake-up.
#ifndef SHARDLET_NET_LOOP_PERIOD_H
#define SHARDLET_NET_LOOP_PERIOD_H

#include "common/net/loop/operation.h"

// The parameter minBackgroundPeriodMillis, which lengthens all shorter periods. It changes only at the start.
extern int64_t min_period_ms;
enum { MIN_PERIOD_LIMIT_MS = 1000 };

// Returns the greater of `period_ms` and `min_period_ms`.
int64_t period_effective_ms(int64_t period_ms);
// Returns the milliseconds until the loop's time is the next multiple of the effective period. The result is at least 1.
int64_t period_remaining_ms(struct operation *op, int64_t period_ms);
// Sleeps until that time. Fails as op_sleep() does.
[[nodiscard]] bool op_sleep_periodic(struct operation *op, int64_t period_ms, struct error *err);

#endif
