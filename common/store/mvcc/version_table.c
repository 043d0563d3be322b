// The hash table that finds the newest version of a document in a part.
#include "common/base/fast_hash.h"
#include "common/store/mvcc/view_internal.h"

// Returns the slot that has the document's newest version, or the free slot where it belongs. Consecutive record ids get
// consecutive slots, because a scan would otherwise miss the processor's cache for each document.
static struct version **slot_of(const struct view_collection *p, int64_t rid) {
  enum { RUN = 256, STRIDE = RUN + 1 }; // an odd stride reaches every slot
  uint64_t run = (uint64_t)rid / RUN;
  size_t mask = p->n_slots - 1, at = (splitmix64(&run) + (uint64_t)rid % RUN) & mask;
  while (p->newest[at] && p->newest[at]->rid != rid) at = (at + STRIDE) & mask;
  return &p->newest[at];
}

static void grow_slots(struct view_collection *p) {
  struct version **old = p->newest;
  size_t n = p->n_slots;
  p->n_slots = n ? 2 * n : 8;
  p->newest = arena_zalloc(p->arena, p->n_slots * sizeof(struct version *));
  for (size_t i = 0; i < n; i++)
    if (old[i]) *slot_of(p, old[i]->rid) = old[i];
}

void part_link(struct view_collection *p, struct version *x) {
  if (2 * p->n_documents >= p->n_slots) grow_slots(p);
  struct version **slot = slot_of(p, x->rid);
  p->n_documents += !*slot;
  x->replaced = *slot;
  *slot = x;
}

void part_admit(struct store *s, struct view_collection *p, const struct version *x) {
  ARENA_PUSH(p->arena, p->versions, p->n, p->cap, x);
  p->stamp = ++s->view_stamp;
}

struct version *part_newest(const struct view_collection *p, int64_t rid) {
  return p && p->n_documents ? *slot_of(p, rid) : NULL;
}
