// See partial_filter.h. A filter is reduced to a key, in whose encoding equal numbers of all types are the same.
#include "common/node/indexes/partial_filter.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/key.h"
#include "common/node/internal.h"

static struct key meaning_of(struct arena *a, const struct collation *collation, const bson_t *filter);

static int compare_keys(const void *x, const void *y) {
  return key_compare(*(const struct key *)x, *(const struct key *)y);
}

static void add_name(struct buf *to, const char *name) {
  buf_add(to, name, strlen(name) + 1);
}

static void add_clauses(struct arena *a, const struct collation *collation, const bson_iter_t *list, struct buf *to) {
  struct key *clauses = NULL;
  size_t n = 0, cap = 0;
  for (bson_iter_t it = iter_children(list); bson_iter_next(&it);) {
    ARENA_PUSH(a, clauses, n, cap, meaning_of(a, collation, iter_child(a, &it)));
  }
  if (n > 1) qsort(clauses, n, sizeof *clauses, compare_keys);
  if (n != 1) add_name(to, bson_iter_key(list));
  for (size_t i = 0; i < n; i++) {
    if (n != 1) buf_add_u32le(to, (uint32_t)clauses[i].len);
    buf_add(to, clauses[i].data, clauses[i].len);
  }
}

// The values are sorted, but they can repeat.
static void add_values(const struct collation *collation, const bson_iter_t *list, struct buf *to) {
  bson_value_t previous = {0};
  for (bson_iter_t it = iter_children(list); bson_iter_next(&it); previous = *bson_iter_value(&it)) {
    if (!previous.value_type || value_compare_by(collation, &previous, bson_iter_value(&it)) != 0)
      key_append_by(collation, to, bson_iter_value(&it), false);
  }
}

static void add_condition(const struct collation *collation, const bson_iter_t *field, struct buf *to) {
  bson_iter_t op;
  add_name(to, bson_iter_key(field));
  if (!BSON_ITER_HOLDS_DOCUMENT(field) || !bson_iter_recurse(field, &op) || !bson_iter_next(&op)) return;
  add_name(to, bson_iter_key(&op));
  if (!strcmp(bson_iter_key(&op), "$in"))
    add_values(collation, &op, to);
  else if (strcmp(bson_iter_key(&op), "$exists") != 0) // a partial index allows only {$exists: true}
    key_append_by(collation, to, bson_iter_value(&op), false);
}

static struct key meaning_of(struct arena *a, const struct collation *collation, const bson_t *filter) {
  struct buf meaning __attribute__((cleanup(buf_cleanup))) = {0};
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_ARRAY(&it))
      add_clauses(a, collation, &it, &meaning);
    else
      add_condition(collation, &it, &meaning);
  }
  return key_copy(a, &meaning);
}

bool partial_filters_equivalent(struct arena *a, const struct collation *collation, const bson_t *x, const bson_t *y) {
  return doc_equal_bytes(x, y) || key_compare(meaning_of(a, collation, x), meaning_of(a, collation, y)) == 0;
}
