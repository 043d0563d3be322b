// Decides which fault is due at which operation. The schedule depends only on the seed and on the operations that it is
// shown, never on the clock.
//
// The kinds take turns in rounds, in an order that the seed shuffles. The first round is complete after at most 75
// operations. Later gaps grow with the number of operations, so that a long suite spends little time on faults.
//
// Each router counts its own operations. `lost-replies` follows the schedule too, unless the enabled kinds are exactly
// the group `aimed`.
#ifndef SHARDLET_MONGOS_CHAOS_SCHEDULE_H
#define SHARDLET_MONGOS_CHAOS_SCHEDULE_H

#include "common/tools/tracker/history.h"

struct schedule {
  uint64_t random;
  unsigned kinds;     // a bit for each enum fault_kind that is enabled
  unsigned owed;      // kinds whose turn passed without an opportunity; they take the next one
  int64_t operations; // shown so far
  int64_t rounds;     // completed
  enum fault_kind order[FAULT_KINDS];
  int n, turn; // order[turn] is the next fault
  int64_t due; // the count of operations from which it can be injected
  enum moment aim;
  int64_t last_seen[MOMENTS]; // the count of operations when each moment last occurred; 0 if it never did
  bool hit[MOMENTS];
};

// Starts the schedule from its beginning. `kinds` must not be 0.
void schedule_start(struct schedule *s, uint64_t seed, unsigned kinds);
// Counts an operation that arrives at this moment.
void schedule_count(struct schedule *s, enum moment moment);
// Returns whether the turn of the next fault has come.
bool schedule_is_due(const struct schedule *s);
// Returns the fault to inject now, or FAULT_KINDS if there is none. `possible` has a bit for each kind that the caller
// can inject at this moment.
enum fault_kind schedule_take(struct schedule *s, enum moment moment, unsigned possible);
// Records that a fault which was taken could not be injected, so that its kind takes the next opportunity.
void schedule_owe(struct schedule *s, enum fault_kind kind);
// Returns the next number of the sequence that `state` holds (SplitMix64), reduced to 0..n-1.
uint64_t random_below(uint64_t *state, uint64_t n);

#endif
