// Putting and deleting documents together with their index rows; slices of index builds and of range deletions.
//
// None of it fails: the primary has checked what can be wrong with a document before it proposed it. Should a key of a
// unique index be there already nevertheless, the row that is there stays, and the index is marked (conflict).
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/store/tables/build_buffer.h"
#include "common/store/tables/table.h"

enum { PAGE = 4096, ROW_OVERHEAD = 16 };

size_t dirty_estimate(double *dirty_pages, int64_t bytes) {
  double pages = (double)bytes * 1.5 / PAGE + 1; // B-tree pages are about two thirds full
  double clean = 1 - *dirty_pages / pages;
  if (clean <= 0) return 0;
  *dirty_pages += clean;
  return (size_t)(clean * PAGE);
}

// --- statements ---

static sqlite3_stmt *document_statement(struct table *t, sqlite3_stmt **s, const char *sql) {
  if (!*s) {
    *s = t->prefixed ? db_preparef(t->db, sql, t->file) : db_prepare(t->db, sql);
  }
  return *s;
}

static sqlite3_stmt *inserting(struct table *t) {
  return document_statement(
      t, &t->insert, t->prefixed ? "INSERT INTO documents_%u VALUES (?, ?)" : "INSERT INTO documents VALUES (?, ?)");
}

static sqlite3_stmt *replacing(struct table *t) {
  return document_statement(t, &t->replace,
                            t->prefixed ? "UPDATE documents_%u SET doc = ?2 WHERE rid = ?1"
                                        : "UPDATE documents SET doc = ?2 WHERE rid = ?1");
}

static sqlite3_stmt *erasing(struct table *t) {
  return document_statement(
      t, &t->erase, t->prefixed ? "DELETE FROM documents_%u WHERE rid = ?" : "DELETE FROM documents WHERE rid = ?");
}

// --- index rows ---

void table_keys(const struct table_index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                int32_t *failed) {
  *failed = 0;
  struct error err;
  err.code = 0; // not its kilobyte of text, for each key
  if ((i->ready ? index_form_stored_keys : index_form_keys)(a, &i->form, doc, out, &err)) return;
  *failed = err.code;
  *out = (struct index_keys){0};
}

static size_t note_key(struct table_index *i, struct key k) {
  bool append = i->highest.len && key_compare(k, (struct key){i->highest.data, i->highest.len}) > 0;
  if (append || !i->highest.len) {
    buf_clear(&i->highest);
    buf_add(&i->highest, k.data, k.len);
  }
  return k.len + ROW_OVERHEAD +
         (append ? 0 : dirty_estimate(&i->dirty_pages, i->key_bytes + i->entries * ROW_OVERHEAD));
}

// false: a unique key that another document has.
static bool insert_key(struct table *t, struct table_index *i, struct key k, int64_t rid) {
  if (!i->insert) {
    i->insert = t->prefixed ? db_preparef(t->db, "INSERT INTO index_%u_%u VALUES (?, ?)", t->file, i->id)
                            : db_preparef(t->db, "INSERT INTO index_%u VALUES (?, ?)", i->id);
  }
  bind_key(i->insert, 1, k);
  sqlite3_bind_int64(i->insert, 2, rid);
  t->db->dirty_bytes += note_key(i, k);
  if (!db_run_unique(t->db, i->insert)) {
    // Not unique: the very row is there, which a build slice has added before.
    int64_t owner;
    return !i->unique || (index_get(t, i, k, &owner) && owner == rid);
  }
  i->entries++;
  i->key_bytes += (int64_t)k.len;
  return true;
}

static void erase_key(struct table *t, struct table_index *i, struct key k, int64_t rid) {
  if (!i->erase) {
    i->erase = t->prefixed ? db_preparef(t->db, "DELETE FROM index_%u_%u WHERE key = ? AND rid = ?", t->file, i->id)
                           : db_preparef(t->db, "DELETE FROM index_%u WHERE key = ? AND rid = ?", i->id);
  }
  bind_key(i->erase, 1, k);
  sqlite3_bind_int64(i->erase, 2, rid);
  db_run(t->db, i->erase);
  if (sqlite3_changes(t->db->sql) == 0) return;
  t->db->dirty_bytes += ROW_OVERHEAD + dirty_estimate(&i->dirty_pages, i->key_bytes + i->entries * ROW_OVERHEAD);
  i->entries--;
  i->key_bytes -= (int64_t)k.len;
  INVARIANT(i->entries >= 0);
}

void table_note_traits(struct table_index *i, const struct index_keys *keys) {
  if (keys->multikey) i->multikey = true;
  key_traits_add(&i->traits, &keys->traits);
}

// OR FAIL: it ends at a row that is there, and keeps those before.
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

// How many of the first rows went in.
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

void table_flush_rows(struct table *t, struct index_rows *r) {
  for (size_t n = r->n == INDEX_ROWS ? insert_rows(t, r) : 0; n < r->n; n++) {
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

static void add_keys(struct table *t, struct table_index *i, const struct index_keys *keys, int64_t rid) {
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

// Both are sorted: what only one of them has goes, or comes.
static void change_keys(struct table *t, struct table_index *i, const struct index_keys *old,
                        const struct index_keys *new, int64_t rid) {
  INVARIANT_SLOW(is_ascending(old) && is_ascending(new));
  table_note_traits(i, new);
  size_t o = 0, n = 0;
  while (o < old->n || n < new->n) {
    int order = o == old->n ? 1 : n == new->n ? -1 : key_compare(old->keys[o], new->keys[n]);
    if (order < 0) {
      erase_key(t, i, old->keys[o++], rid);
    } else if (order > 0) {
      if (!insert_key(t, i, new->keys[n++], rid)) i->conflict = true;
    } else {
      o++;
      n++;
    }
  }
}

// Discards the rows that a build has buffered for a document that changes. If it returns true, the index may lack any of
// the document's keys, and the caller must write all keys of the new version.
static bool unbuffer(struct table_index *i, int64_t rid) {
  if (!i->buffer || rid < i->buffered.first || rid > i->buffered.last) return false;
  build_buffer_omit(i->buffer, rid);
  return true;
}

// --- documents ---

// Returns the arena for the keys of a document in its next index. Once `a` is large, this is *own, which is created or
// emptied. The memory of a change is therefore bounded by the keys in one index, however many indexes there are.
static struct arena *arena_for_keys(struct arena *a, struct arena **own) {
  if (*own)
    arena_reset(*own);
  else if (arena_bytes(a) > TABLE_KEPT_KEY_BYTES)
    *own = arena_new();
  return *own ? *own : a;
}

static void insert_document(struct table *t, struct arena *a, int64_t rid, const bson_t *doc) {
  struct key stored = stored_document_encode(a, doc);
  sqlite3_stmt *s = inserting(t);
  sqlite3_bind_int64(s, 1, rid);
  bind_key(s, 2, stored);
  db_run(t->db, s);
  struct arena *own __attribute__((cleanup(arena_cleanup))) = NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct index_keys keys;
    int32_t failed;
    table_keys(t->indexes[n], arena_for_keys(a, &own), doc, &keys, &failed);
    add_keys(t, t->indexes[n], &keys, rid);
  }
  t->count++;
  t->bytes += doc->len;
  t->db->dirty_bytes += stored.len + ROW_OVERHEAD;
  if (rid >= t->next_rid) t->next_rid = rid + 1;
}

static void replace_keys(struct table *t, struct arena *a, int64_t rid, const bson_t *old, const bson_t *doc) {
  struct arena *own __attribute__((cleanup(arena_cleanup))) = NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    if (i->id == 0) continue; // the _id of a document never changes
    if (index_form_untouched(&i->form, old, doc)) continue;
    struct index_keys before, after;
    int32_t failed;
    struct arena *memory = arena_for_keys(a, &own);
    table_keys(i, memory, old, &before, &failed);
    table_keys(i, memory, doc, &after, &failed);
    change_keys(t, i, &before, &after, rid);
    if (unbuffer(i, rid)) add_keys(t, i, &after, rid);
  }
}

static void replace_document(struct table *t, struct arena *a, int64_t rid, const bson_t *old, const bson_t *doc) {
  replace_keys(t, a, rid, old, doc);
  sqlite3_stmt *s = replacing(t);
  sqlite3_bind_int64(s, 1, rid);
  bind_blob(s, 2, bson_get_data(doc), doc->len);
  db_run(t->db, s);
  t->bytes += (int64_t)doc->len - (int64_t)old->len;
  t->db->dirty_bytes += doc->len + dirty_estimate(&t->dirty_pages, t->bytes);
}

bool table_put(struct table *t, struct arena *a, int64_t rid, const bson_t *doc,
               void (*changed)(void *ctx, int64_t rid, const bson_t *old), void *ctx) {
  INVARIANT(t->exists && t->db->txn == DB_WRITE);
  t->changed = true;
  sqlite3_stmt *held = NULL;
  struct key bytes;
  // A rid at or above next_rid was never here: no need to look.
  if (rid >= t->next_rid || !table_get(t, rid, &held, &bytes)) {
    if (changed) changed(ctx, rid, NULL);
    insert_document(t, a, rid, doc);
    return false;
  }
  bson_t old;
  doc_view(&old, bytes.data, bytes.len);
  if (changed) changed(ctx, rid, &old);
  replace_document(t, a, rid, &old, doc);
  table_cursor_back(t, CURSOR_GET, held);
  return true;
}

// Writes only the edited bytes of a document whose other bytes keep their offsets.
static void overwrite_document(struct table *t, struct arena *a, int64_t rid, struct patch patch) {
  const char *name = t->prefixed ? arena_printf(a, "documents_%u", t->file) : "documents";
  sqlite3_blob *blob;
  int rc = sqlite3_blob_open(t->db->sql, "main", name, "doc", rid, 1, &blob);
  size_t last_page = SIZE_MAX;
  for (struct patch_edit e = {0}; rc == SQLITE_OK && patch_next(patch, &e); last_page = e.at / PAGE) {
    rc = sqlite3_blob_write(blob, e.bytes, (int)e.added, (int)e.at);
    t->db->dirty_bytes += e.added + (e.at / PAGE == last_page ? 0 : dirty_estimate(&t->dirty_pages, t->bytes));
  }
  if (rc != SQLITE_OK || sqlite3_blob_close(blob) != SQLITE_OK) db_fatal(t->db, "overwriting a part of a document");
}

static void patch_document(struct table *t, struct arena *a, int64_t rid, const bson_t *old, bool compressed,
                           struct patch patch) {
  if (compressed || !patch_is_in_place(patch)) {
    replace_document(t, a, rid, old, patch_apply(a, patch, old));
    return;
  }
  if (t->n_indexes > (t->own_id ? 1U : 0U)) replace_keys(t, a, rid, old, patch_apply(a, patch, old));
  overwrite_document(t, a, rid, patch);
}

bool table_patch(struct table *t, struct arena *a, int64_t rid, struct patch patch,
                 void (*changed)(void *ctx, int64_t rid, const bson_t *old), void *ctx) {
  INVARIANT(t->exists && t->db->txn == DB_WRITE);
  sqlite3_stmt *held;
  struct key bytes;
  if (!table_get(t, rid, &held, &bytes)) return true;
  bson_t old;
  doc_view(&old, bytes.data, bytes.len);
  bool fits = patch_fits(patch, &old);
  if (fits) {
    t->changed = true;
    if (changed) changed(ctx, rid, &old);
    patch_document(t, a, rid, &old, stored_document_is_compressed(column_key(held, 1)), patch);
  }
  table_cursor_back(t, CURSOR_GET, held);
  return fits;
}

size_t table_remove(struct table *t, struct arena *a, int64_t rid,
                    void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx) {
  INVARIANT(t->exists && t->db->txn == DB_WRITE);
  sqlite3_stmt *held;
  struct key bytes;
  if (!table_get(t, rid, &held, &bytes)) return 0;
  bson_t doc;
  doc_view(&doc, bytes.data, bytes.len);
  struct arena *own __attribute__((cleanup(arena_cleanup))) = NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct index_keys keys;
    int32_t failed;
    table_keys(t->indexes[n], arena_for_keys(a, &own), &doc, &keys, &failed);
    for (size_t k = 0; k < keys.n; k++) erase_key(t, t->indexes[n], keys.keys[k], rid);
    (void)unbuffer(t->indexes[n], rid);
  }
  if (gone) gone(ctx, rid, &doc);
  size_t size = doc.len;
  table_cursor_back(t, CURSOR_GET, held);
  sqlite3_stmt *s = erasing(t);
  sqlite3_bind_int64(s, 1, rid);
  db_run(t->db, s);
  t->count--;
  t->bytes -= (int64_t)size;
  INVARIANT(t->count >= 0 && t->bytes >= 0);
  t->db->dirty_bytes += dirty_estimate(&t->dirty_pages, t->bytes);
  t->changed = true;
  return size;
}
