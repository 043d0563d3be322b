// Prints the writer's rate, and the cause of a wait.
#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/watch_database.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/writer/internal.h"

enum {
  PERIOD_MS = 1000,       // over which a rate is measured
  STEADY_LINE_MS = 10000, // between two lines that report no change
  LONG_WAIT_MS = 1000,    // a busy machine causes shorter waits all the time
  DIAGNOSIS_MS = 8000,    // by then, a fault of the router would be known
};

struct waits {
  struct bson_array causes;    // the names for the field waitingFor
  struct bson_array shards;    // those whose insert waits for another reason than the router
  struct bson_array unstarted; // the sets that keep the writer from starting on a shard
  struct bson_array members;   // clauses about the members that inserts wait for
  const char *reason;          // a clause about the router, or NULL
  bool needs_config;
  int64_t longest_ms;
};

static bool delays_replies(const struct daemon_state *d) {
  return doc_i64(d->faults, "delayMs", 0) + doc_i64(d->faults, "jitterMs", 0) >= LONG_WAIT_MS;
}

// Returns a clause if the daemon's failCommand selects the writer's commands, and otherwise NULL.
static const char *fail_command_obstacle(struct arena *a, const struct watch_writer *w, const struct daemon_state *d) {
  const char *name;
  bson_t f;
  if (!doc_doc(d->faults, "failCommand", &f) || !is_watch_application(doc_str(&f, "appName", WATCH_APPLICATION)) ||
      strcmp(doc_str(&f, "namespace", w->ns), w->ns) != 0)
    return NULL;
  bool selects = doc_bool(&f, "all", false);
  for (struct array_reader r = array_at(&f, "commands"); array_next_str(&r, &name);)
    selects |= !strcmp(name, w->created ? "insert" : "create");
  return selects ? arena_printf(a, "failCommand is active on %s", d->name) : NULL;
}

// Returns a clause if a fault of this member keeps its writes waiting, and otherwise NULL. `d` may be NULL.
static const char *member_obstacle(struct arena *a, const struct watch_writer *w, const struct daemon_state *d) {
  if (!d) return NULL;
  const char *cut = w->feed->plain ? writer_cut_text(a, d) : NULL;
  if (cut) return cut;
  if (doc_has(d->faults, "stalled")) return arena_printf(a, "%s is stalled", d->name);
  if (doc_has(d->faults, "fsyncLocked")) return arena_printf(a, "%s is locked by fsyncLock", d->name);
  if (doc_has(d->faults, "lowDiskSpace")) return arena_printf(a, "%s has too little disk space", d->name);
  return delays_replies(d) ? arena_printf(a, "%s delays its replies", d->name) : fail_command_obstacle(a, w, d);
}

// Returns a clause if a write that has waited for so long has reached a frozen primary or needs a lagging member.
static const char *replication_obstacle(struct arena *a, const struct evidence *p, const char *set, int64_t waited_ms) {
  const struct daemon_state *primary = evidence_primary(p, set), *recipient = NULL;
  bool may_hang = (p->realistic || !p->observer) && (!primary || primary->elected_ms >= clock_wall_ms() - waited_ms);
  for (size_t i = 0; may_hang && i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    bool is_frozen = d->state == DAEMON_PAUSED || d->state == DAEMON_UNRESPONSIVE;
    if (is_frozen && !strcmp(d->set, set) && d->replied_as_primary && (!recipient || d->term > recipient->term))
      recipient = d;
  }
  if (recipient)
    return arena_printf(a, "%s %s", recipient->name,
                        recipient->state == DAEMON_PAUSED ? "is paused" : "does not respond");
  struct set_health h = evidence_health(a, p, set);
  if (!h.majority_awaits.n || !strcmp(set, CONFIG_SET) || (!p->realistic && !h.point.is_on)) return NULL;
  return arena_printf(a, "%s %s", names_text(a, &h.majority_awaits), h.majority_awaits.n > 1 ? "lag" : "lags");
}

// Returns a clause if the router keeps all inserts waiting, and otherwise NULL.
static const char *router_obstacle(struct arena *a, const struct feed *f) {
  const struct evidence *p = f->evidence;
  if (f->plain) return NULL;
  if (!f->connected) return "no router is available";
  if (router_handicap(p, p->observer) == SIZE_MAX) return observer_fault_text(a, p);
  if (!delays_replies(p->observer)) return NULL;
  return arena_printf(a, "%s delays its replies", p->observer->name);
}

static void examine_set(struct arena *a, const struct watch_writer *w, const char *set, struct waits *x) {
  const struct evidence *p = w->feed->evidence;
  const struct insert *insert = inserts_running_on(w, set);
  int64_t waited_ms = insert ? clock_mono_ms() - BSON_MAX(insert->began_ms, w->progress.router_changed_ms) : 0;
  bool unstarted = !w->created || (w->n_ranges && strcmp(set, CONFIG_SET) != 0 && !map_gets(w->owners, set));
  if (!unstarted && waited_ms < LONG_WAIT_MS) return;
  const struct daemon_state *primary = evidence_primary(p, set);
  bool is_writable = set_is_writable(p, set);
  if (is_writable && router_misses(p, p->observer, set)) {
    x->reason = observer_fault_text(a, p);
    return;
  }
  const char *member = replication_obstacle(a, p, set, waited_ms);
  if (!member) member = member_obstacle(a, w, w->feed->plain && insert ? insert->recipient : primary);
  if (member) bson_array_add_str(&x->members, member);
  if (unstarted && is_writable && !member) return;
  bool is_cause = member || !is_writable || doc_has(primary->faults, "delayMs");
  if (!is_cause && !w->feed->plain && !set_is_usable(p, CONFIG_SET)) {
    // A new router or a new primary needs the routing table.
    if (router_misses(p, p->observer, CONFIG_SET)) x->reason = observer_fault_text(a, p);
    x->needs_config = !x->reason;
    if (x->needs_config && w->progress.period_count) bson_array_add_str(&x->shards, set);
    return;
  }
  is_cause |= waited_ms >= DIAGNOSIS_MS && !x->reason;
  if (is_cause) bson_array_add_str(&x->causes, set);
  if (is_cause || w->progress.period_count) bson_array_add_str(unstarted ? &x->unstarted : &x->shards, set_text(set));
}

static struct waits find_waits(struct arena *a, struct watch_writer *w) {
  const struct evidence *p = w->feed->evidence;
  struct waits x = {{arena_bson(a)}, {arena_bson(a)}, {arena_bson(a)}, {arena_bson(a)}};
  int64_t now = clock_mono_ms();
  for (const struct insert *i = w->inserts; i; i = i->next)
    if (i->op) x.longest_ms = BSON_MAX(x.longest_ms, now - i->began_ms);
  if (w->feed->connected && !evidence_is_complete(p)) return x;
  const char *obstacle = router_obstacle(a, w->feed);
  if (obstacle) w->progress.router_changed_ms = now;
  if (x.longest_ms >= LONG_WAIT_MS || !w->created)
    x.reason = obstacle || !p->observer ? obstacle : fail_command_obstacle(a, w, p->observer);
  for (size_t i = 0; !obstacle && i < p->n; i++)
    if (evidence_starts_set(p, i)) examine_set(a, w, p->daemons[i]->set, &x);
  if (x.needs_config) bson_array_add_str(&x.causes, CONFIG_SET);
  if (x.reason) bson_array_add_str(&x.causes, p->observer->name);
  return x;
}

// Returns the line after its rate. `duration` is that of the longest wait.
static const char *wait_text(struct arena *a, const struct watch_writer *w, const struct waits *x, bool waits,
                             const char *duration) {
  uint32_t shards = x->shards.n;
  const char *text = arena_printf(a, waits ? "a write has been waiting for %s" : "longest wait %s", duration);
  if (!w->created) text = "the collection is not created yet";
  if (shards)
    text = arena_printf(
        a, shards > 1 ? "writes to %s have been waiting for up to %s" : "a write to %s has been waiting for %s",
        list_text(a, x->shards.bson), duration);
  if (x->reason) text = arena_printf(a, "%s, %s %s", text, shards || !waits ? "and" : "because", x->reason);
  if (x->needs_config) text = arena_printf(a, "%s, and the config servers are unavailable", text);
  if (x->unstarted.n) text = arena_printf(a, "%s; waiting for %s", text, list_text(a, x->unstarted.bson));
  if (x->members.n) text = arena_printf(a, "%s; %s", text, list_text(a, x->members.bson));
  return text;
}

void watch_writer_report(struct watch_writer *w, struct arena *a) {
  struct progress *g = &w->progress;
  int64_t now = clock_mono_ms(), period_ms = now - g->period_began_ms;
  if (!w->op || w->stopping || period_ms < PERIOD_MS) return;
  struct waits x = find_waits(a, w);
  if (!w->created && bson_empty(x.causes.bson) && period_ms < DIAGNOSIS_MS) return;
  bool waits = x.longest_ms >= LONG_WAIT_MS || !g->period_count, was_slow = !waits && g->longest_ms >= LONG_WAIT_MS;
  const char *line = arena_printf(a, "%d %d %s %s", was_slow, !g->period_count, wait_text(a, w, &x, waits, ""),
                                  list_text(a, x.causes.bson));
  uint64_t state = fnv1a_64(FNV1A_64_BASIS, line, strlen(line));
  if (state != g->printed_state || was_slow || now - g->printed_ms >= STEADY_LINE_MS) {
    int64_t rate = (g->period_count * 1000 + period_ms / 2) / period_ms;
    bson_t *fields =
        ARENA_BCON(a, "perSecond", BCON_INT64(rate), "longestWaitMs", BCON_INT64(BSON_MAX(g->longest_ms, x.longest_ms)),
                   "acknowledged", BCON_INT64(w->result.acknowledged));
    if (x.causes.n) BSON_APPEND_ARRAY(fields, "waitingFor", x.causes.bson);
    output_event(w->out, "writes", fields, "%lld/s, %s", (long long)rate,
                 wait_text(a, w, &x, waits, duration_text(a, waits ? x.longest_ms : g->longest_ms)));
    g->printed_state = state;
    g->printed_ms = now;
    g->longest_ms = 0;
  }
  g->period_began_ms = now;
  g->period_count = 0;
}
