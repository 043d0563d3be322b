// What a member tells monitoring of its elections and locks.
#ifndef SHARDLET_REPL_METRICS_H
#define SHARDLET_REPL_METRICS_H

#include "common/repl/repl.h"

struct elections {         // in which this member stood, since it started
  uint64_t term, stood_in; // the last one seen; the last one of these
  uint64_t asked_for;      // the term for which a primary has handed over to it
  bool leads;
  struct {
    int64_t called, successful;
  } handed_over, timed_out;
  int64_t deposed; // by a higher term
};

void elections_follow(struct repl *r);                           // consensus' role or term may have changed
void repl_append_elections(const struct repl *r, bson_t *reply); // electionMetrics of serverStatus
void repl_append_locks(const struct repl *r, bson_t *reply);     // lockInfo

#endif
