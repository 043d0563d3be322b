// Puts and deletes documents together with their index rows. Nothing here fails, because the primary has checked each
// document before it proposed it.
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/query/index/regex_filter.h"
#include "common/store/tables/build_buffer.h"
#include "common/store/tables/index_write.h"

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
    if (!pending_rows_add(t, t->indexes[n], &keys, rid, doc->len)) index_add_keys(t, t->indexes[n], &keys, rid);
  }
  t->count++;
  t->bytes += doc->len;
  t->db->dirty_bytes += stored.len + ROW_OVERHEAD;
  if (rid >= t->next_rid) t->next_rid = rid + 1;
  pending_rows_pace(t);
}

// Computes the keys that a document would have without a slow filter. They include all of its rows. Returns false if the
// caller should use the filter instead. That is the case if the keys are costly and the verdict is not, or if the keys
// exceed their limit.
static bool keys_without_verdict(const struct index_form *f, struct arena *a, const bson_t *doc,
                                 struct index_keys *keys) {
  enum { CHEAP_BYTES = 32 << 10 }; // a document and its keys are cheap up to this size
  if (doc->len < CHEAP_BYTES && index_form_unfiltered_keys(a, f, doc, CHEAP_BYTES, keys)) return true;
  if (regex_filter_is_decided(f->regex_filter, doc)) return false;
  if (index_form_unfiltered_keys(a, f, doc, INDEX_KEYS_MAX_BYTES, keys)) return true;
  keys->n = 0; // a document with invalid keys has no rows
  return keys->bytes <= INDEX_KEYS_MAX_BYTES;
}

// Erases the rows of a stored document. A missing row is ignored.
static void erase_keys(struct table *t, struct table_index *i, struct arena *a, int64_t rid, const bson_t *doc) {
  struct index_keys keys;
  int32_t failed;
  if (!i->form.regex_filter || !keys_without_verdict(&i->form, a, doc, &keys)) table_keys(i, a, doc, &keys, &failed);
  for (size_t k = 0; k < keys.n; k++) index_erase_key(t, i, keys.keys[k], rid);
}

// A restart would read the document as it is now, so its growth adds to the cost of the index's pending rows.
static void charge_growth(struct table_index *i, int64_t rid, const struct index_keys *keys, size_t bytes) {
  if (i->pending.set && rid >= i->pending.first_rid) pending_rows_charge(&i->pending, keys, bytes);
}

// The _id index is included. An _id keeps its key, but it can get another numeric type, which the traits must record.
static void replace_keys(struct table *t, struct arena *a, int64_t rid, const bson_t *old, const bson_t *doc) {
  struct arena *own __attribute__((cleanup(arena_cleanup))) = NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    if (doc->len > old->len) charge_growth(i, rid, &(struct index_keys){0}, doc->len - old->len);
    if (index_form_untouched(&i->form, old, doc)) continue;
    struct index_keys before = {0}, after;
    int32_t failed;
    struct arena *memory = arena_for_keys(a, &own);
    if (i->form.regex_filter)
      erase_keys(t, i, memory, rid, old);
    else
      table_keys(i, memory, old, &before, &failed);
    table_keys(i, memory, doc, &after, &failed);
    index_change_keys(t, i, &before, &after, rid);
    if (after.n > before.n) charge_growth(i, rid, &(struct index_keys){.keys = after.keys, .n = after.n - before.n}, 0);
    if (unbuffer(i, rid)) index_add_keys(t, i, &after, rid);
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
  // A record id at or above next_rid has never been used in this file, so no lookup is needed.
  if (rid >= t->next_rid || !table_get(t, rid, &held, &bytes)) {
    if (changed) changed(ctx, rid, NULL);
    insert_document(t, a, rid, doc);
    return false;
  }
  const bson_t *old = DOC_VIEW(bytes.data, bytes.len);
  if (changed) changed(ctx, rid, old);
  replace_document(t, a, rid, old, doc);
  table_cursor_back(t, CURSOR_GET, held);
  return true;
}

// Writes only the edited bytes of a document whose other bytes keep their offsets.
static void overwrite_document(struct table *t, struct arena *a, int64_t rid, struct patch patch) {
  const char *name = t->prefixed ? arena_printf(a, "documents_%u", t->file) : "documents";
  sqlite3_blob *blob;
  int rc = sqlite3_blob_open(t->db->sql, "main", name, "doc", rid, 1, &blob);
  size_t last_page = SIZE_MAX;
  for (struct patch_edit e = {0}; rc == SQLITE_OK && patch_next(patch, &e); last_page = e.at / DB_PAGE) {
    rc = sqlite3_blob_write(blob, e.bytes, (int)e.added, (int)e.at);
    t->db->dirty_bytes += e.added + (e.at / DB_PAGE == last_page ? 0 : dirty_estimate(&t->dirty_pages, t->bytes));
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
  const bson_t *old = DOC_VIEW(bytes.data, bytes.len);
  bool fits = patch_fits(patch, old);
  if (fits) {
    t->changed = true;
    if (changed) changed(ctx, rid, old);
    patch_document(t, a, rid, old, stored_document_is_compressed(column_key(held, 1)), patch);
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
  const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
  struct arena *own __attribute__((cleanup(arena_cleanup))) = NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    erase_keys(t, t->indexes[n], arena_for_keys(a, &own), rid, doc);
    (void)unbuffer(t->indexes[n], rid);
  }
  if (gone) gone(ctx, rid, doc);
  size_t size = doc->len;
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
