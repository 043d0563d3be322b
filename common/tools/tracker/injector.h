// The state of the faults that a daemon injects into its own requests. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_INJECTOR_H
#define SHARDLET_WORKLOAD_TESTING_INJECTOR_H

#include "common/tools/tracker/aborted.h"
#include "common/tools/tracker/history.h"
#include "common/tools/tracker/sparing.h"
#include "common/tools/tracker/tracker.h"

#define INJECTED_BY_CHAOS "This fault was injected by shardlet --chaos" // ends the message of each injected error

struct injector {
  int64_t version; // of the settings that `kinds` and `seed` come from
  unsigned kinds;  // 0 if chaos is off
  int64_t seed;
  struct map *losses; // session id -> struct loss (lost_replies.c)
  // The values of the next three maps begin with a pointer to the arena that holds them.
  struct map *commits;                            // session id -> struct recent_commit (injector.c)
  struct map *open_streams, *interrupted_streams; // cursor id -> struct followed_stream (stream_faults.c)
  struct map *stream_counts;                      // shape -> int64_t *, the number of streams that had it
  struct map *risky_writes; // "command namespace" -> int64_t *, the number of non-idempotent writes without retries
  int64_t operations;       // the daemon's count, for the history
  struct map *shapes[FAULT_KINDS]; // the sets of the shapes that each kind has seen
  struct map *test_operations;     // the set of the shapes that the kind `crashes` has seen in test files
  struct map *committers;          // the set of the first writes whose transactions have failed at the commit
  struct aborted_transactions aborted;
  struct fault_history history;
};

struct injector *injector_new(void);
void injector_free(struct injector *in);
// Adopts the tracker's settings. Returns true if chaos starts again, because its kinds or its seed have changed.
bool injector_follow_settings(struct injector *in);
void injector_free_entry(void *entry); // Frees a value that begins with its arena. Accepts NULL.
void injector_clear_history(struct injector *in);
// Returns true once for each shape, up to MAX_SHAPES of a kind.
bool injector_is_first(struct injector *in, enum fault_kind kind, uint64_t shape);
// Remembers the transaction of a commit for injector_victim_of(), because its attempt ends before the reply is sent.
void injector_note_commit(struct injector *in, const struct request *r);
// Works like victim_of_request(), but represents a commit by its transaction, because all commits look alike.
struct victim injector_victim_of(const struct injector *in, const struct request *r);
// Sets the time and the operation number of a fault in the request, and adds the fault to the history. If the event
// has no subject, it describes the request. Returns the id of the event.
int64_t injector_note_fault(struct injector *in, const struct request *r, struct fault_event *e);
// Records that a fault has failed a request which the driver does not retry.
void injector_note_error(struct injector *in, const struct request *r, const char *detail);

static inline bool injector_has(const struct injector *in, enum fault_kind kind) {
  return in->kinds & 1u << kind;
}

#endif
