// See redirects.h.
#include "common/repl/writes/redirects.h"

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/repl/writes/write_internal.h"

struct redirect {
  uint64_t index; // of the merge's entry
  uint32_t from, to;
};

// Overwrites the file ids in an array of changes. The redirects are in log order, so a change follows repeated merges.
static void redirect_changes(const bson_t *changes, const struct redirect *list, size_t n) {
  bson_iter_t file;
  for (bson_iter_t change = doc_iter(changes); bson_iter_next(&change);) {
    if (!bson_iter_recurse(&change, &file) || !bson_iter_find(&file, "f")) continue;
    for (const struct redirect *x = list; x < list + n; x++) {
      if (iter_i64(&file) != x->from) continue;
      INVARIANT(BSON_ITER_HOLDS_INT32(&file) && x->to <= INT32_MAX);
      bson_iter_overwrite_int32(&file, (int32_t)x->to);
    }
  }
}

void write_seal(struct write *w) {
  if (!w->open || w->open->owner.sealed) return;
  lock_seal(&w->open->owner);
  const struct redirects *all = &w->ps->redirects;
  size_t n = 0;
  while (all->term == w->term && n < all->n && all->list[all->n - n - 1].index >= w->begun_at) n++;
  if (!n) return;
  const struct redirect *newer = all->list + all->n - n;
  bson_t entry, changes;
  for (size_t i = 0; i < w->parts.n; i++) {
    entry_doc(w->parts.list[i].entry, &entry);
    if (doc_doc(&entry, "c", &changes)) redirect_changes(&changes, newer, n);
  }
  if (!w->list.n) return;
  changes_so_far(&w->list, &changes);
  redirect_changes(&changes, newer, n);
}

bool write_await_sealed(struct operation *op, struct write *w, int64_t limit_ms, bool *none_left, struct error *err) {
  return lock_await_sealed(op, &w->open->owner, limit_ms, none_left, err);
}

void write_note_merge(struct write *w, const uint32_t *from, size_t n, uint32_t to) {
  struct redirects *all = &w->ps->redirects;
  if (all->term != w->term) all->n = 0; // The merges of an earlier term may have been lost.
  all->term = w->term;
  all->list = array_grow(all->list, &all->cap, all->n + n, sizeof *all->list);
  for (size_t i = 0; i < n; i++) all->list[all->n++] = (struct redirect){w->last_index, from[i], to};
}
