// An episode that questions a primary which does not know of its successor.
//
// The primary first answers each probe, so that it has confirmations from its voters. Its machine is then suspended until
// a successor is elected. When it continues, it hears no member and has noticed no pause. It must answer no probe.
#include "tests/simulator/driver/injector.h"

enum { CLIENT_MS = 2000, PROBE_MS = 80, POLL_MS = 100, ELECTION_TIMEOUTS = 5, REALISTIC_FAILOVER_MS = 10000 };

static const struct probe {
  const char *name, *fields;
  bool is_read;    // with the parameter rollbacks, a client's read may be stale
  bool uses_lease; // a primary with a distant majority does not confirm it (common/repl/distance.h)
} probes[] = {
    {"a majority read", "'find':'none','readConcern':{'level':'majority'}", true, true},
    {"a snapshot read", "'find':'none','readConcern':{'level':'snapshot'}", true, true},
    {"a linearizable read", "'find':'none','readConcern':{'level':'linearizable'}"},
    {"a write that matches nothing", "'delete':'none','deletes':[{'q':{},'limit':1}],'writeConcern':{'w':'majority'}",
     false, true},
};
enum { PROBES = sizeof probes / sizeof *probes };

static bool answers(mongoc_client_t *c, const struct probe *p) {
  bson_t reply;
  bool ok = command(c, "probes", &reply, "{%s,'maxTimeMS':%d}", p->fields, PROBE_MS) &&
            !bson_has_field(&reply, "writeConcernError") && !bson_has_field(&reply, "writeErrors");
  bson_destroy(&reply);
  return ok;
}

static bool claims_to_be_primary(mongoc_client_t *c) {
  bson_t reply;
  bson_iter_t it;
  bool claims = command(c, "admin", &reply, "{'hello':1}") && bson_iter_init_find(&it, &reply, "isWritablePrimary") &&
                bson_iter_as_bool(&it);
  bson_destroy(&reply);
  return claims;
}

static bool await_successor(struct injector *in, const struct member_daemon *primary) {
  int failover_ms = scenario.realistic && !scenario.failover_ms ? REALISTIC_FAILOVER_MS : scenario.failover_ms;
  int64_t end = now_ms() + failover_ms + (int64_t)ELECTION_TIMEOUTS * scenario.election_ms;
  while (observer_last_primary(primary->set) == primary && now_ms() < end) injector_wait(in, POLL_MS);
  return observer_last_primary(primary->set) != primary;
}

static void set_links(struct fleet *f, const struct member_daemon *d, enum link_state state) {
  for (int i = 0; i < fleet_members(f, d->set); i++)
    if (i != d->member) link_set(machine_of(fleet_member(f, d->set, i)), machine_of(d), state, 0);
}

// A member that has stepped down may serve a read as a secondary. It cannot be elected again while it hears nobody.
static void question(struct fleet *f, const struct member_daemon *d, mongoc_client_t *c, struct rng *rng) {
  for (int i = 0, first = rng_below(rng, PROBES); i < PROBES; i++) {
    const struct probe *p = &probes[(first + i) % PROBES];
    if ((p->is_read && scenario.rollbacks) || (p->uses_lease && scenario.regions)) continue;
    bool answered = answers(c, p), is_unaware = claims_to_be_primary(c);
    report_count(f->report, "probe of a deposed primary", is_unaware ? OUTCOME_OK : OUTCOME_FAILED);
    if (answered && is_unaware)
      report_violation(f->report, "%s has answered %s after the election of its successor", d->process.name, p->name);
  }
}

void deposed_primary_episode(struct fleet *f, struct injector *in, struct rng *rng) {
  injector_await_recovery(in);
  struct member_daemon *primary = observer_last_primary(rng_between(rng, 1, f->plan.shards));
  if (!primary) return;
  mongoc_client_t *c = fleet_direct_client(primary, CLIENT_MS);
  for (const struct probe *p = probes; p < probes + PROBES; p++) (void)answers(c, p);
  report_event(f->report, "fault suspend: %s until it has a successor", primary->process.name);
  daemon_stop(f, primary);
  machine_suspend(machine_of(primary));
  set_links(f, primary, LINK_SILENT);
  bool is_deposed = await_successor(in, primary);
  machine_resume(machine_of(primary), MILLISECOND);
  daemon_go_on(f, primary);
  pace_burst(scenario.burst_turns / 2);
  if (is_deposed) question(f, primary, c, rng);
  set_links(f, primary, LINK_UP);
  mongoc_client_destroy(c);
}
