// Rebuilds indexes whose keys were made by another version of a library (index_form_key_version()).
//
// Keys that differed can be equal under the new rules. A unique index that meets such keys is rebuilt with a row for
// each document, so that queries still find all of them. The primary continues to reject new duplicates, because it
// looks a key up before it proposes a write.
#include "common/store/tables/rebuild.h"

#include "common/base/breath.h"
#include "common/base/log.h"
#include "common/base/progress.h"
#include "common/bson/doc.h"
#include "common/store/internal.h"

enum {
  MAX_LOGGED = 20, // documents for each index of a file
  SLICE_DOCUMENTS = 1000,
};

static void log_conflict(const struct table *t, const struct table_index *i, struct arena *a, const bson_t *doc,
                         int32_t code) {
  bson_value_t id;
  log_warn("STORAGE", "A document conflicts with a rebuilt index. The document is kept; correct or delete it",
           "file:s index:s id:s code:d", t->db->path, doc_str(i->spec, "name", ""),
           doc_value(doc, "_id", &id) ? value_text(a, &id) : "", code);
}

// Adds the keys of all documents to an empty index. Returns the number of documents that have a duplicate key or for
// which no keys can be made, and logs the first of them if `report` is true.
static int64_t fill(struct table *t, struct table_index *i, bool report) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  int64_t conflicts = 0;
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, INT64_MIN);
  for (int64_t done = 0; db_step(t->db, s); done++) {
    progress_count(done, t->count);
    breath_tick();
    struct key bytes = column_document(t->db, s);
    struct index_rows rows = {.index = i};
    struct index_keys keys;
    int32_t failed;
    arena_reset(a);
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    table_keys(i, a, doc, &keys, &failed);
    table_add_rows(t, &rows, &keys, sqlite3_column_int64(s, 0));
    table_flush_rows(t, &rows);
    if (rows.duplicate_rid) failed = ERR_DuplicateKey;
    if (failed && conflicts++ < MAX_LOGGED && report) log_conflict(t, i, a, doc, failed);
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
  return conflicts;
}

// Fills an index as a new build would, in key order and with the compute threads, which is several times faster
// than fill(). Returns false if the index rejects a document.
static bool fill_sorted(struct table *t, struct table_index *i) {
  int64_t done = 0;
  const bool ready = i->ready;
  i->ready = false; // table_build() buffers no rows of a ready index
  for (i->built = (struct build_progress){0}; !i->built.done && !i->built.failed;) {
    int64_t n = i->built.rows_to_write ? 0 : SLICE_DOCUMENTS;
    table_build(t, i->id, i->built.up_to, n);
    progress_count(done += n, t->count);
    breath_pause_if_due();
  }
  i->ready = ready;
  bool complete = !i->built.failed;
  i->built = (struct build_progress){0};
  return complete;
}

static void rebuild(struct table *t, struct table_index *i) {
  if (!i->unique) {
    table_reset_index(t, i, false);
    i->rebuild_conflicts = 0;
    if (fill_sorted(t, i)) return;
  }
  table_reset_index(t, i, false);
  i->rebuild_conflicts = fill(t, i, true);
  if (!i->conflict || !i->ready) return; // a build that is in progress fails on the conflict
  table_reset_index(t, i, true);
  (void)fill(t, i, false);
}

static bool has_outdated_index(const struct table *t) {
  bool any = false;
  for (size_t i = 0; i < t->n_indexes; i++) any = any || t->indexes[i]->outdated;
  return any;
}

// Returns a phrase such as " (file 2 of 5)", or "" if the collection has one file. A start loads the files by their ids.
static const char *place_in_collection(struct arena *a, const struct store_file *f) {
  struct db *catalog = &f->store->catalog;
  sqlite3_stmt *s = db_prepare(catalog, "SELECT sum(id <= ?), count(*) FROM files WHERE uuid = ?");
  sqlite3_bind_int64(s, 1, f->table.file);
  bind_blob(s, 2, f->table.uuid, sizeof f->table.uuid);
  bool has_several = db_step(catalog, s) && sqlite3_column_int(s, 1) > 1;
  const char *text =
      has_several ? arena_printf(a, " (file %d of %d)", sqlite3_column_int(s, 0), sqlite3_column_int(s, 1)) : "";
  sqlite3_finalize(s);
  return text;
}

void file_renew_indexes(struct store_file *f) {
  struct table *t = &f->table;
  if (!has_outdated_index(t)) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *place = place_in_collection(a, f);
  log_info("STORAGE", "Rebuilding indexes whose keys were made by another version of the text search, ICU, S2 or PCRE2",
           "namespace:s file:s", f->core->ns, t->db->path);
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    if (!i->outdated) continue;
    progress_begin(
        arena_printf(a, "rebuilding the index %.200s of %s%s", doc_str(i->spec, "name", ""), f->core->ns, place));
    db_write(t->db);
    rebuild(t, i);
  }
  t->changed = true;
  db_commit(t->db);
  progress_end();
}

static bool lacks_duplicates(const struct table_index *i) {
  return i->conflict && i->ready && *i->key_version;
}

void file_admit_duplicates(struct store_file *f) {
  struct table *t = &f->table;
  for (size_t n = 0; f->state == FILE_ACTIVE && n < t->n_indexes; n++) {
    if (!lacks_duplicates(t->indexes[n])) continue;
    // At the start, and in a replay of an entry that the file already has, the rebuild needs its own transaction.
    bool in_entry = f->store->entry && file_touch(f);
    if (!in_entry && !file_read(f)) return;
    db_write(t->db);
    rebuild(t, t->indexes[n]);
    t->changed = true;
    if (!in_entry) db_commit(t->db);
  }
}

// Reads the whole index, so it is called only after a rebuild has found conflicts.
static bool has_duplicates(struct table *t, struct table_index *i) {
  struct buf previous __attribute__((cleanup(buf_cleanup))) = {0};
  bool found = false;
  sqlite3_stmt *s = index_cursor(t, i, CURSOR_FORWARD);
  bind_key(s, 1, (struct key){0});
  sqlite3_bind_int64(s, 2, 0);
  bind_key(s, 3, KEY_ABOVE_ALL);
  while (!found && db_step(t->db, s)) {
    struct key key = column_key(s, 0);
    found = previous.len && key_compare(key, (struct key){previous.data, previous.len}) == 0;
    buf_set(&previous, key.data, key.len);
  }
  index_cursor_back(i, CURSOR_FORWARD, s);
  return found;
}

bool index_check_rebuilt(const struct collection *c, const struct index *index, struct error *err) {
  for (size_t n = 0; n < c->n_files; n++) {
    struct store_file *f = c->files[n]->handle;
    struct table_index *i = table_index(&f->table, index->id);
    if (!i || !i->rebuild_conflicts || i->checked_distinct || !i->unique || !file_read(f)) continue;
    if (has_duplicates(&f->table, i))
      return error_set(err, ERR_DuplicateKey,
                       "The unique index %s of %s has duplicate keys, because a library upgrade made different values "
                       "equal. The log names the documents; change or delete them",
                       index->name, c->ns);
    i->checked_distinct = true;
  }
  return true;
}

bool collection_check_rebuilt(const struct collection *c, struct error *err) {
  for (size_t n = 0; n < c->n_indexes; n++) {
    if (!index_check_rebuilt(c, c->indexes[n], err)) return false;
  }
  return true;
}
