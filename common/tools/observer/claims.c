// Derives the claims about the present (claims.h).
#include "common/tools/observer/claims.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/service/faults/holds.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/process_advice.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/observer/claims_regions.h"
#include "common/tools/observer/fault_fields.h"

enum {
  ELECTION_PATIENCE_MS = 8000, // an outage that an election may end gets no line for this long
  DISTANT_PENDING_MS = 5000,
  LAG_PATIENCE_MS = 2000, // a member that has just returned is far behind for a moment
  VAGUE_MS = 3000,        // if the beginning of a silence is less certain, its sentence gives the last sign of life
  NOTABLE_GROWTH = 5,     // a growing age of majority reads gets a line at 2, 10 and 50 seconds, and so on
};

struct derivation {
  struct arena *a;
  const struct evidence *e;
  struct claims claims;
  struct map *cut_regions; // the results of regions_are_cut() by the pair of regions, or NULL
};

#define ADD(x, kind, witness, ...) claims_add((x)->a, &(x)->claims, kind, witness, __VA_ARGS__)
#define PUT CLAIM_PUT

static bool is(const char *text, const char *wanted) {
  return !strcmp(text, wanted);
}

// The test visits every link between the two regions, and the cut of a region raises the question for most of its daemons.
static bool are_in_cut_regions(struct derivation *x, const struct daemon_state *a, const struct daemon_state *b) {
  const char *pair[] = {a->region, b->region};
  if (!x->cut_regions) x->cut_regions = map_in_arena(x->a);
  bool *are_cut = map_get(x->cut_regions, pair, sizeof pair);
  if (are_cut) return *are_cut;
  are_cut = arena_memdup(x->a, &(bool){regions_are_cut(x->e, a, b)}, sizeof *are_cut);
  (void)map_put(x->cut_regions, pair, sizeof pair, are_cut);
  return *are_cut;
}

static bson_t *array_of(const struct derivation *x, const char *name) {
  return doc_of_str(x->a, "0", name);
}

static const char *observer_name(const struct evidence *e) {
  return e->observer ? e->observer->name : e->own_name;
}

// Adds a claim about one daemon. `subject` distinguishes several claims of one kind.
static struct claim *add_about(struct derivation *x, enum claim_kind kind, const struct daemon_state *d,
                               const char *subject) {
  struct claim *c = ADD(x, kind, d, "%s%s%s", d->id, *subject ? " " : "", subject);
  PUT(c, "name", d->name);
  PUT(c, "set", d->set);
  return c;
}

static struct claim *add_listed(struct derivation *x, enum claim_kind kind, const struct daemon_state *d) {
  struct claim *c = ADD(x, kind, d, "%s", d->id);
  PUT(c, "names", array_of(x, d->name));
  return c;
}

// --- the state of a daemon ---

// Returns true if the member replies as the primary, and nothing shows that it has been replaced.
static bool leads(const struct evidence *e, const struct daemon_state *d) {
  for (size_t i = 0; i < e->n; i++)
    if (!e->daemons[i]->removed && e->daemons[i]->set == d->set && e->daemons[i]->term > d->term) return false;
  return d->state == DAEMON_PRIMARY && !d->unconfirmed && daemon_reports(d);
}

// Without a launcher, nothing ends a timed kill or pause early, so it has no remedy.
static bool awaits_timer(const struct derivation *x, const struct daemon_state *d) {
  return !d->row && is_probe_failure(d->state) && !bson_empty(evidence_timers(x->a, x->e, d));
}

static void add_state(struct derivation *x, const struct daemon_state *d) {
  static const struct {
    enum daemon_status state;
    enum claim_kind kind;
  } kinds[] = {{DAEMON_KILLED, CLAIM_KILLED},           {DAEMON_ENDED, CLAIM_EXITED},
               {DAEMON_PAUSED, CLAIM_PAUSED},           {DAEMON_CUT_OFF, CLAIM_ISOLATED},
               {DAEMON_UNREACHABLE, CLAIM_UNREACHABLE}, {DAEMON_UNRESPONSIVE, CLAIM_UNRESPONSIVE},
               {DAEMON_STOPPING, CLAIM_STOPPING},       {DAEMON_STARTING, CLAIM_STARTING},
               {DAEMON_RECOVERING, CLAIM_STARTING}};
  bool is_recorded = d->row && d->row->state == d->state;
  if (d->outdated || (!is_recorded && !evidence_is_complete(x->e))) return;
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    if (d->state != kinds[i].state) continue;
    struct claim *c = add_about(x, kinds[i].kind, d, "");
    PUT(c, "state", daemon_status_name(d->state));
    if (is_recorded) {
      c->when = d->row->since;
      PUT(c, "_resumed", d->row->resumed);
      c->variant = arena_printf(x->a, "%lld", (long long)d->row->since.latest_ms);
    }
    if (!is_probe_failure(d->state)) return;
    c->when = (struct span){d->answered_ms, d->failed_ms};
    PUT(c, "_observer", x->e->observer ? x->e->observer->name : NULL);
    if (awaits_timer(x, d)) PUT(c, "timed", true);
    if (!d->answered_ms || d->failed_ms - d->answered_ms < VAGUE_MS) return;
    PUT(c, "lastSeenAt", d->answered_ms + x->e->clock_offset_ms);
    PUT(c, "_unseenMs", d->failed_ms - d->answered_ms);
  }
}

static void add_presence(struct derivation *x, const struct daemon_state *d) {
  struct claim *c = add_about(x, CLAIM_JOINED, d, "");
  PUT(c, "state", daemon_status_name(d->state));
  PUT(c, "_router", d->is_router);
  if (leads(x->e, d)) PUT(add_about(x, CLAIM_PRIMARY, d, ""), "state", daemon_status_name(d->state));
  if (d->restarted_ms && !d->row) {
    c = add_about(x, CLAIM_RESTARTED, d, d->run);
    PUT(c, "state", daemon_status_name(d->state));
    c->when.latest_ms = d->restarted_ms;
  }
  if (!d->peers_see || is_failure(d->state) || d->state == DAEMON_STARTING) return;
  c = ADD(x, CLAIM_HIDDEN, d, "%s", d->id);
  c->peer = x->e->observer;
  c->variant = observer_name(x->e);
  if (c->peer) BCON_APPEND(c->values, "name", BCON_UTF8(c->peer->name), "set", ROUTER_SET);
  BCON_APPEND(c->values, "cut", BCON_BOOL(true), "peers", BCON_ARRAY(array_of(x, d->name)), "_observer",
              BCON_UTF8(c->variant));
}

// --- the faults of a daemon ---

static void add_slowdown(struct derivation *x, enum claim_kind kind, const struct daemon_state *d, const char *field) {
  int64_t ms = doc_i64(d->faults, field, 0), jitter_ms = kind == CLAIM_DELAY ? doc_i64(d->faults, "jitterMs", 0) : 0;
  if (!ms && !jitter_ms) return;
  struct claim *c = add_listed(x, kind, d);
  c->variant = arena_printf(x->a, "%lld %lld", (long long)ms, (long long)jitter_ms);
  PUT(c, field, ms);
  if (jitter_ms) PUT(c, "jitterMs", jitter_ms);
}

// Adds a claim that repeats a field of the daemon's faults, and returns NULL if the field is not set.
static struct claim *add_field(struct derivation *x, enum claim_kind kind, const struct daemon_state *d,
                               const char *field) {
  if (!doc_has(d->faults, field)) return NULL;
  struct claim *c = add_about(x, kind, d, "");
  if (kind != CLAIM_QUIESCE) fault_copy(d->faults, field, c->values);
  if (kind != CLAIM_PENDING) c->variant = doc_text(x->a, c->values);
  return c;
}

static void add_rollback(struct derivation *x, const struct daemon_state *d, const bson_t *rollback) {
  int64_t at_ms = reply_date(rollback, "time"); // The ids start again if a member loses its directory.
  struct claim *c = add_about(x, CLAIM_ROLLBACK, d, arena_printf(x->a, "%lld", (long long)at_ms));
  const char *files = NULL;
  bson_t file;
  bson_copy_to_excluding_noinit(rollback, c->values, "time", NULL);
  for (struct array_reader r = array_at(rollback, "files"); array_next_doc(&r, &file);)
    files = join_sentences(x->a, files, claim_phrase(x->a, "rollback", "file", &file));
  PUT(c, "_files", files);
  PUT(c, "_error", "error");
  // The member's wall clock can differ from the observer's, so it dates only a rollback that precedes the observation.
  c->when.latest_ms = d->rollback_ms ? d->rollback_ms : BSON_MIN(at_ms, d->received_ms);
  const struct records *all = map_gets(x->e->records, d->id);
  for (size_t i = 0; all && i < all->n; i++)
    if (is(all->items[i].kind, "rolled_back") && doc_i64(all->items[i].fields, "id", 0) == doc_i64(rollback, "id", -1))
      c->when.earliest_ms = c->when.latest_ms = BSON_MIN((int64_t)all->items[i].time_ms, d->received_ms);
}

static void add_reported(struct derivation *x, const struct daemon_state *d) {
  struct claim *c;
  bson_t one;
  add_slowdown(x, CLAIM_DELAY, d, "delayMs");
  add_slowdown(x, CLAIM_LAG, d, "lagMs");
  (void)add_field(x, CLAIM_STALL, d, "stalled");
  (void)add_field(x, CLAIM_LOCK, d, "fsyncLocked");
  (void)add_field(x, CLAIM_DISK, d, "lowDiskSpace");
  (void)add_field(x, CLAIM_QUIESCE, d, "quiescing");
  (void)add_field(x, CLAIM_CONFIGURED_DELAY, d, "secondaryDelaySecs");
  if ((c = add_field(x, CLAIM_FAIL_POINT, d, "failCommand")) && doc_doc(d->faults, "failCommand", &one))
    PUT(c, "_commands", fail_command_text(x->a, &one));
  if ((c = add_field(x, CLAIM_PENDING, d, "pendingWrites"))) {
    c->variant = d->probed == DAEMON_PRIMARY ? "primary" : "";
    PUT(c, "_primary", c->variant);
    // Each write is pending for a round trip to a distant majority, which is no news.
    if (*c->variant && doc_has(d->faults, "delayedLinks")) c->patience_ms = DISTANT_PENDING_MS;
  }
  for (struct array_reader r = array_at(d->faults, "clientCuts"); array_next_doc(&r, &one);) {
    c = add_about(x, CLAIM_CLIENT_CUT, d, client_cut_peer(x->a, &one));
    c->variant = doc_text(x->a, &one);
    BCON_APPEND(c->values, "cut", BCON_BOOL(true), "peers", BCON_ARRAY(array_of(x, client_cut_peer(x->a, &one))),
                "close", BCON_BOOL(doc_bool(&one, "close", false)));
  }
  for (struct array_reader r = array_at(d->faults, "rollbacks"); array_next_doc(&r, &one);) add_rollback(x, d, &one);
  if (doc_has(d->faults, "lacksShardList"))
    BCON_APPEND(add_listed(x, CLAIM_SHARD_LIST, d)->values, "set", CONFIG_SET, "kind", "shard list");
  int64_t excess = d->lag_seconds - doc_i64(d->faults, "secondaryDelaySecs", 0);
  if (excess <= 0 || d->probed != DAEMON_SECONDARY || doc_has(d->faults, "lagMs")) return;
  c = add_listed(x, CLAIM_BEHIND, d);
  c->continues = excess < BEHIND_SECONDS;
  c->patience_ms = LAG_PATIENCE_MS;
  PUT(c, "lagSeconds", d->lag_seconds);
  const struct daemon_state *primary = evidence_primary(x->e, d->set);
  if (!primary || !are_in_cut_regions(x, d, primary)) return;
  PUT(c, "_folded", true);
  c->variant = "folded"; // If the lag outlasts the cut, it needs its own line.
}

static void add_timers(struct derivation *x, const struct daemon_state *d) {
  struct array_reader r;
  r.valid = bson_iter_init(&r.it, evidence_timers(x->a, x->e, d));
  for (bson_t timer; array_next_doc(&r, &timer);) {
    const char *from = doc_str(&timer, "from", ""), *fault = doc_str(&timer, "fault", "");
    int64_t remaining_ms = doc_i64(&timer, "endsAtMs", 0) - x->e->latest_ms;
    bool is_repeated = false; // Both ends of a cut link have its timer.
    for (size_t i = 0; x->e->daemons[i] != d; i++)
      is_repeated |= is(x->e->daemons[i]->name, from) && (x->e->daemons[i]->row || daemon_reports(x->e->daemons[i]));
    if (is_repeated) continue;
    struct claim *c = add_about(x, CLAIM_TIMER, d, arena_printf(x->a, "%s %s", fault, from));
    c->variant = doc_text(x->a, &timer);
    (void)bson_concat(c->values, &timer);
    c->continues = remaining_ms <= 0;
    PUT(c, "remainingMs", remaining_ms);
  }
}

static size_t count_cuts(const struct daemon_state *d) {
  bson_t ids;
  return d->row ? bson_count_keys(d->row->cut_from) : doc_doc(d->faults, "cutFrom", &ids) ? bson_count_keys(&ids) : 0;
}

static struct claim *add_link(struct derivation *x, enum claim_kind kind, const struct daemon_state *d,
                              const struct daemon_state *peer) {
  bool in_order = strcmp(d->id, peer->id) < 0;
  struct claim *c = ADD(x, kind, d, "%s %s", (in_order ? d : peer)->id, (in_order ? peer : d)->id);
  c->peer = peer;
  BCON_APPEND(c->values, "name", BCON_UTF8(d->name), "set", BCON_UTF8(d->set), "cut", BCON_BOOL(true));
  if (kind != CLAIM_ROUTE) PUT(c, "peers", array_of(x, peer->name));
  return c;
}

// A cut belongs to the end with more cuts, which keeps the sentences few.
static void add_cuts(struct derivation *x, size_t index) {
  const struct daemon_state *d = x->e->daemons[index];
  size_t cuts = count_cuts(d);
  for (size_t i = 0; cuts && i < x->e->n; i++) {
    const struct daemon_state *peer = x->e->daemons[i];
    bool owns = cuts == count_cuts(peer) ? index < i : cuts > count_cuts(peer);
    if (owns && daemons_are_cut(d, peer)) (void)add_link(x, CLAIM_CUT, d, peer);
  }
}

static void add_link_delay(struct derivation *x, const struct daemon_state *d, const bson_t *rule) {
  const char *what = doc_str(rule, "what", ""), *from = doc_str(rule, "from", NULL);
  struct claim *c = ADD(x, CLAIM_LINK_DELAY, d, "%s %s", what, from ? from : "");
  const char *repair = arena_printf(x->a, "delay %s 0", user_shell_word(x->a, what));
  c->variant = arena_printf(x->a, "%lld %d", (long long)doc_i64(rule, "ms", 0), doc_has(rule, "endsAtMs"));
  PUT(c, "what", what);
  PUT(c, "from", from);
  PUT(c, "delayMs", doc_i64(rule, "ms", 0));
  PUT(c, "repair", from ? arena_printf(x->a, "%s --from %s", repair, user_shell_word(x->a, from)) : repair);
  if (doc_has(rule, "endsAtMs")) PUT(c, "remainingMs", BSON_MAX(doc_i64(rule, "endsAtMs", 0) - x->e->latest_ms, 0));
}

// Each daemon reports all rules. A probe can precede a change, so a rule is taken from the daemon whose report is the newest.
static void add_link_delays(struct derivation *x) {
  const struct daemon_state *witness = NULL;
  bson_t rule;
  for (size_t i = 0; i < x->e->n; i++) {
    const struct daemon_state *d = x->e->daemons[i];
    if (daemon_reports(d) && doc_has(d->faults, "linkDelays") && (!witness || d->faults_ms > witness->faults_ms))
      witness = d;
  }
  if (!witness) return;
  for (struct array_reader r = array_at(witness->faults, "linkDelays"); array_next_doc(&r, &rule);)
    add_link_delay(x, witness, &rule);
}

// --- the waits that daemons report ---

static bool is_frozen(const struct daemon_state *d) {
  return !d->outdated && (d->state == DAEMON_PAUSED || d->state == DAEMON_UNRESPONSIVE);
}

static bool lacks_majority(const struct derivation *x, const char *set) {
  struct set_health h = evidence_health(x->a, x->e, set);
  return h.members && (!h.primary || !h.has_write_majority) && evidence_is_settled(x->e, set, NULL);
}

static struct claim *add_wait(struct derivation *x, enum claim_kind kind, const struct daemon_state *d,
                              const bson_t *row, const char *awaited) {
  const char *operation = doc_str(row, "operation", "migration"), *ns = doc_str(row, "ns", NULL);
  struct claim *c = ADD(x, kind, d, "%s %s %s", awaited, operation, ns ? ns : "");
  BCON_APPEND(c->values, "operation", BCON_UTF8(operation), "blocked", BCON_BOOL(true), "_work", "subject");
  PUT(c, "ns", ns);
  return c;
}

// Returns true if the primary of `set` cannot reach the primary of `other`, or of any other set if `other` is NULL.
static bool misses_set(const struct derivation *x, const char *set, const char *other) {
  struct set_health h = evidence_health(x->a, x->e, set);
  for (size_t i = 0; i < h.unreached.n; i++)
    if (!other || is(h.unreached.items[i]->set, other)) return evidence_is_settled(x->e, set, NULL);
  return false;
}

// Returns true if a set cannot complete majority writes at once, or if its primary cannot reach another one.
static bool has_obstacle(const struct derivation *x, const char *set) {
  struct set_health h = evidence_health(x->a, x->e, set);
  return (h.condition != SET_WRITABLE || h.majority_awaits.n || h.unreached.n) && evidence_is_settled(x->e, set, NULL);
}

// The report does not name the migration's other shard, so an obstacle in any set can explain why the section lasts.
static void add_blocked_writes(struct derivation *x, const struct daemon_state *d, const bson_t *section) {
  struct claim *c = add_wait(x, CLAIM_BLOCKED_WRITES, d, section, d->set);
  BCON_APPEND(c->values, "set", BCON_UTF8(d->set), "_awaited", CONFIG_SET);
  if (lacks_majority(x, CONFIG_SET))
    PUT(c, "_need", "majority");
  else if (misses_set(x, d->set, CONFIG_SET))
    PUT(c, "_need", "link");
  else if (evidence_health(x->a, x->e, CONFIG_SET).condition != SET_WRITABLE)
    PUT(c, "_need", "writes");
  c->continues = true;
  for (size_t i = 0; c->continues && i < x->e->n; i++)
    c->continues = !evidence_starts_set(x->e, i) || !has_obstacle(x, x->e->daemons[i]->set);
}

// Daemons also report ordinary waits, so a claim begins only if the awaited member, set or link has failed.
static void add_waits(struct derivation *x, const struct daemon_state *d) {
  bson_t row;
  for (struct array_reader r = array_at(d->faults, "frozenWaits"); array_next_doc(&r, &row);) {
    const struct daemon_state *member = map_gets(x->e->by_id, doc_str(&row, "host", ""));
    if (!member) continue;
    struct claim *c = add_wait(x, CLAIM_BLOCKED, d, &row, member->id);
    BCON_APPEND(c->values, "name", BCON_UTF8(member->name), "set", BCON_UTF8(member->set));
    c->continues = !is_frozen(member);
  }
  for (struct array_reader r = array_at(d->faults, "shardWaits"); array_next_doc(&r, &row);) {
    const char *shard = doc_str(&row, "shard", "");
    struct claim *c = add_wait(x, CLAIM_BLOCKED, d, &row, shard);
    bool is_cut = !d->is_router && misses_set(x, d->set, shard);
    PUT(c, "set", shard);
    if (is_cut) PUT(c, "_from", d->name);
    c->continues = !is_cut && !lacks_majority(x, shard);
  }
  for (struct array_reader r = array_at(d->faults, "criticalSections"); array_next_doc(&r, &row);)
    add_blocked_writes(x, d, &row);
}

static void add_hold(struct derivation *x) {
  const bson_t *hold = evidence_hold(x->a, x->e);
  const char *state = doc_str(hold, "state", NULL);
  struct error ignored;
  if (!state) return;
  struct claim *c = ADD(x, CLAIM_HOLD, map_gets(x->e->by_id, doc_str(hold, "host", "")), "of the cluster");
  const struct hold_step *step =
      hold_step_find(x->a, doc_str(hold, "operation", ""), doc_str(hold, "step", ""), &ignored);
  c->variant = doc_text(x->a, hold);
  (void)bson_concat(c->values, hold);
  PUT(c, "description", step ? step->description : NULL);
  BCON_APPEND(c->values, "_text", BCON_UTF8(cluster_hold_text(x->a, hold)), "_held", BCON_BOOL(is(state, "held")),
              "_finished", BCON_BOOL(is(state, "finished")));
}

// --- outages ---

static const char *outage_form(const struct set_health *h) {
  if (h->mismatch) return "mismatch";
  if (h->condition == SET_STALLED || h->condition == SET_LOCKED) return "blocked";
  if (h->condition == SET_DISK_FULL) return h->primary->member.low_disk ? "full primary" : "full majority";
  return h->primary ? "no write majority" : h->minority_primary ? "minority" : "no primary";
}

static const char *vacancy_cause(const struct set_health *h) {
  if (h->condition == SET_NO_MAJORITY) return h->emptied.n ? "emptied" : h->members > 1 ? "no majority" : NULL;
  if (h->condition != SET_ELECTING) return health_condition_name(h->condition);
  return h->starting.n ? "starting" : h->members > 1 ? "electing" : NULL;
}

static const char *obstacles_text(struct arena *a, const struct daemon_list *members, const char *key) {
  const char *text = NULL;
  for (size_t i = 0; i < members->n; i++) {
    bson_t *values = ARENA_BCON(a, "name", BCON_UTF8(members->items[i]->name), "reason",
                                BCON_UTF8(members->items[i]->member.ineligible));
    text = join_sentences(a, text, claim_phrase(a, "obstacle", key, values));
  }
  return text;
}

static void put_remedy(const struct derivation *x, struct claim *c, const struct set_health *h) {
  struct bson_array commands = {.bson = arena_bson(x->a)};
  if (h->condition == SET_DISK_FULL) PUT(c, "_repair", "disk");
  if (h->condition == SET_PARTITIONED && !h->missing.n && !h->ineligible.n && !h->abstaining.n)
    PUT(c, "_repair", "network");
  if (h->mismatch || h->emptied.n || (h->can_elect && h->condition != SET_NO_WRITE_MAJORITY)) return;
  struct daemon_list absent = {0};
  for (struct roster_daemon **m = h->missing.items; m < h->missing.items + h->missing.n; m++) {
    if (awaits_timer(x, (*m)->source)) continue;
    const char *command = process_repair_command(x->a, (*m)->name, (*m)->state);
    daemon_list_add(x->a, &absent, *m);
    if (command) bson_array_add_str(&commands, command);
  }
  claim_put_names(c, "_absent", &absent);
  if (commands.n) PUT(c, "commands", commands.bson);
}

static bool has_outage(const struct set_health *h) {
  return h->condition != SET_WRITABLE || h->mismatch;
}

static struct claim *add_outage(struct derivation *x, const char *set, const struct set_health *h) {
  if (!has_outage(h)) return NULL;
  struct claim *c = ADD(x, CLAIM_OUTAGE, NULL, "%s", set);
  const char *form = outage_form(h), *condition = health_condition_name(h->condition);
  size_t silent = 0, timed = 0;
  for (size_t i = 0; i < h->missing.n; i++) silent += is_probe_failure(h->missing.items[i]->state);
  for (size_t i = 0; i < h->missing.n; i++) timed += awaits_timer(x, h->missing.items[i]->source);
  c->variant = arena_printf(x->a, "%s %s", condition, form);
  BCON_APPEND(c->values, "set", BCON_UTF8(set), "condition", BCON_UTF8(condition), "_why", BCON_UTF8(form), "_voters",
              BCON_INT32(h->voters), "_nonvoters", BCON_BOOL(h->voters < h->members));
  PUT(c, "_mismatch", h->mismatch);
  PUT(c, "_missing", &h->missing);
  PUT(c, "_emptied", &h->emptied);
  PUT(c, "_starting", &h->starting);
  PUT(c, "_partitioned", (bool)(h->condition == SET_PARTITIONED));
  if (is(form, "blocked")) PUT(c, "_blocked", health_blocked_text(x->a, h->condition, set_text(set)));
  if (is(form, "no primary")) {
    PUT(c, "_cause", vacancy_cause(h));
    PUT(c, "_observer", silent ? observer_name(x->e) : NULL);
    if (silent) PUT(c, "_viewer", arena_printf(x->a, "%s%s", x->e->observer ? "the router " : "", observer_name(x->e)));
    PUT(c, "_partition", (bool)(silent - timed > 1 && 2 * (int)(silent - timed) > h->voters));
    PUT(c, "_config", (bool)(is(set, CONFIG_SET) && !h->can_elect));
  }
  if (!h->can_elect)
    PUT(c, "_obstacles",
        join_sentences(x->a, obstacles_text(x->a, &h->ineligible, "ineligible"),
                       obstacles_text(x->a, &h->abstaining, "abstains")));
  put_remedy(x, c, h);
  bool may_pass =
      h->primary ? !is(form, "blocked") && (int)h->low_disk.n < h->members : h->minority_primary || h->can_elect;
  if (may_pass) c->patience_ms = ELECTION_PATIENCE_MS;
  if (h->condition == SET_NO_MAJORITY && !may_pass) // Its sentence counts and names these members.
    c->variant = arena_printf(x->a, "%s %s", c->variant, names_text(x->a, &h->missing));
  if (h->members == 1 && h->condition == SET_NO_MAJORITY) c->patience_ms = INT32_MAX; // Its member's line says it all.
  return c;
}

struct claim *claims_derive_outage(struct arena *a, const struct evidence *e, const char *set) {
  struct set_health h = evidence_health(a, e, set);
  return add_outage(&(struct derivation){a, e}, set, &h);
}

struct claim *claims_derive_no_member(struct arena *a, const char *set, const char *reason, int64_t now_ms) {
  struct claim *c = claims_add(a, &(struct claims){0}, CLAIM_OUTAGE, NULL, "%s", set);
  size_t length = reason ? strlen(reason) : 0;
  c->when.latest_ms = now_ms;
  BCON_APPEND(c->values, "set", BCON_UTF8(set), "condition", BCON_UTF8(health_condition_name(SET_NO_MAJORITY)), "_why",
              BCON_UTF8(length ? "mismatch" : "no member"));
  if (length) PUT(c, "_mismatch", arena_strndup(a, reason, length - (reason[length - 1] == '.')));
  return c;
}

// --- other claims about a set ---

static void add_route(struct derivation *x, const struct daemon_state *from, const struct daemon_state *to) {
  struct claim *c = add_link(x, CLAIM_ROUTE, from, to);
  const char *effect = is(to->set, CONFIG_SET) ? "to config" : is(from->set, CONFIG_SET) ? "from config" : "shards";
  BCON_APPEND(c->values, "peer", BCON_UTF8(to->name), "peerSet", BCON_UTF8(to->set), "_router",
              BCON_BOOL(from->is_router), "_effect", BCON_UTF8(from->is_router ? "router" : effect));
  if (are_in_cut_regions(x, from, to)) PUT(c, "_folded", true);
}

static void add_links(struct derivation *x, const char *set, const struct set_health *h) {
  for (const struct lost_links *g = h->lost_links; g; g = g->next) {
    for (size_t i = 0; i < g->peers.n; i++) {
      struct claim *c = add_link(x, CLAIM_LOST_LINK, g->member->source, g->peers.items[i]->source);
      PUT(c, "reported", true);
      if (g->one_way) PUT(c, "oneWay", true);
      PUT(c, "_detached", &h->detached);
    }
  }
  // A cut in both directions belongs to the shard, whose sentence names the graver effect, or else to the first shard.
  for (size_t i = 0; i < h->unreached.n; i++) {
    const struct roster_daemon *peer = h->unreached.items[i];
    if (!daemon_list_has(&h->unreached_by, peer) || peer->is_config ||
        (!h->primary->is_config && strverscmp(set, peer->set) < 0))
      add_route(x, h->primary->source, peer->source);
  }
  for (size_t i = 0; i < x->e->n; i++)
    if (x->e->daemons[i]->is_router && router_misses(x->e, x->e->daemons[i], set))
      add_route(x, x->e->daemons[i], evidence_primary(x->e, set));
}

static struct claim *add_waiting(struct derivation *x, enum claim_kind kind, const char *set, const char *name,
                                 const struct daemon_list *members) {
  struct claim *c = ADD(x, kind, NULL, "%s", set);
  BCON_APPEND(c->values, "set", BCON_UTF8(set), "kind", BCON_UTF8(name));
  PUT(c, "names", members);
  c->variant = names_text(x->a, members);
  return c;
}

static void add_old_reads(struct derivation *x, const char *set, const struct point_health *point) {
  struct claim *c = ADD(x, CLAIM_OLD_READS, NULL, "%s", set);
  struct bson_array causes = {.bson = arena_bson(x->a)};
  int64_t notable = 2;
  while (notable * NOTABLE_GROWTH <= point->age_seconds) notable *= NOTABLE_GROWTH;
  c->variant = arena_printf(x->a, "%lld %d", (long long)notable, point->outlasts_history);
  PUT(c, "set", set);
  point_health_append(x->a, point, c->values);
  for (enum backlog_cause cause = 0; cause < BACKLOG_CAUSES; cause++) {
    bson_t *values = arena_bson(x->a);
    daemon_list_append(x->a, &point->awaits[cause], "names", values);
    if (point->awaits[cause].n)
      bson_array_add_str(&causes, claim_phrase(x->a, "backlog", backlog_cause_name(cause), values));
  }
  PUT(c, "_causes", causes.bson);
}

// With realisticFailures or without a router, nothing but the client's own time limit ends the wait for a frozen member.
static void add_client_waits(struct derivation *x, const struct roster *r, const char *set,
                             const struct set_health *h) {
  struct daemon_list members = roster_set(r, set), frozen = {0};
  bool is_plain = !is(x->e->daemons[0]->set, CONFIG_SET);
  for (size_t i = 0; (x->e->realistic || is_plain) && i < members.n; i++)
    if (!members.items[i]->member.arbiter && is_frozen(members.items[i]->source))
      daemon_list_add(x->a, &frozen, members.items[i]);
  if (frozen.n) (void)add_waiting(x, CLAIM_FROZEN, set, "frozen", &frozen);
  if (h->point.age_seconds) add_old_reads(x, set, &h->point);
  if (is(set, CONFIG_SET) || (!x->e->realistic && !h->point.is_on) || h->condition != SET_WRITABLE) return;
  if (!h->majority_awaits.n) return;
  struct claim *c = add_waiting(x, CLAIM_MAJORITY_WAIT, set, "majority", &h->majority_awaits);
  PUT(c, "_missing", &h->missing);
}

// Returns true if the set has no outage, even if it is not settled.
static bool add_set(struct derivation *x, const char *set) {
  const struct roster *r = evidence_roster(x->a, x->e, set);
  const struct set_health h = health_judge(r, set);
  const struct daemon_state *primary = evidence_primary(x->e, set);
  int64_t since_ms;
  bool is_settled = evidence_is_settled(x->e, set, &since_ms);
  if (primary && daemon_reports(primary) && doc_has(primary->faults, "indexBuildWaits")) {
    struct claim *c = add_waiting(x, CLAIM_INDEX_WAIT, set, "index", &h.index_awaits);
    c->witness = primary;
    c->run = primary->run;
    c->role = primary->probed;
    c->continues = !is_settled || !h.index_awaits.n;
  }
  if (!is_settled) return !has_outage(&h);
  struct claim *outage = add_outage(x, set, &h);
  if (outage) outage->when.latest_ms = since_ms;
  add_links(x, set, &h);
  add_client_waits(x, r, set, &h);
  return !outage;
}

// --- all claims ---

static void add_problems(struct derivation *x) {
  bson_t p;
  for (struct array_reader r = array_at(x->e->problems, "problems"); array_next_doc(&r, &p);) {
    struct claim *c = ADD(x, CLAIM_PROBLEM, NULL, "%s %s %s %s", doc_str(&p, "kind", ""), doc_str(&p, "set", ""),
                          doc_str(&p, "name", ""), doc_str(&p, "ns", ""));
    bson_copy_to_excluding_noinit(&p, c->values, "text", NULL);
    const char *text = doc_str(&p, "text", ""), *remedy = text + strnlen(text, strlen(doc_str(&p, "summary", "")) + 1);
    BCON_APPEND(c->values, "_remedy", BCON_UTF8(remedy), "lasts", BCON_BOOL(true));
  }
}

static void add_unanswered(struct derivation *x) {
  const struct daemon_state *d = map_gets(x->e->by_id, doc_str(x->e->unanswered, "router", ""));
  if (!d) return;
  struct claim *c = add_about(x, CLAIM_UNANSWERED, d, "");
  const char *state = doc_str(x->e->unanswered, "state", "");
  c->continues = is_failure(d->state) || d->state == DAEMON_STOPPING;
  c->when.latest_ms = doc_i64(x->e->unanswered, "sent", 0);
  BCON_APPEND(c->values, "state", BCON_UTF8(state), "_timeout", BCON_BOOL(is(state, "unresponsive")));
}

// The claim of an outage lasts until its set is settled, so the summary cannot begin before that.
static void add_summary(struct derivation *x) {
  struct claim *c = ADD(x, CLAIM_SUMMARY, NULL, "of all sets");
  c->continues = !evidence_is_settled(x->e, NULL, NULL);
  PUT(c, "_sharded", (bool)x->e->observer);
}

static void add_all(struct derivation *x) {
  const struct evidence *e = x->e;
  bool is_complete = evidence_is_complete(e);
  size_t sets = 0, writable_sets = 0;
  add_unanswered(x);
  if (e->observer && is_complete && evidence_is_blind(e)) {
    BCON_APPEND(ADD(x, CLAIM_BLIND, e->observer, "%s", e->observer->id)->values, "name", BCON_UTF8(e->observer->name),
                "reachesNobody", BCON_BOOL(true));
    return;
  }
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i];
    if (!d->removed) add_state(x, d);
    if (d->removed || !is_complete) continue;
    add_presence(x, d);
    add_cuts(x, i);
    add_timers(x, d);
    if (daemon_reports(d)) add_reported(x, d);
    if (daemon_reports(d)) add_waits(x, d);
    if (!evidence_starts_set(e, i)) continue;
    sets++;
    writable_sets += add_set(x, d->set);
  }
  if (!is_complete) return;
  if (sets && writable_sets == sets) add_summary(x);
  add_link_delays(x);
  add_hold(x);
  add_problems(x);
}

struct claims claims_derive(struct arena *a, const struct evidence *e) {
  struct derivation x = {a, e};
  struct claims sorted = {0};
  struct map *keys = map_new(); // Several daemons can report the same wait.
  add_all(&x);
  for (enum claim_kind kind = 0; kind < CLAIM_KINDS; kind++) {
    for (size_t i = 0; i < x.claims.n; i++) {
      struct claim *c = x.claims.items[i];
      if (c->kind != kind || map_puts(keys, c->key, c)) continue;
      if (claim_rules[kind].ending == ENDS_WITH_REPLY) c->when.latest_ms = c->witness->faults_ms;
      if (!c->when.latest_ms) c->when.latest_ms = e->latest_ms;
      if (c->witness && claim_rules[kind].unknown) PUT(c, "_witness", c->witness->name);
      claims_append(a, &sorted, c);
    }
  }
  map_free(keys, NULL);
  return sorted;
}
