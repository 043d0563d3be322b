// See regions.h.
#include "tests/simulator/driver/regions.h"

#include "common/bson/doc_array.h"

enum { MAX_TRIP_MS = 300, CALL_MS = 10000, POLL_MS = 200, PATIENCE_MS = 60000, AGREEMENT_MS = 10000 };

static bool send_delay(const struct member_daemon *d, const char *fields) {
  mongoc_client_t *c = fleet_direct_client(d, CALL_MS);
  bson_t reply;
  bool ok = command(c, "admin", &reply, "{'shardletFault':'delay',%s}", fields);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return ok;
}

void regions_change_delay(struct fleet *f, struct rng *rng) {
  const struct member_daemon *controller = &f->daemons[rng_below(rng, f->n)];
  if (controller->state != STATE_UP) return;
  int ms = rng_chance(rng, 15) ? 0 : (int)draw_magnitude(rng, 4, MAX_TRIP_MS);
  char fields[100];
  (void)snprintf(fields, sizeof fields, "'what':'region:r%d','duration':%d", rng_below(rng, f->plan.regions), ms);
  bool ok = send_delay(controller, fields);
  report_event(f->report, "fault distance: %s %s", fields, ok ? "" : "has failed");
  report_count(f->report, "fault distance", ok ? OUTCOME_OK : OUTCOME_FAILED);
}

// Returns a sum over the daemon's rules, which is 0 if it has none, or -1 if it does not reply.
static int64_t rules_of(const struct member_daemon *d) {
  mongoc_client_t *c = fleet_direct_client(d, CALL_MS);
  bson_t reply, rule;
  int64_t sum = command(c, "admin", &reply, "{'_shardletFaults':1}") ? 0 : -1;
  for (struct array_reader rules = array_at(&reply, "linkDelays"); array_next_doc(&rules, &rule);)
    sum = sum * (MAX_TRIP_MS + 1) + doc_i64(&rule, "ms", 0);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return sum;
}

// An operator can remove a member from its set, and no later delay concerns that member.
static bool was_removed(struct fleet *f, const struct member_daemon *d) {
  const struct member_daemon *primary = d->set < 0 ? NULL : fleet_primary(f, d->set);
  if (!primary) return false;
  mongoc_client_t *c = fleet_direct_client(primary, CALL_MS);
  bson_t reply, member;
  bool is_missing = command(c, "admin", &reply, "{'replSetGetConfig':1}");
  for (struct array_reader members = array_at(&reply, "config.members"); array_next_doc(&members, &member);)
    is_missing &= doc_i64(&member, "_id", -1) != d->member;
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return is_missing;
}

// Returns the value of rules_of() that all daemons have, or -1 if they keep differing.
static int64_t await_agreement(struct fleet *f) {
  for (int64_t end = now_ms() + AGREEMENT_MS; now_ms() < end; wait_ms(POLL_MS)) {
    int64_t agreed = -1;
    bool is_equal = true;
    for (const struct member_daemon *d = f->daemons; is_equal && d < f->daemons + f->n; d++) {
      if (was_removed(f, d)) continue;
      int64_t rules = rules_of(d);
      is_equal = rules >= 0 && (agreed < 0 || rules == agreed);
      agreed = rules;
    }
    if (is_equal) return agreed;
  }
  return -1;
}

void regions_end_delays(struct fleet *f) {
  if (!fleet_heal(f, PATIENCE_MS)) return;
  if (await_agreement(f) < 0) return report_violation(f->report, "the daemons disagree on the delays of their links");
  // A member that has been removed from its set runs no fault commands.
  for (int i = f->n - 1; i >= 0 && !send_delay(&f->daemons[i], "'duration':0"); i--) continue;
  if (await_agreement(f) != 0) report_violation(f->report, "the delays of the links cannot be ended");
}
