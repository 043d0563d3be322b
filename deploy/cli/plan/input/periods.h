// Divides the operations of a log or a profile into fair samples and periods in which only slow operations were recorded.
//
// A threshold of 0 that the log states settles the question. Otherwise the durations decide, because a profile, a rotated
// log and an excerpt do not state their settings, and because a higher verbosity overrides the threshold. Several fast
// operations start a fair period, and a run of slow operations ends it. Entries are held back until their period is known.
#ifndef SHARDLET_CLI_PLAN_PERIODS_H
#define SHARDLET_CLI_PLAN_PERIODS_H

#include "common/base/buf.h"
#include "common/bson/doc.h"

enum { FAST_MS = 5 }; // a threshold below this duration cannot be told from a fair sample

enum period { PERIOD_UNKNOWN, PERIOD_SLOW, PERIOD_FAIR, PERIOD_STATED_FAIR };

// The caller sets the first two fields, zeroes the rest, and frees `held`.
struct periods {
  void (*take)(void *ctx, const bson_t *entry, bool is_fair); // receives the entries in their order
  void *ctx;
  enum period current;
  int64_t threshold_ms; // 0 if it is unknown
  struct buf held;      // BSON documents
  int fast, slow_run;   // the fast entries in `held`, and the slow entries at its end
  int interruptions;    // the fair periods that a run of slow entries has ended
};

// Passes on the held entries, and starts a period with a stated threshold. A negative threshold is unknown.
void periods_start(struct periods *p, int64_t threshold_ms);
// Returns whether an entry with this duration continues the current period, with no entry held before it. The caller
// must then take the entry itself.
bool periods_continues(const struct periods *p, int64_t ms);
bool periods_is_fair(const struct periods *p);
// Adds any other operation of the application. If `can_start_sample` is false, a short duration does not count as evidence.
void periods_add(struct periods *p, const bson_t *entry, int64_t ms, bool can_start_sample);
void periods_flush(struct periods *p); // Passes on the held entries at the end of the input.

#endif
