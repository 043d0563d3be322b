// Follows the claims over time, and decides whether one that is no longer derived has ended or is merely unknown. It
// derives after each observation, so it misses no state that the evidence has had. No function yields or reads a clock.
#ifndef SHARDLET_OBSERVER_CLAIM_LOG_H
#define SHARDLET_OBSERVER_CLAIM_LOG_H

#include "common/tools/observer/claims.h"

// Begins when the evidence is first complete. The log is freed with the evidence, which can have only one.
struct claim_log *claim_log_new(struct evidence *e);
// Forgets all claims, and begins again when the evidence is complete.
void claim_log_restart(struct claim_log *l);
// Returns the beginnings, ends and updates that are due, in `a`. Each waits for a moment after the first call that finds it,
// so that the changes of one fault appear in the order of their times and share a sentence or a claim about their region.
// `now_ms` may be of any clock.
// INT64_MAX returns all of them, except the conditions that have not lasted long enough.
struct claims claim_log_take(struct claim_log *l, struct arena *a, int64_t now_ms);
// Returns true while the links of a region may still be changing. Without a launcher, a command cuts or repairs them one
// by one, and the states in between deserve no sentence. claim_log_take() returns nothing meanwhile.
bool claim_log_awaits_links(struct claim_log *l, int64_t now_ms);
// Returns the claims that hold, which are valid until the next observation. Returns NULL before the log has begun.
const struct claims *claim_log_current(const struct claim_log *l);

#endif
