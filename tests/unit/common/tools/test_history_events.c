// The ring of records, and an observer's view of it across repetitions, restarts and different clocks.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/bson/doc_array.h"
#include "common/bson/record_ring.h"
#include "common/tools/observer/history_events.h"

enum { ORIGIN_MS = 1000000 };

struct fixture {
  struct arena *arena;
  struct record_ring ring;
  struct history_cursor cursor;
};

static int set_up(void **state) {
  static struct fixture f;
  f = (struct fixture){.arena = arena_new()};
  *state = &f;
  return 0;
}

static int tear_down(void **state) {
  struct fixture *f = *state;
  record_ring_free(&f->ring);
  arena_free(f->arena);
  return 0;
}

static void add(struct fixture *f, int64_t ms, uint64_t key) {
  record_ring_add(&f->ring, 1000 * ms, key, arena_bson(f->arena));
}

// The daemon replies at its own time `daemon_ms`, between the two times of the observer.
static const bson_t *fetch(struct fixture *f, double sent_ms, int64_t daemon_ms, double received_ms) {
  bson_t *request = arena_bson(f->arena), *reply = arena_bson(f->arena), *event = arena_bson(f->arena);
  history_append_request(&f->cursor, request);
  record_ring_reply(&f->ring, 1000 * daemon_ms, request, reply);
  bool has_records =
      history_take_reply(&f->cursor, reply, (struct history_fetch){sent_ms, received_ms, ORIGIN_MS}, event);
  assert_int_equal(has_records, doc_has(event, "records"));
  return event;
}

// Lists a field of each record, or 0 if the record lacks it.
static const char *column(struct fixture *f, const bson_t *event, const char *field) {
  const char *text = "";
  bson_t record;
  for (struct array_reader r = array_at(event, "records"); array_next_doc(&r, &record);)
    text = arena_printf(f->arena, "%s%s%.0f", text, *text ? " " : "", doc_double(&record, field, 0));
  return text;
}

static void test_repetitions_keep_the_first_two_and_the_newest(void **state) {
  struct fixture *f = *state;
  add(f, 0, 0);
  for (int round = 1; round <= 1000; round++) add(f, 1000L * round, 7);
  add(f, 1000L * 1000 + RING_REPEAT_MS, 7);
  const bson_t *event = fetch(f, 0, 0, 0);
  assert_string_equal(column(f, event, "n"), "1 2 3 1001 1002");
  assert_string_equal(column(f, event, "count"), "0 0 2 1000 0");
  assert_false(doc_has(event, "gap"));
}

static void test_each_record_is_fetched_once(void **state) {
  struct fixture *f = *state;
  add(f, 0, 0);
  assert_string_equal(column(f, fetch(f, 0, 0, 0), "n"), "1");
  assert_string_equal(column(f, fetch(f, 0, 0, 0), "n"), "");
  for (int i = 0; i < RING_RECORDS; i++) add(f, 0, 0);
  assert_false(doc_has(fetch(f, 0, 0, 0), "gap"));
  for (int i = 0; i <= RING_RECORDS; i++) add(f, 0, 0);
  assert_true(doc_has(fetch(f, 0, 0, 0), "gap"));
  record_ring_free(&f->ring); // The daemon restarts.
  assert_string_equal(column(f, fetch(f, 0, 0, 0), "n"), "");
  add(f, 0, 0);
  assert_string_equal(column(f, fetch(f, 0, 0, 0), "n"), "1");
}

static void expect_clock(struct fixture *f, double sent_ms, int64_t daemon_ms, double received_ms, int64_t ahead_ms,
                         int64_t error_ms) {
  add(f, daemon_ms - 1, 0);
  const bson_t *event = fetch(f, sent_ms, daemon_ms, received_ms);
  assert_int_equal(doc_i64(event, "offset", -1), ORIGIN_MS + ahead_ms);
  assert_int_equal(doc_i64(event, "error", -1), error_ms);
  assert_string_equal(column(f, event, "time"), arena_printf(f->arena, "%ld", ORIGIN_MS + ahead_ms + daemon_ms - 1));
}

static void test_offsets(void **state) {
  expect_clock(*state, 5100, 100, 5120, 5010, 10);
  expect_clock(*state, 5206, 200, 5290, 5013, 7); // Each fetch can narrow the bounds.
  expect_clock(*state, 9300, 300, 9304, 9002, 2); // The daemon's machine was suspended.
  expect_clock(*state, 100, 400, 900, 0, 500);    // A slow fetch does not prove that the clock is shared.
  expect_clock(*state, 999, 1000, 1008, 0, 0);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_repetitions_keep_the_first_two_and_the_newest, set_up, tear_down),
      cmocka_unit_test_setup_teardown(test_each_record_is_fetched_once, set_up, tear_down),
      cmocka_unit_test_setup_teardown(test_offsets, set_up, tear_down),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
