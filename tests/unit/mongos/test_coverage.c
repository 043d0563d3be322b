// What is done of a statement that changes many documents: whatever moves between the rounds, each key is done once.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "mongos/writes/coverage.h"
#include "tests/support/environment.h"

enum { CHUNKS = 12, SHARDS = 3 }; // chunk i has the keys [10 i, 10 (i + 1)), the outer ones without limit

static const char *const shards[SHARDS] = {"A", "B", "C"};

static const bson_t *bound(struct arena *a, int chunk) {
  bson_t *d = arena_bson(a);
  if (chunk == 0) {
    bson_append_minkey(d, "k", 1);
  } else if (chunk == CHUNKS) {
    bson_append_maxkey(d, "k", 1);
  } else {
    bson_append_int32(d, "k", 1, 10 * chunk);
  }
  return d;
}

static struct key encode(struct arena *a, const bson_t *d) {
  struct buf b = {0};
  key_append_doc(&b, d, NULL);
  struct key k = key_copy(a, &b);
  buf_free(&b);
  return k;
}

static struct chunk_map *make(struct arena *a, const int owner[CHUNKS], int64_t generation) {
  bson_t *pattern = arena_bson(a);
  struct chunk list[CHUNKS];
  struct chunk_version v = {.timestamp = (uint64_t)generation};
  struct error err;
  bson_append_int32(pattern, "k", 1, 1);
  for (int i = 0; i < CHUNKS; i++) {
    list[i] = (struct chunk){.min_doc = bound(a, i),
                             .max_doc = bound(a, i + 1),
                             .shard = shards[owner[i]],
                             .major = 1,
                             .minor = (uint32_t)i};
    list[i].min = encode(a, list[i].min_doc);
    list[i].max = encode(a, list[i].max_doc);
  }
  struct chunk_map *m = chunk_map_make(pattern, &v, list, CHUNKS, &err);
  assert_non_null(m);
  return m;
}

static struct batch_targeting everybody(struct arena *a, const struct chunk_map *m) {
  struct batch_targeting t = {.targets = arena_zalloc(a, SHARDS * sizeof *t.targets)};
  for (int s = 0; s < SHARDS; s++) {
    if (chunk_map_shard_count(m, shards[s]) > 0) t.targets[t.n++].shard = shards[s];
  }
  return t;
}

static struct key key_in(const bson_t *range, const char *name) {
  bson_value_t v;
  if (!doc_value(range, name, &v)) return (struct key){0};
  return (struct key){.data = v.value.v_binary.data, .len = v.value.v_binary.data_len};
}

static bool in_ranges(const bson_t *only, struct key key) {
  bson_iter_t it;
  bson_t range;
  for (bool more = bson_iter_init(&it, only); more && bson_iter_next(&it);) {
    iter_doc(&range, &it);
    struct key max = key_in(&range, "max");
    if (key_compare(key_in(&range, "min"), key) <= 0 && (max.data == NULL || key_compare(key, max) < 0)) return true;
  }
  return false;
}

// The target executes: counts the middle of each chunk that it has and that is left; the greatest key for the last one.
static void execute(struct arena *a, const int owner[CHUNKS], const struct batch_targeting *t, size_t i,
                    int done[CHUNKS]) {
  for (int c = 0; c < CHUNKS; c++) {
    bson_t *d = arena_bson(a);
    if (strcmp(shards[owner[c]], t->targets[i].shard) != 0) continue;
    if (c == CHUNKS - 1) {
      bson_append_maxkey(d, "k", 1);
    } else {
      bson_append_int32(d, "k", 1, 10 * c + 5);
    }
    if (t->only == NULL || t->only[i] == NULL || in_ranges(t->only[i], encode(a, d))) done[c]++;
  }
}

static void each_key_is_done_once(void **state) {
  srand((unsigned)test_seed());
  for (int run = 0; run < 300; run++) {
    struct arena *a = arena_new();
    struct coverage *c = NULL;
    int owner[CHUNKS], done[CHUNKS] = {0};
    for (int i = 0; i < CHUNKS; i++) owner[i] = rand() % SHARDS;
    for (bool again = true; again;) {
      struct chunk_map *m = make(a, owner, 7);
      struct batch_targeting t = everybody(a, m);
      if (c != NULL) coverage_restrict(c, a, m, &t);
      again = false;
      for (size_t i = 0; i < t.n; i++) {
        if (rand() % 2 == 0) {
          again = true; // stale
          continue;
        }
        execute(a, owner, &t, i, done);
        coverage_add(&c, a, m, t.targets[i].shard);
      }
      chunk_map_unref(m);
      for (int moves = rand() % 4; moves > 0; moves--) owner[rand() % CHUNKS] = rand() % SHARDS;
    }
    for (int i = 0; i < CHUNKS; i++) assert_int_equal(done[i], 1);
    arena_free(a);
  }
}

static void done_also_after_resharding(void **state) {
  struct arena *a = arena_new();
  struct coverage *c = NULL;
  int owner[CHUNKS] = {0};
  struct chunk_map *was = make(a, owner, 7), *now = make(a, owner, 8);
  coverage_add(&c, a, was, "A");
  struct batch_targeting t = everybody(a, was);
  coverage_restrict(c, a, was, &t);
  assert_int_equal(t.n, 0);
  t = everybody(a, now);
  coverage_restrict(c, a, now, &t);
  assert_int_equal(t.n, 0);
  t = everybody(a, now);
  coverage_restrict(c, a, NULL, &t);
  assert_int_equal(t.n, 1);
  assert_true(bson_has_field(t.only[0], "0.done.0.min"));
  chunk_map_unref(was);
  chunk_map_unref(now);
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(each_key_is_done_once),
      cmocka_unit_test(done_also_after_resharding),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
