// Records the failure of a filter whose work budget has ended.
#include "common/query/match/match_internal.h"

bool match_spend_slowly(struct match_runtime *r) {
  if (budget_spend(r->budget, 0, r->failure.code ? NULL : &r->failure)) return true;
  r->interrupted = true;
  return false;
}
