#include "deploy/cli/cluster/fleet_controller.h"

#include "common/net/server/cut.h"
#include "common/service/control/requests.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/leaders.h"

static bool isolate(struct operation *op, struct roster_daemon *d, bool isolated, struct error *err) {
  struct member *m = d->source;
  if (!m->pid || kill(m->pid, isolated ? CUT_SIGNAL : JOIN_SIGNAL) != 0)
    return error_set(err, ERR_HostUnreachable, "%s is not running", m->name);
  m->cut = isolated;
  return true;
}

static bool set_link(struct operation *op, struct roster_daemon *a, struct roster_daemon *b, bool cut,
                     struct error *err) {
  const struct member *m = a->source;
  if (!m->set->fleet->links)
    return error_set(err, ERR_OperationFailed, "Cutting single links requires memfd_create(), which failed.");
  members_set_cut(m, b->source, cut);
  return true;
}

static void settle(struct operation *op, const struct controller *c, const struct roster_daemon *d, int64_t since_us,
                   struct election *outcome) {
  struct set *set = ((struct member *)d->source)->set;
  set_unsettle(set->fleet, set, since_us);
  if (!outcome) return;
  set_settled(op, set);
  *outcome = set->outcome;
}

static void announce(const struct controller *c, const char *event, const struct roster_daemon *d, const char *text) {
  event_say(c->ctx, event, d ? d->source : fleet_entry(c->ctx), "%s", text);
}

static void follow_hold(struct operation *op, void *fleet) {
  struct controller c = {.roster = fleet_roster(op->arena, fleet, NULL), .ctx = fleet, .announce = announce};
  cluster_hold_follow(op, &c);
}

static struct operation *start_follower(struct loop *l, const struct controller *c) {
  return operation_start(l, "hold", follow_hold, c->ctx);
}

struct controller fleet_controller(struct operation *op, struct fleet *f) {
  return (struct controller){.roster = fleet_look(op, f, NULL),
                             .ctx = f,
                             .keeps_cuts = true,
                             .isolate = isolate,
                             .set_link = set_link,
                             .settle = settle,
                             .announce = announce,
                             .start_follower = start_follower};
}
