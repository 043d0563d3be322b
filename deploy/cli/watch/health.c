#include "deploy/cli/watch/health.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/watch/output.h"

static bool belongs_to(const struct daemon_state *d, const char *set) {
  return !d->removed && !d->is_router && !strcmp(d->set, set);
}

static bool is_arbiter(const struct daemon_state *d) {
  return !strcmp(d->state, "arbiter");
}

static size_t votes_in_reach(const struct picture *p, const struct daemon_state *from, bool with_arbiters) {
  size_t n = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!belongs_to(d, from->set) || !d->votes || failure_text(d->state) || daemons_are_cut(from, d)) continue;
    n += with_arbiters || !is_arbiter(d);
  }
  return n;
}

struct set_health set_health(const struct picture *p, const char *set) {
  struct set_health h = {.primary = picture_primary(p, set), .out_of_sight = true};
  size_t most_votes = 0, arbiters = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!belongs_to(d, set)) continue;
    h.members++;
    if (!h.mismatch) h.mismatch = d->mismatch;
    h.out_of_sight &= is_probe_failure(d->state);
    if (!d->votes) continue;
    h.voters++;
    h.failed_voters += failure_text(d->state) != NULL;
    arbiters += is_arbiter(d);
    size_t votes = failure_text(d->state) || is_arbiter(d) ? 0 : votes_in_reach(p, d, true);
    most_votes = BSON_MAX(most_votes, votes);
  }
  size_t majority = h.voters / 2 + 1;
  h.can_elect = most_votes >= majority;
  h.is_writable = h.primary && votes_in_reach(p, h.primary, false) >= BSON_MIN(majority, h.voters - arbiters);
  return h;
}

const char *set_text(const char *set) {
  return !strcmp(set, CONFIG_SET) ? "the config servers" : set;
}

const char *set_outage_text(struct arena *a, const struct picture *p, const char *set) {
  struct set_health h = set_health(p, set);
  const char *name = set_text(set);
  if (h.mismatch) return arena_printf(a, "%s.", h.mismatch);
  if (h.primary) return arena_printf(a, "The primary of %s reaches too few members for a majority write.", name);
  if (h.out_of_sight) return arena_printf(a, "There is no primary in %s that %s can reach.", name, p->observer->name);
  if (h.can_elect || h.members == 1) return arena_printf(a, "There is no primary in %s.", name);
  if (2 * h.failed_voters < h.voters)
    return arena_printf(a, "There is no primary in %s, because no member can reach a majority.", name);
  return arena_printf(a, "There is no primary in %s, and %zu of %zu %smembers cannot be reached.", name,
                      h.failed_voters, h.voters, h.voters < h.members ? "voting " : "");
}

// --- routers ---

bool router_misses(const struct picture *p, const struct daemon_state *router, const char *set) {
  const struct daemon_state *primary = picture_primary(p, set);
  return primary && (daemons_are_cut(router, primary) || (router == p->observer && primary->peers_see));
}

static bool serves_clients(const struct picture *p, const struct daemon_state *router) {
  return !strcmp(router->state, "router") && !(router == p->observer && picture_is_blind(p));
}

bool set_is_usable(const struct picture *p, const char *set) {
  return serves_clients(p, p->observer) && set_health(p, set).is_writable && !router_misses(p, p->observer, set);
}

size_t router_handicap(const struct picture *p, const struct daemon_state *router) {
  size_t n = 0;
  if (!serves_clients(p, router)) return SIZE_MAX;
  for (size_t i = 0; i < p->n; i++) {
    const char *set = p->daemons[i]->set;
    if (!picture_starts_set(p, i)) continue;
    n += router_misses(p, router, set) || (router == p->observer && set_health(p, set).out_of_sight);
  }
  return n;
}

const char *observer_fault_text(struct arena *a, const struct picture *p) {
  const char *name = p->observer->name;
  if (picture_is_blind(p)) return arena_printf(a, "%s reaches no other daemon", name);
  if (!strcmp(p->observer->state, "cut off")) return arena_printf(a, "%s is cut off the network", name);
  struct bson_array sets = {.bson = arena_bson(a)};
  for (size_t i = 0; i < p->n; i++)
    if (picture_starts_set(p, i) && router_misses(p, p->observer, p->daemons[i]->set))
      bson_array_add_str(&sets, set_text(p->daemons[i]->set));
  if (!sets.n) return NULL;
  return arena_printf(a, "%s cannot reach the %s of %s", name, sets.n > 1 ? "primaries" : "primary",
                      list_text(a, sets.bson));
}
