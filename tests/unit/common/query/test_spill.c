// Stages give the same with little memory and a disk as with much memory; without a disk, or when it fails, they say
// so.
#include "running.h"

enum { FILES = 8, DOCUMENTS = 400 };

struct fake_disk {
  struct spill_disk disk;
  struct buf files[FILES];
  int open, transfers, failing; // failing: the number of the transfer that does; 0 = none
};

static bool transfer(const struct spill_disk *disk, struct budget *b, const struct spill_transfer *t,
                     struct error *err) {
  struct fake_disk *d = (struct fake_disk *)disk;
  if (++d->transfers == d->failing) return error_set(err, ERR_OutOfDiskSpace, "full");
  if (*t->file == SPILL_NO_FILE) {
    assert_true(d->open++ < FILES);
    for (*t->file = 0; d->files[*t->file].len;) ++*t->file;
  }
  struct buf *file = &d->files[*t->file];
  assert_true(t->write ? t->at == file->len : t->at + t->len <= file->len);
  if (t->write)
    buf_add(file, t->bytes, t->len);
  else
    memcpy(t->bytes, file->data + t->at, t->len);
  return true;
}

static void close_file(const struct spill_disk *disk, int file) {
  struct fake_disk *d = (struct fake_disk *)disk;
  buf_free(&d->files[file]);
  d->open--;
}

#define WINDOW(function) "{'$setWindowFields': {'sortBy': {'_id': 1}, 'output': {'w': {" function "}}}}"

static const char *const PIPELINES[] = {
    "{'$sort': {'g': -1}}",
    "{'$sort': {'s': 1, 'n': -1}}, {'$skip': 30}, {'$limit': 200}",
    "{'$sample': {'size': 300}}, {'$group': {'_id': '$_id'}}, {'$count': 'n'}",
    "{'$group': {'_id': '$g', 'a': {'$avg': '$n'}, 'c': {'$count': {}}, 'f': {'$first': '$h'}, 'l': {'$last': '$s'}, "
    "'p': {'$push': '$_id'}, 'u': {'$addToSet': '$h'}, 'o': {'$mergeObjects': '$$ROOT'}, 'm': {'$median': {'input': "
    "'$n', 'method': 'approximate'}}, 't': {'$bottomN': {'n': 2, 'sortBy': {'n': 1}, 'output': '$s'}}}}, "
    "{'$sort': {'_id': 1}}",
    "{'$bucketAuto': {'groupBy': '$s', 'buckets': 3, 'output': {'p': {'$push': '$_id'}}}}",
    "{'$bucketAuto': {'groupBy': '$n', 'buckets': 4, 'granularity': 'R5'}}",
    "{'$facet': {'a': [{'$skip': 390}], 'b': [{'$sort': {'n': 1}}, {'$limit': 100}]}}",
    "{'$setWindowFields': {'partitionBy': {'$mod': ['$g', 2]}, 'sortBy': {'n': 1}, 'output': {'r': {'$rank': {}}, "
    "'m': {'$max': '$s'}, 'c': {'$count': {}, 'window': {'range': [-5, 5]}}}}}",
    WINDOW("'$sum': '$n', 'window': {'documents': ['unbounded', 0]}"),
    WINDOW("'$min': '$s', 'window': {'documents': [-90, 40]}"),
    WINDOW("'$push': '$h', 'window': {'range': [-3, 3]}"),
    WINDOW("'$top': {'sortBy': {'n': 1}, 'output': '$s'}, 'window': {'documents': [-2, 2]}"),
    WINDOW("'$shift': {'output': '$s', 'by': -100}"),
    WINDOW("'$locf': '$h'"),
    WINDOW("'$linearFill': '$h'"),
    WINDOW("'$expMovingAvg': {'input': '$h', 'N': 3}"),
    WINDOW("'$covariancePop': ['$n', '$g'], 'window': {'range': [-70, 0]}"),
    WINDOW("'$derivative': {'input': '$n'}, 'window': {'range': [-70, 0]}"),
    WINDOW("'$integral': {'input': '$n'}, 'window': {'documents': [-70, 70]}"),
};

static const bson_t *documents(struct arena *a) {
  bson_t *list = arena_bson(a);
  for (int i = 0; i < DOCUMENTS; i++) {
    int id = i * 37 % DOCUMENTS;
    bson_t *doc = json(a, arena_printf(a, "{'_id': %d, 'g': %d, 'n': %d, 's': '%0*d'}", id, i % 23, i * i % 101,
                                       i % 100 ? 9 : 3000, i % 61));
    if (id % 7 == 3) BSON_APPEND_INT32(doc, "h", i % 5);
    BSON_APPEND_DOCUMENT(list, "", doc);
  }
  return list;
}

// d NULL: no disk. Returns the error's code.
static int run_within(int64_t memory, struct fake_disk *d, const char *stages, const bson_t *input, bson_t *out) {
  struct arena *a = arena_new();
  struct error err = {0};
  struct pipeline *p = parse(a, json_array(a, arena_printf(a, "[%s]", stages)), true);
  pipeline_set_spilling(p, (struct spill_options){d ? &d->disk : NULL, {memory, memory, memory}});
  bson_reinit(out);
  bool ok = run(p, input, out, &err);
  arena_free(a);
  assert_true(ok == !err.code);
  if (d) assert_int_equal(d->open, 0);
  return err.code;
}

static void little_memory(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *input = documents(a);
  bson_t *expected = arena_bson(a), *got = arena_bson(a);
  for (size_t i = 0; i < sizeof PIPELINES / sizeof *PIPELINES; i++) {
    assert_int_equal(run_within(0, NULL, PIPELINES[i], input, expected), 0);
    for (int64_t memory = 1; memory <= 10000; memory *= 100) {
      struct fake_disk d = {.disk = {transfer, close_file}};
      assert_int_equal(run_within(memory, NULL, PIPELINES[i], input, got),
                       ERR_QueryExceededMemoryLimitNoDiskUseAllowed);
      assert_int_equal(run_within(memory, &d, PIPELINES[i], input, got), 0);
      assert_same_doc(a, PIPELINES[i], got, expected);
    }
  }
}

// Each document comes with its `s` as its place and its `n` as its distance, and has to leave with them.
static void metadata_go_to_disk_too(void **state) {
  static const char *const holding[] = {
      "{'$sort': {'g': -1}}",
      "{'$sample': {'size': 400}}",
      "{'$setWindowFields': {'output': {'w': {'$sum': 1}}}}",
  };
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *got = arena_bson(a);
  for (size_t i = 0; i < sizeof holding / sizeof *holding; i++) {
    struct fake_disk d = {.disk = {transfer, close_file}};
    const char *stages = arena_printf(
        a,
        "{'$replaceWith': {'$setField': {'field': {'$literal': '$pt'}, 'input': '$$ROOT', 'value': '$s'}}}, "
        "{'$replaceWith': {'$setField': {'field': {'$literal': '$dis'}, 'input': '$$ROOT', 'value': '$n'}}}, "
        "{'$_internalTakeScore': 7}, %s, {'$sortByCount': "
        "{'$eq': [['$s', '$n'], [{'$meta': 'geoNearPoint'}, {'$meta': 'geoNearDistance'}]]}}",
        holding[i]);
    assert_int_equal(run_within(1000, &d, stages, documents(a), got), 0);
    assert_true(d.transfers > 0);
    assert_same_doc(a, holding[i], got, json(a, "{'': {'_id': true, 'count': 400}}"));
  }
}

static void a_failure_of_the_disk_is_never_lost(void **state) {
  enum { MEMORY = 8000, PLACES = 25 };
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *input = documents(a);
  bson_t *got = arena_bson(a);
  for (size_t i = 0; i < sizeof PIPELINES / sizeof *PIPELINES; i++) {
    struct fake_disk sound = {.disk = {transfer, close_file}};
    assert_int_equal(run_within(MEMORY, &sound, PIPELINES[i], input, got), 0);
    for (int at = sound.transfers; at > 0; at -= sound.transfers / PLACES + 1) {
      struct fake_disk d = {.disk = sound.disk, .failing = at};
      int code = run_within(MEMORY, &d, PIPELINES[i], input, got);
      assert_int_equal(code, d.transfers >= at ? ERR_OutOfDiskSpace : 0); // $sample may need fewer
    }
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(little_memory),
      cmocka_unit_test(metadata_go_to_disk_too),
      cmocka_unit_test(a_failure_of_the_disk_is_never_lost),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
