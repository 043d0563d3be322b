#include "deploy/cli/cluster/fleet_controller.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/net/server/cut.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/service/faults/fault_timers.h"
#include "common/tools/control/target.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/leaders.h"

static void end_isolation(struct operation *op, struct fault_key key) {
  struct member *m = key.owner;
  INVARIANT(m->pid && m->cut); // an exit or a repair cancels the timer
  (void)kill(m->pid, JOIN_SIGNAL);
  m->cut = false;
  event_say(m->set->fleet, "joined", m, "%s is on the network again", m->name);
  set_unsettle(m->set->fleet, m->set, clock_mono_us());
}

[[nodiscard]] static bool isolate(struct operation *op, struct roster_daemon *d, bool isolated, int64_t for_ms,
                                  struct error *err) {
  struct member *m = d->source;
  if (!m->pid || (m->cut != isolated && kill(m->pid, isolated ? CUT_SIGNAL : JOIN_SIGNAL) != 0))
    return error_set(err, ERR_HostUnreachable, "%s is not running", m->name);
  m->cut = isolated;
  fault_timer_set(op->loop, (struct fault_key){"cut", .owner = m}, for_ms, end_isolation);
  return true;
}

static void repair_link(struct member *m, struct member *peer) {
  fault_timer_cancel((struct fault_key){"cut", peer->name, m});
  fault_timer_cancel((struct fault_key){"cut", m->name, peer});
  members_set_cut(m, peer, false);
  if (m->set == peer->set && !is_router(m)) set_unsettle(m->set->fleet, m->set, clock_mono_us());
}

// The link whose timer has just expired. The timers of one command expire within moments of each other.
static const struct member *expired_ends[2];

static bool cut_is_due(const struct roster_daemon *a, const struct roster_daemon *b) {
  enum { DUE_MS = 50 };
  if (!members_are_cut(a->source, b->source)) return false;
  if (a->source == expired_ends[0] && b->source == expired_ends[1]) return true;
  int64_t left_ms = fault_timer_remaining((struct fault_key){"cut", b->name, a->source});
  return left_ms && left_ms <= DUE_MS;
}

// Ends all cuts that are due with one event, if they are those of a region. Returns false otherwise.
static bool end_region_cut(struct arena *a, const struct member *m, const struct member *peer) {
  struct fleet *f = m->set->fleet;
  struct roster *r = fleet_roster(a, f, NULL);
  expired_ends[0] = m;
  expired_ends[1] = peer;
  r->is_cut = cut_is_due;
  const char *region = region_of_cuts(r);
  if (!region) return false;
  for (size_t i = 0; i < r->all.n; i++) {
    struct daemon_list peers = roster_cut_from(r, r->all.items[i]);
    for (size_t k = 0; k < peers.n; k++) repair_link(r->all.items[i]->source, peers.items[k]->source);
  }
  event_say_of_region(f, "reconnected", region, arena_printf(a, "The timed cut of region %s has ended", region));
  return true;
}

static void end_link_cut(struct operation *op, struct fault_key key) {
  struct member *m = key.owner;
  struct fleet *f = m->set->fleet;
  struct member *peer = f->members;
  while (strcmp(peer->name, key.from) != 0) peer++;
  if (end_region_cut(op->arena, m, peer)) return;
  repair_link(m, peer);
  event_say(f, "reconnected", m, "%s can reach %s again", m->name, peer->name);
}

// Both ends get a timer, so that the status of each shows it.
[[nodiscard]] static bool set_link(struct operation *op, struct roster_daemon *a, struct roster_daemon *b, bool cut,
                                   int64_t for_ms, struct error *err) {
  const struct member *m = a->source;
  if (!m->set->fleet->links)
    return error_set(err, ERR_OperationFailed, "Cutting single links requires memfd_create(), which failed.");
  members_set_cut(m, b->source, cut);
  fault_timer_set(op->loop, (struct fault_key){"cut", b->name, a->source}, for_ms, end_link_cut);
  fault_timer_set(op->loop, (struct fault_key){"cut", a->name, b->source}, for_ms, end_link_cut);
  return true;
}

static bool cut_is_timed(const struct roster_daemon *d, const struct roster_daemon *peer) {
  return fault_timer_remaining((struct fault_key){"cut", peer ? peer->name : NULL, d->source}) != 0;
}

static void settle(struct operation *op, const struct controller *c, const struct roster_daemon *d,
                   struct disturbance change, struct election *outcome) {
  struct set *set = ((struct member *)d->source)->set;
  set_unsettle(set->fleet, set, change.since_us);
  if (outcome) *outcome = set_await_outcome(op, set, change);
}

static void announce(const struct controller *c, const char *event, const struct roster_daemon *d, const char *text) {
  if (d && !d->source)
    event_say_of_region(c->ctx, event, target_region(d->name), text);
  else
    event_say(c->ctx, event, d ? d->source : fleet_entry(c->ctx), "%s", text);
}

static void follow_hold(struct operation *op, void *fleet) {
  struct controller c = {.roster = fleet_roster(op->arena, fleet, NULL), .ctx = fleet, .announce = announce};
  cluster_hold_follow(op, &c);
}

static struct operation *start_follower(struct loop *l, const struct controller *c) {
  return operation_start(l, "hold", follow_hold, c->ctx);
}

static struct roster *look(struct operation *op, void *fleet) {
  return ((struct fleet *)fleet)->stopping ? nullptr : fleet_look(op, fleet, nullptr);
}

struct controller fleet_controller(struct operation *op, struct fleet *f) {
  return fleet_controller_of(f, fleet_look(op, f, NULL));
}

struct controller fleet_controller_of(struct fleet *f, struct roster *roster) {
  return (struct controller){.roster = roster,
                             .ctx = f,
                             .keeps_cuts = true,
                             .isolate = isolate,
                             .set_link = set_link,
                             .cut_is_timed = cut_is_timed,
                             .settle = settle,
                             .announce = announce,
                             .look = look,
                             .start_follower = start_follower};
}
