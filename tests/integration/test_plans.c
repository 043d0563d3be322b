// Random documents, indexes, filters and sorts: whatever plan is chosen, find, count and distinct answer what a scan of
// the collection does.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/base/fast_hash.h"
#include "tests/support/case_filter.h"
#include "tests/support/harness.h"

enum { DOCS = 150, QUERIES = 60, TEXT = 1000 };

static uint64_t seed;
static uint32_t with_arrays; // of this collection: a bit for each of a, b, c, d
static bool with_longs;

static uint32_t pick(uint32_t below) {
  return (uint32_t)(splitmix64(&seed) % below);
}

static void add(char *text, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void add(char *text, const char *fmt, ...) {
  va_list ap;
  size_t n = strlen(text);
  va_start(ap, fmt);
  (void)vsnprintf(text + n, TEXT - n, fmt, ap);
  va_end(ap);
}

static const char *field(void) {
  static const char *const fields[] = {"a", "b", "c", "d.e"};
  return fields[pick(4)];
}

// Few different values, so that filters meet documents.
static void add_scalar(char *text) {
  switch (pick(9)) {
  case 0: add(text, "null"); break;
  case 1: add(text, "{'$numberDouble':'%u.5'}", pick(6)); break;
  case 2: add(text, "'%c'", 'p' + (int)pick(4)); break;
  case 3: add(text, "%s", pick(2) ? "true" : "false"); break;
  case 4: add(text, with_longs ? "{'$numberLong':'%u'}" : "%u", pick(6)); break;
  case 5: add(text, "{'$date':{'$numberLong':'%u'}}", pick(4)); break;
  default: add(text, "%u", pick(6));
  }
}

static void add_value(char *text, bool arrays) {
  if (!arrays || pick(6)) {
    add_scalar(text);
    return;
  }
  add(text, "[");
  for (uint32_t n = pick(4), i = 0; i < n; i++) {
    if (i) add(text, ",");
    add_scalar(text);
  }
  add(text, "]");
}

static void add_document(char *text, int id) {
  add(text, "{'_id':%d", id);
  for (int i = 0; i < 3; i++) {
    if (pick(5) == 0) continue; // missing
    add(text, ",'%c':", 'a' + i);
    add_value(text, with_arrays >> i & 1);
  }
  if (pick(3)) {
    add(text, ",'d':{'e':");
    add_value(text, with_arrays >> 3);
    add(text, "}");
  } else if (with_arrays >> 3 && pick(2)) {
    add(text, ",'d':[{'e':%u},{'e':%u},{'f':1}]", pick(6), pick(6));
  }
  add(text, "}");
}

static void add_condition(char *text) {
  static const char *const orders[] = {"$lt", "$lte", "$gt", "$gte"};
  switch (pick(13)) {
  case 0: add(text, "{'%s':", orders[pick(4)]), add_scalar(text), add(text, "}"); break;
  case 1: add(text, "{'$gte':%u,'$lt':%u}", pick(4), 2 + pick(5)); break;
  case 2:
  case 9:
    add(text, "{'%s':[", pick(4) ? "$in" : "$nin");
    for (uint32_t n = pick(4), i = 0; i <= n; i++) {
      if (i) add(text, ",");
      add_scalar(text);
    }
    add(text, "]}");
    break;
  case 3: add(text, "{'$ne':"), add_scalar(text), add(text, "}"); break;
  case 4: add(text, "{'$exists':%s}", pick(2) ? "true" : "false"); break;
  case 5: add(text, "{'$not':{'%s':%u}}", orders[pick(4)], pick(6)); break;
  case 6: add(text, "{'$elemMatch':{'$gt':%u,'$lt':%u}}", pick(3), 2 + pick(4)); break;
  case 7: add(text, "{'$size':%u}", pick(3)); break;
  case 8: add(text, "{'$regularExpression':{'pattern':'^%c','options':''}}", 'p' + (int)pick(4)); break;
  default: add_value(text, true);
  }
}

static void add_filter(char *text, int depth) {
  add(text, "{");
  for (uint32_t n = 1 + pick(2), i = 0; i < n; i++) {
    if (i) add(text, ",");
    if (depth && i == 0 && pick(4) == 0) {
      add(text, "'%s':[", pick(3) == 0 ? "$nor" : pick(2) ? "$or" : "$and");
      add_filter(text, depth - 1);
      add(text, ",");
      add_filter(text, depth - 1);
      add(text, "]");
      continue;
    }
    if (i == 0 && pick(12) == 0) {
      add(text, "'$expr':{'%s':['$%s',", pick(2) ? "$lt" : "$gte", field());
      add_scalar(text);
      add(text, "]}");
      continue;
    }
    add(text, "'%s':", i ? "b" : field());
    add_condition(text);
  }
  add(text, "}");
}

static void create_indexes(mongoc_client_t *c) {
  for (uint32_t n = pick(8), i = 0; i <= n; i++) {
    char key[TEXT] = "", more[TEXT] = "";
    const char *first = field(), *second = field();
    if (pick(6) == 0) {
      add(key, "'%s':'hashed'", first);
    } else if (pick(2) && strcmp(first, second) != 0) {
      add(key, "'%s':%d,'%s':%d", first, pick(2) ? 1 : -1, second, pick(2) ? 1 : -1);
    } else {
      add(key, "'%s':%d", first, pick(2) ? 1 : -1);
    }
    if (pick(3)) add(key, ",'_id':1"); // so that it can give the sorts
    if (pick(5) == 0) {
      add(more, ",'sparse':true");
    } else if (pick(5) == 0) {
      add(more, ",'partialFilterExpression':{'%s':{'$gt':%u}}", first, pick(3));
    }
    bson_t reply; // a hashed index refuses arrays, two indexes may be the same one: the rest is enough
    (void)command(c, "test", &reply, "{'createIndexes':'plans','indexes':[{'key':{%s},'name':'i%u'%s}]}", key, i, more);
    bson_destroy(&reply);
  }
}

// The _ids in the order of the answer, or sorted.
static int by_number(const void *a, const void *b) {
  return *(const int *)a - *(const int *)b;
}

static int ask(mongoc_client_t *c, const char *filter, const char *rest, bool ordered, int ids[DOCS]) {
  bson_t reply;
  bson_iter_t it, batch, id;
  int n = 0;
  if (!command(c, "test", &reply, "{'find':'plans','filter':%s,'projection':{'_id':1},'batchSize':1000%s}", filter,
               rest))
    fail_msg("%s%s: %s", filter, rest, bson_as_relaxed_extended_json(&reply, NULL));
  assert_true(bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.firstBatch", &batch));
  for (assert_true(bson_iter_recurse(&batch, &it)); bson_iter_next(&it) && n < DOCS;) {
    assert_true(bson_iter_recurse(&it, &id) && bson_iter_find(&id, "_id"));
    ids[n++] = bson_iter_int32(&id);
  }
  bson_destroy(&reply);
  if (!ordered) qsort(ids, (size_t)n, sizeof *ids, by_number);
  return n;
}

static int by_text(const void *a, const void *b) {
  return strcmp(*(char *const *)a, *(char *const *)b);
}

// The values of a distinct as one text, in order; a kind of number is not told from another.
static void distinct(mongoc_client_t *c, const char *path, const char *filter, const char *hint, char out[4 * TEXT]) {
  bson_t reply, one;
  bson_iter_t it, value;
  char *values[DOCS];
  size_t n = 0;
  must_answer(c, "test", &reply, "{'distinct':'plans','key':'%s','query':%s%s}", path, filter, hint);
  assert_true(bson_iter_init_find(&it, &reply, "values") && bson_iter_recurse(&it, &value));
  while (bson_iter_next(&value) && n < DOCS) {
    bson_init(&one);
    bson_append_iter(&one, "v", -1, &value);
    values[n++] = bson_as_relaxed_extended_json(&one, NULL);
    bson_destroy(&one);
  }
  bson_destroy(&reply);
  qsort(values, n, sizeof *values, by_text);
  out[0] = 0;
  for (size_t i = 0, at = 0; i < n; i++) {
    if (at < 4 * TEXT) at += (size_t)snprintf(out + at, 4 * TEXT - at, "%s", values[i]);
    bson_free(values[i]);
  }
}

static char *results(mongoc_client_t *c, const char *filter, const char *stages, const char *hint) {
  bson_t reply;
  must_answer(c, "test", &reply, "{'aggregate':'plans','pipeline':[{'$match':%s},%s],'cursor':{'batchSize':1000}%s}",
              filter, stages, hint);
  bson_t cursor = BSON_INITIALIZER;
  bson_iter_t it;
  assert_true(bson_iter_init_find(&it, &reply, "cursor") && bson_append_iter(&cursor, NULL, 0, &it));
  char *text = bson_as_canonical_extended_json(&cursor, NULL);
  bson_destroy(&cursor);
  bson_destroy(&reply);
  return text;
}

// Values that are read from keys have the types that the documents have; a group's first document is found by leaps.
static void compare_values(mongoc_client_t *c, const char *filter, uint64_t of) {
  char stages[TEXT] = "";
  const char *path = field();
  int direction = pick(2) ? 1 : -1;
  if (pick(2))
    add(stages, "{'$project':{'v':'$%s'}},{'$sort':{'_id':1}}", path);
  else
    add(stages, "{'$sort':{'%s':%d,'_id':%d}},%s{'$group':{'_id':'$%s','v':{'$first':'$_id'}}},{'$sort':{'v':1}}", path,
        direction, direction, pick(3) ? "" : "{'$limit':20},", path);
  char *by_plan = results(c, filter, stages, ""), *by_scan = results(c, filter, stages, ",'hint':{'$natural':1}");
  if (strcmp(by_plan, by_scan) != 0)
    fail_msg("seed %lu: %s, %s\n%s\nnot %s", (unsigned long)of, filter, stages, by_plan, by_scan);
  bson_free(by_plan);
  bson_free(by_scan);
}

// What may be answered without the documents.
static void compare_summaries(mongoc_client_t *c, const char *filter, int n, uint64_t of) {
  char by_plan[4 * TEXT], by_scan[4 * TEXT];
  const char *path = field();
  bson_t reply;
  must_answer(c, "test", &reply, "{'count':'plans','query':%s}", filter);
  if (reply_i64(&reply, "n") != n)
    fail_msg("%ld counted of %d documents, seed %lu: %s", (long)reply_i64(&reply, "n"), n, (unsigned long)of, filter);
  bson_destroy(&reply);
  for (int i = 0; i < 2; i++, filter = "{}") {
    compare_values(c, filter, of);
    distinct(c, path, filter, "", by_plan);
    distinct(c, path, filter, ",'hint':{'$natural':1}", by_scan);
    if (strcmp(by_plan, by_scan) != 0)
      fail_msg("distinct %s, seed %lu: %s\n%s\nnot %s", path, (unsigned long)of, filter, by_plan, by_scan);
  }
}

static void compare_one(mongoc_client_t *c, uint64_t of) {
  char filter[TEXT] = "", rest[TEXT] = "", natural[TEXT + 40];
  int got[DOCS], want[DOCS];
  add_filter(filter, 2);
  bool ordered = pick(2);
  if (ordered) {
    const char *first = field();
    add(rest, ",'sort':{");
    if (pick(3)) add(rest, "'%s':%d,", first, pick(2) ? 1 : -1);
    add(rest, "'_id':%d}", pick(2) ? 1 : -1);
    if (pick(3) == 0) add(rest, ",'skip':%u,'limit':%u", pick(10), 1 + pick(30));
  }
  (void)snprintf(natural, sizeof natural, "%s,'hint':{'$natural':1}", rest);
  int n = ask(c, filter, rest, ordered, got), m = ask(c, filter, natural, ordered, want);
  if (n == m && memcmp(got, want, (size_t)n * sizeof *got) == 0) {
    if (!ordered) compare_summaries(c, filter, n, of);
    return;
  }
  bson_t reply;
  (void)command(c, "test", &reply, "{'explain':{'find':'plans','filter':%s%s},'verbosity':'queryPlanner'}", filter,
                rest);
  char *plan = bson_as_relaxed_extended_json(&reply, NULL);
  print_error("%d against %d documents, seed %lu: %s%s\n%s\n", n, m, (unsigned long)of, filter, rest, plan);
  bson_free(plan);
  bson_destroy(&reply);
  fail();
}

static void one_collection(mongoc_client_t *c) {
  uint64_t of = seed;
  bson_t reply;
  (void)command(c, "test", &reply, "{'drop':'plans'}");
  bson_destroy(&reply);
  with_arrays = pick(16) & pick(16);
  with_longs = pick(3) == 0;
  bool indexes_first = pick(2);
  if (indexes_first) create_indexes(c);
  for (int id = 0; id < DOCS; id++) {
    char text[TEXT] = "";
    add_document(text, id);
    (void)command(c, "test", &reply, "{'insert':'plans','documents':[%s]}", text);
    bson_destroy(&reply);
  }
  if (!indexes_first) create_indexes(c);
  for (int i = 0; i < QUERIES; i++) compare_one(c, of);
}

static void indexed_is_scanned(void **state) {
  struct process member;
  char folder[256];
  folder_make(folder);
  member_start(&member, folder, "shardd", "rs", "");
  mongoc_client_t *c = client_of(&member);
  int collections = test_rounds(quick_or(2, 4), 70);
  for (int i = 0; i < collections; i++) one_collection(c);
  print_message("%d collections, %d queries each\n", collections, QUERIES);
  mongoc_client_destroy(c);
  assert_int_equal(process_end(&member, SIGTERM), 0);
  folder_remove(folder);
}

int main(void) {
  seed = test_seed();
  mongoc_init();
  const struct CMUnitTest tests[] = {cmocka_unit_test(indexed_is_scanned)};
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
