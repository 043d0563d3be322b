// The state of the faults that a daemon injects into its own requests. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_INJECTOR_H
#define SHARDLET_WORKLOAD_TESTING_INJECTOR_H

#include "common/workload/testing/aborted.h"
#include "common/workload/testing/history.h"
#include "common/workload/testing/sparing.h"
#include "common/workload/testing/tracker.h"

enum { REMEMBERED_LOSSES = 16 };

struct session_number {
  uint8_t lsid[16];
  int64_t txn_number;
};

static inline bool has_number(const struct session_number *a, const struct request *r) {
  return r->has_lsid && a->txn_number == r->txn_number && !memcmp(a->lsid, r->lsid, sizeof a->lsid);
}

static inline void take_number(struct session_number *a, const struct request *r) {
  memcpy(a->lsid, r->lsid, sizeof a->lsid);
  a->txn_number = r->txn_number;
}

struct injector {
  int64_t version; // of the settings that `kinds` and `seed` come from
  unsigned kinds;  // 0 if chaos is off
  int64_t seed;
  struct session_number losses[REMEMBERED_LOSSES]; // the last writes and commits that lost their reply
  size_t n_losses;
  struct map *risky_writes; // "command namespace" -> int64_t *, the number of non-idempotent writes without retries
  int64_t operations;       // the daemon's count, for the history
  struct map *shapes[FAULT_KINDS]; // the sets of the shapes that each kind has seen
  struct aborted_transactions aborted;
  struct fault_history history;
};

struct injector *injector_new(void);
void injector_free(struct injector *in);
// Adopts the tracker's settings. Returns true if chaos starts again, because its kinds or its seed have changed.
bool injector_follow_settings(struct injector *in);
void injector_clear_history(struct injector *in);
// Returns true once for each shape, up to MAX_SHAPES of a kind.
bool injector_is_first(struct injector *in, enum fault_kind kind, uint64_t shape);
// Sets the time and the operation number of a fault in the request, and adds the fault to the history.
void injector_note_fault(struct injector *in, const struct request *r, struct fault_event *e);
// Records that a fault has failed a request which the driver does not retry.
void injector_note_error(struct injector *in, const struct request *r, const char *detail);

static inline bool injector_has(const struct injector *in, enum fault_kind kind) {
  return in->kinds & 1u << kind;
}

#endif
