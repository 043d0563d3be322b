// The count and distinct commands.
#include "common/node/crud/crud.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/element_set.h"
#include "common/bson/path.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/node/plans/reading.h"

// Parses a count command. A negative limit is replaced by its absolute value.
[[nodiscard]] static bool parse_count(struct operation *op, struct arena *a, const bson_t *body, struct query *q,
                                      struct error *err) {
  bson_t *plain = arena_bson(a);
  for (bson_iter_t it = doc_iter(body); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "limit") && iter_is_number(&it) && iter_i64(&it) < 0) {
      BSON_APPEND_INT64(plain, "limit", iter_i64(&it) == INT64_MIN ? INT64_MAX : -iter_i64(&it));
    } else {
      doc_append_iter(plain, NULL, &it);
    }
  }
  return query_parse(op, a, plain, "query", q, err);
}

static int64_t within(const struct query *q, int64_t n) {
  n = n > q->skip ? n - q->skip : 0;
  return q->limit && n > q->limit ? q->limit : n;
}

bool count_open(struct request *r, struct arena *a, const bson_t *command, const char *ns, struct reading *out,
                struct error *err) {
  *out = (struct reading){0};
  command = query_inherit(a, r, ns, command);
  if (!parse_count(r->op, a, command, &out->query, err)) return false;
  out->query.needs = arena_bson(a);
  return reading_open(r, a, ns, out, err);
}

// Returns true if the collection's statistics can supply the count. As in MongoDB, they do so if there is no filter,
// and they include orphans. A hint rules them out, because the hinted index may omit documents.
bool count_is_known(const struct reading *x) {
  if (x->access && x->access->kind == ACCESS_OVERLAY) return false; // the statistics lack the pending writes
  return x->collection && bson_empty(x->query.filter) && !x->query.hint_name && !x->query.hint_key;
}

bool count_rows(struct operation *op, struct reading *x, int64_t *n, struct error *err) {
  const struct query *q = &x->query;
  if (count_is_known(x)) {
    struct collection_stats stats;
    collection_stats(x->collection, &stats);
    *n = within(q, stats.count);
    return true;
  }
  int64_t enough = q->limit && q->limit < INT64_MAX - q->skip ? q->skip + q->limit : INT64_MAX;
  int64_t rows = 0;
  while (rows < enough) {
    const bson_t *doc;
    if (!reading_next(op, x, &doc, err)) return false;
    if (!doc) break;
    rows++;
  }
  *n = within(q, rows);
  return true;
}

bool count_run(struct request *r, bson_t *reply, struct error *err) {
  if (!request_needs_collection(r, err)) return false;
  int64_t from = clock_mono_us(), n = 0;
  struct reading x;
  if (!count_open(r, r->op->arena, r->body, r->ns, &x, err)) return false;
  if (!count_rows(r->op, &x, &n, err)) return false;
  doc_append_num(reply, "n", n);
  if (x.collection) usage_count(x.node, x.collection->uuid, USAGE_READ, clock_mono_us() - from);
  return true;
}

// --- distinct ---

struct distinct {
  const struct collation *collation;
  struct element_set *seen;
  struct bson_array values;
  struct budget *budget; // NULL if the document is still in the scan's row, which forbids a yield
  struct error *err;
};

static bool add_value(struct distinct *d, const bson_value_t *v) {
  bson_value_t list = value_array(d->values.bson);
  if (element_set_add(d->seen, d->collation, &list, v, d->values.bson->len - 1)) bson_array_add_value(&d->values, *v);
  if (d->values.bson->len > DOC_MAX_BYTES - 1024) return error_set(d->err, 17217, "distinct too big, 16mb cap");
  return budget_spend(d->budget, 1, d->err);
}

// Adds a value. An array contributes its elements, but nested arrays are not unwound.
static bool add_reached(void *ctx, const bson_value_t *v) {
  struct distinct *d = ctx;
  if (!v) return true;
  if (v->value_type != BSON_TYPE_ARRAY) return add_value(d, v);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (!add_value(d, bson_iter_value(&it))) return false;
  }
  return true;
}

bool distinct_values(struct operation *op, struct reading *x, const char *key, bson_t *values, struct error *err) {
  enum { LARGE_BYTES = 1 << 20 }; // A larger document is copied, so that the command can yield between its values.
  struct element_set seen __attribute__((cleanup(element_set_free))) = {0};
  struct distinct d = {.collation = x->query.options.collation, .seen = &seen, .values.bson = values, .err = err};
  for (struct arena *copy = arena_child(op->arena);; arena_reset(copy)) {
    const bson_t *doc;
    if (!reading_next(op, x, &doc, err)) return false;
    if (!doc) return true;
    d.budget = doc->len > LARGE_BYTES ? work_yielding(op) : NULL;
    if (d.budget) {
      doc = doc_copy(copy, doc);
      reading_save(x);
    }
    if (!path_each(doc, key, add_reached, &d)) return false;
  }
}

bool distinct_open(struct request *r, struct arena *a, const bson_t *command, const char *ns, struct reading *out,
                   const char **key, struct error *err) {
  *out = (struct reading){0};
  command = query_inherit(a, r, ns, command);
  *key = doc_str(command, "key", NULL);
  if (!*key) return error_set(err, ERR_IDLFailedToParse, "BSON field 'distinct.key' is missing but a required field");
  if (!path_check(*key, err) || !query_parse(r->op, a, command, "query", &out->query, err)) return false;
  bson_t *needs = doc_of_int32(a, *key, 1);
  out->query.needs = needs;
  out->query.distinct = *key;
  out->query.by_elements = true;
  return reading_open(r, a, ns, out, err);
}

bool distinct_run(struct request *r, bson_t *reply, struct error *err) {
  if (!request_needs_collection(r, err)) return false;
  int64_t from = clock_mono_us();
  struct reading x;
  const char *key;
  bson_t *values = arena_bson(r->op->arena);
  if (!distinct_open(r, r->op->arena, r->body, r->ns, &x, &key, err) || !distinct_values(r->op, &x, key, values, err)) {
    return false;
  }
  BSON_APPEND_ARRAY(reply, "values", values);
  uint64_t at = node_snapshot_time(r, x.access);
  if (at) doc_append_ts(reply, "atClusterTime", at);
  if (x.collection) usage_count(x.node, x.collection->uuid, USAGE_READ, clock_mono_us() - from);
  return true;
}
