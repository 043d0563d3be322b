// The course of a run of the idle workloads, and the events that happen while a client is idle. See idle.h.
#include "tests/simulator/driver/idle.h"

#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "tests/simulator/driver/driver.h"

enum {
  MAX_IDLERS = 80,
  SETTLE_MS = 3000,
  OUTAGE_MS = 62000,             // a router gives up an internal commit after four searches for a primary
  QUIET_FROM_MS = 6 * MINUTE_MS, // by then, the concurrent scripts have finished their commits and interludes
};

const bson_t *idler_call(struct idler *c, const char *db, const char *command) {
  struct actor *a = &c->actor;
  const bson_t *reply = actor_call(a, db, command);
  if (reply_code(reply)) run_fail("%s: %.300s failed: %s", a->name, command, doc_text(a->arena, reply));
  return reply;
}

void idler_configure(const struct member_daemon *d, const char *command_fields) {
  mongoc_client_t *client = fleet_direct_client(d, MINUTE_MS);
  bson_t reply;
  if (!command(client, "admin", &reply, "{%s}", command_fields))
    run_fail("%s failed on %s: %s", command_fields, d->process.name, bson_as_relaxed_extended_json(&reply, NULL));
  bson_destroy(&reply);
  mongoc_client_destroy(client);
}

static void choose_server(struct idler *c) {
  c->actor.router = c->sharded ? rng_below(&c->actor.rng, FLEET_ROUTERS) : observer_last_primary(1)->member;
}

// --- interludes ---

void idler_change_placement(struct idler *c, const char *command) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // a shard takes part in one migration at a time
  (void)pthread_mutex_lock(&lock);
  (void)idler_call(c, "admin", command);
  (void)pthread_mutex_unlock(&lock);
}

static void each_member(struct fleet *f, int set, void (*action)(struct fleet *f, struct member_daemon *d)) {
  for (int i = 0; i < fleet_members(f, set); i++) action(f, fleet_member(f, set, i));
}

// The router has a cursor on the paused shard too. Its failed renewals there must not delay those on sh1.
static void pause_other_shard(struct idler *c) {
  struct fleet *f = &c->actor.run->fleet;
  (void)idler_call(c, "idle0", "'find':'c','batchSize':0,'noCursorTimeout':true");
  each_member(f, 2, daemon_stop);
  wait_ms(CURSOR_MS + SWEEPS_MS);
  each_member(f, 2, daemon_go_on);
}

static void heal(struct fleet *f) {
  if (!fleet_heal(f, MINUTE_MS)) run_fail("the cluster has not restarted");
}

// After a clean stop, a member loads its sessions from the store instead of the log.
static void restart(struct fleet *f) {
  for (int set = 1; set < fleet_sets(f); set++) each_member(f, set, daemon_end);
  heal(f);
}

// Waits for the decision of a commit, and kills a shard before its delivery. Either shard may be the coordinator.
static void lose_shard(struct fleet *f, bool of_coordinator) {
  struct machine *held = observer_hold_step(FAIL_hangBeforeSendingCommit, MINUTE_MS);
  if (!held) run_fail("the command has used no two-phase commit");
  int coordinator = daemon_on(f, held)->set, participant = coordinator == 1 ? 2 : 1;
  each_member(f, of_coordinator ? coordinator : participant, daemon_kill);
  held->hold = 0;
  wait_ms(OUTAGE_MS);
  heal(f);
}

static void run_interlude(struct idler *c) {
  struct actor *a = &c->actor;
  switch (c->script->interlude) {
  case NO_INTERLUDE: break;
  case UPDATES:
    (void)idler_call(c, c->db, "'update':'c','updates':[{'q':{},'u':{'$inc':{'n':1}},'multi':true}]");
    break;
  case MIGRATION:
    idler_change_placement(c, TEXT(a, "'moveChunk':'%s.c','find':{'k':%d},'to':'sh1'", c->db, DOCUMENTS));
    break;
  case RESHARDING:
    idler_change_placement(c, TEXT(a, "'reshardCollection':'%s.c','key':{'k':'hashed'},'numInitialChunks':2", c->db));
    break;
  case STEP_DOWN: idler_configure(observer_last_primary(1), "'replSetStepDown':20"); break;
  case OTHER_SHARD_PAUSES: pause_other_shard(c); break;
  case COORDINATOR_DIES: lose_shard(&a->run->fleet, true); break;
  case PARTICIPANT_DIES: lose_shard(&a->run->fleet, false); break;
  case RESTART: restart(&a->run->fleet); break;
  case CLOCKS_STEP: fleet_step_clocks(&a->run->fleet, 8 * HOUR); break;
  }
}

void idler_interlude(struct idler *c) {
  struct idler other = *c;
  actor_init(&other.actor, c->actor.run, "other", c->actor.id);
  other.actor.cluster_time = c->actor.cluster_time; // the interlude must follow the client's snapshot on every shard
  choose_server(&other);
  if (c->script->interlude == OTHER_SHARD_PAUSES) other.actor.router = c->actor.router;
  run_interlude(&other);
  actor_free(&other.actor);
  if (c->script->interlude == RESTART && !c->sharded) // finds the new primary
    (void)actor_call_until_known(&c->actor, c->db, "'find':'c','limit':1", 0);
}

// --- the run ---

static void create_collection(struct idler *c) {
  struct actor *a = &c->actor;
  struct buf documents __attribute__((cleanup(buf_cleanup))) = {0};
  choose_server(c);
  if (c->sharded) (void)idler_call(c, "admin", TEXT(a, "'enableSharding':'%s','primaryShard':'sh1'", c->db));
  if (c->sharded && !c->script->unsharded) {
    int boundary = rng_between(&a->rng, LEAST_PER_SHARD, DOCUMENTS - LEAST_PER_SHARD);
    (void)idler_call(c, "admin", TEXT(a, "'shardCollection':'%s.c','key':{'k':1}", c->db));
    idler_change_placement(
        c, TEXT(a, "'moveRange':'%s.c','min':{'k':%d},'toShard':'sh2','waitForDelete':true", c->db, boundary));
  }
  for (int i = 0; i < DOCUMENTS; i++)
    buf_printf(&documents, "%s{'_id':%d,'k':%d,'tag':%d,'n':0}", i ? "," : "", i, i, i);
  (void)idler_call(c, c->db, TEXT(a, "'insert':'c','documents':[%.*s]", (int)documents.len, (char *)documents.data));
}

static void *run_script(void *idler) {
  struct idler *c = idler;
  wait_ms(SETTLE_MS + rng_below(&c->actor.rng, SWEEPS_MS));
  choose_server(c);
  c->script->run(c);
  report_count(&c->actor.run->report, "script", OUTCOME_OK);
  return NULL;
}

static void start(struct idler *c) {
  if (pthread_create(&c->actor.thread, NULL, run_script, c)) abort();
}

static bool needs_routers(const struct script *s) {
  enum interlude i = s->interlude;
  return s->fail_point || (i != NO_INTERLUDE && i != UPDATES && i != STEP_DOWN && i != RESTART && i != CLOCKS_STEP);
}

static bool is_concurrent(const struct script *s) {
  return !s->fail_point && !s->quiet && s->interlude < STEP_DOWN;
}

// An expired cursor must also end the cursors from which it has read.
static void check_no_cursors(struct fleet *f) {
  wait_ms(CURSOR_MS + SWEEPS_MS);
  for (const struct member_daemon *d = f->daemons; d < f->daemons + f->n; d++) {
    mongoc_client_t *client = fleet_direct_client(d, MINUTE_MS);
    bson_t reply;
    if (!command(client, "admin", &reply, "{'serverStatus':1}") || reply_i64(&reply, "metrics.cursor.open.total"))
      run_fail("%s has cursors that no client uses", d->process.name);
    bson_destroy(&reply);
    mongoc_client_destroy(client);
  }
}

// The held and the quiet scripts run in turn while the concurrent ones are idle. The disturbing interludes come last.
static void run_scripts(struct idler *first, const struct idler *end) {
  for (struct idler *c = first; c < end; c++)
    if (is_concurrent(c->script)) start(c);
  wait_ms(QUIET_FROM_MS);
  for (struct idler *c = first; c < end; c++)
    if (!is_concurrent(c->script) && c->script->interlude < STEP_DOWN) (void)run_script(c);
  for (struct idler *c = first; c < end; c++)
    if (is_concurrent(c->script)) (void)pthread_join(c->actor.thread, NULL);
  check_no_cursors(&first->actor.run->fleet);
  for (struct idler *c = first; c < end; c++)
    if (c->script->interlude >= STEP_DOWN) (void)run_script(c);
}

static void work(struct run *run, void *unused, int seconds) {
  static struct idler idlers[MAX_IDLERS];
  struct idler *end = idlers;
  bool sharded = fleet_is_sharded(&run->fleet);
  char timeout[80];
  (void)snprintf(timeout, sizeof timeout, "'setParameter':1,'cursorTimeoutMillis':%d", CURSOR_MS);
  wait_ms(SETTLE_MS);
  for (int i = 0; i < run->fleet.n; i++) idler_configure(&run->fleet.daemons[i], timeout);
  if (sharded) idler_configure(fleet_router(&run->fleet, 0), "'balancerStop':1");
  INVARIANT(script_only_reads(&idle_scripts[0]));
  for (int i = 0; idle_scripts[i].run; i++) {
    if (!sharded && needs_routers(&idle_scripts[i])) continue;
    INVARIANT(end < idlers + MAX_IDLERS);
    *end = (struct idler){.script = &idle_scripts[i], .sharded = sharded};
    int owner = script_only_reads(end->script) ? 0 : i;
    (void)snprintf(end->db, sizeof end->db, "idle%d", owner);
    actor_init(&end->actor, run, "idler", i);
    end->actor.timeout_ms = 2 * LIFETIME_MS;
    if (owner == i) create_collection(end);
    end++;
  }
  run_scripts(idlers, end);
}

// A run lasts longer than a session, so its cluster is small and has few heartbeats.
int idle_main(int argc, char **argv) {
  char arguments[200];
  (void)snprintf(arguments, sizeof arguments,
                 "--setParameter transactionLifetimeLimitSeconds=%d --setParameter orphanCleanupDelaySecs=%d "
                 "--setParameter rangeFileMergeIntervalSecs=10",
                 LIFETIME_MS / 1000, ORPHAN_DELAY_MS / 1000);
  scenario.members = 2;
  scenario.config_members = BSON_MIN(scenario.config_members, 1);
  scenario.shards = BSON_MIN(scenario.shards, 2);
  scenario.background_period_ms = 1000;
  scenario.election_ms = scenario.tuned_percent = 0;
  scenario.arbiter = scenario.checks_members = false;
  scenario.machine.descriptor_limit = USUAL_DESCRIPTORS;
  scenario.machine.step_time = MICROSECOND;
  scenario.machine.sync_time = network.latency = 100 * MICROSECOND; // the pauses leave little time for the requests
  return rounds_run(&(struct rounds){.size = sizeof(struct run), .work = work, .plan.shard_arguments = arguments});
}
