// Scheduling of periodic background work. Waking an idle process costs more than most of that work, so all periods are
// counted from the same origin. Jobs whose periods are multiples of each other then share one wake-up.
#ifndef SHARDLET_NET_LOOP_PERIOD_H
#define SHARDLET_NET_LOOP_PERIOD_H

#include "common/net/loop/operation.h"

// Returns the milliseconds until the loop's time is the next multiple of `period_ms`. The result is at least 1.
int64_t period_remaining_ms(struct operation *op, int64_t period_ms);
// Sleeps until that time. Fails as op_sleep() does.
bool op_sleep_periodic(struct operation *op, int64_t period_ms, struct error *err);

#endif
