// Answers questions about the stored observations (evidence.h).
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/link_report.h"
#include "common/tools/control/requests.h"
#include "common/tools/observer/evidence.h"

bool evidence_is_complete(const struct evidence *e) {
  return !e->lacks_members && !e->lacks_routers && !e->lacks_launcher;
}

bool evidence_is_blind(const struct evidence *e) {
  return e->reaches_nobody && !map_count(e->launcher_rows);
}

// --- daemons ---

bool daemon_reports(const struct daemon_state *d) {
  return !d->removed && !d->outdated && !is_probe_failure(d->probed) && !is_halted(d->state);
}

static bool lists_cut(const struct daemon_state *d, const struct daemon_state *peer) {
  struct array_reader names = {0};
  const char *name;
  if (!d->row) return link_report_lists(d->faults, "cutFrom", peer->id);
  for (names.valid = bson_iter_init(&names.it, d->row->cut_from); array_next_str(&names, &name);)
    if (!strcmp(name, peer->name)) return true;
  return false;
}

bool daemons_are_cut(const struct daemon_state *a, const struct daemon_state *b) {
  return lists_cut(a, b) || lists_cut(b, a);
}

const char *evidence_name(const struct evidence *e, const char *id, const char *otherwise) {
  const struct daemon_state *d = map_gets(e->by_id, id);
  return d ? d->name : otherwise;
}

// Adds a daemon's own timers if `d` is NULL, and otherwise the copy that it keeps of the kill or the pause of `d`.
static void add_timers(struct arena *a, const struct evidence *e, const bson_t *array, const struct daemon_state *d,
                       struct bson_array *timers) {
  struct array_reader r;
  r.valid = bson_iter_init(&r.it, array);
  for (bson_t timer; array_next_doc(&r, &timer);) {
    const char *from = doc_str(&timer, "from", NULL), *fault = doc_str(&timer, "fault", "");
    bool is_copy = from && (!strcmp(fault, "kill") || !strcmp(fault, "pause"));
    if (d ? !is_copy || strcmp(from, d->id) != 0 || (*fault == 'p') != (d->state == DAEMON_UNRESPONSIVE) : is_copy)
      continue;
    bson_t *named = DOC_WITHOUT(a, &timer, "from"); // A daemon knows its peers only by their ids.
    if (from && !is_copy) BCON_APPEND(named, "from", BCON_UTF8(evidence_name(e, from, from)));
    bson_array_add(timers, named);
  }
}

const bson_t *evidence_timers(struct arena *a, const struct evidence *e, const struct daemon_state *d) {
  struct bson_array timers = {.bson = arena_bson(a)};
  bson_t own;
  if (d->row) add_timers(a, e, d->row->timers, NULL, &timers);
  if ((d->row ? d->row->pid : daemon_reports(d)) && doc_doc(d->faults, "timers", &own))
    add_timers(a, e, &own, NULL, &timers);
  for (size_t i = 0; is_probe_failure(d->state) && i < e->n; i++)
    if (daemon_reports(e->daemons[i]) && doc_doc(e->daemons[i]->faults, "timers", &own))
      add_timers(a, e, &own, d, &timers);
  return timers.bson;
}

bson_t *evidence_hold(struct arena *a, const struct evidence *e) {
  bson_t *hold = arena_bson(a), own;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (daemon_reports(d) && doc_doc(d->faults, "hold", &own)) cluster_hold_merge(hold, &own, d->set, d->id);
  }
  return hold;
}

// --- the age of the evidence ---

// Returns the latest time at which the daemon's state is known to have been true. A failed probe proves silence until its end.
static int64_t confirmed_ms(const struct evidence *e, const struct daemon_state *d) {
  if (d->row && is_halted(d->row->state)) return e->launcher_ms;
  return is_probe_failure(d->probed) ? d->received_ms : d->sent_ms;
}

bool evidence_is_settled(const struct evidence *e, const char *set, int64_t *since_ms) {
  int64_t changed_ms = 0, oldest_ms = INT64_MAX;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (d->removed || (set ? strcmp(d->set, set) != 0 : d->is_router)) continue;
    changed_ms = BSON_MAX(changed_ms, d->changed_ms);
    oldest_ms = BSON_MIN(oldest_ms, d->outdated ? -1 : confirmed_ms(e, d));
  }
  if (since_ms) *since_ms = changed_ms;
  return oldest_ms >= changed_ms;
}

// Returns true if the silence that `d` reports may stem from a failure or a cut of either daemon, also from one that the
// peer's next probe will show.
static bool doubts_report(const struct daemon_state *d, const struct daemon_state *peer) {
  int64_t seen_ms = peer->peers_see ? peer->received_ms : peer->sent_ms;
  return BSON_MIN(d->sent_ms, seen_ms) - BSON_MAX(d->steady_ms, peer->steady_ms) < DOUBT_MS || seen_ms < d->changed_ms;
}

static bool lists_lost(const struct evidence *e, const struct daemon_state *d, const bson_t *report, const char *field,
                       bool doubtful) {
  struct array_reader hosts = array_at(report, field);
  for (const char *host; array_next_str(&hosts, &host);) {
    const struct daemon_state *peer = map_gets(e->by_id, host);
    if (peer && !is_failure(peer->state) && !bson_empty(peer->links) && !daemons_are_cut(d, peer) &&
        (!doubtful || doubts_report(d, peer)))
      return true;
  }
  return false;
}

bool evidence_has_lost_peers(const struct evidence *e, bool doubtful) {
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (d->removed || is_failure(d->state) || d == e->observer) continue;
    if (lists_lost(e, d, d->links, "unheard", doubtful) || lists_lost(e, d, d->faults, "unreached", doubtful))
      return true;
  }
  return false;
}

bool evidence_has_open_silence(const struct evidence *e, const struct daemon_state *d) {
  struct array_reader hosts = array_at(d->links, "unheard");
  for (const char *host; array_next_str(&hosts, &host);) {
    const struct daemon_state *peer = map_gets(e->by_id, host);
    if (peer && !is_failure(peer->state) && (bson_empty(peer->links) || doubts_report(d, peer))) return true;
  }
  return false;
}

// --- replica sets ---

// The term of a primary that the observer does not reach is unknown, so a primary that replies takes precedence.
static int64_t known_term(const struct daemon_state *d) {
  return is_failure(d->probed) ? 0 : d->term;
}

static bool is_cut(const struct roster_daemon *a, const struct roster_daemon *b) {
  return daemons_are_cut(a->source, b->source);
}

static bool doubts(const struct roster_daemon *d, const struct roster_daemon *peer) {
  return doubts_report(d->source, peer->source);
}

static bool may_miss_sets(const struct evidence *e, const char *set) {
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (strcmp(d->set, set) != 0) continue;
    if ((d->row && !bson_empty(d->row->cut_from)) || doc_has(d->faults, "cutFrom") || doc_has(d->faults, "unreached"))
      return true;
  }
  return false;
}

struct roster *evidence_roster(struct arena *a, const struct evidence *e, const char *set) {
  struct roster *r = arena_alloc(a, sizeof *r);
  *r = (struct roster){.arena = a, .is_cut = is_cut, .doubts = doubts, .has_launcher = map_count(e->launcher_rows) > 0};
  bool with_primaries = set && may_miss_sets(e, set);
  for (size_t i = 0; i < e->n; i++) {
    struct daemon_state *d = e->daemons[i];
    bool died = d->row && d->row->died;
    if ((d->removed && (set || !died)) || (set && d->is_router)) continue;
    if (set && strcmp(d->set, set) != 0 && (!with_primaries || d->state != DAEMON_PRIMARY)) continue;
    struct roster_daemon *m = arena_alloc(a, sizeof *m);
    *m = (struct roster_daemon){
        .name = d->name,
        .id = d->id,
        .set = d->set,
        .region = d->region,
        .state = d->state,
        .member = {.term = known_term(d), .nonvoting = !d->votes, .arbiter = d->arbiter, .passive = d->passive},
        .faults = d->faults,
        .links = d->peers_see || !bson_empty(d->links) ? d->links : NULL,
        .mismatch = d->mismatch,
        .is_router = d->is_router,
        .retired = d->removed,
        .died = died,
        .external = r->has_launcher && !d->row,
        .is_config = !strcmp(d->set, CONFIG_SET),
        .responds = !is_failure(d->state),
        .source = d,
    };
    member_facts_read(&m->member, d->id, (struct member_replies){.faults = d->faults});
    m->member.lagging |= d->lag_seconds >= BEHIND_SECONDS;
    daemon_list_add(a, &r->all, m);
  }
  return r;
}

struct set_health evidence_health(struct arena *a, const struct evidence *e, const char *set) {
  return health_judge(evidence_roster(a, e, set), set);
}

const struct daemon_state *evidence_primary(const struct evidence *e, const char *set) {
  const struct daemon_state *best = NULL;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (d->removed || d->state != DAEMON_PRIMARY || strcmp(d->set, set) != 0) continue;
    if (!best || known_term(d) > known_term(best)) best = d;
  }
  return best;
}

bool evidence_starts_set(const struct evidence *e, size_t i) {
  const struct daemon_state *d = e->daemons[i];
  if (d->is_router || d->removed) return false;
  while (i > 0 && e->daemons[i - 1]->removed) i--;
  return i == 0 || strcmp(d->set, e->daemons[i - 1]->set) != 0;
}

bool router_misses(const struct evidence *e, const struct daemon_state *router, const char *set) {
  const struct daemon_state *primary = router ? evidence_primary(e, set) : NULL;
  if (!primary || is_failure(router->state)) return false;
  if (daemons_are_cut(router, primary)) return true;
  if (router == e->observer) return primary->peers_see != DAEMON_UNKNOWN;
  return link_report_lists(router->faults, "unreached", primary->id) && !doubts_report(router, primary);
}
