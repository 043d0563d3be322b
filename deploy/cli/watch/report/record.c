#include "deploy/cli/watch/report/report.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/net/loop/trace.h"
#include "deploy/cli/watch/requests.h"

enum { GAP_MS = 1500, EXAMPLE_MS = 1000, MAX_APPS = 50, MAX_TEXT_BYTES = 8 << 20 };

// A router, or a member of a plain replica set.
struct source {
  const char *name;
  int64_t seen_ms, since_ms, evicted; // from its last reply
  bool is_silent;
  bson_t *running; // the waiting requests of that reply
};

static void free_requests(void *record) {
  free(((struct run_record *)record)->requests);
}

struct run_record *run_record_new(struct arena *a, int64_t now_ms) {
  struct run_record *r = arena_alloc(a, sizeof *r);
  *r = (struct run_record){a, "unknown", .start_ms = now_ms, .lanes = {.bson = arena_bson(a)}, .observed_ms = now_ms};
  struct map **maps[] = {&r->subjects, &r->seen,   &r->sources, &r->stories,
                         &r->apps,     &r->bursts, &r->longest, &r->doubts};
  for (size_t i = 0; i < sizeof maps / sizeof *maps; i++) *maps[i] = map_in_arena(a);
  arena_on_free(a, free_requests, r);
  return r;
}

static const char *keep(struct run_record *r, const char *text) {
  return arena_strdup(r->arena, text ? text : "");
}

// Extends the gap that has the same text if the two meet, because an overloaded router causes one at each poll.
static void add_gap(struct run_record *r, int64_t start_ms, int64_t end_ms, const char *text) {
  for (size_t i = r->n_gaps; i-- > 0;) {
    if (r->gaps[i].end_ms < start_ms || strcmp(r->gaps[i].text, text) != 0) continue;
    r->gaps[i].end_ms = end_ms;
    return;
  }
  r->gaps = arena_grow(r->arena, r->gaps, r->n_gaps, &r->gaps_capacity, sizeof *r->gaps);
  r->gaps[r->n_gaps++] = (struct gap){start_ms, end_ms, text};
}

// --- claims ---

static const char *lane_of(const struct daemon_state *d) {
  return d->is_router ? d->name : d->set;
}

static void link_claim(struct run_record *r, struct kept_claim *k, const char *subject) {
  struct kept_claim *previous = map_puts(r->subjects, subject, k);
  k->open += k->state != CLAIM_ENDED;
  if (!previous || previous->state == CLAIM_ENDED) return;
  previous->open--;
  k->previous = previous;
}

void run_record_claim(struct run_record *r, const struct claim *c, int64_t clock_offset_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct claim_rules *rules = &claim_rules[c->kind];
  const char *text = claim_text(a, c), *reason = doc_str(c->values, "handoverReason", ""), *part;
  int64_t at_ms = c->when.latest_ms + clock_offset_ms;
  if (!rules->event || (rules->ending == ENDS_NEVER && at_ms < r->start_ms)) return;
  if (!strcmp(doc_str(c->values, "_why", ""), "blocked")) return; // This outage repeats a stall or a lock, with advice.
  at_ms = BSON_MAX(at_ms, r->start_ms);
  int64_t earliest_ms = c->when.earliest_ms ? BSON_MAX(c->when.earliest_ms + clock_offset_ms, r->start_ms) : at_ms;
  struct kept_claim *k = c->is_update ? map_gets(r->subjects, c->key) : NULL;
  if (!k) {
    r->claims = arena_grow(r->arena, r->claims, r->n_claims, &r->claims_capacity, sizeof *r->claims);
    k = r->claims[r->n_claims++] = arena_alloc(r->arena, sizeof *k);
  }
  const char *set = doc_str(c->values, "set", ROUTER_SET);
  // A primary that shuts down can be gone before a probe has read its reason.
  bool has_left = doc_has(c->values, "_handover") && (!*reason || !strcmp(reason, "shutdown"));
  *k = (struct kept_claim){c->kind,
                           c->state,
                           keep(r, strcmp(set, ROUTER_SET) ? set
                                   : c->witness            ? lane_of(c->witness)
                                                           : ""),
                           keep(r, doc_str(c->values, "name", "")),
                           keep(r, text),
                           keep(r, doc_str(claim_json(a, c), "detail", "")),
                           strncmp(reason, "step_", strlen("step_")) ? NULL : keep(r, doc_str(c->values, "_cause", "")),
                           has_left ? keep(r, doc_str(c->values, "former", "")) : NULL,
                           {earliest_ms, at_ms},
                           r->n_claims,
                           doc_i64(c->values, "afterMs", -1),
                           rules->merges ? INT64_MAX : at_ms};
  if (rules->ending == ENDS_NEVER || c->kind == CLAIM_JOINED)
    (void)map_puts(r->subjects, c->key, k);
  else if (!rules->merges)
    link_claim(r, k, c->key);
  // The claims that have shared a sentence can end separately.
  for (struct array_reader p = array_at(c->values, rules->merges ? rules->merges : "_"); array_next_str(&p, &part);)
    link_claim(r, k, arena_printf(a, "%s %s %s", rules->name, k->name, part));
}

// Without a launcher, only the daemon itself knows what was done to it, and it tells that when it has returned.
static void add_halt(struct arena *a, struct run_record *r, const struct daemon_state *d, const bson_t *halt) {
  const char *fault = doc_str(halt, "fault", "");
  enum claim_kind kind = !strcmp(fault, "kill") ? CLAIM_KILLED : !strcmp(fault, "stop") ? CLAIM_STOPPING : CLAIM_PAUSED;
  int64_t at_ms = doc_i64(halt, "atMs", 0), end_ms = at_ms + doc_i64(halt, "forMs", 0);
  struct claim *c = claims_add(a, &(struct claims){0}, kind, d, "%s halt %lld", d->id, (long long)at_ms);
  if (!doc_bool(halt, "ended", false) || end_ms < r->start_ms || map_gets(r->subjects, c->key)) return;
  BCON_APPEND(c->values, "name", BCON_UTF8(d->name), "set", BCON_UTF8(d->set));
  c->when.latest_ms = at_ms;
  run_record_claim(r, c, 0);
  c->state = CLAIM_ENDED;
  c->when.latest_ms = end_ms;
  run_record_claim(r, c, 0);
  r->claims[r->n_claims - 1]->text = ""; // The probes show when it served again.
}

static void note_blindness(struct run_record *r, int64_t now_ms) {
  if (now_ms - r->observed_ms > GAP_MS)
    add_gap(r, r->observed_ms, now_ms, "This command could not observe the cluster, so it may have missed events.");
}

void run_record_silence(struct run_record *r, int64_t since_ms) {
  r->observed_ms = BSON_MIN(r->observed_ms, since_ms);
}

void run_record_evidence(struct run_record *r, const struct evidence *e, const struct claims *holding, int64_t now_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  bson_t halt;
  if (!evidence_is_complete(e) || evidence_is_blind(e)) return;
  note_blindness(r, now_ms);
  r->observed_ms = now_ms;
  // The log reports no end if a claim was replaced by one that passed before it was due.
  for (size_t i = 0; i < holding->n; i++) {
    struct kept_claim *k = map_gets(r->subjects, holding->items[i]->key);
    if (k) k->held_ms = now_ms;
  }
  if (!strcmp(r->mode, "unknown")) r->mode = keep(r, roster_mode(evidence_roster(a, e, NULL)));
  r->has_routers = e->observer;
  for (struct daemon_state **d = e->daemons; d < e->daemons + e->n; d++) {
    if (!(*d)->removed && !map_puts(r->seen, lane_of(*d), r)) bson_array_add_str(&r->lanes, lane_of(*d));
    if (doc_doc((*d)->faults, "halt", &halt)) add_halt(a, r, *d, &halt);
  }
}

// --- requests ---

// Returns the replica set of the first failed call or wait for a primary, or else that of the longest wait. Sets
// *met_failure if there is such a step.
static const char *set_of(const bson_t *request, bool *met_failure) {
  const char *longest = NULL;
  double longest_ms = -1;
  bson_t step;
  for (struct array_reader s = array_at(request, "steps"); array_next_doc(&s, &step);) {
    *met_failure =
        error_is_retriable((int32_t)doc_i64(&step, "error", 0)) || !strcmp(doc_str(&step, "for", ""), "primary");
    if (*met_failure) return doc_str(&step, "needs", doc_str(&step, "set", NULL));
    if (!doc_has(&step, "set") || doc_double(&step, "ms", 0) <= longest_ms) continue;
    longest = doc_str(&step, "set", NULL);
    longest_ms = doc_double(&step, "ms", 0);
  }
  return doc_doc(request, "cause", &step) ? doc_str(&step, "set", NULL) : longest;
}

static struct kept_story *story_of(struct run_record *r, const bson_t *request, const char *set) {
  struct kept_story *s = map_gets(r->stories, doc_str(request, "story", ""));
  const char *app = doc_str(request, "app", "");
  if (s) return s;
  if (!map_gets(r->apps, app) && map_count(r->apps) >= MAX_APPS) app = "(further applications)";
  (void)map_puts(r->apps, app, r);
  (void)map_puts(r->stories, doc_str(request, "story", ""), s = arena_alloc(r->arena, sizeof *s));
  const char *server = keep(r, doc_str(request, "server", ""));
  const char *error = doc_str(request, "error", doc_has(request, "clientLeft") ? "connection closed" : "");
  *s = (struct kept_story){keep(r, app), keep(r, error), server, set ? keep(r, set) : server};
  return s;
}

// A driver's retry that has succeeded shows that the write was applied.
static void follow_doubt(struct arena *a, struct run_record *r, const bson_t *request, bool is_kept_in_doubt) {
  if (!doc_has(request, "retryable") && strcmp(doc_str(request, "command", ""), "commitTransaction") != 0) return;
  const char *key =
      arena_printf(a, "%s %lld", doc_str(request, "lsid", ""), (long long)doc_i64(request, "txnNumber", 0));
  if (!is_kept_in_doubt && strcmp(doc_str(request, "applied", ""), "yes") != 0) return;
  size_t *earlier = map_removes(r->doubts, key);
  if (earlier) r->requests[*earlier].in_doubt = false;
  if (is_kept_in_doubt)
    (void)map_puts(r->doubts, key, arena_memdup(r->arena, &(size_t){r->n_requests - 1}, sizeof(size_t)));
}

// The records of a burst repeat the longest duration so far, which belongs to the first of them that has it.
static int64_t duration_of(struct arena *a, struct run_record *r, const bson_t *request) {
  int64_t ms = doc_i64(request, "ms", 0), longest_ms = doc_i64(request, "longestMs", 0);
  const char *key = arena_printf(a, "%.8s %lld %g", doc_str(request, "id", ""), (long long)doc_i64(request, "burst", 0),
                                 doc_double(request, "longestMs", 0));
  if (request_only_awaits(request)) return 0;
  return longest_ms && !map_puts(r->longest, key, r) ? BSON_MAX(ms, longest_ms) : ms;
}

static void add_request(struct run_record *r, const bson_t *request) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *applied = doc_str(request, "applied", "");
  bool met_failure = false, in_doubt = !strcmp(applied, "unknown") || !strcmp(applied, "partly");
  const char *set = set_of(request, &met_failure);
  int64_t count = request_count_new(a, r->bursts, request), ms = duration_of(a, r, request);
  int64_t end_ms = doc_i64(request, "start", 0) + doc_i64(request, "ms", 0);
  bool is_troubled =
      met_failure || doc_has(request, "error") || doc_has(request, "clientLeft") || ms >= TRACE_SLOW_US / 1000;
  if (!is_troubled || count < 1 || end_ms < r->start_ms || request_is_cleanup(request)) {
    follow_doubt(a, r, request, false);
    return;
  }
  struct kept_story *s = story_of(r, request, set);
  r->requests = array_grow(r->requests, &r->requests_capacity, r->n_requests + 1, sizeof *r->requests);
  struct kept_request *k = &r->requests[r->n_requests++];
  *k = (struct kept_request){s, NULL, end_ms - ms, ms, count, doc_has(request, "running"), in_doubt};
  follow_doubt(a, r, request, in_doubt && count == 1);
  if ((end_ms < s->example_at_ms + EXAMPLE_MS && ms <= s->example_ms) || r->text_bytes > MAX_TEXT_BYTES) return;
  k->text = arena_printf(r->arena, "%s: %s", request_subject_text(a, request), doc_str(request, "text", ""));
  r->text_bytes += strlen(k->text);
  s->example_at_ms = end_ms;
  s->example_ms = ms;
}

static void keep_running(struct run_record *r, const struct source *s) {
  struct array_reader rows = {.valid = true};
  (void)bson_iter_init(&rows.it, s->running);
  for (bson_t request; array_next_doc(&rows, &request);) add_request(r, &request);
}

static void add_source(struct run_record *r, const bson_t *row, int64_t now_ms) {
  const char *name = doc_str(row, "name", "");
  struct source *s = map_gets(r->sources, name);
  int64_t since_ms = doc_i64(row, "since", 0), evicted = doc_i64(row, "evicted", 0);
  if (!s) {
    (void)map_puts(r->sources, name, s = arena_alloc(r->arena, sizeof *s));
    *s = (struct source){keep(r, name), r->start_ms, .evicted = evicted, .running = arena_bson(r->arena)};
  }
  s->is_silent = !doc_bool(row, "reached", false);
  if (s->is_silent) return;
  if (s->since_ms && since_ms > s->seen_ms) {
    keep_running(r, s);
    s->evicted = 0;
    add_gap(r, s->seen_ms, since_ms,
            arena_printf(r->arena, "%s ended, and the records of its last requests are lost.", name));
  }
  if (doc_has(row, "unlisted") || (doc_has(row, "gap") && evicted > s->evicted))
    add_gap(r, s->seen_ms, now_ms, arena_printf(r->arena, "%s had more troubled requests than it could list.", name));
  *s = (struct source){s->name, now_ms, since_ms, evicted, .running = s->running};
  bson_reinit(s->running);
}

static void add_requests(struct run_record *r, const bson_t *list, const char *field) {
  bson_t one;
  for (struct array_reader rows = array_at(list, field); array_next_doc(&rows, &one);) {
    const struct source *s = map_gets(r->sources, doc_str(&one, "server", ""));
    if (doc_has(&one, "running"))
      BSON_APPEND_DOCUMENT(s->running, "", &one);
    else
      add_request(r, &one);
  }
}

void run_record_requests(struct run_record *r, const bson_t *list) {
  bson_t one;
  for (struct array_reader rows = array_at(list, "sources"); array_next_doc(&rows, &one);)
    add_source(r, &one, doc_i64(list, "now", 0));
  add_requests(r, list, "requests");
  add_requests(r, list, "ownRequests"); // The report also counts the inserts of --write.
}

static bool finish_source(void *record, const void *key, size_t len, void *source) {
  struct run_record *r = record;
  struct source *s = source;
  keep_running(r, s);
  if (s->is_silent || s->seen_ms < r->end_ms - GAP_MS)
    add_gap(r, s->seen_ms, r->end_ms, arena_printf(r->arena, "The records of %s could not be read.", s->name));
  return true;
}

void run_record_finish(struct run_record *r, int64_t now_ms) {
  r->end_ms = now_ms;
  note_blindness(r, now_ms);
  map_each(r->sources, finish_source, r);
}
