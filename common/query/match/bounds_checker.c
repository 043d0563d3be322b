#include "common/query/match/bounds_checker.h"

#include "common/bson/key_fields.h"

struct sieve {
  size_t n;
  struct sieve_field {
    struct key_range *ranges; // the ranges of this field's encoded values, in ascending order
    size_t n;
    bool descending;
  } fields[];
};

const struct sieve *sieve_new(struct arena *a, const struct index_bounds *b) {
  struct sieve *s = arena_alloc(a, sizeof *s + b->n_fields * sizeof *s->fields);
  s->n = b->n_fields;
  for (size_t i = 0; i < s->n; i++) {
    struct index_bounds alone = {.fields = &b->fields[i], .n_fields = 1};
    s->fields[i].n = bounds_ranges(a, &alone, NULL, SIZE_MAX, &s->fields[i].ranges);
    s->fields[i].descending = b->fields[i].direction < 0;
  }
  return s;
}

// Returns the index of the first range that ends after the value.
static size_t range_for(const struct sieve_field *f, struct key value) {
  size_t low = 0, high = f->n;
  while (low < high) {
    size_t mid = (low + high) / 2;
    if (key_compare(f->ranges[mid].high, value) <= 0)
      low = mid + 1;
    else
      high = mid;
  }
  return low;
}

bool sieve_passes(const struct sieve *s, struct key key, bool backward, struct buf *next) {
  for (size_t i = 0, at = 0; i < s->n; i++) {
    const struct sieve_field *f = &s->fields[i];
    struct key value = {key.data + at, key.len - at};
    value.len = key_field_length(value, f->descending);
    size_t r = range_for(f, value);
    if (r < f->n && key_compare(f->ranges[r].low, value) <= 0) {
      at += value.len;
      continue;
    }
    buf_set(next, key.data, at);
    if (backward && r) buf_add(next, f->ranges[r - 1].high.data, f->ranges[r - 1].high.len);
    if (!backward && r < f->n) buf_add(next, f->ranges[r].low.data, f->ranges[r].low.len);
    // No encoded value begins with 0xFF, so this skips all keys with the same prefix.
    if (!backward && r == f->n) buf_add_byte(next, 0xFF);
    return false;
  }
  return true;
}
