// Where the optimiser puts stages; and that random pipelines give the same as they are written, optimised, and split.
#include "running.h"
#include "tests/support/environment.h"

static void what_the_shards_run(void **state) {
  static const char *const cases[][2] = {
      {"{'$sort': {'a': 1}}, {'$match': {'b': 1}}", "{'$match': {'b': 1}}, {'$sort': {'a': 1}}"},
      {"{'$set': {'z': 1}}, {'$unwind': '$t'}, {'$match': {'t': 1, 'z': 1, 'g': 1}}",
       "{'$match': {'g': 1}}, {'$set': {'z': 1}}, {'$match': {'z': 1}}, {'$unwind': '$t'}, {'$match': {'t': 1}}"},
      {"{'$project': {'x': '$a', 'b': 1}}, {'$match': {'$or': [{'x.y': 1}, {'b': 2}]}}",
       "{'$match': {'$or': [{'a.y': 1}, {'b': 2}]}}, {'$project': {'x': '$a', 'b': 1}}"},
      {"{'$group': {'_id': {'k': '$g'}}}, {'$match': {'_id.k': {'$gt': 1}}}",
       "{'$match': {'g': {'$gt': 1}}}, {'$group': {'_id': {'k': '$g'}, '$willBeMerged': true}}"},
      {"{'$lookup': {'from': 'o', 'as': 'r', 'pipeline': []}}, {'$match': {'a': 1}}, {'$limit': 2}",
       "{'$match': {'a': 1}}, {'$limit': {'$numberLong': '2'}}"},
      {"{'$lookup': {'from': 'o', 'as': 'r', 'pipeline': []}}, {'$match': {'r.a': 1}}, {'$limit': 2}", ""},
      {"{'$sort': {'a': 1}}, {'$unwind': '$t'}, {'$sort': {'b': 1}}", "{'$sort': {'b': 1}}"},
      {"{'$set': {'a': 1}}, {'$sample': {'size': 2}}", "{'$_internalSampleLots': {'size': 2}}"},
      {"{'$unwind': '$t'}, {'$match': {'$sampleRate': 0.5}}", "{'$unwind': '$t'}, {'$match': {'$sampleRate': 0.5}}"},
      {"{'$sort': {'a': 1}}, {'$project': {'b.c': 1, '_id': 0}}, {'$limit': 2}",
       "{'$sort': {'a': 1}}, {'$limit': {'$numberLong': '2'}}, {'$project': {'b.c': true, 'a': true, '_id': false}}"},
      {"{'$facet': {'a': [{'$group': {'_id': 1, 'p': {'$push': '$b'}}}]}}", "{'$project': {'b': true, '_id': false}}"},
      {"{'$skip': 1}, {'$set': {'b': []}}, {'$project': {'b.c': 1}}", "{'$project': {'_id': true, 'b': true}}"},
      {"{'$sort': {'a': 1}}, {'$group': {'_id': '$g', 'f': {'$first': '$$ROOT'}}}",
       "{'$sort': {'a': 1}}, {'$_internalGroupEnds': {'by': '$g', 'last': false}}"},
  };
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct pipeline_split split;
    pipeline_split(a, parse(a, json_array(a, arena_printf(a, "[%s]", cases[i][0])), true), &split);
    assert_same_doc(a, cases[i][0], split.shards, json_array(a, arena_printf(a, "[%s]", cases[i][1])));
  }
}

// --- random documents and pipelines: #X stands for one of X's alternatives, which are divided by | ---

static const char *const GRAMMAR[128] = {
    ['f'] = "a|b|c|_id",
    ['p'] = "#f|#f|#f|#f.a|#f.b|#f.0|#f.a.b",
    ['s'] = "0|1|1|2|1.0|null|'x'",
    ['v'] = "#s|#s|#s|#s|#s|[]|[#v, #v]|{'a': #v}|{'b': #s, 'a': #v}|[#s, {'a': #s}, {'b': #s}]",
    ['D'] = "{'_id': #s, 'a': #v, 'b': #v, 'c': #s}|{'c': #s, 'a': #v}|{'b': #v, '_id': #s, 'a': #s}",
    ['e'] = "'$#f'|'$#f'|'$#p'|'$#p'|'x'|'$$ROOT'|'$$CURRENT.#p'|{'$getField': '#f'}|{'$ifNull': [#e, #e]}|{'a': #e}",
    ['t'] = "#s|#v|{'$ne': #s}|{'$gte': #s}|{'$nin': [#s, #s]}|{'$exists': true}|{'$exists': false}|{'~type': 'int'}|"
            "{'$size': 2}|{'$elemMatch': {'a': #s}}|{'$not': {'$gt': #s}}",
    ['c'] = "'#p': #t|'#p': #t|'#f': #t|'_id': #t|'_id.a': #t|'$or': [{#c}, {#c}]|'$and': [{#c}, {#c}]|'$nor': [{#c}]|"
            "'$expr': {'$gte': [#e, #e]}|'$expr': {'$divide': [1, '$#f']}|'$jsonSchema': {'required': ['#f']}",
    ['a'] = "{'$first': #e}|{'$first': #e}|{'$last': #e}|{'$sum': 1}|{'$sum': #e}|{'$avg': #e}|{'$push': #e}|"
            "{'$addToSet': #e}|{'$max': #e}|{'$top': {'sortBy': {'#p': 1}, 'output': #e}}",
    ['n'] = "1|2|5|9",
    ['O'] = "{'$sort': {'#p': 1}}|{'$sort': {'c': -1, 'a': 1}}",
    ['G'] =
        "{'$group': {'_id': #e, 'a': #a}}|{'$group': {'_id': {'a': #e, 'b': #e}, 'b': #a, 'c': #a}}|{'$count': 'a'}",
    ['P'] = "{'$project': {'#p': 1}}|{'$project': {'#p': 0}}|{'$project': {'a': 1, 'b': #e, 'c': 1}}|"
            "{'$project': {'a.b': #e, 'b.a': 1, '_id': 0}}|{'$set': {'#p': #e}}|{'$set': {'a': #e, 'b': #e}}|"
            "{'$unset': '#p'}|{'$replaceWith': {'a': #e, 'b': #e}}",
    ['U'] = "{'$unwind': '$#p'}|{'$unwind': {'path': '$#p', 'includeArrayIndex': '#p', "
            "'preserveNullAndEmptyArrays': true}}",
    ['w'] = "{'$rank': {}}|{'$push': #e, 'window': {'documents': [-1, 1]}}|{'$max': #e}|{'$locf': #e}|"
            "{'$shift': {'output': #e, 'by': 2}}|{'$sum': #e, 'window': {'documents': ['unbounded', 0]}}",
    ['W'] = "{'$setWindowFields': {'partitionBy': '$c', 'sortBy': {'#p': 1}, 'output': {'#p': #w}}}|"
            "{'$setWindowFields': {'sortBy': {'#p': 1}, 'output': {'a': #w, 'b': #w}}}|"
            "{'$bucketAuto': {'groupBy': '$#p', 'buckets': #n, 'output': {'a': #a}}}",
    ['M'] = "{'$match': {#c}}",
    ['L'] = "{'$limit': #n}|{'$skip': #n}",
    ['S'] = "#M|#M|#O|#O|#G|#P|#P|#P|#U|#L|#W",
    ['R'] = "#G|#S, #G|#L, #L|#O, #P, #L|#S, #S",
    ['F'] = "{'$facet': {'a': [#R], 'b': [#R]}}",
    ['A'] = "[#S, #M]|[#S, #S, #M]|[#S, #S, #S]|[#O, #S, #P]|[#O, #G]|[#S, #S, #S, #S, #S]|[#F]|[#S, #F]|[#O, #F, #S]",
};

static void expand(struct buf *to, char symbol, unsigned *seed) {
  const char *rule = GRAMMAR[(int)symbol];
  // The first of two adjacent sorts is removed, which changes the order of ties. This stage keeps them apart.
  if (strchr("OW", symbol) && strstr(buf_str(to), "$sort")) buf_printf(to, "{'$unset': 'z'}, ");
  int n = 1;
  for (const char *c = rule; *c; c++) n += *c == '|';
  for (int skip = rand_r(seed) % n; skip; rule++) skip -= *rule == '|';
  for (; *rule && *rule != '|'; rule++) {
    if (*rule == '#')
      expand(to, *++rule, seed);
    else
      buf_add_byte(to, (uint8_t)*rule);
  }
}

static const bson_t *random_json(struct arena *a, char symbol, unsigned *seed) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  expand(&text, symbol, seed);
  return json_array(a, buf_str(&text));
}

// --- running ---

enum { SHARDS = 3 };

// The shards' results one after the other, and of equal keys the earlier shard's first: so even the order is the same.
static bool run_split(struct arena *a, const bson_t *stages, bson_t *const *parts, bson_t *out, struct error *err) {
  struct pipeline_split split;
  bson_t *sent = arena_bson(a), *merged = arena_bson(a), *merge = arena_bson(a);
  pipeline_split(a, parse(a, stages, true), &split);
  for (size_t i = 0; i < SHARDS; i++) {
    if (!run(parse(a, split.shards, true), parts[i], sent, err)) return false;
  }
  if (split.merge_sort) BCON_APPEND(merge, "0", "{", "$sort", BCON_DOCUMENT((bson_t *)split.merge_sort), "}");
  return run(parse(a, merge, false), sent, merged, err) && run(parse(a, split.merger, true), merged, out, err);
}

static void random_pipelines_give_the_same(void **state) {
  const char *asked = getenv("PIPELINES");
  unsigned n = asked ? (unsigned)strtoul(asked, NULL, 10) : 4000, with_results = 0;
  for (unsigned round = 0; round < n; round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct error err = {0};
    unsigned seed = ((unsigned)(test_seed() - 1) * n + round) * 2654435761U;
    bson_t *all = arena_bson(a), *parts[SHARDS], *expected = arena_bson(a), *got = arena_bson(a);
    for (size_t i = 0; i < SHARDS; i++) {
      parts[i] = arena_bson(a);
      for (int k = rand_r(&seed) % 8; k; k--) BSON_APPEND_DOCUMENT(parts[i], "", random_json(a, 'D', &seed));
      bson_concat(all, parts[i]);
    }
    const bson_t *stages = random_json(a, 'A', &seed);
    if (!run(parse(a, stages, false), all, expected, &err)) continue; // optimised, it may not meet the bad document
    with_results += !bson_empty(expected);
    const char *what = arena_printf(a, "round %u: %s over %s", round, show(a, stages), doc_text(a, all));
    // A $limit spares later documents the stages before it; on shards, or behind a filter that has moved, other ones.
    bool may_fail = strstr(what, "$limit");
    if (run(parse(a, stages, true), all, got, &err))
      assert_same_doc(a, what, got, expected);
    else if (!may_fail)
      fail_msg("%s: %s", what, err.message);
    bson_reinit(got);
    if (run_split(a, stages, parts, got, &err))
      assert_same_doc(a, what, got, expected);
    else if (!may_fail)
      fail_msg("split, %s: %s", what, err.message);
  }
  assert_true(with_results > n / 2);
}

// One shard has a tenth of the documents, and so of the samples.
static void samples_are_fair_over_shards(void **state) {
  int from_small = 0;
  for (int round = 0; round < 500; round++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    bson_t *parts[SHARDS] = {arena_bson(a), arena_bson(a), arena_bson(a)}, *got = arena_bson(a), doc;
    const bson_t *small = json(a, "{'small': true}"), *large = json(a, "{'small': false}");
    for (int i = 0; i < 20; i++) BSON_APPEND_DOCUMENT(parts[i >= 2], "", i < 2 ? small : large);
    assert_true(run_split(a, json_array(a, "[{'$sample': {'size': 2}}]"), parts, got, NULL));
    assert_int_equal(bson_count_keys(got), 2);
    assert_true(doc_doc(got, "", &doc));
    from_small += doc_equal_bytes(&doc, small);
  }
  assert_in_range(from_small, 10, 110);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(what_the_shards_run),
      cmocka_unit_test(random_pipelines_give_the_same),
      cmocka_unit_test(samples_are_fair_over_shards),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
