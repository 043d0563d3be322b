// See freeze.h.
#include "common/store/files/freeze.h"

#include "common/store/internal.h"

bool store_freeze(struct operation *op, struct store *s, struct error *err) {
  (void)store_snapshot(op, s); // This fails only if the operation is interrupted, which the next line checks.
  if (!op_check(op, err) || !mutex_lock(op, &s->maintenance, err)) return false;
  store_commit_all(s);
  return true;
}

void store_thaw(struct store *s) {
  mutex_unlock(&s->maintenance);
}

// Opens a file of the collection for reading. Returns NULL if it does not exist.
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

// Runs VACUUM as one transaction on a second connection, which the event loop's connection sees like another process.
// Record ids do not change, because they are an INTEGER PRIMARY KEY.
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
  // VACUUM needs space for its temporary copy and for the WAL.
  int64_t before = d->file_bytes, needed = 2 * (before - store_unused_bytes(c, file));
  if (store_free_bytes(s) < (uint64_t)needed + s->limits.scarce / 2)
    return error_set(err, ERR_OutOfDiskSpace, "%s: compacting it needs %lld more bytes for a while", d->path,
                     (long long)needed);
  struct vacuum v = {.path = d->path};
  d->pins++;
  op_run_in_pool(op, run_vacuum, &v);
  store_commit_all(s); // End the read transactions, which still see the file from before the VACUUM.
  d->wal_bytes = db_wal_file_bytes(d);
  store_checkpoint(op, s, d);
  db_truncate_wal(d);
  d->file_bytes = bytes_of_pages(d, "page_count");
  d->pins--;
  *freed += before - d->file_bytes;
  return v.rc == SQLITE_OK || error_set(err, v.rc == SQLITE_FULL ? ERR_OutOfDiskSpace : ERR_OperationFailed,
                                        "%s cannot be compacted: %s", d->path, sqlite3_errstr(v.rc));
}
