#include "common/service/control/election.h"

#include <string.h>

#include "common/service/control/health.h"

struct roster_daemon *election_primary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], "router")) return members.items[i];
  struct set_verdict v = health_judge(r, set);
  return v.condition == SET_NO_MAJORITY ? v.minority_primary : v.primary;
}

bool election_is_possible(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (members.items[i]->is_router && daemon_is_available(members.items[i])) return true;
  struct set_verdict v = health_judge(r, set);
  return v.can_elect || v.ineligible.n; // A freeze ends by itself, so the callers keep waiting.
}

int64_t election_limit_ms(int64_t failover_ms) {
  enum { FAST_FAILOVER_LIMIT_MS = 30000 };
  return FAST_FAILOVER_LIMIT_MS + 2 * failover_ms;
}

static const char *explain_no_primary(const struct roster *r, const char *set, double seconds) {
  struct set_verdict v = health_judge(r, set);
  if (election_is_possible(r, set))
    return arena_printf(r->arena,
                        v.voters ? "%s still has no primary after %.0f s" : "%s is still not available after %.0f s",
                        set, seconds);
  if (v.mismatch) return v.mismatch;
  if (v.voters <= 1) return "no other daemon can replace it";
  if (v.condition == SET_NO_CANDIDATE)
    return arena_printf(r->arena, "%s has no primary, because no available member is electable", set);
  if (v.condition == SET_PARTITIONED)
    return arena_printf(r->arena, "%s has no primary, because no member can reach a majority and be elected", set);
  return arena_printf(r->arena, "%s has no primary. An election needs a majority, and %d of %d members are available",
                      set, v.voters - (int)v.missing.n, v.voters);
}

struct election election_describe(const struct roster *r, const char *set, const char *former, int64_t after_ms) {
  const struct roster_daemon *d = election_is_possible(r, set) ? election_primary(r, set) : NULL;
  struct election e = {.primary = d ? d->name : NULL, .after_ms = after_ms};
  double seconds = (double)after_ms / 1000;
  if (!d)
    e.text = explain_no_primary(r, set, seconds);
  else if (d->is_router)
    e.text = arena_printf(r->arena, "%s is available", d->name);
  else if (former && !strcmp(former, d->name))
    e.text = arena_printf(r->arena, "%s is still the primary", d->name);
  else
    e.text = arena_printf(r->arena, "%s became the primary after %.1f s", d->name, seconds);
  return e;
}

void election_append(struct arena *a, const struct election *e, const char *text, bson_t *reply) {
  if (e->text) {
    text = arena_printf(a, "%s; %s", text, e->text);
    if (e->primary) BSON_APPEND_UTF8(reply, "leads", e->primary);
    BSON_APPEND_INT64(reply, "afterMs", e->after_ms);
  }
  BSON_APPEND_UTF8(reply, "text", text);
}
