// Reads the state of a replica set's member from replies. Every observer of a cluster uses it. No function yields.
#ifndef SHARDLET_CONTROL_MEMBER_FACTS_H
#define SHARDLET_CONTROL_MEMBER_FACTS_H

#include "common/bson/doc.h"
#include "common/tools/control/daemon_status.h"

// A zeroed struct describes an electable voter that has no fault and has not replied yet.
struct member_facts {
  enum daemon_status role; // from DAEMON_PRIMARY to DAEMON_OTHER
  int64_t term;            // 0 unless the member is a primary
  bool unconfirmed;        // a primary has been paused or is stepping down, so it may have a successor
  bool nonvoting;
  bool vote_pending; // its configured vote does not count yet, because it has not caught up
  bool arbiter;
  bool hidden;   // clients do not read from it, which also applies to an arbiter
  bool passive;  // it cannot become primary, which also applies to an arbiter
  bool stalled;  // by `shardlet stall`
  bool locked;   // by fsyncLock
  bool lagging;  // by `shardlet lag`. An observer that measures a lag sets this field too.
  bool abstains; // it replicates but casts no vote, because a signal has begun its quiesce mode
  bool low_disk; // it has too little disk space to accept writes as a primary

  char ineligible[64]; // why it does not stand for election now, such as "it is in maintenance mode", or ""
};

// Each reply may be NULL.
struct member_replies {
  const bson_t *own;    // the member's reply to replSetGetStatus
  const bson_t *faults; // its reply to _shardletFaults
  const bson_t *config; // the newest configuration of its set
  const bson_t *status; // the reply of the best informed member to replSetGetStatus
};

// Updates the fields that the given replies determine. `host` is the member's address in the configuration.
void member_facts_read(struct member_facts *s, const char *host, struct member_replies replies);
// Returns the role for a numeric state of replSetGetStatus.
enum daemon_status member_role(int64_t state);
// Returns a date in milliseconds since 1970, or 0 if the field is no date.
int64_t reply_date(const bson_t *doc, const char *field);
// Returns true if the member's vote counts now.
bool member_has_vote(const struct member_facts *s);

#endif
