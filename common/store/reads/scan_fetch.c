// Determines the files that a scan may read, and fetches its current document.
#include "common/store/reads/source.h"

#include "common/bson/field_subset.h"

bool scan_includes(const struct scan *s, const struct range_file *f) {
  return s->only_file ? f->id == s->only_file : f->state == FILE_ACTIVE;
}

void scan_activate(struct scan *s) {
  if (s->listed) return;
  s->listed = true;
  s->prev = NULL;
  s->next = s->store->active;
  if (s->next) s->next->prev = s;
  s->store->active = s;
}

static void close_blob(struct scan *s) {
  (void)sqlite3_blob_close(s->doc_blob);
  s->doc_blob = NULL;
  s->fetches = 0;
}

void scan_release_document(struct scan *s) {
  if (!s->doc_stmt) return;
  close_blob(s);
  table_cursor_back(&s->doc_file->table, CURSOR_GET, s->doc_stmt);
  s->doc_file->table.db->pins--;
  s->doc_stmt = NULL;
  s->doc_file = NULL;
}

struct store_file *scan_file(const struct scan *s, uint32_t id) {
  const struct collection *c = s->collection;
  struct range_file *f = collection_file(c, id);
  if (f && scan_includes(s, f) && !f->handle->heir) return f->handle;
  for (size_t i = 0; i < c->n_files; i++) {
    if (!scan_includes(s, c->files[i]) || !c->files[i]->handle->heir) continue;
    struct store_file *now = file_now(c->files[i]->handle);
    if (now->table.file == id) return now;
  }
  return NULL;
}

// Returns the length of the stored document, or 0 if the row is missing or cannot be read.
static int open_blob(struct scan *s, int64_t rid) {
  int rc = s->doc_blob
               ? sqlite3_blob_reopen(s->doc_blob, rid)
               : sqlite3_blob_open(s->doc_file->table.db->sql, "main", "documents", "doc", rid, 0, &s->doc_blob);
  if (rc != SQLITE_OK) close_blob(s);
  return rc == SQLITE_OK ? sqlite3_blob_bytes(s->doc_blob) : 0;
}

// Returns false if the document's head does not suffice for the fields that the scan needs.
static bool fetch_head(struct scan *s, int64_t rid) {
  if (s->doc_file->table.prefixed) return false;
  int n = open_blob(s, rid);
  if (n > STORED_HEAD_BYTES) n = STORED_HEAD_BYTES;
  uint8_t *head = buf_reserve(&s->doc_copy, STORED_HEAD_BYTES);
  if (!n || sqlite3_blob_read(s->doc_blob, head, n, 0) != SQLITE_OK) return false;
  s->doc_bytes =
      (struct key){head, field_subset_end_head(s->fields, head, stored_document_expand_head(head, (size_t)n))};
  return s->doc_bytes.len != 0;
}

// A blob handle keeps its B-tree cursor from row to row, whereas the statement opens a new one each time. Returns false
// if the row is missing or cannot be read. The statement then finds out which it is.
static bool fetch_by_blob(struct scan *s, int64_t rid) {
  enum { FETCHES_BEFORE_BLOB = 8, MAX_BYTES = 64 << 10 }; // Opening a handle costs as much as a few fetches.
  const struct table *t = &s->doc_file->table;
  if (!s->doc_blob && (t->prefixed || ++s->fetches <= FETCHES_BEFORE_BLOB)) return false;
  int len = open_blob(s, rid);
  // An idle cursor keeps the copy's memory, so large documents are left to the statement.
  if (len > 0 && len <= MAX_BYTES &&
      sqlite3_blob_read(s->doc_blob, buf_reserve(&s->doc_copy, (size_t)len), len, 0) == SQLITE_OK) {
    s->doc_bytes = stored_document_decode(t->db, s->doc_stmt, rid, (struct key){s->doc_copy.data, (size_t)len});
    return true;
  }
  close_blob(s);
  return false;
}

bool scan_fetch(struct scan *s, struct store_file *f, int64_t rid) {
  if (s->doc_stmt && s->doc_file == f) {
    if (s->doc_rid == rid) return true;
    if (!s->doc_blob) sqlite3_reset(s->doc_stmt);
  } else {
    scan_release_document(s);
    uint64_t before = s->store->unread;
    if (!file_read(f)) {
      s->unread = s->unread || s->store->unread != before;
      return false;
    }
    s->doc_stmt = table_cursor(&f->table, CURSOR_GET);
    s->doc_file = f;
    f->table.db->pins++;
    scan_activate(s);
  }
  s->doc_rid = rid;
  if ((s->fields && fetch_head(s, rid)) || fetch_by_blob(s, rid)) return true;
  sqlite3_bind_int64(s->doc_stmt, 1, rid);
  if (db_step(f->table.db, s->doc_stmt)) {
    s->doc_bytes = column_document(f->table.db, s->doc_stmt);
    return true;
  }
  scan_release_document(s);
  return false;
}
