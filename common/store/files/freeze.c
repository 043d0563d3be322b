// See freeze.h.
#include "common/store/files/freeze.h"

#include "common/store/internal.h"

bool store_freeze(struct operation *op, struct store *s, struct error *err) {
  (void)store_snapshot(op, s); // fails only with its operation
  if (!op_check(op, err) || !mutex_lock(op, &s->maintenance, err)) return false;
  store_commit_all(s);
  return true;
}

void store_thaw(struct store *s) {
  mutex_unlock(&s->maintenance);
}

// Open for reading; NULL: there is none.
static struct db *database_of(const struct collection *c, uint32_t file) {
  if (c->dropped) return NULL;
  struct collection_core *core = core_of(c);
  if (file == IDS_FILE) return ids_read(core) ? &core->ids->db : NULL;
  struct store_file *f = core_file(core, file);
  return f && file_read(f) ? f->table.db : NULL;
}

static int64_t bytes_of_pages(struct db *d, const char *pragma) {
  sqlite3_stmt *s = db_preparef(d, "SELECT %s * page_size FROM pragma_%s, pragma_page_size", pragma, pragma);
  int64_t bytes = db_step(d, s) ? sqlite3_column_int64(s, 0) : 0;
  sqlite3_finalize(s);
  return bytes;
}

int64_t store_unused_bytes(const struct collection *c, uint32_t file) {
  struct db *d = database_of(c, file);
  return d ? bytes_of_pages(d, "freelist_count") : 0;
}

struct vacuum {
  const char *path;
  int rc;
};

// One transaction of a second connection, which the loop's own sees as another process's. Record ids are INTEGER
// PRIMARY KEYs, and so stay.
static void run_vacuum(void *arg) {
  struct vacuum *v = arg;
  sqlite3 *sql = NULL;
  v->rc = sqlite3_open_v2(v->path, &sql, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
  if (v->rc == SQLITE_OK)
    v->rc = sqlite3_exec(sql, "PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 0; VACUUM", NULL, NULL, NULL);
  if (sql) sqlite3_db_config(sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
  sqlite3_close_v2(sql);
}

bool store_compact(struct operation *op, const struct collection *c, uint32_t file, int64_t *freed, struct error *err) {
  struct store *s = c->store;
  struct db *d = database_of(c, file);
  if (!d) return true;
  int64_t before = d->file_bytes, needed = 2 * (before - store_unused_bytes(c, file)); // SQLite's copy, and the WAL
  if (store_free_bytes(s) < (uint64_t)needed + s->limits.scarce / 2)
    return error_set(err, ERR_OutOfDiskSpace, "%s: compacting it needs %lld more bytes for a while", d->path,
                     (long long)needed);
  struct vacuum v = {.path = d->path};
  d->pins++;
  op_run_in_pool(op, run_vacuum, &v);
  store_commit_all(s); // readers stood on what was before
  d->wal_bytes = db_wal_file_bytes(d);
  store_checkpoint(op, s, d);
  db_truncate_wal(d);
  d->file_bytes = bytes_of_pages(d, "page_count");
  d->pins--;
  *freed += before - d->file_bytes;
  return v.rc == SQLITE_OK || error_set(err, v.rc == SQLITE_FULL ? ERR_OutOfDiskSpace : ERR_OperationFailed,
                                        "%s cannot be compacted: %s", d->path, sqlite3_errstr(v.rc));
}
