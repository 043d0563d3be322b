#include "common/store/mvcc/ordered.h"

#include "common/base/fast_hash.h"

enum { LEVELS = 16 };

struct node {
  struct ordered_row row;
  struct node *next[]; // as many as its height
};

struct ordered {
  struct arena *arena;
  uint64_t random;
  // The result of the last forward search, or NULL; a scan usually asks for its successor next.
  const struct node *found;
  struct node *first[LEVELS];
};

struct ordered *ordered_new(struct arena *a) {
  struct ordered *o = arena_zalloc(a, sizeof *o);
  o->arena = a;
  return o;
}

static int height_of_next(struct ordered *o) { // Each further level has a probability of one in four.
  int height = 1;
  for (uint64_t bits = splitmix64(&o->random); height < LEVELS && !(bits & 3); bits >>= 2) height++;
  return height;
}

int ordered_compare(const struct ordered_row *row, struct key key, int64_t rid) {
  int order = key_compare(row->key, key);
  return order ? order : (row->rid > rid) - (row->rid < rid);
}

// Returns the last node before (key, rid), or NULL. Sets links[i] to the link of level i that leads past that position.
static const struct node *descend(const struct ordered *o, struct key key, int64_t rid, struct node *const **links) {
  const struct node *before = NULL;
  for (int level = LEVELS - 1; level >= 0; level--) {
    struct node *const *link = before ? &before->next[level] : &o->first[level];
    while (*link && ordered_compare(&(*link)->row, key, rid) < 0) {
      before = *link;
      link = &before->next[level];
    }
    links[level] = link;
  }
  return before;
}

void ordered_put(struct ordered *o, struct key key, int64_t rid, const void *value) {
  struct node *const *links[LEVELS];
  (void)descend(o, key, rid, links);
  struct node *there = *links[0];
  if (there && ordered_compare(&there->row, key, rid) == 0) {
    there->row.older = arena_memdup(o->arena, &there->row, sizeof there->row);
    there->row.value = value;
    return;
  }
  int height = height_of_next(o);
  struct node *n = arena_alloc(o->arena, sizeof *n + (size_t)height * sizeof(struct node *));
  n->row = (struct ordered_row){.key = key, .rid = rid, .value = value};
  for (int level = 0; level < height; level++) {
    n->next[level] = *links[level];
    *(struct node **)links[level] = n;
  }
}

void ordered_remove(struct ordered *o, struct key key, int64_t rid) {
  struct node *const *links[LEVELS];
  (void)descend(o, key, rid, links);
  const struct node *n = *links[0];
  if (!n || ordered_compare(&n->row, key, rid) != 0) return;
  o->found = NULL;
  for (int level = 0; level < LEVELS && *links[level] == n; level++) *(struct node **)links[level] = n->next[level];
}

const struct ordered_row *ordered_find(struct ordered *o, struct key key, int64_t rid, bool backward) {
  const struct node *before = o->found, *at = before ? before->next[0] : NULL;
  if (!at || ordered_compare(&before->row, key, rid) >= 0 || ordered_compare(&at->row, key, rid) < 0) {
    struct node *const *links[LEVELS];
    before = descend(o, key, rid, links);
    at = *links[0];
  }
  if (!backward) o->found = at;
  if (!backward || (at && ordered_compare(&at->row, key, rid) == 0)) return at ? &at->row : NULL;
  return before ? &before->row : NULL;
}
