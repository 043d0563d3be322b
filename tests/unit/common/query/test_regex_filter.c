// The verdicts of partial filters with regular expressions are the same with and without the cache.
#include "json.h"

#include "common/query/index/index_form.h"
#include "common/query/index/regex_filter.h"

// The filter needs many milliseconds for this text, which it does not match.
#define SLOW "aaaaaaaaaaaaaaaaaacaaaaaaaaaaaaaaaaaacb"

static const struct regex_filter *filter(struct arena *a, const char *options) {
  struct index_form form;
  const char *text =
      arena_printf(a,
                   "{'key': {'u': 1}, 'partialFilterExpression': {'$or': [{'s.t': {'$in': [{'$regularExpression': "
                   "{'pattern': '(a+)+(?>b)', 'options': ''}}]}}, {'z': 'yes'}]}%s}",
                   options);
  assert_true(index_form_read(a, json(a, text), &form, NULL));
  assert_non_null(form.regex_filter);
  return form.regex_filter;
}

static bool matches(const struct regex_filter *f, const bson_t *doc) {
  bool found;
  assert_true(regex_filter_test(f, doc, &found, NULL));
  return found;
}

static void verdicts_depend_on_fields_and_collation(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct regex_filter *f = filter(a, "");
  const bson_t *doc = json(a, "{'_id': 1, 's': {'t': '" SLOW "'}, 'z': 'YES'}");
  struct error err;
  assert_false(regex_filter_is_decided(f, doc));
  assert_true(regex_filter_decide(f, doc, FILTER_LIMITED, &(struct budget){0}, &err));
  assert_true(regex_filter_is_decided(filter(a, ""), json(a, "{'_id': 2, 's': {'t': '" SLOW "'}, 'z': 'YES'}")));
  assert_false(matches(f, doc));
  assert_true(matches(f, json(a, "{'_id': 1, 's': {'t': '" SLOW "'}, 'z': 'yes'}")));
  assert_true(matches(f, json(a, "{'_id': 1, 's': {'t': '" SLOW "ab'}, 'z': 'YES'}")));
  assert_true(matches(filter(a, ", 'collation': {'locale': 'en', 'strength': 2}"), doc));
}

static bool stop_later(struct budget *b, struct error *err) {
  int *looks = b->ctx;
  return ++*looks < 10 || error_set(err, ERR_MaxTimeMSExpired, "too late");
}

static void an_interrupted_job_leaves_no_verdict(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new(), *index = arena_new();
  const bson_t *doc = json(a, "{'s': {'t': 'c" SLOW "ab'}}");
  struct filter_job *job = filter_job_new(a, filter(index, ""), doc, FILTER_LIMITED);
  struct error err;
  int looks = 0;
  arena_free(index);
  assert_false(regex_filters_exist());
  assert_false(filter_job_run(job, &(struct budget){.left = BUDGET_ROUND, .look = stop_later, .ctx = &looks}, &err));
  assert_int_equal(err.code, ERR_MaxTimeMSExpired);
  assert_true(filter_job_check(job, &err));
  assert_false(regex_filter_is_decided(filter(a, ""), doc));
  assert_true(matches(filter(a, ""), doc));
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(verdicts_depend_on_fields_and_collation),
      cmocka_unit_test(an_interrupted_job_leaves_no_verdict),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
