// Making what is applied durable: commits, and the fsync of WALs and directories.
#include <stdlib.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/durability.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/store/files/disk_space.h"
#include "common/store/internal.h"

// --- commits ---

bool db_has_transaction(const struct db *d) {
  return d->sql && d->txn != DB_IDLE && !d->entry;
}

// A commit can take a millisecond, and much longer if it has to sync the header of a new WAL. The files take turns, so
// each is reached even if the first ones are due again at every call.
void store_commit_due(struct store *s, int64_t now_ms) {
  enum { FEW_FILES = 16, STEP_MS = 10 };
  int64_t end_ms = clock_mono_ms() + STEP_MS;
  size_t written = 0, new_files = 0;
  struct db *d = s->next_due;
  s->next_due = NULL;
  scans_save_all(s);
  for (size_t left = s->n_awake; left; left--, d = d->next_awake) {
    if (!d) d = s->awake;
    if (!db_has_transaction(d) || !db_due(d, now_ms)) continue;
    if (d->in_memory && ++new_files > FEW_FILES) continue; // creating a file takes much longer than a commit
    bool writes = d->txn == DB_WRITE;
    if (writes && !s->next_due && ++written > FEW_FILES && clock_mono_ms() >= end_ms) s->next_due = d;
    if (!writes || !s->next_due) db_commit(d);
  }
  memory_pool_trim(&s->spare_dbs, now_ms);
}

void store_commit_all(struct store *s) {
  scans_save_all(s);
  for (struct db *d = s->all; d; d = d->next) {
    if (db_has_transaction(d)) db_commit(d);
  }
}

void store_commit_internal(struct store *s) {
  if (!store_may_commit(s)) return;
  scans_save_all(s);
  if (db_has_transaction(&s->internal)) db_commit(&s->internal);
  if (db_has_transaction(&s->catalog)) db_commit(&s->catalog);
}

// --- fsync ---

enum { WAIT_MS = 10000 }; // the longest wait for a free descriptor

// Syncs a database through SQLite, because closing another descriptor of the file would release SQLite's locks.
static int try_sync_database(const char *path) {
  sqlite3 *sql = NULL;
  sqlite3_file *file = NULL;
  int rc = sqlite3_open_v2(path, &sql, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
  if (rc == SQLITE_OK) rc = sqlite3_file_control(sql, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file);
  if (rc == SQLITE_OK) rc = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
  if (sql) sqlite3_db_config(sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
  sqlite3_close_v2(sql);
  return rc;
}

static void sync_database(const char *path) {
  if (!sync_files) return;
  int rc = try_sync_database(path);
  for (int ms = 0; (rc & 0xff) == SQLITE_CANTOPEN && file_no_descriptors() && ms < WAIT_MS; ms += 10) {
    (void)usleep(10000); // see file_sync()
    rc = try_sync_database(path);
  }
  if (rc == SQLITE_OK || access(path, F_OK) != 0) return; // A file that was dropped meanwhile needs no sync.
  log_fatal("STORAGE", "fsync failed; exiting", "path:s code:d error:s advice:s", path, rc, sqlite3_errstr(rc),
            "check the device and start again, nothing acknowledged is lost");
}

void sync_run(void *arg) {
  const struct sync_job *j = arg;
  for (size_t i = 0; i < j->databases.n; i++) sync_database(j->databases.paths[i]);
  for (size_t i = 0; i < j->files.n; i++) file_sync(j->files.paths[i]);
  for (size_t i = 0; i < j->names.n; i++) file_sync_directory(j->names.paths[i]);
}

bool sync_in_pool(struct operation *op, const struct sync_job *j, struct error *err) {
  enum { PATHS_AT_ONCE = 8 };
  for (struct sync_job rest = *j; rest.databases.n || rest.files.n || rest.names.n;) {
    struct sync_job part = {0};
    struct path_list *from[] = {&rest.databases, &rest.files, &rest.names};
    struct path_list *to[] = {&part.databases, &part.files, &part.names};
    size_t room = PATHS_AT_ONCE;
    for (size_t i = 0; i < sizeof from / sizeof *from; i++) {
      *to[i] = (struct path_list){.paths = from[i]->paths, .n = BSON_MIN(room, from[i]->n)};
      if (to[i]->n) from[i]->paths += to[i]->n;
      from[i]->n -= to[i]->n;
      room -= to[i]->n;
    }
    if (!op_check(op, err)) return false;
    op_run_in_pool(op, sync_run, &part);
  }
  return true;
}

static void add_path(struct path_list *l, const char *path, const char *suffix) {
  l->paths = realloc(l->paths, (l->n + 1) * sizeof(*l->paths));
  if (!l->paths) memory_exhausted(0);
  l->paths[l->n++] = string_new("%s%s", path, suffix);
}

static void free_list(struct path_list *l) {
  for (size_t i = 0; i < l->n; i++) free(l->paths[i]);
  free(l->paths);
}

void sync_free(struct sync_job *j) {
  free_list(&j->files);
  free_list(&j->databases);
  free_list(&j->names);
}

static bool add_directory(void *ctx, const void *key, size_t len, void *value) {
  struct sync_job *j = ctx;
  struct collection_core *c = value;
  if (!c->new_files) return true;
  c->new_files = false;
  char *path = file_path(c->store, c->uuid, "");
  add_path(&j->files, path, "");
  free(path);
  return true;
}

// Adds the directories in which files were created, and also the data directory that contains them.
void sync_add_directories(struct store *s, struct sync_job *j) {
  map_each(s->by_uuid, add_directory, j);
  add_path(&j->files, s->dbpath, "");
}

void sync_add_wal(struct db *d, struct sync_job *j) {
  if (!d->unsynced) return;
  d->unsynced = false; // A commit during the sync sets the flag again.
  add_path(&j->files, d->path, "-wal");
  if (!d->named) add_path(&j->names, d->path, "");
}

void sync_add_database(struct db *d, struct sync_job *j) {
  if (d->fresh) add_path(&j->databases, d->path, "");
  d->fresh = false;
  sync_add_wal(d, j);
}
