// A report does not depend on which daemon has recorded what, or on the order in which the daemons answer.
#include "common/tools/tracker/history.h"
#include "common/tools/tracker/report_parts.h"
#include "common/tools/tracker/tracker.h"
#include "tests/unit/tables.h"

enum { DAEMONS = 3 };

static struct tracker tracker;
static struct fault_history histories[DAEMONS];

// Returns a report with the merged histories, and clears them.
static const bson_t *merged_histories(void) {
  bson_t *reply = arena_bson(memory), *others[] = {arena_bson(memory), arena_bson(memory)};
  process_tracker = &tracker;
  for (size_t i = 1; i < DAEMONS; i++) fault_history_export(&histories[i], others[i - 1]);
  fault_history_append_merged(memory, histories, (const bson_t *const *)others, DAEMONS - 1, 1, reply);
  for (size_t i = 0; i < DAEMONS; i++) fault_history_clear(&histories[i]);
  return reply;
}

// --- faults and their retries ---

// A mark is {1, site, position}, and each row gets its own key. `retried` has "y" for each fault that has a retry.
static const struct {
  const char *retried;
  struct retry_mark faults[3], retries[3];
  enum fault_outcome known;
} pairings[] = {
    {"n", {{1, 0, 5}}},
    {"", {{0}}, {{1, 0, 5}}},
    {"y", {{1, 0, 5}}, {{1, 0, 5}, {1, 0, 6}}},
    {"n", {{1, 0, 5}}, {{1, 0, 4}}},
    {"nyn", {{1, 0, 1}, {1, 0, 2}, {1, 0, 4}}, {{1, 0, 3}}},
    {"nyy", {{1, 0, 1}, {1, 0, 2}, {1, 0, 3}}, {{1, 0, 4}, {1, 0, 5}}},
    {"nyn", {{1, 7, 1}, {1, 7, 2}, {1, 8, 3}}, {{1, 7, 4}}},
    {"yy", {{1, 7, 1}, {1, 8, 3}}, {{1, 7, 4}, {1, 9, 2}}},
    {"n", {{1, 0, 5}}, {{1, 0, 5}}, OUTCOME_NOT_RETRIED},
    {"y", {{1, 0, 5}}, {{0}}, OUTCOME_RETRIED},
};

static void scatter_pairing(size_t row) {
  for (size_t i = 0; i < ROWS(pairings->faults); i++) {
    struct retry_mark fault = pairings[row].faults[i], retry = pairings[row].retries[i];
    struct fault_history *h = &histories[test_random() % DAEMONS];
    h->enabled = 1U << FAULT_STREAM;
    fault.key *= UINT64_MAX / ROWS(pairings) * (row + 1);
    retry.key *= UINT64_MAX / ROWS(pairings) * (row + 1);
    if (retry.key) fault_history_see_retry(&histories[test_random() % DAEMONS], retry);
    if (!fault.key) continue;
    int64_t id = fault_history_add(
        h, &(struct fault_event){FAULT_STREAM, .at_ms = (int64_t)(10 * row + i), .target = "", .subject = JSON("{}")});
    fault_history_expect_retry(h, id, fault);
    fault_history_resolve(h, id, pairings[row].known);
  }
}

static void a_retry_resolves_one_fault_of_any_daemon(void **state) {
  for (struct combination c = {ROWS(pairings)}; next_combination(&c);) {
    const char *expected = "", *actual = "";
    for (size_t i = 0; i < c.n; i++) scatter_pairing(c.at[i]);
    for (size_t row = 0; row < ROWS(pairings); row++)
      expected = TEXT("%s%s", expected, has_row(&c, row) ? pairings[row].retried : "");
    const bson_t *chaos = part_at(memory, merged_histories(), "chaos");
    for (const bson_t **event = array_docs(memory, chaos, "events", NULL); *event; event++)
      actual = TEXT("%s%c", actual, strstr(compact(*event), "outcome:retried") ? 'y' : 'n');
    assert_string_equal(actual, expected);
    assert_int_equal(doc_i64(part_at(memory, chaos, "counts"), "streams", 0), strlen(expected));
  }
}

static void totals_are_sums_and_candidates_are_maxima(void **state) {
  for (int64_t first = 0; first < DAEMONS; first++) {
    for (int64_t n = 1; n <= DAEMONS; n++)
      histories[(first + n) % DAEMONS] = (struct fault_history){.enabled = 1U << (n == 1 ? FAULT_CRASH : FAULT_RETRY),
                                                                .counts[FAULT_RETRY] = n,
                                                                .errors = 2 * n,
                                                                .unfinished = n,
                                                                .untouched_streams = n,
                                                                .crash_candidates = n,
                                                                .test_crash_candidates = 2 * n,
                                                                .spared_transactions = {n, 2 * n, 3 * n}};
    const bson_t *report = merged_histories();
    assert_parts(compact(report), "{retries:6,crashes:0},errors:12,unfinished:6,crashCandidates:3,testCrashCandidates:"
                                  "6|Faults:6|{baseline:6,comment:12,tests:18},missed:{crashes");
    assert_parts(compact(fault_history_add_report(memory, report, report)),
                 "{retries:12,crashes:0},errors:24,unfinished:12|Faults:12|tests:36},missed:{crashes");
  }
}

static void the_daemon_closest_to_a_fault_explains_its_absence(void **state) {
  enum { BIT = 1 << FAULT_FAILOVER };
  static const struct { // a later row wins
    struct fault_chances chances;
    const char *text;
    int64_t faults;
  } rows[] = {
      {{{0}}, "failovers:therunhadno"},
      {{{[CHANCE_SPARED] = BIT}}, "failovers:chaosspared"},
      {{{[CHANCE_ELIGIBLE] = BIT, [CHANCE_UNRECORDED] = BIT}}, "failovers:recording"},
      {{{[CHANCE_ELIGIBLE] = BIT}}, "failovers:therunwastooshort|fault:failovers."},
      {{{[CHANCE_ELIGIBLE] = BIT, [CHANCE_SPARED] = BIT}}, "failovers:toofew"},
      {{{[CHANCE_ELIGIBLE] = BIT, [CHANCE_POSTPONED] = BIT}}, "failovers:toofew"},
      {{{[CHANCE_ELIGIBLE] = BIT}, {[FAULT_FAILOVER] = "why"}}, "failed:why|notes|failed:why"},
      {{{[CHANCE_NO_ELECTION] = BIT}, {[FAULT_FAILOVER] = "why"}}, "fewerthanthree"},
      {{{0}}, "missed:{pauses", 1},
  };
  for (struct combination c = {ROWS(rows)}; next_combination(&c);) {
    size_t best = 0;
    for (size_t i = 0; i < DAEMONS; i++) {
      size_t row = i < c.n ? c.at[i] : 0;
      histories[i] = (struct fault_history){
          .enabled = BIT | 1 << FAULT_PAUSE, .chances = rows[row].chances, .counts[FAULT_FAILOVER] = rows[row].faults};
      best = BSON_MAX(best, row);
    }
    const char *report = compact(merged_histories());
    assert_parts(report, rows[best].text);
    assert_parts(report, "pauses:therunhadno");
  }
}

// --- findings ---

#define TESTS ",'tests':{'count':2}"
#define OPTIONAL ",'optional':{'count':4}"
#define OBSOLETE ",'method':'obsolete'"

// Two daemons record each row. The other columns describe its entries in `findings`, `suspects` and `spared`.
static const char *const records[][4] = {
    {"'kind':'broadcast-read','count':1" TESTS, "count:2|!check"},
    {"'kind':'broadcast-read'" TESTS},
    {"'kind':'broadcast-read','count':1" OBSOLETE},
    {"'kind':'rejected','count':1" TESTS OPTIONAL, "count:2|!check", "cause:rejected|count:4"},
    {"'kind':'rejected'" TESTS OPTIONAL, "count:8|check:rejected-request", "count:4"},
    {"'kind':'rejected','count':1" TESTS OPTIONAL OBSOLETE, "count:8|check:rejected-request"},
    {"'kind':'stale-read','count':1" TESTS OBSOLETE, "count:2"},
    {"'kind':'stale-read'" TESTS, NULL, "cause:stale-read"},
    {"'kind':'duplicated-insert'" TESTS, NULL, "cause:duplicated-insert"},
    {"'kind':'not-retried','count':3,'spares':['t'],'functions':['0','ab'],"
     "'sites':[{'file':'a','line':1,'count':1},{'file':'a','line':2,'count':2}]",
     "line:2,count:4|functions:[ab,0]"},
    {"'kind':'suspect','cause':'order','count':1" TESTS, NULL, "cause:order|count:6"},
    {"'kind':'suspect','cause':'spared','count':1,'spares':['t']", NULL, NULL, "spares:[t]"},
    {"'kind':'of-a-newer-router','count':1"},
};

static bool is_obsolete(const void *unused, const struct finding *f) {
  return !strcmp(f->method, "obsolete");
}

static const bson_t *merged_findings(const struct combination *c, bool reversed) {
  struct report_draft draft = report_draft_new(memory);
  bson_t *reply = arena_bson(memory);
  for (size_t i = 0; i < 2 * c->n; i++) {
    size_t row = c->at[reversed ? c->n - 1 - i / 2 : i % c->n];
    struct records *own = records_new();
    bson_t *exported = arena_bson(memory);
    records_import(own, JSON("{'findings':[{%s,'ns':'%zu','shape':{}}]}", records[row][0], row), false);
    records_export(own, exported);
    records_free(own);
    draft_merge(&draft, "router", "name", exported);
  }
  draft_append_findings(&draft, is_obsolete, NULL, reply);
  records_free(draft.all);
  return reply;
}

static void a_record_has_the_same_entries_beside_any_others(void **state) {
  static const char *const arrays[] = {"findings", "suspects", "spared"};
  for (struct combination c = {ROWS(records)}; next_combination(&c);) {
    const bson_t *reply = merged_findings(&c, false);
    assert_true(bson_equal(reply, merged_findings(&c, true)));
    for (size_t k = 0; k < ROWS(arrays); k++) {
      size_t n, expected = 0;
      for (size_t i = 0; i < c.n; i++) expected += records[c.at[i]][k + 1] != NULL;
      const bson_t **entries = array_docs(memory, reply, arrays[k], &n);
      assert_int_equal(n, expected);
      for (; *entries; entries++)
        assert_parts(compact(*entries), records[strtoul(doc_str(*entries, "ns", ""), NULL, 10)][k + 1]);
    }
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_retry_resolves_one_fault_of_any_daemon),
      cmocka_unit_test(totals_are_sums_and_candidates_are_maxima),
      cmocka_unit_test(the_daemon_closest_to_a_fault_explains_its_absence),
      cmocka_unit_test(a_record_has_the_same_entries_beside_any_others),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
