#include "deploy/cli/cluster/leaders.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/control.h"
#include "common/tools/control/health.h"
#include "common/tools/control/link_report.h"
#include "deploy/cli/cluster/advertising.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/cluster/member_region.h"

enum { REPLY_MS = 1000, LOOK_AGAIN_MS = 20, FIRST_ELECTION_MS = 10000 };

bool member_answers(struct operation *op, struct fleet *f, const struct member *m) {
  struct error ignored;
  const bson_t *reply;
  bson_t *body = doc_of_int32(op->arena, "hello", 1);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS, .probe = true};
  return member_reachable(m) && remote_call(op, f->remotes, m->host, &command, &reply, &ignored);
}

[[nodiscard]] static bool call_daemon(struct operation *op, void *ctx, const char *host, bool is_router,
                                      const struct remote_command *command, const bson_t **reply, struct error *err) {
  return remote_call(op, control_remotes(op->loop), host, command, reply, err);
}

// The port of an external member can belong to another set by now.
static bool is_of_other_set(const struct member *m, const struct member_replies *replies) {
  if (!m->external) return false;
  if (replies->status) return strcmp(doc_str(replies->status, "set", ""), m->set->name) != 0;
  return replies->config && strcmp(doc_str(replies->config, "_id", ""), m->set->name) != 0;
}

// Probes the daemon, and corrects its state with the launcher's knowledge of the process. Always sets `replies.faults`.
static struct probe_result examine(struct operation *op, struct member *m) {
  static const struct probe_result absent = {.state = DAEMON_UNREACHABLE};
  const pid_t pid = m->pid;
  enum daemon_status before = process_condition(m);
  struct probe_target target = {.id = m->host,
                                .is_router = is_router(m),
                                .timeout_ms = REPLY_MS,
                                .config_version = m->set->config_version,
                                .call = call_daemon};
  bool may_reply = !before || (pid && before != DAEMON_PAUSED);
  struct probe_result p = may_reply ? probe_daemon(op, &target) : absent;
  if (is_of_other_set(m, &p.replies)) p = absent;
  if (p.responds)
    m->probed_pid = pid;
  else
    p.replies.faults = arena_bson(op->arena);
  enum daemon_status condition = before || p.responds ? before : process_condition(m);
  if (condition)
    p.state = condition;
  else if (!p.responds && m->probed_pid != m->pid)
    p.state = DAEMON_STARTING;
  m->silent = !p.responds || p.isolated;
  m->cluster = (struct cluster_id){0};
  if (is_router(m)) return p;
  member_facts_read(&m->facts, m->host, (struct member_replies){.faults = p.replies.faults});
  if (condition || m->silent) return p;
  m->cluster = cluster_id_read(p.replies.faults);
  member_facts_read(&m->facts, m->host, (struct member_replies){.own = p.replies.own});
  membership_follow_set(m, &p);
  return p;
}

enum daemon_status member_state(struct operation *op, struct member *m) {
  return examine(op, m).state;
}

bool member_is_unready(const struct member *m, enum daemon_status state) {
  return state == DAEMON_STARTING || state == DAEMON_RECOVERING || (!m->external && is_probe_failure(state));
}

// --- rosters ---

static bool is_cut(const struct roster_daemon *a, const struct roster_daemon *b) {
  return members_are_cut(a->source, b->source);
}

static struct member_facts facts_of(const struct member *m) {
  struct member_facts facts = m->facts;
  facts.nonvoting |= m->removed;
  return facts;
}

static void add_daemon(struct roster *r, struct member *m) {
  struct roster_daemon *d = arena_alloc(r->arena, sizeof *d);
  enum daemon_status condition = process_condition(m);
  *d = (struct roster_daemon){
      .name = m->name,
      .id = m->host,
      .alias = advertising_address(r->arena, m),
      .set = m->set->name,
      .region = member_region(r->arena, m),
      .state = condition ? condition : DAEMON_STARTING,
      .is_router = is_router(m),
      .is_config = m->set->kind == SET_OF_CONFIG_SERVERS,
      .member = facts_of(m),
      .faults = arena_bson(r->arena),
      .isolated = m->pid && m->cut,
      .retired = m->removed || m->set->removed,
      .external = m->external,
      .source = m,
  };
  d->silent = daemon_is(d, DAEMON_PAUSED);
  bool is_leaving = m->stop_signal && m->kill_requested; // The outcome of `kill --clean` must not count on its vote.
  d->responds = m->external ? !m->silent : m->pid && !d->silent && !is_leaving;
  daemon_list_add(r->arena, &r->all, d);
}

struct roster *fleet_roster(struct arena *a, struct fleet *f, const struct set *only) {
  struct roster *r = arena_alloc(a, sizeof *r);
  *r = (struct roster){.arena = a, .is_cut = is_cut};
  for (struct member *m = f->members; m < f->members + f->n; m++)
    if (!only || m->set == only) add_daemon(r, m);
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++)
    for (size_t i = 0; (!only || set == only) && i < set->n_external; i++) add_daemon(r, &set->external[i]);
  return r;
}

static void look_at(struct operation *op, size_t i, void *ctx) {
  const struct roster *r = ctx;
  struct roster_daemon *d = r->all.items[i];
  struct member *m = d->source;
  struct probe_result p = examine(op, m);
  d->state = p.state;
  d->faults = doc_copy(r->arena, p.replies.faults);
  d->links = link_report_new(r->arena, p.replies.status);
  if (m->external) d->responds = !m->silent;
}

static uint64_t count_adoptions(const struct fleet *f) {
  uint64_t sum = 0;
  for (size_t i = 0; i < f->n_sets; i++) sum += f->sets[i].adoptions;
  return sum;
}

static struct member *primary_in(const struct roster *r, const struct set *set) {
  const struct roster_daemon *d = election_primary(r, set->name);
  return d ? d->source : NULL;
}

struct roster *fleet_look(struct operation *op, struct fleet *f, const struct set *only) {
  struct roster *r;
  uint64_t adoptions;
  do { // a reply can reveal a configuration with other members
    adoptions = count_adoptions(f);
    r = fleet_roster(op->arena, f, only);
    op_parallel(op, r->all.n, look_at, r);
  } while (adoptions != count_adoptions(f));
  for (size_t i = 0; i < r->all.n; i++) r->all.items[i]->member = facts_of(r->all.items[i]->source);
  for (struct set *set = f->sets; !only && set < f->sets + f->n_sets; set++) {
    const struct member *primary = primary_in(r, set);
    if (primary) set->leader = primary;
  }
  return r;
}

struct member *set_leader(struct operation *op, struct fleet *f, struct set *set) {
  return primary_in(fleet_look(op, f, set), set);
}

// --- after a start, a fault or a repair ---

static bool awaits_primary(const struct roster *r, const struct set *set) {
  return !set->fleet->stopping && !primary_in(r, set) && election_is_possible(r, set->name);
}

bool fleet_await_primaries(struct operation *op, struct fleet *f, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + FIRST_ELECTION_MS;
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    while (loop_now_ms(op->loop) < until && awaits_primary(fleet_look(op, f, set), set))
      if (!op_sleep(op, LOOK_AGAIN_MS, err)) return false;
  }
  return true;
}

void set_call_election(struct operation *op, struct set *set) {
  enum { STEP_UP_MS = 200 };
  struct error ignored; // A member fails if it is not electable, or if its log is behind.
  for (struct member *m = NULL; (m = fleet_next(set->fleet, m, set));)
    if (!awaits_primary(fleet_look(op, set->fleet, set), set) ||
        member_ask(op, m, "replSetStepUp", STEP_UP_MS, NULL, &ignored))
      return;
}

static bool has_starting_member(const struct roster *r) {
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (member_is_unready(d->source, d->state) && !d->retired && !d->external) return true;
  }
  return false;
}

bool set_await_members(struct operation *op, struct set *set, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + FIRST_ELECTION_MS;
  while (!set->fleet->stopping && loop_now_ms(op->loop) < until) {
    const struct roster *r = fleet_look(op, set->fleet, set);
    if (!primary_in(r, set) || !has_starting_member(r)) break;
    if (!op_sleep(op, LOOK_AGAIN_MS, err)) return false;
  }
  return true;
}

static void say_outcome(struct operation *op, const struct roster *r, struct set *set, const struct member *before,
                        int64_t former_term, int64_t lost_us) {
  struct fleet *f = set->fleet;
  const struct member *first = fleet_next(f, NULL, set);
  struct election e = election_describe(op, r, set->name, former_term, lost_us);
  bool elects = health_judge(r, set->name).voters > 1;
  if (!e.primary && !elects && (!first->pid || first->kill_requested))
    e.text = arena_printf(r->arena, "%s Restart it with '%s'.", e.text, f->settings.revive_hint);
  e.text = arena_strdup(f->arena, e.text ? e.text : "");
  set->outcome = e;
  set->leader = e.primary ? primary_in(r, set) : NULL;
  if (set->leader && (set->leader != before || set->leader->facts.term != former_term))
    event_say(f, "leads", set->leader, "%s", e.text);
  if (!set->leader && elects) event_say(f, "no primary", first, "%s", e.text);
}

static void settle(struct operation *op, void *arg) {
  struct set *set = arg;
  struct fleet *f = set->fleet;
  const struct member *before = set->leader;
  int64_t former_term = before ? before->facts.term : 0;
  const struct roster *r;
  struct error ignored;
  int64_t lost_us = set->since_us; // A further fault or repair during an election does not restart its time.
  bool pending;
  do {
    int64_t since_us = set->since_us; // another fault during the look makes the roster obsolete
    arena_reset(op->arena);
    r = fleet_look(op, f, set);
    bool in_time = (clock_mono_us() - since_us) / 1000 < election_limit_ms(f->settings.failover_ms);
    pending = since_us != set->since_us || (in_time && awaits_primary(r, set));
    if (since_us != set->since_us && primary_in(r, set)) lost_us = set->since_us;
  } while (pending && op_sleep(op, LOOK_AGAIN_MS, &ignored));
  int64_t described_us = set->since_us;
  if (!f->stopping) say_outcome(op, r, set, before, former_term, lost_us);
  set->settling = false;
  if (set->since_us != described_us) set_unsettle(f, set, set->since_us); // The description has yielded.
  event_signal(&set->settled);
}

void set_unsettle(struct fleet *f, struct set *set, int64_t since_us) {
  set->since_us = since_us;
  if (set->settling || !f->up || f->stopping) return;
  set->settling = true;
  (void)operation_start(f->loop, "settle", settle, set);
}

void set_settled(struct operation *op, struct set *set) {
  struct error ignored;
  while (set->settling && event_wait(op, &set->settled, &ignored)) continue;
}

struct election set_await_outcome(struct operation *op, struct set *set, struct disturbance change) {
  struct election early = {0};
  struct error ignored;
  bool timed_out;
  if (change.for_ms && election_outlasts_fault(op, fleet_look(op, set->fleet, set), set->name, change, &early))
    return early;
  while (set->settling) {
    if (election_wait_expired(change, &early)) return early;
    if (!event_wait_for(op, &set->settled, LOOK_AGAIN_MS, &timed_out, &ignored) && !timed_out) return early;
  }
  return set->outcome;
}
