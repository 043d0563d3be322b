// The faults that this router has injected, and the report's `chaos` document, which merges those of all routers.
#ifndef SHARDLET_MONGOS_CHAOS_HISTORY_H
#define SHARDLET_MONGOS_CHAOS_HISTORY_H

#include "common/bson/doc_array.h"
#include "mongos/chaos/schedule.h"
#include "mongos/router.h"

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
// Appends this router's history, in the form that fault_history_append_merged() reads from the other routers.
void fault_history_export(const struct fault_history *h, bson_t *reply);
// Appends the field `chaos`, unless chaos was never enabled. With `clear`, the other routers then forget their history.
void fault_history_append_merged(struct operation *op, struct router *rt, const struct fault_history *h, int64_t seed,
                                 bool clear, bson_t *reply);

#endif
