// Decides which operations the next run of --errors fails.
//
// A failed step of a set-up hides all later operations, so each step costs a run. These rules keep a long set-up from
// using up the search:
// 1. The first ten runs fail every untried operation, which needs the fewest runs if the search can be completed.
// 2. Afterwards, the search looks for a failure that has hidden more consecutive operations than there are runs left.
//    It postpones the operations that share its line in a test file, or else its outermost file, or else its command.
// 3. If they share nothing, it postpones ten operations, but at most half of the hidden ones. That number doubles with
//    each postponement.
// 4. If nothing else remains, the postponed operations return, beginning with the last ones.
#ifndef SHARDLET_LAUNCHER_ERRORS_SCHEDULE_H
#define SHARDLET_LAUNCHER_ERRORS_SCHEDULE_H

#include "common/bson/doc.h"

struct known_operation {
  const char *token;
  const bson_t *entry; // of the journal
  int attempts;
  bool is_tried;     // its error has arrived in a process
  bool is_unretried; // a process has received an error, but not that of the retry
  bool is_postponed; // it must succeed for now, so that the operations after it occur
  bool has_failed;   // in the current run
};

struct schedule {
  struct known_operation **operations; // in the order of their arrival
  size_t n, capacity;
  int runs;              // the number of the finished runs with errors
  int postponements;     // the number of the runs after which operations were postponed
  size_t last_postponed; // the number of the operations in the latest postponement
  bool is_stuck;         // another run would fail nothing
};

// Returns whether the current run must still fail an operation. Between two runs, it refers to the next one.
bool operation_is_due(const struct known_operation *x);
size_t schedule_count_due(const struct schedule *s);
size_t schedule_count_remaining(const struct schedule *s); // Counts the postponed operations too.
// Plans the next run after a run with errors, and clears `has_failed`. The caller must have updated `is_tried`.
void schedule_end_run(struct arena *a, struct schedule *s);
bool schedule_continues(const struct schedule *s); // Returns whether another run is allowed and worthwhile.

#endif
