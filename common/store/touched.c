// What the entry that is being applied has touched, and what becomes of that at its end.
#include "common/base/invariant.h"
#include "common/store/internal.h"

enum { MAX_NAMES = 10000 };

bool store_touch(struct store *s, struct db *d) {
  if (d->entry == s->entry) return true;
  if (s->entry <= d->applied) return false;
  INVARIANT(d->sql && !d->entry);
  if (d->txn != DB_WRITE) policy_transaction_begins(s, d);
  db_write(d);
  d->entry = s->entry;
  if (s->in_group) d->awaits_pool = true;
  s->touched = array_grow(s->touched, &s->touched_cap, s->n_touched + 1, sizeof(*s->touched));
  s->touched[s->n_touched++] = d;
  return true;
}

static void complete(struct store *s, struct db *d) {
  if (!d->entry) return;
  INVARIANT(d->entry > d->applied && d->txn == DB_WRITE);
  d->applied = d->entry;
  d->entry = 0;
  policy_entry_applied(s, d);
}

void store_end_file(struct store *s, struct db *d) {
  if (!s->last_change || d == &s->internal) return;
  complete(s, d);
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
