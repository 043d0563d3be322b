// See row_metadata.h.
#include "common/node/crud/row_metadata.h"

#include "common/bson/doc.h"
#include "common/bson/hash.h"
#include "common/bson/path.h"
#include "common/node/crud/write_batch.h"
#include "common/query/index/index_form.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/bounds_checker.h"
#include "common/query/metadata.h"
#include "common/query/values.h"

static bool is_scanned(const struct plan *p, struct key key) {
  struct buf next __attribute__((cleanup(buf_cleanup))) = {0};
  if (p->sieve && !sieve_passes(p->sieve, key, p->backward, &next)) return false;
  size_t low = 0, high = p->n_ranges;
  while (low < high) {
    size_t middle = low + (high - low) / 2;
    const struct key_range *r = &p->ranges[middle];
    if (key_compare(key, r->low) < 0)
      high = middle;
    else if (r->high.len && key_compare(key, r->high) >= 0)
      low = middle + 1;
    else
      return true;
  }
  return !p->n_ranges;
}

// Finds the first of the document's keys that the scan reaches.
static bool first_key(const struct plan *p, const struct index_form *f, struct arena *a, const bson_t *doc,
                      struct key *out) {
  struct index_keys keys;
  if (!index_form_unfiltered_keys(a, f, doc, INDEX_KEYS_MAX_BYTES, &keys)) return false;
  for (size_t i = 0; i < keys.n; i++) {
    *out = keys.keys[p->backward ? keys.n - 1 - i : i];
    if (is_scanned(p, *out)) return true;
  }
  return false;
}

// Appends the values of a wildcard index's key. Returns false if the key belongs to a field below the filter's path.
static bool wildcard_values(const struct plan *p, const struct index_form *f, struct arena *a, const bson_t *doc,
                            bson_t *out) {
  struct buf prefix __attribute__((cleanup(buf_cleanup))) = {0};
  const struct field_bounds *path = &p->bounds.fields[0];
  struct key key;
  if (!path->n || !first_key(p, f, a, doc, &key)) return false;
  key_append(&prefix, &path->intervals[0].low, false);
  if (key.len < prefix.len || memcmp(key.data, prefix.data, prefix.len) != 0) return false;
  bson_t *pattern = DOC_WITHOUT(a, p->index_key, path->path);
  doc_append_value(out, path->path, &path->intervals[0].low);
  return index_values_of_key(a, f->collation, pattern, doc, (struct key){key.data + prefix.len, key.len - prefix.len},
                             out);
}

// Returns false for a text or geospatial index, whose keys are not values of the document.
static bool field_values(const bson_t *pattern, const bson_t *doc, bson_t *out) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    bson_value_t v;
    if (!path_get(doc, bson_iter_key(&it), &v)) v = value_null();
    if (BSON_ITER_HOLDS_UTF8(&it)) {
      if (strcmp(bson_iter_utf8(&it, NULL), "hashed") != 0) return false;
      v = value_int64(bson_hash64(&v, 0));
    }
    doc_append_value(out, bson_iter_key(&it), &v);
  }
  return true;
}

// Returns NULL if the index is gone, because a sorted result can outlive it.
static const struct index_form *form_of(const struct reading *x, const struct plan *p) {
  const struct index *index = p->index_name ? collection_index(x->collection, p->index_name) : NULL;
  return index && index->id == p->index_id ? index->form : NULL;
}

static bool append_key(const struct reading *x, const struct plan *p, struct arena *a, const bson_t *doc, bson_t *out) {
  const struct index_form *f = form_of(x, p);
  struct key key;
  if (!f) return p->plain && !p->multikey && field_values(p->index_key, doc, out);
  if (f->type == &wildcard_type) return wildcard_values(p, f, a, doc, out);
  if (p->multikey && index_form_is_of_values(f) && first_key(p, f, a, doc, &key) &&
      index_values_of_key(a, f->collation, p->index_key, doc, key, out))
    return true;
  bson_reinit(out);
  return field_values(p->index_key, doc, out);
}

const bson_t *row_index_key(const struct reading *x, struct arena *a, const bson_t *doc) {
  bson_t *out = arena_bson(a);
  const struct plan *p = &x->plan;
  // The key of an $or is that of the first branch that reaches the document.
  for (size_t i = 0; !p->index_key && i < x->plan.n_branches; i++) {
    const struct plan *branch = &x->plan.branches[i];
    const struct index_form *f = branch->empty ? NULL : form_of(x, branch);
    struct key key;
    if (f && first_key(branch, f, a, doc, &key)) p = branch;
  }
  if (p->index_key && !append_key(x, p, a, doc, out)) bson_reinit(out);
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
  if (m->asked[META_INDEX_KEY]) {
    const bson_t *key = row_index_key(x, a, doc);
    m->value[META_INDEX_KEY] = bson_empty(key) ? value_missing() : value_doc(key);
  }
}
