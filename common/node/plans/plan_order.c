#include "common/node/plans/plan_order.h"

#include "common/bson/doc.h"
#include "common/node/plans/plan_keys.h"
#include "common/query/match/intervals.h"

static bool is_fixed(const struct plan *p, size_t split, size_t field) {
  const struct field_bounds *f = &p->bounds.fields[field];
  return field < split || (f->n == 1 && interval_is_point(f->intervals));
}

// Returns true if the index orders documents by this field. An array sorts by its least or greatest element, which a
// scan reaches first only if it reads all elements.
static bool is_ordered(const struct plan *p, size_t field) {
  if (!p->bounds.fields[field].direction) return false; // a hashed, geospatial or text field has no order
  return !p->multikey || (p->plain && (!p->arrays[field] || plan_reads_all_elements(p, field)));
}

// The sort's fields are the index's, in order and all in the same or all in the opposite direction; index fields that
// are fixed to one value may be skipped.
bool plan_gives_sort(const struct plan *p, size_t split, const bson_t *sort, bool *backward) {
  int direction = 0; // the index's direction relative to the sort: 1 = same, -1 = opposite, 0 = not known yet
  size_t next = 0;
  for (bson_iter_t want = doc_iter(sort); bson_iter_next(&want);) {
    size_t field = plan_field(p, bson_iter_key(&want));
    if (!iter_is_number(&want) || field == p->bounds.n_fields || !is_ordered(p, field)) return false;
    if (is_fixed(p, split, field)) continue;
    while (next < field && is_fixed(p, split, next)) next++;
    int relation = (iter_i64(&want) < 0 ? -1 : 1) * p->bounds.fields[field].direction;
    if (next++ != field || direction == -relation) return false;
    direction = relation;
  }
  *backward = direction < 0;
  return true;
}

void plan_split(struct arena *a, struct plan *p, size_t split) {
  size_t n = 1;
  for (size_t f = 0; f < split; f++) n *= p->bounds.fields[f].n;
  struct plan *parts = arena_alloc(a, n * sizeof *parts);
  for (size_t i = 0; i < n; i++) {
    struct field_bounds *fields = arena_memdup(a, p->bounds.fields, p->bounds.n_fields * sizeof *fields);
    for (size_t f = split, rest = i; f-- > 0;) {
      fields[f].intervals += rest % fields[f].n;
      rest /= fields[f].n;
      fields[f].n = 1;
    }
    parts[i] = *p;
    parts[i].bounds.fields = fields;
    plan_set_ranges(a, &parts[i]);
  }
  p->branches = parts;
  p->n_branches = n;
}

void plan_sort_key(const struct plan *p, const bson_t *sort, struct key key, struct buf *out) {
  struct key fields[KEY_MAX_FIELDS];
  plan_key_fields(p, key, fields);
  buf_clear(out);
  for (bson_iter_t it = doc_iter(sort); bson_iter_next(&it);) {
    size_t f = plan_field(p, bson_iter_key(&it));
    uint8_t flip = (iter_i64(&it) < 0) != (p->bounds.fields[f].direction < 0) ? 0xFF : 0;
    for (size_t i = 0; i < fields[f].len; i++) buf_add_byte(out, fields[f].data[i] ^ flip);
  }
}
