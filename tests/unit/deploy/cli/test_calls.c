// The calls of a game day, from given attempts. All times are milliseconds since the start of the run.
#include <sys/resource.h>

#include "common/base/fast_hash.h"
#include "deploy/cli/watch/report/calls_figures.h"
#include "deploy/cli/watch/report/calls_order.h"
#include "deploy/cli/watch/report/calls_pools.h"
#include "tests/support/case_filter.h"
#include "tests/unit/tables.h"

enum { END_MS = 200000, NUMBERED = ATTEMPT_HAS_NUMBER, STATEMENT = NUMBERED | ATTEMPT_IN_TRANSACTION };
enum { FIRST = STATEMENT | ATTEMPT_STARTS_TRANSACTION, STREAM = ATTEMPT_OF_STREAM, RESUME = STREAM | ATTEMPT_RESUMES };
enum { DEADLINE = ATTEMPT_HAS_DEADLINE, CAUSAL = FIRST | ATTEMPT_RESUMES };

static struct call_tally *tally;
static struct call_joiner *joiner;
static struct attempt_order *order;
static struct attempt_source *routers[2];
static struct call_stories *stories;

static void begin(void) {
  arena_reset(memory);
  tally = call_tally_new(memory, 0, 0);
  joiner = call_joiner_new(memory, call_tally_add, tally);
  order = attempt_order_new(memory, joiner);
  stories = call_stories_new(memory);
  for (size_t i = 0; i < ROWS(routers); i++) routers[i] = attempt_order_add_source(order);
  assert_int_equal(call_tally_application(tally, "shop"), 0);
}

static struct call_results measure(int64_t end_ms, const struct call_span *spans, size_t n) {
  attempt_order_finish(order);
  call_joiner_finish(joiner);
  call_tally_finish(tally, end_ms, (struct call_span){tally->active.start_ms, end_ms});
  return call_tally_measure(memory, tally, stories, spans, n);
}

// Names the figures that are not 0.
static const char *counts(const struct call_figures *figures) {
  const struct application_figures *f = figures->applications;
  if (!figures->n_applications) return "";
  const char *const names[] = {"calls", "failed", "own", "unfinished", "retried", "doubt", "ms"}, *text = "";
  const int64_t values[] = {f->calls, f->failed, f->own_errors, f->unfinished, f->retried, f->in_doubt, f->longest_ms};
  for (size_t i = 0; i < ROWS(names); i++)
    text = with_item(text, values[i] ? TEXT("%s=%ld", names[i], values[i]) : NULL);
  return text;
}

// An attempt of the session 1 unless the arguments name another one.
#define AT(start, end, what, bits, ...)                                                                                \
  in_session((struct call_attempt){.start_us = (start) * 1000L,                                                        \
                                   .end_us = (end) * 1000L,                                                            \
                                   .kind = ATTEMPT_##what,                                                             \
                                   .flags = (enum attempt_flags)(bits),                                                \
                                   __VA_ARGS__})
#define LIST(...) (const struct call_attempt[]){__VA_ARGS__}, ROWS(((const struct call_attempt[]){__VA_ARGS__}))
#define EXPECT(expected, ...) assert_string_equal(joined(LIST(__VA_ARGS__)), expected)
#define STEP_DOWN .code = ERR_InterruptedDueToReplStateChange

static struct call_attempt in_session(struct call_attempt a) {
  if (!a.session) a.session = 1;
  a.id = (uint64_t)a.start_us + 1;
  return a;
}

static const char *joined(const struct call_attempt *attempts, size_t n) {
  begin();
  for (size_t i = 0; i < n; i++) call_joiner_add(joiner, &attempts[i]);
  struct call_figures total = measure(END_MS, NULL, 0).total;
  return counts(&total);
}

// --- the rules ---

static void test_a_retryable_write_has_the_same_session_and_number(void **state) {
  const struct call_attempt left = AT(0, 1500, WRITE, NUMBERED | ATTEMPT_LEFT | ATTEMPT_IN_DOUBT, .txn_number = 7);
  EXPECT("calls=1,retried=1,ms=9000", left, AT(8000, 9000, WRITE, NUMBERED, .txn_number = 7));
  EXPECT("calls=2,failed=1,doubt=1,ms=1500", left, AT(8000, 9000, WRITE, NUMBERED, .txn_number = 8));
  EXPECT("calls=2,failed=1,doubt=1,ms=1500", left, AT(8000, 9000, WRITE, NUMBERED, .txn_number = 7, .session = 2));
  // A retry that has written nothing says nothing about the first attempt, but one that was applied does.
  EXPECT("calls=1,failed=1,retried=1,doubt=1,ms=3000", left,
         AT(1500, 3000, WRITE, NUMBERED, STEP_DOWN, .txn_number = 7));
  EXPECT("calls=1,failed=1,retried=1,ms=3000", left,
         AT(1500, 3000, WRITE, NUMBERED | ATTEMPT_LEFT | ATTEMPT_APPLIED, .txn_number = 7));
  // The reply of the first attempt was lost on its way.
  EXPECT("calls=1,retried=1,ms=30", AT(0, 10, WRITE, NUMBERED), AT(20, 30, WRITE, NUMBERED));
  EXPECT("calls=2,failed=1,ms=10", AT(0, 10, WRITE, ATTEMPT_RETRIABLE, STEP_DOWN), AT(20, 30, WRITE, 0));
}

static void test_a_read_is_retried_once_with_an_identical_command(void **state) {
  const struct call_attempt failure = AT(0, 10, READ, ATTEMPT_RETRIABLE, STEP_DOWN), success = AT(40, 50, READ, 0);
  EXPECT("calls=1,retried=1,ms=50", failure, success);
  EXPECT("calls=1,retried=1,ms=50", AT(0, 10, READ, ATTEMPT_DROPPED), success);
  EXPECT("calls=2,ms=10", AT(0, 10, READ, 0), success);
  EXPECT("calls=2,failed=1,ms=10", failure, AT(40, 50, READ, 0, .subject = 2));
  EXPECT("calls=2,failed=1,ms=10", failure, AT(40, 50, READ, 0, .session = 2));
  EXPECT("calls=3,failed=1,ms=10", failure, AT(20, 30, WRITE, 0), success);
  EXPECT("calls=2,failed=1,ms=10", AT(0, 10, READ, 0, .code = ERR_MaxTimeMSExpired), success);
  EXPECT("calls=2,failed=1,retried=1,ms=30", failure, AT(20, 30, READ, ATTEMPT_RETRIABLE, STEP_DOWN), success);
}

// Repeats a read of 10 ms after each pause. A negative pause follows the error `code`.
static const char *polled(int32_t code, const int64_t *pauses_ms, size_t n) {
  begin();
  for (int64_t i = 0, ms = 0; i <= (int64_t)n; i++) {
    bool fails = i < (int64_t)n && pauses_ms[i] < 0;
    call_joiner_add(joiner, (struct call_attempt[]){
                                AT(ms, ms + 10, READ, fails ? ATTEMPT_RETRIABLE : 0, .code = fails ? code : 0)});
    if (i < (int64_t)n) ms += 10 + llabs(pauses_ms[i]);
  }
  struct call_figures total = measure(END_MS, NULL, 0).total;
  return with_item(counts(&total), tally->n_gaps ? "gap" : NULL);
}

#define NUMBERS(...) (const int64_t[]){__VA_ARGS__}, ROWS(((const int64_t[]){__VA_ARGS__}))

static void test_a_read_after_the_usual_pause_is_no_retry(void **state) {
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(150, 150, 150, -150)), "calls=5,failed=1,ms=10,gap");
  // Only the first failure may be a coincidence.
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(150, 150, 150, -150, -150)), "calls=6,failed=2,ms=10,gap");
  assert_int_equal(tally->gaps->end_ms - tally->gaps->start_ms, 10);
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(150, 150, 150, -1)), "calls=4,retried=1,ms=21");
  // The driver has shown that it retries, so it is merely late the second time.
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(150, 150, 150, -1, 150, -150)), "calls=5,retried=2,ms=170");
  assert_string_equal(polled(ERR_NotWritablePrimary, NUMBERS(900, 900, 900, -500)), "calls=4,retried=1,ms=520");
}

static void test_a_read_that_may_be_a_retry_or_the_next_one_is_a_gap(void **state) {
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(1, 1, 1, -1)), "calls=4,ms=21,gap");
  assert_non_null(strstr(tally->gaps->text, "retryReads=false"));
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(-150)), "calls=1,ms=170,gap");
  assert_string_equal(polled(ERR_HostUnreachable, NUMBERS(150, 150, 150, -900)), "calls=4,ms=920,gap");
  // The driver may have been looking for the next primary.
  assert_string_equal(polled(ERR_NotWritablePrimary, NUMBERS(150, 150, 150, -150)), "calls=4,ms=170,gap");
}

static void test_timeoutms_allows_further_retries_until_its_deadline(void **state) {
  const struct call_attempt first = AT(0, 10, READ, ATTEMPT_RETRIABLE, STEP_DOWN, .max_time_ms = 2000);
  const struct call_attempt second = AT(500, 510, READ, ATTEMPT_RETRIABLE, STEP_DOWN, .max_time_ms = 1500);
  EXPECT("calls=1,retried=1,ms=1010", first, second, AT(1000, 1010, READ, 0, .max_time_ms = 1000));
  EXPECT("calls=2,failed=1,retried=1,ms=510", first, second, AT(2100, 2110, READ, 0, .max_time_ms = 2000));
  const struct call_attempt quick = AT(0, 1, READ, ATTEMPT_RETRIABLE | DEADLINE, STEP_DOWN, .max_time_ms = 2000);
  const struct call_attempt next = AT(2100, 2110, READ, 0, .max_time_ms = 2000);
  EXPECT("calls=1,retried=1,ms=2", quick, quick, AT(1, 2, READ, 0, .max_time_ms = 2000));
  EXPECT("calls=2,failed=1,retried=1,ms=10", quick, quick, next);
  EXPECT("calls=2,failed=1,ms=2001", AT(0, 2001, READ, ATTEMPT_LEFT | DEADLINE, .max_time_ms = 2000), next);
  EXPECT("calls=2,failed=1,ms=10", quick, next);
  // The socket timeout equals the application's own maxTimeMS.
  EXPECT("calls=1,retried=1,ms=2110", AT(0, 2001, READ, ATTEMPT_LEFT, .max_time_ms = 2000), next);
  const struct call_attempt expired = AT(0, 2001, READ, 0, .code = ERR_MaxTimeMSExpired, .max_time_ms = 2000);
  const struct call_attempt unread = AT(0, 2001, READ, ATTEMPT_LEFT, .code = ERR_MaxTimeMSExpired, .max_time_ms = 2000);
  EXPECT("calls=1,retried=1,ms=2110", expired, unread, next);
  EXPECT("calls=2,failed=1,ms=2001", expired, next, unread);
}

static void test_a_go_query_does_not_show_its_deadline(void **state) {
  const struct call_attempt error = AT(0, 10, READ, ATTEMPT_RETRIABLE | DEADLINE, .code = ERR_HostUnreachable);
  const struct call_attempt prompt = AT(20, 30, READ, 0), late = AT(990, 1000, READ, 0);
  const struct call_attempt unlimited_write = AT(0, 1, WRITE, 0, .session = 2);
  EXPECT("calls=1,retried=1,ms=30", error, error, prompt);
  EXPECT("calls=2,failed=1,retried=1,ms=10", error, error, late);
  EXPECT("calls=1,retried=1,ms=1000", error, AT(0, 10, READ, ATTEMPT_RETRIABLE | DEADLINE, STEP_DOWN), late);
  EXPECT("calls=3,failed=1,retried=1,ms=10", unlimited_write, error, error, prompt);
  EXPECT("calls=2,retried=1,ms=1000", unlimited_write, AT(0, 10, READ, ATTEMPT_DROPPED | DEADLINE), error, late);
}

static void test_a_transaction_is_one_call_with_its_retries(void **state) {
  const struct call_attempt first = AT(0, 10, READ, FIRST), abort = AT(1010, 1020, ABORT, STATEMENT, .code = 251);
  const struct call_attempt transient = AT(10, 1000, WRITE, STATEMENT | ATTEMPT_TRANSIENT, STEP_DOWN);
  const struct call_attempt again = AT(5000, 5010, READ, CAUSAL, .txn_number = 1);
  const struct call_attempt commit = AT(5990, 6000, COMMIT, STATEMENT, .txn_number = 1);
  EXPECT("calls=1,ms=1000", again, commit);
  EXPECT("calls=1,retried=1,ms=6000", first, transient, AT(1010, 4990, ABORT, STATEMENT, .code = 251), again, commit);
  EXPECT("calls=1,retried=1,ms=6000", first, transient, again, commit); // The driver has looked for a server.
  EXPECT("calls=1,retried=1,ms=6000", first, AT(10, 1000, WRITE, STATEMENT | ATTEMPT_LEFT), again, commit);
  EXPECT("calls=2,failed=1,ms=1020", first, transient, abort,
         AT(5000, 5010, READ, CAUSAL, .txn_number = 1, .subject = 2), commit);
  EXPECT("calls=2,failed=1,ms=1020", first, AT(10, 1000, WRITE, STATEMENT, .code = ERR_MaxTimeMSExpired), abort, again,
         commit);
  EXPECT("calls=2,own=1,ms=1020", first, AT(10, 20, WRITE, STATEMENT | ATTEMPT_OWN_ERROR, .code = ERR_DuplicateKey),
         abort, again, commit);
  EXPECT("calls=1,ms=1020", first, abort);
  EXPECT("calls=2,ms=1020", first, transient, abort, AT(5000, 5010, ABORT, STATEMENT, .txn_number = 1));
  EXPECT("calls=2,ms=1020", first, transient, abort, AT(5000, 5010, READ, FIRST, .txn_number = 2),
         AT(5990, 6000, COMMIT, STATEMENT, .txn_number = 2));
  EXPECT("calls=2,ms=1000", AT(0, 10, ABORT, STATEMENT | ATTEMPT_TRANSIENT, .code = ERR_NoSuchTransaction), again,
         commit);
}

// Runs transactions of 10 ms in one session object, which each follow the previous one after a pause. A negative pause follows a failure.
static const char *paced(const int64_t *pauses_ms, size_t n) {
  begin();
  for (int64_t i = 0, ms = 0; i <= (int64_t)n; i++) {
    bool fails = i < (int64_t)n && pauses_ms[i] < 0;
    struct call_attempt commit = AT(ms + 5, ms + 10, COMMIT, STATEMENT | (fails ? ATTEMPT_TRANSIENT : 0),
                                    .txn_number = i, .code = fails ? ERR_NoSuchTransaction : 0);
    call_joiner_add(joiner, (struct call_attempt[]){AT(ms, ms + 5, WRITE, CAUSAL, .txn_number = i)});
    call_joiner_add(joiner, &commit);
    if (i < (int64_t)n) ms += 10 + llabs(pauses_ms[i]);
  }
  struct call_figures total = measure(END_MS, NULL, 0).total;
  return counts(&total);
}

#define EXPECT_PACED(expected, ...) assert_string_equal(paced(NUMBERS(__VA_ARGS__)), expected)

static void test_a_transaction_after_a_pause_is_no_retry(void **state) {
  EXPECT_PACED("calls=2,failed=1,ms=10", -2000);
  EXPECT_PACED("calls=1,retried=1,ms=520", -500);
  EXPECT_PACED("calls=5,failed=1,ms=10", 30, 25, 40, -25);
  EXPECT_PACED("calls=4,retried=1,ms=25", 30, 25, 40, -5);
  EXPECT_PACED("calls=4,ms=45", 30, 1, 40, -25);
  EXPECT_PACED("calls=4,ms=220", 30, 25, 40, -200); // It has a backoff of its own.
  // The application has shown that it retries, so it is merely late the second time.
  EXPECT_PACED("calls=5,retried=1,ms=60", 30, 25, 40, -5, 30, -40);
}

static size_t gaps_after(const int64_t *pauses_ms, size_t n) {
  (void)paced(pauses_ms, n);
  return tally->n_gaps;
}

static void test_a_retry_that_looks_like_the_next_call_is_a_gap(void **state) {
  assert_int_equal(gaps_after((const int64_t[]){1, 1, 1, -1}, 4), 1);
  assert_non_null(strstr(tally->gaps->text, "shop sent a transaction"));
  assert_int_equal(gaps_after((const int64_t[]){30, 25, 40, -5}, 4), 0);
  assert_int_equal(gaps_after((const int64_t[]){-1}, 1), 0);
}

// A transaction with `earlier` arguments commits. The next one fails at 30 ms, and the last one begins with `flags` at `ms`.
static const char *pooled(uint64_t earlier, int flags, int64_t ms, uint64_t arguments) {
  return joined(LIST(AT(0, 5, WRITE, FIRST, .subject = earlier << 32), AT(5, 10, COMMIT, STATEMENT),
                     AT(20, 30, WRITE, FIRST | ATTEMPT_TRANSIENT, .code = ERR_LockTimeout, .txn_number = 1),
                     AT(ms, ms + 5, WRITE, flags, .txn_number = 2, .subject = arguments << 32),
                     AT(ms + 5, ms + 10, COMMIT, STATEMENT, .txn_number = 2)));
}

static void test_a_transaction_in_a_new_session_object_is_no_retry(void **state) {
  assert_string_equal(pooled(1, FIRST, 31, 2), "calls=3,failed=1,ms=10");
  assert_string_equal(pooled(1, FIRST, 80, 0), "calls=3,failed=1,ms=10");
  assert_string_equal(pooled(0, FIRST, 31, 0), "calls=3,failed=1,ms=10");
  // Nothing but a retry explains this one, which lacks causal consistency.
  assert_string_equal(pooled(1, FIRST, 31, 0), "calls=2,retried=1,ms=21");
  // The same object retries, although late and with other arguments.
  assert_string_equal(pooled(1, CAUSAL, 3000, 2), "calls=2,retried=1,ms=2990");
  // Without a reply, the object has no time that it could send.
  const struct call_attempt dropped = AT(0, 10, WRITE, FIRST | ATTEMPT_DROPPED);
  const struct call_attempt other = AT(20, 30, WRITE, FIRST, .txn_number = 1, .subject = 1UL << 32);
  EXPECT("calls=1,retried=1,ms=30", AT(0, 10, WRITE, FIRST | ATTEMPT_LEFT), other);
  EXPECT("calls=1,retried=1,ms=30", AT(0, 10, WRITE, FIRST | ATTEMPT_LEFT), AT(10, 15, ABORT, STATEMENT), other);
  EXPECT("calls=1,retried=1,ms=30", dropped, AT(20, 30, WRITE, FIRST, .txn_number = 1));
  EXPECT("calls=2,ms=10", dropped, other);
  // This application's new calls are identical too, so only the wait is counted.
  EXPECT("calls=2,ms=2010", AT(0, 5, WRITE, FIRST), AT(5, 10, COMMIT, STATEMENT),
         AT(2000, 2010, WRITE, FIRST | ATTEMPT_DROPPED, .txn_number = 1), AT(4000, 4005, WRITE, FIRST, .txn_number = 2),
         AT(4005, 4010, COMMIT, STATEMENT, .txn_number = 2));
}

// Like paced(), but each transaction has other arguments, and only the one at the position `causal` has afterClusterTime.
static const char *without_cluster_time(int64_t causal, const int64_t *pauses_ms, size_t n) {
  begin();
  for (int64_t i = 0, ms = 0; i <= (int64_t)n; i++) {
    bool fails = i < (int64_t)n && pauses_ms[i] < 0;
    struct call_attempt first =
        AT(ms, ms + 5, WRITE, i == causal ? CAUSAL : FIRST, .txn_number = i, .subject = (uint64_t)i << 32);
    struct call_attempt commit = AT(ms + 5, ms + 10, COMMIT, STATEMENT | (fails ? ATTEMPT_TRANSIENT : 0),
                                    .txn_number = i, .code = fails ? ERR_NoSuchTransaction : 0);
    call_joiner_add(joiner, &first);
    call_joiner_add(joiner, &commit);
    if (i < (int64_t)n) ms += 10 + llabs(pauses_ms[i]);
  }
  struct call_figures total = measure(END_MS, NULL, 0).total;
  return with_item(counts(&total), tally->n_gaps ? "gap" : NULL);
}

static void test_a_transaction_may_be_retried_without_causal_consistency(void **state) {
  assert_string_equal(without_cluster_time(-1, NUMBERS(100, 100, 100, -2)), "calls=4,ms=22,gap");
  assert_string_equal(without_cluster_time(-1, NUMBERS(1, 1, 1, -2)), "calls=5,failed=1,ms=10,gap");
  assert_non_null(strstr(tally->gaps->text, "counts as failed"));
  // These applications have shown that they give up, or that their retries have afterClusterTime.
  assert_string_equal(without_cluster_time(-1, NUMBERS(100, 100, 100, -100, -2)), "calls=6,failed=2,ms=10,gap");
  assert_string_equal(without_cluster_time(4, NUMBERS(100, 100, 100, -2, 100, -2)), "calls=6,failed=1,retried=1,ms=22");
}

static void test_arguments_that_only_a_retry_repeats_show_it(void **state) {
  begin();
  for (int64_t i = 0; i < 6; i++) {
    int64_t ms = i * 2000;
    struct call_attempt first =
        AT(ms, ms + 5, WRITE, FIRST, .txn_number = i, .subject = (uint64_t)BSON_MIN(i, 4) << 32);
    struct call_attempt commit = AT(ms + 5, ms + 10, COMMIT, STATEMENT | (i == 4 ? ATTEMPT_TRANSIENT : 0),
                                    .txn_number = i, .code = i == 4 ? ERR_NoSuchTransaction : 0);
    call_joiner_add(joiner, &first);
    call_joiner_add(joiner, &commit);
  }
  assert_string_equal(counts((struct call_figures[]){measure(END_MS, NULL, 0).total}), "calls=5,retried=1,ms=2010");
}

static void test_a_transaction_is_retried_after_the_deadline_of_a_statement(void **state) {
  EXPECT("calls=1,retried=1,ms=1620", AT(0, 1500, WRITE, FIRST | ATTEMPT_LEFT | DEADLINE, .max_time_ms = 1490),
         AT(1600, 1610, WRITE, FIRST, .txn_number = 1, .max_time_ms = 1499),
         AT(1610, 1620, COMMIT, STATEMENT, .txn_number = 1));
}

static void test_a_transaction_that_ends_after_a_read_is_a_write(void **state) {
  begin();
  call_joiner_add(joiner, (struct call_attempt[]){AT(0, 10, READ, FIRST | ATTEMPT_TRANSIENT, STEP_DOWN)});
  const int64_t *silent_ms = measure(END_MS, NULL, 0).total.applications->silent_ms;
  assert_true(silent_ms[CALL_READS] == -1 && silent_ms[CALL_WRITES] > 0);
}

static void test_a_commit_is_retried_with_its_number(void **state) {
  const struct call_attempt first = AT(0, 10, WRITE, FIRST);
  const struct call_attempt lost = AT(10, 1000, COMMIT, STATEMENT | ATTEMPT_DROPPED | ATTEMPT_IN_DOUBT);
  const struct call_attempt next = AT(3000, 3010, WRITE, CAUSAL, .txn_number = 1);
  const struct call_attempt commit = AT(3010, 3020, COMMIT, STATEMENT, .txn_number = 1);
  const struct call_attempt undone =
      AT(2000, 2010, COMMIT, STATEMENT | ATTEMPT_TRANSIENT, .code = ERR_NoSuchTransaction);
  EXPECT("calls=1,retried=1,ms=2010", first, lost, AT(2000, 2010, COMMIT, STATEMENT));
  EXPECT("calls=2,failed=1,doubt=1,ms=1000", first, lost, next, commit);
  EXPECT("calls=1,failed=1,retried=1,ms=2010", first, lost, undone);
  EXPECT("calls=1,retried=1,ms=3020", first, lost, undone, next, commit);
}

static void test_a_stream_resumes_in_any_session(void **state) {
  const struct call_attempt events = AT(0, 1, GET_MORE, STREAM, .events = 3);
  const struct call_attempt broken = AT(1000, 1000, GET_MORE, ATTEMPT_AWAITS | ATTEMPT_RETRIABLE, STEP_DOWN);
  EXPECT("calls=4,retried=1,ms=5000", events, broken, AT(5990, 6000, WATCH, RESUME, .session = 2));
  EXPECT("calls=5,failed=1,ms=10", events, broken, AT(5990, 6000, WATCH, STREAM, .session = 2));
  EXPECT("calls=5,failed=1,ms=10", events, broken, AT(5990, 6000, WATCH, RESUME, .session = 2, .subject = 2));
  EXPECT("calls=5,failed=1,ms=10", events, AT(1000, 1000, GET_MORE, 0, .code = ERR_ChangeStreamHistoryLost),
         AT(5990, 6000, WATCH, RESUME, .session = 2));
  // Closing a stream is no failure, and opening it again later is no retry.
  EXPECT("calls=4,ms=10", events, AT(500, 500, GET_MORE, ATTEMPT_AWAITS | ATTEMPT_LEFT), AT(5990, 6000, WATCH, RESUME));
  EXPECT("calls=3,ms=1", events, AT(500, 500, GET_MORE, ATTEMPT_AWAITS | STREAM),
         AT(900, 900, GET_MORE, ATTEMPT_AWAITS | ATTEMPT_RUNNING));
}

static void test_calls_without_a_known_end(void **state) {
  EXPECT("calls=1,unfinished=1,doubt=1,ms=900", AT(0, 900, WRITE, ATTEMPT_RUNNING | ATTEMPT_IN_DOUBT));
  EXPECT("calls=1,failed=1,doubt=1,ms=900", AT(0, 900, WRITE, ATTEMPT_RUNNING | ATTEMPT_LEFT | ATTEMPT_IN_DOUBT));
  // If a client disconnects during a quick call, that call has failed only if the application sends more calls later.
  EXPECT("", AT(0, 5, WRITE, ATTEMPT_LEFT));
  EXPECT("calls=2,failed=1,ms=5", AT(0, 5, WRITE, ATTEMPT_LEFT), AT(1000, 1001, WRITE, 0));
  // A quick command that was running at the last fetch has probably succeeded.
  begin();
  call_joiner_add(joiner, (struct call_attempt[]){AT(0, 2, WRITE, ATTEMPT_RUNNING | ATTEMPT_LOST | ATTEMPT_IN_DOUBT)});
  call_tally_gap(tally, 2000, 5000000, "The router ended.");
  assert_string_equal(counts((struct call_figures[]){measure(END_MS, NULL, 0).total}), "");
}

static void test_a_write_that_begins_after_the_script_is_not_in_doubt(void **state) {
  EXPECT("calls=1,unfinished=1,ms=900", AT(END_MS + 100, END_MS + 1000, WRITE, ATTEMPT_RUNNING | ATTEMPT_IN_DOUBT));
  EXPECT("calls=1,unfinished=1,doubt=1,ms=900",
         AT(END_MS - 100, END_MS + 800, WRITE, ATTEMPT_RUNNING | ATTEMPT_IN_DOUBT));
}

// --- connection pools ---

// `n` calls wait until 1,050 ms. The last one has begun at `latest_ms`. Returns the length of the gap that `next` causes, or 0.
static int64_t pool_gap_ms(size_t n, int64_t latest_ms, struct call_attempt next) {
  struct pools pools = {};
  struct call_attempt calls[4];
  begin();
  for (int64_t ms = 100; ms <= 1000; ms += 100) {
    for (size_t i = 0; i < n; i++) calls[i] = AT(i + 1 < n ? 0 : latest_ms, ms, WRITE, ATTEMPT_RUNNING);
    pools_examine(&pools,
                  &(struct attempt_batch){.running = calls, .n_running = n - (ms < latest_ms), .now_us = ms * 1000},
                  tally);
  }
  for (size_t i = 0; i < n; i++) calls[i] = AT(calls[i].start_us / 1000, 1050, WRITE, 0);
  pools_examine(&pools, &(struct attempt_batch){.ended = calls, .n_ended = n, .now_us = 1050000}, tally);
  pools_examine(&pools, &(struct attempt_batch){.ended = &next, .n_ended = 1, .now_us = 1200000}, tally);
  return tally->n_gaps ? tally->gaps->end_ms - tally->gaps->start_ms : 0;
}

static void test_a_call_that_follows_a_full_pool_shows_a_queue(void **state) {
  const struct call_attempt prompt = AT(1051, 1052, WRITE, 0);
  assert_int_equal(pool_gap_ms(4, 251, prompt), 800);
  assert_int_equal(pool_gap_ms(4, 251, AT(1051, 1052, WRITE, FIRST)), 800);
  assert_int_equal(pool_gap_ms(4, 251, AT(1080, 1081, WRITE, 0)), 0);
  assert_int_equal(pool_gap_ms(4, 251, AT(1051, 1052, WRITE, STATEMENT)), 0);
  assert_int_equal(pool_gap_ms(4, 251, AT(1051, 1052, GET_MORE, STREAM)), 0);
  assert_int_equal(pool_gap_ms(4, 990, prompt), 0); // The pool was still growing.
  assert_int_equal(pool_gap_ms(1, 0, prompt), 0);
}

// --- several daemons ---

static bool reply(size_t router, int64_t now_ms, const struct call_attempt *ended, size_t n,
                  const struct call_attempt *running, size_t n_running) {
  return attempt_order_add(order, routers[router],
                           &(struct attempt_batch){ended, running, n, n_running, now_ms * 1000});
}

static void idle(size_t router, int64_t from_ms, int64_t to_ms) {
  for (int64_t ms = from_ms; ms < to_ms; ms += 100) assert_true(reply(router, ms, NULL, 0, NULL, 0));
}

static const char *total_counts(void) {
  return counts((struct call_figures[]){measure(END_MS, NULL, 0).total});
}

static void test_a_paused_router_reports_an_attempt_after_its_retry(void **state) {
  begin();
  idle(0, 0, 1000);
  assert_true(
      reply(1, 2700, LIST(AT(2600, 2610, WRITE, NUMBERED), AT(2620, 2630, WRITE, NUMBERED, .txn_number = 1)), NULL, 0));
  idle(1, 2800, 20000);
  idle(0, 20000, 20100);
  assert_true(reply(0, 20100, LIST(AT(1100, 2600, WRITE, NUMBERED | ATTEMPT_LEFT)), NULL, 0));
  assert_string_equal(total_counts(), "calls=2,retried=1,ms=1510");
}

static void test_a_cut_router_reports_an_attempt_after_its_retry(void **state) {
  begin();
  for (int64_t ms = 100; ms < 3000; ms += 100)
    for (size_t i = 0; i < ROWS(routers); i++)
      assert_true(attempt_order_add(order, routers[i], &(struct attempt_batch){.now_us = ms * 1000, .is_cut = true}));
  assert_true(reply(1, 3000, LIST(AT(1600, 2990, READ, 0)), NULL, 0));
  assert_true(reply(0, 3010, LIST(AT(100, 1600, READ, ATTEMPT_LEFT)), NULL, 0));
  assert_string_equal(total_counts(), "calls=1,retried=1,ms=2890");
}

static void test_a_running_attempt_holds_back_its_session(void **state) {
  for (int is_killed = 0; is_killed < 2; is_killed++) {
    begin();
    assert_true(reply(1, 2700, LIST(AT(2600, 2610, WRITE, NUMBERED), AT(2620, 2630, WRITE, NUMBERED, .txn_number = 1)),
                      NULL, 0));
    idle(1, 2800, 9000);
    for (int64_t ms = 2700; ms < 9000; ms += 100)
      assert_true(reply(0, ms, NULL, 0, LIST(AT(1100, ms, WRITE, NUMBERED | ATTEMPT_RUNNING))));
    if (is_killed)
      attempt_order_lose(order, routers[0], true);
    else
      assert_true(reply(0, 9000, LIST(AT(1100, 9000, WRITE, NUMBERED)), NULL, 0));
    assert_string_equal(total_counts(), "calls=2,retried=1,ms=1510");
  }
}

// The first router is last seen with a waiting write after one second, and it returns after ten. The second one has `later`.
static const char *after_loss(int flags, bool has_died, struct call_attempt later) {
  begin();
  assert_true(reply(0, 1000, NULL, 0, LIST(AT(100, 1000, WRITE, flags | ATTEMPT_RUNNING))));
  assert_true(reply(1, 20000, LIST(later), NULL, 0));
  attempt_order_lose(order, routers[0], has_died);
  call_tally_gap(tally, 1000000, 10000000, "The router ended.");
  call_tally_unobserved(tally, 9950000, 10000000);
  // Another call of its session passes `later` to the tally.
  assert_true(reply(1, 20000, LIST(AT(19000, 19000, GET_MORE, STREAM, .session = 2)), NULL, 0));
  return total_counts();
}

static void test_a_call_fails_with_its_daemon_unless_it_may_have_gone_on(void **state) {
  const struct call_attempt soon = AT(2000, 2001, WRITE, 0, .session = 2),
                            late = AT(9990, 9991, WRITE, 0, .session = 2);
  assert_string_equal(after_loss(0, true, late), "calls=2,failed=1,ms=900");
  assert_string_equal(after_loss(0, false, late), "calls=2,unfinished=1,ms=900");
  // A driver would have discarded the session after a network error.
  assert_string_equal(after_loss(0, true, AT(2000, 2001, WRITE, 0)), "calls=2,unfinished=1,ms=900");
  const struct call_attempt stuck = AT(0, 1000, WRITE, ATTEMPT_LOST),
                            statement = AT(0, 1000, READ, FIRST | ATTEMPT_LOST);
  EXPECT("calls=2,failed=1,ms=1000", stuck, AT(2000, 2001, WRITE, 0));
  const struct call_attempt abort = AT(1000, 1010, ABORT, STATEMENT);
  EXPECT("calls=1,retried=1,ms=1030", statement, abort, AT(1020, 1030, READ, CAUSAL, .txn_number = 1));
  EXPECT("calls=2,ms=1010", statement, abort, AT(1200, 1210, READ, CAUSAL, .txn_number = 1));
  EXPECT("calls=2,failed=1,ms=1010", statement, abort, AT(1200, 1210, READ, FIRST, .txn_number = 1),
         AT(1210, 1220, COMMIT, STATEMENT, .txn_number = 1));
  assert_string_equal(after_loss(NUMBERED, true, soon), "calls=2,failed=1,ms=900");
  assert_string_equal(after_loss(NUMBERED, true, late), "calls=2,unfinished=1,ms=900");
  assert_string_equal(after_loss(NUMBERED, true, AT(2000, 2001, READ, 0, .session = 2)), "calls=2,unfinished=1,ms=900");
  assert_string_equal(after_loss(FIRST, true, AT(9990, 9991, ABORT, STATEMENT)), "calls=1,failed=1,ms=9891");
}

static void test_a_brief_call_fails_if_its_daemon_has_withheld_the_reply(void **state) {
  enum { WITHHELD = ATTEMPT_DROPPED | ATTEMPT_LOST };
  const struct call_attempt retryable = AT(0, 5, WRITE, WITHHELD | NUMBERED),
                            other = AT(3000, 3001, WRITE, 0, .session = 2);
  EXPECT("calls=1,failed=1,ms=5", AT(0, 5, WRITE, WITHHELD));
  EXPECT("calls=1,retried=1,ms=3001", retryable, AT(3000, 3001, WRITE, NUMBERED));
  EXPECT("calls=2,failed=1,ms=5", retryable, other);
  EXPECT("calls=2,failed=1,ms=5", retryable, AT(3000, 3001, WRITE, NUMBERED, .txn_number = 1));
  // The driver may still be looking for a server.
  EXPECT("calls=1,unfinished=1,ms=5", retryable);
  EXPECT("calls=2,unfinished=1,ms=5", retryable, AT(END_MS - 200, END_MS - 199, WRITE, 0, .session = 2));
}

static void test_an_attempt_that_comes_too_late_is_not_a_failure(void **state) {
  enum { BATCH = 10000, BATCHES = 30 };
  begin();
  struct call_attempt *batch = arena_alloc(memory, BATCH * sizeof *batch);
  idle(0, 0, 1000);
  assert_true(reply(1, 2700, LIST(AT(2600, 2610, WRITE, NUMBERED)), NULL, 0));
  for (int64_t ms = 3000; ms < 3000 + BATCHES * 100; ms += 100) {
    for (size_t i = 0; i < BATCH; i++) batch[i] = AT(ms, ms, READ, 0, .session = 1 + i);
    assert_true(reply(1, ms, batch, BATCH, NULL, 0));
  }
  assert_false(reply(0, 9000, LIST(AT(1100, 2600, WRITE, NUMBERED | ATTEMPT_LEFT)), NULL, 0));
  assert_string_equal(total_counts(), TEXT("calls=%d,ms=10", BATCH * BATCHES + 1));
}

// --- spans ---

static void add(struct call_attempt a) {
  call_joiner_add(joiner, &a);
}

static void test_a_call_counts_in_each_span_that_it_overlaps(void **state) {
  static const struct call_span spans[] = {{5000, 7000}, {2000, 3000}, {9000, 9500}};
  begin();
  add(AT(1000, 1001, READ, 0));
  add(AT(2500, 6000, WRITE, ATTEMPT_IN_DOUBT, .code = ERR_MaxTimeMSExpired));
  add(AT(6500, 6501, WRITE, ATTEMPT_OWN_ERROR, .code = ERR_DuplicateKey));
  call_tally_gap(tally, 9100000, 9200000, "Inside.");
  call_stories_add(stories, 2500001, JSON("{'command':'insert','start':2500,'ms':3500,'code':50,'error':'E'}"), true);
  struct call_results r = measure(10000, spans, ROWS(spans));
  assert_string_equal(counts(&r.rows[0]), "calls=2,failed=1,own=1,doubt=1,ms=3500");
  assert_string_equal(counts(&r.rows[1]), "calls=1,failed=1,doubt=1,ms=3500");
  assert_string_equal(counts(&r.rows[2]), "");
  assert_string_equal(counts(&r.outside), "calls=1,ms=1");
  assert_string_equal(counts(&r.total), "calls=3,failed=1,own=1,doubt=1,ms=3500");
  assert_string_equal(r.total.applications->errors[0], "MaxTimeMSExpired");
  assert_string_equal(r.total.applications->own_error_names[0], "DuplicateKey");
  assert_string_equal(TEXT("%zu%zu%zu%zu", r.rows[0].n_gaps, r.rows[2].n_gaps, r.outside.n_gaps, r.total.n_gaps),
                      "0101");
  assert_int_equal(r.rows[0].n_examples, 1);
  assert_parts(r.rows[0].examples->text, "insert: |The client got E");
  struct call_series s = call_tally_series(memory, tally, 0, 11);
  assert_string_equal(TEXT("%zu %ld %ld %ld %g %g", s.n, s.step_ms, s.points[6].completed, s.points[6].failed,
                           s.points[6].median_ms, s.points[6].p99_ms),
                      "11 1000 1 1 1.024 3500");
}

static void test_a_silence_belongs_to_the_spans_that_it_meets(void **state) {
  static const struct call_span spans[] = {{5000, 7000}, {15000, 16000}, {18000, 19000}};
  begin();
  for (int64_t ms = 3000; ms <= 30000; ms += 100) {
    add(AT(ms, ms, WRITE, 0, .code = ms > 4000 && ms < 12000 ? ERR_MaxTimeMSExpired : 0));
    add(AT(ms, ms, GET_MORE, STREAM | ATTEMPT_AWAITS, .events = ms < 15000, .session = 2));
  }
  struct call_results r = measure(30000, spans, ROWS(spans));
  const struct call_figures *all[] = {&r.rows[0], &r.rows[1], &r.rows[2], &r.outside, &r.total};
  const char *text = "";
  for (size_t i = 0; i < ROWS(all); i++) {
    const int64_t *ms = all[i]->applications->silent_ms;
    text = with_item(text, TEXT("%ld/%ld/%ld", ms[CALL_READS], ms[CALL_WRITES], ms[CALL_EVENTS]));
  }
  assert_string_equal(text, "-1/7000/0,-1/0/3000,-1/0/12000,-1/900/0,-1/7900/15000");
}

static void test_further_applications_share_an_entry(void **state) {
  begin();
  for (int i = 0; i < 1000; i++)
    add(AT(0, 1, READ, 0, .application = call_tally_application(tally, TEXT("app %d", i))));
  struct call_figures total = measure(END_MS, NULL, 0).total;
  assert_int_equal(total.n_applications, CALLS_MAX_APPLICATIONS); // "shop" has no call
  assert_string_equal(total.applications->app, CALLS_FURTHER_APPLICATIONS);
  assert_int_equal(total.applications->calls, 1000 - (CALLS_MAX_APPLICATIONS - 1));
}

// 50 applications make 5,000 calls a second for 30 minutes. During each of 100 faults, the calls are slow and a tenth of them
// fail. One of the routers is silent in the second half, and most sessions are new.
static void test_a_long_run_stays_below_100_mb(void **state) {
  enum { RUN_MS = 1800000, BATCH = 500, FAULTS = 100, PERIOD_MS = RUN_MS / FAULTS, FAULT_MS = 6000 };
  begin();
  struct call_attempt batch[BATCH];
  struct call_span spans[FAULTS];
  int64_t failed = 0;
  uint64_t random = 1;
  for (int i = 1; i < CALLS_MAX_APPLICATIONS; i++) (void)call_tally_application(tally, TEXT("app %d", i));
  for (int64_t i = 0; i < FAULTS; i++) spans[i] = (struct call_span){i * PERIOD_MS, i * PERIOD_MS + FAULT_MS};
  const bson_t *request = JSON("{'command':'insert','app':'shop','ns':'shop.orders','ms':900,'code':50,'error':'E'}");
  for (int64_t ms = 100; ms <= RUN_MS; ms += 100) {
    bool has_fault = ms % PERIOD_MS < FAULT_MS;
    for (size_t i = 0; i < BATCH; i++) {
      uint64_t r = splitmix64(&random);
      bool fails = has_fault && r % 10 == 0;
      batch[i] = AT(ms - (int64_t)(r >> 8) % (has_fault ? BSON_MIN(ms, 3000) : 100), ms, WRITE, 0,
                    .code = fails ? ERR_MaxTimeMSExpired : 0, .session = 1 + (r >> 40) % (i % 8 ? 100 : 1000000),
                    .application = (uint8_t)(i % CALLS_MAX_APPLICATIONS));
      failed += fails;
    }
    for (size_t i = 0; has_fault && i < 10; i++) call_stories_add(stories, splitmix64(&random), request, true);
    assert_true(reply(0, ms, batch, BATCH, NULL, 0));
    if (ms < RUN_MS / 2) idle(1, ms, ms + 1);
  }
  struct call_figures total = measure(RUN_MS, spans, FAULTS).total;
  int64_t calls = 0;
  for (size_t i = 0; i < total.n_applications; i++) {
    calls += total.applications[i].calls;
    failed -= total.applications[i].failed;
  }
  assert_int_equal(calls, RUN_MS / 100 * BATCH);
  assert_int_equal(failed, 0);
  struct rusage usage;
  assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
  print_message("The process has used %ld MB.\n", usage.ru_maxrss / 1024);
#ifndef __SANITIZE_ADDRESS__
  assert_true(usage.ru_maxrss < 85 * 1024); // The rest of `watch` needs less than 15 MB.
#endif
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_a_retryable_write_has_the_same_session_and_number),
      cmocka_unit_test(test_a_read_is_retried_once_with_an_identical_command),
      cmocka_unit_test(test_a_read_after_the_usual_pause_is_no_retry),
      cmocka_unit_test(test_a_read_that_may_be_a_retry_or_the_next_one_is_a_gap),
      cmocka_unit_test(test_timeoutms_allows_further_retries_until_its_deadline),
      cmocka_unit_test(test_a_go_query_does_not_show_its_deadline),
      cmocka_unit_test(test_a_transaction_is_one_call_with_its_retries),
      cmocka_unit_test(test_a_transaction_after_a_pause_is_no_retry),
      cmocka_unit_test(test_a_retry_that_looks_like_the_next_call_is_a_gap),
      cmocka_unit_test(test_a_transaction_in_a_new_session_object_is_no_retry),
      cmocka_unit_test(test_a_transaction_may_be_retried_without_causal_consistency),
      cmocka_unit_test(test_arguments_that_only_a_retry_repeats_show_it),
      cmocka_unit_test(test_a_transaction_is_retried_after_the_deadline_of_a_statement),
      cmocka_unit_test(test_a_transaction_that_ends_after_a_read_is_a_write),
      cmocka_unit_test(test_a_commit_is_retried_with_its_number),
      cmocka_unit_test(test_a_stream_resumes_in_any_session),
      cmocka_unit_test(test_calls_without_a_known_end),
      cmocka_unit_test(test_a_write_that_begins_after_the_script_is_not_in_doubt),
      cmocka_unit_test(test_a_call_that_follows_a_full_pool_shows_a_queue),
      cmocka_unit_test(test_a_paused_router_reports_an_attempt_after_its_retry),
      cmocka_unit_test(test_a_cut_router_reports_an_attempt_after_its_retry),
      cmocka_unit_test(test_a_running_attempt_holds_back_its_session),
      cmocka_unit_test(test_a_call_fails_with_its_daemon_unless_it_may_have_gone_on),
      cmocka_unit_test(test_a_brief_call_fails_if_its_daemon_has_withheld_the_reply),
      cmocka_unit_test(test_an_attempt_that_comes_too_late_is_not_a_failure),
      cmocka_unit_test(test_a_call_counts_in_each_span_that_it_overlaps),
      cmocka_unit_test(test_a_silence_belongs_to_the_spans_that_it_meets),
      cmocka_unit_test(test_further_applications_share_an_entry),
      LONG_ONLY(cmocka_unit_test(test_a_long_run_stays_below_100_mb)),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
