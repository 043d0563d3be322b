// The periodic check of a work budget, and a sort that spends from one. See budget.h.
#include "common/base/budget.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"

thread_local volatile size_t budget_debt;
thread_local volatile unsigned budget_ticks;

void budget_owe(size_t work) {
  budget_debt = budget_debt + work < BUDGET_ROUND ? budget_debt + work : BUDGET_ROUND;
}

bool budget_look(struct budget *b, struct error *err) {
  if (b->look && !b->look(b, err)) return false;
  b->left = BUDGET_ROUND;
  return true;
}

enum { RUN = 256 }; // elements that are sorted at once

struct merge {
  struct budget *budget;
  size_t size;
  int (*compare)(const void *a, const void *b, void *ctx);
  void *ctx;
  struct error *err;
};

// Merges from[begin..middle) and from[middle..end) into to[begin..end).
static bool merge_runs(const struct merge *m, const uint8_t *from, uint8_t *to, size_t begin, size_t middle,
                       size_t end) {
  size_t a = begin, b = middle;
  for (size_t i = begin; i < end; i++) {
    bool second = a == middle || (b < end && m->compare(from + b * m->size, from + a * m->size, m->ctx) < 0);
    memcpy(to + i * m->size, from + (second ? b++ : a++) * m->size, m->size);
    if (!budget_spend(m->budget, 1, m->err)) return false;
  }
  return true;
}

static size_t least(size_t a, size_t b) {
  return a < b ? a : b;
}

// Sorts a run by binary insertion, which is stable and is fast enough for short runs.
static bool sort_run(const struct merge *m, uint8_t *array, size_t n, uint8_t *spare) {
  for (size_t i = 1; i < n; i++) {
    if (!budget_spend(m->budget, 4, m->err)) return false;
    size_t low = 0, high = i;
    while (low < high) { // Find the position after the last element that is not greater.
      size_t middle = low + (high - low) / 2;
      if (m->compare(array + i * m->size, array + middle * m->size, m->ctx) < 0)
        high = middle;
      else
        low = middle + 1;
    }
    if (low == i) continue;
    memcpy(spare, array + i * m->size, m->size);
    memmove(array + (low + 1) * m->size, array + low * m->size, (i - low) * m->size);
    memcpy(array + low * m->size, spare, m->size);
  }
  return true;
}

// Sets *sorted to the number of leading elements that are already in order.
static bool sorted_part(const struct merge *m, const uint8_t *array, size_t n, size_t *sorted) {
  for (*sorted = 1; *sorted < n; (*sorted)++) {
    const uint8_t *next = array + *sorted * m->size;
    if (m->compare(next - m->size, next, m->ctx) > 0) return true;
    if (!budget_spend(m->budget, 1, m->err)) return false;
  }
  return true;
}

bool budget_sort_by(struct budget *b, void *array, size_t n, size_t size,
                    int (*compare)(const void *a, const void *b, void *ctx), void *ctx, struct error *err) {
  if (n < 2) return true;
  struct merge m = {b, size, compare, ctx, err};
  size_t sorted;
  if (!sorted_part(&m, array, n, &sorted)) return false;
  if (sorted == n) return true;
  size_t cap = 0;
  uint8_t *other = array_grow(NULL, &cap, n, size), *from = array, *to = other;
  bool ok = true;
  for (size_t at = 0; ok && at < n; at += RUN) ok = sort_run(&m, from + at * size, least(RUN, n - at), other);
  for (size_t width = RUN; ok && width < n; width *= 2) {
    for (size_t at = 0; ok && at < n; at += 2 * width) {
      ok = merge_runs(&m, from, to, at, least(at + width, n), least(at + 2 * width, n));
    }
    if (!ok) break; // Only `from` has all elements now.
    uint8_t *t = from;
    from = to;
    to = t;
  }
  // Copy the result back even after an interruption, so that no element is lost or duplicated.
  if (from != array) memcpy(array, from, n * size);
  free(other);
  return ok;
}

struct plain {
  int (*compare)(const void *a, const void *b);
};

static int compare_plain(const void *a, const void *b, void *ctx) {
  return ((const struct plain *)ctx)->compare(a, b);
}

bool budget_sort(struct budget *b, void *array, size_t n, size_t size, int (*compare)(const void *a, const void *b),
                 struct error *err) {
  return budget_sort_by(b, array, n, size, compare_plain, &(struct plain){compare}, err);
}
