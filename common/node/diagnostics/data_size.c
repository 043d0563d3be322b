// The command {dataSize: ns, keyPattern?, min?, max?, maxSize?, maxObjects?}, which measures the documents in a range
// of an index.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/commands.h"
#include "common/node/internal.h"
#include "common/node/plans/reading.h"
#include "common/node/transactions/creations.h"
#include "common/query/index/index_form.h"
#include "common/sharding/shard_key.h"
#include "common/store/catalog/description.h"

struct range {
  const bson_t *pattern, *min, *max; // `min` is NULL for the whole collection
};

[[nodiscard]] static bool read_range(struct arena *a, const bson_t *body, struct range *x, struct error *err) {
  if (!optional_doc(a, body, "keyPattern", false, &x->pattern, err) ||
      !optional_doc(a, body, "min", false, &x->min, err) || !optional_doc(a, body, "max", false, &x->max, err))
    return false;
  if (x->min && bson_empty(x->min)) x->min = NULL;
  if (x->max && bson_empty(x->max)) x->max = NULL;
  if (!x->min != !x->max) return error_set(err, ERR_BadValue, "min and max must be given together");
  if (!x->min || (x->pattern && !bson_empty(x->pattern))) return true;
  bson_t *ascending = arena_bson(a);
  for (bson_iter_t it = doc_iter(x->min); bson_iter_next(&it);) BSON_APPEND_INT32(ascending, bson_iter_key(&it), 1);
  x->pattern = ascending;
  return true;
}

// Returns a usable index whose key begins with the pattern and that contains every document, or NULL.
static const struct index *index_for(struct arena *a, const struct collection *c, const bson_t *pattern) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    bson_t *prefix = arena_bson(a);
    bson_iter_t it = doc_iter(x->key);
    for (uint32_t n = bson_count_keys(pattern); n > 0 && bson_iter_next(&it); n--) doc_append_iter(prefix, NULL, &it);
    if (x->ready && !x->sparse && !x->partial_filter && !x->form->collation && !doc_bool(x->spec, "hidden", false) &&
        shard_key_equal_patterns(prefix, pattern))
      return x;
  }
  return NULL;
}

// Extends the bound to the first key of the index that begins with it.
static const bson_t *first_key(struct arena *a, const struct index *x, const bson_t *bound) {
  bson_t *key = arena_bson(a);
  uint32_t given = bson_count_keys(bound), at = 0;
  bson_concat(key, bound);
  for (bson_iter_t it = doc_iter(x->key); bson_iter_next(&it);) {
    bool descends = iter_is_number(&it) && iter_i64(&it) < 0;
    if (at++ >= given)
      doc_append_value(key, bson_iter_key(&it),
                       &(bson_value_t){.value_type = descends ? BSON_TYPE_MAXKEY : BSON_TYPE_MINKEY});
  }
  return key;
}

// Opens a read of the requested range. Sets *empty if no key can lie between the bounds.
[[nodiscard]] static bool open_range(struct request *r, const char *ns, struct reading *x, bool *empty,
                                     struct error *err) {
  enum { MIN_NOT_BEFORE_MAX = 51175 };
  struct arena *a = r->op->arena;
  struct range range;
  // The version check comes before the search for an index, so that a stale router gets StaleConfig and not another
  // error.
  struct access *access;
  if (!read_range(a, r->body, &range, err) || !query_of_filter(a, NULL, &x->query, err) ||
      !node_enter(r, a, ns, false, &access, err))
    return false;
  const struct collection *c = request_collection(r, ns);
  if (c && range.min) {
    const struct index *i = index_for(a, c, range.pattern);
    if (!i) return error_set(err, ERR_OperationFailed, "Couldn't find valid index containing key pattern");
    x->query.hint_name = arena_strdup(a, i->name);
    x->query.min = first_key(a, i, range.min);
    x->query.max = first_key(a, i, range.max);
  }
  *empty = !reading_open(r, a, ns, x, err);
  return !*empty || err->code == MIN_NOT_BEFORE_MAX;
}

bool data_size_run(struct request *r, bson_t *reply, struct error *err) {
  const char *ns = BSON_ITER_HOLDS_UTF8(&r->first) ? bson_iter_utf8(&r->first, NULL) : NULL;
  int64_t bytes = 0, objects = 0, most_bytes = doc_i64(r->body, "maxSize", 0), most = doc_i64(r->body, "maxObjects", 0);
  int64_t begun_ms = clock_mono_ms();
  struct reading x = {0};
  bool empty = false, enough = false;
  if (!ns) return error_set(err, ERR_TypeMismatch, "Field 'dataSize' must be a namespace");
  if (!namespace_valid(ns, err) || !namespace_allows(request_node(r)->store, ns, FEATURE_STORAGE, err) ||
      !open_range(r, ns, &x, &empty, err))
    return false;
  while (!empty && !enough) {
    const bson_t *doc;
    if (!reading_next(r->op, &x, &doc, err)) return false;
    if (!doc) break;
    bytes += doc->len;
    objects++;
    enough = (most_bytes && bytes > most_bytes) || (most && objects > most);
  }
  BSON_APPEND_BOOL(reply, "estimate", false);
  if (enough) BSON_APPEND_BOOL(reply, "maxReached", true);
  BSON_APPEND_INT64(reply, "size", bytes);
  BSON_APPEND_INT64(reply, "numObjects", objects);
  BSON_APPEND_INT64(reply, "millis", clock_mono_ms() - begun_ms);
  return true;
}
