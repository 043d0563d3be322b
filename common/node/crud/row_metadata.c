// See row_metadata.h.
#include "common/node/crud/row_metadata.h"

#include "common/bson/doc.h"
#include "common/bson/hash.h"
#include "common/bson/path.h"
#include "common/node/crud/write_batch.h"
#include "common/query/index/index_form.h"
#include "common/query/match/bounds_checker.h"
#include "common/query/metadata.h"
#include "common/query/values.h"

static bool is_scanned(const struct plan *p, struct key key) {
  struct buf next __attribute__((cleanup(buf_cleanup))) = {0};
  if (p->sieve && !sieve_passes(p->sieve, key, p->backward, &next)) return false;
  for (size_t i = 0; i < p->n_ranges; i++) {
    const struct key_range *r = &p->ranges[i];
    if (key_compare(r->low, key) <= 0 && (!r->high.len || key_compare(key, r->high) < 0)) return true;
  }
  return !p->n_ranges;
}

// Appends the values of the first of the document's keys that the scan reaches.
static bool multikey_values(const struct reading *x, struct arena *a, const bson_t *doc, bson_t *out) {
  const struct plan *p = &x->plan;
  struct index_keys keys;
  const struct index *collated = p->collated ? collection_index(x->collection, p->index_name) : NULL;
  const struct collation *collation = collated ? collated->form->collation : NULL;
  if (!index_keys_by(a, collation, p->index_key, doc, &keys, NULL)) return false;
  for (size_t i = 0; i < keys.n; i++) {
    struct key key = keys.keys[p->backward ? keys.n - 1 - i : i];
    if (is_scanned(p, key)) return index_values_of_key(a, collation, p->index_key, doc, key, out);
  }
  return false;
}

const bson_t *row_index_key(const struct reading *x, struct arena *a, const bson_t *doc) {
  const struct plan *p = &x->plan;
  bson_t *out = arena_bson(a);
  bson_iter_t it;
  if (!p->index_key || (p->multikey && multikey_values(x, a, doc, out))) return out;
  bson_reinit(out);
  for (bson_iter_init(&it, p->index_key); bson_iter_next(&it);) {
    bson_value_t v;
    if (!path_get(doc, bson_iter_key(&it), &v)) v = value_null();
    if (BSON_ITER_HOLDS_UTF8(&it)) v = value_int64(bson_hash64(&v, 0));
    doc_append_value(out, bson_iter_key(&it), &v);
  }
  return out;
}

void row_describe(const struct reading *x, struct arena *a, const bson_t *doc) {
  const struct query *q = &x->query;
  struct metadata *m = q->options.metadata;
  if (!metadata_asked(m)) return;
  match_tell(q->match, a, doc, m);
  if (m->asked[META_SORT_KEY] && q->sort) {
    bson_t *key = arena_bson(a);
    sort_key_values(q->sort, doc, key);
    m->value[META_SORT_KEY] = value_array(key);
  }
  if (m->asked[META_INDEX_KEY] && x->plan.index_key) m->value[META_INDEX_KEY] = value_doc(row_index_key(x, a, doc));
}
