// The faults that this daemon has injected, and the report's `chaos` document, which merges those of all daemons.
#ifndef SHARDLET_WORKLOAD_TESTING_HISTORY_H
#define SHARDLET_WORKLOAD_TESTING_HISTORY_H

#include "common/bson/doc_array.h"
#include "common/service/requests/command.h"
#include "common/tools/tracker/missed_faults.h"
#include "common/tools/tracker/retry_marks.h"

// The application's reaction to a fault, as far as the daemon has seen it.
enum fault_outcome {
  OUTCOME_UNKNOWN,
  OUTCOME_RETRIED,
  OUTCOME_NOT_RETRIED,
  OUTCOME_UNFINISHED, // no retry of a transaction has arrived, but its callback may have run again
};
// The reason why chaos spares a transaction.
enum sparing_reason { SPARED_BY_BASELINE, SPARED_BY_COMMENT, SPARED_FOR_TESTS, SPARING_REASONS };
enum { MAX_FAULT_EVENTS = 10000 };
enum moment { BEFORE_OPERATION, BETWEEN_BATCHES, IN_TRANSACTION, BEFORE_REPLY, MOMENTS };

struct fault_event {
  enum fault_kind kind;
  enum moment moment;
  int64_t at_ms;         // wall clock
  int64_t operation;     // the number of the operation that triggered it
  const char *target;    // a replica set or a namespace
  const char *detail;    // NULL if there is none
  const bson_t *subject; // the fields that describe the triggering request (victim_describe())
};

struct fault_history { // all zero: empty
  struct bson_array events;
  uint8_t outcomes[MAX_FAULT_EVENTS]; // an enum fault_outcome for each event
  int64_t forgotten;                  // the number of stored events before the last clearing
  int64_t untouched_streams;          // the change streams that were opened without the kind `streams`
  int64_t crash_candidates;           // the distinct operations outside the test files, if the kind `crashes` is on
  int64_t test_crash_candidates;      // those in the test files
  int64_t counts[FAULT_KINDS];
  int64_t errors;     // that have caused a `not-retried` finding
  int64_t unfinished; // those of the errors that have OUTCOME_UNFINISHED
  unsigned enabled;   // the kinds that were ever enabled
  int64_t spared_transactions[SPARING_REASONS];
  struct fault_chances chances;
  struct retry_marks expected_retries, seen_retries;
};

// Stores and logs an event, and returns its id. If the history is full, it only counts the event and returns 0.
int64_t fault_history_add(struct fault_history *h, const struct fault_event *e);
// Sets the outcome of an event. Ignores the id 0 and the ids of forgotten events.
void fault_history_resolve(struct fault_history *h, int64_t id, enum fault_outcome outcome);
// Makes the report set OUTCOME_RETRIED if the outcome is still unknown and any daemon has seen a request with this mark.
// Ignores the same ids.
void fault_history_expect_retry(struct fault_history *h, int64_t id, struct retry_mark mark);
// Notes a request that may be the retry after a fault of any daemon.
void fault_history_see_retry(struct fault_history *h, struct retry_mark mark);
// Forgets and frees everything.
void fault_history_clear(struct fault_history *h);
// Appends this daemon's history, in the form that fault_history_append_merged() reads from the other daemons.
void fault_history_export(const struct fault_history *h, bson_t *reply);
// Appends the field `chaos`, unless chaos was never enabled. `others` are the exports of other daemons.
void fault_history_append_merged(struct arena *a, const struct fault_history *h, const bson_t *const *others, size_t n,
                                 int64_t seed, bson_t *reply);
// Returns a document whose field `chaos` is the sum of those in two reports. `saved` is the report of a router that a
// suite has started in place of a server.
const bson_t *fault_history_add_report(struct arena *a, const bson_t *own, const bson_t *saved);
// Formats a wall-clock time as "10:42:07.310 UTC".
const char *time_of_day(struct arena *a, int64_t at_ms);

#endif
