// Pending index rows. Two stores apply the same random entries, and only one of them postpones rows. Their indexes must
// always read the same.
#include "common/base/fast_hash.h"
#include "tests/support/environment.h"
#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"

enum { BATCH = 60, STEPS = 240, KEYS = 3000, INDEXES = 3, LONG_KEY = 1100, COST = 400 << 10 };

struct twins {
  struct fixture *postponing, *direct;
  uint64_t random;
  int32_t rids;
  int sweeps, restarts_in_sweep;
};

static int32_t below(struct twins *w, int32_t n) {
  return (int32_t)(splitmix64(&w->random) % (uint32_t)n);
}

static struct table *table_of(struct fixture *f) {
  return &coll(f, UUID_A)->files[0]->handle->table;
}

static void set_limits(struct twins *w) {
  w->postponing->s->limits.pending_from = 0;
  w->postponing->s->limits.pending_cost = COST;
  w->direct->s->limits.pending_cost = 0;
}

static int setup(void **state) {
  struct twins *w = calloc(1, sizeof *w);
  w->random = test_seed();
  struct fixture **both[] = {&w->postponing, &w->direct};
  for (size_t i = 0; i < 2; i++) {
    (void)fixture_setup(state);
    *both[i] = *state;
    create(*state, UUID_A, "db.a", 1, "{\"k\": 1}",
           "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"k\": 1}, \"name\": \"k\"}},"
           " {\"id\": 2, \"spec\": {\"v\": 2, \"key\": {\"tags\": -1}, \"name\": \"tags\", \"sparse\": true}},"
           " {\"id\": 3, \"spec\": {\"v\": 2, \"key\": {\"s\": 1}, \"name\": \"s\"}}]");
  }
  set_limits(w);
  *state = w;
  return 0;
}

static int teardown(void **state) {
  struct twins *w = *state;
  (void)fixture_teardown((void **)&w->postponing);
  (void)fixture_teardown((void **)&w->direct);
  free(w);
  return pending_rows_exist() || pending_rows_cost();
}

// --- changes ---

static void put_random(struct twins *w, int32_t rid) {
  char text[LONG_KEY + 1];
  bson_t doc = BSON_INITIALIZER, tags;
  // The strings have a long common prefix. A few have nearly the longest length of a pending key, and a few exceed it.
  int length = below(w, 40) ? 20 : LONG_KEY - below(w, 200);
  (void)snprintf(text, sizeof text, "%012d%0*d", below(w, KEYS), length - 12, 0);
  BSON_APPEND_INT32(&doc, "_id", rid);
  BSON_APPEND_INT32(&doc, "k", below(w, KEYS));
  BSON_APPEND_UTF8(&doc, "s", text);
  if (below(w, 4)) {
    BSON_APPEND_ARRAY_BEGIN(&doc, "tags", &tags);
    for (int n = below(w, 4), i = 0; i < n; i++) bson_append_int32(&tags, &"012"[i], 1, below(w, 50));
    bson_append_array_end(&doc, &tags);
  }
  change_put(w->postponing->list, coll(w->postponing, UUID_A), 1, rid, &doc);
  bson_destroy(&doc);
}

static void apply_to_both(struct twins *w) {
  struct fixture *f = w->postponing;
  w->direct->index = ++f->index;
  const bson_t *entry = changes_finish(f->list, f->index << 32, ++f->wall);
  store_apply(f->s, f->index, entry);
  store_apply(w->direct->s, f->index, entry);
  changes_clear(f->list);
}

// Inserts two batches. The one with the higher record ids comes first, as happens with concurrent clients.
static void insert_batches(struct twins *w) {
  for (int32_t odd = 1; odd >= 0; odd--) {
    for (int32_t n = 0; n < BATCH / 2; n++) put_random(w, w->rids + 1 + odd * BATCH / 2 + n);
    apply_to_both(w);
  }
  w->rids += BATCH;
}

// Replaces, deletes or inserts again some documents, most of which are new enough to have pending rows.
static void change_documents(struct twins *w) {
  for (int n = below(w, 30); n >= 0; n--) {
    int32_t rid = w->rids - below(w, below(w, 4) && w->rids > 500 ? 500 : w->rids);
    bson_value_t id = value_int32(rid);
    if (below(w, 2))
      put_random(w, rid);
    else
      change_delete(w->postponing->list, coll(w->postponing, UUID_A), 1, rid, &id);
  }
  apply_to_both(w);
}

static void delete_range(struct twins *w) {
  struct fixture *f = w->postponing;
  int32_t min = below(w, KEYS);
  change_range_delete(f->list, UUID_A, 1, num(f, min), num(f, min + 300), 1 + below(w, 200));
  apply_to_both(w);
}

// --- comparisons ---

static struct scan *open_scan(struct fixture *f, struct arena *a, size_t index, struct scan_spec spec) {
  spec.index = coll(f, UUID_A)->indexes[index];
  spec.every_key = true;
  return scan_open(a, coll(f, UUID_A), &spec);
}

// If `writing` is true, documents change between the rows.
static void compare_scans(struct twins *w, size_t index, struct scan_spec spec, bool writing) {
  struct arena *a = arena_new();
  struct scan *got = open_scan(w->postponing, a, index, spec), *wanted = open_scan(w->direct, a, index, spec);
  struct scan_row row, expected;
  struct error err;
  while (scan_next(wanted, &expected, &err)) {
    assert_true(scan_next(got, &row, &err));
    assert_true(row.rid == expected.rid && key_compare(row.key, expected.key) == 0);
    if (!below(w, 50)) scan_save(got);
    if (writing && !below(w, 100)) insert_batches(w);
  }
  assert_false(scan_next(got, &row, &err));
  arena_free(a);
}

static void compare_index(struct twins *w, size_t index) {
  const struct table_index *got = table_index(table_of(w->postponing), (uint32_t)index),
                           *wanted = table_index(table_of(w->direct), (uint32_t)index);
  assert_int_equal(got->entries, wanted->entries);
  assert_int_equal(got->key_bytes, wanted->key_bytes);
  assert_int_equal(got->multikey, wanted->multikey);
  assert_memory_equal(&got->traits, &wanted->traits, sizeof got->traits);
  compare_scans(w, index, (struct scan_spec){.backward = below(w, 2)}, false);
}

static bool has_key(struct fixture *f, int32_t k) {
  uint32_t file;
  int64_t rid;
  return store_find_unique(coll(f, UUID_A), coll(f, UUID_A)->indexes[1], num(f, k), &file, &rid);
}

static void compare_range(struct twins *w) {
  int32_t low = below(w, KEYS);
  struct key_range range = {num(w->direct, low), num(w->direct, low + 1 + below(w, 30))};
  compare_scans(w, 1, (struct scan_spec){.ranges = &range, .n_ranges = 1, .backward = below(w, 2)}, true);
  assert_int_equal(has_key(w->postponing, low), has_key(w->direct, low));
}

static int64_t stored_rows(struct fixture *f, int index) {
  struct db *d = table_of(f)->db;
  sqlite3_stmt *s = db_preparef(d, "SELECT count(*) FROM index_%d", index);
  int64_t n = db_step(d, s) ? sqlite3_column_int64(s, 0) : -1;
  sqlite3_finalize(s);
  return n;
}

static bool is_complete(struct twins *w) {
  for (int i = 1; i <= INDEXES; i++) {
    if (stored_rows(w->postponing, i) != stored_rows(w->direct, i)) return false;
  }
  return !table_has_pending(table_of(w->postponing));
}

// --- tests ---

static bool is_sweeping(struct twins *w) {
  for (size_t i = 1; i <= INDEXES; i++) {
    if (table_index(table_of(w->postponing), (uint32_t)i)->pending.sweep.rid) return true;
  }
  return false;
}

static void test_random_changes(void **state) {
  struct twins *w = *state;
  for (int step = 0; step < STEPS; step++) {
    insert_batches(w);
    if (below(w, 2)) change_documents(w);
    if (!below(w, 8)) delete_range(w);
    bool sweeping = is_sweeping(w), restart = !below(w, sweeping ? 6 : 40);
    w->sweeps += sweeping;
    w->restarts_in_sweep += sweeping && restart;
    if (restart) reopen(w->postponing);
    set_limits(w);
    compare_range(w);
    if (restart || !below(w, 10)) compare_index(w, 1 + (size_t)below(w, INDEXES));
    assert_true(pending_rows_cost() < 2 * (size_t)COST);
  }
  assert_true(w->sweeps > 10 && w->restarts_in_sweep > 1);
  for (size_t i = 1; i <= INDEXES; i++) compare_index(w, i);
}

static void load(struct twins *w) {
  for (int i = 0; i < 30; i++) insert_batches(w);
  assert_false(is_complete(w));
}

static void load_ends(struct operation *op, void *arg) {
  struct twins *w = arg;
  struct store *s = w->postponing->s;
  int64_t loaded_ms = s->entry_ms;
  s->limits.pending_cost = pending_rows_cost() + 1;
  EXPECT(!store_write_pending(op, s, loaded_ms + 29000));
  EXPECT(store_write_pending(op, s, loaded_ms + 31000));
  EXPECT(is_complete(w) && !pending_rows_exist());

  // Rows that occupy the whole limit are written after a short pause.
  set_limits(w);
  load(w);
  loaded_ms = s->entry_ms;
  s->limits.pending_cost = pending_rows_cost();
  EXPECT(!store_write_pending(op, s, loaded_ms + 900));
  EXPECT(store_write_pending(op, s, loaded_ms + 1100));
}

static void test_rows_are_written_after_a_load(void **state) {
  struct twins *w = *state;
  load(w);
  in_loop(load_ends, w);
  reopen(w->postponing);
  assert_true(is_complete(w));
}

static void complete_indexes(struct operation *op, void *arg) {
  struct twins *w = arg;
  w->postponing->s->limits.commit_dirty = 1; // each transaction has one slice
  store_complete_indexes(op, w->postponing->s);
}

static void test_completion_on_request(void **state) {
  load(*state);
  in_loop(complete_indexes, *state);
  assert_true(is_complete(*state));
}

static void test_growth_is_charged(void **state) {
  struct twins *w = *state;
  struct fixture *f = w->postponing;
  load(w);
  size_t before = pending_rows_cost();
  put(f, UUID_A, 1, w->rids, arena_printf(f->a, "{\"_id\": %d, \"pad\": \"%0*d\"}", w->rids, 100000, 0));
  assert_true(pending_rows_cost() > before + 20000);
}

static void test_single_inserts_are_not_postponed(void **state) {
  struct twins *w = *state;
  while (w->rids < 200) {
    put_random(w, ++w->rids);
    apply_to_both(w);
  }
  assert_true(is_complete(w));
}

static void test_idle_cursor_keeps_no_rows_after_a_drop(void **state) {
  struct twins *w = *state;
  struct fixture *f = w->postponing;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct scan_row row;
  load(w);
  struct scan *scan = scan_open(a, coll(f, UUID_A), &(struct scan_spec){.index = coll(f, UUID_A)->indexes[1]});
  assert_true(scan_next(scan, &row, NULL));
  change_drop(f->list, UUID_A, "db.a");
  apply(f);
  assert_int_equal(pending_rows_cost(), 0);
  struct error err = {0};
  assert_false(scan_next(scan, &row, &err));
  assert_int_equal(err.code, ERR_QueryPlanKilled);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_random_changes, setup, teardown),
      cmocka_unit_test_setup_teardown(test_rows_are_written_after_a_load, setup, teardown),
      cmocka_unit_test_setup_teardown(test_completion_on_request, setup, teardown),
      cmocka_unit_test_setup_teardown(test_growth_is_charged, setup, teardown),
      cmocka_unit_test_setup_teardown(test_single_inserts_are_not_postponed, setup, teardown),
      cmocka_unit_test_setup_teardown(test_idle_cursor_keeps_no_rows_after_a_drop, setup, teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
