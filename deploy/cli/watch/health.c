#include "deploy/cli/watch/health.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/observer/fault_fields.h"
#include "common/workload/watch_database.h"
#include "deploy/cli/watch/output.h"

bool set_is_writable(const struct evidence *p, const char *set) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  return evidence_health(a, p, set).condition == SET_WRITABLE;
}

// Returns true if the observer reaches no member of the set, and the cause is unknown.
static bool set_is_out_of_sight(const struct evidence *p, const char *set) {
  for (size_t i = 0; i < p->n; i++)
    if (!p->daemons[i]->removed && !strcmp(p->daemons[i]->set, set) && !is_probe_failure(p->daemons[i]->state))
      return false;
  return true;
}

// --- client cuts ---

static bool find_writer_cut(const struct daemon_state *d, bson_t *cut) {
  for (struct array_reader r = array_at(d->faults, "clientCuts"); array_next_doc(&r, cut);)
    if (is_watch_application(doc_str(cut, "app", WATCH_APPLICATION))) return true;
  return false;
}

const char *writer_cut_text(struct arena *a, const struct daemon_state *d) {
  bson_t cut;
  return find_writer_cut(d, &cut) ? arena_printf(a, "%s is cut from %s", d->name, client_cut_peer(a, &cut)) : NULL;
}

// --- routers ---

static bool serves_clients(const struct evidence *p, const struct daemon_state *router) {
  bson_t cut;
  if (!router) return true;
  return router->state == DAEMON_ROUTER && !find_writer_cut(router, &cut) &&
         !(router == p->observer && evidence_is_blind(p));
}

bool set_is_usable(const struct evidence *p, const char *set) {
  return serves_clients(p, p->observer) && set_is_writable(p, set) && !router_misses(p, p->observer, set);
}

// Returns true if the observer reaches only a minority of the set, and the members that it misses may form a majority.
static bool sees_minority(const struct evidence *p, const char *set) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct set_health v = evidence_health(a, p, set);
  int unseen = 0;
  for (size_t i = 0; i < v.missing.n; i++) unseen += is_probe_failure(v.missing.items[i]->state);
  return 2 * unseen > v.voters && !set_is_out_of_sight(p, set);
}

const char *observer_minority_set(const struct evidence *p) {
  for (size_t i = 0; p->observer && i < p->n; i++)
    if (evidence_starts_set(p, i) && sees_minority(p, p->daemons[i]->set)) return p->daemons[i]->set;
  return NULL;
}

size_t router_handicap(const struct evidence *p, const struct daemon_state *router) {
  size_t n = 0;
  if (!serves_clients(p, router)) return SIZE_MAX;
  for (size_t i = 0; i < p->n; i++) {
    const char *set = p->daemons[i]->set;
    if (!evidence_starts_set(p, i)) continue;
    n += router_misses(p, router, set) ||
         (router == p->observer && (set_is_out_of_sight(p, set) || sees_minority(p, set)));
  }
  return n;
}

const char *observer_fault_text(struct arena *a, const struct evidence *p) {
  const struct daemon_state *router = p->observer;
  struct bson_array sets = {.bson = arena_bson(a)};
  if (!router) return NULL;
  if (evidence_is_blind(p)) return arena_printf(a, "%s reaches no other daemon", router->name);
  if (router->state == DAEMON_CUT_OFF) return arena_printf(a, "%s is cut off the network", router->name);
  for (size_t i = 0; i < p->n; i++)
    if (evidence_starts_set(p, i) && router_misses(p, router, p->daemons[i]->set))
      bson_array_add_str(&sets, set_text(p->daemons[i]->set));
  if (!sets.n) return writer_cut_text(a, router);
  return arena_printf(a, "%s cannot reach the %s of %s", router->name, sets.n > 1 ? "primaries" : "primary",
                      list_text(a, sets.bson));
}
