// Decides which operations the next run of --errors fails. ../README.md explains the rules.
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
