// The timers that end faults. The process that stores a fault also keeps its timer, so no fault outlasts its time if
// the requester dies. If the process is paused at that time, the fault ends when it resumes.
//
// Only the main thread may call these functions, and none of them yields.
#ifndef SHARDLET_FAULTS_FAULT_TIMERS_H
#define SHARDLET_FAULTS_FAULT_TIMERS_H

#include "common/net/loop/operation.h"

struct fault_key {
  const char *fault; // a static string, such as "pause"
  const char *from;  // the other side of a cut, the daemon that is killed or paused, or NULL; it is copied
  void *owner;       // the launcher's member that has the fault, or NULL for this process
};

// Ends a fault. It runs in an operation of its own after the timer was removed, and it may yield.
typedef void fault_expiry(struct operation *op, struct fault_key key);

// Replaces the timer of a fault. If `ms` is 0, the fault has no timer afterwards. `expire` may be NULL.
void fault_timer_set(struct loop *l, struct fault_key key, int64_t ms, fault_expiry *expire);
void fault_timer_cancel(struct fault_key key);
// Returns the remaining milliseconds, which are at least 1. Returns 0 if the fault has no timer.
int64_t fault_timer_remaining(struct fault_key key);
// Appends `timers: [{fault, from, endsAtMs}]` unless it would be empty. The array has the owner's timers, and those in
// `reported`, which is a reply of _shardletFaults or NULL.
void fault_timers_append(struct arena *a, const void *owner, const bson_t *reported, bson_t *out);
// Cancels all timers and ignores later ones, so that the event loop can stop.
void fault_timers_stop(void);

#endif
