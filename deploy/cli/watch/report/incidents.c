// Groups a record into incidents. This happens at the end, because a daemon may report a fault only after its return.
// A fault begins an incident, and the later claims about its replica set join it. A request counts for only one incident.
#include "deploy/cli/watch/report/report.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/tools/control/list_text.h"

enum {
  SAME_FAULT_MS = 1000, // two rounds of probes, within which one command's faults are all seen
  AFTERMATH_MS = 1000,  // routers and drivers need a moment to notice a repair
  MAX_EVENTS = 60,
  MAX_EXAMPLES = 5,
};

enum role {
  CONSEQUENCE, // can follow from a fault anywhere in the cluster
  IGNORED,
  FAULT,
  SILENCE,  // stands for a fault if no record names one
  REACTION, // of the same replica set, and worth a place in the incident's row
  DETAIL,   // of the same replica set
};

static enum role role_of_kind(enum claim_kind kind) {
  if (kind == CLAIM_UNREACHABLE || kind == CLAIM_UNRESPONSIVE) return SILENCE;
  if (kind == CLAIM_STARTING || kind == CLAIM_RESTARTED || kind == CLAIM_PRIMARY || kind == CLAIM_HOLD) return DETAIL;
  if (kind == CLAIM_ELECTED || kind == CLAIM_OUTAGE || kind == CLAIM_ROLLBACK || kind == CLAIM_MAJORITY_WAIT)
    return REACTION;
  if (kind == CLAIM_TIMER || kind == CLAIM_CONFIGURED_DELAY) return IGNORED;
  // claims.def lists the states of daemons and the injected faults together.
  return kind >= CLAIM_KILLED && kind <= CLAIM_DISK ? FAULT : CONSEQUENCE;
}

struct tally {
  const char *app;
  int64_t waited, failed, unfinished, in_doubt, longest_ms;
  struct map *seen; // the names in `errors`
  struct bson_array errors;
  struct tally *next;
};

struct incident {
  const struct kept_claim *first; // NULL for the time outside the incidents
  int64_t start_ms, end_ms;
  bool lasts, is_unknown; // it held at the end of the run, or its end could not be observed
  struct tally *tallies;
  const struct kept_request *examples[MAX_EXAMPLES]; // of different stories
};

struct incidents {
  struct run_record *record;
  struct incident *all, outside;
  size_t n;
};

// --- claims ---

static enum role role_of(const struct kept_claim *k) {
  return k->request ? FAULT : role_of_kind(k->kind);
}

// Returns true if the claim only describes a later phase of the condition that it replaces.
static bool continues(const struct kept_claim *k) {
  const struct kept_claim *p = k->previous;
  if (!p || !p->incident) return false;
  return k->state != CLAIM_HOLDS || role_of(k) != FAULT || role_of(p) == SILENCE || p->kind == CLAIM_STOPPING;
}

static bool belongs(const struct kept_claim *k, const struct incident *x, bool in_any_lane) {
  bool overlaps = x->lasts || k->when.earliest_ms <= x->end_ms + AFTERMATH_MS;
  bool is_simultaneous = k->when.latest_ms - x->first->when.latest_ms <= SAME_FAULT_MS;
  if (strcmp(k->lane, x->first->lane) != 0) return in_any_lane && overlaps && role_of(k) == CONSEQUENCE;
  if (k->leaver) return is_simultaneous || (overlaps && !strcmp(k->leaver, x->first->name));
  if (role_of(k) == SILENCE)
    return is_simultaneous || (k->when.earliest_ms < x->end_ms && !strcmp(k->name, x->first->name));
  return role_of(k) == FAULT ? is_simultaneous : overlaps;
}

static bool has_span(const struct kept_claim *k) {
  while (continues(k)) k = k->previous;
  return k == k->incident->first || (role_of(k) != CONSEQUENCE && role_of(k) != DETAIL);
}

static int compare_times(const void *left, const void *right) {
  const struct kept_claim *a = *(struct kept_claim *const *)left, *b = *(struct kept_claim *const *)right;
  if (a->when.latest_ms != b->when.latest_ms) return a->when.latest_ms < b->when.latest_ms ? -1 : 1;
  return (a->position > b->position) - (a->position < b->position);
}

// Adds the claim and all that continue it, so that the incident's end is known before the next claim looks for one.
static void assign(const struct run_record *r, size_t index, struct incident *x) {
  for (struct kept_claim **k = r->claims + index; k < r->claims + r->n_claims; k++) {
    if (k > r->claims + index && ((*k)->incident || !continues(*k))) continue;
    (*k)->incident = x;
    if (!has_span(*k)) continue;
    x->end_ms = BSON_MAX(x->end_ms, (*k)->when.latest_ms);
    x->is_unknown |= (*k)->open && (*k)->state == CLAIM_UNKNOWN;
    if (!(*k)->open || (*k)->state != CLAIM_HOLDS) continue;
    x->lasts |= (*k)->held_ms >= r->observed_ms;
    x->end_ms = BSON_MAX(x->end_ms, BSON_MIN((*k)->held_ms, r->observed_ms));
  }
}

static void group_claims(struct incidents *list) {
  const struct run_record *r = list->record;
  if (r->n_claims) qsort(r->claims, r->n_claims, sizeof *r->claims, compare_times);
  list->all = arena_zalloc(r->arena, r->n_claims * sizeof *list->all);
  for (size_t i = 0; i < r->n_claims; i++) {
    const struct kept_claim *k = r->claims[i];
    struct incident *x = NULL;
    if (k->incident || !*k->text || role_of(k) == IGNORED) continue;
    for (int in_any_lane = 0; in_any_lane < 2; in_any_lane++)
      for (size_t j = list->n; !x && j-- > 0;)
        if (belongs(k, &list->all[j], in_any_lane)) x = &list->all[j];
    int64_t start_ms = k->kind == CLAIM_ELECTED ? k->when.earliest_ms : k->when.latest_ms;
    if (!x) *(x = &list->all[list->n++]) = (struct incident){k, start_ms, start_ms};
    assign(r, i, x);
  }
}

// --- requests ---

static bool overlaps(const struct incident *x, int64_t start_ms, int64_t end_ms) {
  int64_t earliest_ms = BSON_MAX(x->first->when.earliest_ms, x->start_ms - SAME_FAULT_MS);
  return end_ms >= BSON_MIN(earliest_ms, x->start_ms) && (x->lasts || start_ms <= x->end_ms + AFTERMATH_MS);
}

// Prefers the lane that the request has waited for, then an incident that had not ended, and then the nearest start.
static struct incident *incident_of(struct incidents *list, const struct kept_request *k) {
  struct incident *best = &list->outside;
  int64_t lowest = INT64_MAX;
  for (struct incident *x = list->all; x < list->all + list->n; x++) {
    if (!overlaps(x, k->start_ms, k->start_ms + k->ms)) continue;
    int64_t rank = !strcmp(x->first->lane, k->story->set) ? 0 : !strcmp(x->first->lane, k->story->server) ? 2 : 4;
    int64_t distance = ((rank + (k->start_ms > x->end_ms)) << 40) + llabs(x->start_ms - k->start_ms);
    if (distance < lowest) best = x;
    lowest = BSON_MIN(lowest, distance);
  }
  return best;
}

// Failed requests are the better examples, and then long ones.
static int64_t gravity(const struct kept_request *k) {
  return k ? ((int64_t)(*k->story->error != 0) << 40) + k->ms : -1;
}

static void add_example(struct incident *x, const struct kept_request *k) {
  const struct kept_request **slot = x->examples;
  for (const struct kept_request **e = x->examples; e < x->examples + MAX_EXAMPLES; e++) {
    bool is_similar = *e && (*e)->story == k->story;
    if (is_similar || gravity(*e) < gravity(*slot)) slot = e;
    if (is_similar) break;
  }
  if (k->text && gravity(k) > gravity(*slot)) *slot = k;
}

static void add_request(struct arena *a, struct incident *x, const struct kept_request *k) {
  struct tally **place = &x->tallies;
  while (*place && strcmp((*place)->app, k->story->app) != 0) place = &(*place)->next;
  if (!*place)
    *place = arena_memdup(a, &(struct tally){k->story->app, .seen = map_in_arena(a), .errors = {arena_bson(a)}},
                          sizeof **place);
  struct tally *t = *place;
  *(*k->story->error ? &t->failed : k->unfinished ? &t->unfinished : &t->waited) += k->count;
  if (*k->story->error && !map_puts(t->seen, k->story->error, t)) bson_array_add_str(&t->errors, k->story->error);
  t->in_doubt += k->in_doubt ? k->count : 0;
  t->longest_ms = BSON_MAX(t->longest_ms, k->ms);
  add_example(x, k);
}

// --- the result ---

static int compare_examples(const void *left, const void *right) {
  int64_t a = gravity(*(struct kept_request *const *)left), b = gravity(*(struct kept_request *const *)right);
  return (a < b) - (a > b);
}

static void append_requests(struct arena *a, struct incident *x, bson_t *to) {
  struct bson_array apps = {.bson = arena_bson(a)}, examples = {.bson = arena_bson(a)};
  for (const struct tally *t = x->tallies; t; t = t->next)
    BCON_APPEND(apps.bson, BCON_UTF8(bson_array_next_key(&apps)), "{", "app", BCON_UTF8(t->app), "waited",
                BCON_INT64(t->waited), "failed", BCON_INT64(t->failed), "unfinished", BCON_INT64(t->unfinished),
                "inDoubt", BCON_INT64(t->in_doubt), "longestMs", BCON_INT64(t->longest_ms), "errors",
                BCON_ARRAY(t->errors.bson), "}");
  qsort(x->examples, MAX_EXAMPLES, sizeof *x->examples, compare_examples);
  for (const struct kept_request **e = x->examples; e < x->examples + MAX_EXAMPLES && *e; e++)
    BCON_APPEND(examples.bson, BCON_UTF8(bson_array_next_key(&examples)), "{", "at", BCON_INT64((*e)->start_ms), "text",
                BCON_UTF8((*e)->text), "}");
  BCON_APPEND(to, "applications", BCON_ARRAY(apps.bson), "examples", BCON_ARRAY(examples.bson));
}

static void add_once(struct arena *a, const char **text, const char *sentence) {
  if (*sentence && (!*text || !strstr(*text, sentence))) *text = join_sentences(a, *text, sentence);
}

static void append_claims(const struct run_record *r, const struct incident *x, bson_t *to) {
  static const char *const states[] = {"holds", "ended", "unknown"};
  struct arena *a = r->arena;
  struct bson_array events = {.bson = arena_bson(a)};
  const char *fault = NULL, *silence = NULL, *reaction = NULL;
  const struct kept_claim *named = x->first;
  int64_t failover_ms = -1, omitted = 0;
  for (size_t i = 0; i < r->n_claims; i++) {
    const struct kept_claim *k = r->claims[i];
    if (k->incident != x || !*k->text) continue;
    bool begins = k->state == CLAIM_HOLDS || k->kind == CLAIM_JOINED;
    failover_ms = BSON_MAX(failover_ms, k->failover_ms);
    if (events.n == MAX_EVENTS && ++omitted) continue;
    if (begins && role_of(k) == FAULT && !fault) named = k;
    if (begins && role_of(k) == FAULT) add_once(a, &fault, k->request ? k->request : k->text);
    if (begins && role_of(k) == SILENCE) add_once(a, &silence, k->text);
    if (begins ? role_of_kind(k->kind) == REACTION
               : k->state == CLAIM_ENDED && has_span(k) && role_of_kind(k->kind) != REACTION)
      add_once(a, &reaction, k->text);
    BCON_APPEND(events.bson, BCON_UTF8(bson_array_next_key(&events)), "{", "at", BCON_INT64(k->when.latest_ms), "kind",
                BCON_UTF8(claim_kind_name(k->kind)), "state", BCON_UTF8(states[k->state]), "text",
                BCON_UTF8(*k->detail ? join_sentences(a, k->text, k->detail) : k->text), "}");
  }
  const char *unnamed = x->first->kind == CLAIM_ELECTED ? "No fault was observed." : x->first->text;
  BCON_APPEND(to, "kind", BCON_UTF8(named->request ? "handover" : claim_kind_name(named->kind)), "fault",
              BCON_UTF8(fault     ? fault
                        : silence ? silence
                                  : unnamed),
              "reaction", BCON_UTF8(reaction ? reaction : ""), "events", BCON_ARRAY(events.bson));
  if (omitted) BSON_APPEND_INT64(to, "omittedEvents", omitted);
  if (failover_ms >= 0) BSON_APPEND_INT64(to, "failoverMs", failover_ms);
}

// Returns true if the fault can keep requests from reaching the daemons that record them.
static bool hides_requests(const struct run_record *r, const struct incident *x) {
  return map_gets(r->sources, x->first->lane) || !r->has_routers;
}

static void append_incident(const struct run_record *r, struct incident *x, bson_t *to) {
  const char *gaps = NULL;
  BCON_APPEND(to, "start", BCON_INT64(x->start_ms), "ms", BCON_INT64(x->end_ms - x->start_ms), "ended",
              BCON_BOOL(!x->lasts && !x->is_unknown), "lane", BCON_UTF8(x->first->lane));
  append_claims(r, x, to);
  append_requests(r->arena, x, to);
  for (const struct gap *g = r->gaps; g && g < r->gaps + r->n_gaps; g++)
    if (g->end_ms >= x->start_ms && (x->lasts || g->start_ms <= x->end_ms)) add_once(r->arena, &gaps, g->text);
  if (hides_requests(r, x))
    add_once(r->arena, &gaps,
             "Clients may have waited or failed before they reached a daemon, which leaves no record.");
  if (gaps) BSON_APPEND_UTF8(to, "gaps", gaps);
}

bson_t *incidents_build(struct run_record *r) {
  struct incidents list = {r};
  bson_t *report = arena_bson(r->arena), *outside = arena_bson(r->arena), one;
  group_claims(&list);
  for (size_t i = 0; i < r->n_requests; i++)
    add_request(r->arena, incident_of(&list, &r->requests[i]), &r->requests[i]);
  append_requests(r->arena, &list.outside, outside);
  BCON_APPEND(report, "start", BCON_INT64(r->start_ms), "ms", BCON_INT64(r->end_ms - r->start_ms), "mode",
              BCON_UTF8(r->mode), "lanes", BCON_ARRAY(r->lanes.bson), "outside", BCON_DOCUMENT(outside));
  struct bson_array incidents = BSON_ARRAY_BEGIN(report, "incidents");
  for (struct incident *x = list.all; x < list.all + list.n; x++) {
    bson_array_begin_doc(&incidents, &one);
    append_incident(r, x, &one);
    bson_array_end_doc(&incidents, &one);
  }
  bson_array_end(report, &incidents);
  struct bson_array gaps = BSON_ARRAY_BEGIN(report, "gaps");
  for (const struct gap *g = r->gaps; g && g < r->gaps + r->n_gaps; g++)
    BCON_APPEND(gaps.bson, BCON_UTF8(bson_array_next_key(&gaps)), "{", "start", BCON_INT64(g->start_ms), "ms",
                BCON_INT64(g->end_ms - g->start_ms), "text", BCON_UTF8(g->text), "}");
  bson_array_end(report, &gaps);
  return report;
}
