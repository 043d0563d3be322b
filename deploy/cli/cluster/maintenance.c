#include "deploy/cli/cluster/maintenance.h"

#include <signal.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/health.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/fleet_controller.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/targets.h"
#include "deploy/cli/text.h"

enum { READY_MS = 60000, CURSORS_MS = 3000, REDISCOVERY_MS = 1000, POLL_MS = 20 };

static bool is_in_state(struct operation *op, struct member *m, enum daemon_status state) {
  return member_state(op, m) == state;
}

static bool has_cursors(struct operation *op, const struct member *m) {
  const bson_t *status;
  struct error ignored;
  bson_iter_t top, total;
  return member_ask(op, m, "serverStatus", CURSORS_MS, &status, &ignored) && bson_iter_init(&top, status) &&
         bson_iter_find_descendant(&top, "metrics.cursor.open.total", &total) && iter_i64(&total) > 0;
}

// Moves the clients off a primary. Its cursors survive the step-down but not the restart, so they get time to finish.
[[nodiscard]] static bool relieve(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!is_in_state(op, m, DAEMON_PRIMARY)) return true;
  struct controller c = fleet_controller(op, f);
  const struct roster_daemon *primary = election_primary(c.roster, m->set->name);
  struct election outcome;
  if (!primary || primary->source != m || !step_down_has_successor(c.roster, m->set->name)) return true;
  if (m->muted_events) c.announce = NULL;
  if (!step_down_primary(op, &c, primary, &outcome, err) && !error_is_not_primary(err->code)) return false;
  int64_t until = loop_now_ms(op->loop) + CURSORS_MS;
  do {
    if (!op_sleep(op, POLL_MS, err)) return false;
  } while (has_cursors(op, m) && loop_now_ms(op->loop) < until);
  return true;
}

// Waits until the member serves again, so that its replica set can spare the next one.
[[nodiscard]] static bool await_ready(struct operation *op, struct fleet *f, struct member *m, int64_t begun_us,
                                      struct error *err) {
  int64_t until = loop_now_ms(op->loop) + READY_MS;
  while (member_is_unready(m, member_state(op, m)) && !m->removed && loop_now_ms(op->loop) < until) {
    struct error ignored;
    if (!check_set_now(op, m->set, &ignored)) break; // the member may need a primary to become a secondary
    if (!op_sleep(op, POLL_MS, err)) return false;
  }
  if (!member_reachable(m) || loop_now_ms(op->loop) >= until)
    return error_set(err, ERR_OperationFailed, "%s is not ready after its restart. See %s/%s.log.", m->name,
                     f->settings.shown, m->name);
  // Drivers retry only once, so their retries must be over before the next router stops.
  if (is_router(m)) return f->settings.routers == 1 || op_sleep(op, REDISCOVERY_MS, err);
  set_unsettle(f, m->set, begun_us);
  set_settled(op, m->set);
  return true;
}

[[nodiscard]] static bool restart_member(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!relieve(op, f, m, err)) return false;
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  int64_t begun_us = clock_mono_us();
  event_say(f, "stopping", m, "%s is stopping for a restart", m->name);
  member_stop(op, f, m, SIGTERM);
  return member_revive(op, f, m, err) && await_ready(op, f, m, begun_us, err);
}

// Fails if a target has a fault, because the restart could then never finish. Other daemons are not checked.
[[nodiscard]] static bool check_undisturbed(const struct member *m, struct error *err) {
  if (m->pid && !member_paused(m) && !m->cut && !member_has_cuts(m)) return true;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *fault = !m->pid ? "not running" : member_paused(m) ? "paused" : "cut off";
  const char *repair = !m->pid ? "revive" : member_paused(m) ? "continue" : "join";
  return error_set(err, ERR_IllegalOperation, "%s is %s. Run '%s' first.", m->name, fault, user_command(a, repair));
}

// Appends the targets that belong to the set. The primary comes last, so that the set has only one election.
static void add_in_order(struct operation *op, struct set *set, const struct targets *asked, struct targets *order) {
  size_t first = order->n;
  for (size_t i = 0; i < asked->n; i++)
    if (asked->members[i]->set == set) order->members[order->n++] = asked->members[i];
  for (size_t i = first; i + 1 < order->n; i++) {
    struct member *m = order->members[i];
    if (!is_in_state(op, m, DAEMON_PRIMARY)) continue;
    memmove(&order->members[i], &order->members[i + 1], (order->n - i - 1) * sizeof *order->members);
    order->members[order->n - 1] = m;
    return;
  }
}

// Orders the targets as MongoDB's procedure for upgrades does: the config servers, the shards, and then the routers.
[[nodiscard]] static bool plan_restart(struct operation *op, struct fleet *f, const char *what, struct targets *order,
                                       struct error *err) {
  struct targets all;
  (void)check_look(op, f);
  if (!targets_find(op, f, what, &all, err)) return false;
  struct targets asked = {.members = all.members};
  for (size_t i = 0; i < all.n; i++) {
    struct member *m = all.members[i];
    bool retired = (m->removed && all.n > 1) || (m->set->removed && !what);
    if (!retired) asked.members[asked.n++] = m;
  }
  *order = (struct targets){.members = arena_alloc(op->arena, all.n * sizeof *order->members)};
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++)
    if (set != f->routers) add_in_order(op, set, &asked, order);
  if (f->routers) add_in_order(op, f->routers, &asked, order);
  if (!order->n) return error_set(err, ERR_BadValue, "The launcher runs no current member of this replica set.");
  return !is_router(order->members[order->n - 1]) || routers_can_start(op, f) ||
         error_set(err, ERR_HostUnreachable,
                   "A router could not start again, because no config server is available to it.");
}

// Returns a warning if the member's set has a primary only with this member, and NULL otherwise.
static const char *warning_for(struct roster *r, const struct member *m) {
  struct daemon_list members = roster_set(r, m->set->name);
  struct roster_daemon *d = NULL;
  for (size_t i = 0; i < members.n; i++)
    if (members.items[i]->source == m) d = members.items[i];
  if (!d || !d->responds || d->is_router || d->retired || !election_is_possible(r, d->set)) return NULL;
  d->responds = false;
  struct set_health without = health_judge(r, d->set);
  d->responds = true;
  if (without.can_elect) return NULL;
  if (without.condition == SET_NO_CANDIDATE)
    return arena_printf(r->arena,
                        "%s will have no primary while %s restarts, because no other available member is electable.",
                        d->set, d->name);
  return arena_printf(r->arena, "%s will lose its majority while %s restarts, and it will accept no writes meanwhile.",
                      d->set, d->name);
}

// Appends the array `warnings` with at most one string for each set, unless it would be empty.
static void append_warnings(struct operation *op, struct fleet *f, const char *what, const struct targets *order,
                            bson_t *reply) {
  struct roster *r = fleet_roster(op->arena, f, NULL);
  struct bson_array warnings = {.bson = arena_bson(op->arena)};
  const struct set *warned = NULL;
  for (size_t i = 0; i < order->n; i++) {
    const struct member *m = order->members[i];
    // A user who restarts a whole cluster of single members expects an outage.
    if (m->set == warned || (!what && roster_set(r, m->set->name).n == 1)) continue;
    const char *text = warning_for(r, m);
    if (!text) continue;
    bson_array_add_str(&warnings, text);
    warned = m->set;
  }
  if (warnings.n) BSON_APPEND_ARRAY(reply, "warnings", warnings.bson);
}

bool maintenance_check_restart(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                               struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct targets order;
  if (!plan_restart(op, f, what, &order, err)) return false;
  for (size_t i = 0; i < order.n; i++)
    if (!check_undisturbed(order.members[i], err)) return false;
  append_warnings(op, f, what, &order, reply);
  return true;
}

[[nodiscard]] static bool restart_all(struct operation *op, struct fleet *f, const char *region,
                                      const struct targets *order, struct error *err) {
  for (size_t i = 0; i < order->n; i++) {
    bool ok = true;
    for (size_t k = 0; ok && k < order->n; k++) ok = check_undisturbed(order->members[k], err);
    if (ok && region && !i)
      event_say_of_region(f, "stopping", region,
                          arena_printf(op->arena, "Region %s is restarting, one daemon at a time", region));
    if (ok) {
      order->members[i]->muted_events = region ? "stopping stopped revived" : NULL;
      ok = restart_member(op, f, order->members[i], err);
      order->members[i]->muted_events = NULL;
    }
    if (ok) continue;
    if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
    return i > 0 && error_prefix(err, "The restart ended after %zu of %zu daemons", i, order->n);
  }
  return true;
}

static bool append_primaries(struct arena *a, const struct targets *restarted, const char *text, bson_t *reply) {
  struct set_outcomes outcomes = {};
  for (struct member **m = restarted->members; m < restarted->members + restarted->n; m++) {
    struct election outcome = (*m)->set->outcome;
    if (outcome.primary) outcome.result = ELECTION_SOME_PRIMARY; // It may have changed twice.
    if (!is_router(*m)) set_outcomes_put(a, &outcomes, (*m)->set->name, outcome);
  }
  set_outcomes_append(a, &outcomes, text, reply);
  return true;
}

bool maintenance_restart(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                         struct error *err) {
  struct arena *a = op->arena;
  const char *what = doc_str(request, "what", NULL);
  struct targets order;
  int64_t begun_ms = loop_now_ms(op->loop);
  if (!f->up) return error_set(err, ERR_NotYetInitialized, "The cluster is still starting.");
  if (f->restarting) return error_set(err, ERR_ConflictingOperationInProgress, "Another restart is in progress.");
  f->restarting = true;
  bool ok = plan_restart(op, f, what, &order, err);
  if (ok) append_warnings(op, f, what, &order, reply);
  ok = ok && restart_all(op, f, target_region(what), &order, err);
  f->restarting = false;
  if (!ok) return false;
  int64_t ms = loop_now_ms(op->loop) - begun_ms;
  const char *region = target_region(what);
  const char *names = region ? region_count_text(a, region, order.n, "daemon")
                      : what ? targets_text(a, &order)
                             : text_count(a, (int64_t)order.n, "daemon");
  const char *text = arena_printf(a, "%s %s in %.1f s", names,
                                  order.n == 1 ? "was restarted" : "were restarted one at a time", (double)ms / 1000);
  BSON_APPEND_INT64(reply, "afterMs", ms);
  targets_append(&order, reply);
  if (region) return append_primaries(a, &order, text, reply);
  const struct member *primary = what && !is_router(order.members[0]) ? order.members[0]->set->leader : NULL;
  if (primary) {
    text = arena_printf(a, "%s; %s is the primary", text, primary->name);
    BSON_APPEND_UTF8(reply, "leads", primary->name);
  }
  struct error cause;
  if (what && !primary && !check_set_now(op, order.members[0]->set, &cause))
    text = arena_printf(a, "%s; %s", text, cause.message);
  BSON_APPEND_UTF8(reply, "text", text);
  return true;
}
