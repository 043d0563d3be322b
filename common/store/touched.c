// Tracks the databases that the current entry has written, and completes them at the end of the entry.
//
// An entry can write to more files than the process may have open. A file is then committed and closed between two
// changes. It stores how many changes of the entry it has, so that a replay skips exactly those.
#include "common/base/invariant.h"
#include "common/store/internal.h"

enum { MAX_NAMES = 10000 };

bool store_has_change(const struct store *s, const struct db *d) {
  if (d->entry == s->entry) return false;
  return s->entry <= d->applied || s->entry < d->partial.entry ||
         (s->entry == d->partial.entry && s->change <= d->partial.changes);
}

bool store_touch(struct store *s, struct db *d) {
  if (store_has_change(s, d)) return false;
  d->change = s->change;
  if (d->entry == s->entry) return true;
  INVARIANT(d->sql && !d->entry);
  if (d->txn != DB_WRITE) policy_transaction_begins(s, d);
  db_write(d);
  d->entry = s->entry;
  if (s->in_group) d->awaits_pool = true;
  s->touched = array_grow(s->touched, &s->touched_cap, s->n_touched + 1, sizeof(*s->touched));
  s->touched[s->n_touched++] = d;
  return true;
}

void store_suspend_file(struct db *d) {
  d->partial = (struct entry_prefix){d->entry, d->change};
  d->entry = 0;
}

static void complete(struct store *s, struct db *d) {
  // No later change has named a file that is still suspended, so the prefix that it stores stands for the whole entry.
  if (!d->entry && d->partial.entry == s->entry) d->applied = s->entry;
  if (!d->entry) return;
  db_check_state(d);
  d->applied = d->entry;
  d->entry = 0;
  policy_entry_applied(s, d);
}

void store_end_file(struct store *s, struct db *d) {
  if (d == &s->internal) return;
  if (s->last_change)
    complete(s, d);
  else if (s->n_open >= s->most_open)
    store_suspend_file(d);
  store_trim_open(s);
}

void store_name_changed(struct store *s, const char *ns) {
  if (!s->history.on) return;
  if (map_count(s->names) >= MAX_NAMES) {
    map_free(s->names, NULL);
    s->names = map_new();
    history_begin(&s->history, s->last_ts);
  }
  (void)map_puts(s->names, ns, (void *)(uintptr_t)s->last_ts); // NOLINT(performance-no-int-to-ptr)
}

void core_mark_stale(struct collection_core *c) {
  if (c->stale) return;
  c->stale = true;
  c->next_stale = c->store->stale;
  c->store->stale = c;
}

void store_end_entry(struct store *s) {
  for (size_t i = 0; i < s->n_touched; i++) complete(s, s->touched[i]);
  if (s->n_touched) s->last_change_index = s->entry;
  s->n_touched = 0;
  while (s->stale) {
    struct collection_core *c = s->stale;
    s->stale = c->next_stale;
    c->stale = false;
    core_show(c);
  }
  s->applied = s->entry;
  s->entry = 0;
  if (s->n_open > s->max_open) store_trim_open(s);
}
