#include "deploy/cli/watch/transitions.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/client_waits.h"
#include "deploy/cli/watch/daemon_fields.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/injected.h"
#include "deploy/cli/watch/lost_links.h"
#include "deploy/cli/watch/rollbacks.h"

// An election can become known before the failure that caused it. Its report waits this long for that of the failure.
enum { CAUSE_WAIT_MS = 3000 };
enum { ELECTION_WAIT_MS = 8000 }; // a set that can elect a primary gets this long before its outage is reported
enum { HEARTBEAT_GAP_MS = 2000 }; // a member that has not heard from its primary for this long has lost it
// A member that has just returned is far behind for a moment. A lag is reported only if it lasts this long.
enum { LASTING_LAG_MS = 2000 };

struct reported_daemon {
  const char *state;
  int64_t pid;
  int64_t behind_since_ms;              // or 0
  bool is_behind;                       // as reported
  bool is_missed;                       // only the other members reach it
  const struct daemon_state *missed_by; // the observer at that time
  struct reported_rollbacks rollbacks;
};

struct reported_set {
  const struct daemon_state *primary; // the last one, even if it has failed since
  int64_t term;                       // 0 if it is unknown
  int64_t last_reply_ms;              // of that primary if it has failed, and otherwise 0
  int64_t waits_since_ms;             // for the cause of an election, or 0
  int64_t unwritable_since_ms;        // or 0
  bool lost_majority;                 // that primary still replied when it had lost its majority
  enum set_condition condition;
  bool outage_reported, has_primary;
  bool rejects_writes;           // under SET_DISK_FULL, the primary itself lacks space
  bson_t *awaited[CLIENT_WAITS]; // the names of members, or NULL before the first wait
  struct reported_links links;
};

struct transitions {
  const struct picture *picture;
  const struct output *out;
  struct map *daemons, *sets; // by id and by name
  struct injected *injected;
  const struct daemon_state *blind; // the observer, if it was reported to reach nobody
  bool cluster_reported;
};

static struct reported_daemon *reported_daemon(struct transitions *t, const struct daemon_state *d) {
  struct reported_daemon *r = map_gets(t->daemons, d->id);
  if (r) return r;
  r = arena_alloc(t->picture->arena, sizeof *r);
  *r = (struct reported_daemon){.state = "removed", .pid = d->pid};
  map_puts(t->daemons, d->id, r);
  return r;
}

static struct reported_set *reported_set(struct transitions *t, const char *name) {
  if (!map_gets(t->sets, name)) map_puts(t->sets, name, arena_zalloc(t->picture->arena, sizeof(struct reported_set)));
  return map_gets(t->sets, name);
}

// --- daemons ---

static const char *role_text(const char *state) {
  if (!strcmp(state, "primary")) return " as the primary";
  if (!strcmp(state, "secondary")) return " as a secondary";
  return !strcmp(state, "arbiter") ? " as an arbiter" : "";
}

static bool is_down(const char *state) {
  return failure_text(state) || !strcmp(state, "stopping");
}

// Returns the rest of a sentence about a daemon, or NULL if the change needs no line.
static const char *change_text(struct arena *a, const struct daemon_state *d, const char *before, const char *state) {
  const char *set = d->is_router ? "the cluster" : set_text(d->set), *failure = failure_text(state);
  bool was_primary = !strcmp(before, "primary");
  if (!strcmp(state, "removed")) return "has left the cluster.";
  if (failure && is_probe_failure(before) && strcmp(state, "cut off") != 0) return NULL;
  if (is_probe_failure(state) && failure_text(before) && strcmp(before, "cut off") != 0) return NULL;
  if (failure && was_primary) return arena_printf(a, "%s. It was the primary of %s.", failure, set);
  if (failure) return arena_printf(a, "%s.", failure);
  if (!strcmp(before, "removed")) return arena_printf(a, "has joined %s%s.", set, role_text(state));
  if (!strcmp(state, "stopping")) return "is shutting down.";
  if (is_down(before) || d->is_router) return arena_printf(a, "is back%s.", role_text(state));
  if (was_primary) return arena_printf(a, "is no longer the primary of %s.", set);
  if (!strcmp(state, "primary") || !strcmp(state, "other")) return NULL;
  return *role_text(state) ? arena_printf(a, "now serves%s.", role_text(state)) : arena_printf(a, "is %s.", state);
}

static void print_daemon(struct transitions *t, struct arena *a, const struct daemon_state *d, const char *state,
                         const char *text) {
  bson_t *fields = daemon_fields(a, d);
  BSON_APPEND_UTF8(fields, "state", state);
  output_event(t->out, d->is_router ? "router" : "member", fields, "%s %s", d->name, text);
}

static void report_daemon(struct transitions *t, struct arena *a, const struct daemon_state *d) {
  struct reported_daemon *r = reported_daemon(t, d);
  const char *state = d->removed ? "removed" : d->state;
  const char *text = !strcmp(state, r->state) ? NULL : change_text(a, d, r->state, state);
  // No peer confirms the silence of a router, so it may still answer clients.
  if (text && d->is_router && !strcmp(state, "unresponsive"))
    text = arena_printf(a, "does not respond to %s.", t->picture->observer->name);
  if (text) print_daemon(t, a, d, state, text);
  // If a restart falls between two probes, only the process id reveals it.
  bool replaced = r->pid && d->pid && r->pid != d->pid;
  if (replaced && !is_down(r->state) && !is_down(state)) print_daemon(t, a, d, state, "was restarted.");
  r->state = state;
  if (d->pid) r->pid = d->pid;
}

static void report_reach(struct transitions *t, struct arena *a, const struct daemon_state *d) {
  struct reported_daemon *r = reported_daemon(t, d);
  const struct daemon_state *observer = t->picture->observer;
  bool missed = d->peers_see != NULL, changed = missed != (r->is_missed && r->missed_by == observer);
  r->is_missed = missed;
  r->missed_by = observer;
  if (!changed || failure_text(d->state)) return;
  bson_t *fields = observer ? daemon_fields(a, observer) : arena_bson(a);
  BCON_APPEND(fields, "cut", BCON_BOOL(missed), "peers", "[", BCON_UTF8(d->name), "]");
  output_event(t->out, "network", fields,
               missed ? "%s cannot reach %s, but other members can." : "%s reaches %s again.",
               observer ? observer->name : "This command", d->name);
}

// An injected lag has its own lines.
static void report_lag(struct transitions *t, struct arena *a, const struct daemon_state *d) {
  struct reported_daemon *r = reported_daemon(t, d);
  bool is_measured = !strcmp(d->probed, "secondary") && !d->slowdown_ms[SLOWDOWN_LAG];
  if (!is_measured || d->lag_seconds < BEHIND_SECONDS)
    r->behind_since_ms = 0;
  else if (!r->behind_since_ms)
    r->behind_since_ms = clock_mono_ms();
  bool has_lasted = r->behind_since_ms && clock_mono_ms() - r->behind_since_ms >= LASTING_LAG_MS;
  if (!is_measured || (r->is_behind ? d->lag_seconds > 0 : !has_lasted)) return;
  r->is_behind = !r->is_behind;
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "names", "[", BCON_UTF8(d->name), "]", "lagSeconds", BCON_INT64(d->lag_seconds));
  if (r->is_behind)
    output_event(t->out, "lag", fields, "%s is %lld s behind.", d->name, (long long)d->lag_seconds);
  else
    output_event(t->out, "lag", fields, "%s has caught up.", d->name);
}

// Several steps of a rolling restart can fall between two polls. The process ids reveal their order, and the daemon that
// is down now comes last.
static int compare_starts(const void *left, const void *right) {
  const struct daemon_state *a = *(struct daemon_state *const *)left, *b = *(struct daemon_state *const *)right;
  if (is_down(a->state) != is_down(b->state)) return is_down(a->state) ? 1 : -1;
  return a->pid == b->pid ? strverscmp(a->name, b->name) : a->pid < b->pid ? -1 : 1;
}

static void report_daemons(struct transitions *t, struct arena *a) {
  size_t n = t->picture->n;
  struct daemon_state **daemons = arena_alloc(a, n * sizeof *daemons);
  memcpy(daemons, t->picture->daemons, n * sizeof *daemons);
  qsort(daemons, n, sizeof *daemons, compare_starts);
  for (size_t i = 0; i < n; i++) {
    report_daemon(t, a, daemons[i]);
    report_reach(t, a, daemons[i]);
    report_lag(t, a, daemons[i]);
    rollbacks_report(a, t->out, t->picture, daemons[i], &reported_daemon(t, daemons[i])->rollbacks);
  }
}

// --- elections ---

static void adopt_primary(struct reported_set *s, const struct daemon_state *primary) {
  s->primary = primary;
  s->term = failure_text(primary->probed) ? 0 : primary->term;
  s->last_reply_ms = s->waits_since_ms = 0;
}

static bool waits_for_cause(struct reported_set *s, const struct daemon_state *primary) {
  const struct daemon_state *former = s->primary;
  if (!former || former == primary || former->removed) return false;
  if (strcmp(former->state, "primary") != 0 && strcmp(former->probed, "primary") != 0) return false;
  if (!s->waits_since_ms) s->waits_since_ms = clock_mono_ms();
  return clock_mono_ms() - s->waits_since_ms < CAUSE_WAIT_MS;
}

// Returns a wall time at which the former primary still served, or 0 if none is known or it did not fail. Its last reply
// is not always such a time, because a primary that is cut from its peers keeps replying to the observer.
static int64_t outage_start_ms(const struct reported_set *s, const struct daemon_state *successor) {
  bool was_unheard = successor->followed_ms && s->last_reply_ms - successor->followed_ms > HEARTBEAT_GAP_MS;
  return s->lost_majority || was_unheard ? successor->followed_ms : s->last_reply_ms;
}

static void report_election(struct transitions *t, struct arena *a, struct reported_set *s,
                            const struct daemon_state *primary) {
  bson_t *fields = daemon_fields(a, primary);
  int64_t start_ms = outage_start_ms(s, primary), outage_ms = start_ms ? primary->elected_ms - start_ms : 0;
  const char *term = "", *outage = "";
  adopt_primary(s, primary);
  s->lost_majority = false;
  if (s->term) {
    BSON_APPEND_INT64(fields, "term", s->term);
    term = arena_printf(a, " in term %lld", (long long)s->term);
  }
  if (outage_ms > 0) {
    BSON_APPEND_INT64(fields, "afterMs", outage_ms);
    outage = arena_printf(a, ", after at most %s", duration_text(a, outage_ms));
  }
  output_event(t->out, "election", fields, "%s is the primary of %s%s%s.", primary->name, set_text(primary->set), term,
               outage);
}

// The line about a set's only member needs no addition.
static void report_outage(struct transitions *t, struct arena *a, struct reported_set *s, const char *set,
                          const struct set_verdict *v) {
  bool has_primary = v->primary || v->minority_primary;
  bool rejects_writes = v->condition == SET_DISK_FULL && v->primary->member.low_disk;
  if (s->condition != v->condition || s->has_primary != has_primary || s->rejects_writes != rejects_writes) {
    s->unwritable_since_ms = 0;
    s->outage_reported = false;
  }
  s->condition = v->condition;
  s->has_primary = has_primary;
  s->rejects_writes = rejects_writes;
  if (v->condition == SET_WRITABLE) return;
  if (!s->unwritable_since_ms) s->unwritable_since_ms = clock_mono_ms();
  bool has_no_space = v->condition == SET_DISK_FULL && (int)v->low_disk.n == v->members;
  bool is_certain = has_primary ? v->condition == SET_STALLED || v->condition == SET_LOCKED || has_no_space
                                : v->condition != SET_ELECTING;
  if (!is_certain && clock_mono_ms() - s->unwritable_since_ms < ELECTION_WAIT_MS) return;
  if (s->outage_reported || (v->members == 1 && v->condition == SET_NO_MAJORITY)) return;
  s->outage_reported = true;
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "set", BCON_UTF8(set), "condition", BCON_UTF8(health_condition_name(v->condition)));
  struct set_verdict brief = *v;
  brief.lost_links = NULL; // They get their own lines when all members have reported.
  output_event(t->out, "outage", fields, "%s",
               v->lost_links ? set_verdict_text(a, &brief, set) : set_outage_text(a, t->picture, set));
}

static void report_set(struct transitions *t, struct arena *a, const char *set) {
  struct reported_set *s = reported_set(t, set);
  const struct daemon_state *primary = picture_primary(t->picture, set);
  if (s->primary && s->primary->answered_ms && !s->last_reply_ms) s->last_reply_ms = s->primary->answered_ms;
  const struct roster *members = picture_roster(a, t->picture, set);
  struct set_verdict v = health_judge(members, set);
  lost_links_report(t->out, t->picture, members, &v, set_text(set), &s->links);
  if (v.minority_primary && v.minority_primary->source == s->primary) s->lost_majority = true;
  if (v.primary && v.primary->source == s->primary && s->primary->term == s->term) s->lost_majority = false;
  report_outage(t, a, s, set, &v);
  if (!primary) return;
  bool terms_known = s->term && !failure_text(primary->probed);
  bool is_new = terms_known ? primary->term > s->term : primary != s->primary;
  if (is_new && !waits_for_cause(s, primary)) report_election(t, a, s, primary);
  if (!is_new && primary == s->primary && !failure_text(primary->probed)) adopt_primary(s, primary);
}

// --- the waits of clients ---

// A disconnected member can change from "unresponsive" to "unreachable" while the older connections to it stay open.
// Returns a sentence about such a member among `names`, or NULL.
static const char *vanished_text(struct arena *a, const struct picture *p, const bson_t *names) {
  bson_iter_t it;
  for (bool valid = bson_iter_init(&it, names); valid && bson_iter_next(&it);)
    for (size_t i = 0; i < p->n; i++)
      if (!strcmp(p->daemons[i]->name, bson_iter_utf8(&it, NULL)) && !strcmp(p->daemons[i]->state, "unreachable"))
        return arena_printf(a, "%s is now unreachable. A request to it ends when its connection breaks.",
                            p->daemons[i]->name);
  return NULL;
}

static void report_wait(struct transitions *t, struct arena *a, const char *set, enum client_wait kind) {
  bson_t **reported = &reported_set(t, set)->awaited[kind];
  const bson_t *members = client_wait_members(a, t->picture, set, kind);
  if (*reported ? bson_equal(*reported, members) : bson_empty(members)) return;
  // An outage replaces a wait, but does not end it.
  if (kind != CLIENT_WAIT_FROZEN && !set_is_writable(t->picture, set)) return;
  if (!*reported) *reported = arena_bson(t->picture->arena);
  const char *text = kind == CLIENT_WAIT_FROZEN && bson_empty(members) ? vanished_text(a, t->picture, *reported) : NULL;
  bson_reinit(*reported);
  (void)bson_concat(*reported, members);
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "set", BCON_UTF8(set), "kind", BCON_UTF8(client_wait_name(kind)), "names", BCON_ARRAY(*reported));
  output_event(t->out, "waiting", fields, "%s", text ? text : client_wait_text(a, set, kind, members));
}

// --- the cluster ---

static void report_cluster(struct transitions *t, struct arena *a) {
  const struct picture *p = t->picture;
  bson_t *fields = arena_bson(a);
  struct bson_array primaries = {.bson = arena_bson(a)};
  int64_t shards = 0, routers = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!d->removed && !failure_text(d->state)) reported_daemon(t, d)->state = d->state;
    routers += d->is_router;
    if (!picture_starts_set(p, i)) continue;
    shards += strcmp(d->set, "config") != 0;
    const struct daemon_state *primary = picture_primary(p, d->set);
    if (!primary) continue;
    adopt_primary(reported_set(t, d->set), primary);
    bson_array_add_str(&primaries, primary->name);
  }
  const char *names = primaries.n ? list_text(a, primaries.bson) : "none";
  BCON_APPEND(fields, "shards", BCON_INT64(p->observer ? shards : 0), "routers", BCON_INT64(routers), "primaries",
              BCON_ARRAY(primaries.bson));
  if (p->observer) {
    output_event(t->out, "cluster", fields, "%s and %s. Primaries: %s.", text_count(a, shards, "shard"),
                 text_count(a, routers, "router"), names);
  } else {
    const char *set = p->daemons[0]->set;
    BSON_APPEND_UTF8(fields, "set", set);
    output_event(t->out, "cluster", fields, "The replica set %s has %s. Primary: %s.", set,
                 text_count(a, set_judge(a, p, set).members, "member"), names);
  }
  t->cluster_reported = true;
}

static void report_observer(struct transitions *t, struct arena *a) {
  const struct daemon_state *observer = t->picture->observer;
  bool blind = picture_is_blind(t->picture), changed = blind != (t->blind == observer);
  t->blind = blind ? observer : NULL;
  if (!changed) return;
  bson_t *fields = arena_bson(a);
  BCON_APPEND(fields, "name", BCON_UTF8(observer->name), "reachesNobody", BCON_BOOL(blind));
  output_event(t->out, "observer", fields, blind ? BLIND_FORMAT : "%s reaches other daemons again.", observer->name);
}

bool transitions_report(struct transitions *t, struct arena *a) {
  const struct picture *p = t->picture;
  if (!picture_is_complete(p)) return false;
  if (p->observer) report_observer(t, a);
  if (picture_is_blind(p)) return true;
  if (!t->cluster_reported) report_cluster(t, a);
  bool is_complete = injected_report(t->injected, a);
  report_daemons(t, a);
  if (is_complete) injected_report_timers(t->injected, a);
  for (size_t i = 0; i < p->n; i++) {
    if (!picture_starts_set(p, i)) continue;
    report_set(t, a, p->daemons[i]->set);
    // A wait follows the line about the injected fault that causes it.
    for (enum client_wait kind = 0; is_complete && kind < CLIENT_WAITS; kind++)
      report_wait(t, a, p->daemons[i]->set, kind);
  }
  return is_complete;
}

struct transitions *transitions_new(const struct picture *p, const struct output *out) {
  struct transitions *t = arena_alloc(p->arena, sizeof *t);
  *t = (struct transitions){p, out, picture_new_map(p), picture_new_map(p), injected_new(p, out)};
  return t;
}
