// catalog.sqlite, the stored catalog of collections, indexes, files and intervals.
//
//   collections(uuid, ns, options, shard_key, next_index, ids_since)
//   indexes(uuid, id, spec, ready)
//   files(id, uuid, state, created, definitions, min, max)
//   intervals(uuid, min, file)                             each interval ends at the next one's min
//   statements(lsid, stmt, txn, wall, reply, uuid, key)    records of retryable writes (sessions.c)
//   stale_ids(n, uuid, file)                               removed files that ids.sqlite still names (ids_purge.c)
//   meta(name, value)                                      format, role, applied, snapshot, next_file,
//                                                          and the values of session_minutes.c and files/pairing.h
//
// `definitions` holds the definitions with which a file was created, so that a replay can create it again
// (files/file.c). A file's `min` and `max` are the bounds of the range for which it was staged.
#include <string.h>

#include "common/store/files/format.h"
#include "common/store/internal.h"

static const char schema[] =
    "CREATE TABLE collections (uuid BLOB PRIMARY KEY, ns TEXT NOT NULL, options BLOB NOT NULL, shard_key BLOB NOT NULL,"
    "  next_index INTEGER NOT NULL, ids_since INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE indexes (uuid BLOB NOT NULL, id INTEGER NOT NULL, spec BLOB NOT NULL, ready INTEGER NOT NULL,"
    "  PRIMARY KEY (uuid, id)) WITHOUT ROWID;"
    "CREATE TABLE files (id INTEGER PRIMARY KEY, uuid BLOB NOT NULL, state INTEGER NOT NULL, created INTEGER NOT NULL,"
    "  definitions BLOB NOT NULL, min BLOB NOT NULL, max BLOB NOT NULL);"
    "CREATE TABLE intervals (uuid BLOB NOT NULL, min BLOB NOT NULL, file INTEGER NOT NULL, PRIMARY KEY (uuid, min)) "
    "WITHOUT ROWID;"
    "CREATE TABLE statements (lsid BLOB NOT NULL, stmt INTEGER NOT NULL, txn INTEGER NOT NULL, wall INTEGER NOT NULL,"
    "  reply BLOB NOT NULL, uuid BLOB, key BLOB, PRIMARY KEY (lsid, stmt)) WITHOUT ROWID;"
    "CREATE TABLE stale_ids (n INTEGER PRIMARY KEY, uuid BLOB NOT NULL, file INTEGER NOT NULL);";

static struct key uuid_key(const uint8_t uuid[16]) {
  return (struct key){.data = uuid, .len = 16};
}

// --- writing ---

void catalog_put_collection(const struct collection_core *c) {
  db_do(&c->store->catalog, "INSERT OR REPLACE INTO collections VALUES (?, ?, ?, ?, ?, ?)", "ktddii", uuid_key(c->uuid),
        c->ns, c->options, c->shard_key, (int64_t)c->next_index, (int64_t)c->ids_since);
}

void catalog_remove_collection(const struct collection_core *c) {
  static const char *const sql[] = {
      "DELETE FROM collections WHERE uuid = ?", "DELETE FROM indexes WHERE uuid = ?",
      "DELETE FROM files WHERE uuid = ?",       "DELETE FROM intervals WHERE uuid = ?",
      "DELETE FROM stale_ids WHERE uuid = ?",
  };
  for (size_t i = 0; i < sizeof sql / sizeof *sql; i++) db_do(&c->store->catalog, sql[i], "k", uuid_key(c->uuid));
}

void catalog_put_index(const struct collection_core *c, const struct index_definition *i) {
  db_do(&c->store->catalog, "INSERT OR REPLACE INTO indexes VALUES (?, ?, ?, ?)", "kidi", uuid_key(c->uuid),
        (int64_t)i->id, i->spec, (int64_t)i->ready);
}

void catalog_remove_index(const struct collection_core *c, uint32_t id) {
  db_do(&c->store->catalog, "DELETE FROM indexes WHERE uuid = ? AND id = ?", "ki", uuid_key(c->uuid), (int64_t)id);
}

void catalog_put_file(const struct store_file *f, const bson_t *definitions, struct key min, struct key max) {
  db_do(&f->store->catalog, "INSERT OR REPLACE INTO files VALUES (?, ?, ?, ?, ?, ?, ?)", "ikiidkk",
        (int64_t)f->table.file, uuid_key(f->table.uuid), (int64_t)f->state, (int64_t)f->created, definitions, min, max);
}

void catalog_set_file_active(const struct store_file *f) {
  db_do(&f->store->catalog, "UPDATE files SET state = ? WHERE id = ?", "ii", (int64_t)FILE_ACTIVE,
        (int64_t)f->table.file);
}

void catalog_remove_file(const struct store_file *f) {
  db_do(&f->store->catalog, "DELETE FROM files WHERE id = ?", "i", (int64_t)f->table.file);
}

void catalog_put_intervals(const struct collection_core *c) {
  struct db *d = &c->store->catalog;
  db_do(d, "DELETE FROM intervals WHERE uuid = ?", "k", uuid_key(c->uuid));
  sqlite3_stmt *put = db_cached(d, "INSERT INTO intervals VALUES (?, ?, ?)");
  for (size_t i = 0; i < c->intervals.n; i++) {
    const struct owned_interval *o = &c->intervals.list[i];
    bind_blob(put, 1, c->uuid, 16);
    bind_blob(put, 2, o->min, o->min_len);
    sqlite3_bind_int64(put, 3, o->file);
    db_run(d, put);
  }
}

void catalog_put_next_file(struct store *s) {
  db_meta_set_i64(&s->catalog, "next_file", s->next_file);
}

void catalog_add_stale_ids(const struct collection_core *c, uint32_t file) {
  db_do(&c->store->catalog, "INSERT INTO stale_ids (uuid, file) VALUES (?, ?)", "ki", uuid_key(c->uuid), (int64_t)file);
  c->store->stale_ids = true;
}

const bson_t *catalog_file_definitions(struct store *s, uint32_t id, struct arena *a) {
  sqlite3_stmt *q = db_cached(&s->catalog, "SELECT definitions FROM files WHERE id = ?");
  sqlite3_bind_int64(q, 1, id);
  db_read(&s->catalog);
  const bson_t *found = NULL;
  if (db_step(&s->catalog, q)) {
    struct key blob = column_key(q, 0);
    found = arena_bson_copy(a, blob.data, blob.len);
  }
  sqlite3_reset(q);
  return found ? found : arena_bson(a);
}

// --- opening ---

static void before_commit(void *owner) {
  struct store *s = owner;
  db_meta_set_i64(&s->catalog, "snapshot", (int64_t)s->snapshot);
}

static void closing(void *owner) {
  struct store *s = owner;
  if (s->sessions) sessions_finalize(s->sessions);
}

static void make(struct store *s) {
  struct db *d = &s->catalog;
  db_exec(d, "BEGIN");
  db_exec(d, schema);
  db_meta_set_i64(d, "format", STORE_FORMAT);
  db_meta_set_blob(d, "role", s->role, strlen(s->role));
  db_meta_set_i64(d, "applied", 0);
  db_exec(d, "COMMIT");
  // The checkpoint syncs the new catalog, because a directory with data files but no catalog counts as damaged.
  db_checkpoint(d);
}

[[nodiscard]] static bool check_owner(struct store *s, struct error *err) {
  int64_t format = db_meta_i64(&s->catalog, "format", STORE_FORMAT);
  if (format > STORE_FORMAT) {
    return error_set(err, ERR_UnsupportedFormat,
                     "%s: the directory has format %ld, this program knows %d: use a newer one", s->dbpath,
                     (long)format, STORE_FORMAT);
  }
  struct key role = db_meta_blob(&s->catalog, "role");
  if (role.len == strlen(s->role) && memcmp(role.data, s->role, role.len) == 0) return true;
  return error_set(err, ERR_InvalidPath, "%s: the directory belongs to a %.*s, not a %s: choose another --dbpath",
                   s->dbpath, (int)role.len, (const char *)role.data, s->role);
}

bool catalog_open(struct store *s, bool fresh, struct error *err) {
  static const struct db_owner ops = {.before_commit = before_commit, .closing = closing};
  struct db *d = &s->catalog;
  d->owner_ops = &ops;
  d->owner = s;
  bool ok = db_open(d, fresh, err);
  bool paired = s->pairing.log && s->pairing.log->member; // the catalog was durable before the log got this id
  // A power loss has interrupted the first start.
  if (!ok && fresh && !paired && err->code == ERR_UserDataInconsistent) {
    unlink_database(d->path);
    ok = db_open(d, fresh, err);
  }
  if (!ok) {
    if (!d->missing) return false;
    return error_set(
        err, ERR_UserDataInconsistent,
        "%s: the catalog is missing or empty, but there are data files: restore the data directory, or empty it "
        "and let this member sync from its set",
        d->path);
  }
  store_add_db(s, d);
  if (db_meta_i64(d, "format", -1) == -1) make(s);
  d->applied = (uint64_t)db_meta_i64(d, "applied", 0);
  s->snapshot = (uint64_t)db_meta_i64(d, "snapshot", 0);
  return check_owner(s, err) && pairing_check_catalog(s, err);
}
