// A merge sort that compares prefixes, so that it seldom has to read the keys themselves.
#include "common/bson/key_order.h"

#include "common/base/breath.h"
#include "common/base/memory.h"

enum { PAUSE_FROM = 4096 }; // a list with fewer keys is sorted without a pause

static inline bool is_before(const struct key *keys, struct ordered_key x, struct ordered_key y) {
  if (__builtin_expect(x.prefix == y.prefix, 0)) return key_compare(keys[x.position], keys[y.position]) < 0;
  return x.prefix < y.prefix;
}

// `spare` has room for n / 2 elements.
static void merge_sort(const struct key *keys, struct ordered_key *list, size_t n, struct ordered_key *spare) {
  size_t half = n / 2;
  if (!half) return;
  merge_sort(keys, list, half, spare);
  merge_sort(keys, list + half, n - half, spare);
  if (n >= PAUSE_FROM) breath_pause_if_due();
  if (!is_before(keys, list[half], list[half - 1])) return;
  memcpy(spare, list, half * sizeof *list);
  const struct ordered_key *left = spare, *right = list + half;
  struct ordered_key *to = list;
  while (left < spare + half && right < list + n) {
    bool from_right = is_before(keys, *right, *left);
    *to++ = *(from_right ? right : left);
    right += from_right;
    left += !from_right;
  }
  while (left < spare + half) *to++ = *left++;
}

struct ordered_key *keys_order(const struct key *keys, size_t n) {
  struct ordered_key *list = memory_resize(NULL, (n + n / 2 + 1) * sizeof *list);
  for (size_t i = 0; i < n; i++) list[i] = (struct ordered_key){key_prefix(keys[i]), i};
  merge_sort(keys, list, n, list + n);
  return list;
}
