#include "common/tools/tracker/history.h"

#include <stdlib.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/tools/tracker/tracker.h"

enum { EVENTS_BYTES = 2 * 1024 * 1024 };

static const char *const moment_names[MOMENTS] = {"before-operation", "between-batches", "in-transaction",
                                                  "before-reply"};
static const char *const outcome_names[] = {
    [OUTCOME_RETRIED] = "retried", [OUTCOME_NOT_RETRIED] = "not-retried", [OUTCOME_UNFINISHED] = "unfinished"};
static const char *const sparing_names[SPARING_REASONS] = {"baseline", "comment", "tests"};

int64_t fault_history_add(struct fault_history *h, const struct fault_event *e) {
  const char *action = fault_kinds[e->kind].action;
  log_info("SHARDING", "Chaos injected a fault", "action:s target:s moment:s operation:l", action, e->target,
           moment_names[e->moment], e->operation);
  h->counts[e->kind]++;
  if (!h->events.bson) h->events.bson = bson_new();
  if (h->events.n == MAX_FAULT_EVENTS || h->events.bson->len > EVENTS_BYTES) return 0;
  bson_t *one = BSON_ARRAY_BEGIN_DOC(&h->events);
  BSON_APPEND_DATE_TIME(one, "at", e->at_ms);
  BSON_APPEND_UTF8(one, "action", action);
  BSON_APPEND_UTF8(one, "target", e->target);
  if (e->detail) BSON_APPEND_UTF8(one, "detail", e->detail);
  BSON_APPEND_UTF8(one, "moment", moment_names[e->moment]);
  doc_append_num(one, "operation", e->operation);
  bson_concat(one, e->subject);
  bson_array_end_doc(&h->events, one);
  return h->forgotten + h->events.n;
}

void fault_history_resolve(struct fault_history *h, int64_t id, enum fault_outcome outcome) {
  INVARIANT(id <= h->forgotten + h->events.n);
  if (id > h->forgotten) h->outcomes[id - h->forgotten - 1] = (uint8_t)outcome;
}

void fault_history_expect_retry(struct fault_history *h, int64_t id, struct retry_mark mark) {
  INVARIANT(id <= h->forgotten + h->events.n);
  if (id <= h->forgotten) return;
  mark.event = (size_t)(id - h->forgotten - 1);
  retry_marks_add(&h->expected_retries, mark);
}

void fault_history_see_retry(struct fault_history *h, struct retry_mark mark) {
  if (h->seen_retries.n < MAX_FAULT_EVENTS) retry_marks_add(&h->seen_retries, mark);
}

void fault_history_clear(struct fault_history *h) {
  free(h->expected_retries.list);
  free(h->seen_retries.list);
  bson_destroy(h->events.bson);
  *h = (struct fault_history){.forgotten = h->forgotten + h->events.n};
}

static void export_events(const struct fault_history *h, bson_t *reply) {
  struct bson_array events = BSON_ARRAY_BEGIN(reply, "events");
  for (bson_iter_t it = doc_iter(h->events.bson); bson_iter_next(&it);) {
    enum fault_outcome outcome = h->outcomes[events.n];
    const bson_t *stored = ITER_DOC(&it);
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&events);
    bson_concat(one, stored);
    if (outcome != OUTCOME_UNKNOWN) BSON_APPEND_UTF8(one, "outcome", outcome_names[outcome]);
    bson_array_end_doc(&events, one);
  }
  bson_array_end(reply, &events);
}

static void append_spared_transactions(const int64_t counts[SPARING_REASONS], bson_t *out) {
  bson_t spared = BSON_INITIALIZER;
  for (size_t i = 0; i < SPARING_REASONS; i++)
    if (counts[i]) doc_append_num(&spared, sparing_names[i], counts[i]);
  if (!bson_empty(&spared)) BSON_APPEND_DOCUMENT(out, "sparedTransactions", &spared);
  bson_destroy(&spared);
}

void fault_history_export(const struct fault_history *h, bson_t *reply) {
  if (h->events.bson) export_events(h, reply);
  retry_marks_export(&h->expected_retries, "expectedRetries", reply);
  retry_marks_export(&h->seen_retries, "seenRetries", reply);
  append_spared_transactions(h->spared_transactions, reply);
  fault_chances_export(&h->chances, h->enabled, process_tracker->settings.survey != SURVEY_OFF, reply);
  BSON_APPEND_INT64(reply, "untouchedStreams", h->untouched_streams);
  BSON_APPEND_INT64(reply, "crashCandidates", h->crash_candidates);
  BSON_APPEND_INT64(reply, "testCrashCandidates", h->test_crash_candidates);
  BSON_APPEND_INT64(reply, "unfinished", h->unfinished);
  BSON_APPEND_INT64(reply, "errors", h->errors);
  BSON_APPEND_INT64(reply, "enabled", h->enabled);
  for (size_t k = 0; k < FAULT_KINDS; k++) BSON_APPEND_INT64(reply, fault_kinds[k].counter, h->counts[k]);
}

// --- merging ---

struct timed_event {
  int64_t at_ms;
  size_t position; // keeps events of the same millisecond in order
  const bson_t *event;
  bool was_retried; // according to the marks of all daemons
};

struct merged {
  struct timed_event *events;
  size_t n, cap;
  int64_t counts[FAULT_KINDS], errors, unfinished, enabled, untouched_streams, crash_candidates, test_crash_candidates;
  int64_t spared_transactions[SPARING_REASONS];
  struct missed_faults missed;
  struct retry_marks expected_retries, seen_retries;
};

// Reads the fields that a daemon's export and a report's `chaos` have in common.
static void merge_common_fields(struct arena *a, struct merged *m, const bson_t *doc, const bson_t *counts) {
  const bson_t *spared = part_at(a, doc, "sparedTransactions");
  bson_t one;
  bson_iter_t at;
  m->errors += doc_i64(doc, "errors", 0);
  m->unfinished += doc_i64(doc, "unfinished", 0);
  for (size_t k = 0; k < FAULT_KINDS; k++) m->counts[k] += doc_i64(counts, fault_kinds[k].counter, 0);
  for (size_t i = 0; i < SPARING_REASONS; i++) m->spared_transactions[i] += doc_i64(spared, sparing_names[i], 0);
  missed_faults_merge(a, &m->missed, doc);
  for (bson_iter_t it = doc_children(doc, "events"); bson_iter_next(&it);) {
    iter_doc(&one, &it);
    m->events = array_grow(m->events, &m->cap, m->n + 1, sizeof *m->events);
    m->events[m->n] =
        (struct timed_event){doc_get(&one, "at", &at) ? bson_iter_date_time(&at) : 0, m->n, doc_copy(a, &one), false};
    m->n++;
  }
}

static void merge_export(struct arena *a, struct merged *m, const bson_t *exported) {
  retry_marks_import(&m->expected_retries, exported, "expectedRetries", m->n);
  retry_marks_import(&m->seen_retries, exported, "seenRetries", 0);
  merge_common_fields(a, m, exported, exported);
  m->untouched_streams += doc_i64(exported, "untouchedStreams", 0);
  m->crash_candidates = BSON_MAX(m->crash_candidates, doc_i64(exported, "crashCandidates", 0));
  m->test_crash_candidates = BSON_MAX(m->test_crash_candidates, doc_i64(exported, "testCrashCandidates", 0));
  m->enabled |= doc_i64(exported, "enabled", 0);
}

static int by_time(const void *left, const void *right) {
  const struct timed_event *a = left, *b = right;
  if (a->at_ms != b->at_ms) return a->at_ms < b->at_ms ? -1 : 1;
  return (a->position > b->position) - (a->position < b->position);
}

static void mark_retried(void *merged, size_t event) {
  struct merged *m = merged;
  if (event < m->n) m->events[event].was_retried = true;
}

static void append_events(struct arena *a, struct merged *m, bson_t *chaos) {
  retry_marks_match(&m->expected_retries, &m->seen_retries, mark_retried, m);
  if (m->n) qsort(m->events, m->n, sizeof *m->events, by_time);
  struct bson_array events = BSON_ARRAY_BEGIN(chaos, "events");
  for (size_t i = 0; i < m->n && i < MAX_FAULT_EVENTS && events.bytes < EVENTS_BYTES; i++) {
    const bson_t *event = m->events[i].event;
    if (m->events[i].was_retried && !doc_has(event, "outcome")) {
      bson_t *resolved = doc_clone(a, event);
      BSON_APPEND_UTF8(resolved, "outcome", outcome_names[OUTCOME_RETRIED]);
      event = resolved;
    }
    bson_array_add(&events, event);
  }
  bson_array_end(chaos, &events);
}

static const char *explain_missing_crash(struct arena *a, const struct merged *m) {
  if (!m->crash_candidates && !m->test_crash_candidates)
    return arena_printf(a, "No primary was killed, because %s.", m->missed.reasons[FAULT_CRASH]);
  return arena_printf(a,
                      "No primary was killed, because the run did not reach the selected operation. The number of "
                      "distinct operations outside the test files was %lld.",
                      (long long)m->crash_candidates);
}

// Appends the fields of `chaos` that follow `counts`.
static void append_totals(struct arena *a, struct merged *m, bson_t *chaos) {
  for (size_t k = 0; k < FAULT_KINDS; k++)
    if (m->counts[k]) m->missed.reasons[k] = NULL;
  bool lacks_crash = m->missed.reasons[FAULT_CRASH] != NULL;
  doc_append_num(chaos, "errors", m->errors);
  if (m->unfinished) doc_append_num(chaos, "unfinished", m->unfinished);
  if (lacks_crash) {
    doc_append_num(chaos, "crashCandidates", m->crash_candidates);
    doc_append_num(chaos, "testCrashCandidates", m->test_crash_candidates);
  }
  if (m->untouched_streams) doc_append_num(chaos, "streamsWithoutFaults", m->untouched_streams);
  append_spared_transactions(m->spared_transactions, chaos);
  missed_faults_append(&m->missed, chaos);
  struct bson_array notes = BSON_ARRAY_BEGIN(chaos, "notes");
  missed_faults_add_notes(a, &m->missed, &notes);
  if (lacks_crash) bson_array_add_str(&notes, explain_missing_crash(a, m));
  bson_array_end(chaos, &notes);
}

static void append_merged(struct arena *a, struct merged *m, int64_t seed, bson_t *reply) {
  bson_t *chaos = DOC_BEGIN(reply, "chaos");
  doc_append_num(chaos, "seed", seed);
  append_events(a, m, chaos);
  bson_t *part = DOC_BEGIN(chaos, "counts");
  // A program may expect every counter of a run with --chaos=all to be positive, so later kinds appear only if enabled.
  int64_t listed = m->enabled | (process_tracker->host.fault_kinds & ((1u << FAULT_CONFLICT) - 1));
  for (size_t k = 0; k < FAULT_KINDS; k++)
    if (listed & 1 << k) doc_append_num(part, fault_kinds[k].counter, m->counts[k]);
  bson_append_document_end(chaos, part);
  append_totals(a, m, chaos);
  bson_append_document_end(reply, chaos);
}

static void free_merged(struct merged *m) {
  free(m->events);
  free(m->expected_retries.list);
  free(m->seen_retries.list);
}

void fault_history_append_merged(struct arena *a, const struct fault_history *h, const bson_t *const *others, size_t n,
                                 int64_t seed, bson_t *reply) {
  bson_t *own = arena_bson(a);
  struct merged m = {0};
  fault_history_export(h, own);
  merge_export(a, &m, own);
  for (size_t i = 0; i < n; i++) merge_export(a, &m, others[i]);
  if (m.enabled) append_merged(a, &m, seed, reply);
  free_merged(&m);
}

static void merge_report(struct arena *a, struct merged *m, const bson_t *report) {
  const bson_t *chaos = part_at(a, report, "chaos"), *counts = part_at(a, chaos, "counts");
  merge_common_fields(a, m, chaos, counts);
  m->untouched_streams += doc_i64(chaos, "streamsWithoutFaults", 0);
  for (size_t k = 0; k < FAULT_KINDS; k++)
    if (doc_has(counts, fault_kinds[k].counter)) m->enabled |= 1 << k;
}

const bson_t *fault_history_add_report(struct arena *a, const bson_t *own, const bson_t *saved) {
  if (!doc_has(saved, "chaos")) return own;
  bson_t *sum = arena_bson(a);
  struct merged m = {0};
  merge_report(a, &m, own);
  merge_report(a, &m, saved);
  append_merged(a, &m, doc_i64(part_at(a, saved, "chaos"), "seed", 0), sum);
  free_merged(&m);
  return sum;
}

const char *time_of_day(struct arena *a, int64_t at_ms) {
  int ms = (int)(at_ms % 86400000);
  return arena_printf(a, "%02d:%02d:%02d.%03d UTC", ms / 3600000, ms / 60000 % 60, ms / 1000 % 60, ms % 1000);
}
