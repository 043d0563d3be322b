// Describes the injected faults, and the known and possible causes of a failed command.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { NAMED_SUSPECTS = 3 };

// --- chaos ---

static const char *fault_counts(struct arena *a, const bson_t *chaos) {
  static const char *const kinds[][3] = {{"migrations", "migration", "migrations"},
                                         {"failovers", "failover", "failovers"},
                                         {"lostReplies", "lost reply", "lost replies"},
                                         {"staleRouters", "stale routing table", "stale routing tables"},
                                         {"pauses", "pause", "pauses"},
                                         {"retries", "aborted commit", "aborted commits"},
                                         {"conflicts", "write conflict", "write conflicts"},
                                         {"streams", "stream interruption", "stream interruptions"},
                                         {"crashes", "crash", "crashes"}};
  bson_t counts = BSON_INITIALIZER;
  const char *text = "";
  (void)doc_doc(chaos, "counts", &counts);
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    int64_t n = doc_i64(&counts, kinds[i][0], 0);
    if (n)
      text = arena_printf(a, "%s%s%s %s", text, *text ? ", " : "", text_count(a, n, NULL), kinds[i][n == 1 ? 1 : 2]);
  }
  return *text ? text : "no faults were injected";
}

static bool has_value(const bson_t *doc, const char *field, const char *value) {
  return !strcmp(doc_str(doc, field, ""), value);
}

// Returns the source line of an event or a suspect if it is known, followed by `words` and the collection.
static const char *request_place(const struct report *r, const bson_t *doc, const char *words) {
  struct arena *a = r->arena;
  struct sites sites = {0};
  const char *ns = doc_str(doc, "ns", doc_str(doc, "target", ""));
  const struct collection_summary *c = map_gets(r->collection_of, ns);
  sites_add(a, &sites, doc);
  return arena_printf(a, "%s%s%s%s", sites_text(a, &(struct sites){sites.all, sites.n > 0}, 1), sites.n ? ", " : "",
                      words, c ? c->ns : ns);
}

// Returns a text such as "shop.js:9, shop.orders insert (called from shop.test.js:4)". The event of a commit has the
// fields of its transaction's first statement.
static const char *request_text(const struct report *r, const bson_t *doc) {
  struct arena *a = r->arena;
  bson_t *statement = arena_bson(a);
  bson_copy_to_excluding_noinit(doc, statement, "cause", NULL);
  const char *words = has_value(doc, "cause", "transaction") ? "commit of the transaction that begins with " : "";
  const char *operation = operation_text(a, statement), *origin = doc_str(doc, "label", callers_text(a, doc));
  return arena_printf(a, "%s%s%s%s", request_place(r, doc, words), *operation ? " " : "", operation,
                      *origin ? arena_printf(a, " (%s)", origin) : "");
}

// The faults that fail tests most often come first.
static const struct fault_text {
  const char *action, *text;
  const char *counter; // in `counts`, if the fault always fails its request; otherwise NULL
} fault_texts[] = {{"crash", "The primary was killed", NULL},
                   {"stream", "A change stream was interrupted", "streams"},
                   {"retry", "A transaction was aborted", "retries"},
                   {"conflict", "A transaction was aborted at its first write", "conflicts"},
                   {"lost-reply", "A reply was lost", "lostReplies"},
                   {"failover", "A primary stepped down", NULL},
                   {"migration", "A range migrated", NULL},
                   {"stale-router", "A router became stale", NULL},
                   {"pause", "A primary was paused", NULL},
                   {NULL, "A fault was injected", NULL}}; // by a newer server
enum { ACTIONS = sizeof fault_texts / sizeof *fault_texts };

static const struct fault_text *fault_of(const bson_t *event) {
  const struct fault_text *fault = fault_texts;
  while (fault->action && !has_value(event, "action", fault->action)) fault++;
  return fault;
}

// How strongly the outcome of a fault suggests that it has failed the command.
enum evidence { NO_RETRY, UNCONFIRMED_RETRY, POSSIBLE_EFFECT, HIDDEN_BY_DRIVER };

static enum evidence evidence_of(const bson_t *event) {
  if (has_value(event, "outcome", "retried"))
    return has_value(event, "action", "lost-reply") ? HIDDEN_BY_DRIVER : POSSIBLE_EFFECT;
  if (doc_has(event, "outcome")) return NO_RETRY;
  return fault_of(event)->counter || has_value(event, "action", "crash") ? UNCONFIRMED_RETRY : POSSIBLE_EFFECT;
}

// The server cannot tell whether the application itself has repeated a write, because that looks like a new write.
static const char *outcome_text(const bson_t *event) {
  if (evidence_of(event) == NO_RETRY)
    return has_value(event, "action", "lost-reply") ? ", and the driver cannot retry this write"
                                                    : ", and its session sent no further attempt";
  return has_value(event, "action", "stream") && !doc_has(event, "outcome") ? ", and may not have resumed" : "";
}

static const char *event_text(const struct report *r, const bson_t *event) {
  struct arena *a = r->arena;
  const struct fault_text *fault = fault_of(event);
  bson_value_t at;
  bool is_date = doc_value(event, "at", &at) && at.value_type == BSON_TYPE_DATE_TIME;
  bool has_request = doc_has(event, "method");
  const char *target = fault->counter && has_request ? "" : arena_printf(a, " (%s)", doc_str(event, "target", ""));
  return arena_printf(a, "%s %s%s%s%s", is_date ? report_time_text(a, at.value.v_datetime) : "", fault->text, target,
                      outcome_text(event), has_request ? arena_printf(a, ": %s", request_text(r, event)) : "");
}

static const char *spared_text(const struct report *r) {
  int64_t count = 0;
  for (const bson_t **doc = array_docs(r->arena, r->source, "spared", NULL); *doc; doc++)
    count += doc_i64(*doc, "count", 0);
  return count ? arena_printf(r->arena, " Chaos spared %s.", text_count(r->arena, count, "accepted operation")) : "";
}

// Returns the number of the requests that chaos has failed and whose outcome is unknown.
static int64_t count_unconfirmed(struct arena *a, const bson_t *chaos) {
  int64_t n = 0;
  for (const struct fault_text *fault = fault_texts; fault->action; fault++)
    if (fault->counter) n += doc_i64(part_at(a, chaos, "counts"), fault->counter, 0);
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) n -= doc_has(*event, "outcome");
  return n;
}

static const char *errors_text(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  const bson_t *counts = part_at(a, chaos, "counts");
  int64_t unfinished = doc_i64(chaos, "unfinished", 0), errors = doc_i64(chaos, "errors", 0) - unfinished;
  int64_t unconfirmed = count_unconfirmed(a, chaos);
  const char *text = "";
  if (doc_i64(counts, "crashes", 0)) return ""; // a killed member cannot count the errors of its clients
  if (errors) text = arena_printf(a, " %s reached the application.", text_count(a, errors, "error"));
  if (unfinished) text = arena_printf(a, "%s %s remained unfinished.", text, text_count(a, unfinished, "transaction"));
  if (unconfirmed > 0)
    text = arena_printf(a, "%s The outcome of %s is unknown.", text, text_count(a, unconfirmed, "fault"));
  // The application may have caught the error of a transaction or a stream, and its retry looks like the driver's.
  bool may_have_caught = doc_i64(r->source, "transactions", 0) || doc_i64(counts, "streams", 0);
  return *text || may_have_caught ? text : " No error reached the application.";
}

static const char *chaos_advice(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) {
    if (!strcmp(doc_str(*event, "action", ""), "crash"))
      return arena_printf(a, "Chaos killed the primary at %s. " CRASH_ADVICE, request_text(r, *event));
  }
  if (r->plain_set || !doc_i64(chaos, "streamsWithoutFaults", 0)) return NULL;
  return "The run used a change stream. To interrupt it too, add the kind streams, as in --chaos=all,streams.";
}

void read_chaos(struct report *r, struct sentences *notes) {
  struct arena *a = r->arena;
  struct sentences lines = {0};
  bson_t chaos;
  size_t n;
  if (doc_doc(r->source, "chaos", &chaos)) {
    r->chaos = arena_printf(a, "Chaos (seed %lld): %s.%s%s", (long long)doc_i64(&chaos, "seed", 0),
                            fault_counts(a, &chaos), errors_text(r, &chaos), spared_text(r));
    r->chaos_advice = chaos_advice(r, &chaos);
    const bson_t **events = array_docs(a, &chaos, "events", &n);
    for (size_t i = 0; i < n; i++) sentences_add(a, &lines, event_text(r, events[i]));
    sentences_add_array(a, notes, &chaos, "notes");
  }
  r->events = sentences_finish(a, &lines);
}

// --- a failed command ---

// Returns the first places of the operations whose `field` has the given value, or NULL if there are none. A place is
// a source line, a label or the operation itself.
static const char *suspects_text(const struct report *r, const char *array, const char *field, const char *value) {
  struct arena *a = r->arena;
  struct map *seen = map_in_arena(a);
  const char *text = NULL;
  for (const bson_t **doc = array_docs(a, r->source, array, NULL); *doc; doc++) {
    struct sites sites = {0};
    if (strcmp(doc_str(*doc, field, ""), value) != 0) continue;
    sites_add(a, &sites, *doc);
    const struct collection_summary *c = map_gets(r->collection_of, doc_str(*doc, "ns", ""));
    const char *label = doc_str(part_at(a, *doc, "labels"), "0", NULL);
    const char *place =
        sites.n ? sites_text(a, &(struct sites){sites.all, 1}, 1)
                : arena_printf(a, "%s %s", c ? c->ns : doc_str(*doc, "ns", ""), doc_str(*doc, "method", ""));
    if (map_puts(seen, place, seen) || map_count(seen) > NAMED_SUSPECTS) continue;
    text = arena_printf(a, "%s%s%s%s", text ? text : "", text ? ", " : "", place,
                        label ? arena_printf(a, " (%s)", label) : "");
  }
  return map_count(seen) > NAMED_SUSPECTS ? arena_printf(a, "%s and %zu more", text, map_count(seen) - NAMED_SUSPECTS)
                                          : text;
}

// Describes the faults that have the given evidence. The terminal shows only the beginning of the list in full. The
// kinds therefore take turns, and each starts with its latest fault, because a program often ends at its first error.
// Adds the requests to the set `seen`.
static void add_faults(const struct report *r, enum evidence evidence, struct map *seen, struct sentences *out) {
  struct arena *a = r->arena;
  struct sentences by_action[ACTIONS] = {0};
  size_t n;
  const bson_t **events = array_docs(a, part_at(a, r->source, "chaos"), "events", &n);
  for (size_t i = n; i--;) {
    if (evidence_of(events[i]) != evidence) continue;
    const struct fault_text *fault = fault_of(events[i]);
    const char *text = arena_printf(a, "%s%s: %s", fault->text, outcome_text(events[i]), request_text(r, events[i]));
    (void)map_puts(seen, request_place(r, events[i], ""), seen);
    (void)map_puts(r->site_of_cause, text, (void *)part_at(a, events[i], "sites.0"));
    if (!map_puts(seen, text, seen)) sentences_add(a, &by_action[fault - fault_texts], text);
  }
  for (size_t turn = 0; turn < n; turn++) {
    for (size_t k = 0; k < ACTIONS; k++)
      if (turn < by_action[k].n) sentences_add(a, out, by_action[k].all[turn]);
  }
}

// A failover or a migration also aborts other transactions than the one that has triggered it.
static void add_other_transactions(const struct report *r, struct map *seen, struct sentences *out) {
  struct arena *a = r->arena;
  const bson_t *counts = part_at(a, r->source, "chaos.counts");
  if (!doc_i64(counts, "failovers", 0) && !doc_i64(counts, "migrations", 0) && !doc_i64(counts, "staleRouters", 0))
    return;
  for (const bson_t **x = array_docs(a, r->source, "suspects", NULL); *x; x++) {
    if (!strcmp(doc_str(*x, "cause", ""), "retry") && !map_puts(seen, request_place(r, *x, ""), seen))
      sentences_add(a, out, arena_printf(a, "A transaction was aborted: %s", request_text(r, *x)));
  }
}

static void add_suspects(const struct report *r, struct sentences lists[CAUSE_LISTS]) {
  static const struct {
    int list;
    const char *array, *field, *value, *text, *advice;
  } rows[] = {
      {CAUSES_KNOWN, "findings", "kind", "retry-differs", "A retried transaction lost a write", ""},
      {CAUSES_KNOWN, "suspects", "cause", "retry-differs", "A retried transaction of the tests lost a write", ""},
      {CAUSES_KNOWN, "findings", "kind", "not-retried", "Operations failed or remained unfinished",
       " --saveBaseline FILE accepts them."},
      {CAUSES_KNOWN, "suspects", "cause", "not-retried", "Operations of the tests failed or remained unfinished",
       " --saveBaseline FILE accepts them."},
      {CAUSES_IN_TRANSACTIONS, "findings", "kind", "outside-transaction", "A write was outside its transaction", ""},
      {CAUSES_IN_TRANSACTIONS, "suspects", "cause", "outside-transaction",
       "A write of the tests was outside its transaction", ""},
      {CAUSES_IN_TRANSACTIONS, "findings", "kind", "parallel-in-transaction",
       "A transaction ran operations in parallel", ""},
      {CAUSES_IN_TRANSACTIONS, "suspects", "cause", "parallel-in-transaction",
       "A transaction of the tests ran operations in parallel", ""},
      {CAUSES_OF_SHARDING, "findings", "kind", "rejected",
       "Operations were rejected because their collections are sharded", ""},
      {CAUSES_OF_SHARDING, "suspects", "cause", "rejected",
       "Operations of the tests were rejected because their collections are sharded", ""},
      {CAUSES_OF_SHARDING, "suspects", "cause", "order", "The order of unsorted or tied results was varied",
       " Add a unique sort, or try --strict=false."},
      {CAUSES_OF_SHARDING, "suspects", "cause", "index",
       "Listed indexes included the added index of the shard key, such as _id_hashed", ""}};
  struct arena *a = r->arena;
  for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
    const char *places = suspects_text(r, rows[i].array, rows[i].field, rows[i].value);
    if (places)
      sentences_add(a, &lists[rows[i].list], arena_printf(a, "%s: %s.%s", rows[i].text, places, rows[i].advice));
  }
}

void read_failure(struct report *r) {
  static const char *const headings[CAUSE_LISTS] = {
      [CAUSES_KNOWN] = "These effects of the injected faults are known:",
      [CAUSES_IN_TRANSACTIONS] = "These mistakes in transactions may be the causes:",
      [CAUSES_OF_CHAOS] = "If the command passes without chaos, these faults are possible causes:",
      [CAUSES_OF_SHARDING] = "If the command passes without sharding, these may be the causes:"};
  struct arena *a = r->arena;
  struct sentences lists[CAUSE_LISTS] = {0};
  r->site_of_cause = map_in_arena(a);
  if (r->settings->exit_code) {
    struct map *seen = map_in_arena(a);
    add_suspects(r, lists);
    add_faults(r, NO_RETRY, seen, &lists[CAUSES_KNOWN]);
    for (enum evidence e = UNCONFIRMED_RETRY; e <= HIDDEN_BY_DRIVER; e++)
      add_faults(r, e, seen, &lists[CAUSES_OF_CHAOS]);
    add_other_transactions(r, seen, &lists[CAUSES_OF_CHAOS]);
    bool no_faults = doc_has(r->source, "chaos") && !lists[CAUSES_KNOWN].n && !lists[CAUSES_OF_CHAOS].n;
    r->failure = arena_printf(a, "The command failed with exit code %d.%s", r->settings->exit_code,
                              no_faults ? " The report has no injected fault that could explain this." : "");
  }
  for (size_t i = 0; i < CAUSE_LISTS; i++) r->causes[i] = (struct causes){headings[i], sentences_finish(a, &lists[i])};
}
