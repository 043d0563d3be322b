#include "deploy/cli/cluster/recovery.h"

#include "deploy/cli/cluster/port_change.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/stored_addresses.h"

enum { RETRY_MS = 500 };

[[nodiscard]] static bool try_again(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct fleet *f = ctx;
  bool complete = port_change_continue(op, f);
  if (f->routers_wait && routers_can_start(op, f)) {
    struct member *first = fleet_router(f);
    f->routers_wait = false;
    for (struct member *m = first; m; m = fleet_next(f, m, first->set))
      if (!m->pid) (void)member_revive(op, f, m, err); // an exit is reported as an event
  }
  *more = !f->stopping && (!complete || f->routers_wait);
  return !*more || op_sleep(op, RETRY_MS, err);
}

// Release 0.4.0 moved a cluster without notifying a shard that had only external members.
static void correct_external_shards(struct operation *op, struct fleet *f) {
  struct error ignored;
  for (struct set *set = f->sets + 1; set < f->initial_sets_end; set++) {
    bool external = !set->removed && !set->unfinished;
    for (struct member *m = NULL; (m = fleet_next(f, m, set));) external &= m->removed;
    if (external) (void)stored_update_identity(op, set, &ignored);
  }
}

static void recover(struct operation *op, void *fleet) {
  struct error ignored;
  correct_external_shards(op, fleet);
  (void)op_in_batches(op, try_again, fleet, &ignored); // The rounds fail only when the launcher stops.
}

void recovery_start(struct fleet *f) {
  (void)operation_start(f->loop, "recovery", recover, f);
}
