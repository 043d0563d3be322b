#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/restart.h"

#include "common/base/clock.h"
#include "common/tools/control/link_delay_spread.h"
#include "deploy/cli/cluster/cluster_ids.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/start_wait.h"

enum {
  START_MS = 30000,
  BLOCKED_START_MS = 1000,
  SECONDARY_MS = 1000,
  LOOK_AGAIN_MS = 10,
  FIRST_DELAY_MS = 1000,
  MAX_DELAY_MS = 30000,
  STABLE_MS = 60000
};

static bool serves_reads(const struct roster_daemon *d) {
  return daemon_is(d, DAEMON_PRIMARY) || daemon_is(d, DAEMON_SECONDARY);
}

static bool is_unready(const struct roster_daemon *d) {
  return member_is_unready(d->source, d->state);
}

static bool has_visible(const struct roster *r, bool (*matches)(const struct roster_daemon *d)) {
  for (size_t i = 0; i < r->all.n; i++)
    if (matches(r->all.items[i]) && !r->all.items[i]->member.hidden && !r->all.items[i]->retired) return true;
  return false;
}

static bool awaits_cluster_id(struct fleet *f) {
  bool lacks_id = false;
  for (struct member *m = NULL; (m = fleet_next(f, m, f->sets));) {
    if (m->cluster.state == CLUSTER_KNOWN) return false;
    lacks_id |= m->cluster.state == CLUSTER_NONE && !m->removed;
  }
  return lacks_id && !f->config_is_read_only;
}

// Returns true if the config servers and the shards belong to the same cluster. Emptied config servers have no id until
// their first election, so this function waits for it.
static bool config_fits_shards(struct operation *op, struct fleet *f) {
  int64_t until_ms = loop_now_ms(op->loop) + election_limit_ms(membership_failover_ms(f->sets));
  while (awaits_cluster_id(f) && loop_now_ms(op->loop) < until_ms && op_sleep(op, LOOK_AGAIN_MS, NULL))
    (void)fleet_look(op, f, f->sets);
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++)
    if (set_is_shard(set)) (void)fleet_look(op, f, set);
  return !set_mismatch_text(op->arena, f->sets);
}

const char *routers_wait_text(struct arena *a, struct fleet *f) {
  return set_mismatch_text(a, f->sets) ? "cfg has been restored" : "cfg has a primary";
}

// A member becomes a secondary soon after its start, unless it has crashed. It then needs a primary to recover.
// The configuration does not prove that an election succeeds, because a member still votes if a crash has interrupted
// its removal.
bool routers_can_start(struct operation *op, struct fleet *f) {
  int64_t begun_ms = loop_now_ms(op->loop), limit_ms;
  const struct roster *r;
  struct error ignored;
  // Isolated config servers may still name the shards' former ports, which can belong to another cluster.
  if (f->sets->isolated) return false;
  do {
    r = fleet_look(op, f, f->sets);
    f->config_is_read_only = !election_is_possible(r, f->sets->name);
    if (has_visible(r, serves_reads)) return config_fits_shards(op, f);
    limit_ms = f->config_is_read_only ? SECONDARY_MS : election_limit_ms(membership_failover_ms(f->sets));
  } while (has_visible(r, is_unready) && loop_now_ms(op->loop) - begun_ms < limit_ms &&
           op_sleep(op, LOOK_AGAIN_MS, &ignored));
  return false;
}

bool routers_start(struct operation *op, struct fleet *f, struct error *err) {
  struct member *first = fleet_router(f);
  if (!member_start(f, first, err) || !member_await(op, first, err)) return false;
  for (struct member *m = first; (m = fleet_next(f, m, first->set));)
    if (!member_start(f, m, err)) return false;
  for (struct member *m = first; (m = fleet_next(f, m, first->set));)
    if (!member_await(op, m, err)) return false;
  return true;
}

bool member_revive(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (is_router(m) && f->routers_wait)
    return error_set(err, ERR_IllegalOperation, "The routers will start by themselves when %s.",
                     routers_wait_text(op->arena, f));
  bool blocked = is_router(m) &&
                 (m->cut || (f->config->leader && members_are_cut(m, f->config->leader)) || !routers_can_start(op, f));
  if (m->pid) return true; // another request has started it meanwhile
  if (!member_start(f, m, err)) return false;
  enum start_outcome outcome = member_wait_for_start(op, m, blocked ? BLOCKED_START_MS : START_MS, err);
  if (outcome == START_FAILED) return false;
  if (outcome == START_EXITED) {
    const char *said = file_text(op->arena, arena_printf(op->arena, "%s.out", m->name));
    return error_set(err, ERR_OperationFailed, "%s did not start: %s. See %s/%s.log.", m->name, said ? said : "",
                     f->settings.shown, m->name);
  }
  m->failed = false;
  link_delays_compare_soon(f->loop);
  event_say(f, "revived", m, "%s runs again (pid %ld)%s", m->name, (long)m->pid,
            blocked ? ", but it waits for a config server" : "");
  m->muted_events = NULL;
  return true;
}

static void restart(struct operation *op, void *arg) {
  struct member *m = arg;
  struct fleet *f = m->set->fleet;
  struct error ignored;
  bool repeated = m->restart_delay_ms && loop_now_ms(op->loop) - m->restarted_ms < STABLE_MS;
  int64_t doubled = m->restart_delay_ms < MAX_DELAY_MS / 2 ? 2 * m->restart_delay_ms : MAX_DELAY_MS;
  m->restart_delay_ms = repeated ? doubled : FIRST_DELAY_MS;
  if (!op_sleep(op, m->restart_delay_ms, &ignored) || m->pid || !m->failed || f->stopping) return;
  m->restarted_ms = loop_now_ms(op->loop);
  int64_t begun_us = clock_mono_us();
  if (member_revive(op, f, m, &ignored)) set_unsettle(f, m->set, begun_us);
}

static void revive_after_election(struct operation *op, void *member) {
  struct member *m = member;
  struct error ignored; // A failed start is reported as an event.
  set_settled(op, m->set);
  int64_t begun_us = clock_mono_us();
  if (member_revive(op, m->set->fleet, m, &ignored)) set_unsettle(m->set->fleet, m->set, begun_us);
}

void member_revive_after_election(struct member *m) {
  (void)operation_start(m->set->fleet->loop, "revive", revive_after_election, m);
}

bool fleet_is_restarting(const struct fleet *f) {
  for (size_t i = 0; f->settings.restart && i < f->n; i++)
    if (f->members[i].failed) return true;
  return f->restarting;
}

void member_restart_later(struct fleet *f, struct member *m) {
  (void)operation_start(f->loop, "restart", restart, m);
}
