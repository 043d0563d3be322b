// Writes and deletes the rows of an index.
//
// The primary checks unique keys before it proposes a document. If a unique key exists nevertheless, the existing row
// stays, and the index is marked as having a conflict.
#include "common/store/tables/index_write.h"

#include "common/base/breath.h"
#include "common/base/invariant.h"

size_t index_rows_bytes(const struct table_index *i) {
  return (size_t)(i->key_bytes + i->entries * ROW_OVERHEAD);
}

size_t dirty_estimate(double *dirty_pages, int64_t bytes) {
  double pages = (double)bytes * 1.5 / DB_PAGE + 1; // B-tree pages are about two thirds full
  double clean = 1 - *dirty_pages / pages;
  if (clean <= 0) return 0;
  *dirty_pages += clean;
  return (size_t)(clean * DB_PAGE);
}

void table_keys(const struct table_index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                int32_t *failed) {
  *failed = 0;
  struct error err;
  err.code = 0; // Only the code is cleared, because clearing the kilobyte of text for each document would be slow.
  if ((i->ready ? index_form_stored_keys : index_form_keys)(a, &i->form, doc, out, &err)) return;
  *failed = err.code;
  *out = (struct index_keys){0};
}

static size_t note_key(struct table_index *i, struct key k) {
  breath_tick();
  bool append = i->highest.len && key_compare(k, (struct key){i->highest.data, i->highest.len}) > 0;
  if (append || !i->highest.len) {
    buf_set(&i->highest, k.data, k.len);
  }
  return k.len + ROW_OVERHEAD + (append ? 0 : dirty_estimate(&i->dirty_pages, (int64_t)index_rows_bytes(i)));
}

// Returns false if the SQL table already has the row's primary key.
static bool insert_row(struct table *t, struct table_index *i, struct key k, int64_t rid) {
  if (!i->insert) {
    i->insert = t->prefixed ? db_preparef(t->db, "INSERT INTO index_%u_%u VALUES (?, ?)", t->file, i->id)
                            : db_preparef(t->db, "INSERT INTO index_%u VALUES (?, ?)", i->id);
  }
  bind_key(i->insert, 1, k);
  sqlite3_bind_int64(i->insert, 2, rid);
  return db_run_unique(t->db, i->insert);
}

// Returns false if the index is unique and another document has the key.
static bool insert_key(struct table *t, struct table_index *i, struct key k, int64_t rid) {
  if (i->pending.set && row_set_has(i->pending.set, (struct index_row){k, rid})) return true;
  int64_t owner;
  // The SQL table of such an index accepts duplicates (rebuild.c).
  if (i->checked_distinct && index_get(t, i, k, &owner)) i->checked_distinct = false;
  t->db->dirty_bytes += note_key(i, k);
  if (!insert_row(t, i, k, rid)) {
    // If the index is not unique, this exact row already exists, because a slice of the build has added it.
    return !i->unique || (index_get(t, i, k, &owner) && owner == rid);
  }
  i->entries++;
  i->key_bytes += (int64_t)k.len;
  return true;
}

void index_erase_key(struct table *t, struct table_index *i, struct key k, int64_t rid) {
  breath_tick();
  if (!i->erase) {
    i->erase = t->prefixed ? db_preparef(t->db, "DELETE FROM index_%u_%u WHERE key = ? AND rid = ?", t->file, i->id)
                           : db_preparef(t->db, "DELETE FROM index_%u WHERE key = ? AND rid = ?", i->id);
  }
  bind_key(i->erase, 1, k);
  sqlite3_bind_int64(i->erase, 2, rid);
  db_run(t->db, i->erase);
  bool stored = sqlite3_changes(t->db->sql) != 0;
  bool pending = i->pending.set && row_set_remove(i->pending.set, (struct index_row){k, rid});
  if (!stored && !pending) return;
  if (stored) t->db->dirty_bytes += ROW_OVERHEAD + dirty_estimate(&i->dirty_pages, (int64_t)index_rows_bytes(i));
  i->entries--;
  i->key_bytes -= (int64_t)k.len;
  INVARIANT(i->entries >= 0);
}

void table_note_traits(struct table_index *i, const struct index_keys *keys) {
  if (keys->multikey) i->multikey = true;
  key_traits_add(&i->traits, &keys->traits);
}

// Returns the statement that inserts INDEX_ROWS rows. With OR FAIL, it stops at an existing row and keeps the rows
// before it.
static sqlite3_stmt *inserting_rows(struct table *t, struct table_index *i) {
  static const char one[] = ",(?,?)";
  if (i->insert_rows) return i->insert_rows;
  char rows[INDEX_ROWS * sizeof one];
  for (size_t n = 0; n < INDEX_ROWS; n++) memcpy(rows + n * (sizeof one - 1), one, sizeof one);
  i->insert_rows = t->prefixed
                       ? db_preparef(t->db, "INSERT OR FAIL INTO index_%u_%u VALUES %s", t->file, i->id, rows + 1)
                       : db_preparef(t->db, "INSERT OR FAIL INTO index_%u VALUES %s", i->id, rows + 1);
  return i->insert_rows;
}

// Inserts a full batch with one statement, and returns the number of rows that were inserted before the first existing
// one.
static size_t insert_rows(struct table *t, const struct index_rows *r) {
  struct table_index *i = r->index;
  sqlite3_stmt *s = inserting_rows(t, i);
  for (int n = 0; n < INDEX_ROWS; n++) {
    bind_key(s, 2 * n + 1, r->keys[n]);
    sqlite3_bind_int64(s, 2 * n + 2, r->rids[n]);
  }
  size_t added = db_run_unique(t->db, s) ? INDEX_ROWS : (size_t)sqlite3_changes(t->db->sql);
  for (size_t n = 0; n < added; n++) {
    t->db->dirty_bytes += note_key(i, r->keys[n]);
    i->entries++;
    i->key_bytes += (int64_t)r->keys[n].len;
  }
  return added;
}

void table_write_sorted(struct table *t, struct table_index *i, const struct index_row *rows, size_t n) {
  for (; n >= INDEX_ROWS; rows += INDEX_ROWS, n -= INDEX_ROWS) {
    sqlite3_stmt *s = inserting_rows(t, i);
    for (int k = 0; k < INDEX_ROWS; k++) {
      breath_tick();
      bind_key(s, 2 * k + 1, rows[k].key);
      sqlite3_bind_int64(s, 2 * k + 2, rows[k].rid);
    }
    if (!db_run_unique(t->db, s)) break;
  }
  for (size_t k = 0; k < n; k++) (void)insert_row(t, i, rows[k].key, rows[k].rid);
}

void table_flush_rows(struct table *t, struct index_rows *r) {
  bool together = r->n == INDEX_ROWS && !r->index->pending.set && !r->index->checked_distinct;
  for (size_t n = together ? insert_rows(t, r) : 0; n < r->n; n++) {
    if (insert_key(t, r->index, r->keys[n], r->rids[n])) continue;
    r->index->conflict = true;
    if (!r->duplicate_rid) r->duplicate_rid = r->rids[n];
  }
  r->n = 0;
}

void table_add_rows(struct table *t, struct index_rows *r, const struct index_keys *keys, int64_t rid) {
  table_note_traits(r->index, keys);
  for (size_t n = 0; n < keys->n; n++) {
    r->keys[r->n] = keys->keys[n];
    r->rids[r->n++] = rid;
    if (r->n == INDEX_ROWS) table_flush_rows(t, r);
  }
}

void index_add_keys(struct table *t, struct table_index *i, const struct index_keys *keys, int64_t rid) {
  struct index_rows rows; // not zeroed, because most documents have only one key
  rows.index = i;
  rows.n = 0;
  rows.duplicate_rid = 0;
  table_add_rows(t, &rows, keys, rid);
  table_flush_rows(t, &rows);
}

static bool is_ascending(const struct index_keys *keys) {
  for (size_t n = 1; n < keys->n; n++) {
    if (key_compare(keys->keys[n - 1], keys->keys[n]) >= 0) return false;
  }
  return true;
}

void index_change_keys(struct table *t, struct table_index *i, const struct index_keys *old,
                       const struct index_keys *new, int64_t rid) {
  INVARIANT_SLOW(is_ascending(old) && is_ascending(new));
  table_note_traits(i, new);
  size_t o = 0, n = 0;
  while (o < old->n || n < new->n) {
    int order = o == old->n ? 1 : n == new->n ? -1 : key_compare(old->keys[o], new->keys[n]);
    if (order < 0) {
      index_erase_key(t, i, old->keys[o++], rid);
    } else if (order > 0) {
      if (!insert_key(t, i, new->keys[n++], rid)) i->conflict = true;
    } else {
      o++;
      n++;
    }
  }
}
