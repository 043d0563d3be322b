// See delays.h.
#include "tests/simulator/driver/delays.h"

#include "common/bson/doc_array.h"
#include "tests/chaos/actor.h"
#include "tests/simulator/rules/situations.h"

enum { MAX_DELAY_S = 3, MAX_PAUSE_MS = 6000, CALL_MS = 3000, RETRY_MS = 200, PATIENCE_MS = 60000, ALL_MEMBERS = -1 };

static struct actor delayer;
static _Atomic bool stopping;
// If this is false, only the last data-bearing member gets a delay, and a wiped member thus leaves an electable one.
static bool delays_any_member;

// Returns the members of the configuration, with the delay for the member whose _id is `id`.
static const char *members_with_delay(struct actor *a, const bson_t *reply, int id, int seconds) {
  const char *list = "";
  bson_t m;
  for (struct array_reader members = array_at(reply, "config.members"); array_next_doc(&members, &m);) {
    int own = (int)doc_i64(&m, "_id", 0), delay = (int)doc_i64(&m, "secondaryDelaySecs", 0);
    int priority = (int)doc_double(&m, "priority", 1);
    if (own == id || (id == ALL_MEMBERS && delay)) {
      delay = seconds;
      priority = !seconds;
    }
    const char *role = doc_bool(&m, "arbiterOnly", false) ? "'arbiterOnly':true"
                                                          : TEXT(a, "'priority':%d,'secondaryDelaySecs':%d%s", priority,
                                                                 delay, fleet_member_tags(&a->run->fleet, own));
    list = actor_join(a, list, TEXT(a, "{'_id':%d,'host':'%s',%s}", own, doc_str(&m, "host", ""), role));
  }
  return list;
}

// The primary rejects a delay for itself, and a version that another operator has used meanwhile.
static bool set_delay(struct actor *a, int set, int id, int seconds) {
  struct fleet *f = &a->run->fleet;
  const struct member_daemon *primary = fleet_primary(f, set);
  if (!primary) return false;
  mongoc_client_t *c = fleet_direct_client(primary, CALL_MS);
  bson_t current, reply = BSON_INITIALIZER;
  bool ok = command(c, "admin", &current, "{'replSetGetConfig':1}") &&
            command(c, "admin", &reply,
                    "{'replSetReconfig':{'_id':'sh%d','version':%lld,'members':[%s],'settings':"
                    "{'electionTimeoutMillis':%d}},'maxTimeMS':%d}",
                    set, (long long)reply_i64(&current, "config.version") + 1,
                    members_with_delay(a, &current, id, seconds), f->plan.election_ms, CALL_MS);
  bson_destroy(&current);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  arena_reset(a->arena);
  report_count(f->report, "change of a delay", ok ? OUTCOME_OK : OUTCOME_FAILED);
  if (ok) report_event(f->report, "member %d of sh%d has a delay of %d s", id, set, seconds);
  if (ok && seconds) situations_note(SITUATION_DELAY);
  return ok;
}

static void *run_operator(void *arg) {
  struct actor *a = arg;
  struct fleet *f = &a->run->fleet;
  for (; !stopping; wait_ms((int)draw_magnitude(&a->rng, RETRY_MS, MAX_PAUSE_MS))) {
    int set = rng_between(&a->rng, 1, f->plan.shards), members = fleet_data_members(f, set);
    int id = delays_any_member ? rng_below(&a->rng, members) : members - 1;
    (void)set_delay(a, set, id, rng_below(&a->rng, MAX_DELAY_S + 1));
  }
  return NULL;
}

void delays_start(struct run *run) {
  actor_init(&delayer, run, "delayer", 0);
  delays_any_member = scenario.arbiter || rng_chance(&delayer.rng, 60);
  while (delays_any_member && atomic_exchange(&run->fleet.reducing, true)) wait_ms(RETRY_MS);
  if (pthread_create(&delayer.thread, NULL, run_operator, &delayer)) run_fail("cannot start the operator of delays");
}

void delays_finish(void) {
  struct fleet *f = &delayer.run->fleet;
  stopping = true;
  (void)pthread_join(delayer.thread, NULL);
  if (!fleet_heal(f, PATIENCE_MS)) return;
  int64_t end = now_ms() + PATIENCE_MS;
  for (int set = 1; set <= f->plan.shards; set++)
    for (; !set_delay(&delayer, set, ALL_MEMBERS, 0); wait_ms(RETRY_MS)) {
      if (now_ms() > end) return report_violation(f->report, "the delays of sh%d cannot be removed", set);
      fleet_poll(f);
    }
  if (delays_any_member) atomic_store(&f->reducing, false);
  actor_free(&delayer);
}
