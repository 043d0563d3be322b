// Decides which new rows wait, and writes them in sweeps. See pending_rows.h.
#include "common/base/breath.h"
#include "common/base/invariant.h"
#include "common/base/tunables.h"
#include "common/store/tables/table.h"

enum {
  SWEEP_CAPACITY = 20 * INDEX_ROWS, // the maximum of tunables.sweep_rows
  SWEEP_SPEED = 8,                  // the rows that a sweep writes for each new row
};

// --- new documents ---

static bool keys_fit(const struct index_keys *keys) {
  for (size_t n = 0; n < keys->n; n++) {
    if (keys->keys[n].len > ROW_SET_KEY_BYTES) return false;
  }
  return true;
}

// A key above all others goes to the last page of the index, which is cheap.
static bool is_scattered(const struct table_index *i, const struct index_keys *keys) {
  return keys->n && i->highest.len && key_compare(keys->keys[0], (struct key){i->highest.data, i->highest.len}) <= 0;
}

// A restart would have to repeat the searches of a regular expression in a partial filter, so such an index is exempt.
static bool may_postpone(const struct table *t, const struct table_index *i, const struct index_keys *keys) {
  const struct db_limits *limits = t->db->limits;
  return t->bulk && !i->unique && i->id != 0 && i->ready && !i->form.regex_filter &&
         index_rows_bytes(i) >= limits->pending_from &&
         pending_rows_cost() < limits->pending_cost + limits->pending_cost / 4 && is_scattered(i, keys) &&
         keys_fit(keys);
}

bool pending_rows_add(struct table *t, struct table_index *i, const struct index_keys *keys, int64_t rid,
                      size_t doc_bytes) {
  struct pending_rows *p = &i->pending;
  if (!p->set) {
    if (rid < t->next_rid || !may_postpone(t, i, keys)) return false;
    pending_rows_open(p);
    p->first_rid = t->next_rid;
  }
  if (rid < p->first_rid) return false;
  pending_rows_charge(p, keys, doc_bytes);
  if (p->sweep.end_rid) p->sweep.owed_rows += SWEEP_SPEED * (keys->n + 1);
  // The sweep may have passed the keys of a document that arrives out of order.
  if (rid < p->sweep.end_rid || !may_postpone(t, i, keys)) return false;
  table_note_traits(i, keys);
  for (size_t n = 0; n < keys->n; n++) {
    breath_tick();
    if (!row_set_add(p->set, (struct index_row){keys->keys[n], rid})) continue;
    i->entries++;
    i->key_bytes += (int64_t)keys->keys[n].len;
  }
  return true;
}

// --- sweeps ---

static void begin_sweep(const struct table *t, struct table_index *i) {
  struct pending_rows *p = &i->pending;
  size_t share = index_rows_bytes(i) * 3 / 2 / (row_set_count(p->set) + 1);
  p->sweep = (struct sweep){.end_rid = t->next_rid, .cost = p->cost, .page_share = share < DB_PAGE ? share : DB_PAGE};
}

static bool has_row_below(const struct row_set *set, int64_t rid) {
  struct index_row row = {0};
  for (struct row_cursor c = row_set_seek(set, row, false); row_cursor_next(&c, &row);) {
    if (row.rid < rid) return true;
  }
  return false;
}

static void complete_sweep(struct table *t, struct pending_rows *p) {
  INVARIANT_SLOW(!has_row_below(p->set, p->sweep.end_rid));
  t->changed = true;
  if (row_set_count(p->set))
    pending_rows_end_sweep(p);
  else
    pending_rows_free(p);
}

static void advance_sweep(struct table *t, struct table_index *i) {
  struct pending_rows *p = &i->pending;
  struct sweep *w = &p->sweep;
  struct index_row rows[SWEEP_CAPACITY];
  struct row_cursor c = row_set_seek(p->set, (struct index_row){{w->key.data, w->key.len}, w->rid}, false);
  size_t n = 0;
  while (n < (size_t)tunables.sweep_rows && row_cursor_next(&c, &rows[n])) n++;
  table_write_sorted(t, i, rows, n);
  // A later commit would write these pages no less often, so they must not make the transaction look amplified.
  t->db->dirty_bytes += n * w->page_share;
  t->db->entry_bytes += n * w->page_share;
  if (n) {
    buf_set(&w->key, rows[n - 1].key.data, rows[n - 1].key.len);
    w->rid = rows[n - 1].rid;
  }
  for (size_t k = 0; k < n; k++) (void)row_set_remove(p->set, rows[k]);
  w->owed_rows -= w->owed_rows < n ? w->owed_rows : n;
  if (n < (size_t)tunables.sweep_rows) complete_sweep(t, p);
}

// Returns true if the sets have reached their limit, and this one is no smaller than their average.
static bool must_shrink(const struct table *t, const struct pending_rows *p) {
  return pending_rows_cost() >= t->db->limits->pending_cost && pending_rows_above_average(p);
}

void pending_rows_pace(struct table *t) {
  struct table_index *largest = NULL;
  bool sweeping = false;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    struct pending_rows *p = &i->pending;
    while (p->sweep.owed_rows >= (size_t)tunables.sweep_rows) advance_sweep(t, i);
    if (!p->set) continue;
    sweeping |= p->sweep.end_rid != 0;
    if (!largest || p->cost > largest->pending.cost) largest = i;
  }
  if (largest && !sweeping && must_shrink(t, &largest->pending)) begin_sweep(t, largest);
}

bool pending_rows_write_some(struct table *t) {
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    if (!i->pending.set) continue;
    if (!i->pending.sweep.end_rid) begin_sweep(t, i);
    advance_sweep(t, i);
    return true;
  }
  return false;
}
