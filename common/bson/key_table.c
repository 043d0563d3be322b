// See key_table.h.
#include "common/bson/key_table.h"

#include <string.h>

#include "common/base/seeded_hash.h"

enum { FIRST_CAPACITY = 16 };

// It is packed because a table can have millions of slots.
struct __attribute__((packed, aligned(4))) key_slot {
  struct key *entry; // NULL if the slot is free
  uint32_t hash;
};

void *key_table_get(const struct key_table *t, struct key key) {
  if (!t->n) return NULL;
  uint32_t hash = seeded_hash(key.data, key.len);
  for (size_t at = hash;; at++) {
    struct key_slot slot = t->slots[at & (t->capacity - 1)];
    if (!slot.entry) return NULL;
    if (slot.hash == hash && slot.entry->len == key.len && (!key.len || !memcmp(slot.entry->data, key.data, key.len)))
      return slot.entry;
  }
}

static void place(struct key_table *t, struct key_slot slot) {
  size_t at = slot.hash & (t->capacity - 1);
  while (t->slots[at].entry) at = (at + 1) & (t->capacity - 1);
  t->slots[at] = slot;
}

// Returns the capacity that one further entry needs.
static size_t next_capacity(const struct key_table *t) {
  if (!t->capacity) return FIRST_CAPACITY;
  return t->n < t->capacity / 4 * 3 ? t->capacity : 2 * t->capacity;
}

size_t key_table_growth(const struct key_table *t) {
  size_t capacity = next_capacity(t);
  return capacity > t->capacity ? capacity * sizeof *t->slots : 0;
}

void key_table_add(struct key_table *t, struct arena *a, void *entry) {
  size_t capacity = next_capacity(t);
  if (capacity > t->capacity) {
    struct key_table old = *t;
    t->slots = arena_zalloc(a, capacity * sizeof *t->slots);
    t->capacity = capacity;
    for (size_t i = 0; i < old.capacity; i++) {
      if (old.slots[i].entry) place(t, old.slots[i]);
    }
  }
  struct key *key = entry;
  place(t, (struct key_slot){key, seeded_hash(key->data, key->len)});
  t->n++;
}
