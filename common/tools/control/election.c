#include "common/tools/control/election.h"

#include "common/base/clock.h"
#include "common/tools/control/health.h"
#include "common/service/faults/election_times.h"
#include "common/tools/observer/claims.h"
#include "common/tools/observer/history_events.h"

struct roster_daemon *election_primary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], DAEMON_ROUTER)) return members.items[i];
  struct set_health v = health_judge(r, set);
  struct roster_daemon *primary = v.condition == SET_NO_MAJORITY ? v.minority_primary : v.primary;
  return primary && !primary->member.unconfirmed ? primary : NULL;
}

bool election_is_possible(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (members.items[i]->is_router && daemon_is_available(members.items[i])) return true;
  struct set_health v = health_judge(r, set);
  return v.can_elect || v.ineligible.n; // A freeze ends by itself, so the callers keep waiting.
}

int64_t election_limit_ms(int64_t failover_ms) {
  enum { FAST_FAILOVER_LIMIT_MS = 30000 };
  return FAST_FAILOVER_LIMIT_MS + 2 * failover_ms;
}

// Asks an electable member how long a failover takes. Returns 0 if none replies.
static int64_t expected_election_ms(struct operation *op, const struct roster *r, const char *set, bool exited) {
  enum { CALL_MS = 1000 };
  struct daemon_list members = roster_set(r, set);
  const bson_t *reply;
  struct error ignored;
  bson_t *command = doc_of_int32(op->arena, "_shardletFaults", 1);
  for (size_t i = 0; i < members.n; i++) {
    const struct roster_daemon *d = members.items[i];
    if (daemon_is_available(d) && !d->member.passive && daemon_call(op, d, command, CALL_MS, &reply, &ignored))
      return election_times_read(reply, exited);
  }
  return 0;
}

static int64_t elapsed_ms(struct disturbance fault) {
  return (clock_mono_us() - fault.since_us) / 1000;
}

bool election_outlasts_fault(struct operation *op, const struct roster *r, const char *set, struct disturbance fault,
                             struct election *outcome) {
  if (!fault.for_ms || election_primary(r, set) || !election_is_possible(r, set)) return false;
  int64_t expected_ms = expected_election_ms(op, r, set, fault.kills);
  if (fault.for_ms > expected_ms) return false;
  const char *text =
      arena_printf(r->arena, "A failover takes about %.10g s, so the command does not wait for an election.",
                   (double)expected_ms / 1000);
  *outcome = (struct election){.text = text, .after_ms = elapsed_ms(fault)};
  return true;
}

bool election_wait_expired(struct disturbance fault, struct election *outcome) {
  if (!fault.for_ms || elapsed_ms(fault) < fault.for_ms) return false;
  *outcome = (struct election){.text = "The fault ended before a primary was found.", .after_ms = elapsed_ms(fault)};
  return true;
}

struct fetch {
  struct daemon_list members;
  struct evidence *evidence;
};

static void fetch_records(struct operation *op, size_t i, void *ctx) {
  enum { CALL_MS = 500 };
  const struct fetch *x = ctx;
  const struct roster_daemon *d = x->members.items[i];
  bson_t *command = arena_bson(op->arena), *event = arena_bson(op->arena);
  int64_t sent_us = clock_mono_us();
  const bson_t *reply;
  struct error ignored;
  BSON_APPEND_INT32(command, "_shardletHistory", 1);
  BSON_APPEND_UTF8(event, "host", d->id);
  if (!d->responds || is_probe_failure(d->state) || !daemon_call(op, d, command, CALL_MS, &reply, &ignored)) return;
  if (history_take_reply(&(struct history_cursor){0}, reply, history_fetch_since(sent_us), event))
    evidence_add(x->evidence, "history", event);
}

// Returns the claim about the primary's election, or NULL if its records do not show one.
static const struct claim *find_election(struct operation *op, const struct roster *r, struct evidence *e,
                                         const struct roster_daemon *primary) {
  struct fetch x = {roster_set(r, primary->set), e};
  op_parallel(op, x.members.n, fetch_records, &x);
  struct claims all = claims_derive_history(r->arena, e, primary->is_config ? CONFIG_SET : primary->set);
  for (size_t i = 0; i < all.n; i++)
    if (all.items[i]->kind == CLAIM_ELECTED && doc_i64(all.items[i]->values, "term", 0) == primary->member.term)
      return all.items[i];
  return NULL;
}

struct election election_describe(struct operation *op, const struct roster *r, const char *set, int64_t former_term,
                                  int64_t since_us) {
  struct arena *a = r->arena;
  const struct roster_daemon *d = election_is_possible(r, set) ? election_primary(r, set) : NULL;
  const struct daemon_list members = roster_set(r, set);
  struct election result = {.primary = d ? d->name : NULL, .after_ms = (clock_mono_us() - since_us) / 1000};
  struct evidence *e = evidence_new(a);
  evidence_add_roster(e, r, clock_wall_ms());
  if (!members.n) return (struct election){0};
  if (members.items[0]->is_router) {
    result.text = d ? arena_printf(a, "%s is available.", d->name) : "No router is available.";
  } else if (!d) {
    const struct claim *outage = claims_derive_outage(a, e, members.items[0]->is_config ? CONFIG_SET : set);
    result.text = outage ? claim_text(a, outage) : "No primary has been confirmed yet.";
    enum set_condition condition = health_judge(r, set).condition;
    if (condition == SET_NO_MAJORITY || condition == SET_PARTITIONED) result.result = ELECTION_NO_MAJORITY;
  } else {
    bool remains = former_term && former_term == d->member.term;
    const struct claim *elected = remains ? NULL : find_election(op, r, e, d);
    bool is_new = elected && (former_term || (double)elected->when.latest_ms >= history_time_ms(since_us));
    result.text =
        is_new ? claim_text(a, elected) : arena_printf(a, "%s is %sthe primary.", d->name, remains ? "still " : "");
    result.result = is_new ? ELECTION_NEW : remains ? ELECTION_UNCHANGED : ELECTION_SOME_PRIMARY;
    if (is_new) result.after_ms = doc_i64(elected->values, "afterMs", result.after_ms);
  }
  return result;
}

void election_append(struct arena *a, const struct election *e, const char *text, bson_t *reply) {
  if (e->text) {
    text = arena_printf(a, "%s. %s", text, e->text);
    if (e->primary) BSON_APPEND_UTF8(reply, "leads", e->primary);
    BSON_APPEND_INT64(reply, "afterMs", e->after_ms);
  }
  BSON_APPEND_UTF8(reply, "text", text);
}
