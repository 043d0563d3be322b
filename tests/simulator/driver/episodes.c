// The sequence of a run's episodes.
//
// A protocol's steps are short, so a fault at a random moment rarely meets a particular operation within one of them. In
// a sharded cluster, some episodes therefore hold a step or a request while the clients, a fault and its recovery continue.
#include "tests/simulator/driver/injector.h"
#include "tests/simulator/driver/regions.h"

enum { FIND_MS = 1000, FIND_BURSTS = 3, BURST_MS = 150, CHANGE_MS = 3000, RETRY_MS = 1000, MAX_HELD_REQUESTS = 8 };

// Each row has consecutive fail points, of which one is chosen. The steps around a decision appear in several rows.
static const struct step_range {
  enum protocol protocol;
  enum fail_point first, last;
} steps[] = {
    {PROTOCOL_WRITE, FAIL_hangBeforeVersionCheckOfWrite, FAIL_hangAfterVersionCheckOfWrite},
    {PROTOCOL_WRITE, FAIL_hangAfterVersionCheckOfWrite, FAIL_hangAfterVersionCheckOfWrite},
    {PROTOCOL_MIGRATION, FAIL_moveChunkHangAtStep2, FAIL_hangBeforeLeavingCriticalSection},
    {PROTOCOL_MIGRATION, FAIL_moveChunkHangAtStep4, FAIL_moveChunkHangAtStep5},
    {PROTOCOL_MIGRATION, FAIL_moveChunkHangAtStep5, FAIL_moveChunkHangAtStep5},
    {PROTOCOL_MIGRATION, FAIL_migrateThreadHangAtStep1, FAIL_migrateThreadHangAtStep7},
    {PROTOCOL_MIGRATION, FAIL_migrateThreadHangAtStep6, FAIL_migrateThreadHangAtStep7},
    {PROTOCOL_MIGRATION, FAIL_suspendRangeDeletion, FAIL_hangAfterDoingDeletion},
    {PROTOCOL_COMMIT, FAIL_hangBeforeSendingPrepare, FAIL_hangBeforeDeletingCoordinatorDoc},
    {PROTOCOL_COMMIT, FAIL_hangBeforeWritingDecision, FAIL_hangBeforeSendingCommit},
    {PROTOCOL_RESHARDING, FAIL_reshardingPauseCoordinatorBeforeCloning,
     FAIL_reshardingPauseCoordinatorBeforeBlockingWrites},
    {PROTOCOL_RESHARDING, FAIL_reshardingPauseCoordinatorBeforeDecisionPersisted, FAIL_reshardingPauseBeforeSwap},
    {PROTOCOL_RESHARDING, FAIL_reshardingPauseCoordinatorBeforeDecisionPersisted,
     FAIL_reshardingPauseCoordinatorBeforeCompletion},
    {PROTOCOL_MOVE_PRIMARY, FAIL_hangBeforeMovePrimaryCommit, FAIL_hangBeforeMovePrimaryCommit},
};

struct episodes {
  struct fleet *fleet;
  struct injector *injector;
  struct rng rng;
  int outages_left; // idle time is cheap but not free
};

enum protocol awaited_protocol;

static void burst(struct episodes *e) {
  pace_burst(scenario.burst_turns / 2);
  injector_wait(e->injector, rng_between(&e->rng, BURST_MS / 4, BURST_MS));
}

static void await_placement_change(struct episodes *e) {
  static const enum protocol changes[] = {PROTOCOL_MIGRATION, PROTOCOL_MIGRATION, PROTOCOL_RESHARDING,
                                          PROTOCOL_MOVE_PRIMARY, PROTOCOL_MOVE_COLLECTION};
  awaited_protocol = changes[rng_below(&e->rng, sizeof changes / sizeof *changes)];
  int wanted = observer_placement_changes() + (awaited_protocol == PROTOCOL_MIGRATION ? rng_between(&e->rng, 1, 4) : 1);
  for (int64_t end = now_ms() + CHANGE_MS; observer_placement_changes() < wanted && now_ms() < end;) {
    pace_turn();
    injector_wait(e->injector, CHANGE_MS / 6);
  }
  awaited_protocol = 0;
}

// Leaves a replica set with only one member, which is usually its primary.
static void leave_last_member(struct episodes *e, struct member_daemon *primary) {
  struct member_daemon *other =
      fleet_member(e->fleet, primary->set, rng_below(&e->rng, fleet_data_members(e->fleet, primary->set)));
  injector_leave_alone(e->injector, rng_chance(&e->rng, 60) ? primary : other);
}

// Injects a fault on any participant of a protocol, and often on the given one.
static void disturb(struct episodes *e, struct member_daemon *preferred) {
  struct member_daemon *d = observer_last_primary(rng_below(&e->rng, fleet_sets(e->fleet)));
  if (!d || rng_chance(&e->rng, 25)) d = preferred;
  if (preferred->set >= 0 && rng_chance(&e->rng, 15)) {
    injector_interrupt(e->injector, preferred);
  } else if (d->set > 0 && fleet_members(e->fleet, d->set) > 1 && rng_chance(&e->rng, 25)) {
    leave_last_member(e, d);
  } else if (e->outages_left && rng_chance(&e->rng, 50)) {
    e->outages_left--;
    injector_outage(e->injector, d);
  } else if (rng_chance(&e->rng, 65)) {
    injector_depose(e->injector, d);
  } else {
    injector_strike(e->injector, d);
  }
}

// --- held steps ---

// Returns the machine on which an operation has stopped, or NULL.
static struct machine *reach_step(struct episodes *e, const struct step_range *s) {
  int point = rng_between(&e->rng, (int)s->first, (int)s->last);
  struct machine *m = NULL;
  awaited_protocol = s->protocol;
  pace_burst(scenario.burst_turns / 2);
  for (int i = 0; !m && i < FIND_BURSTS; i++) {
    injector_wait(e->injector, 0);
    pace_turn();
    m = observer_hold_step(point, FIND_MS);
  }
  awaited_protocol = 0;
  report_count(e->fleet->report, "held step", m ? OUTCOME_OK : OUTCOME_FAILED);
  return m;
}

static void hold_step(struct episodes *e) {
  const struct step_range *s;
  do s = &steps[rng_below(&e->rng, sizeof steps / sizeof *steps)];
  while (!(scenario.protocols & s->protocol));
  struct machine *m = reach_step(e, s);
  if (!m) return;
  if (s->protocol == PROTOCOL_WRITE) {
    await_placement_change(e);
  } else if (rng_chance(&e->rng, 85)) {
    if (rng_chance(&e->rng, 40)) burst(e);
    disturb(e, daemon_on(e->fleet, m));
    if (rng_chance(&e->rng, 40)) m->hold = 0; // the next step runs into the fault
    injector_await_recovery(e->injector);
  }
  burst(e);
  m->hold = 0;
  report_event(e->fleet->report, "the held step on %s is released", m->name);
  burst(e);
}

// --- held requests ---

// Holds one shard's part of a router's request until the placement has changed.
static void hold_routed_request(struct episodes *e) {
  pace_burst(scenario.burst_turns);
  struct endpoint *to = observer_await_routed_request(&e->rng, FIND_MS);
  report_count(e->fleet->report, "held routed request", to ? OUTCOME_OK : OUTCOME_FAILED);
  if (!to) return;
  endpoint_hold(to, rng_chance(&e->rng, 30));
  await_placement_change(e);
  endpoint_release(to);
  burst(e);
}

static struct endpoint *await_ddl_step(struct episodes *e) {
  static const char *const prefixes[] = {"_configsvrCommit", "_shardsvrParticipantBlock", "_shardsvrDrop",
                                         "_shardsvrRename", "_shardsvrCreate"};
  return observer_await_command(prefixes[rng_below(&e->rng, sizeof prefixes / sizeof *prefixes)], 4 * FIND_MS);
}

// Prefers the requests that change ownership or decide an outcome.
static struct endpoint *await_protocol_request(struct episodes *e) {
  static const struct {
    enum protocol protocol;
    const char *prefix;
  } decisive[] = {
      {PROTOCOL_MIGRATION, "_configsvrCommitChunkMigration"},
      {PROTOCOL_MIGRATION, "_configsvrCommitChunkMigration"},
      {PROTOCOL_MIGRATION, "_configsvrCommitChunkMigration"},
      {PROTOCOL_MIGRATION, "_recvChunkCommit"},
      {PROTOCOL_COMMIT, "prepareTransaction"},
      {PROTOCOL_COMMIT, "commitTransaction"},
      {PROTOCOL_RESHARDING, "_configsvrCommitReshardCollection"},
      {PROTOCOL_MOVE_PRIMARY, "_configsvrCommitMovePrimary"},
  };
  int i = rng_below(&e->rng, sizeof decisive / sizeof *decisive);
  pace_burst(scenario.burst_turns);
  if (scenario.protocols & PROTOCOL_DDL && rng_chance(&e->rng, 60)) return await_ddl_step(e);
  if (!(scenario.protocols & decisive[i].protocol) || rng_chance(&e->rng, 25))
    return observer_await_request(&e->rng, FIND_MS);
  awaited_protocol = decisive[i].protocol;
  struct endpoint *to = observer_await_command(decisive[i].prefix, 2 * FIND_MS);
  awaited_protocol = 0;
  return to;
}

// Holds a request between two replica sets until its sender has given up or the sender's successor has recovered.
static void hold_protocol_request(struct episodes *e) {
  struct endpoint *held[MAX_HELD_REQUESTS];
  held[0] = await_protocol_request(e);
  report_count(e->fleet->report, "held request", held[0] ? OUTCOME_OK : OUTCOME_FAILED);
  if (!held[0]) return;
  struct member_daemon *sender = observer_last_sender();
  int n = 1, choice = rng_below(&e->rng, 100);
  endpoint_hold(held[0], choice < 75);
  if (choice < 45)
    injector_depose(e->injector, sender);
  else if (choice < 75)
    while (n < MAX_HELD_REQUESTS && (held[n] = observer_await_retry(RETRY_MS))) endpoint_hold(held[n++], true);
  else
    disturb(e, sender);
  injector_await_recovery(e->injector);
  burst(e);
  while (n > 0) endpoint_release(held[--n]);
  report_event(e->fleet->report, "the held request of %s arrives", sender->process.name);
  burst(e);
}

// Kills the operation that waits for the reply to a request, and delivers the request at once. The sender cannot know
// the outcome, while clients are waiting for it.
static void interrupt_protocol_request(struct episodes *e) {
  struct endpoint *request = await_protocol_request(e);
  report_count(e->fleet->report, "interrupted request", request ? OUTCOME_OK : OUTCOME_FAILED);
  if (!request) return;
  struct member_daemon *sender = observer_last_sender();
  endpoint_hold(request, false);
  burst(e);
  injector_interrupt(e->injector, sender);
  endpoint_release(request);
  burst(e);
}

static void lose_majority(struct episodes *e) {
  struct member_daemon *primary = observer_last_primary(rng_between(&e->rng, 1, e->fleet->plan.shards));
  burst(e);
  if (primary) leave_last_member(e, primary);
  injector_await_recovery(e->injector);
}

static void strand_primary(struct episodes *e) {
  if (rng_chance(&e->rng, 80)) injector_await_recovery(e->injector);
  struct member_daemon *primary = observer_last_primary(rng_between(&e->rng, 1, e->fleet->plan.shards));
  if (!primary) return;
  injector_strand(e->injector, primary);
  if (rng_chance(&e->rng, 70)) injector_await_recovery(e->injector);
}

void episodes_run(struct run *run, uint64_t seed, uint32_t without) {
  struct episodes e = {&run->fleet, injector_start(&run->fleet, seed, without), rng_stream(seed, "episodes")};
  int held_percent = fleet_is_sharded(e.fleet) ? rng_between(&e.rng, 30, 80) : 0;
  e.outages_left = rng_chance(&e.rng, 60);
  int deposed_at = scenario.members > 1 ? rng_below(&e.rng, scenario.episodes) : -1;
  for (int i = 0; i < scenario.episodes && !rounds_interrupted(); i++) {
    int choice = rng_below(&e.rng, 100);
    if (scenario.regions && (!i || rng_chance(&e.rng, 30))) regions_change_delay(e.fleet, &e.rng);
    if (i == deposed_at)
      deposed_primary_episode(e.fleet, e.injector, &e.rng);
    else if (scenario.regions && rng_chance(&e.rng, 35))
      injector_lose_region(e.injector);
    else if (scenario.rollbacks && rng_chance(&e.rng, scenario.stranded_percent))
      strand_primary(&e);
    else if (scenario.members > 1 && rng_chance(&e.rng, held_percent ? 15 : 5))
      lose_majority(&e);
    else if (!rng_chance(&e.rng, held_percent))
      injector_random_episode(e.injector);
    else if (choice < 51)
      hold_step(&e);
    else if (choice < 79)
      hold_protocol_request(&e);
    else if (choice < 87)
      interrupt_protocol_request(&e);
    else
      hold_routed_request(&e);
  }
  injector_finish(e.injector);
}
