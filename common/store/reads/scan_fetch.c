// The files that a scan may read, and the document that it has at hand.
#include "common/store/reads/source.h"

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

void scan_release_document(struct scan *s) {
  if (!s->doc_stmt) return;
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

bool scan_fetch(struct scan *s, struct store_file *f, int64_t rid) {
  if (s->doc_stmt && s->doc_file == f) {
    if (s->doc_rid == rid) return true;
    sqlite3_reset(s->doc_stmt);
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
  sqlite3_bind_int64(s->doc_stmt, 1, rid);
  if (db_step(f->table.db, s->doc_stmt)) return true;
  scan_release_document(s);
  return false;
}
