#include "deploy/cli/watch/report/record.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/tools/control/duration.h"

enum { GAP_MS = 1500 };

struct run_record *run_record_new(struct arena *a, int64_t now_ms) {
  struct run_record *r = arena_alloc(a, sizeof *r);
  *r = (struct run_record){a, "unknown", .start_ms = now_ms, .lanes = {.bson = arena_bson(a)}, .observed_ms = now_ms};
  struct map **maps[] = {&r->by_key, &r->names, &r->lane_of, &r->seen_lanes};
  for (size_t i = 0; i < sizeof maps / sizeof *maps; i++) *maps[i] = map_in_arena(a);
  return r;
}

static const char *keep(struct run_record *r, const char *text) {
  return text && *text ? arena_strdup(r->arena, text) : "";
}

// --- commands ---

void run_record_command(struct run_record *r, const bson_t *event, int64_t clock_offset_ms) {
  bson_t note;
  if (!doc_doc(event, "command", &note)) return;
  int64_t at_ms = doc_i64(event, "time", 0) + clock_offset_ms, ms = doc_i64(&note, "ms", 0);
  struct kept_command *k = map_gets(r->by_key, doc_str(&note, "id", ""));
  if (k && doc_has(&note, "ok") && !doc_has(k->note, "ok")) k->note = doc_copy(r->arena, &note);
  if (k || ms < 0 || ms > at_ms || at_ms - ms < r->start_ms) return;
  r->commands = arena_grow(r->arena, r->commands, r->n_commands, &r->commands_capacity, sizeof *r->commands);
  k = r->commands[r->n_commands++] = arena_alloc(r->arena, sizeof *k);
  *k = (struct kept_command){doc_copy(r->arena, &note), at_ms - ms};
  (void)map_puts(r->by_key, doc_str(&note, "id", ""), k);
}

// A controller and an observer can have different names for a daemon, and different addresses for a router.
const char *run_record_name(const struct run_record *r, const bson_t *daemon) {
  const char *name = map_gets(r->names, doc_str(daemon, "id", ""));
  return name ? name : doc_str(daemon, "name", "");
}

const char *run_record_lane(const struct run_record *r, const char *name) {
  const char *lane = map_gets(r->lane_of, name);
  return lane ? lane : "";
}

// --- claims ---

bool claim_is_absence(enum claim_kind kind) {
  return kind == CLAIM_UNANSWERED || kind == CLAIM_RESTARTED ||
         (kind < CLAIM_KINDS && claim_rules[kind].ending == ENDS_WITH_STATE);
}

const char *subject_of(struct arena *a, enum claim_kind kind, const char *name, const char *peer) {
  bool swaps = (kind == CLAIM_CUT || kind == CLAIM_LOST_LINK || kind == CLAIM_LINK_DELAY) && strcmp(name, peer) > 0;
  const char *family = claim_is_absence(kind) && kind != CLAIM_ISOLATED ? "process" : claim_kind_name(kind);
  return arena_printf(a, "%s\n%s\n%s", family, swaps ? peer : name, swaps ? name : peer);
}

// The claims that share a sentence have several subjects.
static const char **subjects_of(struct arena *a, const struct claim *c) {
  const char *name = doc_str(c->values, "name", ""), *field = doc_has(c->values, "peers") ? "peers" : "names", *part;
  bson_t parts;
  const char **all =
      arena_zalloc(a, ((doc_doc(c->values, field, &parts) ? bson_count_keys(&parts) : 0) + 3) * sizeof *all);
  size_t n = 0;
  for (struct array_reader p = array_at(c->values, field); array_next_str(&p, &part);)
    all[n++] = strcmp(field, "peers") ? subject_of(a, c->kind, part, "") : subject_of(a, c->kind, name, part);
  if (c->kind == CLAIM_LINK_DELAY)
    all[n++] = subject_of(a, c->kind, doc_str(c->values, "what", ""), doc_str(c->values, "from", ""));
  if (!n) all[n++] = subject_of(a, c->kind, name, "");
  // A daemon has one state, so the end of any absence also ends those that it has hidden.
  if (claim_is_absence(c->kind) && c->kind != CLAIM_UNANSWERED && c->state != CLAIM_HOLDS)
    all[n] = subject_of(a, c->kind == CLAIM_ISOLATED ? CLAIM_PAUSED : CLAIM_ISOLATED, name, "");
  return all;
}

static const char *lane_of(const struct daemon_state *d) {
  return d->is_router ? d->name : d->set;
}

// The claim's own sentence has the term, which means nothing to a reader of the report.
static void describe_election(struct run_record *r, struct arena *a, struct kept_claim *k, const bson_t *values) {
  const char *reason = doc_str(values, "handoverReason", "");
  k->former = doc_has(values, "former") ? keep(r, doc_str(values, "former", "")) : nullptr;
  k->failover_ms = doc_i64(values, "afterMs", -1);
  // A primary that shuts down can be gone before a probe has read its reason.
  k->handover = !doc_has(values, "_handover")                ? HANDOVER_NONE
                : !strncmp(reason, "step_", strlen("step_")) ? HANDOVER_REQUESTED
                : !*reason || !strcmp(reason, "shutdown")    ? HANDOVER_SHUTDOWN
                                                             : HANDOVER_OTHER;
  const char *after = "";
  if (k->former && k->failover_ms >= 0)
    after = arena_printf(a, k->handover ? ", %s after %s handed over" : ", %s after it last heard from %s",
                         duration_text(a, k->failover_ms), k->former);
  k->text = arena_printf(r->arena, "%s became the primary of %s%s.", k->name, set_text(k->lane), after);
  k->detail = k->handover ? keep(r, doc_str(values, "_cause", "")) : "";
}

static struct kept_claim *add_claim(struct run_record *r) {
  r->claims = arena_grow(r->arena, r->claims, r->n_claims, &r->claims_capacity, sizeof *r->claims);
  return r->claims[r->n_claims++] = arena_alloc(r->arena, sizeof **r->claims);
}

void run_record_claim(struct run_record *r, const struct claim *c, int64_t clock_offset_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct claim_rules *rules = &claim_rules[c->kind];
  int64_t at_ms = c->when.latest_ms + clock_offset_ms;
  if (!rules->event || (rules->ending == ENDS_NEVER && at_ms < r->start_ms)) return;
  if (c->kind == CLAIM_TIMER || c->kind == CLAIM_CONFIGURED_DELAY) return;
  if (!strcmp(doc_str(c->values, "_why", ""), "blocked")) return; // This outage repeats a stall or a lock, with advice.
  struct kept_claim *k = c->is_update ? map_gets(r->by_key, c->key) : nullptr;
  if (!k) k = add_claim(r);
  const char *set = doc_str(c->values, "set", ROUTER_SET), *state = doc_str(c->values, "state", "");
  *k = (struct kept_claim){c->kind,
                           c->state,
                           claim_kind_name(c->kind),
                           keep(r, strcmp(set, ROUTER_SET) ? set
                                   : c->witness            ? lane_of(c->witness)
                                                           : ""),
                           keep(r, doc_str(c->values, "name", "")),
                           keep(r, claim_text(a, c)),
                           keep(r, doc_str(claim_json(a, c), "detail", "")),
                           subjects_of(r->arena, c),
                           {c->when.earliest_ms ? BSON_MAX(c->when.earliest_ms + clock_offset_ms, r->start_ms) : 0,
                            BSON_MAX(at_ms, r->start_ms)},
                           r->n_claims,
                           c->kind == CLAIM_HOLD && c->state == CLAIM_HOLDS &&
                               (!strcmp(state, "held") || !strcmp(state, "advancing"))};
  if (c->kind == CLAIM_ELECTED) describe_election(r, a, k, c->values);
  if (rules->ending == ENDS_NEVER) (void)map_puts(r->by_key, c->key, k);
}

void run_record_event(struct run_record *r, int64_t at_ms, const char *kind, const char *text) {
  static const char *no_subjects[1];
  if (at_ms < r->start_ms) return;
  struct kept_claim *k = add_claim(r);
  *k = (struct kept_claim){CLAIM_KINDS,   CLAIM_HOLDS, kind,        "",         "",
                           keep(r, text), "",          no_subjects, {0, at_ms}, r->n_claims};
}

// --- the observation ---

static void note_blindness(struct run_record *r, int64_t now_ms) {
  if (now_ms - r->observed_ms <= GAP_MS) return;
  // An overloaded router causes a gap at each poll.
  if (r->n_gaps && r->gaps[r->n_gaps - 1].end_ms >= r->observed_ms) {
    r->gaps[r->n_gaps - 1].end_ms = now_ms;
    return;
  }
  r->gaps = arena_grow(r->arena, r->gaps, r->n_gaps, &r->gaps_capacity, sizeof *r->gaps);
  r->gaps[r->n_gaps++] = (struct call_gap){r->observed_ms, now_ms,
                                           "This command could not observe the cluster, so it may have missed events."};
}

void run_record_silence(struct run_record *r, int64_t since_ms) {
  r->observed_ms = BSON_MIN(r->observed_ms, since_ms);
}

void run_record_evidence(struct run_record *r, const struct evidence *e, int64_t now_ms) {
  if (!evidence_is_complete(e) || evidence_is_blind(e)) return;
  note_blindness(r, now_ms);
  r->observed_ms = now_ms;
  if (!strcmp(r->mode, "unknown")) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    r->mode = keep(r, roster_mode(evidence_roster(a, e, nullptr)));
  }
  for (struct daemon_state **d = e->daemons; d < e->daemons + e->n; d++) {
    if ((*d)->removed || map_gets(r->lane_of, (*d)->name)) continue;
    char *name = arena_strdup(r->arena, (*d)->name), *lane = arena_strdup(r->arena, lane_of(*d));
    (void)map_puts(r->lane_of, name, lane);
    (void)map_puts(r->names, (*d)->id, name);
    if ((*d)->host) (void)map_puts(r->names, (*d)->host, name);
    if (!map_puts(r->seen_lanes, lane, r)) bson_array_add_str(&r->lanes, lane);
  }
}

static int compare_commands(const void *left, const void *right) {
  int64_t a = (*(struct kept_command *const *)left)->start_ms, b = (*(struct kept_command *const *)right)->start_ms;
  return (a > b) - (a < b);
}

static int compare_claims(const void *left, const void *right) {
  const struct kept_claim *a = *(struct kept_claim *const *)left, *b = *(struct kept_claim *const *)right;
  if (a->when.latest_ms != b->when.latest_ms) return a->when.latest_ms < b->when.latest_ms ? -1 : 1;
  return (a->position > b->position) - (a->position < b->position);
}

void run_record_finish(struct run_record *r, int64_t now_ms) {
  r->end_ms = now_ms;
  note_blindness(r, now_ms);
  if (r->n_commands) qsort(r->commands, r->n_commands, sizeof *r->commands, compare_commands);
  if (r->n_claims) qsort(r->claims, r->n_claims, sizeof *r->claims, compare_claims);
}
