// See sorted_window.h.
#include "common/query/pipeline/windows/sorted_window.h"

#include <math.h>

#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/key.h"
#include "common/query/pipeline/accumulators/quantiles.h"

// LEAST and GREATEST order by the accumulator's sortBy, or by its input if it has none.
enum kind { LEAST, GREATEST, DISTINCT, QUANTILES };

struct entry {
  struct entry *newer;
  size_t row, length;
  double number; // for QUANTILES, which have no key
  uint8_t key[];
};

struct sorted_window {
  const struct window_rows *rows;
  const struct accumulator_call *call;
  struct column *inputs;
  enum kind kind;
  struct entry **sorted; // the best entry is first, and equal entries are in the order of their rows
  size_t n, capacity, bytes;
  struct entry *oldest, *newest;
  size_t next_row;
  struct buf key;
};

static void free_window(void *arg) {
  struct sorted_window *s = arg;
  for (size_t i = 0; i < s->n; i++) memory_free(s->sorted[i]);
  free(s->sorted);
  buf_free(&s->key);
}

struct sorted_window *sorted_window_new(struct arena *a, const struct window_rows *rows,
                                        const struct accumulator_call *call, struct column *inputs) {
  static const struct {
    const char *name;
    enum kind kind;
  } kinds[] = {
      {"$top", LEAST},         {"$topN", LEAST},       {"$minN", LEAST},
      {"$bottom", GREATEST},   {"$bottomN", GREATEST}, {"$maxN", GREATEST},
      {"$addToSet", DISTINCT}, {"$median", QUANTILES}, {"$percentile", QUANTILES},
  };
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    if (strcmp(kinds[i].name, call->type->name) != 0) continue;
    struct sorted_window *s = arena_alloc(a, sizeof *s);
    *s = (struct sorted_window){.rows = rows, .call = call, .inputs = inputs, .kind = kinds[i].kind};
    arena_on_free(a, free_window, s);
    return s;
  }
  return NULL;
}

static int compare_entries(const struct sorted_window *s, const struct entry *x, const struct entry *y) {
  if (s->kind == QUANTILES) return (x->number > y->number) - (x->number < y->number);
  struct key left = {x->key, x->length}, right = {y->key, y->length};
  return s->kind == GREATEST ? key_compare(right, left) : key_compare(left, right);
}

// Returns the position of the first entry that equals `e`, or with `after` the position that follows the last one.
static size_t bound(const struct sorted_window *s, const struct entry *e, bool after) {
  size_t low = 0;
  for (size_t high = s->n; low < high;) {
    size_t middle = low + (high - low) / 2;
    int order = compare_entries(s, s->sorted[middle], e);
    if (order < 0 || (after && order == 0))
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

static void remove_oldest(struct sorted_window *s) {
  struct entry *e = s->oldest;
  size_t at = bound(s, e, false);
  INVARIANT(s->sorted[at] == e);
  memmove(s->sorted + at, s->sorted + at + 1, (--s->n - at) * sizeof(struct entry *));
  s->oldest = e->newer;
  s->bytes -= sizeof *e + e->length;
  memory_free(e);
}

// Adds an entry with the key in s->key. Returns false if it does not fit.
static bool insert(struct sorted_window *s, size_t row, double number) {
  s->bytes += sizeof(struct entry) + s->key.len;
  if (s->bytes > (size_t)tunables.sorted_window_bytes) return false;
  struct entry *e = memory_resize(NULL, sizeof *e + s->key.len);
  *e = (struct entry){.row = row, .length = s->key.len, .number = number};
  if (e->length) memcpy(e->key, s->key.data, e->length);
  *(s->oldest ? &s->newest->newer : &s->oldest) = e;
  s->newest = e;
  size_t at = bound(s, e, true);
  s->sorted = array_grow(s->sorted, &s->capacity, s->n + 1, sizeof(struct entry *));
  memmove(s->sorted + at + 1, s->sorted + at, (s->n++ - at) * sizeof(struct entry *));
  s->sorted[at] = e;
  return true;
}

// Adds a row, unless the accumulator ignores it.
static bool add_row(struct sorted_window *s, size_t row) {
  buf_clear(&s->key);
  if (s->call->sort) {
    bson_t doc;
    struct error ignored;
    return sort_key_append_checked(s->call->sort, window_row(s->rows, row, &doc), &s->key, &ignored) &&
           insert(s, row, 0);
  }
  bson_value_t v = column_at(s->inputs, row);
  if (s->kind == QUANTILES) {
    double number = value_is_number(&v) ? value_double(&v) : NAN;
    return isnan(number) || insert(s, row, number);
  }
  if (s->kind == DISTINCT ? value_is_missing(&v) : value_is_nullish(&v)) return true;
  key_append_by(s->call->collation, &s->key, &v, false);
  return insert(s, row, 0);
}

static bool spend(const struct sorted_window *s) {
  return budget_spend(s->rows->budget, 4, NULL);
}

bool sorted_window_move(struct sorted_window *s, struct window_range w) {
  for (; s->oldest && s->oldest->row < w.from; remove_oldest(s)) {
    if (!spend(s)) return false;
  }
  if (s->next_row < w.from) s->next_row = w.from;
  for (; s->next_row < w.to; s->next_row++) {
    if (!spend(s) || !add_row(s, s->next_row)) return false;
  }
  return true;
}

static bson_value_t quantile(const struct sorted_window *s, double p) {
  return s->n ? value_real(s->sorted[(size_t)quantiles_rank((double)s->n, p)]->number) : value_null();
}

bool sorted_window_quantiles(const struct sorted_window *s, struct arena *scratch, bson_value_t *out) {
  if (s->kind != QUANTILES) return false;
  if (!s->call->quantiles) {
    *out = quantile(s, 0.5);
    return true;
  }
  struct bson_array list = {.bson = arena_bson(scratch)};
  for (size_t i = 0; i < s->call->n_quantiles && spend(s); i++)
    bson_array_add_value(&list, quantile(s, s->call->quantiles[i]));
  *out = value_array(list.bson);
  return true;
}

static int compare_rows(const void *a, const void *b) {
  size_t x = *(const size_t *)a, y = *(const size_t *)b;
  return (x > y) - (x < y);
}

// Returns the position after the entries that equal entry i.
static size_t end_of_run(const struct sorted_window *s, size_t i) {
  bool is_alone = i + 1 == s->n || compare_entries(s, s->sorted[i], s->sorted[i + 1]) != 0;
  return is_alone ? i + 1 : bound(s, s->sorted[i], true);
}

const size_t *sorted_window_select(const struct sorted_window *s, size_t limit, struct arena *scratch, size_t *n) {
  size_t *rows = NULL, capacity = 0;
  bool distinct = s->kind == DISTINCT;
  *n = 0;
  for (size_t i = 0; i < s->n && (distinct || i < limit) && spend(s); i = distinct ? end_of_run(s, i) : i + 1) {
    ARENA_PUSH(scratch, rows, *n, capacity, s->sorted[i]->row);
  }
  // The order of arrival decides between equal values, and a column on disk is read fastest in that order.
  (void)budget_sort(s->rows->budget, rows, *n, sizeof *rows, compare_rows, NULL);
  return rows;
}
