// The metrics of a member's elections and locks, for monitoring.
#ifndef SHARDLET_REPL_METRICS_H
#define SHARDLET_REPL_METRICS_H

#include "common/repl/repl.h"

struct won_election {
  const char *reason; // MongoDB's lastElectionReason
  struct optime applied;
  int32_t votes_needed;
  int32_t prior_primary; // its _id in the configuration, or -1
  double priority;
};

struct elections {         // the elections in which this member has stood since its start
  uint64_t term, stood_in; // the last term that this member has seen, and the last one in which it stood
  uint64_t asked_for;      // the term of the last election that a leadership transfer has requested
  bool leads;
  struct {
    int64_t called, successful;
  } handed_over, timed_out;
  int64_t deposed;                    // the number of step-downs that a higher term has caused
  uint64_t last_leader, last_primary; // Raft ids of other members, which differ after a caretaker; 0 if unknown
  int step_up_commands;               // the number of running replSetStepUp commands
  struct won_election won;            // the last election that this member has won
};

void elections_follow(struct repl *r); // Updates the metrics after Raft's role or term may have changed.
void repl_append_elections(const struct repl *r, bson_t *reply); // Appends electionMetrics to serverStatus.
void repl_append_locks(const struct repl *r, bson_t *reply);     // Appends the reply of lockInfo.

#endif
