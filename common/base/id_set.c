#include "common/base/id_set.h"

#include <stdlib.h>

#include "common/base/fast_hash.h"
#include "common/base/memory.h"

static size_t slot_of(const struct id_set *set, int64_t id) {
  size_t at = (size_t)((uint64_t)id * GOLDEN_RATIO_64 >> 20) & (set->cap - 1);
  while (set->slots[at] && set->slots[at] != id) at = (at + 1) & (set->cap - 1);
  return at;
}

static void grow(struct id_set *set) {
  struct id_set bigger = {.cap = set->cap ? set->cap * 2 : 64};
  bigger.slots = calloc(bigger.cap, sizeof *bigger.slots);
  if (!bigger.slots) memory_exhausted(0);
  for (size_t i = 0; i < set->cap; i++) {
    if (set->slots[i]) bigger.slots[slot_of(&bigger, set->slots[i])] = set->slots[i];
  }
  bigger.n = set->n;
  free(set->slots);
  *set = bigger;
}

bool id_set_add(struct id_set *set, int64_t id) {
  if (set->n * 2 >= set->cap) grow(set);
  size_t at = slot_of(set, id);
  if (set->slots[at]) return false;
  set->slots[at] = id;
  set->n++;
  return true;
}

bool id_set_has(const struct id_set *set, int64_t id) {
  return set->cap && set->slots[slot_of(set, id)];
}

void id_set_remove(struct id_set *set, int64_t id) {
  // Freeing the slot would break the probe sequences of other ids, so it gets the tombstone -1.
  if (!set->cap) return;
  size_t at = slot_of(set, id);
  if (set->slots[at] == id) set->slots[at] = -1;
}

void id_set_free(struct id_set *set) {
  free(set->slots);
  *set = (struct id_set){0};
}
