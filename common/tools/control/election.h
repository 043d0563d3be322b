// Describes the outcome of a fault or a repair, in the sentences of the observer's claims. The routers count as a set whose primary
// is any available router.
// Only a function that takes an operation may yield.
#ifndef SHARDLET_CONTROL_ELECTION_H
#define SHARDLET_CONTROL_ELECTION_H

#include "common/tools/control/roster.h"

// The routers always have ELECTION_OTHER.
enum election_result { ELECTION_OTHER, ELECTION_NEW, ELECTION_UNCHANGED, ELECTION_SOME_PRIMARY, ELECTION_NO_MAJORITY };

struct election {
  const char *text;    // a sentence; NULL if the outcome is unknown
  const char *primary; // its name, or NULL
  int64_t after_ms;    // the duration of the failover if the winner has recorded it, and otherwise that of the wait
  enum election_result result;
};

// A fault or a repair that can change the primary of a set.
struct disturbance {
  int64_t since_us; // of clock_mono_us()
  int64_t for_ms;   // the time after which the fault ends, or 0
  bool kills;       // the other members notice it without a timeout
};

// Returns the primary, or NULL. A primary without a majority counts only while too few voters are available to replace it.
struct roster_daemon *election_primary(const struct roster *r, const char *set);
// Returns true if some available, electable member can reach a majority, even if it is ineligible at the moment.
bool election_is_possible(const struct roster *r, const char *set);
// Returns how long a command waits for a primary, given the parameter failoverTimeMillis.
int64_t election_limit_ms(int64_t failover_ms);
// Returns true and sets *outcome if the set needs an election that takes at least as long as the fault. A command must
// not wait then, because its caller would miss the fault. The roster must have the states after the fault's start.
bool election_outlasts_fault(struct operation *op, const struct roster *r, const char *set, struct disturbance fault,
                             struct election *outcome);
// Returns true and sets *outcome if the time of the fault is over, which ends a command's wait for the primary.
bool election_wait_expired(struct disturbance fault, struct election *outcome);
// Describes the set's state after a change at `since_us` of clock_mono_us(). `former_term` is the term of the primary before
// the change, or 0 if it is unknown. A name would not suffice, because the same member can be elected again.
struct election election_describe(struct operation *op, const struct roster *r, const char *set, int64_t former_term,
                                  int64_t since_us);
// Appends `text` to a reply. If the election is known, adds it to the text, and appends `leads` and `afterMs`.
void election_append(struct arena *a, const struct election *e, const char *text, bson_t *reply);

#endif
