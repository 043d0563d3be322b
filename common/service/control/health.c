#include "common/service/control/health.h"

#include "common/base/invariant.h"

struct electorate {
  const struct roster *roster;
  struct daemon_list voters;
  size_t majority, write_majority;
};

static struct electorate electorate_of(const struct roster *r, const struct daemon_list *members) {
  struct electorate e = {.roster = r};
  size_t writers = 0;
  for (size_t i = 0; i < members->n; i++) {
    if (!daemon_votes(members->items[i])) continue;
    daemon_list_add(r->arena, &e.voters, members->items[i]);
    writers += !members->items[i]->member.arbiter;
  }
  e.majority = e.voters.n / 2 + 1;
  e.write_majority = BSON_MIN(e.majority, writers);
  return e;
}

static bool takes_part(const struct roster_daemon *d) {
  return daemon_is_available(d) && !d->mismatch;
}

static bool reaches(const struct electorate *e, const struct roster_daemon *from, const struct roster_daemon *to) {
  return takes_part(from) && takes_part(to) && (from == to || !e->roster->is_cut(from, to));
}

static size_t votes_for(const struct electorate *e, const struct roster_daemon *d, bool with_arbiters) {
  size_t n = 0;
  for (size_t i = 0; i < e->voters.n; i++)
    n += reaches(e, d, e->voters.items[i]) && (with_arbiters || !e->voters.items[i]->member.arbiter);
  return n;
}

// A deposed primary may not know yet of its successor, which has a higher term.
static void find_primaries(const struct electorate *e, const struct daemon_list *members, struct set_verdict *v) {
  for (size_t i = 0; i < members->n; i++) {
    struct roster_daemon *d = members->items[i];
    if (!daemon_is(d, "primary") || !takes_part(d)) continue;
    struct roster_daemon **best = votes_for(e, d, true) >= e->majority ? &v->primary : &v->minority_primary;
    if (!*best || d->member.term > (*best)->member.term) *best = d;
  }
}

static void find_awaited(const struct electorate *e, struct set_verdict *v) {
  size_t current = 0;
  for (size_t i = 0; i < e->voters.n; i++) {
    struct roster_daemon *d = e->voters.items[i];
    if (d->member.arbiter) continue;
    bool reached = reaches(e, v->primary, d), behind = d != v->primary && (d->member.lagging || d->member.locked);
    current += reached && !behind;
    if (reached && behind) daemon_list_add(e->roster->arena, &v->majority_awaits, d);
    if (!reached || behind) daemon_list_add(e->roster->arena, &v->index_awaits, d);
  }
  if (current >= e->write_majority) v->majority_awaits.n = 0;
}

static enum set_condition judge_with_primary(const struct electorate *e, struct set_verdict *v) {
  v->can_elect = true;
  v->has_write_majority = votes_for(e, v->primary, false) >= e->write_majority;
  if (v->has_write_majority) find_awaited(e, v);
  if (v->primary->member.stalled) return SET_STALLED;
  if (v->primary->member.locked) return SET_LOCKED;
  return v->has_write_majority ? SET_WRITABLE : SET_NO_WRITE_MAJORITY;
}

static enum set_condition judge_without_primary(const struct electorate *e, struct set_verdict *v) {
  bool has_candidate = false;
  for (size_t i = 0; i < e->voters.n; i++) {
    struct roster_daemon *d = e->voters.items[i];
    if (!takes_part(d) || d->member.passive) continue;
    bool stands = !*d->member.ineligible;
    has_candidate |= stands;
    if (votes_for(e, d, true) < e->majority) continue;
    if (!stands) daemon_list_add(e->roster->arena, &v->ineligible, d);
    v->can_elect |= stands;
    v->has_write_majority |= votes_for(e, d, false) >= e->write_majority;
  }
  if (v->mismatch) return SET_MISMATCHED;
  if (e->voters.n - v->missing.n < e->majority) return SET_NO_MAJORITY;
  if (!has_candidate) return SET_NO_CANDIDATE;
  return v->can_elect ? SET_ELECTING : SET_PARTITIONED;
}

struct set_verdict health_judge(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  struct electorate e = electorate_of(r, &members);
  struct set_verdict v = {.voters = (int)e.voters.n};
  for (size_t i = 0; i < members.n; i++) {
    struct roster_daemon *d = members.items[i];
    if (!v.mismatch) v.mismatch = d->mismatch;
    if (daemon_votes(d) && !takes_part(d)) daemon_list_add(r->arena, &v.missing, d);
    if (d->retired) continue;
    v.members++;
    if (takes_part(d) && daemon_is(d, "starting")) daemon_list_add(r->arena, &v.starting, d);
  }
  find_primaries(&e, &members, &v);
  v.condition = v.primary ? judge_with_primary(&e, &v) : judge_without_primary(&e, &v);
  INVARIANT(!v.can_elect || 2 * v.missing.n < e.voters.n);
  return v;
}

const char *health_blocked_text(struct arena *a, enum set_condition condition, const char *set) {
  if (condition == SET_LOCKED)
    return arena_printf(a, "The primary of %s is locked by fsyncLock. Writes wait until fsyncUnlock.", set);
  INVARIANT(condition == SET_STALLED);
  return arena_printf(a,
                      "The primary of %s is stalled. Writes wait until the stall ends, and no election follows. "
                      "'shardlet continue' ends it at once.",
                      set);
}

bool health_check_unblocked(struct arena *a, const bson_t *faults, const char *set, struct error *err) {
  struct member_facts facts = {0};
  member_facts_read(&facts, "", (struct member_replies){.faults = faults});
  if (!facts.stalled && !facts.locked) return true;
  return error_set(err, ERR_OperationFailed, "The command was not run. %s",
                   health_blocked_text(a, facts.stalled ? SET_STALLED : SET_LOCKED, set));
}

const char *health_condition_name(enum set_condition condition) {
  static const char *const names[] = {
      [SET_MISMATCHED] = "mismatched",
      [SET_NO_MAJORITY] = "no majority",
      [SET_NO_CANDIDATE] = "no candidate",
      [SET_PARTITIONED] = "partitioned",
      [SET_ELECTING] = "electing",
      [SET_STALLED] = "stalled",
      [SET_LOCKED] = "locked",
      [SET_NO_WRITE_MAJORITY] = "no write majority",
      [SET_WRITABLE] = "writable",
  };
  return names[condition];
}

void health_append(struct arena *a, const struct set_verdict *v, bson_t *out) {
  BCON_APPEND(out, "condition", BCON_UTF8(health_condition_name(v->condition)), "canElect", BCON_BOOL(v->can_elect),
              "members", BCON_INT32(v->members), "voters", BCON_INT32(v->voters));
  daemon_list_append(a, &v->missing, "missing", out);
  daemon_list_append(a, &v->majority_awaits, "majorityAwaits", out);
  daemon_list_append(a, &v->index_awaits, "indexAwaits", out);
  if (v->starting.n) daemon_list_append(a, &v->starting, "starting", out);
  if (v->ineligible.n) daemon_list_append(a, &v->ineligible, "ineligible", out);
  if (v->primary) BSON_APPEND_UTF8(out, "primary", v->primary->name);
  if (v->minority_primary) BSON_APPEND_UTF8(out, "minorityPrimary", v->minority_primary->name);
  if (v->mismatch) BSON_APPEND_UTF8(out, "mismatch", v->mismatch);
}
