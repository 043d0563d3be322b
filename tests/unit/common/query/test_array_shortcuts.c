// Compares the shortcuts of array operators, loops and accumulators with a plain evaluation, on generated values.
#include "running.h"

#include <math.h>

#include "common/base/fast_hash.h"
#include "common/bson/array_walk.h"
#include "common/bson/collation.h"
#include "common/bson/doc_array.h"
#include "common/bson/key.h"
#include "common/query/expression/expression.h"
#include "common/query/values.h"
#include "tests/support/case_filter.h"

#define COUNT(list) ((int)(sizeof(list) / sizeof *(list)))
#define TEXT(...) arena_printf(a, __VA_ARGS__)

static struct arena *a;
static uint64_t generator;
static const struct collation *collation;

static int below(int n) {
  return (int)(splitmix64(&generator) % (uint64_t)n);
}

static void begin_round(int seed) {
  arena_reset(a);
  generator = (uint64_t)seed;
  collation = NULL;
  if (seed % 3 == 0) assert_true(collation_parse(a, json(a, "{'locale': 'en', 'strength': 2}"), &collation, NULL));
}

// Returns the JSON of a value. Many values are equal although their bytes differ.
static const char *any_value(void) {
  static const char *const rare[] = {
      "null",
      "true",
      "-0.0",
      "0.1",
      "{'$numberDecimal': '0.1'}",
      "{'$numberDecimal': '0.10'}",
      "{'$numberDouble': 'NaN'}",
      "{'$numberDecimal': 'NaN'}",
      "9007199254740993",
      "9007199254740992.0",
      "{'$numberDecimal': '9007199254740993'}",
      "{'$symbol': 'k1'}",
      "{'$minKey': 1}",
      "[]",
      "{}",
      "{'$oid': '0123456789abcdef01234567'}",
      "{'$date': {'$numberLong': '1'}}",
      "{'$regularExpression': {'pattern': 'k', 'options': 'i'}}",
  };
  int n = below(9) - 2;
  switch (below(12)) {
  case 0: return TEXT("%d.0", n);
  case 1: return TEXT("{'$numberLong': '%d'}", n);
  case 2: return TEXT("{'$numberDecimal': '%d.00'}", n);
  case 3: return TEXT("'k%d'", n);
  case 4: return TEXT("'K%d'", n);
  case 5: return TEXT("{'v': %s}", any_value());
  case 6: return TEXT("[%s]", any_value());
  case 7:
  case 8: return rare[below(COUNT(rare))];
  default: return TEXT("%d", n);
  }
}

// Returns the JSON of n values without brackets. Some lists have long runs of integers.
static const char *any_values(int n) {
  struct buf list __attribute__((cleanup(buf_cleanup))) = {0};
  int run = below(3) ? 1 : 30;
  for (int i = 0; i < n; i++) buf_printf(&list, "%s%s", i ? ", " : "", below(run) ? TEXT("%d", below(9)) : any_value());
  return arena_strdup(a, buf_str(&list));
}

static struct variables *variables_with(const bson_t *let) {
  struct variables *vars = variables_new(a, let, 0, NULL);
  variables_collate(vars, collation);
  return vars;
}

static const struct expression *compile(const char *text, struct variables *vars) {
  struct error err = {0};
  bson_value_t spec = json_value(a, text);
  const struct expression *e = expression_parse(a, &spec, vars, &err);
  if (!e) fail_msg("%s: %s", text, err.message);
  return e;
}

static const bson_t *wrapped(bson_value_t v) {
  bson_t *doc = arena_bson(a);
  doc_append_value(doc, "r", &v);
  return doc;
}

// Returns {r: value} or {error: message}.
static const bson_t *outcome(const struct expression *e, const bson_t *doc) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct error err = {0};
  bson_value_t v;
  if (expression_eval(e, scratch, doc, &v, &err)) return wrapped(v);
  bson_t *failure = arena_bson(a);
  BSON_APPEND_UTF8(failure, "error", err.message);
  return failure;
}

// --- a model of the operators, which uses only libbson's iterator and the encoding of keys ---

struct item {
  bson_value_t value;
  struct key key;
};

struct list {
  struct item *items;
  int n;
  size_t capacity;
};

static void add(struct list *l, struct item item) {
  l->items = arena_grow(a, l->items, (size_t)l->n, &l->capacity, sizeof item);
  l->items[l->n++] = item;
}

static struct list list_at(const bson_t *doc, const char *name) {
  struct list l = {0};
  for (struct array_reader r = array_at(doc, name); r.valid && bson_iter_next(&r.it);) {
    struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
    key_append_by(collation, &key, bson_iter_value(&r.it), false);
    add(&l, (struct item){*bson_iter_value(&r.it), key_copy(a, &key)});
  }
  return l;
}

static int position(struct list l, struct item item, int from, int to) {
  for (int i = from; i < to && i < l.n; i++) {
    if (!key_compare(l.items[i].key, item.key)) return i;
  }
  return -1;
}

// Returns the distinct items of `l` that `other` has, or those that it lacks.
static struct list distinct(struct list l, struct list other, bool has) {
  struct list out = {0};
  for (int i = 0; i < l.n; i++) {
    if (position(l, l.items[i], 0, i) < 0 && (position(other, l.items[i], 0, other.n) >= 0) == has)
      add(&out, l.items[i]);
  }
  return out;
}

static struct list sorted(struct list l, int direction, bool skips_null) {
  struct list out = {0};
  for (int i = 0; i < l.n; i++) {
    if (skips_null && value_is_nullish(&l.items[i].value)) continue;
    int at = out.n;
    for (add(&out, l.items[i]); at && direction * key_compare(out.items[at - 1].key, l.items[i].key) > 0; at--)
      out.items[at] = out.items[at - 1];
    out.items[at] = l.items[i];
  }
  return out;
}

static bson_value_t slice(struct list l, int from, int count) {
  struct bson_array out = {.bson = arena_bson(a)};
  if (from < 0) from = -from > l.n ? 0 : l.n + from;
  for (int i = from; i < l.n && i - from < count; i++) bson_array_add_value(&out, l.items[i].value);
  return value_array(out.bson);
}

static bson_value_t whole(struct list l) {
  return slice(l, 0, l.n);
}

static bson_value_t item_at(struct list l, int i) {
  return i < -l.n || i >= l.n ? value_missing() : l.items[i < 0 ? l.n + i : i].value;
}

static bson_value_t median(struct list l) {
  struct list numbers = {0};
  for (int i = 0; i < l.n; i++) {
    bson_value_t v = value_real(value_double(&l.items[i].value));
    if (value_is_number(&l.items[i].value) && !isnan(v.value.v_double)) add(&numbers, (struct item){v, l.items[i].key});
  }
  numbers = sorted(list_at(wrapped(whole(numbers)), "r"), 1, false);
  return numbers.n ? item_at(numbers, (numbers.n - 1) / 2) : value_null();
}

static const char *substitute(const char *text, const char *replacement) {
  const char *at = strchr(text, '@');
  return at ? TEXT("%.*s%s%s", (int)(at - text), text, replacement, substitute(at + 1, replacement)) : text;
}

// Checks all operators on one document. `parsed` keeps the expressions, and thus their caches, for the next document.
static void check_operators(const bson_t *doc, const char *source, const char *frame, struct variables *vars,
                            const struct expression **parsed) {
  struct list x = list_at(doc, "x"), y = list_at(doc, "y"), both = list_at(doc, "x"), none = {0};
  int i = (int)doc_i64(doc, "i", 0), n = (int)doc_i64(doc, "n", 0);
  if (!y.n) abort();
  for (int k = 0; k < y.n; k++) add(&both, y.items[k]);
  const struct {
    const char *text;
    bson_value_t expected;
  } cases[] = {
      {"{'$size': [@]}", value_int32(x.n)},
      {"{'$last': [@]}", item_at(x, -1)},
      {"{'$arrayElemAt': [@, '$i']}", item_at(x, i)},
      {"{'$slice': [@, '$i']}", slice(x, i < 0 ? i : 0, abs(i))},
      {"{'$slice': [@, '$i', '$n']}", slice(x, i, n)},
      {"{'$firstN': {'input': @, 'n': '$n'}}", slice(x, 0, n)},
      {"{'$lastN': {'input': @, 'n': '$n'}}", slice(x, -n, n)},
      {"{'$minN': {'input': @, 'n': '$n'}}", slice(sorted(x, 1, true), 0, n)},
      {"{'$maxN': {'input': @, 'n': '$n'}}", slice(sorted(x, -1, true), 0, n)},
      {"{'$sortArray': {'input': @, 'sortBy': -1}}", whole(sorted(x, -1, false))},
      {"{'$median': {'input': @, 'method': 'approximate'}}", median(x)},
      {"{'$concatArrays': [[], @, '$y']}", whole(both)},
      {"{'$in': ['$absent', @]}", value_bool(false)},
      {"{'$in': [{'$first': '$y'}, @]}", value_bool(position(x, *y.items, 0, x.n) >= 0)},
      {"{'$indexOfArray': [@, {'$first': '$y'}]}", value_int32(position(x, *y.items, 0, x.n))},
      {"{'$indexOfArray': [@, {'$first': '$y'}, '$n', {'$abs': '$i'}]}", value_int32(position(x, *y.items, n, abs(i)))},
      {"{'$setDifference': [@, '$y']}", whole(distinct(x, y, false))},
      {"{'$setDifference': ['$y', @]}", whole(distinct(y, x, false))},
      {"{'$setIntersection': ['$y', @]}", whole(sorted(distinct(y, x, true), 1, false))},
      {"{'$setUnion': ['$x', '$y']}", whole(sorted(distinct(both, none, false), 1, false))},
      {"{'$setIsSubset': ['$y', @]}", value_bool(!distinct(y, x, false).n)},
      {"{'$setEquals': ['$x', @, '$y']}", value_bool(!distinct(y, x, false).n && !distinct(x, y, false).n)},
  };
  for (int k = 0; k < COUNT(cases); k++) {
    if (!parsed[k]) parsed[k] = compile(substitute(frame, substitute(cases[k].text, source)), vars);
    assert_same_doc(a, cases[k].text, outcome(parsed[k], doc), wrapped(cases[k].expected));
  }
}

static void operators_agree_with_the_model(void **state) {
  for (int seed = 0; seed < 24; seed++) {
    begin_round(seed);
    int length = 1 + below(seed % 5 ? 60 : 200);
    const char *tail = any_values(length), *x = TEXT("20, %s", tail);
    const char *sources[] = {"'$x'", TEXT("[%s]", x), "'$$outer'", "'$$inner'"};
    const char *frame = seed % 4 == 3 ? "{'$let': {'vars': {'inner': '$$outer'}, 'in': @}}" : "@";
    struct variables *vars = variables_with(json(a, TEXT("{'outer': [%s]}", x)));
    const struct expression *parsed[32] = {0};
    for (int k = 0; k < 36; k++) {
      // A field changes now and then, but it keeps its length and its last bytes.
      if (seed % 4 == 0) x = TEXT("%d, %s", 20 + k / 18, tail);
      const char *y = below(4) ? any_values(1 + below(below(2) ? 3 : 80)) : TEXT("%d, %s", 20 + below(2), x);
      const bson_t *doc = json(a, TEXT("{'x': [%s], 'y': [%s], 'i': %d, 'n': %d}", x, y,
                                       below(2 * length + 7) - length - 3, 1 + below(below(2) ? 4 : length + 3)));
      check_operators(doc, sources[seed % 4], frame, vars, parsed);
    }
  }
}

// BSON allows any keys in an array, and keys of different lengths must not be mistaken for a run.
static void skipping_agrees_with_walking(void **state) {
  static const char *const keys[] = {"", "0", "\x80", "10", "123456", "1234567", "a much longer key"};
  for (int seed = 0; seed < 500; seed++) {
    begin_round(3 * seed + 1);
    bson_t *doc = arena_bson(a);
    for (int run = below(8); run > 0; run--) {
      bson_value_t v = json_value(a, any_value());
      const char *key = keys[below(COUNT(keys))];
      for (int i = below(12); i > 0; i--) doc_append_value(doc, key, &v);
    }
    struct elements fast = elements_of(doc), plain = fast;
    size_t limit = (size_t)below(50), n = 0;
    while (n < limit && plain.next < plain.end && elements_next(&plain)) n++;
    assert_int_equal(array_walk_skip(&fast, limit), n);
    assert_memory_equal(&fast, &plain, sizeof fast);
  }
}

// A neutral third argument selects the general arithmetic.
static void pairs_agree_with_longer_lists(void **state) {
  static const char *const numbers[] = {"0", "-3", "2147483647", "-2147483648", "-0.0", "0.1", "1e308", "4294967296"};
  begin_round(1);
  const struct expression *pair =
      compile("[{'$add': ['$x', '$y']}, {'$multiply': ['$x', '$y']}]", variables_with(NULL));
  const struct expression *list =
      compile("[{'$add': ['$zero', '$x', '$y']}, {'$multiply': ['$one', '$x', '$y']}]", variables_with(NULL));
  for (int i = 0; i < COUNT(numbers) * COUNT(numbers); i++) {
    const char *text =
        TEXT("{'zero': 0, 'one': 1, 'x': %s, 'y': %s}", numbers[i / COUNT(numbers)], numbers[i % COUNT(numbers)]);
    assert_same_doc(a, text, outcome(pair, json(a, text)), outcome(list, json(a, text)));
  }
}

// --- loops ---
//
// The variables p and q are numbers, and l is an array. Each leaf is written as {$cond: [@, leaf, 0]}. With a condition
// that is true but random, no part of the expression is invariant.

static const char *array_expression(int depth);

static const char *leaf(const char *text) {
  return TEXT("{'$cond': [@, %s, 0]}", text);
}

static const char *number_expression(int depth) {
  static const char *const leaves[] = {"'$$p'", "'$$q'", "'$$this'", "'$$value'", "'$i'", "'$$ROOT.i'"};
  if (depth <= 0) return leaf(leaves[below(COUNT(leaves))]);
  const char *x = number_expression(below(depth)), *y = number_expression(depth - 1), *l = array_expression(depth - 1);
  switch (below(9)) {
  case 0: return TEXT("{'$subtract': [%s, %s]}", x, y);
  case 1: return TEXT("{'$sum': %s}", l);
  case 2: return TEXT("{'$indexOfArray': [%s, %s]}", l, x);
  case 3: return TEXT("{'$ifNull': [{'$arrayElemAt': [%s, %s]}, 0]}", l, x);
  case 4: return TEXT("{'$cond': [{'$lt': [%s, 3]}, {'$mod': [7, %s]}, 1]}", x, y); // can fail
  case 5: return TEXT("{'$let': {'vars': {'q': %s, 'l': %s}, 'in': %s}}", x, l, y);
  case 6: return TEXT("{'$let': {'vars': {'CURRENT': {'i': %s, 'x': %s, 'd': '$d'}}, 'in': %s}}", x, l, y);
  default: return TEXT("{'$reduce': {'input': {'$slice': [%s, 4]}, 'initialValue': %s, 'in': %s}}", l, x, y);
  }
}

static const char *array_expression(int depth) {
  static const char *const leaves[] = {"'$$l'", "'$x'", "'$d.v'"};
  if (depth <= 0) return leaf(leaves[below(COUNT(leaves))]);
  const char *x = number_expression(depth - 1), *l = array_expression(below(depth));
  switch (below(4)) {
  case 0: return TEXT("{'$concatArrays': [[%s], %s]}", x, l);
  case 1: return TEXT("{'$filter': {'input': %s, 'as': 'q', 'cond': {'$in': [%s, '$$l']}}}", l, x);
  default: return TEXT("{'$map': {'input': %s, 'as': 'p', 'in': %s}}", l, x);
  }
}

static const bson_t *numbers_document(void) {
  const char *x = "1", *d = "{}";
  for (int i = 0; i < 18; i++) {
    x = TEXT("%d, %s", below(20), x);
    d = TEXT("{'v': %d}, %s", below(20), d);
  }
  return json(a, TEXT("{'i': %d, 'x': [%s], 'd': [%s]}", below(4), x, d));
}

static void loops_agree_with_repeated_evaluation(void **state) {
  for (int seed = 0; seed < quick_or(50, 160); seed++) {
    begin_round(3 * seed + 1);
    const char *text = TEXT(
        "{'$let': {'vars': {'p': '$i', 'q': 2, 'value': 0, 'l': '$x'}, 'in': {'$map': {'input': '$x', 'in': %s}}}}",
        number_expression(1 + seed % 4));
    const struct expression *fast = compile(substitute(text, "'$$NOW'"), variables_with(NULL));
    const struct expression *plain = compile(substitute(text, "{'$lt': [{'$rand': {}}, 2]}"), variables_with(NULL));
    for (int k = 0; k < 3; k++) {
      const bson_t *doc = numbers_document();
      assert_same_doc(a, text, outcome(fast, doc), outcome(plain, doc));
    }
  }
}

static void check_number(const char *text, int expected) {
  assert_same_doc(a, text, outcome(compile(text, variables_with(NULL)), json(a, "{'n': 3000}")),
                  wrapped(value_int32(expected)));
}

static void random_values_are_drawn_in_every_round(void **state) {
  check_number("{'$size': {'$setUnion': {'$map': {'input': [1, 2, 3, 4], 'in': {'$let': {'vars': {'r': {'$rand': {}}}, "
               "'in': ['$$r']}}}}}}",
               4);
}

// Each round builds so much that the loop frees its intermediate values many times.
static void an_invariant_outlives_the_rounds(void **state) {
  check_number("{'$sum': {'$map': {'input': {'$range': [0, 200]}, 'in': {'$add': [{'$last': {'$range': [{'$subtract': "
               "['$n', '$$this']}, -1, -1]}}, {'$arrayElemAt': [{'$range': [0, '$n']}, '$$this']}]}}}}",
               199 * 100);
}

static bool refuse(struct budget *b, struct error *err) {
  return error_set(err, ERR_Interrupted, "interrupted");
}

// A scan that must yield abandons an evaluation and repeats it later.
static void an_interruption_leaves_the_caches_valid(void **state) {
  const char *text =
      "{'$map': {'input': '$y', 'in': [{'$indexOfArray': ['$$c', '$$this']}, {'$in': ['$$this', '$x']}]}}";
  for (int seed = 0; seed < 100; seed++) {
    begin_round(seed);
    const bson_t *let = json(a, TEXT("{'c': [%s]}", any_values(60)));
    struct variables *vars = variables_with(let);
    const struct expression *e = compile(text, vars);
    *variables_budget(vars) = (struct budget){.left = below(900), .look = refuse};
    (void)outcome(e, json(a, TEXT("{'x': [%s], 'y': [-9, -9, -9, -9, -9, -9, -9]}", any_values(40))));
    variables_budget(vars)->look = NULL;
    const bson_t *doc = json(a, TEXT("{'x': [%s], 'y': [%s]}", any_values(40), any_values(40)));
    assert_same_doc(a, text, outcome(e, doc), outcome(compile(text, variables_with(let)), doc));
  }
}

// --- accumulators ---

static struct list results_of(const char *stages, struct list documents, int from, int to) {
  struct error err = {0};
  bson_t *input = arena_bson(a), *out = arena_bson(a);
  for (int i = from < 0 ? 0 : from; i < to && i < documents.n; i++)
    doc_append_value(input, "", &documents.items[i].value);
  struct pipeline *p =
      pipeline_parse(a, json(a, TEXT("[%s, {'$project': {'_id': 0, 'r': 1}}]", stages)), variables_with(NULL), &err);
  if (!p || !run(p, input, out, &err)) fail_msg("%s: %s", stages, err.message);
  return list_at(wrapped(value_array(out)), "r");
}

static const bson_t *result_at(struct list results, int i) {
  bson_value_t v = item_at(results, i);
  assert_true(value_is_doc(&v));
  return arena_bson_view(a, v.value.v_doc.data, v.value.v_doc.data_len);
}

static struct list any_documents(int n) {
  struct list l = {0};
  for (int i = 0; i < n; i++)
    add(&l, (struct item){
                .value = value_doc(json(a, TEXT("{'_id': %d, '%s': %s}", i, below(9) ? "v" : "other", any_value())))});
  return l;
}

static void groups_agree_with_the_model(void **state) {
  for (int seed = 0; seed < 60; seed++) {
    begin_round(seed);
    int n = 1 + below(12);
    struct list docs = any_documents(1 + below(150));
    struct list all =
        list_at(result_at(results_of("{'$group': {'_id': 0, 'r': {'$push': '$v'}}}", docs, 0, docs.n), 0), "r");
    const char *calls[] = {"'$addToSet': '$v'", TEXT("'$minN': {'input': '$v', 'n': %d}", n),
                           TEXT("'$maxN': {'input': '$v', 'n': %d}", n)};
    bson_value_t expected[] = {whole(distinct(all, all, true)), slice(sorted(all, 1, true), 0, n),
                               slice(sorted(all, -1, true), 0, n)};
    for (int k = 0; k < COUNT(calls); k++) {
      struct list results = results_of(TEXT("{'$group': {'_id': 0, 'r': {%s}}}", calls[k]), docs, 0, docs.n);
      assert_same_doc(a, calls[k], result_at(results, 0), wrapped(expected[k]));
    }
  }
}

static void windows_agree_with_groups(void **state) {
  static const char *const calls[] = {
      "'$first': '$v'",
      "'$last': '$v'",
      "'$addToSet': '$v'",
      "'$firstN': {'input': '$v', 'n': @}",
      "'$lastN': {'input': '$v', 'n': @}",
      "'$minN': {'input': '$v', 'n': @}",
      "'$maxN': {'input': '$v', 'n': @}",
      "'$top': {'output': '$_id', 'sortBy': {'v': 1}}",
      "'$bottom': {'output': '$_id', 'sortBy': {'v': -1}}",
      "'$topN': {'output': '$_id', 'sortBy': {'v': -1}, 'n': @}",
      "'$bottomN': {'output': '$_id', 'sortBy': {'v': 1}, 'n': @}",
      "'$median': {'input': '$v', 'method': 'approximate'}",
      "'$percentile': {'input': '$v', 'p': [0, 0.3, 1], 'method': 'approximate'}",
  };
  for (int seed = 0; seed < 9 * COUNT(calls); seed++) {
    begin_round(seed);
    const char *call = substitute(calls[seed % COUNT(calls)], TEXT("%d", 1 + below(9)));
    int lower = below(30) - 25, upper = lower + below(30);
    struct list docs = any_documents(50);
    const char *stage =
        TEXT("{'$setWindowFields': {'sortBy': {'_id': 1}, 'output': {'r': {%s, 'window': {'documents': [%d, %d]}}}}}",
             call, lower, upper);
    struct list results = results_of(stage, docs, 0, docs.n);
    for (int i = 0; i < docs.n; i++) {
      struct list group = results_of(TEXT("{'$group': {'_id': 0, 'r': {%s}}}", call), docs, i + lower, i + upper + 1);
      if (group.n) assert_same_doc(a, stage, result_at(results, i), result_at(group, 0));
    }
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(operators_agree_with_the_model),
      cmocka_unit_test(skipping_agrees_with_walking),
      cmocka_unit_test(pairs_agree_with_longer_lists),
      cmocka_unit_test(loops_agree_with_repeated_evaluation),
      cmocka_unit_test(random_values_are_drawn_in_every_round),
      cmocka_unit_test(an_invariant_outlives_the_rounds),
      cmocka_unit_test(an_interruption_leaves_the_caches_valid),
      cmocka_unit_test(groups_agree_with_the_model),
      cmocka_unit_test(windows_agree_with_groups),
  };
  a = arena_new();
  int failures = cmocka_run_group_tests(tests, NULL, NULL);
  arena_free(a);
  return failures;
}
