// See delayed_voters.h.
#include "common/net/remote/delayed_voters.h"

#include "common/net/remote/realistic.h"

bool delayed_voter_seen;

bool majority_may_trail(void) {
  return realistic_failures || delayed_voter_seen;
}
