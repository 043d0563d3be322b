// Describes the faults of one daemon, for `watch` and both forms of `status`. The texts can contain names that clients
// have chosen, so the caller must escape them. No function yields.
#ifndef SHARDLET_CLI_WATCH_FAULT_TEXT_H
#define SHARDLET_CLI_WATCH_FAULT_TEXT_H

#include "common/base/arena.h"
#include "common/base/buf.h"

// Describes the field failCommand, such as "insert and update (error 91)".
const char *fail_command_text(struct arena *a, const bson_t *fail_command);
// Returns a copy of a timer with the field remainingMs.
const bson_t *timer_with_remainder(struct arena *a, const bson_t *timer);
// Appends the field `timers` with such copies, unless the array is empty.
void timers_append_remaining(struct arena *a, const bson_t *timers, bson_t *row);
// Describes such a copy, as in "cut from clients ends in 9.5 s".
const char *timer_text(struct arena *a, const bson_t *timer);
// Appends the faults in a row of `status --json`, except cutFrom. `separator` precedes each of them.
void fault_remarks_add(struct arena *a, const bson_t *row, const char *separator, struct buf *to);
// Returns the names in the `cutFrom` of a status row that have no timer. fault_remarks_add() describes the others.
const bson_t *untimed_cuts(struct arena *a, const bson_t *row);

#endif
