// Describes the injected faults.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

static bool has_value(const bson_t *doc, const char *field, const char *value) {
  return !strcmp(doc_str(doc, field, ""), value);
}

// --- requests ---

const char *namespace_text(const struct report *r, const bson_t *doc) {
  const char *ns = doc_str(doc, "ns", doc_str(doc, "target", ""));
  const struct collection_summary *c = map_gets(r->collection_of, ns);
  return c ? c->ns : ns;
}

const char *request_label(struct arena *a, const bson_t *doc) {
  return doc_str(doc, "label", doc_str(part_at(a, doc, "labels"), "0", NULL));
}

// The event of a commit has the fields of its transaction's first statement.
const bson_t *statement_of(struct arena *a, const bson_t *doc) {
  return DOC_WITHOUT(a, doc, "cause");
}

const char *request_text(const struct report *r, const bson_t *doc) {
  struct arena *a = r->arena;
  const char *site = position_text(a, part_at(a, doc, "sites.0")), *label = request_label(a, doc);
  const char *words = has_value(doc, "cause", "transaction") ? "commit of the transaction that begins with " : "";
  const char *operation = operation_text(a, statement_of(a, doc)), *origin = label ? label : callers_text(a, doc);
  return arena_printf(a, "%s%s%s%s%s%s%s", site, *site ? ", " : "", words, namespace_text(r, doc),
                      *operation ? " " : "", operation, *origin ? arena_printf(a, " (%s)", origin) : "");
}

// --- events ---

static const struct fault_description *fault_of(const bson_t *event) {
  static const struct fault_description of_newer_server = {.sentence = "A fault was injected"};
  const struct fault_description *fault = fault_with_action(doc_str(event, "action", ""));
  return fault ? fault : &of_newer_server;
}

enum fault_effect effect_of_fault(const bson_t *event) {
  const struct fault_description *fault = fault_of(event);
  if (has_value(event, "outcome", "retried"))
    return fault->properties & ABORTS_TRANSACTION ? EFFECT_REPETITION : EFFECT_NONE;
  if (doc_has(event, "outcome")) return EFFECT_ERROR;
  return fault->properties & FAILS_REQUEST || fault == &fault_kinds[FAULT_CRASH] ? EFFECT_UNKNOWN : EFFECT_NONE;
}

// The server cannot tell whether the application itself has repeated a write, because that looks like a new write.
static const char *outcome_text(const bson_t *event) {
  const struct fault_description *fault = fault_of(event);
  if (effect_of_fault(event) == EFFECT_ERROR)
    return fault == &fault_kinds[FAULT_LOST_REPLY] ? ", and the driver cannot retry this write"
                                                   : ", and its session sent no further attempt";
  return fault == &fault_kinds[FAULT_STREAM] && !doc_has(event, "outcome") ? ", and may not have resumed" : "";
}

static const char *event_text(const struct report *r, const bson_t *event) {
  struct arena *a = r->arena;
  const struct fault_description *fault = fault_of(event);
  bool has_request = doc_has(event, "method");
  const char *target =
      fault->properties & FAILS_REQUEST && has_request ? "" : arena_printf(a, " (%s)", doc_str(event, "target", ""));
  return arena_printf(a, "%s%s%s%s", fault->sentence, target, outcome_text(event),
                      has_request ? arena_printf(a, ": %s", request_text(r, event)) : "");
}

static const char *event_time(struct arena *a, const bson_t *event) {
  bson_value_t at;
  return doc_value(event, "at", &at) && at.value_type == BSON_TYPE_DATE_TIME ? report_time_text(a, at.value.v_datetime)
                                                                             : "";
}

// --- the summary ---

int64_t faults_counted(const struct report *r, unsigned kinds) {
  int64_t n = 0;
  for (enum fault_kind k = 0; k < FAULT_KINDS; k++)
    if (kinds & 1U << k) n += doc_i64(part_at(r->arena, r->source, "chaos.counts"), fault_kinds[k].counter, 0);
  return n;
}

static const char *counts_text(const struct report *r) {
  const char *text = "";
  for (enum fault_kind k = 0; k < FAULT_KINDS; k++) {
    int64_t n = faults_counted(r, 1U << k);
    if (n)
      text = arena_printf(r->arena, "%s%s%s %s", text, *text ? ", " : "", text_count(r->arena, n, NULL),
                          n == 1 ? fault_kinds[k].one : fault_kinds[k].many);
  }
  return *text ? text : "no faults were injected";
}

static const char *spared_text(const struct report *r) {
  int64_t count = 0;
  for (const bson_t **doc = array_docs(r->arena, r->source, "spared", NULL); *doc; doc++)
    count += doc_i64(*doc, "count", 0);
  return count ? arena_printf(r->arena, " Chaos spared %s.", text_count(r->arena, count, "accepted operation")) : "";
}

// Returns the number of the requests that chaos has failed and whose outcome is unknown.
static int64_t count_unconfirmed(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  int64_t n = faults_counted(r, fault_kinds_with(FAILS_REQUEST));
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) n -= doc_has(*event, "outcome");
  return n;
}

static const char *errors_text(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  int64_t unfinished = doc_i64(chaos, "unfinished", 0), errors = doc_i64(chaos, "errors", 0) - unfinished;
  int64_t unconfirmed = count_unconfirmed(r, chaos);
  const char *text = "";
  if (faults_counted(r, 1U << FAULT_CRASH)) return ""; // a killed member cannot count the errors of its clients
  if (errors) text = arena_printf(a, " %s reached the application.", text_count(a, errors, "error"));
  if (unfinished) text = arena_printf(a, "%s %s remained unfinished.", text, text_count(a, unfinished, "transaction"));
  if (unconfirmed > 0)
    text = arena_printf(a, "%s The outcome of %s is unknown.", text, text_count(a, unconfirmed, "fault"));
  // The application may have caught the error of a transaction or a stream, and its retry looks like the driver's.
  bool may_have_caught = doc_i64(r->source, "transactions", 0) || faults_counted(r, 1U << FAULT_STREAM);
  return *text || may_have_caught ? text : " No error reached the application.";
}

static const char *chaos_advice(const struct report *r, const bson_t *chaos) {
  struct arena *a = r->arena;
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) {
    if (fault_of(*event) == &fault_kinds[FAULT_CRASH])
      return arena_printf(a, "Chaos killed the primary at %s. " CRASH_ADVICE, request_text(r, *event));
  }
  if (r->plain_set || !doc_i64(chaos, "streamsWithoutFaults", 0)) return NULL;
  return "The run used a change stream. To interrupt it too, add the kind streams, as in --chaos=all,streams.";
}

void read_chaos(struct report *r) {
  struct arena *a = r->arena;
  struct sentences events = {0}, faults = {0};
  struct map *seen = map_in_arena(a);
  const bson_t *chaos = part_at(a, r->source, "chaos");
  if (!bson_empty(chaos)) {
    r->chaos = arena_printf(a, "Chaos (seed %lld): %s.%s%s", (long long)doc_i64(chaos, "seed", 0), counts_text(r),
                            errors_text(r, chaos), spared_text(r));
    if (!r->settings->exit_code) r->chaos_advice = chaos_advice(r, chaos);
  }
  for (const bson_t **event = array_docs(a, chaos, "events", NULL); *event; event++) {
    const char *text = event_text(r, *event);
    sentences_add(a, &events, arena_printf(a, "%s %s", event_time(a, *event), text));
    if (r->settings->exit_code && !map_puts(seen, text, seen)) sentences_add(a, &faults, text);
  }
  r->events = sentences_finish(a, &events);
  r->faults = sentences_finish(a, &faults);
}
