// The faults that this daemon has injected, and the report's `chaos` document, which merges those of all daemons.
#ifndef SHARDLET_WORKLOAD_TESTING_HISTORY_H
#define SHARDLET_WORKLOAD_TESTING_HISTORY_H

#include "common/bson/doc_array.h"
#include "common/service/requests/command.h"

enum fault_kind {
  FAULT_MIGRATION,
  FAULT_FAILOVER,
  FAULT_LOST_REPLY,
  FAULT_STALE_ROUTER,
  FAULT_PAUSE,
  FAULT_RETRY, // takes no turns (first_commits.h)
  FAULT_KINDS,
};
enum moment { BEFORE_OPERATION, BETWEEN_BATCHES, IN_TRANSACTION, BEFORE_REPLY, MOMENTS };

struct fault_names {
  const char *setting; // in --chaos: "lost-replies"
  const char *action;  // in an event: "lost-reply"
  const char *counter; // in `counts`: "lostReplies"
  const char *needs;   // the opportunity without which the fault cannot be injected; NULL if it misses none
};
extern const struct fault_names fault_names[FAULT_KINDS];

struct fault_event {
  enum fault_kind kind;
  enum moment moment;
  int64_t at_ms;      // wall clock
  int64_t operation;  // the number of the operation that triggered it
  const char *target; // a replica set or a namespace
  const char *detail; // NULL if there is none
};

struct fault_history { // all zero: empty
  struct bson_array events;
  int64_t counts[FAULT_KINDS];
  int64_t errors;                  // that reached the application
  unsigned enabled;                // the kinds that were ever enabled
  char failures[FAULT_KINDS][200]; // why the last attempt failed; "" if none has
};

// Stores and logs an event. Beyond 10,000 events it is only counted.
void fault_history_add(struct fault_history *h, const struct fault_event *e);
// Forgets and frees everything.
void fault_history_clear(struct fault_history *h);
// Appends this daemon's history, in the form that fault_history_append_merged() reads from the other daemons.
void fault_history_export(const struct fault_history *h, bson_t *reply);
// Appends the field `chaos`, unless chaos was never enabled. `others` are the exports of other daemons.
void fault_history_append_merged(struct arena *a, const struct fault_history *h, const bson_t *const *others, size_t n,
                                 int64_t seed, bson_t *reply);
// Formats a wall-clock time as "10:42:07.310 UTC".
const char *time_of_day(struct arena *a, int64_t at_ms);

#endif
