// What may be asked of an index, how it is stored, and what a duplicate key is called.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <string.h>

#include "common/query/index/index_form.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/index_keys.h"
#include "common/node/catalog/ddl.h"
#include "common/node/crud/write_batch.h"

static const bson_t *json(struct arena *a, const char *text) {
  bson_error_t e;
  bson_t *made = bson_new_from_json((const uint8_t *)text, -1, &e);
  if (!made) fail_msg("%s: %s", text, e.message);
  const bson_t *copy = doc_copy(a, made);
  bson_destroy(made);
  return copy;
}

static void stored_form(void **state) {
  static const char *const cases[][2] = {
      {"{\"key\": {\"a\": 1}, \"name\": \"a_1\", \"background\": true}",
       "{\"v\": 2, \"key\": {\"a\": 1}, \"name\": \"a_1\", \"background\": true}"},
      {"{\"key\": {\"a\": 1, \"b.c\": -1}}", "{\"v\": 2, \"key\": {\"a\": 1, \"b.c\": -1}, \"name\": \"a_1_b.c_-1\"}"},
      {"{\"key\": {\"u\": \"hashed\"}}", "{\"v\": 2, \"key\": {\"u\": \"hashed\"}, \"name\": \"u_hashed\"}"},
      {"{\"v\": 2, \"key\": {\"a\": 1}, \"name\": \"x\", \"unique\": true, \"sparse\": false}",
       "{\"v\": 2, \"key\": {\"a\": 1}, \"name\": \"x\", \"unique\": true, \"sparse\": false}"},
      {"{\"key\": {\"a\": 1}, \"expireAfterSeconds\": 7.9, \"name\": \"x\", \"hidden\": true}",
       "{\"v\": 2, \"key\": {\"a\": 1}, \"name\": \"x\", \"hidden\": true, \"expireAfterSeconds\": 7}"},
  };
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct arena *a = arena_new();
    const bson_t *out;
    struct error err = {0};
    if (!index_spec_normalise(a, json(a, cases[i][0]), &out, &err)) fail_msg("%s", err.message);
    assert_string_equal(doc_text(a, out), doc_text(a, json(a, cases[i][1])));
    arena_free(a);
  }
}

static void refused(void **state) {
  static const struct {
    const char *spec, *says;
    int32_t code;
  } cases[] = {
      {"{\"key\": {\"a\": 0}}", "a", ERR_CannotCreateIndex},
      {"{\"key\": {}}", "empty", ERR_CannotCreateIndex},
      {"{\"key\": {\"a\": 1}, \"expireAfterSeconds\": -1}", "less than 0", ERR_CannotCreateIndex},
      {"{\"key\": {\"a\": 1, \"b\": 1}, \"expireAfterSeconds\": 1}", "compound", ERR_CannotCreateIndex},
      {"{\"key\": {\"_id\": 1}, \"expireAfterSeconds\": 1}", "_id", 197},
      {"{\"key\": {\"a\": 1}, \"nonsense\": 1}", "nonsense", 197},
      {"{\"key\": {\"a\": \"hashed\"}, \"unique\": true}", "hashed", 16764},
      {"{\"key\": {\"a\": 1}, \"sparse\": true, \"partialFilterExpression\": {\"b\": 1}}", "sparse",
       ERR_CannotCreateIndex},
      {"{\"name\": \"x\"}", "key", ERR_FailedToParse},
  };
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct arena *a = arena_new();
    const bson_t *out;
    struct error err = {0};
    assert_false(index_spec_normalise(a, json(a, cases[i].spec), &out, &err));
    assert_int_equal(err.code, cases[i].code);
    if (!strstr(err.message, cases[i].says)) fail_msg("%s does not name %s", err.message, cases[i].says);
    arena_free(a);
  }
}

static void duplicate_names_the_key(const char *pattern, const char *doc, size_t which, const char *value) {
  struct arena *a = arena_new();
  struct index_keys keys;
  struct error err = {0};
  assert_true(index_keys_of(a, json(a, pattern), json(a, doc), &keys, &err));
  struct index_form form = {.pattern = json(a, pattern)};
  struct index i = {.name = "i", .key = form.pattern, .form = &form};
  assert_false(duplicate_error(&err, a, "d.c", &i, json(a, doc), keys.keys[which]));
  assert_int_equal(err.code, ERR_DuplicateKey);
  assert_string_equal(err.message,
                      arena_printf(a, "E11000 duplicate key error collection: d.c index: i dup key: %s", value));
  assert_non_null(err.extra);
  bson_iter_t it;
  assert_true(bson_iter_init_find(&it, err.extra, "keyPattern"));
  assert_true(bson_iter_init_find(&it, err.extra, "keyValue"));
  arena_free(a);
}

static void duplicates(void **state) {
  duplicate_names_the_key("{\"a\": 1}", "{\"_id\": 1, \"a\": 7}", 0, "{ a: 7 }");
  duplicate_names_the_key("{\"a\": 1}", "{\"_id\": 1}", 0, "{ a: null }");
  duplicate_names_the_key("{\"a\": 1, \"b\": -1}", "{\"a\": 7, \"b\": \"x\"}", 0, "{ a: 7, b: \"x\" }");
  duplicate_names_the_key("{\"a\": 1}", "{\"a\": [3, 5]}", 0, "{ a: 3 }");
  duplicate_names_the_key("{\"a\": 1}", "{\"a\": [3, 5]}", 1, "{ a: 5 }");
}

static void documents_for_insert(void **state) {
  static const struct {
    const char *doc, *says;
  } bad[] = {{"{\"_id\": [1]}", "array"}, {"{\"_id\": {\"$a\": 1}}", "$a"}};
  struct arena *a = arena_new();
  const bson_t *out;
  struct error err = {0};
  assert_true(document_for_insert(a, json(a, "{\"x\": 1, \"_id\": 5}"), &out, &err));
  assert_string_equal(doc_text(a, out), "{ _id: 5, x: 1 }");
  assert_true(document_for_insert(a, json(a, "{\"x\": 1}"), &out, &err));
  bson_iter_t it;
  assert_true(bson_iter_init(&it, out) && bson_iter_next(&it) && BSON_ITER_HOLDS_OID(&it));
  for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
    assert_false(document_for_insert(a, json(a, bad[i].doc), &out, &err));
    assert_non_null(strstr(err.message, bad[i].says));
  }
  bson_t *twice = arena_bson(a);
  BSON_APPEND_INT32(twice, "_id", 1);
  BSON_APPEND_INT32(twice, "_id", 2);
  assert_false(document_for_insert(a, twice, &out, &err));
  bson_t *regex = arena_bson(a);
  BSON_APPEND_REGEX(regex, "_id", "x", "");
  assert_false(document_for_insert(a, regex, &out, &err));
  assert_non_null(strstr(err.message, "regex"));
  arena_free(a);
}

static void empty_timestamps(void **state) {
  struct node *n = calloc(1, sizeof *n);
  struct arena *a = arena_new();
  struct request r = {.daemon = n, .body = arena_bson(a)};
  const char *zero = "{\"$timestamp\": {\"t\": 0, \"i\": 0}}";
  const bson_t *doc = json(a, arena_printf(a, "{\"_id\": %s, \"t\": %s, \"u\": {\"t\": %s}}", zero, zero, zero));
  const bson_t *out = document_with_times(&r, a, doc);
  uint64_t id, t;
  bson_t u;
  assert_true(doc_timestamp(out, "_id", &id) && id == 0);
  assert_true(doc_timestamp(out, "t", &t) && t != 0);
  assert_true(doc_doc(out, "u", &u) && doc_timestamp(&u, "t", &t) && t == 0);
  r.body = json(a, "{\"insert\": \"c\", \"bypassEmptyTsReplacement\": true}");
  assert_ptr_equal(document_with_times(&r, a, doc), doc);
  arena_free(a);
  free(n);
}

static void a_filter_survives_an_exceeded_memory_limit(void **state) {
  struct arena *a = arena_new();
  const bson_t *spec = json(a, "{\"key\": {\"a\": 1}, \"partialFilterExpression\": {\"a\": {\"$in\": "
                               "[{\"$regularExpression\": {\"pattern\": \"^x\", \"options\": \"\"}}]}}}");
  struct index_form form;
  memory_command_limit_mb = 1;
  struct memory_account *account = memory_account_open();
  memory_charge_to(account);
  (void)arena_zalloc(a, 2 << 20);
  bool ok = index_form_read(a, spec, &form, NULL), exceeded = !memory_check(NULL);
  memory_charge_to(NULL);
  memory_account_close(account);
  assert_true(exceeded);
  assert_true(ok);
  assert_non_null(form.partial);
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(stored_form),
      cmocka_unit_test(empty_timestamps),
      cmocka_unit_test(refused),
      cmocka_unit_test(duplicates),
      cmocka_unit_test(documents_for_insert),
      cmocka_unit_test(a_filter_survives_an_exceeded_memory_limit),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
