// Index builds that use compute threads must give the same index as builds that do not.
#include "tests/support/wait.h"
#include "tests/unit/common/store/fixture.h"

#include "common/base/compute.h"
#include "common/store/tables/build_progress.h"
#include "common/store/tables/table.h"

enum { DOCUMENTS = 1200, SLICE = 100, SINGLE = 1, THREADED = 2 }; // SINGLE and THREADED are ids of indexes

static const char *const WORDS[] = {"running", "Häuser", "the", "généreusement", "skies", "книгами", "news"};

static bson_t *document(struct fixture *f, int id, int version) {
  static char pad[1000]; // makes the table large enough for threads
  int n = id * 7919 % 1009 + version;
  memset(pad, '.', sizeof pad - 1);
  bson_t *doc = arena_bson(f->a);
  bson_concat(
      doc, json(f,
                "{\"_id\": %d, \"n\": %d, \"tags\": [%d, \"t%d\", %d.5], \"s\": \"%s %d\", \"language\": \"%s\","
                " \"text\": \"%s w%ding %s\", \"pair\": [%d, %d], \"shape\": {\"type\": \"%s\", \"coordinates\": %s}}",
                id, n, n % 7, n % 11, n, WORDS[n % 7], n, id % 3 ? "english" : "german", WORDS[id % 7], n, WORDS[n % 5],
                n % 90, id % 80, id % 100 ? "Point" : "Polygon",
                id % 100 ? arena_printf(f->a, "[%d, %d]", n % 90, id % 80) : "[[[0,0], [1,0], [1,1], [0,0]]]"));
  if (id % 50 == 0) BSON_APPEND_INT32(doc, "rare", n);
  BSON_APPEND_UTF8(doc, "pad", pad);
  return doc;
}

static void store_document(struct fixture *f, const bson_t *doc) {
  change_put(f->list, coll(f, UUID_A), 1, doc_i64(doc, "_id", 0), doc);
  apply(f);
}

static int setup(void **state) {
  (void)fixture_setup(state);
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  for (int id = 1; id <= DOCUMENTS; id++) store_document(f, document(f, id, 0));
  return 0;
}

static struct table_index *index_of(struct fixture *f, uint32_t id) {
  return table_index(&coll(f, UUID_A)->files[0]->handle->table, id);
}

static void declare(struct fixture *f, const char *spec) {
  for (uint32_t id = SINGLE; id <= THREADED; id++)
    change_index(f->list, UUID_A, id, json(f, "{\"v\": 2, \"name\": \"i%u\", %s}", id, spec));
  apply(f);
}

static void drop(struct fixture *f) {
  for (uint32_t id = SINGLE; id <= THREADED; id++) change_unindex(f->list, UUID_A, id, "db.a", "i");
  apply(f);
}

// Applies the next slice, as a primary would choose it.
static void step(struct fixture *f, uint32_t id) {
  const struct build_progress *p = &index_of(f, id)->built;
  compute_thread_setting = id == THREADED ? 3 : 0;
  change_index_build(f->list, UUID_A, id, 1, p->up_to, p->rows_to_write ? 0 : SLICE);
  apply(f);
}

static void step_both(struct fixture *f, int slices) {
  for (int i = 0; i < slices; i++) {
    step(f, SINGLE);
    step(f, THREADED);
  }
}

static void finish(struct fixture *f) {
  for (uint32_t id = SINGLE; id <= THREADED; id++) {
    while (!index_of(f, id)->built.done) step(f, id);
    change_index_ready(f->list, UUID_A, id);
    apply(f);
  }
}

static void assert_same_indexes(struct fixture *f) {
  assert_same_rows(coll(f, UUID_A), SINGLE, THREADED);
  const struct table_index *single = index_of(f, SINGLE), *threaded = index_of(f, THREADED);
  assert_true(single->entries > 0);
  assert_int_equal(threaded->entries, single->entries);
  assert_int_equal(threaded->key_bytes, single->key_bytes);
  assert_int_equal(threaded->multikey, single->multikey);
  assert_int_equal(threaded->built.failed, single->built.failed);
  assert_memory_equal(&threaded->traits, &single->traits, sizeof single->traits);
}

static const char TAGS[] = "\"key\": {\"tags\": 1, \"n\": -1}";

static void test_kinds_of_index(void **state) {
  static const struct {
    const char *spec;
    bool batches;
  } kinds[] = {
      {"\"key\": {\"n\": 1}", true},
      {TAGS, true},
      {"\"key\": {\"s\": \"hashed\"}", true},
      {"\"key\": {\"rare\": 1}, \"sparse\": true", true},
      {"\"key\": {\"s\": 1}, \"collation\": {\"locale\": \"de\", \"strength\": 2}", true},
      {"\"key\": {\"n\": 1, \"_fts\": \"text\", \"_ftsx\": 1}, \"weights\": {\"text\": 2, \"s\": 1}", true},
      {"\"key\": {\"$**\": 1}, \"wildcardProjection\": {\"tags\": 1, \"s\": 1}", true},
      {"\"key\": {\"shape\": \"2dsphere\"}", true},
      {"\"key\": {\"pair\": \"2d\"}", true},
      {"\"key\": {\"n\": 1}, \"partialFilterExpression\": {\"n\": {\"$gt\": 500}}", false},
      {"\"key\": {\"n\": 1, \"_id\": 1}, \"unique\": true", false},
  };
  struct fixture *f = *state;
  for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
    declare(f, kinds[k].spec);
    step(f, THREADED);
    assert_int_equal(index_of(f, THREADED)->batches.n > 0, kinds[k].batches);
    while (!index_of(f, THREADED)->built.done) step(f, THREADED);
    finish(f);
    assert_int_equal(index_of(f, THREADED)->built.failed, 0);
    assert_same_indexes(f);
    drop(f);
  }
}

// The writes meet documents that are unread, in a pending batch, in the buffer, merged, and written.
static void test_writes_during_the_build(void **state) {
  struct fixture *f = *state;
  declare(f, "\"key\": {\"$**\": 1}, \"wildcardProjection\": {\"pad\": 0}");
  for (int round = 1; !index_of(f, THREADED)->built.done; round++) {
    step_both(f, 1);
    for (int id = round; id <= DOCUMENTS; id += 97) {
      if (id % 2)
        store_document(f, document(f, id, round));
      else
        del(f, UUID_A, 1, id, id);
    }
    if (round != DOCUMENTS / SLICE + 2) continue;
    // A new primary may read documents again while the buffer is being written.
    assert_true(index_of(f, THREADED)->built.rows_to_write > 0);
    change_index_build(f->list, UUID_A, THREADED, 1, 0, SLICE);
    apply(f);
  }
  finish(f);
  assert_same_indexes(f);
}

static void test_pending_batches(void **state) {
  enum { DROP, RESTART, READY };
  struct fixture *f = *state;
  for (int event = DROP; event <= READY; event++) {
    declare(f, TAGS);
    step_both(f, DOCUMENTS / SLICE);
    assert_true(index_of(f, THREADED)->batches.n > 0);
    if (event == RESTART) reopen(f);
    if (event != DROP) {
      for (uint32_t id = SINGLE; id <= THREADED; id++) change_index_ready(f->list, UUID_A, id);
      apply(f);
      assert_same_indexes(f);
    }
    drop(f);
  }
}

// The event loop processes a large document, and a small one with large keys.
static void test_large_documents_and_keys(void **state) {
  static char text[300000];
  struct fixture *f = *state;
  memset(text, 'x', sizeof text - 1);
  store_document(f, json(f, "{\"_id\": 150, \"tags\": [1, 2], \"n\": \"%s\"}", text));
  const char *tags = "0";
  for (int i = 1; i < 100; i++) tags = arena_printf(f->a, "%s, %d", tags, i);
  store_document(f, json(f, "{\"_id\": 450, \"tags\": [%s], \"n\": \"%.50000s\"}", tags, text));
  declare(f, TAGS);
  finish(f);
  assert_int_equal(index_of(f, THREADED)->built.failed, 0);
  assert_same_indexes(f);
}

static void test_first_rejected_document(void **state) {
  struct fixture *f = *state;
  put(f, UUID_A, 1, 1050, "{\"_id\": 1050, \"a\": [{\"0\": 1}]}");
  put(f, UUID_A, 1, 1150, "{\"_id\": 1150, \"n\": [1], \"tags\": [2]}");
  declare(f, "\"key\": {\"n\": 1, \"tags\": 1, \"a.0\": 1}");
  finish(f);
  assert_int_equal(index_of(f, THREADED)->built.failed, INDEX_AMBIGUOUS);
  assert_same_indexes(f);
  drop(f);
  del(f, UUID_A, 1, 1050, 1050);
  declare(f, TAGS);
  finish(f);
  assert_int_equal(index_of(f, THREADED)->built.failed, ERR_CannotIndexParallelArrays);
}

static void test_idle_threads_end(void **state) {
  struct fixture *f = *state;
  declare(f, TAGS);
  finish(f);
  assert_true(compute_live_threads() <= 3);
  WAIT_UNTIL(compute_live_threads() == 0);
  assert_int_equal(compute_live_threads(), 0);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_kinds_of_index, setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_writes_during_the_build, setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_pending_batches, setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_large_documents_and_keys, setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_first_rejected_document, setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_idle_threads_end, setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
