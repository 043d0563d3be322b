// Runs one fault that involves other daemons, in an operation of its own, so that it can overlap the application's
// requests.
#ifndef SHARDLET_MONGOS_CHAOS_FAULT_H
#define SHARDLET_MONGOS_CHAOS_FAULT_H

#include "common/tools/tracker/history.h"
#include "mongos/tools/chaos/gate.h"
#include "mongos/tools/chaos/migrated.h"
#include "mongos/tools/chaos/schedule.h"

enum { FAULT_TEXT_BYTES = 400 };

struct fault_runner {
  struct router *rt;
  struct schedule schedule;
  struct gate gate;
  struct fault_history *history; // the injector's
  struct migrated_collections migrated;
  uint64_t random;      // for targets; separate from the schedule's, so that the data cannot change the sequence
  bool keep_orphans;    // the application reads from secondaries, whose cursors an early range deletion would end
  size_t other_routers; // as of the last fault

  int64_t retry_from[FAULT_KINDS]; // the count of operations before which a kind that failed is not tried again
  int64_t backoff[FAULT_KINDS];

  // The fault that is running, or else the last one.
  bool running, succeeded;
  struct event ended;
  struct fault_event event;
  struct arena *event_memory;   // holds its subject
  int64_t owner;                // of the gates
  int64_t started_ms, ended_ms; // loop time
  char ns[FAULT_TEXT_BYTES];    // "" if the triggering request has none
  char shard[FAULT_TEXT_BYTES]; // a participant of the triggering transaction, or ""
  char text[FAULT_TEXT_BYTES];  // "the failover of sh1 at 10:42:07.310 UTC"

  // The fault for which another router has last closed the gate. Both strings are empty unless it is a migration.
  char remote_ns[FAULT_TEXT_BYTES], remote_text[FAULT_TEXT_BYTES];
};

// Returns a bit for each kind that applies to a request on `ns`, which may be NULL.
unsigned faults_applicable(const struct fault_runner *f, const char *ns, enum moment moment);
// Returns those of these kinds that fault_start() can start now.
unsigned faults_possible(struct fault_runner *f, const char *ns, enum moment moment);
// Starts a fault of a kind that faults_possible() has just returned, aimed at the data of this request.
void fault_start(struct fault_runner *f, const struct request *r, const char *ns, enum fault_kind kind,
                 enum moment moment);
// Waits until the running fault has ended, but at most until `ms` after its start.
[[nodiscard]] bool fault_await(struct fault_runner *f, struct operation *op, int64_t ms, struct error *err);
// Returns the description of the running or else the last migration that chaos has injected into a collection on any
// router. Returns NULL if there is none. The result is valid until the next yield.
const char *fault_migration_of(const struct fault_runner *f, const char *ns);
// Runs the command with which a router announces the start or the end of its fault.
void fault_answer(struct fault_runner *f, const struct request *r, bson_t *reply);

#endif
