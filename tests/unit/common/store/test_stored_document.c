// Large documents are stored compressed, and every way of reading or changing them sees the original.
#include "common/base/fast_hash.h"
#include "common/bson/patch.h"
#include "tests/unit/common/store/fixture.h"

enum { DOCUMENTS = 20, PAD = 200000 };

static const bson_t *large(struct fixture *f, int32_t id, int32_t x, bool random) {
  uint8_t *pad = arena_alloc(f->a, PAD);
  uint64_t seed = (uint64_t)id;
  for (size_t i = 0; i < PAD; i++) pad[i] = random ? (uint8_t)splitmix64(&seed) : (uint8_t)(i % 10 + (size_t)id);
  bson_t *doc = arena_bson(f->a);
  BSON_APPEND_INT32(doc, "_id", id);
  BSON_APPEND_BINARY(doc, "pad", BSON_SUBTYPE_BINARY, pad, PAD);
  BSON_APPEND_INT32(doc, "x", x);
  return doc;
}

static struct table *table_of(struct fixture *f) {
  return &coll(f, UUID_A)->files[0]->handle->table;
}

static int64_t stored_bytes(struct fixture *f, int64_t rid) {
  sqlite3_stmt *q = db_preparef(table_of(f)->db, "SELECT length(doc) FROM documents WHERE rid = %lld", (long long)rid);
  assert_true(db_step(table_of(f)->db, q));
  int64_t bytes = sqlite3_column_int64(q, 0);
  sqlite3_finalize(q);
  return bytes;
}

static void load(struct fixture *f) {
  create(f, UUID_A, "db.a", 1, "{}", "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"x\": 1}, \"name\": \"x_1\"}}]");
  for (int32_t id = 1; id <= DOCUMENTS; id++) {
    change_put(f->list, coll(f, UUID_A), 1, id, large(f, id, id, id % 5 == 0));
    apply(f);
  }
}

static void expect_all(struct fixture *f, const struct index *index) {
  struct scan *s = scan_open(f->a, coll(f, UUID_A), &(struct scan_spec){.index = index});
  struct scan_row row;
  int32_t id = 0;
  while (scan_next(s, &row, NULL)) {
    id++;
    const uint8_t *first = bson_get_data(scan_document(s, &row));
    assert_true(bson_equal(scan_document(s, &row), large(f, id, id, id % 5 == 0)));
    assert_ptr_equal(bson_get_data(scan_document(s, &row)), first);
  }
  assert_int_equal(id, DOCUMENTS);
  scan_close(s);
}

static void test_reads(void **state) {
  struct fixture *f = *state;
  load(f);
  assert_true(stored_bytes(f, 1) < PAD / 100);
  assert_int_equal(stored_bytes(f, 5), large(f, 5, 5, true)->len);
  reopen(f);
  assert_int_equal(table_of(f)->bytes, DOCUMENTS * (int64_t)large(f, 1, 1, false)->len);
  expect_all(f, NULL);
  expect_all(f, collection_index(coll(f, UUID_A), "x_1"));
  assert_true(has_id(f, UUID_A, 7, 1, 7));
}

static void test_changes(void **state) {
  struct fixture *f = *state;
  load(f);
  const bson_t *before = large(f, 1, 1, false), *after = large(f, 1, 100, false), *found;
  struct patch patch;
  assert_true(patch_make(f->a, before, after, 100, &patch) && patch_is_in_place(patch));
  change_patch(f->list, coll(f, UUID_A), (struct document_place){1, 1}, before, json(f, "{\"_id\": 1}"), json(f, "{}"),
               patch);
  apply(f);
  assert_true(store_find_rid(coll(f, UUID_A), f->a, 1, 1, &found) && bson_equal(found, after));
  put(f, UUID_A, 1, 2, "{\"_id\": 2, \"x\": 200}");
  del(f, UUID_A, 1, 3, 3);
  assert_int_equal(table_index(table_of(f), 1)->entries, DOCUMENTS - 1);
  assert_int_equal(table_of(f)->bytes,
                   (DOCUMENTS - 2) * (int64_t)before->len + json(f, "{\"_id\": 2, \"x\": 200}")->len);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_reads, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_changes, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
