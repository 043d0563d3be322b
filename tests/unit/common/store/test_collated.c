// Indexes whose keys depend on a library, such as ICU for a collation.
#include "tests/unit/common/store/fixture.h"

#include "common/bson/collation.h"
#include "common/query/index/index_form.h"
#include "common/store/tables/rebuild.h"

#define EN "\"collation\": {\"locale\": \"en\", \"strength\": 2}"

static void create_collated(struct fixture *f) {
  change_create(
      f->list, UUID_A, "db.a", json(f, "{" EN "}"), 1, json(f, "{}"),
      json(f, "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"s\": 1}, \"name\": \"s\", \"unique\": true, " EN "}}]"));
  apply(f);
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"s\": \"b\"}");
  put(f, UUID_A, 1, 2, "{\"_id\": 2, \"s\": \"C\"}");
  put(f, UUID_A, 1, 3, "{\"_id\": 3, \"s\": \"a\"}");
}

static bool finds(struct fixture *f, const char *s, int64_t rid) {
  const struct index *i = coll(f, UUID_A)->indexes[1];
  struct index_keys keys;
  uint32_t file;
  int64_t at = 0;
  assert_true(index_form_keys(f->a, i->form, json(f, "{\"s\": \"%s\"}", s), &keys, NULL));
  return store_find_unique(coll(f, UUID_A), i, keys.keys[0], &file, &at) && at == rid;
}

static void in_order(struct fixture *f) {
  const struct scan_spec by_s = {.index = coll(f, UUID_A)->indexes[1]};
  assert_string_equal(ids_of(f, UUID_A, by_s, 1), "3 1 2");
  assert_true(finds(f, "B", 1) && finds(f, "c", 2) && !finds(f, "d", 0));
}

static void strings_in_their_order(void **state) {
  struct fixture *f = *state;
  create_collated(f);
  in_order(f);
  reopen(f);
  in_order(f);
}

// The _id index has the collection's collation, also where the shard key is another field.
static void ids(void **state) {
  struct fixture *f = *state;
  change_create(f->list, UUID_A, "db.a", json(f, "{" EN "}"), 1, json(f, "{\"k\": 1}"), json(f, "[]"));
  apply(f);
  put(f, UUID_A, 1, 1, "{\"_id\": \"One\", \"k\": 1}");
  bson_value_t id = value_str("oNE"), other = value_str("two");
  assert_true(store_find_id(coll(f, UUID_A), f->a, &id, NULL, NULL, NULL));
  assert_false(store_find_id(coll(f, UUID_A), f->a, &other, NULL, NULL, NULL));
}

// The file says that its keys were made by another ICU, and has wrong ones.
static void age(struct fixture *f) {
  char *path = file_path(f->s, UUID_A, "1.sqlite");
  store_close(f->s);
  sqlite3 *sql;
  sqlite3_stmt *s;
  assert_int_equal(sqlite3_open(path, &sql), SQLITE_OK);
  assert_int_equal(sqlite3_prepare_v2(sql, "SELECT value FROM meta WHERE name = 'definitions'", -1, &s, NULL),
                   SQLITE_OK);
  assert_int_equal(sqlite3_step(s), SQLITE_ROW);
  int size = sqlite3_column_bytes(s, 0);
  uint8_t *blob = malloc((size_t)size);
  memcpy(blob, sqlite3_column_blob(s, 0), (size_t)size);
  sqlite3_finalize(s);
  size_t found = 0;
  for (uint8_t *at = blob; (at = memmem(at, (size_t)(blob + size - at), "ICU ", 4)); found++) {
    at += 4;
    *at = 'x';
  }
  assert_int_equal(found, 2); // _id's, too
  assert_int_equal(sqlite3_prepare_v2(sql, "UPDATE meta SET value = ? WHERE name = 'definitions'", -1, &s, NULL),
                   SQLITE_OK);
  sqlite3_bind_blob(s, 1, blob, size, SQLITE_TRANSIENT);
  assert_int_equal(sqlite3_step(s), SQLITE_DONE);
  sqlite3_finalize(s);
  assert_int_equal(sqlite3_exec(sql, "UPDATE index_1 SET key = x'0102' || key", NULL, NULL, NULL), SQLITE_OK);
  assert_int_equal(sqlite3_close(sql), SQLITE_OK);
  free(blob);
  free(path);
}

static void another_icu(void **state) {
  struct fixture *f = *state;
  create_collated(f);
  age(f);
  f->s = open_at(f->dir);
  store_replay_done(f->s);
  in_order(f);
  put(f, UUID_A, 1, 4, "{\"_id\": 4, \"s\": \"D\"}");
  reopen(f);
  assert_true(finds(f, "d", 4));
}

static void assert_duplicates(struct fixture *f, size_t index, const char *ids) {
  for (int start = 0; start < 2; start++) {
    const struct scan_spec spec = {.index = coll(f, UUID_A)->indexes[index]};
    struct error err = {0};
    assert_string_equal(ids_of(f, UUID_A, spec, 1), ids);
    assert_false(collection_check_rebuilt(coll(f, UUID_A), &err));
    reopen(f);
  }
}

// A primary with another version of ICU can take two keys for different that are equal on this member.
static void duplicate_from_the_log(void **state) {
  struct fixture *f = *state;
  create_collated(f);
  put(f, UUID_A, 1, 4, "{\"_id\": 4, \"s\": \"B\"}");
  put(f, UUID_A, 1, 5, "{\"_id\": 5, \"s\": \"c\"}");
  assert_duplicates(f, 1, "3 1 4 2 5");
}

static void duplicate_after_a_repair(void **state) {
  struct fixture *f = *state;
  create_collated(f);
  put(f, UUID_A, 1, 4, "{\"_id\": 4, \"s\": \"B\"}");
  del(f, UUID_A, 1, 4, 4);
  assert_true(collection_check_rebuilt(coll(f, UUID_A), NULL));
  put(f, UUID_A, 1, 5, "{\"_id\": 5, \"s\": \"c\"}");
  assert_duplicates(f, 1, "3 1 2 5");
}

static void duplicate_in_a_build(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"s\": \"b\"}");
  put(f, UUID_A, 1, 2, "{\"_id\": 2, \"s\": \"B\"}");
  change_index(f->list, UUID_A, 1,
               json(f, "{\"v\": 2, \"key\": {\"s\": 1}, \"name\": \"s\", \"unique\": true, " EN "}"));
  change_index_build(f->list, UUID_A, 1, 1, 0, 10);
  apply(f);
  assert_false(collection_file_whole(coll(f, UUID_A), 1));
  change_index_ready(f->list, UUID_A, 1);
  apply(f);
  assert_duplicates(f, 1, "1 2");
}

// The filter fails on the first document.
static void declare_partial_index(struct fixture *f) {
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"s\": \"aaaaaaaaaaaaaaaaaaaacb\"}");
  put(f, UUID_A, 1, 2, "{\"_id\": 2, \"s\": \"ab\"}");
  change_index(f->list, UUID_A, 1,
               json(f, "{\"v\": 2, \"key\": {\"s\": 1}, \"name\": \"s\", \"partialFilterExpression\": "
                       "{\"s\": {\"$in\": [{\"$regex\": \"(*LIMIT_MATCH=100)^(a+)+b$\", \"$options\": \"\"}]}}}"));
  apply(f);
}

static void delete_ignores_the_filter(void **state) {
  struct fixture *f = *state;
  declare_partial_index(f);
  del(f, UUID_A, 1, 1, 1);
  reopen(f);
  change_index_build(f->list, UUID_A, 1, 1, 0, 10);
  apply(f);
  assert_int_equal(build_progress_of(coll(f, UUID_A)->files[0], 1)->failed, 0);
}

// An earlier release has completed such builds.
static void filter_fails_in_a_build(void **state) {
  struct fixture *f = *state;
  declare_partial_index(f);
  change_index_build(f->list, UUID_A, 1, 1, 0, 10);
  apply(f);
  assert_int_equal(build_progress_of(coll(f, UUID_A)->files[0], 1)->failed, ERR_CannotBuildIndexKeys);
  reopen(f);
  change_index_ready(f->list, UUID_A, 1);
  apply(f);
  assert_string_equal(ids_of(f, UUID_A, (struct scan_spec){.index = coll(f, UUID_A)->indexes[1]}, 1), "2");
}

static void stage_duplicates(struct fixture *f) {
  create_collated(f);
  change_file(f->list, UUID_A, 2, (struct key){0}, (struct key){0});
  apply(f);
  put(f, UUID_A, 2, 4, "{\"_id\": 4, \"s\": \"d\"}");
  put(f, UUID_A, 2, 5, "{\"_id\": 5, \"s\": \"D\"}");
  reopen(f);
  assert_false(collection_file_whole(coll(f, UUID_A), 2));
}

static void duplicate_in_a_migration(void **state) {
  struct fixture *f = *state;
  stage_duplicates(f);
  change_adopt(f->list, UUID_A, 2, (struct key){0}, (struct key){0});
  apply(f);
  assert_duplicates(f, 1, "3 1 2 4 5");
}

static void duplicate_in_a_merge(void **state) {
  struct fixture *f = *state;
  stage_duplicates(f);
  change_merge(f->list, UUID_A, 2, (uint32_t[]){1}, 1);
  apply(f);
  assert_duplicates(f, 1, "4 5");
}

// After a crash, the catalog can have the adoption while the file lacks the rebuild.
static void duplicate_at_the_start(void **state) {
  struct fixture *f = *state;
  stage_duplicates(f);
  db_write(&f->s->catalog);
  catalog_set_file_active(file_find(f->s, 2));
  reopen(f);
  assert_duplicates(f, 1, "3 1 2 4 5");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(strings_in_their_order, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(ids, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(another_icu, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_from_the_log, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_after_a_repair, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_in_a_build, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(delete_ignores_the_filter, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(filter_fails_in_a_build, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_in_a_migration, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_in_a_merge, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(duplicate_at_the_start, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
