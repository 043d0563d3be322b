// See row_set.h. The set is a sorted array of leaves. No leaf is empty.
#include "common/store/tables/row_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/key_order.h"
#include "common/store/files/slab.h"

enum {
  CACHE_LINE = 64,
  LEAF_BYTES = 95 * CACHE_LINE, // an odd number of cache lines spreads the leaves over the processor's cache
  LEAF_HEADER = 8,
  ROOM = LEAF_BYTES - LEAF_HEADER,
  SLAB_LEAVES = SLAB_BYTES / LEAF_BYTES,
  PREFETCH_BYTES = 16 * CACHE_LINE,
};

// A slot has the first six bytes of its key, which decide most comparisons, and the offset of its cell below them.
typedef uint64_t slot;
enum { OFFSET_MASK = 0xffff };

// The key follows this header.
struct cell {
  int64_t rid;
  uint16_t len;
} __attribute__((packed));

// The sorted slots grow from the start of the room, and the cells from its end. Removing a row leaves its cell in place.
struct leaf {
  uint32_t n, lowest_cell;
  union {
    slot slots[ROOM / sizeof(slot)];
    uint8_t bytes[ROOM];
    struct leaf *next_free;
  };
};

struct branch {
  slot first; // of the leaf
  struct leaf *leaf;
};

struct row_set {
  struct branch *branches;
  size_t n, cap, rows;
};

struct probe {
  uint64_t prefix;
  struct index_row row;
};

int index_row_compare(struct index_row a, struct index_row b) {
  int order = key_compare(a.key, b.key);
  return order ? order : (a.rid > b.rid) - (a.rid < b.rid);
}

// --- the memory of all sets ---

static struct {
  struct leaf **slabs;
  size_t n_slabs, cap;
  size_t touched, used; // numbers of leaves
  struct leaf *free;
} pool;

static struct leaf *leaf_new(void) {
  struct leaf *leaf = pool.free;
  if (leaf) {
    pool.free = leaf->next_free;
  } else {
    if (pool.touched == pool.n_slabs * SLAB_LEAVES) {
      pool.slabs = array_grow(pool.slabs, &pool.cap, pool.n_slabs + 1, sizeof(struct leaf *));
      pool.slabs[pool.n_slabs] = slab_map(pool.n_slabs);
      pool.n_slabs++;
    }
    leaf = pool.slabs[pool.n_slabs - 1] + pool.touched++ % SLAB_LEAVES;
  }
  pool.used++;
  leaf->n = 0;
  leaf->lowest_cell = ROOM;
  return leaf;
}

static void leaf_free(struct leaf *leaf) {
  leaf->next_free = pool.free;
  pool.free = leaf;
  if (--pool.used) return;
  for (size_t i = 0; i < pool.n_slabs; i++) slab_unmap(pool.slabs[i]);
  free(pool.slabs);
  memset(&pool, 0, sizeof pool);
}

// --- leaves ---

static struct probe probe_of(struct index_row row) {
  return (struct probe){key_prefix(row.key) & ~(uint64_t)OFFSET_MASK, row};
}

static struct index_row row_of(const struct leaf *leaf, slot s) {
  struct cell cell;
  const uint8_t *at = leaf->bytes + (s & OFFSET_MASK);
  memcpy(&cell, at, sizeof cell);
  return (struct index_row){{at + sizeof cell, cell.len}, cell.rid};
}

static inline int compare(const struct leaf *leaf, slot s, const struct probe *p) {
  uint64_t prefix = s & ~(uint64_t)OFFSET_MASK;
  if (prefix != p->prefix) return prefix < p->prefix ? -1 : 1;
  return index_row_compare(row_of(leaf, s), p->row);
}

static size_t room_for(struct key key) {
  return sizeof(slot) + sizeof(struct cell) + key.len;
}

static bool has_room(const struct leaf *leaf, struct key key) {
  return leaf->n * sizeof(slot) + room_for(key) <= leaf->lowest_cell;
}

static void leaf_insert(struct leaf *leaf, size_t at, const struct probe *p) {
  struct cell cell = {p->row.rid, (uint16_t)p->row.key.len};
  INVARIANT(has_room(leaf, p->row.key));
  leaf->lowest_cell -= (uint32_t)(sizeof cell + cell.len);
  memcpy(leaf->bytes + leaf->lowest_cell, &cell, sizeof cell);
  if (cell.len) memcpy(leaf->bytes + leaf->lowest_cell + sizeof cell, p->row.key.data, cell.len);
  memmove(leaf->slots + at + 1, leaf->slots + at, (leaf->n++ - at) * sizeof(slot));
  leaf->slots[at] = p->prefix | leaf->lowest_cell;
}

// --- the array of leaves ---

static void insert_branch(struct row_set *set, size_t at, struct leaf *leaf) {
  set->branches = array_grow(set->branches, &set->cap, set->n + 1, sizeof *set->branches);
  memmove(set->branches + at + 1, set->branches + at, (set->n++ - at) * sizeof *set->branches);
  set->branches[at] = (struct branch){leaf->slots[0], leaf};
}

// Rewrites a leaf without its unused cells. The rows beyond half of its room move to a new leaf.
static void make_room(struct row_set *set, size_t at) {
  struct leaf *old = set->branches[at].leaf, *low = leaf_new(), *to = low;
  size_t used = 0;
  for (size_t i = 0; i < old->n; i++) {
    struct probe p = {old->slots[i] & ~(uint64_t)OFFSET_MASK, row_of(old, old->slots[i])};
    if (to == low && used >= ROOM / 2) to = leaf_new();
    leaf_insert(to, to->n, &p);
    used += room_for(p.row.key);
  }
  leaf_free(old);
  set->branches[at] = (struct branch){low->slots[0], low};
  if (to != low) insert_branch(set, at + 1, to);
}

// Places the cursor before the first row that is not below the probe, in the leaf to which the probe belongs. Returns
// true if that row equals the probe.
static bool find(const struct row_set *set, const struct probe *p, struct row_cursor *c) {
  *c = (struct row_cursor){.set = set};
  if (!set->n) return false;
  for (size_t n = set->n; n > 1; n -= n / 2) {
    const struct branch *middle = &set->branches[c->leaf + n / 2];
    if (compare(middle->leaf, middle->first, p) <= 0) c->leaf += n / 2;
  }
  const struct leaf *leaf = set->branches[c->leaf].leaf;
  // The leaf is rarely in the processor's cache, and prefetching overlaps the misses of the search.
  for (size_t at = 0; at < PREFETCH_BYTES; at += CACHE_LINE) __builtin_prefetch((const uint8_t *)leaf + at);
  for (size_t end = leaf->n; c->slot < end;) {
    size_t middle = c->slot + (end - c->slot) / 2;
    if (compare(leaf, leaf->slots[middle], p) < 0)
      c->slot = middle + 1;
    else
      end = middle;
  }
  return c->slot < leaf->n && compare(leaf, leaf->slots[c->slot], p) == 0;
}

// --- the set ---

struct row_set *row_set_new(void) {
  return object_new(sizeof(struct row_set));
}

void row_set_free(struct row_set *set) {
  if (!set) return;
  for (size_t i = 0; i < set->n; i++) leaf_free(set->branches[i].leaf);
  free(set->branches);
  free(set);
}

size_t row_set_count(const struct row_set *set) {
  return set->rows;
}

bool row_set_has(const struct row_set *set, struct index_row row) {
  struct probe p = probe_of(row);
  struct row_cursor c;
  return find(set, &p, &c);
}

bool row_set_add(struct row_set *set, struct index_row row) {
  INVARIANT(row.key.len <= ROW_SET_KEY_BYTES);
  struct probe p = probe_of(row);
  struct row_cursor c;
  if (find(set, &p, &c)) return false;
  set->rows++;
  if (!set->n) {
    struct leaf *first = leaf_new();
    leaf_insert(first, 0, &p);
    insert_branch(set, 0, first);
    return true;
  }
  if (!has_room(set->branches[c.leaf].leaf, row.key)) {
    make_room(set, c.leaf);
    (void)find(set, &p, &c);
  }
  struct branch *b = &set->branches[c.leaf];
  leaf_insert(b->leaf, c.slot, &p);
  b->first = b->leaf->slots[0];
  return true;
}

bool row_set_remove(struct row_set *set, struct index_row row) {
  struct probe p = probe_of(row);
  struct row_cursor c;
  if (!find(set, &p, &c)) return false;
  struct branch *b = &set->branches[c.leaf];
  struct leaf *leaf = b->leaf;
  set->rows--;
  memmove(leaf->slots + c.slot, leaf->slots + c.slot + 1, (--leaf->n - c.slot) * sizeof(slot));
  if (leaf->n) {
    b->first = leaf->slots[0];
  } else {
    leaf_free(leaf);
    memmove(b, b + 1, (--set->n - c.leaf) * sizeof *b);
  }
  return true;
}

// --- cursors ---

struct row_cursor row_set_seek(const struct row_set *set, struct index_row start, bool backward) {
  struct probe p = probe_of(start);
  struct row_cursor c;
  if (find(set, &p, &c) && !backward) c.slot++;
  c.backward = backward;
  return c;
}

bool row_cursor_next(struct row_cursor *c, struct index_row *row) {
  const struct branch *branches = c->set->branches;
  if (!c->set->n) return false;
  if (c->backward && !c->slot) {
    if (!c->leaf) return false;
    c->slot = branches[--c->leaf].leaf->n;
  } else if (!c->backward && c->slot == branches[c->leaf].leaf->n) {
    if (c->leaf + 1 == c->set->n) return false;
    c->leaf++;
    c->slot = 0;
  }
  const struct leaf *leaf = branches[c->leaf].leaf;
  *row = row_of(leaf, leaf->slots[c->backward ? --c->slot : c->slot++]);
  return true;
}
