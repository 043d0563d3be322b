// Retryable-write records: found again, bounded, taken along with a range.
#include "common/base/fast_hash.h"
#include "common/store/internal.h"
#include "common/store/session_names.h"
#include "common/store/session_scan.h"
#include "tests/support/environment.h"
#include "tests/unit/common/store/fixture.h"

static const uint8_t ALICE[16] = {1}, BOB[16] = {2};

static void record(struct fixture *f, const uint8_t lsid[16], int64_t txn, int32_t stmt, int n, const struct key *key) {
  change_session(f->list, lsid, txn, stmt, json(f, "{\"n\": %d}", n), key ? coll(f, UUID_A) : NULL, key);
  apply(f);
}

// What the statement answered; -1: it was not executed.
static int64_t answer(struct fixture *f, const uint8_t lsid[16], int64_t txn, int32_t stmt) {
  const bson_t *reply = store_session_statement(f->s, f->a, lsid, txn, stmt);
  return reply ? doc_i64(reply, "n", -2) : -1;
}

static void test_records(void **state) {
  struct fixture *f = *state;
  assert_int_equal(store_session_txn_number(f->s, ALICE), -1);
  record(f, ALICE, 5, 0, 50, NULL);
  record(f, ALICE, 5, 1, 51, NULL);
  record(f, BOB, 1, 0, 10, NULL);
  assert_int_equal(store_session_txn_number(f->s, ALICE), 5);
  assert_int_equal(answer(f, ALICE, 5, 0), 50);
  assert_int_equal(answer(f, ALICE, 5, 1), 51);
  assert_int_equal(answer(f, ALICE, 5, 2), -1);
  assert_int_equal(answer(f, ALICE, 6, 0), -1);
  assert_int_equal(answer(f, BOB, 1, 0), 10);
  reopen(f);
  assert_int_equal(answer(f, ALICE, 5, 1), 51);
  record(f, ALICE, 6, 1, 61, NULL); // the next transaction number: what was before goes
  assert_int_equal(answer(f, ALICE, 5, 0), -1);
  assert_int_equal(answer(f, ALICE, 6, 0), -1);
  assert_int_equal(answer(f, ALICE, 6, 1), 61);
  record(f, ALICE, 4, 0, 40, NULL); // of a chunk that came late
  assert_int_equal(store_session_txn_number(f->s, ALICE), 6);
  assert_int_equal(answer(f, ALICE, 6, 1), 61);
  record(f, ALICE, 7, 1, 71, NULL);
  record(f, ALICE, 8, 0, 80, NULL);
  assert_int_equal(answer(f, ALICE, 8, 0), 80);
  reopen(f);
  assert_int_equal(store_session_txn_number(f->s, ALICE), 8);
  assert_int_equal(answer(f, ALICE, 8, 1), -1);
}

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS };

// Lets another session write after each of `n` changes of the wall clock.
static void write_after_steps(struct fixture *f, int n, int64_t step_ms) {
  for (int i = 0; i < n; i++) {
    f->wall += step_ms;
    record(f, BOB, store_session_txn_number(f->s, BOB) + 1, 0, 20, NULL);
  }
}

// A member that restarts must remove a session at the same entry as a member that does not.
static void test_a_step_counts_as_one_minute(void **state) {
  static const int64_t steps_ms[] = {MINUTE_MS, HOUR_MS, -3 * HOUR_MS, 500 * HOUR_MS};
  struct fixture *f = *state;
  for (size_t i = 0; i < 2 * sizeof steps_ms / sizeof *steps_ms; i++) {
    record(f, ALICE, 1, 0, 10, NULL);
    write_after_steps(f, 1, steps_ms[i / 2]);
    record(f, ALICE, 1, 1, 11, NULL);
    write_after_steps(f, 1, steps_ms[i / 2]);
    if (i % 2) reopen(f);
    write_after_steps(f, 30, MINUTE_MS);
    assert_int_equal(answer(f, ALICE, 1, 0), 10);
    write_after_steps(f, 1, MINUTE_MS);
    assert_int_equal(store_session_txn_number(f->s, ALICE), -1);
  }
  reopen(f);
  assert_int_equal(store_session_txn_number(f->s, ALICE), -1);
}

static void test_primaries_with_different_clocks(void **state) {
  struct fixture *f = *state;
  record(f, ALICE, 1, 0, 10, NULL);
  write_after_steps(f, 1, MINUTE_MS);
  for (int i = 0; i < 100; i++) write_after_steps(f, 1, i % 2 ? -HOUR_MS : HOUR_MS);
  assert_int_equal(answer(f, ALICE, 1, 0), 10);
}

static void test_sessions_of_an_earlier_release(void **state) {
  struct fixture *f = *state;
  record(f, ALICE, 1, 0, 10, NULL);
  write_after_steps(f, 1, (int64_t)20 * MINUTE_MS);
  db_meta_remove(&f->s->catalog, "session_minutes");
  reopen(f);
  write_after_steps(f, 11, HOUR_MS);
  assert_int_equal(answer(f, ALICE, 1, 0), 10);
  write_after_steps(f, 1, MINUTE_MS);
  assert_int_equal(answer(f, ALICE, 1, 0), -1);

  record(f, ALICE, 2, 0, 20, NULL);
  db_meta_set_i64(&f->s->catalog, "sessions_expired", (f->wall + HOUR_MS) / MINUTE_MS); // its clock was once ahead
  reopen(f);
  write_after_steps(f, 1, MINUTE_MS);
  assert_int_equal(answer(f, ALICE, 2, 0), 20);
}

static void test_records_of_a_range(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  for (uint8_t i = 0; i < 10; i++) {
    uint8_t lsid[16] = {100, i};
    struct key k = num(f, i);
    record(f, lsid, i >= 3 && i < 6, 0, i, &k); // the transaction number 0 needs no marker
  }
  record(f, BOB, 0, 0, 99, NULL); // of no collection
  bson_t array;
  bson_init(&array);
  assert_false(session_scan_next(session_scan_range(f->a, f->s, coll(f, UUID_A), num(f, 3), num(f, 6)), &array));
  assert_int_equal(bson_count_keys(&array), 3);
  bson_iter_t it;
  assert_true(bson_iter_init(&it, &array) && bson_iter_next(&it));
  bson_t row, reply;
  iter_doc(&row, &it);
  uint8_t lsid[16];
  assert_true(doc_uuid(&row, "l", lsid));
  assert_int_equal(lsid[1], 3);
  assert_int_equal(doc_i64(&row, "t", 0), 1);
  assert_true(doc_doc(&row, "r", &reply));
  assert_int_equal(doc_i64(&reply, "n", -1), 3);
  struct key min = extreme(f, BSON_TYPE_MINKEY), max = extreme(f, BSON_TYPE_MAXKEY);
  assert_false(session_scan_next(session_scan_range(f->a, f->s, coll(f, UUID_A), min, max), &array));
  assert_int_equal(bson_count_keys(&array), 13);
  bson_destroy(&array);
}

// A page after the other, each record once.
static void test_many_records(void **state) {
  enum { MANY = 2500 };
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  struct key k = num(f, 1);
  for (int i = 0; i < MANY; i++) record(f, BOB, 1, i, i, &k);
  int pages = 1;
  bson_t array;
  bson_init(&array);
  struct key min = extreme(f, BSON_TYPE_MINKEY), max = extreme(f, BSON_TYPE_MAXKEY);
  struct session_scan *scan = session_scan_range(f->a, f->s, coll(f, UUID_A), min, max);
  while (session_scan_next(scan, &array)) pages++;
  assert_true(pages > 2);
  assert_int_equal(bson_count_keys(&array), MANY);
  bson_destroy(&array);
}

static struct session_scan *scan_for(struct fixture *f, const char *name, const char *recipient,
                                     const uint8_t *except) {
  const char **recipients = arena_memdup(f->a, &recipient, sizeof recipient);
  return session_scan_names(f->a, f->s, &(struct name_selection){name, except, recipients, 1});
}

static uint32_t count_records(struct fixture *f, struct session_scan *scan) {
  bson_t *array = arena_bson(f->a);
  while (session_scan_next(scan, array)) continue;
  return bson_count_keys(array);
}

static uint32_t deliver(struct fixture *f, struct session_scan *scan) {
  uint32_t n = count_records(f, scan);
  session_scan_delivered(scan);
  return n;
}

static void test_only_recent_records_follow_a_name(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  struct key k = num(f, 1);
  record(f, ALICE, 1, 0, 10, &k);
  write_after_steps(f, 20, HOUR_MS);
  record(f, ALICE, 1, 1, 11, &k);
  assert_int_equal(count_records(f, scan_for(f, "db.a", "sh2", NULL)), 2);
  write_after_steps(f, 20, MINUTE_MS);
  assert_int_equal(count_records(f, scan_for(f, "db.a", "sh2", NULL)), 1);
}

static void test_records_are_delivered_once(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  struct key k = num(f, 1);
  record(f, ALICE, 1, 0, 1, &k);
  // Omitted records and a failed delivery do not count as delivered.
  assert_int_equal(deliver(f, scan_for(f, "db", "sh2", NULL)), 0);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", UUID_A)), 0);
  assert_int_equal(count_records(f, scan_for(f, "db.a", "sh2", NULL)), 1);
  // Neither does a record that is written during the delivery.
  struct session_scan *scan = scan_for(f, "db.a", "sh2", NULL);
  record(f, BOB, 1, 0, 1, &k);
  assert_int_equal(deliver(f, scan), 1);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", NULL)), 1);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", NULL)), 0);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh3", NULL)), 2);
  record(f, ALICE, 2, 0, 1, &k);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", NULL)), 1);
  reopen(f);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", UUID_A)), 0);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", NULL)), 2);
}

static void test_session_reaches_the_excepted_collection(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  change_session(f->list, ALICE, 1, 0, json(f, "{\"n\": %d, \"$ns\": \"db.a\"}", 1), NULL, NULL);
  apply(f);
  assert_int_equal(count_records(f, scan_for(f, "db.a", "sh2", UUID_A)), 1);
  struct session_scan *scan = scan_for(f, "db.a", "sh2", UUID_A);
  struct key k = num(f, 1);
  for (int32_t i = 0; i < 200; i++) record(f, ALICE, 2, i, 1, &k);
  assert_int_equal(deliver(f, scan), 0);
  assert_int_equal(deliver(f, scan_for(f, "db.a", "sh2", NULL)), 1); // the marker
}

static void assert_same_records(struct fixture *f, int32_t statements) {
  int64_t txn = store_session_txn_number(f->s, BOB);
  assert_int_equal(store_session_txn_number(f->s, ALICE), txn);
  for (int32_t stmt = 0; stmt < statements; stmt++) {
    struct shard_point together = {0}, alone = {0};
    assert_int_equal(answer(f, ALICE, txn, stmt), answer(f, BOB, txn, stmt));
    assert_int_equal(store_session_wrote_to(f->s, ALICE, txn, stmt, UUID_A),
                     store_session_wrote_to(f->s, BOB, txn, stmt, UUID_A));
    assert_int_equal(store_session_key(f->s, f->a, ALICE, txn, stmt, &together),
                     store_session_key(f->s, f->a, BOB, txn, stmt, &alone));
    assert_int_equal(key_compare(together.key, alone.key), 0);
  }
}

// ALICE gets many records in one entry, and BOB gets the same records in one entry each.
static void test_records_of_one_entry(void **state) {
  enum { ROUNDS = 60, RECORDS = 100, RARELY = 50 };
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  create(f, UUID_B, "db.b", 2, "{\"x\": 1}", "[]");
  for (uint64_t round = 0; round < ROUNDS; round++) {
    for (int alone = 0; alone < 2; alone++) {
      uint64_t random = test_seed() * ROUNDS + round;
      int64_t txn = (int64_t)round;
      for (int32_t i = 0; i < RECORDS; i++) {
        struct key k = num(f, i);
        txn += splitmix64(&random) % ((uint64_t)RARELY * 4) == 0;
        int32_t stmt = splitmix64(&random) % RARELY ? i : i / 2;
        const bson_t *reply = json(f, "{\"n\": %d}", splitmix64(&random) % RARELY != 0);
        struct collection *c = coll(f, splitmix64(&random) % RARELY ? UUID_A : UUID_B);
        change_session(f->list, alone ? BOB : ALICE, txn, stmt, reply, c, splitmix64(&random) % RARELY ? &k : NULL);
        if (alone) apply(f);
      }
      apply(f);
    }
    if (round % 10 == 0) reopen(f);
    assert_same_records(f, RECORDS);
  }
}

static void test_new_shard_key_within_an_entry(void **state) {
  struct fixture *f = *state;
  struct shard_point at;
  create(f, UUID_A, "db.a", 1, "{\"x\": 1}", "[]");
  struct key k = num(f, 1);
  for (int32_t i = 0; i < 3; i++) change_session(f->list, ALICE, 1, i, json(f, "{\"n\": 1}"), coll(f, UUID_A), &k);
  change_shard_key(f->list, UUID_A, json(f, "{\"y\": 1}"));
  apply(f);
  assert_int_equal(answer(f, ALICE, 1, 2), 1);
  assert_false(store_session_key(f->s, f->a, ALICE, 1, 2, &at));
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_records, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_a_step_counts_as_one_minute, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_primaries_with_different_clocks, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_sessions_of_an_earlier_release, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_only_recent_records_follow_a_name, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_records_of_a_range, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_many_records, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_records_are_delivered_once, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_session_reaches_the_excepted_collection, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_records_of_one_entry, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_new_shard_key_within_an_entry, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
