#include "common/workload/testing/history.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/testing/tracker.h"

enum { EVENTS_BYTES = 2 * 1024 * 1024 };

static const char *const moment_names[MOMENTS] = {"before-operation", "between-batches", "in-transaction",
                                                  "before-reply"};

int64_t fault_history_add(struct fault_history *h, const struct fault_event *e) {
  const char *action = fault_kinds[e->kind].action;
  log_info("SHARDING", "Chaos injected a fault", "action:s target:s moment:s operation:l", action, e->target,
           moment_names[e->moment], e->operation);
  h->counts[e->kind]++;
  if (!h->events.bson) h->events.bson = bson_new();
  if (h->events.n == MAX_FAULT_EVENTS || h->events.bson->len > EVENTS_BYTES) return 0;
  bson_t one;
  bson_array_begin_doc(&h->events, &one);
  BSON_APPEND_DATE_TIME(&one, "at", e->at_ms);
  BSON_APPEND_UTF8(&one, "action", action);
  BSON_APPEND_UTF8(&one, "target", e->target);
  if (e->detail) BSON_APPEND_UTF8(&one, "detail", e->detail);
  BSON_APPEND_UTF8(&one, "moment", moment_names[e->moment]);
  doc_append_num(&one, "operation", e->operation);
  bson_concat(&one, e->subject);
  bson_array_end_doc(&h->events, &one);
  return h->forgotten + h->events.n;
}

void fault_history_resolve(struct fault_history *h, int64_t id, enum fault_outcome outcome) {
  INVARIANT(id <= h->forgotten + h->events.n);
  if (id > h->forgotten) h->outcomes[id - h->forgotten - 1] = (uint8_t)outcome;
}

void fault_history_clear(struct fault_history *h) {
  bson_destroy(h->events.bson);
  *h = (struct fault_history){.forgotten = h->forgotten + h->events.n};
}

static void export_events(const struct fault_history *h, bson_t *reply) {
  static const char *const names[] = {
      [OUTCOME_RETRIED] = "retried", [OUTCOME_NOT_RETRIED] = "not-retried", [OUTCOME_UNFINISHED] = "unfinished"};
  struct bson_array events = BSON_ARRAY_BEGIN(reply, "events");
  bson_t stored, one;
  bson_iter_t it;
  for (bson_iter_init(&it, h->events.bson); bson_iter_next(&it);) {
    enum fault_outcome outcome = h->outcomes[events.n];
    iter_doc(&stored, &it);
    bson_array_begin_doc(&events, &one);
    bson_concat(&one, &stored);
    if (outcome != OUTCOME_UNKNOWN) BSON_APPEND_UTF8(&one, "outcome", names[outcome]);
    bson_array_end_doc(&events, &one);
  }
  bson_array_end(reply, &events);
}

void fault_history_export(const struct fault_history *h, bson_t *reply) {
  if (h->events.bson) export_events(h, reply);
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
};

struct merged {
  struct timed_event *events;
  size_t n, cap;
  int64_t counts[FAULT_KINDS], errors, unfinished, enabled, untouched_streams, crash_candidates, test_crash_candidates;
};

static void merge(struct arena *a, struct merged *m, const bson_t *exported) {
  bson_t events, one;
  bson_iter_t it, at;
  m->errors += doc_i64(exported, "errors", 0);
  m->untouched_streams += doc_i64(exported, "untouchedStreams", 0);
  m->crash_candidates = BSON_MAX(m->crash_candidates, doc_i64(exported, "crashCandidates", 0));
  m->test_crash_candidates = BSON_MAX(m->test_crash_candidates, doc_i64(exported, "testCrashCandidates", 0));
  m->unfinished += doc_i64(exported, "unfinished", 0);
  m->enabled |= doc_i64(exported, "enabled", 0);
  for (size_t k = 0; k < FAULT_KINDS; k++) m->counts[k] += doc_i64(exported, fault_kinds[k].counter, 0);
  for (bool any = doc_doc(exported, "events", &events) && bson_iter_init(&it, &events); any && bson_iter_next(&it);) {
    iter_doc(&one, &it);
    m->events = array_grow(m->events, &m->cap, m->n + 1, sizeof *m->events);
    m->events[m->n] =
        (struct timed_event){doc_get(&one, "at", &at) ? bson_iter_date_time(&at) : 0, m->n, doc_copy(a, &one)};
    m->n++;
  }
}

static int by_time(const void *left, const void *right) {
  const struct timed_event *a = left, *b = right;
  if (a->at_ms != b->at_ms) return a->at_ms < b->at_ms ? -1 : 1;
  return (a->position > b->position) - (a->position < b->position);
}

static bool lacks_crash(const struct merged *m) {
  return m->enabled & 1 << FAULT_CRASH && !m->counts[FAULT_CRASH];
}

static const char *explain_missing_crash(struct arena *a, const struct merged *m) {
  if (!m->crash_candidates && !m->test_crash_candidates)
    return "No primary was killed, because no eligible operation reached a set of at least three members.";
  return arena_printf(a,
                      "No primary was killed, because the run did not reach the selected operation. The number of "
                      "distinct operations outside the test files was %lld.",
                      (long long)m->crash_candidates);
}

// A report without errors proves nothing about a kind of fault that never occurred, so it says which did not.
static void append_notes(struct arena *a, const struct fault_history *h, const struct merged *m, bson_t *chaos) {
  const char *unmet = "";
  struct bson_array notes = BSON_ARRAY_BEGIN(chaos, "notes");
  for (size_t k = 0; k < FAULT_KINDS; k++) {
    const struct fault_description *kind = &fault_kinds[k];
    if (!(m->enabled & 1 << k) || m->counts[k] || !kind->needs) continue;
    if (*h->failures[k])
      bson_array_add_str(&notes, arena_printf(a, "No fault of the kind '%s' was injected. The last attempt failed: %s.",
                                              kind->setting, h->failures[k]));
    else
      unmet = arena_printf(a, "%s%s%s (%s)", unmet, *unmet ? ", " : "", kind->setting, kind->needs);
  }
  if (*unmet)
    bson_array_add_str(
        &notes,
        arena_printf(a, "The run was too short for these kinds of fault, or lacked what they need: %s.", unmet));
  if (lacks_crash(m)) bson_array_add_str(&notes, explain_missing_crash(a, m));
  bson_array_end(chaos, &notes);
}

static void append_merged(struct arena *a, const struct fault_history *h, struct merged *m, int64_t seed,
                          bson_t *reply) {
  bson_t chaos, part;
  if (m->n) qsort(m->events, m->n, sizeof *m->events, by_time);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "chaos", &chaos);
  doc_append_num(&chaos, "seed", seed);
  struct bson_array events = BSON_ARRAY_BEGIN(&chaos, "events");
  for (size_t i = 0; i < m->n && i < MAX_FAULT_EVENTS && events.bytes < EVENTS_BYTES; i++)
    bson_array_add(&events, m->events[i].event);
  bson_array_end(&chaos, &events);
  BSON_APPEND_DOCUMENT_BEGIN(&chaos, "counts", &part);
  // A program may expect every counter of a run with --chaos=all to be positive, so later kinds appear only if enabled.
  int64_t listed = m->enabled | (process_tracker->host.fault_kinds & ((1u << FAULT_CONFLICT) - 1));
  for (size_t k = 0; k < FAULT_KINDS; k++)
    if (listed & 1 << k) doc_append_num(&part, fault_kinds[k].counter, m->counts[k]);
  bson_append_document_end(&chaos, &part);
  doc_append_num(&chaos, "errors", m->errors);
  if (m->unfinished) doc_append_num(&chaos, "unfinished", m->unfinished);
  if (lacks_crash(m)) {
    doc_append_num(&chaos, "crashCandidates", m->crash_candidates);
    doc_append_num(&chaos, "testCrashCandidates", m->test_crash_candidates);
  }
  if (m->untouched_streams) doc_append_num(&chaos, "streamsWithoutFaults", m->untouched_streams);
  append_notes(a, h, m, &chaos);
  bson_append_document_end(reply, &chaos);
}

void fault_history_append_merged(struct arena *a, const struct fault_history *h, const bson_t *const *others, size_t n,
                                 int64_t seed, bson_t *reply) {
  bson_t *own = arena_bson(a);
  struct merged m = {0};
  fault_history_export(h, own);
  merge(a, &m, own);
  for (size_t i = 0; i < n; i++) merge(a, &m, others[i]);
  if (m.enabled) append_merged(a, h, &m, seed, reply);
  free(m.events);
}

const char *time_of_day(struct arena *a, int64_t at_ms) {
  int ms = (int)(at_ms % 86400000);
  return arena_printf(a, "%02d:%02d:%02d.%03d UTC", ms / 3600000, ms / 60000 % 60, ms / 1000 % 60, ms % 1000);
}
