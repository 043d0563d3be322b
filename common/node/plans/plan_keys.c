#include "common/node/plans/plan_keys.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/match/intervals.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

// --- planning ---

bool plan_reads_all_elements(const struct plan *p, size_t field) {
  const struct field_bounds *f = &p->bounds.fields[field];
  size_t len = strlen(f->path);
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    const char *other = p->bounds.fields[i].path;
    if (!strncmp(other, f->path, len) && other[len] == '.') return false;
  }
  return !strchr(f->path, '.') && intervals_is_all(&(struct interval_set){f->intervals, f->n});
}

// Returns the fields whose keys are the documents' values. That excludes hashes, array elements and collation keys.
static uint32_t fields_of_values(const struct plan *p) {
  uint32_t fields = 0;
  for (size_t i = 0; !p->collated && i < p->bounds.n_fields; i++) {
    if (p->bounds.fields[i].direction && !p->arrays[i]) fields |= 1u << i;
  }
  return fields;
}

// Adds the index fields that `paths` names to the set *to. Returns false if one of them is not in `known`.
static bool add_fields(const struct plan *p, const bson_t *paths, uint32_t known, uint32_t *to) {
  for (bson_iter_t it = doc_iter(paths); bson_iter_next(&it);) {
    size_t field = plan_field(p, bson_iter_key(&it));
    if (field == p->bounds.n_fields || !(known >> field & 1)) return false;
    *to |= 1u << field;
  }
  return true;
}

static void use_for_filter(struct arena *a, const struct query *q, uint32_t known, struct plan *p) {
  bool open = false; // a known field has inexact bounds, so testing its key can reject rows
  for (size_t i = 0; i < p->bounds.n_fields; i++) open |= (known >> i & 1) && !p->bounds.fields[i].exact;
  if (open) p->keys.filter = match_part_of(a, q->match, &p->bounds, known);
}

// Returns true if a field that precedes `field` in the sort follows it in the key. An index can still give that sort if
// the filter fixes one of the two. A group scan (group_scan.h) needs a document for each value of the preceding fields.
static bool reorders_sort(const struct query *q, const struct plan *p, size_t field) {
  bool has_later_field = false;
  for (bson_iter_t it = doc_iter(q->sort_spec); bson_iter_next(&it);) {
    size_t at = plan_field(p, bson_iter_key(&it));
    if (at == field) return has_later_field;
    has_later_field |= at > field;
  }
  return false;
}

// Returns the number of leading key fields that determine the value of q->distinct, or 0 if the keys cannot be used for
// it.
static size_t value_fields(const struct query *q, const struct access *x, const struct plan *p) {
  size_t field = plan_field(p, q->distinct);
  if (field == p->bounds.n_fields || !p->bounds.fields[field].direction || p->collated || q->options.collation)
    return 0;
  if (!p->covers_filter || (q->sort && (!p->gives_sort || reorders_sort(q, p, field)))) return 0;
  if (!q->by_elements && p->multikey) return 0;
  // A view returns each document for only one of its keys, so it would miss elements of an array.
  return !p->arrays[field] || (plan_reads_all_elements(p, field) && !(x && x->view)) ? field + 1 : 0;
}

static bool sorts_by_values(const struct query *q, uint32_t known, struct plan *p) {
  return !q->sort || (!sort_by_metadata(q->sort) && add_fields(p, q->sort_spec, known, &p->keys.fields));
}

static bool may_pick(const struct query *q, const struct plan *p) {
  enum { MOST_PICKS = 2000 }; // the picks are sorted without yielding
  return q->sort && !q->as_write && !p->gives_sort && !p->all_points && q->limit > 0 &&
         q->limit <= MOST_PICKS - q->skip;
}

bool plan_has_points(const struct plan *p, const struct access *x) {
  return p->plain && !p->collated && !p->multikey && shard_key_leads(chunk_map_key(x->owner_map), p->index_key);
}

void plan_use_keys(struct arena *a, const struct query *q, const struct access *x, struct plan *p) {
  struct key_use *k = &p->keys;
  if (!p->plain || q->min || q->max) return;
  uint32_t known = fields_of_values(p);
  if (!p->covers_filter) use_for_filter(a, q, known, p);
  if (!p->covers_filter && !k->filter.whole) return;
  const struct shard_key *key = x && x->filtered && x->owner_map ? chunk_map_key(x->owner_map) : NULL;
  k->shard_points = key && plan_has_points(p, x);
  if (q->distinct) k->value_fields = value_fields(q, x, p);
  if (!q->needs && !may_pick(q, p)) return;
  if (!sorts_by_values(q, known, p) || (key && !k->shard_points && !add_fields(p, key->pattern, known, &k->fields)))
    return;
  uint32_t given = known | (k->value_fields ? 1u << (k->value_fields - 1) : 0), all = k->fields;
  k->alone = q->needs && add_fields(p, q->needs, given, &all);
  if (k->alone) k->fields = all;
  k->picks = !k->alone && may_pick(q, p);
}

// --- reading ---

bool plan_trusts(const struct plan *p, const struct scan_row *row) {
  if (!p->plain || !row->traits) return false;
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    if (row->traits->arrays[i] & ~p->arrays[i]) return false;
  }
  return true;
}

void plan_key_fields(const struct plan *p, struct key key, struct key out[KEY_MAX_FIELDS]) {
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    out[i] = (struct key){key.data, key_field_length(key, p->bounds.fields[i].direction < 0)};
    key.data += out[i].len;
    key.len -= out[i].len;
  }
}

// Appends the values of `fields` as nested documents. Their paths share the first `depth` bytes, which are the path of
// `to`.
static void append_values(const struct index_bounds *b, const bson_value_t *values, uint32_t fields, size_t depth,
                          bson_t *to) {
  for (size_t i = 0; i < b->n_fields; i++) {
    if (!(fields >> i & 1)) continue;
    const char *name = b->fields[i].path + depth;
    size_t len = strcspn(name, ".");
    if (!name[len]) {
      doc_append_value(to, name, &values[i]);
      continue;
    }
    uint32_t below = 0;
    for (size_t k = i; k < b->n_fields; k++) {
      if ((fields >> k & 1) && !strncmp(b->fields[k].path + depth, name, len + 1)) below |= 1u << k;
    }
    bson_t child;
    bson_append_document_begin(to, name, (int)len, &child);
    append_values(b, values, below, depth + len + 1, &child);
    bson_append_document_end(to, &child);
    fields &= ~below;
  }
}

const bson_t *plan_key_document(struct arena *a, const struct plan *p, const struct scan_row *row, uint32_t fields) {
  struct key parts[KEY_MAX_FIELDS];
  bson_value_t values[KEY_MAX_FIELDS];
  bson_t *doc = arena_bson(a);
  if (!fields) return doc;
  plan_key_fields(p, row->key, parts);
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    if (!(fields >> i & 1)) continue;
    if (!key_field_value(a, parts[i], p->bounds.fields[i].direction < 0, row->traits->types[i], &values[i]))
      return NULL;
  }
  append_values(&p->bounds, values, fields, 0, doc);
  return doc;
}
