// A long outage must not flood the log with refusals.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/log_recent.h"
#include "common/repl/vote_log.h"

static void count_summaries(void *count, const char *line, size_t len) {
  static const char wanted[] = "\"omittedRepetitions\" : 119";
  *(int *)count += memmem(line, len, wanted, strlen(wanted)) != NULL;
}

static void an_unchanged_answer_is_logged_once_a_minute(void **state) {
  struct vote_log log = {0};
  struct error err;
  int summaries = 0;
  bson_t *fields = BCON_NEW("forTerm", BCON_INT64(3), "preVote", BCON_BOOL(true));
  assert_true(log_open("/dev/null", true, &err));
  log_set_verbosity(LOG_INFO);
  int64_t before = log_recent(count_summaries, &summaries);
  for (int64_t ms = 1; ms < 150000; ms += 500) {
    vote_log_add(&log, &(struct consensus_note){"vote_answered", "a:1", "older_log", .fields = fields}, 1, ms);
    vote_log_add(&log, &(struct consensus_note){"vote_answered", "b:1", "has_primary", .fields = fields}, 2, ms);
    vote_log_add(&log, &(struct consensus_note){"vote_requested", "b:1", .fields = fields}, 3, ms);
  }
  assert_int_equal(log_recent(count_summaries, &summaries) - before, 6);
  assert_int_equal(summaries, 4);
  bson_destroy(fields);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(an_unchanged_answer_is_logged_once_a_minute)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
