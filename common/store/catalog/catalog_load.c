// Reading catalog.sqlite at start: collections, their indexes, files and intervals.
#include "common/bson/doc.h"
#include "common/store/internal.h"

[[nodiscard]] static bool damaged(const struct db *d, const char *what, struct error *err) {
  return error_set(
      err, ERR_UserDataInconsistent,
      "%s: %s: the catalog is damaged: restore the data directory, or empty it and let this member sync from its set",
      d->path, what);
}

static bool view(bson_t *doc, struct key blob) {
  return doc_validate(blob.data, blob.len, NULL) && bson_init_static(doc, blob.data, blob.len);
}

[[nodiscard]] static bool load_collection(struct store *s, sqlite3_stmt *q, struct error *err) {
  struct key uuid = column_key(q, 0);
  bson_t options, shard_key;
  const char *ns = (const char *)sqlite3_column_text(q, 1);
  if (uuid.len != 16 || !ns || !view(&options, column_key(q, 2)) || !view(&shard_key, column_key(q, 3)))
    return damaged(&s->catalog, "a collection", err);
  struct collection_core *c = core_new(s, uuid.data, ns, &options, &shard_key);
  c->next_index = (uint32_t)sqlite3_column_int64(q, 4);
  c->ids_since = (uint64_t)sqlite3_column_int64(q, 5);
  return !c->ids_since || ids_load(c, err);
}

static struct collection_core *core_at(struct store *s, sqlite3_stmt *q, int column) {
  struct key uuid = column_key(q, column);
  return uuid.len == 16 ? map_get(s->by_uuid, uuid.data, 16) : NULL;
}

[[nodiscard]] static bool load_index(struct store *s, sqlite3_stmt *q, struct error *err) {
  struct collection_core *c = core_at(s, q, 0);
  bson_t spec;
  if (!c || !view(&spec, column_key(q, 2))) return damaged(&s->catalog, "an index", err);
  core_add_index(c, (uint32_t)sqlite3_column_int64(q, 1), &spec, sqlite3_column_int64(q, 3) != 0);
  return true;
}

[[nodiscard]] static bool load_file(struct store *s, sqlite3_stmt *q, struct error *err) {
  struct collection_core *c = core_at(s, q, 1);
  bson_t definitions;
  if (!c || !view(&definitions, column_key(q, 4))) return damaged(&s->catalog, "a file", err);
  enum file_state state = sqlite3_column_int64(q, 2) == FILE_ACTIVE ? FILE_ACTIVE : FILE_STAGED;
  struct store_file *f = file_new(c, (uint32_t)sqlite3_column_int64(q, 0), state, (uint64_t)sqlite3_column_int64(q, 3));
  core_add_file(c, f);
  return file_load(f, &definitions, err);
}

[[nodiscard]] static bool load_interval(struct store *s, sqlite3_stmt *q, struct error *err) {
  struct collection_core *c = core_at(s, q, 0);
  if (!c) return damaged(&s->catalog, "an interval", err);
  intervals_append(&c->intervals, column_key(q, 1), (uint32_t)sqlite3_column_int64(q, 2));
  return true;
}

// Calls row() for each result of the query. If the catalog cannot be read, it reports a damaged directory instead of
// ending the process.
[[nodiscard]] static bool load_rows(struct store *s, const char *sql,
                                    bool (*row)(struct store *s, sqlite3_stmt *q, struct error *err),
                                    struct error *err) {
  sqlite3_stmt *q = NULL;
  bool ok = sqlite3_prepare_v2(s->catalog.sql, sql, -1, &q, NULL) == SQLITE_OK;
  int rc = ok ? sqlite3_step(q) : SQLITE_ERROR;
  while (rc == SQLITE_ROW && ok) {
    ok = row(s, q, err);
    rc = sqlite3_step(q);
  }
  if ((ok || !q) && rc != SQLITE_DONE) ok = damaged(&s->catalog, sqlite3_errmsg(s->catalog.sql), err);
  sqlite3_finalize(q);
  return ok;
}

static bool show(void *ctx, const void *key, size_t len, void *value) {
  core_show(value);
  return true;
}

bool catalog_load(struct store *s, struct error *err) {
  struct db *d = &s->catalog;
  s->next_file = (uint32_t)db_meta_i64(d, "next_file", 1);
  if (!load_rows(s, "SELECT uuid, ns, options, shard_key, next_index, ids_since FROM collections", load_collection,
                 err) ||
      !load_rows(s, "SELECT uuid, id, spec, ready FROM indexes ORDER BY uuid, id", load_index, err) ||
      !load_rows(s, "SELECT id, uuid, state, created, definitions FROM files ORDER BY id", load_file, err) ||
      !load_rows(s, "SELECT uuid, min, file FROM intervals ORDER BY uuid, min", load_interval, err))
    return false;
  map_each(s->by_uuid, show, NULL);
  return true;
}
