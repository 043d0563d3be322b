// Bounds: texts for known filters, and, for random filters and documents, that no matching document is outside.
#include "json.h"

#include "common/base/budget.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc_array.h"
#include "common/bson/index_keys.h"
#include "common/bson/key.h"
#include "common/bson/collation.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/bounds_checker.h"
#include "common/query/match/match_part.h"
#include "tests/support/case_filter.h"
#include "tests/support/environment.h"

static void texts(void **state) {
  static const struct {
    const char *pattern, *filter, *bounds;
    bool covers;
  } cases[] = {
      {"{'a': 1}", "{'a': 5}", "{'a': ['[5, 5]']}", true},
      {"{'a': 1}", "{'$expr': {'$eq': ['$a', 5]}}", "{'a': ['[5, 5]']}", false},
      {"{'a': 1}", "{'$expr': {'$and': [{'$eq': [5, '$a']}, {'$gt': ['$b', 1]}]}}", "{'a': ['[5, 5]']}", false},
      {"{'a': 1}", "{'$expr': {'$eq': ['$a', [5]]}}", "{'a': ['[MinKey, MaxKey]']}", false},
      {"{'a': 1}", "{'a': {'$gt': 5}}", "{'a': ['(5, inf.0]']}", true},
      {"{'a': 1}", "{'a': {'$lte': 5}}", "{'a': ['[-inf.0, 5]']}", true},
      {"{'a': 1}", "{'a': {'$gt': 1, '$lt': 5}}", "{'a': ['(1, 5)']}", true},
      {"{'a': 1}", "{'a': {'$gt': 5, '$lt': 1}}", "{'a': []}", true},
      {"{'a': 1}", "{'a': {'$gt': 'x', '$lt': 'x'}}", "{'a': []}", true},
      {"{'a': 1}", "{'a': {'$gt': 1, '$lt': 'x'}}", "{'a': []}", true},
      {"{'a': -1}", "{'a': {'$gt': 1, '$lt': 5}}", "{'a': ['(5, 1)']}", true},
      {"{'a': 1}", "{'a': {'$in': [3, 1]}}", "{'a': ['[1, 1]', '[3, 3]']}", true},
      {"{'a': 1}", "{'a': {'$in': []}}", "{'a': []}", true},
      {"{'a': 1}", "{'$or': [{'a': 1}, {'a': {'$gt': 5}}]}", "{'a': ['[1, 1]', '(5, inf.0]']}", true},
      {"{'a': 1}", "{'$or': [{'a': 1}, {'b': 1}]}", "{'a': ['[MinKey, MaxKey]']}", false},
      {"{'a': 1}", "{'a': {'$ne': 5}}", "{'a': ['[MinKey, 5)', '(5, MaxKey]']}", true},
      {"{'a': 1}", "{'a': null}", "{'a': ['[null, null]']}", false},
      {"{'a': 1}", "{'a': {'$exists': true}}", "{'a': ['[MinKey, MaxKey]']}", false},
      {"{'a': 1}", "{'a': {'~regex': '^ab'}}", "{'a': ['[\\'ab\\', \\'ac\\')', '[/^ab/, /^ab/]']}", true},
      {"{'a': 1}", "{'a': {'~regex': 'ab'}}", "{'a': ['[\\'\\', {})', '[/ab/, /ab/]']}", false},
      {"{'a': 1}", "{'a': {'$gt': {'$minKey': 1}}}", "{'a': ['(MinKey, MaxKey]']}", true},
      {"{'a': 1}", "{'a': {'$gt': true}}", "{'a': []}", true},
      {"{'a': 1}", "{'a': {'$gte': false}}", "{'a': ['[false, true]']}", true},
      {"{'a': 1}", "{'b': 1}", "{'a': ['[MinKey, MaxKey]']}", false},
      {"{'a': 1, 'b': 1}", "{'a': 1}", "{'a': ['[1, 1]'], 'b': ['[MinKey, MaxKey]']}", true},
      {"{'a': 1, 'b': 1}", "{'a': {'$gt': 1}, 'b': 2}", "{'a': ['(1, inf.0]'], 'b': ['[2, 2]']}", false},
      {"{'a': 1, 'b': 1}", "{'a': {'$in': [1, 2]}, 'b': {'$gt': 2}}",
       "{'a': ['[1, 1]', '[2, 2]'], 'b': ['(2, inf.0]']}", true},
      {"{'a': 'hashed'}", "{'a': 42}", "{'a': ['[-944302157085130861, -944302157085130861]']}", false},
      {"{'a': 'hashed'}", "{'a': {'$gt': 42}}", "{'a': ['[MinKey, MaxKey]']}", false},
      {"{'a.b': 1}", "{'a': {'$elemMatch': {'b': 5}}}", "{'a.b': ['[5, 5]']}", false},
      {"{'a': 1}", "{'a': {'$elemMatch': {'$gt': 1, '$lt': 5}}}", "{'a': ['(1, 5)']}", false},
  };
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct match *m = match_parse(a, json(a, cases[i].filter), NULL, NULL);
    struct index_bounds b;
    bounds_build(a, m, json(a, cases[i].pattern), false, &b);
    bson_t *out = arena_bson(a);
    bounds_describe(&b, out);
    // Within the expected texts a backslash keeps the next quote: \\' stands for itself.
    char *flat = arena_strdup(a, cases[i].bounds), *to = flat;
    for (const char *c = cases[i].bounds; *c; c++) {
      if (c[0] == '\\' && c[1] == '\'')
        *to++ = *c++, *to++ = '"';
      else
        *to++ = *c == '\'' ? '"' : *c;
    }
    *to = 0;
    bson_error_t why;
    bson_t *parsed = bson_new_from_json((const uint8_t *)flat, -1, &why);
    if (!parsed) print_error("%s: %s\n", flat, why.message);
    assert_non_null(parsed);
    arena_on_free(a, (void (*)(void *))bson_destroy, parsed);
    assert_same_doc(a, cases[i].filter, out, parsed);
    if (b.covers_filter != cases[i].covers) print_error("%s: covers %d\n", cases[i].filter, b.covers_filter);
    assert_int_equal(b.covers_filter, cases[i].covers);
  }
}

// A pattern over one array must not bound its second field by another element's condition.
static void multikey(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *pattern = json(a, "{'a.b': 1, 'a.c': 1}");
  struct index_bounds b;
  struct match *m = match_parse(a, json(a, "{'a.b': 1, 'a.c': 2}"), NULL, NULL);
  assert_true(bounds_build(a, m, pattern, true, &b));
  assert_int_equal(b.n_constrained, 1);
  m = match_parse(a, json(a, "{'a': {'$elemMatch': {'b': 1, 'c': 2}}}"), NULL, NULL);
  assert_true(bounds_build(a, m, pattern, true, &b));
  assert_int_equal(b.n_constrained, 2);
  m = match_parse(a, json(a, "{'a': {'$gt': 1, '$lt': 5}}"), NULL, NULL);
  assert_true(bounds_build(a, m, json(a, "{'a': 1}"), true, &b));
  assert_int_equal(b.fields[0].intervals[0].low.value_type, BSON_TYPE_DOUBLE); // infinity
  // {a: [1]} matches, because "a.b" has no value in it. Its key is null.
  m = match_parse(a, json(a, "{'a.b': {'$not': {'$gte': {'$minKey': 1}}}}"), NULL, NULL);
  assert_true(match_doc(m, json(a, "{'a': [1]}")));
  assert_false(bounds_build(a, m, pattern, true, &b));
}

static void points(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct index_bounds b;
  struct match *m = match_parse(a, json(a, "{'a': 1, 'b': 2}"), NULL, NULL);
  assert_true(bounds_build(a, m, json(a, "{'a': 1, 'b': 'hashed'}"), false, &b));
  assert_true(b.all_points);
  m = match_parse(a, json(a, "{'a': {'$in': [1, 2, 3, 4, 5]}}"), NULL, NULL);
  assert_true(bounds_build(a, m, json(a, "{'a': 1}"), false, &b));
  assert_false(b.all_points);
  struct key_range *ranges;
  assert_int_equal(bounds_ranges(a, &b, json(a, "{'a': 1}"), 100, &ranges), 5);
  assert_int_equal(bounds_ranges(a, &b, json(a, "{'a': 1}"), 2, &ranges), 2);
  assert_true(key_compare(ranges[0].high, ranges[1].low) <= 0);
  m = match_parse(a, json(a, "{'b': 1}"), NULL, NULL);
  assert_false(bounds_build(a, m, json(a, "{'a': 1}"), false, &b));
  assert_int_equal(bounds_ranges(a, &b, json(a, "{'a': 1}"), 2, &ranges), 1);
}

// --- random filters against random documents ---

struct dice {
  uint64_t state;
};

static unsigned roll(struct dice *d, unsigned n) {
  return (unsigned)(splitmix64(&d->state) % n);
}

static const char *const VALUES[] = {
    "1",
    "2",
    "3",
    "2.5",
    "null",
    "'x'",
    "'xy'",
    "'y'",
    "'X'",
    "true",
    "{'b': 1}",
    "{'$minKey': 1}",
    "{'$maxKey': 1}",
    "{'$numberDouble': 'NaN'}",
    "{'$date': 5}",
    "{'$undefined': true}",
    "{'$oid': '507f1f77bcf86cd799439011'}",
    "{'$numberDecimal': '2.5'}",
    "{'$numberDouble': '-Infinity'}",
};

static const char *random_value(struct arena *a, struct dice *d, int depth) {
  if (depth > 0 && roll(d, 4) == 0) {
    const char *text = "";
    for (unsigned n = roll(d, 4); n; n--) {
      text = arena_printf(a, "%s%s%s", text, *text ? ", " : "", random_value(a, d, depth - 1));
    }
    return arena_printf(a, "[%s]", text);
  }
  if (depth > 0 && roll(d, 4) == 0) {
    return arena_printf(a, "{'b': %s, 'c': %s}", random_value(a, d, depth - 1), random_value(a, d, depth - 1));
  }
  return VALUES[roll(d, sizeof VALUES / sizeof *VALUES)];
}

static const char *operand(struct arena *a, struct dice *d) {
  for (;;) {
    const char *v = random_value(a, d, 1);
    if (!strstr(v, "undefined")) return v;
  }
}

static const char *condition(struct arena *a, struct dice *d, int depth) {
  static const char *const orders[] = {"$gt", "$gte", "$lt", "$lte", "$eq", "$ne"};
  switch (roll(d, depth > 0 ? 10 : 8)) {
  case 0: return arena_printf(a, "{'$in': [%s, %s]}", operand(a, d), operand(a, d));
  case 1: return arena_printf(a, "{'$nin': [%s, %s]}", operand(a, d), operand(a, d));
  case 2: return arena_printf(a, "{'$exists': %s}", roll(d, 2) ? "true" : "false");
  case 3: return arena_printf(a, "{'~type': '%s'}", roll(d, 2) ? "number" : "string");
  case 4: return "{'~regex': '^x'}";
  case 5: return arena_printf(a, "{'$gt': %s, '$lt': %s}", operand(a, d), operand(a, d));
  case 8: return arena_printf(a, "{'$not': %s}", condition(a, d, 0));
  case 9: return arena_printf(a, "{'$elemMatch': %s}", condition(a, d, 0));
  default: return arena_printf(a, "{'%s': %s}", orders[roll(d, 6)], operand(a, d));
  }
}

static const char *random_filter(struct arena *a, struct dice *d, int depth) {
  static const char *const paths[] = {"a", "a.b", "a.c", "b", "b.c"};
  if (depth > 0 && roll(d, 3) == 0) {
    return arena_printf(a, "{'%s': [%s, %s]}", roll(d, 2) ? "$or" : "$and", random_filter(a, d, depth - 1),
                        random_filter(a, d, depth - 1));
  }
  if (roll(d, 6) == 0) {
    return arena_printf(a, "{'a': {'$elemMatch': {'b': %s, 'c': %s}}}", condition(a, d, 0), condition(a, d, 0));
  }
  if (roll(d, 3) == 0) return arena_printf(a, "{'%s': %s}", paths[roll(d, 5)], condition(a, d, 1));
  return arena_printf(a, "{'%s': %s, '%s': %s}", paths[roll(d, 2)], condition(a, d, 1), paths[2 + roll(d, 3)],
                      condition(a, d, 1));
}

static bool inside(const struct key_range *ranges, size_t n, const struct index_keys *keys) {
  for (size_t k = 0; k < keys->n; k++) {
    for (size_t i = 0; i < n; i++) {
      bool below = ranges[i].high.len && key_compare(keys->keys[k], ranges[i].high) >= 0;
      if (key_compare(keys->keys[k], ranges[i].low) >= 0 && !below) return true;
    }
  }
  return false;
}

// Divides the number of rounds, and the numbers of interesting cases that they must reach.
static size_t divisor(void) {
  return (size_t)quick_or(3, 1);
}

static void random_bounds(void **state) {
  static const char *const patterns[] = {"{'a': 1}",
                                         "{'a': -1}",
                                         "{'a.b': 1, 'a.c': -1}",
                                         "{'a': 1, 'b': 1}",
                                         "{'b': -1, 'a.b': 1, 'a': 1}",
                                         "{'a': 'hashed'}",
                                         "{'b': 1, 'a': 'hashed'}"};
  struct dice d = {test_seed()};
  size_t matched = 0, covered = 0;
  for (size_t round = 0; round < 30000 / divisor(); round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const char *filter = random_filter(a, &d, 2);
    const bson_t *pattern = json(a, patterns[roll(&d, sizeof patterns / sizeof *patterns)]);
    const char *text = arena_printf(a, roll(&d, 5) ? "{'a': %s, 'b': %s}" : "{'a': %s, 'z': %s}",
                                    random_value(a, &d, 2), random_value(a, &d, 1));
    const bson_t *doc = json(a, text);
    struct error err = {0};
    struct match *m = match_parse(a, json(a, filter), NULL, &err);
    if (!m) print_error("%s: %s\n", filter, err.message);
    assert_non_null(m);
    struct index_keys keys;
    if (!index_keys_of(a, pattern, doc, &keys, &err)) continue; // arrays where none may be
    struct index_bounds b;
    struct key_range *ranges;
    bounds_build(a, m, pattern, keys.multikey || roll(&d, 4) == 0, &b);
    size_t n = bounds_ranges(a, &b, pattern, 1 + roll(&d, 8), &ranges);
    bool match = match_doc(m, doc), in = inside(ranges, n, &keys), joined = n < bounds_range_count(&b);
    bool wrong = (match && !in) || (in && !match && b.covers_filter && !keys.multikey && !joined);
    if (wrong) {
      bson_t *described = arena_bson(a);
      bounds_describe(&b, described);
      print_error("filter %s\npattern %s\ndocument %s\nmatch %d inside %d covers %d bounds %s\n", filter,
                  show(a, pattern), text, match, in, b.covers_filter, show(a, described));
      fail();
    }
    matched += match;
    covered += b.covers_filter;
  }
  if (matched < 2000 / divisor() || covered < 150 / divisor())
    print_error("%zu matched, %zu covered\n", matched, covered);
  assert_true(matched >= 2000 / divisor() && covered >= 150 / divisor()); // the test tests something
}

// Where the arrays are known: what matches has a key that passes the sieve, and by exact bounds nothing else has.
static void known_arrays(void **state) {
  static const char *const patterns[] = {"{'a': 1}",
                                         "{'a.b': -1}",
                                         "{'a.b': 1, 'a.c': -1}",
                                         "{'a': -1, 'b': 1}",
                                         "{'b': -1, 'a.b': 1, 'a': 1}",
                                         "{'b': 1, 'a': 'hashed'}"};
  struct dice d = {test_seed()};
  size_t exact = 0;
  for (size_t round = 0; round < 30000 / divisor(); round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct buf next __attribute__((cleanup(buf_cleanup))) = {0};
    const char *filter = random_filter(a, &d, 2), *pattern = patterns[roll(&d, sizeof patterns / sizeof *patterns)];
    const char *text = arena_printf(a, roll(&d, 5) ? "{'a': %s, 'b': %s}" : "{'a': %s, 'z': %s}",
                                    random_value(a, &d, 3), random_value(a, &d, 1));
    struct match *m = match_parse(a, json(a, filter), NULL, NULL);
    struct index_keys keys;
    struct index_bounds b;
    struct bounds_index index = {json(a, pattern), NULL, keys.traits.arrays, roll(&d, 3)};
    if (!index_keys_of(a, index.pattern, json(a, text), &keys, NULL)) continue;
    bounds_build_for(a, m, &index, &b);
    bool match = match_doc(m, json(a, text)), in = false, backward = roll(&d, 2);
    for (size_t i = 0; i < keys.n && !in; i++) {
      in = sieve_passes(sieve_new(a, &b), keys.keys[i], backward, &next);
      assert_true(in || (key_compare(keys.keys[i], (struct key){next.data, next.len}) >= 0) == backward);
    }
    if (match ? !in : in && b.exact) fail_msg("%s by %s of %s: matches %d", filter, pattern, text, match);
    exact += b.exact && keys.multikey;
  }
  assert_true(exact >= 100 / divisor());
}

// Under collations, and in wildcard indexes: what matches is found.
static void random_forms(void **state) {
  static const char *const specs[] = {
      "{'key': {'a': 1}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'a': -1, 'b': 1}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'a.b': 1}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'a': 'hashed'}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'$**': 1}}",
      "{'key': {'$**': -1}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'a.$**': 1}}",
      "{'key': {'$**': 1}, 'wildcardProjection': {'a.b': 0}}",
      "{'key': {'$**': 1}, 'wildcardProjection': {'a.b': 1, 'b': 1}}",
      "{'key': {'b': 1, 'a.$**': 1}}",
      "{'key': {'a.$**': -1, 'b': -1}, 'collation': {'locale': 'en', 'strength': 2}}",
      "{'key': {'c': 1, '$**': 1, 'b': 1}, 'wildcardProjection': {'b': 0, 'c': 0}}",
  };
  struct dice d = {test_seed()};
  size_t found = 0;
  for (size_t round = 0; round < 30000 / divisor(); round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const char *filter = random_filter(a, &d, 1), *spec = specs[roll(&d, sizeof specs / sizeof *specs)];
    const char *text = arena_printf(a, "{'a': %s, 'b': %s}", random_value(a, &d, 2), random_value(a, &d, 1));
    struct match_options o = {0};
    struct index_form form;
    struct index_keys keys;
    struct index_bounds b;
    struct key_range *ranges;
    const bson_t *doc = json(a, text), *pattern;
    if (roll(&d, 3))
      assert_true(collation_of(a, json(a, "{'collation': {'locale': 'en', 'strength': 2}}"), &o.collation, NULL));
    struct match *m = match_parse(a, json(a, filter), &o, NULL);
    assert_true(m && index_form_read(a, json(a, spec), &form, NULL));
    if (!index_form_keys(a, &form, doc, &keys, NULL) || !match_doc(m, doc)) continue;
    pattern = form.pattern;
    if (form.type != &wildcard_type)
      (void)bounds_build_by(a, m, form.collation, pattern, keys.multikey, &b);
    else if (!wildcard_bounds(a, m, &form, roll(&d, 2), &pattern, &b))
      continue;
    size_t n = bounds_ranges(a, &b, pattern, 1 + roll(&d, 8), &ranges);
    if (!inside(ranges, n, &keys)) print_error("filter %s\nindex %s\ndocument %s\n", filter, spec, text);
    assert_true(inside(ranges, n, &keys));
    found++;
  }
  assert_true(found >= 1000 / divisor());
}

// Neither every way to read the numbers of a path is tried, nor every path of a long filter.
static void wildcards_give_up(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *numbers = arena_bson(a), *many = arena_bson(a);
  const char *path = "a";
  struct index_form form;
  struct index_bounds b;
  const bson_t *pattern;
  for (int i = 0; i < 60; i++) path = arena_printf(a, "%s.1", path);
  BSON_APPEND_INT32(numbers, path, 1);
  for (int i = 0; i < 20000; i++) BSON_APPEND_INT32(many, arena_printf(a, "f%d", i), i);
  assert_true(index_form_read(a, json(a, "{'key': {'$**': 1}}"), &form, NULL));
  assert_false(wildcard_bounds(a, match_parse(a, numbers, NULL, NULL), &form, true, &pattern, &b));
  assert_true(wildcard_bounds(a, match_parse(a, many, NULL, NULL), &form, false, &pattern, &b));
}

// Returns the bytes that a wildcard index allocates to bound a filter, which measure its work.
static size_t wildcard_work(struct arena *a, const bson_t *filter) {
  struct arena *own __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct index_form form;
  struct index_bounds b;
  const bson_t *pattern;
  assert_true(index_form_read(a, json(a, "{'key': {'$**': 1}}"), &form, NULL));
  assert_true(wildcard_bounds(own, match_parse(a, filter, NULL, NULL), &form, false, &pattern, &b));
  return arena_bytes(own);
}

static void wildcards_bound_a_path_once(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct bson_array values = {.bson = arena_bson(a)}, conditions = {.bson = arena_bson(a)};
  for (int i = 0; i < 10000; i++) bson_array_add_value(&values, value_int64(i));
  const bson_t *in = ARENA_BCON(a, "a", "{", "$in", BCON_ARRAY(values.bson), "}");
  for (int i = 0; i < 60; i++) bson_array_add(&conditions, ARENA_BCON(a, "a", "{", "$gt", BCON_INT32(-i), "}"));
  bson_array_add(&conditions, in);
  assert_true(wildcard_work(a, ARENA_BCON(a, "$and", BCON_ARRAY(conditions.bson))) < 3 * wildcard_work(a, in));
}

static void wildcards_copy_a_long_prefix_few_times(void **state) {
  enum { NAME = 1000000 };
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *fields = arena_bson(a);
  for (int i = 0; i < 100; i++) BSON_APPEND_INT32(fields, arena_printf(a, "f%d", i), i);
  const char *name = arena_printf(a, "x%0*d", NAME, 0);
  assert_true(wildcard_work(a, ARENA_BCON(a, name, "{", "$elemMatch", BCON_DOCUMENT(fields), "}")) < 12 * NAME);
}

// After 150 ms, the planner keeps the first path, although the second one has narrower bounds.
static void late_planning_tries_no_more_paths(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct index_form form;
  struct index_bounds b;
  const bson_t *pattern;
  assert_true(index_form_read(a, json(a, "{'key': {'$**': 1}}"), &form, NULL));
  const struct match *m = match_parse(a, json(a, "{'a': {'$gt': 1}, 'b': {'$in': [1, 2]}}"), NULL, NULL);
  for (unsigned ms = 100; ms <= 150; ms += 50) {
    match_begin_planning(m);
    budget_ticks += ms / BUDGET_TICK_MS;
    assert_true(wildcard_bounds(a, m, &form, false, &pattern, &b));
    assert_true(doc_has(pattern, ms < 150 ? "b" : "a"));
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(texts),
      cmocka_unit_test(multikey),
      cmocka_unit_test(known_arrays),
      cmocka_unit_test(points),
      cmocka_unit_test(random_bounds),
      cmocka_unit_test(random_forms),
      cmocka_unit_test(wildcards_give_up),
      cmocka_unit_test(wildcards_bound_a_path_once),
      cmocka_unit_test(wildcards_copy_a_long_prefix_few_times),
      cmocka_unit_test(late_planning_tries_no_more_paths),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
