#include "mongos/tools/chaos/shelter.h"

#include "common/tools/tracker/attempts.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/transactions/transaction.h"

static bool invalidate_routing(void *router, const struct statement *s) {
  routing_cache_invalidate(((struct router *)router)->cache, s->ns, NULL, NULL);
  return true;
}

bool shelter_admit(struct gate *g, struct request *r, struct error *err) {
  struct router *rt = router_of(r);
  if (!gate_hold(g, r, err)) return false;
  // The transaction has read nothing yet, so a migration for which it has waited does not conflict with it.
  struct transaction *t = r->transaction;
  if (r->starts_transaction && t && t->placement_time && t->placement_time < rt->clock.time)
    t->placement_time = rt->clock.time;
  // An earlier fault may have left a stale routing table, which would abort the transaction.
  (void)statements_each(r, invalidate_routing, rt);
  return true;
}
