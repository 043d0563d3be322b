#include "common/service/control/election.h"

#include <string.h>

struct votes {
  int all, available, cut;
};

// Counts the voters of a set. If `candidate` is not NULL, only those with a link to it are available.
static struct votes count_votes(const struct roster *r, const char *set, const struct roster_daemon *candidate) {
  struct daemon_list members = roster_set(r, set);
  struct votes votes = {0};
  for (size_t i = 0; i < members.n; i++) {
    const struct roster_daemon *d = members.items[i];
    if (!d->votes) continue;
    bool cut = candidate && r->is_cut(candidate, d);
    votes.all++;
    votes.cut += cut;
    votes.available += daemon_is_available(d) && !cut;
  }
  return votes;
}

static bool is_majority(struct votes votes) {
  return 2 * votes.available > votes.all;
}

struct roster_daemon *election_primary(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  struct roster_daemon *best = NULL;
  for (size_t i = 0; i < members.n; i++) {
    struct roster_daemon *d = members.items[i];
    if (daemon_is(d, "router")) return d;
    if (!daemon_is(d, "primary") || (best && best->term >= d->term)) continue;
    struct votes votes = count_votes(r, set, d);
    if (!votes.cut || is_majority(votes)) best = d;
  }
  return best;
}

bool election_is_possible(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++) {
    const struct roster_daemon *d = members.items[i];
    if (!daemon_is_available(d) || d->passive) continue;
    if (d->is_router || (d->votes && is_majority(count_votes(r, set, d)))) return true;
  }
  return false;
}

bool election_has_voters(const struct roster *r, const char *set) {
  return count_votes(r, set, NULL).all > 1;
}

int64_t election_limit_ms(int64_t failover_ms) {
  enum { FAST_FAILOVER_LIMIT_MS = 30000 };
  return FAST_FAILOVER_LIMIT_MS + 2 * failover_ms;
}

static bool has_candidate(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is_available(members.items[i]) && members.items[i]->votes && !members.items[i]->passive) return true;
  return false;
}

static const char *explain_no_primary(const struct roster *r, const char *set, double seconds) {
  struct votes votes = count_votes(r, set, NULL);
  if (election_is_possible(r, set))
    return arena_printf(r->arena,
                        votes.all ? "%s still has no primary after %.0f s" : "%s is still not available after %.0f s",
                        set, seconds);
  if (votes.all <= 1) return "no other daemon can replace it";
  if (!has_candidate(r, set) && is_majority(votes))
    return arena_printf(r->arena, "%s has no primary, because no available member is electable", set);
  if (is_majority(votes))
    return arena_printf(r->arena, "%s has no primary, because no member can reach a majority", set);
  return arena_printf(r->arena, "%s has no primary. An election needs a majority, and %d of %d members are available",
                      set, votes.available, votes.all);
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
