// See group_scan.h.
#include "common/node/plans/group_scan.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/plans/planner.h"
#include "common/query/index/index_form.h"
#include "common/query/metadata.h"
#include "common/query/pipeline/group_order.h"

struct group_scan {
  bson_t *sort;         // the fields of the index that the scan uses, in the direction of the scan
  const char *distinct; // the last of the leading fields
};

static int direction_of(const bson_iter_t *field) {
  return bson_iter_as_double(field) < 0 ? -1 : 1;
}

static bool is_within(const char *path, const char *field, bool or_equal) {
  size_t len = strlen(field);
  return !strncmp(path, field, len) && (path[len] == '.' || (or_equal && !path[len]));
}

// Returns a bit for each name of `paths` whose value is determined by that of the index field.
static uint32_t determined_by(const bson_t *paths, const char *field, bool or_equal) {
  uint32_t bits = 0, bit = 1;
  for (bson_iter_t it = doc_iter(paths); bson_iter_next(&it); bit <<= 1) {
    if (is_within(bson_iter_key(&it), field, or_equal)) bits |= bit;
  }
  return bits;
}

static bool fit_index(const struct index *index, const struct query *q, const struct group_order *g,
                      struct group_scan *out) {
  uint32_t n_paths = bson_count_keys(g->paths), undetermined = (1u << n_paths) - 1, constant = 0, bit = 1, fields = 0;
  int sign = 0;
  bson_iter_t key;
  for (bson_iter_init(&key, index->key); undetermined; fields++) {
    if (!bson_iter_next(&key) || !BSON_ITER_HOLDS_NUMBER(&key)) return false;
    out->distinct = bson_iter_key(&key);
    // An _id with several fields distinguishes null from a missing field, but a key of the same field does not.
    uint32_t determined = determined_by(g->paths, out->distinct, n_paths == 1);
    if (!determined && !match_may_bound(q->match, out->distinct)) return false;
    undetermined &= ~determined;
    constant |= determined_by(g->order, out->distinct, true);
  }
  for (bson_iter_t order = doc_iter(g->order); bson_iter_next(&order); bit <<= 1) {
    if (constant & bit) continue;
    if (!bson_iter_next(&key) || !BSON_ITER_HOLDS_NUMBER(&key) ||
        strcmp(bson_iter_key(&key), bson_iter_key(&order)) != 0)
      return false;
    int relation = direction_of(&key) * direction_of(&order);
    if (sign == -relation) return false;
    sign = relation;
    fields++;
  }
  for (bson_iter_init(&key, index->key); sign && fields-- && bson_iter_next(&key);)
    BSON_APPEND_INT32(out->sort, bson_iter_key(&key), direction_of(&key) * sign);
  return sign != 0;
}

bool group_scan_prepare(struct arena *a, const struct collection *c, const struct pipeline *p, struct query *q) {
  enum { MAX_FILTER_BYTES = 64 << 10, MAX_ATTEMPTS = 2 }; // each attempt plans the query while other clients wait
  struct time_series series = {0};
  struct group_order g;
  if (!c || q->natural || q->filter->len > MAX_FILTER_BYTES || metadata_asked(q->options.metadata)) return false;
  if (!group_order_of(a, p, collection_time_series(c, &series) ? series.time_field : NULL, &g)) return false;
  if (g.follows_sort) return false; // the query takes over the $sort and skips the other documents anyway
  for (size_t i = 0, attempts = 0; i < c->n_indexes && attempts < MAX_ATTEMPTS; i++) {
    const struct index *index = c->indexes[i];
    struct group_scan scan = {.sort = arena_bson(a)};
    if (!index->form->plain || !index->ready || index->hidden || index->multikey || !fit_index(index, q, &g, &scan))
      continue;
    attempts++;
    struct query sorted = *q;
    struct plan plan;
    struct error ignored = {0};
    sorted.distinct = arena_strdup(a, scan.distinct);
    if (!query_parse_sort(a, scan.sort, &sorted, &ignored) || !plan_choose(a, c, &sorted, NULL, &plan, &ignored) ||
        !plan.keys.value_fields)
      continue;
    *q = sorted;
    return true;
  }
  return false;
}
