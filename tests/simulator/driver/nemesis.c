// Injects the faults of a run.
//
// An episode starts a burst of operations, waits for a moment within it, and injects one fault. The next episode may
// start before that fault ends. Each run uses a random subset of the kinds, because a run with few kinds repeats and
// combines them more often.
#include "tests/chaos/nemesis.h"

#include <stdlib.h>

#include "tests/simulator/driver/injector.h"
#include "tests/simulator/rules/histories.h"

enum { // the kinds that only a simulation can inject follow those of tests/chaos
  FAULT_POWER_CUT = FAULT_KINDS,
  FAULT_POWER_CUT_SET,
  FAULT_SUSPEND,
  FAULT_NO_INODES,
  FAULT_SLOW_PROCESSOR,
  FAULT_SLOW_DISK,
  FAULT_STALLED_DISK,
  FAULT_SLOW_LINKS, // each link of the target gets its own delay
  FAULT_RESET,      // the connections between two daemons
  FAULT_LOST_REPLIES,
  FAULT_CLOCK_JUMP,
  FAULT_KILL_OPERATIONS,
  FAULT_CUT_REGION, // these three have episodes of their own
  FAULT_PAUSE_REGION,
  FAULT_KILL_REGION,
  ALL_KINDS,
};

enum {
  MAX_ACTIVE = 4,
  MOMENT_MS = 400,
  POLL_MS = 50,
  PERCENT_ENABLED = 45,
  PERCENT_SLOWED = 20,
  LONGEST_MS = 10000,
  MIN_OUTAGE_MS = 21000, // the daemons give up after 15, 20 or 30 seconds, and some then try again
  MAX_OUTAGE_MS = 120000,
  KILL_MS = 500,
  RETRY_MS = 1000, // a daemon repeats a failed request within this time
  MOST_LOST_REPLIES = 8,
  STRANDED_BURSTS = 4,
};

enum scope { // two active faults of one scope cannot have the same target
  SCOPE_PROCESS,
  SCOPE_MACHINE,
  SCOPE_NETWORK, // only one can be active
};

static const struct {
  int weight;
  enum scope scope;
  const char *name;
} kinds[ALL_KINDS] = {
    [FAULT_KILL] = {8, SCOPE_PROCESS},
    [FAULT_KILL_SET] = {2, SCOPE_PROCESS},
    [FAULT_WIPE] = {3, SCOPE_PROCESS},
    [FAULT_STOP] = {5, SCOPE_PROCESS},
    [FAULT_RESTART] = {3, SCOPE_PROCESS},
    [FAULT_STEP_DOWN] = {6, SCOPE_PROCESS},
    [FAULT_FAILED_STEP_DOWN] = {2, SCOPE_PROCESS},
    [FAULT_ROUTER_KILL] = {2, SCOPE_PROCESS},
    [FAULT_ROUTER_STOP] = {2, SCOPE_PROCESS},
    [FAULT_DISK_LOW] = {1, SCOPE_PROCESS},
    [FAULT_DISK_FULL] = {2, SCOPE_PROCESS},
    [FAULT_ISOLATE] = {4, SCOPE_NETWORK},
    [FAULT_CUT] = {3, SCOPE_NETWORK},
    [FAULT_DEAF] = {2, SCOPE_NETWORK},
    [FAULT_MUTE] = {3, SCOPE_NETWORK},
    [FAULT_DELAY] = {2, SCOPE_NETWORK},
    [FAULT_NO_PEERS] = {4, SCOPE_NETWORK},
    [FAULT_SETS_APART] = {2, SCOPE_NETWORK},
    [FAULT_ROUTER_CUT] = {1, SCOPE_NETWORK},
    [FAULT_POWER_CUT] = {6, SCOPE_PROCESS, "fault power cut"},
    [FAULT_POWER_CUT_SET] = {5, SCOPE_PROCESS, "fault power cut of a set"},
    [FAULT_SUSPEND] = {6, SCOPE_PROCESS, "fault suspend"},
    [FAULT_NO_INODES] = {3, SCOPE_MACHINE, "fault no inodes"},
    [FAULT_SLOW_PROCESSOR] = {2, SCOPE_MACHINE, "fault slow processor"},
    [FAULT_SLOW_DISK] = {2, SCOPE_MACHINE, "fault slow disk"},
    [FAULT_STALLED_DISK] = {2, SCOPE_MACHINE, "fault stalled disk"},
    [FAULT_SLOW_LINKS] = {1, SCOPE_NETWORK, "fault slow links"},
    [FAULT_RESET] = {4, SCOPE_MACHINE, "fault reset"},
    [FAULT_LOST_REPLIES] = {10, SCOPE_MACHINE, "fault lost replies"},
    [FAULT_CLOCK_JUMP] = {4, SCOPE_MACHINE, "fault clock jump"},
    [FAULT_KILL_OPERATIONS] = {8, SCOPE_MACHINE, "fault killOp"},
    [FAULT_CUT_REGION] = {0, SCOPE_NETWORK, "fault cut region"},
    [FAULT_PAUSE_REGION] = {0, SCOPE_PROCESS, "fault pause region"},
    [FAULT_KILL_REGION] = {0, SCOPE_PROCESS, "fault kill region"},
};

struct active {
  int kind;
  struct fault fault;
  struct member_daemon *target; // NULL if the place is free
  int64_t until_ms;
  bool ends_at_election; // the old primary then returns while its successor takes its first steps
  bool stalls_disk;
};

struct injector {
  struct fleet *fleet;
  struct rng rng;
  int weights[ALL_KINDS], total_weight;
  struct active active[MAX_ACTIVE];
  int delayed_percent; // of the messages that are the moment of a fault
  int64_t delayed_until_ms;
  uint32_t without; // the kinds that the workload excludes
};

// --- choosing ---

static bool is_for_routers(int kind) {
  return kind == FAULT_ROUTER_KILL || kind == FAULT_ROUTER_STOP || kind == FAULT_ROUTER_CUT;
}

static bool is_possible(const struct fleet *f, int kind) {
  if (is_for_routers(kind) || kind == FAULT_SETS_APART || kind == FAULT_LOST_REPLIES) return fleet_is_sharded(f);
  if (kind == FAULT_CLOCK_JUMP) return !histories_watched; // the truth has only one clock
  bool needs_peers = kind == FAULT_WIPE || kind == FAULT_STEP_DOWN || kind == FAULT_FAILED_STEP_DOWN;
  return !(needs_peers || kind == FAULT_NO_PEERS) || f->plan.members > 1;
}

// Only these faults leave two members running as primary, which is the hard case of replication.
static bool leaves_two_primaries(int kind) {
  return kind == FAULT_ISOLATE || kind == FAULT_NO_PEERS || kind == FAULT_SUSPEND;
}

static int weight_of(const struct fleet *f, int kind) {
  return kinds[kind].weight * (leaves_two_primaries(kind) && !fleet_is_sharded(f) ? 3 : 1);
}

static void enable_kinds(struct injector *in, uint32_t without) {
  while (!in->total_weight) {
    for (int k = 0; k < FAULT_CUT_REGION; k++) {
      bool excluded = k < FAULT_KINDS && without & 1U << k;
      if (excluded || !is_possible(in->fleet, k) || !rng_chance(&in->rng, PERCENT_ENABLED)) continue;
      in->total_weight += in->weights[k] = weight_of(in->fleet, k);
    }
  }
}

static int draw_kind(struct injector *in) {
  int kind = 0;
  for (int left = rng_below(&in->rng, in->total_weight); (left -= in->weights[kind]) >= 0;) kind++;
  return kind;
}

// Prefers the daemon that the moment concerns.
static struct member_daemon *draw_target(struct injector *in, int kind, struct member_daemon *concerned) {
  struct fleet *f = in->fleet;
  if (is_for_routers(kind))
    return concerned && concerned->set < 0 ? concerned : fleet_router(f, rng_below(&in->rng, FLEET_ROUTERS));
  bool of_primary = kind == FAULT_STEP_DOWN || kind == FAULT_FAILED_STEP_DOWN || kind == FAULT_SUSPEND;
  if (concerned && concerned->set >= 0 && !of_primary && rng_chance(&in->rng, 80)) return concerned;
  int set =
      concerned && concerned->set >= 0 ? concerned->set : rng_between(&in->rng, fleet_first_set(f), f->plan.shards);
  struct member_daemon *primary = observer_last_primary(set);
  if (primary && (of_primary || rng_chance(&in->rng, 60))) return primary;
  return fleet_member(f, set, rng_below(&in->rng, fleet_members(f, set)));
}

static bool affects_set(int kind) {
  return kind == FAULT_KILL_SET || kind == FAULT_POWER_CUT_SET || kind == FAULT_FAILED_STEP_DOWN || kind == FAULT_WIPE;
}

// A member whose disk is full deliberately skips the clean shutdown that a restart is checked for. A member with an
// empty directory cannot create its first file, so it refuses to start.
static bool excludes(int kind, int other) {
  return (kind == FAULT_RESTART || kind == FAULT_WIPE) && other == FAULT_NO_INODES;
}

// Returns a free place, or NULL if the fault conflicts with an active one.
static struct active *find_place(struct injector *in, int kind, const struct member_daemon *target) {
  struct active *place = NULL;
  if (kind == FAULT_WIPE && fleet_members(in->fleet, target->set) < 3) return NULL;
  for (struct active *a = in->active; a < in->active + MAX_ACTIVE; a++) {
    if (!a->target) place = a;
    if (a->target == target && (excludes(kind, a->kind) || excludes(a->kind, kind))) return NULL;
    if (!a->target || kinds[a->kind].scope != kinds[kind].scope) continue;
    bool overlaps = affects_set(kind) || affects_set(a->kind) ? a->target->set == target->set : a->target == target;
    if (overlaps || kinds[kind].scope == SCOPE_NETWORK || BSON_MAX(kind, a->kind) >= FAULT_CUT_REGION) return NULL;
  }
  return place;
}

// --- the simulation's own faults ---

static void cut_power(struct fleet *f, struct member_daemon *d) {
  machine_cut_power(machine_of(d));
  daemon_kill(f, d);
}

static void slow_links(struct injector *in, int target) {
  for (int i = 0; i < in->fleet->n; i++) {
    proxies_rule(in->fleet->proxies, target, i, RULE_PASS, (int)draw_magnitude(&in->rng, 0, 1000));
    proxies_rule(in->fleet->proxies, i, target, RULE_PASS, (int)draw_magnitude(&in->rng, 0, 1000));
  }
}

static void reset_connections(struct injector *in, const struct machine *m) {
  if (rng_chance(&in->rng, 30)) link_reset_connections(m, machine_driver());
  for (int i = 0; i < in->fleet->n; i++)
    if (rng_chance(&in->rng, 60)) link_reset_connections(m, machine_of(&in->fleet->daemons[i]));
}

// Kills random operations, including the daemon's own.
static void kill_operations(struct injector *in, const struct member_daemon *d) {
  mongoc_client_t *c = fleet_direct_client(d, KILL_MS);
  bson_t running, reply;
  bson_iter_t list, it, id;
  bool listed = command(c, "admin", &running, "{'currentOp':1,'$all':true,'active':true}") &&
                bson_iter_init_find(&list, &running, "inprog") && bson_iter_recurse(&list, &it);
  while (listed && bson_iter_next(&it)) {
    if (!bson_iter_recurse(&it, &id) || !bson_iter_find(&id, "opid") || rng_chance(&in->rng, 30)) continue;
    listed = command(c, "admin", &reply, "{'killOp':1,'op':%lld}", (long long)bson_iter_as_int64(&id));
    bson_destroy(&reply);
  }
  bson_destroy(&running);
  mongoc_client_destroy(c);
}

// A request and its retries reach their receiver, but the sender sees a reset each time. The sender may give up on a
// request that has succeeded.
static void lose_replies(struct injector *in) {
  pace_burst(scenario.burst_turns);
  int left = rng_between(&in->rng, 1, MOST_LOST_REPLIES);
  for (struct endpoint *to = observer_await_request(&in->rng, RETRY_MS); to;) {
    endpoint_delay(to, draw_magnitude(&in->rng, MILLISECOND, 100 * MILLISECOND), true);
    to = --left ? observer_await_retry(RETRY_MS) : NULL;
  }
}

// A step is a small correction, a wrong setting of one clock, or the sleep of a laptop that runs the whole cluster.
static void step_clock(struct injector *in, struct machine *m) {
  int64_t hours = rng_between(&in->rng, 1, 12) * HOUR;
  switch (rng_below(&in->rng, 4)) {
  case 0: m->wall_offset = rng_between(&in->rng, -1500, 1500) * MILLISECOND; break;
  case 1: m->wall_offset += hours; break;
  case 2: m->wall_offset -= hours; break;
  default: fleet_step_clocks(in->fleet, hours);
  }
}

// Compares the positions instead of the tags, so that the loss of a region includes its arbiter, which has no tag.
static bool share_region(const struct member_daemon *a, const struct member_daemon *b) {
  return a->member % scenario.regions == b->member % scenario.regions;
}

static void lose_region(struct injector *in, const struct active *a) {
  struct fleet *f = in->fleet;
  bool loses_power = rng_chance(&in->rng, 50);
  for (int i = 0; i < f->n; i++) {
    struct member_daemon *d = &f->daemons[i];
    if (a->kind == FAULT_PAUSE_REGION && share_region(d, a->target)) daemon_stop(f, d);
    if (a->kind == FAULT_KILL_REGION && share_region(d, a->target)) (loses_power ? cut_power : daemon_kill)(f, d);
    for (int k = 0; a->kind == FAULT_CUT_REGION && k < f->n; k++)
      if (share_region(d, a->target) != share_region(&f->daemons[k], a->target))
        proxies_rule(f->proxies, i, k, RULE_SILENT, 0);
  }
}

static void restore_region(struct fleet *f, const struct active *a) {
  if (a->kind == FAULT_CUT_REGION) return proxies_pass_all(f->proxies);
  for (struct member_daemon *d = f->daemons; d < f->daemons + f->n; d++)
    if (share_region(d, a->target)) (a->kind == FAULT_PAUSE_REGION ? daemon_go_on : daemon_start)(f, d);
}

static void begin_own(struct injector *in, const struct active *a) {
  struct fleet *f = in->fleet;
  struct machine *m = machine_of(a->target);
  switch (a->kind) {
  case FAULT_POWER_CUT: cut_power(f, a->target); break;
  case FAULT_POWER_CUT_SET:
    for (int i = 0; i < fleet_members(f, a->target->set); i++) cut_power(f, fleet_member(f, a->target->set, i));
    break;
  case FAULT_SUSPEND:
    daemon_stop(f, a->target);
    machine_suspend(m);
    break;
  case FAULT_NO_INODES: m->disk_files = machine_used_files(m) + rng_below(&in->rng, 2); break;
  case FAULT_SLOW_PROCESSOR: m->step_time = draw_magnitude(&in->rng, 50 * MICROSECOND, 5 * MILLISECOND); break;
  case FAULT_SLOW_DISK: m->sync_time = draw_magnitude(&in->rng, 20 * MILLISECOND, 300 * MILLISECOND); break;
  case FAULT_STALLED_DISK: break; // see stall_disk()
  case FAULT_SLOW_LINKS: slow_links(in, (int)(a->target - f->daemons)); break;
  case FAULT_RESET: reset_connections(in, m); break;
  case FAULT_LOST_REPLIES: lose_replies(in); break;
  case FAULT_KILL_OPERATIONS: kill_operations(in, a->target); break;
  case FAULT_CLOCK_JUMP: step_clock(in, m); break;
  default: lose_region(in, a);
  }
  report_event(f->report, "%s: %s for %d ms", kinds[a->kind].name, m->name, a->fault.duration_ms);
  report_count(f->report, kinds[a->kind].name, OUTCOME_OK);
}

static void end_own(struct injector *in, const struct active *a) {
  struct fleet *f = in->fleet;
  struct machine *m = machine_of(a->target);
  if (a->kind == FAULT_POWER_CUT) daemon_start(f, a->target);
  for (int i = 0; a->kind == FAULT_POWER_CUT_SET && i < fleet_members(f, a->target->set); i++)
    daemon_start(f, fleet_member(f, a->target->set, i));
  if (a->kind == FAULT_SUSPEND) {
    machine_resume(m, draw_magnitude(&in->rng, MILLISECOND, 200 * MILLISECOND));
    daemon_go_on(f, a->target);
  }
  if (a->kind >= FAULT_CUT_REGION) restore_region(f, a);
  if (a->kind == FAULT_SLOW_LINKS) proxies_pass_all(f->proxies);
  if (a->kind == FAULT_NO_INODES) m->disk_files = scenario.machine.disk_files;
  if (a->kind == FAULT_SLOW_PROCESSOR) m->step_time = scenario.machine.step_time;
  if (a->kind == FAULT_SLOW_DISK) m->sync_time = machine_usual_sync_time(m);
  report_event(f->report, "%s: %s: over", kinds[a->kind].name, m->name);
}

// A disk that is attached through the network also stalls during a partition. Its member then still has writes of its
// own term under way when it hears from its successor.
static void stall_disk(struct injector *in, struct active *a) {
  bool is_attached = in->weights[FAULT_STALLED_DISK] && leaves_two_primaries(a->kind) && rng_chance(&in->rng, 50);
  a->stalls_disk = a->kind == FAULT_STALLED_DISK || is_attached;
  if (a->stalls_disk) machine_of(a->target)->syncs_from = INT64_MAX;
  if (is_attached) report_event(in->fleet->report, "fault stalled disk: %s", a->target->process.name);
}

// The disk continues a little after the fault has ended.
static void release_disk(struct injector *in, const struct active *a) {
  int64_t ms = draw_magnitude(&in->rng, 16, 2 * MOMENT_MS);
  machine_of(a->target)->syncs_from = virtual_now() + ms * MILLISECOND;
  in->delayed_until_ms = BSON_MAX(in->delayed_until_ms, now_ms() + ms);
}

// --- episodes ---

// Returns NULL if the fault conflicts with an active one. If `duration_ms` is 0, the duration is random.
static struct active *inject_on(struct injector *in, int kind, struct member_daemon *target, int duration_ms) {
  struct fleet *f = in->fleet;
  struct rng *rng = &in->rng;
  struct active *a = find_place(in, kind, target);
  if (!a) return NULL;
  int election_ms = f->plan.election_ms, sets = fleet_sets(f);
  int set = target->set >= 0 ? target->set : rng_below(rng, sets);
  *a = (struct active){.kind = kind, .target = target, .fault = {.kind = (enum fault_kind)kind, .set = set}};
  a->ends_at_election = rng_chance(rng, kinds[kind].scope == SCOPE_NETWORK || kind == FAULT_SUSPEND ? 60 : 40);
  bool brief = !a->ends_at_election && rng_chance(rng, 60);
  a->fault.duration_ms =
      brief ? (int)draw_magnitude(rng, 1, election_ms) : rng_between(rng, election_ms, 2 * election_ms);
  // Some outages outlast the timeouts and the retries of the other daemons.
  if (!brief && rng_chance(rng, 15)) a->fault.duration_ms = rng_between(rng, a->fault.duration_ms, LONGEST_MS);
  if (duration_ms) {
    a->fault.duration_ms = duration_ms;
    a->ends_at_election = false;
  }
  a->fault.other_set = (set + 1 + rng_below(rng, sets - 1)) % sets;
  a->fault.delay_ms = (int)draw_magnitude(rng, 2, 300);
  a->fault.reset = rng_chance(rng, 50);
  stall_disk(in, a);
  if (kind < FAULT_KINDS)
    fault_begin(f, &a->fault, target);
  else
    begin_own(in, a);
  a->until_ms = now_ms() + a->fault.duration_ms;
  return a;
}

// Returns the target, or NULL if the fault conflicts with an active one.
static struct member_daemon *inject(struct injector *in, int kind, struct member_daemon *concerned) {
  const struct active *a = inject_on(in, kind, draw_target(in, kind, concerned), 0);
  return a ? a->target : NULL;
}

// Injects the kind if the workload allows it, and `otherwise` if not.
static void inject_or(struct injector *in, int kind, int otherwise, struct member_daemon *d, int duration_ms) {
  bool excluded = kind < FAULT_KINDS && in->without & 1U << kind;
  (void)inject_on(in, excluded ? otherwise : kind, d, duration_ms);
}

void injector_strike(struct injector *in, struct member_daemon *d) {
  (void)inject(in, draw_kind(in), d);
}

void injector_depose(struct injector *in, struct member_daemon *d) {
  static const int deposing[] = {FAULT_KILL, FAULT_STEP_DOWN, FAULT_NO_PEERS, FAULT_SUSPEND};
  int kind = deposing[fleet_members(in->fleet, d->set) > 1 ? rng_below(&in->rng, 4) : 0];
  int duration_ms = leaves_two_primaries(kind) ? 3 * in->fleet->plan.election_ms : rng_between(&in->rng, 1, MOMENT_MS);
  inject_or(in, kind, FAULT_POWER_CUT, d, duration_ms);
}

void injector_leave_alone(struct injector *in, const struct member_daemon *d) {
  int failover_ms = scenario.realistic && !scenario.failover_ms ? LONGEST_MS : scenario.failover_ms;
  int duration_ms = failover_ms + 2 * in->fleet->plan.election_ms + rng_between(&in->rng, 2000, 6000);
  for (int i = 0; i < fleet_members(in->fleet, d->set); i++) {
    int kind = rng_chance(&in->rng, 60) ? FAULT_KILL : FAULT_STOP;
    if (i != d->member) inject_or(in, kind, FAULT_POWER_CUT, fleet_member(in->fleet, d->set, i), duration_ms);
  }
  pace_burst(scenario.burst_turns / 2); // these writes reach a primary without a majority
}

void injector_interrupt(struct injector *in, struct member_daemon *d) {
  (void)inject_on(in, FAULT_KILL_OPERATIONS, d, 1);
}

void injector_outage(struct injector *in, struct member_daemon *d) {
  int longest = rng_chance(&in->rng, 25) ? MAX_OUTAGE_MS : 2 * MIN_OUTAGE_MS;
  int kind = rng_chance(&in->rng, 50) ? FAULT_SETS_APART : FAULT_KILL_SET;
  int duration_ms = rng_between(&in->rng, MIN_OUTAGE_MS, longest);
  inject_or(in, kind, FAULT_POWER_CUT_SET, d, duration_ms);
}

// Returns false if the fault cannot end yet. A former primary often hears from its successor only in the middle of its
// next step, just as a fault begins at a moment.
static bool end_fault(struct injector *in, const struct active *a) {
  const struct member_daemon *primary = leaves_two_primaries(a->kind) ? observer_last_primary(a->target->set) : NULL;
  const struct machine *target = machine_of(a->target);
  bool holds = primary && primary != a->target && rng_chance(&in->rng, 70);
  if (a->kind >= FAULT_KINDS)
    end_own(in, a);
  else if (!fault_end(in->fleet, &a->fault, a->target))
    return false;
  if (a->stalls_disk) release_disk(in, a);
  if (!holds) return true;
  link_hold(machine_of(primary), target, MOMENT_MS * MILLISECOND);
  observer_await_next(target, rng_chance(&in->rng, 80) ? MOMENT_ENTRY : MOMENT_DISK, MOMENT_MS);
  link_hold(machine_of(primary), target, 0);
  return true;
}

// Ends the faults that are due, and returns the time at which the next one is.
static int64_t end_due_faults(struct injector *in) {
  int64_t next = INT64_MAX;
  fleet_poll(in->fleet);
  for (struct active *a = in->active; a < in->active + MAX_ACTIVE; a++) {
    if (a->target && now_ms() >= a->until_ms) {
      if (end_fault(in, a)) a->target = NULL;
      a->until_ms = now_ms() + POLL_MS;
    }
    if (a->target && a->until_ms < next) next = a->until_ms;
  }
  return next;
}

// Returns the time that a few steps of a protocol take.
static int64_t draw_steps(struct rng *rng) {
  int64_t step = network.latency + scenario.machine.sync_time;
  return draw_magnitude(rng, step / 16, 4 * step);
}

// Returns how long a new primary works before its predecessor returns.
static int64_t draw_overlap_ms(struct rng *rng) {
  return rng_chance(rng, 30) ? 0 : draw_magnitude(rng, 32, 1000);
}

void injector_wait(struct injector *in, int ms) {
  for (int64_t end = now_ms() + ms, next; next = end_due_faults(in), now_ms() < end;) {
    if (!observer_await_election((int)BSON_MAX(1, BSON_MIN(next, end) - now_ms()))) continue;
    pace_burst(scenario.burst_turns / 2); // a new primary must be correct from its first command
    (void)moment_await(draw_steps(&in->rng));
    for (struct active *a = in->active; a < in->active + MAX_ACTIVE; a++)
      if (a->ends_at_election) a->until_ms = BSON_MIN(a->until_ms, now_ms() + draw_overlap_ms(&in->rng));
  }
}

void injector_await_recovery(struct injector *in) {
  for (int64_t next; (next = end_due_faults(in)) != INT64_MAX;) {
    pace_idle(next - now_ms() > LONGEST_MS);
    injector_wait(in, (int)BSON_MIN(next - now_ms(), MOMENT_MS));
  }
  pace_idle(false);
  injector_wait(in, rng_between(&in->rng, POLL_MS, in->fleet->plan.election_ms));
}

static bool affects_disk(int kind) {
  return kind == FAULT_POWER_CUT || kind == FAULT_POWER_CUT_SET || kind == FAULT_DISK_FULL || kind == FAULT_NO_INODES;
}

// The message may arrive after its sender has repeated it, or after the sender's successor has taken over.
static void delay_message(struct injector *in, struct endpoint *to, bool resets) {
  struct rng *rng = &in->rng;
  int election_ms = in->fleet->plan.election_ms;
  int ms = rng_chance(rng, 40) ? (int)draw_magnitude(rng, 2, election_ms) : rng_between(rng, 1, 4) * election_ms;
  endpoint_delay(to, ms * MILLISECOND, resets);
  in->delayed_until_ms = BSON_MAX(in->delayed_until_ms, now_ms() + ms);
  report_event(in->fleet->report, "fault late message: by %d ms%s", ms, resets ? ", and its sender sees a reset" : "");
  report_count(in->fleet->report, "fault late message", OUTCOME_OK);
}

// Returns the daemon that the moment concerns, or NULL. If `only` is not NULL, the moment is one of that daemon.
static struct member_daemon *await_moment_in_burst(struct injector *in, int kind, const struct member_daemon *only) {
  struct rng *rng = &in->rng;
  pace_burst(rng_between(rng, scenario.burst_turns / 2, scenario.burst_turns));
  bool of_disk = affects_disk(kind) && rng_chance(rng, 60);
  const struct machine *m = observer_await_moment(rng, of_disk, only ? machine_of(only) : NULL, MOMENT_MS);
  bool kills = kind == FAULT_KILL_OPERATIONS; // only an operation that waits can be listed and killed
  if (observer_last_message() && (kills || rng_chance(rng, in->delayed_percent)))
    delay_message(in, observer_last_message(), !kills && rng_chance(rng, 50));
  // The fault strikes at the moment itself, or while the steps that follow it are under way.
  if (rng_chance(rng, of_disk ? 40 : 60)) (void)moment_await(draw_steps(rng));
  return m ? daemon_on(in->fleet, m) : NULL;
}

// Returns the slow daemon, or NULL.
static struct member_daemon *slow_down(struct injector *in) {
  static const int slow[] = {FAULT_SLOW_PROCESSOR, FAULT_SLOW_DISK, FAULT_SLOW_DISK, FAULT_SLOW_LINKS};
  struct fleet *f = in->fleet;
  return inject(in, slow[rng_below(&in->rng, sizeof slow / sizeof *slow)], &f->daemons[rng_below(&in->rng, f->n)]);
}

void injector_random_episode(struct injector *in) {
  struct rng *rng = &in->rng;
  int kind = draw_kind(in), election_ms = in->fleet->plan.election_ms;
  // A slow machine or network widens the windows between steps, so it is often the setting for the next fault.
  const struct member_daemon *slow = rng_chance(rng, PERCENT_SLOWED) ? slow_down(in) : NULL;
  struct member_daemon *concerned = await_moment_in_burst(in, kind, rng_chance(rng, 60) ? slow : NULL);
  (void)inject(in, kind, concerned);
  while (rng_chance(rng, 25)) (void)inject(in, draw_kind(in), concerned);
  bool brief = rng_chance(rng, 30);
  injector_wait(in,
                brief ? (int)draw_magnitude(rng, 1, election_ms) : rng_between(rng, election_ms / 2, 2 * election_ms));
}

void injector_lose_region(struct injector *in) {
  struct rng *rng = &in->rng;
  struct fleet *f = in->fleet;
  int kind = FAULT_CUT_REGION + rng_below(rng, 3), failover_ms = scenario.failover_ms + 3 * f->plan.election_ms;
  if (rng_chance(rng, 60)) injector_await_recovery(in);
  (void)await_moment_in_burst(in, kind, NULL);
  struct member_daemon *d = fleet_member(f, 1, rng_below(rng, scenario.regions));
  (void)inject_on(in, kind, d, rng_chance(rng, 50) ? rng_between(rng, failover_ms, failover_ms + LONGEST_MS) : 0);
  pace_burst(scenario.burst_turns / 2);
  injector_wait(in, rng_between(rng, MOMENT_MS, failover_ms));
}

// Stops just enough members, so an arbiter or one secondary of five can stay with the primary.
static void stop_majority(struct injector *in, const struct member_daemon *primary, int duration_ms) {
  static const int stopping[] = {FAULT_KILL, FAULT_KILL, FAULT_POWER_CUT, FAULT_STOP};
  struct fleet *f = in->fleet;
  int n = fleet_members(f, primary->set), data_members = fleet_data_members(f, primary->set);
  int left = n / 2 + (data_members == n || rng_chance(&in->rng, 30));
  for (int i = 0; i < n && left; i++) {
    if (i == primary->member) continue;
    inject_or(in, stopping[rng_below(&in->rng, 4)], FAULT_POWER_CUT, fleet_member(f, primary->set, i), duration_ms);
    left--;
  }
}

void injector_strand(struct injector *in, struct member_daemon *primary) {
  static const int ending[] = {FAULT_KILL, FAULT_POWER_CUT, FAULT_RESTART, FAULT_NO_PEERS, FAULT_NO_PEERS};
  struct rng *rng = &in->rng;
  int election_ms = in->fleet->plan.election_ms, failover_ms = scenario.failover_ms + 3 * election_ms;
  int alone_ms = rng_between(rng, MOMENT_MS, MOMENT_MS + 2 * election_ms);
  bool is_cut_off = rng_chance(rng, 35), is_replaced = rng_chance(rng, 65);
  (void)await_moment_in_burst(in, FAULT_NO_PEERS, NULL);
  if (is_cut_off)
    inject_or(in, FAULT_NO_PEERS, FAULT_SUSPEND, primary, alone_ms + (is_replaced ? failover_ms : 0));
  else
    stop_majority(in, primary, alone_ms);
  for (int i = 0; i < STRANDED_BURSTS; i++) {
    pace_burst(scenario.burst_turns / 2);
    injector_wait(in, alone_ms / (STRANDED_BURSTS + 1));
  }
  if (is_replaced && (!is_cut_off || rng_chance(rng, 30)))
    inject_or(in, ending[rng_below(rng, 5)], FAULT_POWER_CUT, primary, alone_ms / 2 + failover_ms);
}

struct member_daemon *nemesis_stop_set(struct run *run, int set) {
  struct injector in = {.fleet = &run->fleet, .rng = rng_stream(run->seed, "stopped set")};
  struct member_daemon *slow = slow_down(&in);
  do (void)await_moment_in_burst(&in, FAULT_POWER_CUT_SET, slow);
  while (rng_chance(&in.rng, 50));
  bool cuts_power = rng_chance(&in.rng, 50);
  for (int i = 0; i < fleet_members(in.fleet, set); i++)
    (cuts_power ? cut_power : daemon_kill)(in.fleet, fleet_member(in.fleet, set, i));
  report_event(&run->report, "fault: all members have %s", cuts_power ? "lost power" : "been killed");
  while (end_due_faults(&in) != INT64_MAX) wait_ms(POLL_MS);
  return slow;
}

struct injector *injector_start(struct fleet *f, uint64_t seed, uint32_t without) {
  struct injector *in = malloc(sizeof *in);
  if (!in) abort();
  *in = (struct injector){.fleet = f, .rng = rng_stream(seed, "faults"), .without = without};
  enable_kinds(in, without);
  in->delayed_percent = rng_chance(&in->rng, 60) ? rng_between(&in->rng, 20, 80) : 0;
  pace_burst(scenario.burst_turns);
  injector_wait(in, MOMENT_MS);
  rare_delays = true;
  return in;
}

void injector_finish(struct injector *in) {
  rare_delays = false; // the final checks expect a calm cluster
  while (end_due_faults(in) != INT64_MAX || now_ms() < in->delayed_until_ms) wait_ms(POLL_MS);
  free(in);
}
