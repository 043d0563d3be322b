// Lets one claim of the kind REGION stand for the like claims about all daemons or links of a region, so that one command
// on a region is one statement. It says only what its parts say together, and the parts stay in the list as *folded* claims.
//
// The functions read no clock and do not yield. Their results are in the given arena.
#ifndef SHARDLET_OBSERVER_CLAIMS_REGIONS_H
#define SHARDLET_OBSERVER_CLAIMS_REGIONS_H

#include "common/tools/observer/claims.h"

bool evidence_has_regions(const struct evidence *e);
// Returns true if every link between the regions of two daemons is cut, and each of these regions has several daemons.
bool regions_are_cut(const struct evidence *e, const struct daemon_state *a, const struct daemon_state *b);
// Returns true if the claim says that a daemon is starting or is back.
bool claim_is_of_return(const struct claim *c);

// Returns an array with the claim that stands for each of the given ones, or with NULL. The claims must not be merged yet.
struct claim **claims_summarize_regions(struct arena *a, const struct evidence *e, const struct claims *all);
// Returns the claims with those summaries, and with folded copies of their parts.
struct claims claims_fold_regions(struct arena *a, const struct evidence *e, const struct claims *all);

// Returns true if a claim about a region stands for this one, so that only programs need to see it. That includes the routes and
// the lags between two regions that are cut.
static inline bool claim_is_folded(const struct claim *c) {
  return doc_bool(c->values, "_folded", false);
}

#endif
