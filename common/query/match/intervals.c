// Sets of values of one field: union, intersection, complement.
#include "common/query/match/intervals.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/compare.h"

static bson_value_t type_only(bson_type_t type) {
  return (bson_value_t){.value_type = type};
}

struct interval interval_of(bson_value_t low, bool low_inclusive, bson_value_t high, bool high_inclusive) {
  return (struct interval){low, high, low_inclusive, high_inclusive};
}

struct interval interval_point(bson_value_t v) {
  return interval_of(v, true, v, true);
}

// Tests cheaply whether two values are identical, as the two ends of most points are. If it returns false, the values
// may still be equal.
static bool is_same(const bson_value_t *a, const bson_value_t *b) {
  if (a->value_type != b->value_type) return false;
  switch (a->value_type) {
  case BSON_TYPE_INT32: return a->value.v_int32 == b->value.v_int32;
  case BSON_TYPE_INT64: return a->value.v_int64 == b->value.v_int64;
  case BSON_TYPE_OID: return memcmp(&a->value.v_oid, &b->value.v_oid, sizeof a->value.v_oid) == 0;
  case BSON_TYPE_UTF8: return a->value.v_utf8.str == b->value.v_utf8.str && a->value.v_utf8.len == b->value.v_utf8.len;
  default: return false;
  }
}

bool interval_is_point(const struct interval *i) {
  return i->low_inclusive && i->high_inclusive && (is_same(&i->low, &i->high) || value_compare(&i->low, &i->high) == 0);
}

static bool interval_is_empty(const struct interval *i) {
  if (interval_is_point(i)) return false;
  int c = value_compare(&i->low, &i->high);
  return c > 0 || (c == 0 && !(i->low_inclusive && i->high_inclusive));
}

struct interval_set intervals_all(struct arena *a) {
  struct interval all = interval_of(type_only(BSON_TYPE_MINKEY), true, type_only(BSON_TYPE_MAXKEY), true);
  return (struct interval_set){arena_memdup(a, &all, sizeof all), 1};
}

bool intervals_is_all(const struct interval_set *s) {
  return s->n == 1 && s->list[0].low.value_type == BSON_TYPE_MINKEY && s->list[0].low_inclusive &&
         s->list[0].high.value_type == BSON_TYPE_MAXKEY && s->list[0].high_inclusive;
}

bool intervals_are_points(const struct interval_set *s) {
  for (size_t i = 0; i < s->n; i++) {
    if (!interval_is_point(&s->list[i])) return false;
  }
  return true;
}

// Compares the lower bounds. If their values are equal, an inclusive bound comes first.
static int compare_lows(const struct interval *a, const struct interval *b) {
  int c = value_compare(&a->low, &b->low);
  return c ? c : (int)b->low_inclusive - (int)a->low_inclusive;
}

static int compare_highs(const struct interval *a, const struct interval *b) {
  int c = value_compare(&a->high, &b->high);
  return c ? c : (int)a->high_inclusive - (int)b->high_inclusive;
}

static int by_low(const void *a, const void *b) {
  return compare_lows(a, b);
}

// Returns true if there is no gap between x and `next`, which must not begin before x.
static bool touches(const struct interval *x, const struct interval *next) {
  int c = value_compare(&next->low, &x->high);
  return c < 0 || (c == 0 && (next->low_inclusive || x->high_inclusive));
}

// Appends an interval that begins no earlier than the set's last one. The list must have room for it.
static void append(struct interval_set *s, const struct interval *next) {
  struct interval *last = s->n ? &s->list[s->n - 1] : NULL;
  if (!last || !touches(last, next)) {
    s->list[s->n++] = *next;
  } else if (compare_highs(next, last) > 0) {
    last->high = next->high;
    last->high_inclusive = next->high_inclusive;
  }
}

struct interval_set intervals_in_place(struct interval *list, size_t n) {
  struct interval_set out = {list, 0};
  // The values of an $in, which may be a million, are sorted points.
  while (out.n < n && interval_is_point(&list[out.n]) &&
         (!out.n || value_compare(&list[out.n - 1].low, &list[out.n].low) < 0))
    out.n++;
  if (out.n == n) return out;
  size_t kept = out.n;
  for (size_t i = kept; i < n; i++) {
    if (!interval_is_empty(&list[i])) list[kept++] = list[i];
  }
  out.n = 0;
  qsort(list, kept, sizeof *list, by_low);
  for (size_t i = 0; i < kept; i++) append(&out, &list[i]);
  return out;
}

struct interval_set intervals_from(struct arena *a, const struct interval *list, size_t n) {
  return intervals_in_place(arena_memdup(a, list, n * sizeof *list), n);
}

static struct interval_set unite_two(struct arena *a, const struct interval_set *x, const struct interval_set *y) {
  struct interval_set out = {arena_alloc(a, (x->n + y->n) * sizeof *out.list), 0};
  for (size_t i = 0, k = 0; i < x->n || k < y->n;) {
    bool from_x = k == y->n || (i < x->n && compare_lows(&x->list[i], &y->list[k]) <= 0);
    append(&out, from_x ? &x->list[i++] : &y->list[k++]);
  }
  return out;
}

// The largest set is merged with the others, because sorting a large $in again would block the event loop.
struct interval_set intervals_union(struct arena *a, const struct interval_set *sets, size_t n) {
  if (!n) return (struct interval_set){NULL, 0};
  size_t total = 0, at = 0, largest = 0;
  for (size_t i = 0; i < n; i++) {
    total += sets[i].n;
    if (sets[i].n > sets[largest].n) largest = i;
  }
  struct interval *list = arena_alloc(a, (total - sets[largest].n) * sizeof *list);
  for (size_t i = 0; i < n; i++) {
    if (i == largest || !sets[i].n) continue;
    memcpy(list + at, sets[i].list, sets[i].n * sizeof *list);
    at += sets[i].n;
  }
  struct interval_set others = intervals_in_place(list, at);
  return unite_two(a, &sets[largest], &others);
}

struct interval_set intervals_intersect(struct arena *a, const struct interval_set *x, const struct interval_set *y) {
  struct interval_set out = {arena_alloc(a, (x->n + y->n) * sizeof *out.list), 0};
  for (size_t i = 0, k = 0; i < x->n && k < y->n;) {
    const struct interval *p = &x->list[i], *q = &y->list[k];
    struct interval both = *p;
    if (compare_lows(q, p) > 0) {
      both.low = q->low;
      both.low_inclusive = q->low_inclusive;
    }
    bool q_ends_first = compare_highs(q, p) < 0;
    if (q_ends_first) {
      both.high = q->high;
      both.high_inclusive = q->high_inclusive;
    }
    if (!interval_is_empty(&both)) out.list[out.n++] = both;
    if (q_ends_first)
      k++;
    else
      i++;
  }
  return out;
}

struct interval_set intervals_complement(struct arena *a, const struct interval_set *s) {
  struct interval_set gaps = {arena_alloc(a, (s->n + 1) * sizeof *gaps.list), 0};
  for (size_t i = 0; i <= s->n; i++) {
    struct interval gap = interval_of(type_only(BSON_TYPE_MINKEY), true, type_only(BSON_TYPE_MAXKEY), true);
    if (i > 0) {
      gap.low = s->list[i - 1].high;
      gap.low_inclusive = !s->list[i - 1].high_inclusive;
    }
    if (i < s->n) {
      gap.high = s->list[i].low;
      gap.high_inclusive = !s->list[i].low_inclusive;
    }
    if (!interval_is_empty(&gap)) gaps.list[gaps.n++] = gap;
  }
  return gaps;
}
