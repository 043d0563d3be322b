// Bounds as ranges of encoded keys for a scan, and as text for explain.
#include "common/query/match/bounds.h"

#include <math.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc_array.h"
#include "common/query/match/intervals.h"

// The interval of a field that comes i-th in scan order.
static const struct interval *in_scan_order(const struct field_bounds *f, size_t i) {
  return &f->intervals[f->direction < 0 ? f->n - 1 - i : i];
}

static const bson_value_t *scan_start(const struct field_bounds *f, const struct interval *i, bool *inclusive) {
  *inclusive = f->direction < 0 ? i->high_inclusive : i->low_inclusive;
  return f->direction < 0 ? &i->high : &i->low;
}

static const bson_value_t *scan_end(const struct field_bounds *f, const struct interval *i, bool *inclusive) {
  *inclusive = f->direction < 0 ? i->low_inclusive : i->high_inclusive;
  return f->direction < 0 ? &i->low : &i->high;
}

// Returns the first field that is not fixed to one value. Each of its intervals becomes a range. Returns n_fields if
// all fields are fixed.
static size_t multiplying_field(const struct index_bounds *b) {
  size_t i = 0;
  while (i < b->n_fields && b->fields[i].n == 1 && interval_is_point(&b->fields[i].intervals[0])) i++;
  return i;
}

static bool matches_nothing(const struct index_bounds *b) {
  for (size_t i = 0; i < b->n_fields; i++) {
    if (b->fields[i].n == 0) return true;
  }
  return b->n_fields == 0;
}

size_t bounds_range_count(const struct index_bounds *b) {
  if (matches_nothing(b)) return 0;
  size_t m = multiplying_field(b);
  return m < b->n_fields ? b->fields[m].n : 1;
}

// Every range repeats the values of the other fields, so long values allow fewer ranges.
static size_t affordable_ranges(const struct index_bounds *b, size_t limit) {
  enum { MOST_BYTES = 1 << 20, BYTES_PER_RANGE = 128 };
  size_t n = bounds_range_count(b), m = multiplying_field(b);
  if (n <= 1) return n;
  if (n > limit) n = limit;
  __attribute__((cleanup(buf_cleanup))) struct buf ends = {0};
  for (size_t i = 0; i < b->n_fields; i++) {
    if (i == m) continue;
    key_append(&ends, &b->fields[i].intervals[0].low, false);
    key_append(&ends, &b->fields[i].intervals[b->fields[i].n - 1].high, false);
  }
  size_t bytes = MOST_BYTES + n * BYTES_PER_RANGE;
  if (n * ends.len > bytes) n = bytes / ends.len;
  return n ? n : 1;
}

bool bounds_join_ranges(const struct index_bounds *b, size_t limit) {
  return affordable_ranges(b, limit) < bounds_range_count(b);
}

// Returns the lowest key of a range, or its end if `high` is set. The key consists of `prefix`, the bound of field m's
// interval `at`, and the bounds of the later fields for as long as the bounds are inclusive. `key` is a scratch buffer
// that successive calls reuse.
static struct key range_bound(struct arena *a, const struct index_bounds *b, const struct buf *prefix, size_t m,
                              const struct interval *at, bool high, struct buf *key) {
  buf_set(key, prefix->data, prefix->len);
  bool inclusive = true;
  for (size_t i = m; i < b->n_fields && inclusive; i++) {
    const struct field_bounds *f = &b->fields[i];
    const struct interval *own = i == m ? at : in_scan_order(f, high ? f->n - 1 : 0);
    key_append(key, (high ? scan_end : scan_start)(f, own, &inclusive), f->direction < 0);
  }
  struct key bound = key_copy(a, key);
  // An exclusive start or an inclusive end lies after all keys with this prefix.
  return inclusive == high ? key_prefix_end(a, bound) : bound;
}

size_t bounds_ranges(struct arena *a, const struct index_bounds *b, const bson_t *pattern, size_t limit,
                     struct key_range **out) {
  *out = NULL;
  size_t wanted = bounds_range_count(b);
  if (wanted == 0) return 0;
  size_t m = multiplying_field(b), n = affordable_ranges(b, limit);
  __attribute__((cleanup(buf_cleanup))) struct buf prefix = {0}, key = {0};
  for (size_t i = 0; i < m; i++) key_append(&prefix, &b->fields[i].intervals[0].low, b->fields[i].direction < 0);
  *out = arena_alloc(a, n * sizeof **out);
  for (size_t i = 0; i < n; i++) {
    // Range i joins the intervals from `first` to `last`. If no joining is needed, each interval has its own range.
    size_t first = i * wanted / n, last = (i + 1) * wanted / n - 1;
    const struct field_bounds *f = m < b->n_fields ? &b->fields[m] : NULL;
    const struct interval *from = f ? in_scan_order(f, first) : NULL;
    // If the range is a single point, its end is derived from its start.
    bool point = first == last && m + 1 == b->n_fields && interval_is_point(from);
    (*out)[i].low = range_bound(a, b, &prefix, m, from, false, &key);
    (*out)[i].high = point ? key_prefix_end(a, (*out)[i].low)
                           : range_bound(a, b, &prefix, m, f ? in_scan_order(f, last) : NULL, true, &key);
  }
  return n;
}

// --- text ---

// Writes a value. A double is always recognizable as one, for example as 5.0 or inf.0.
static void add_value(struct arena *a, struct buf *to, const bson_value_t *v) {
  if (v->value_type != BSON_TYPE_DOUBLE) {
    buf_printf(to, "%s", value_text(a, v));
    return;
  }
  double d = v->value.v_double;
  char text[40];
  (void)snprintf(text, sizeof text, "%.15g", d);
  bool marked = strpbrk(text, ".e") != NULL;
  buf_printf(to, "%s%s", text, marked ? "" : ".0");
}

// The end of a regex prefix's interval may be cut inside a character.
static void make_utf8(struct buf *text) {
  if (bson_utf8_validate(buf_str(text), text->len, true)) return;
  for (size_t i = 0; i < text->len; i++) {
    if (text->data[i] >= 0x80) text->data[i] = '?';
  }
}

void bounds_describe(const struct index_bounds *b, bson_t *out) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  for (size_t i = 0; i < b->n_fields; i++) {
    const struct field_bounds *f = &b->fields[i];
    struct bson_array list = BSON_ARRAY_BEGIN(out, f->path);
    for (size_t k = 0; k < f->n; k++) {
      __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
      const struct interval *at = in_scan_order(f, k);
      bool start_inclusive, end_inclusive;
      const bson_value_t *start = scan_start(f, at, &start_inclusive), *end = scan_end(f, at, &end_inclusive);
      buf_printf(&text, "%c", start_inclusive ? '[' : '(');
      add_value(a, &text, start);
      buf_printf(&text, ", ");
      add_value(a, &text, end);
      buf_printf(&text, "%c", end_inclusive ? ']' : ')');
      make_utf8(&text);
      bson_append_utf8(list.bson, bson_array_next_key(&list), -1, buf_str(&text), (int)text.len);
    }
    bson_array_end(out, &list);
  }
}
