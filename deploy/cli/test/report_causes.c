// Selects the possible causes of a failed command, and orders them by their likelihood.
//
// A cause is listed only if it can have changed what the application ran or saw. The strongest evidence comes first:
// 1. Errors that certainly reached the application: rejections, a crash, faults that were not retried, and lost or
//    duplicated writes.
// 2. Mistakes that often fail a test: a stale read, a write outside its transaction, and parallel statements.
// 3. Rejections and stale reads that the baseline accepts, and a varied order of results.
// 4. Aborted transactions that no finding explains, faults whose outcome is unknown, and streams that got no event.
// 5. Counts after a migration, and listings of indexes.
// A retried write, a resumed stream, a migration and a failover are not causes by themselves.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/reading.h"

#define COUNT_REMEDY "If it must be exact, use countDocuments."

enum { PLACES_LENGTH = 150 };

struct requests { // suspects, or the events of faults
  const bson_t **all;
  size_t n, cap;
};

static void add_request(struct arena *a, struct requests *list, const bson_t *doc) {
  ARENA_PUSH(a, list->all, list->n, list->cap, doc);
}

static void add_cause(struct report *r, size_t *cap, struct cause cause) {
  r->causes = arena_grow(r->arena, r->causes, r->n_causes, cap, sizeof *r->causes);
  r->causes[r->n_causes++] = cause;
}

// --- places ---

// Returns the request if all have the same place. Otherwise it returns the places in a short form, such as
// "shop.js:9, 4; cart.js:7", because a user can recognize the lines that the failed test has used.
static const char *places_text(const struct report *r, const struct requests *list) {
  struct arena *a = r->arena;
  struct map *seen = map_in_arena(a);
  const char *text = "", *last_file = "";
  size_t omitted = 0;
  for (size_t i = 0; i < list->n; i++) {
    const bson_t *doc = list->all[i], *site = part_at(a, doc, "sites.0");
    const char *file = doc_str(site, "file", ""), *label = request_label(a, doc);
    const char *place = *file
                            ? position_text(a, site)
                            : arena_printf(a, "%s %s", namespace_text(r, doc), operation_text(a, statement_of(a, doc)));
    if (map_puts(seen, place, seen)) continue;
    if (strlen(text) > PLACES_LENGTH)
      omitted++;
    else if (*file && !strcmp(file, last_file))
      text = arena_printf(a, "%s, %lld", text, (long long)doc_i64(site, "line", 0));
    else
      text = arena_printf(a, "%s%s%s%s", text, *text ? "; " : "", place,
                          label && !*file ? arena_printf(a, " (%s)", label) : "");
    last_file = file;
  }
  if (map_count(seen) == 1) return request_text(r, list->all[0]);
  return omitted ? arena_printf(a, "%s and %zu more", text, omitted) : text;
}

// --- the requests that a cause names ---

// A transaction is explained if a finding's statement ran inside it. The finding then has the transaction's start among
// its callers. Without source lines, only the collection can tell. Returns the set of these positions and collections.
static struct map *explained_places(const struct report *r, const struct requests *findings) {
  struct arena *a = r->arena;
  struct map *places = map_in_arena(a);
  for (size_t i = 0; i < findings->n; i++) {
    const bson_t *finding = findings->all[i];
    (void)map_puts(places, namespace_text(r, finding), places);
    (void)map_puts(places, position_text(a, part_at(a, finding, "sites.0")), places);
    for (const bson_t **frame = array_docs(a, main_stack(a, finding), "frames", NULL); *frame; frame++)
      (void)map_puts(places, position_text(a, *frame), places);
  }
  return places;
}

static bool is_explained(const struct report *r, const struct map *places, const bson_t *transaction) {
  const char *start = position_text(r->arena, part_at(r->arena, transaction, "sites.0"));
  return map_gets(places, *start ? start : namespace_text(r, transaction)) != NULL;
}

static void add_suspects(const struct report *r, const char *cause, struct requests *list) {
  for (const bson_t **x = array_docs(r->arena, r->source, "suspects", NULL); *x; x++)
    if (!strcmp(doc_str(*x, "cause", ""), cause)) add_request(r->arena, list, *x);
}

// The latest fault comes first, because a program often ends at its first error.
static void add_events(const struct report *r, unsigned kinds, enum fault_effect effect, struct requests *list) {
  size_t n;
  const bson_t **events = array_docs(r->arena, part_at(r->arena, r->source, "chaos"), "events", &n);
  while (n--) {
    const struct fault_description *fault = fault_with_action(doc_str(events[n], "action", ""));
    if (fault && kinds & 1U << (fault - fault_kinds) && effect_of_fault(events[n]) == effect)
      add_request(r->arena, list, events[n]);
  }
}

// --- the causes ---

struct ranking {
  struct report *report;
  size_t cap;
  struct requests of_faults; // the findings and suspects that are already listed as effects of faults
};

static void add_requests(struct ranking *x, const struct requests *list, const char *text, const char *advice) {
  struct report *r = x->report;
  if (list->n)
    add_cause(r, &x->cap,
              (struct cause){.text = arena_printf(r->arena, "%s: %s", text, places_text(r, list)), .advice = advice});
}

static void add_issues(struct ranking *x, enum finding_kind kind, bool known, const char *advice) {
  struct report *r = x->report;
  for (struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    if (issue->known != known || !kind_is(issue->first->kind, kind)) continue;
    issue->is_cause = true;
    add_cause(r, &x->cap, (struct cause){.text = issue->first->kind->title, .advice = advice, .issue = issue});
  }
}

// Adds the new findings of a kind, and the operations of the tests that have the same problem.
static void add_kind(struct ranking *x, enum finding_kind kind, const char *advice) {
  struct report *r = x->report;
  struct requests of_tests = {0};
  add_issues(x, kind, false, advice);
  add_suspects(r, finding_kind_name(kind), &of_tests);
  const struct kind_description *k = &finding_kinds[kind];
  add_requests(x, &of_tests, arena_printf(r->arena, "%s, in a test's own code", k->title), advice ? advice : k->help);
}

static void add_effect_of_faults(struct ranking *x, enum finding_kind kind, const char *advice) {
  struct report *r = x->report;
  size_t start = r->n_causes;
  add_kind(x, kind, advice);
  for (size_t i = start; i < r->n_causes; i++)
    if (r->causes[i].issue) add_request(r->arena, &x->of_faults, r->causes[i].issue->first->source);
  add_suspects(r, finding_kind_name(kind), &x->of_faults);
}

// The rejection of an update that changes the shard key already describes that change.
static void merge_key_updates(struct report *r) {
  for (const struct cause *c = r->causes; c < r->causes + r->n_causes; c++) {
    if (!c->issue || !kind_is(c->issue->first->kind, FINDING_REJECTED)) continue;
    for (struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++)
      if (!issue->fails && kind_is(issue->first->kind, FINDING_SHARD_KEY_UPDATE) && !strcmp(issue->ns, c->issue->ns) &&
          !strcmp(issue->first->operation, c->issue->first->operation))
        issue->is_cause = true;
  }
}

// Under a key that the user has chosen, a conflicting index is rejected. The default key gives way to it.
static void add_rejections(struct ranking *x, bool known) {
  add_issues(x, FINDING_REJECTED, known, NULL); // those of the tests are findings too
  struct report *r = x->report;
  merge_key_updates(r);
  for (struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    if (issue->known != known || !kind_is(issue->first->kind, FINDING_UNIQUE_INDEX_CONFLICT)) continue;
    if (issue->collection && !issue->collection->is_sharded) continue;
    issue->is_cause = true;
    add_cause(r, &x->cap, (struct cause){.text = issue->first->kind->title, .issue = issue});
  }
}

static void add_errors_of_faults(struct ranking *x) {
  struct report *r = x->report;
  struct requests crashes = {0}, failed = {0};
  add_events(r, 1U << FAULT_CRASH, EFFECT_UNKNOWN, &crashes);
  add_requests(x, &crashes, fault_kinds[FAULT_CRASH].sentence, CRASH_ADVICE);
  add_effect_of_faults(x, FINDING_RETRY_DIFFERS, NULL);
  size_t before = r->n_causes;
  add_effect_of_faults(x, FINDING_NOT_RETRIED, "--saveBaseline FILE accepts it.");
  if (r->n_causes == before) add_events(r, ~0U, EFFECT_ERROR, &failed);
  add_requests(x, &failed, "A fault failed a request that was not retried", NULL);
  // This finding also appears in a run in which nothing was retried.
  if (faults_counted(r, 1U << FAULT_LOST_REPLY | 1U << FAULT_FAILOVER)) add_kind(x, FINDING_DUPLICATED_INSERT, NULL);
}

static void add_order(struct ranking *x) {
  struct report *r = x->report;
  struct requests queries = {0};
  add_suspects(r, "order", &queries);
  add_requests(x, &queries, "The order of unsorted or tied results was varied",
               "Add a unique sort, or try --strict=false. If the collection will not be sharded, pass --unsharded NS.");
}

static void add_aborted_transactions(struct ranking *x) {
  struct report *r = x->report;
  struct requests all = {0}, unexplained = {0};
  const struct map *explained = explained_places(r, &x->of_faults);
  add_events(r, fault_kinds_with(ABORTS_TRANSACTION), EFFECT_REPETITION, &all);
  add_events(r, fault_kinds_with(ABORTS_TRANSACTION), EFFECT_UNKNOWN, &all);
  add_suspects(r, "retry", &all); // a failover or a migration also aborts transactions
  for (size_t i = 0; i < all.n; i++)
    if (!is_explained(r, explained, all.all[i])) add_request(r->arena, &unexplained, all.all[i]);
  add_requests(x, &unexplained, "A transaction was aborted", "Its callback runs again, so it must be safe to repeat.");
}

static void add_unknown_outcomes(struct ranking *x) {
  struct report *r = x->report;
  struct requests streams = {0}, replies = {0};
  add_events(r, 1U << FAULT_STREAM, EFFECT_UNKNOWN, &streams);
  add_requests(x, &streams, "A change stream was interrupted, and may not have resumed", NULL);
  add_events(r, 1U << FAULT_LOST_REPLY, EFFECT_UNKNOWN, &replies);
  add_requests(x, &replies, "A reply was lost, and no retry was seen", NULL);
}

// Chaos interrupts each stream at its first getMore, and again at the getMore after its first event. The second fault is
// missing if the stream has received no event.
static void add_waiting_streams(struct ranking *x) {
  struct report *r = x->report;
  struct arena *a = r->arena;
  struct map *delivering = map_in_arena(a);
  struct requests waiting = {0};
  const bson_t **events = array_docs(a, part_at(a, r->source, "chaos"), "events", NULL);
  for (const bson_t **e = events; *e; e++)
    if (!strcmp(doc_str(*e, "detail", ""), "after an event")) (void)map_puts(delivering, request_text(r, *e), r);
  for (const bson_t **e = events; *e; e++)
    if (!strcmp(doc_str(*e, "detail", ""), "before its first event") && !map_gets(delivering, request_text(r, *e)))
      add_request(a, &waiting, *e);
  add_requests(x, &waiting, "A change stream may have been opened after the write that it waits for",
               "In Node.js, watch() returns before the stream is open. Pass it a startAtOperationTime.");
}

static void add_traces_of_sharding(struct ranking *x) {
  struct report *r = x->report;
  struct requests counts = {0}, listings = {0};
  if (faults_counted(r, 1U << FAULT_MIGRATION | 1U << FAULT_STALE_ROUTER)) {
    add_suspects(r, "count", &counts);
    add_suspects(r, "test-count", &counts);
  }
  add_requests(x, &counts, "A count without a filter may have included orphans", COUNT_REMEDY);
  r->count_is_cause = counts.n > 0;
  add_suspects(r, "index", &listings);
  add_requests(x, &listings, "Listed indexes included the added index of the shard key, such as _id_hashed", NULL);
}

// A test can fail although the driver has hidden a fault, for example if it counts commands or has a short timeout.
static const char *conclusion_of(const struct report *r) {
  const char *kinds = "";
  if (r->n_causes) return " These are the possible causes:";
  if (!doc_has(r->source, "chaos")) return "";
  for (enum fault_kind k = 0; k < FAULT_KINDS; k++)
    if (faults_counted(r, 1U << k))
      kinds = arena_printf(r->arena, "%s%s%s", kinds, *kinds ? ", " : "", fault_kinds[k].setting);
  if (!*kinds) return " The report has no injected fault that could explain this.";
  return arena_printf(r->arena,
                      " No fault is known to have reached it. If it passes without chaos, try each kind alone with "
                      "--chaos=KIND: %s.",
                      kinds);
}

void read_causes(struct report *r) {
  if (!r->settings->exit_code) return;
  struct ranking x = {.report = r};
  bool has_secondaries = doc_has(r->source, "staleReadsOnSecondaries");
  add_rejections(&x, false);
  add_errors_of_faults(&x);
  if (has_secondaries)
    add_kind(&x, FINDING_STALE_READ, r->plain_set ? "If the suite expects a single server, pass --members 1." : NULL);
  add_effect_of_faults(&x, FINDING_OUTSIDE_TRANSACTION, NULL);
  add_kind(&x, FINDING_PARALLEL_IN_TRANSACTION, NULL);
  // The baseline accepts these findings, but it cannot keep them from failing a test.
  add_rejections(&x, true);
  if (has_secondaries) add_issues(&x, FINDING_STALE_READ, true, NULL);
  add_order(&x);
  add_aborted_transactions(&x);
  add_unknown_outcomes(&x);
  add_waiting_streams(&x);
  add_traces_of_sharding(&x);
  r->failure =
      arena_printf(r->arena, "The command failed with exit code %d.%s", r->settings->exit_code, conclusion_of(r));
}

const char *cause_text(struct arena *a, const struct cause *cause) {
  if (!cause->issue) return cause->text;
  const char *place = issue_place(a, cause->issue);
  return arena_printf(a, "%s: %s%s%s", cause->text, place, *place ? ", " : "", issue_text(a, cause->issue));
}

const char *count_note(const struct report *r) {
  struct requests counts = {0}, of_sharded = {0};
  add_suspects(r, "count", &counts);
  for (size_t i = 0; i < counts.n; i++) {
    const struct collection_summary *c = map_gets(r->collection_of, doc_str(counts.all[i], "ns", ""));
    if (c && c->is_sharded) add_request(r->arena, &of_sharded, counts.all[i]);
  }
  if (!of_sharded.n || r->count_is_cause) return NULL;
  return arena_printf(r->arena,
                      "A count without a filter is too high while a migration has left orphans: %s. " COUNT_REMEDY,
                      places_text(r, &of_sharded));
}
