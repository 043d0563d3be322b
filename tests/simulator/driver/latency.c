// The course of a run of the latency workloads. See latency.h.
#include "tests/simulator/driver/latency.h"

#include <string.h>

#include "tests/simulator/driver/driver.h"

enum { SETTLE_MS = 3000, SILENCE_MS = 2500 };

// Each round draws its pauses below one of these limits, which lie around the periods of the daemons' timers.
static const int pause_limits_ms[] = {1, 5, 30, 100, 150, 250, 500, 1200, 3000};

struct client {
  struct actor actor;
  bool sharded;
  int primary;         // the member of a set without routers
  const char *session; // of the current request
  int64_t cursor;      // of the current request
};

static const char *expand(struct client *c, const char *command) {
  struct actor *a = &c->actor;
  int plain = (int)strcspn(command, "@~&");
  if (!command[plain]) return command;
  const char *value = c->session;
  if (command[plain] == '~') value = actor_read_concern(a, "majority");
  if (command[plain] == '&') value = TEXT(a, "{'$numberLong':'%lld'}", (long long)c->cursor);
  return TEXT(a, "%.*s%s%s", plain, command, value, expand(c, command + plain + 1));
}

static struct member_daemon *secondary_of(struct fleet *f, int set) {
  return fleet_member(f, set, (observer_last_primary(set)->member + 1) % fleet_members(f, set));
}

static void send_step(struct client *c, const struct request_step *step) {
  struct actor *a = &c->actor;
  const char *command = expand(c, step->command);
  if (step->on_secondary) command = TEXT(a, "%s,'$readPreference':{'mode':'secondary'}", command);
  if (!c->sharded) a->router = step->on_secondary ? secondary_of(&a->run->fleet, 1)->member : c->primary;
  const bson_t *reply = actor_call(a, step->db, command);
  if (reply_code(reply)) report_violation(&a->run->report, "%s failed: %s", command, doc_text(a->arena, reply));
  bson_iter_t id;
  if (find_path(reply, "cursor.id", &id)) c->cursor = iter_i64(&id);
}

static void check_request(struct client *c, const struct request_kind *kind, int pause_ms) {
  struct actor *a = &c->actor;
  if (pause_ms) wait_ms(pause_ms);
  if (c->sharded) a->router = rng_below(&a->rng, FLEET_ROUTERS); // so the router is often stale
  c->session = session_next(a, &a->session);
  int64_t begun = virtual_now(), idle_before = virtual_idle_time();
  for (int i = 0; i < MAX_REQUEST_STEPS && kind->steps[i].db; i++) send_step(c, &kind->steps[i]);
  int64_t idle = virtual_idle_time() - idle_before;
  enum { CREATION_MS = 20 }; // realisticFailures adds this delay on purpose
  bool is_delayed = scenario.realistic && strstr(kind->steps[0].command, "'create':");
  bool awaits_idle_shard = scenario.realistic && c->sharded && strstr(kind->steps[0].command, "$changeStream");
  if (awaits_idle_shard) idle = 0;
  if (is_delayed) idle = BSON_MAX(idle - (CREATION_MS + 1) * MILLISECOND, 0);
  if (idle)
    report_violation(&a->run->report, "'%s' waited %lld of its %lld us for a timer, after a pause of %d ms", kind->name,
                     (long long)(idle / MICROSECOND), (long long)((virtual_now() - begun) / MICROSECOND), pause_ms);
  report_count(&a->run->report, kind->name, idle ? OUTCOME_FAILED : OUTCOME_OK);
  arena_reset(a->arena);
}

static void check_requests(struct client *c, const struct request_kind *kinds, int pause_limit_ms) {
  for (; kinds->name; kinds++) check_request(c, kinds, rng_below(&c->actor.rng, pause_limit_ms));
}

// The primary has given up on a member that was silent, and no write has followed since the member's return.
static void check_after_silence(struct client *c) {
  static const struct request_kind write = {
      "write after a silence", {{"app", "'insert':'orders','documents':[{'k':2}],'writeConcern':{'w':3}"}}};
  struct fleet *f = &c->actor.run->fleet;
  struct member_daemon *secondary = secondary_of(f, 1);
  wait_ms(SETTLE_MS);
  daemon_stop(f, secondary);
  wait_ms(SILENCE_MS);
  daemon_go_on(f, secondary);
  check_request(c, &write, rng_between(&c->actor.rng, 200, 400));
}

static void create_orders(struct client *c) {
  static const struct request_step placement[] = {
      {"admin", "'balancerStop':1"},
      {"admin", "'enableSharding':'app','primaryShard':'sh1'"},
      {"admin", "'shardCollection':'app.orders','key':{'k':1}"},
      {"admin", "'moveRange':'app.orders','min':{'k':1000},'toShard':'sh2'"},
  };
  for (size_t i = 0; c->sharded && i < sizeof placement / sizeof *placement; i++) send_step(c, &placement[i]);
  send_step(c,
            &(struct request_step){"app", "'insert':'orders','documents':[{'k':1,'code':'a'},{'k':1000,'code':'b'}]"});
}

static void work(struct run *run, void *unused, int seconds) {
  wait_ms(SETTLE_MS);
  struct client c = {.sharded = fleet_is_sharded(&run->fleet), .primary = observer_last_primary(1)->member};
  actor_init(&c.actor, run, "client", 0);
  create_orders(&c);
  for (size_t i = 0; i < sizeof pause_limits_ms / sizeof *pause_limits_ms; i++) {
    check_requests(&c, general_requests, pause_limits_ms[i]);
    if (c.sharded) check_requests(&c, sharding_requests, pause_limits_ms[i]);
  }
  check_after_silence(&c);
  actor_free(&c.actor);
}

// The daemons keep their defaults.
int latency_main(int argc, char **argv) {
  scenario.members = 3;
  if (scenario.config_members) scenario.config_members = 3;
  scenario.shards = BSON_MIN(scenario.shards, 2);
  scenario.election_ms = scenario.tuned_percent = scenario.background_period_ms = 0;
  scenario.arbiter = false;
  scenario.realistic = scenario.request->seed % 2 == 0;
  // On fast machines, background work rarely hides a short wait. On slow ones, a polling loop must repeat.
  if (scenario.request->seed / 2 % 2 == 0) scenario.machine.sync_time = network.latency = 100 * MICROSECOND;
  return rounds_run(&(struct rounds){.size = sizeof(struct run), .work = work});
}
