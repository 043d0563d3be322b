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
                                         {"retries", "retried transaction", "retried transactions"},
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

// Returns the source line and the collection of an event or a suspect, as far as they are known.
static const char *request_place(const struct report *r, const bson_t *doc) {
  struct arena *a = r->arena;
  struct sites sites = {0};
  const char *ns = doc_str(doc, "ns", doc_str(doc, "target", ""));
  const struct collection_summary *c = map_gets(r->collection_of, ns);
  sites_add(a, &sites, doc);
  return arena_printf(a, "%s%s%s", sites_text(a, &(struct sites){sites.all, sites.n > 0}, 1), sites.n ? ", " : "",
                      c ? c->ns : ns);
}

// Returns a text such as "shop.js:9, shop.orders insert (called from shop.test.js:4)".
static const char *request_text(const struct report *r, const bson_t *doc) {
  struct arena *a = r->arena;
  bson_t *statement = arena_bson(a);
  bson_copy_to_excluding_noinit(doc, statement, "cause", NULL); // The text of the fault names the transaction.
  const char *operation = operation_text(a, statement), *origin = doc_str(doc, "label", callers_text(a, doc));
  return arena_printf(a, "%s%s%s%s", request_place(r, doc), *operation ? " " : "", operation,
                      *origin ? arena_printf(a, " (%s)", origin) : "");
}

// An event describes a commit by its transaction's first statement, which may have a fault of its own.
static const char *trigger_text(const struct report *r, const bson_t *event) {
  bool needs_commit =
      !strcmp(doc_str(event, "cause", ""), "transaction") && strcmp(doc_str(event, "action", ""), "retry") != 0;
  return arena_printf(r->arena, "%s%s", needs_commit ? "the commit after " : "", request_text(r, event));
}

static const char *event_text(const struct report *r, const bson_t *event) {
  struct arena *a = r->arena;
  bson_value_t at;
  bool is_date = doc_value(event, "at", &at) && at.value_type == BSON_TYPE_DATE_TIME;
  const char *moment = doc_str(event, "moment", "");
  return arena_printf(a, "%s %s of %s%s%s%s", is_date ? report_time_text(a, at.value.v_datetime) : "",
                      doc_str(event, "action", ""), doc_str(event, "target", ""), *moment ? ", " : "", moment,
                      doc_has(event, "method") ? arena_printf(a, ": %s", trigger_text(r, event)) : "");
}

static const char *spared_text(const struct report *r) {
  int64_t count = 0;
  for (const bson_t **doc = array_docs(r->arena, r->source, "spared", NULL); *doc; doc++)
    count += doc_i64(*doc, "count", 0);
  return count ? arena_printf(r->arena, " Chaos spared %s.", text_count(r->arena, count, "accepted operation")) : "";
}

// A killed member cannot count the errors of its clients.
static const char *errors_text(struct arena *a, const bson_t *chaos) {
  int64_t errors = doc_i64(chaos, "errors", 0);
  if (doc_i64(part_at(a, chaos, "counts"), "crashes", 0)) return "";
  return arena_printf(a, " %s reached the application.", errors ? text_count(a, errors, "error") : "No error");
}

static const char *chaos_advice(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) {
    if (!strcmp(doc_str(*event, "action", ""), "crash"))
      return arena_printf(a, "Chaos killed the primary at %s. " CRASH_ADVICE, trigger_text(r, *event));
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
                            fault_counts(a, &chaos), errors_text(a, &chaos), spared_text(r));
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

// The faults that fail tests most often come first.
static const struct {
  const char *action, *text;
} fault_texts[] = {{"crash", "The primary was killed"},
                   {"stream", "A change stream was interrupted"},
                   {"retry", "A transaction was aborted at its commit"},
                   {"conflict", "A transaction was aborted at its first write"},
                   {"lost-reply", "A reply was lost"},
                   {"failover", "A primary stepped down"},
                   {"migration", "A range migrated"},
                   {"stale-router", "A router became stale"},
                   {"pause", "A primary was paused"}};
enum { ACTIONS = sizeof fault_texts / sizeof *fault_texts };

// Describes the faults whose errors are known to have reached the application, or else all other faults. The terminal
// shows only the beginning of the list. The kinds therefore take turns, and each starts with its latest fault, because
// a program often ends at its first error. Adds the requests to the set `seen`.
static void add_faults(const struct report *r, bool known, struct map *seen, struct sentences *out) {
  struct arena *a = r->arena;
  struct sentences by_action[ACTIONS] = {0};
  size_t n;
  const bson_t **events = array_docs(a, part_at(a, r->source, "chaos"), "events", &n);
  for (size_t i = n; i--;) {
    size_t k = 0;
    while (k < ACTIONS && strcmp(fault_texts[k].action, doc_str(events[i], "action", "")) != 0) k++;
    if (k == ACTIONS || known != !strcmp(doc_str(events[i], "outcome", ""), "not-retried")) continue;
    const char *text = arena_printf(a, "%s%s: %s", fault_texts[k].text, known ? ", and no retry followed" : "",
                                    trigger_text(r, events[i]));
    (void)map_puts(seen, request_place(r, events[i]), seen);
    if (!map_puts(seen, text, seen)) sentences_add(a, &by_action[k], text);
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
    if (!strcmp(doc_str(*x, "cause", ""), "retry") && !map_puts(seen, request_place(r, *x), seen))
      sentences_add(a, out, arena_printf(a, "A transaction was aborted: %s", request_text(r, *x)));
  }
}

static void add_suspects(const struct report *r, struct sentences lists[CAUSE_LISTS]) {
  static const struct {
    int list;
    const char *array, *field, *value, *text, *advice;
  } rows[] = {{CAUSES_KNOWN, "findings", "kind", "retry-differs", "A retried transaction lost a write", ""},
              {CAUSES_KNOWN, "findings", "kind", "not-retried", "Injected faults reached the application",
               " --saveBaseline FILE accepts them."},
              {CAUSES_KNOWN, "suspects", "cause", "not-retried", "Injected faults reached the tests",
               " --saveBaseline FILE accepts them."},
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
      [CAUSES_OF_CHAOS] = "If the command passes without chaos, these faults are possible causes:",
      [CAUSES_OF_SHARDING] = "If the command passes without sharding, these may be the causes:"};
  struct arena *a = r->arena;
  struct sentences lists[CAUSE_LISTS] = {0};
  if (r->settings->exit_code) {
    struct map *seen = map_in_arena(a);
    add_suspects(r, lists);
    add_faults(r, true, seen, &lists[CAUSES_KNOWN]);
    add_faults(r, false, seen, &lists[CAUSES_OF_CHAOS]);
    add_other_transactions(r, seen, &lists[CAUSES_OF_CHAOS]);
    bool no_faults = doc_has(r->source, "chaos") && !lists[CAUSES_KNOWN].n && !lists[CAUSES_OF_CHAOS].n;
    r->failure = arena_printf(a, "The command failed with exit code %d.%s", r->settings->exit_code,
                              no_faults ? " The report has no injected fault that could explain this." : "");
  }
  for (size_t i = 0; i < CAUSE_LISTS; i++) r->causes[i] = (struct causes){headings[i], sentences_finish(a, &lists[i])};
}
