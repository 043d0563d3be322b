// Deferred commits, the shared page cache, and the release of memory and WAL space. The tests pass the time to the
// policy, so they do not depend on the machine's speed.
#include "common/base/tunables.h"
#include "common/store/backpressure.h"
#include "common/store/files/page_cache.h"
#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"

enum { MIB = 1 << 20, KEY_BYTES = 200, BATCH = 50, LOADED = 12000 };

static struct db *db_of(struct fixture *f) {
  return coll(f, UUID_A)->files[0]->handle->table.db;
}

static void insert_random(struct fixture *f, int n) {
  for (int i = 0; i < n; i++) {
    char key[KEY_BYTES];
    bson_t doc = BSON_INITIALIZER;
    int32_t rid = ++f->turn;
    (void)snprintf(key, sizeof key, "%08x%0190d", (uint32_t)rid * 2654435761U, 0);
    BSON_APPEND_INT32(&doc, "_id", rid);
    BSON_APPEND_UTF8(&doc, "k", key);
    change_put(f->list, coll(f, UUID_A), 1, rid, &doc);
    bson_destroy(&doc);
  }
  apply(f);
}

// Loads an index of about 3 MiB and commits it.
static struct db *load(struct fixture *f) {
  f->s->limits.pending_cost = 0;
  f->s->limits.commit_dirty = MIB / 2;
  f->s->limits.defer_from = MIB / 8;
  create(f, UUID_A, "db.a", 1, "{}", "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"k\": 1}, \"name\": \"k_1\"}}]");
  while (f->turn < LOADED) insert_random(f, BATCH);
  store_commit_all(f->s);
  return db_of(f);
}

// Dirties about 1.5 MiB of pages with 0.15 MiB of entries.
static void scatter(struct fixture *f) {
  for (int i = 0; i < 10; i++) {
    insert_random(f, BATCH);
    db_of(f)->began_apply_us = f->s->policy.apply_us;
  }
}

static bool is_intact(struct fixture *f) {
  struct db *d = db_of(f);
  sqlite3 *sql = NULL;
  sqlite3_stmt *q = NULL;
  const char *check = "SELECT (SELECT count(*) FROM index_1) FROM pragma_quick_check WHERE quick_check = 'ok'";
  bool ok = sqlite3_open_v2(d->path, &sql, SQLITE_OPEN_READONLY, NULL) == SQLITE_OK &&
            sqlite3_prepare_v2(sql, check, -1, &q, NULL) == SQLITE_OK && sqlite3_step(q) == SQLITE_ROW &&
            sqlite3_column_int(q, 0) == f->turn;
  sqlite3_finalize(q);
  sqlite3_close(sql);
  return ok;
}

static void test_reasons_to_commit(void **state) {
  struct fixture *f = *state;
  struct db *d = load(f);
  uint64_t committed = d->committed;
  scatter(f);
  int64_t now = d->since_ms;
  assert_true(d->dirty_bytes > 2 * f->s->limits.commit_dirty);
  store_commit_due(f->s, now + tunables.commit_ms);
  assert_int_equal(d->committed, committed);
  assert_null(policy_next_due(f->s, now));

  assert_null(policy_next_due(f->s, now + 10000)); // a bulk load pauses
  f->s->policy.single_writes += 32;
  assert_ptr_equal(policy_next_due(f->s, now + tunables.commit_ms), d); // single writes pause
  d->written = true;
  assert_null(policy_next_due(f->s, now + tunables.commit_ms));
  f->s->policy.single_writes -= 32;
  d->written = true;
  assert_ptr_equal(policy_next_due(f->s, now + 30000), d); // the transaction is old

  d->written = true;
  d->began_apply_us -= 2000000;
  assert_ptr_equal(policy_next_due(f->s, now), d); // the replay would be long
  assert_false(policy_defers_commits(f->s) || policy_holds(f->s));
  d->began_apply_us -= 500000;
  assert_true(policy_holds(f->s));
  d->began_apply_us += 2500000;
  assert_true(policy_defers_commits(f->s));
  assert_null(policy_next_due(f->s, now));

  f->s->limits.defer_until = MIB;
  assert_ptr_equal(policy_next_due(f->s, now), d); // the cache is full
}

static void test_appends_are_not_deferred(void **state) {
  struct fixture *f = *state;
  f->s->limits.commit_dirty = MIB;
  f->s->limits.defer_from = MIB / 8;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  for (int i = 0; i < 10; i++) {
    apply_quarter_mib(f);
    assert_int_not_equal(db_of(f)->commit_mode, COMMIT_DEFERRED);
    assert_true(db_of(f)->dirty_bytes < MIB);
  }
}

struct observer {
  struct fixture *f;
  int reads;
};

// Runs at the first yield of the commit. It then applies an entry despite the hold, as a member does at shutdown.
static void observe(struct operation *op, void *arg) {
  struct observer *o = arg;
  while (!store_why_wait(o->f->s, WORK_APPLYING, 0) && db_of(o->f)->txn == DB_WRITE) (void)op_yield(op, NULL);
  o->reads = store_why_wait(o->f->s, WORK_APPLYING, 0) && has_id(o->f, UUID_A, o->f->turn, 1, o->f->turn);
  insert_random(o->f, BATCH);
}

static void commit_in_slices(struct operation *op, void *arg) {
  struct fixture *f = arg;
  struct db *d = load(f);
  scatter(f);
  size_t wal = d->wal_bytes, dirty = page_cache_stats().pinned_pages;
  EXPECT(dirty > 200);
  policy_commit(op, f->s, d);
  EXPECT(d->txn == DB_IDLE && !store_why_wait(f->s, WORK_APPLYING, 0) && is_intact(f));
  EXPECT(d->wal_bytes - wal <= (dirty + 2) * (4096 + 24)); // each page was written once

  scatter(f);
  struct observer o = {.f = f};
  (void)operation_start(op->loop, "observer", observe, &o);
  op->slice_start_us = 0; // the time slice is over
  policy_commit(op, f->s, d);
  EXPECT(o.reads == 1);
  EXPECT(d->committed == f->index && is_intact(f));
}

static void test_commit_in_slices(void **state) {
  in_loop(commit_in_slices, *state);
}

static void idle_store(struct operation *op, void *arg) {
  struct fixture *f = arg;
  struct db *d = load(f);
  int64_t now = clock_mono_ms();
  (void)policy_next_due(f->s, now);
  for (int64_t pause = 0; pause <= 20000; pause += 10000) {
    store_release_idle_wal(op, f->s, now + pause);
    policy_release_memory(op, f->s, now + pause);
    EXPECT(db_wal_file_bytes(d) > 4 * MIB && page_cache_stats().bytes > 4 * MIB);
  }
  store_release_idle_wal(op, f->s, now + 60000);
  policy_release_memory(op, f->s, now + 60000);
  EXPECT(db_wal_file_bytes(d) == 0 && page_cache_stats().bytes <= 2 * MIB);
  scatter(f);
  store_commit_all(f->s);
  EXPECT(is_intact(f));
}

static void test_idle_store(void **state) {
  in_loop(idle_store, *state);
}

// The transactions exceed the cache, so SQLite spills pages and reads them again.
static void test_cache_limit(void **state) {
  struct fixture *f = *state;
  while (page_cache_release_slab(0)) continue;
  size_t before = page_cache_stats().bytes;
  page_cache_set_limits(MIB / 4, MIB / 4);
  (void)load(f);
  assert_true(page_cache_stats().bytes <= before + 2 * MIB);
  assert_true(is_intact(f));
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_reasons_to_commit, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_appends_are_not_deferred, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_commit_in_slices, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_idle_store, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_cache_limit, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
