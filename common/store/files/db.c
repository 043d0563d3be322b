// One SQLite database file: opening and transactions.
#include "common/store/files/db.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/durability.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/store/files/disk_space.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/wal_vfs.h"

enum {
  BUSY_MS = 10000,           // the wait for a lock of an external sqlite3 process that is writing or closing the file
  EMPTY_BYTES = 2 * DB_PAGE, // the size of a database that has only its meta table
  NEW_FILE_BYTES = 64 << 10, // the disk space for a new database, its WAL and the WAL's index
};

static const char create_meta[] = "CREATE TABLE IF NOT EXISTS meta (name TEXT PRIMARY KEY, value) WITHOUT ROWID";

const struct db_limits *db_default_limits(void) {
  static struct db_limits limits;
  size_t dirty = memory_for_buffer((size_t)tunables.commit_dirty_bytes), wal = (size_t)tunables.checkpoint_wal_bytes;
  limits = (struct db_limits){.commit_dirty = dirty,
                              .checkpoint_wal = wal,
                              .wal = wal + wal / 2,
                              .checkpoint_again = wal / 3,
                              .scarce = 128 << 20,
                              .defer_from = dirty / 4};
  return &limits;
}

static int on_wal(void *arg, sqlite3 *sql, const char *name, int pages) {
  struct db *d = arg;
  d->wal_bytes = (size_t)pages * DB_FRAME;
  d->wal_uncopied = true;
  return SQLITE_OK;
}

// Runs SQL without ending the process on an error, because every step of opening can fail on a damaged or foreign file.
static bool try_exec(struct db *d, const char *sql) {
  return sqlite3_exec(d->sql, sql, NULL, NULL, NULL) == SQLITE_OK;
}

static bool prepare_all(struct db *d) {
  const struct {
    sqlite3_stmt **to;
    const char *sql;
  } wanted[] = {
      {&d->begin, "BEGIN"},
      {&d->commit, "COMMIT"},
      {&d->set_meta, "INSERT OR REPLACE INTO meta VALUES (?, ?)"},
      {&d->get_meta, "SELECT value FROM meta WHERE name = ?"},
      {&d->page_count, "PRAGMA page_count"},
      {&d->first_meta, "SELECT 1 FROM meta LIMIT 1"},
  };
  for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
    if (*wanted[i].to) continue;
    if (sqlite3_prepare_v3(d->sql, wanted[i].sql, -1, SQLITE_PREPARE_PERSISTENT, wanted[i].to, NULL) != SQLITE_OK)
      return false;
  }
  return true;
}

static void read_size(struct db *d) {
  if (db_step(d, d->page_count)) d->file_bytes = sqlite3_column_int64(d->page_count, 0) * DB_PAGE;
  sqlite3_reset(d->page_count);
}

static bool is_new(const struct db *d) {
  struct stat st;
  return stat(d->path, &st) != 0 || st.st_size == 0;
}

static bool set_up(struct db *d, bool create, bool new) {
  sqlite3_busy_timeout(d->sql, BUSY_MS);
  sqlite3_extended_result_codes(d->sql, 1);
  if (!try_exec(d, "PRAGMA page_size = 4096; PRAGMA auto_vacuum = NONE")) return false;
  // A new file is not synced, which would block the event loop for 2 to 20 ms. The log can recreate the file until a
  // snapshot has made it durable.
  if (new && !try_exec(d, "PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF")) return false;
  if (!try_exec(d, "PRAGMA locking_mode = NORMAL; PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0;"
                   "PRAGMA secure_delete = OFF; PRAGMA temp_store = MEMORY; PRAGMA foreign_keys = OFF"))
    return false;
  if (create && !try_exec(d, create_meta)) return false;
  if (!try_exec(d, "PRAGMA synchronous = NORMAL")) return false;
  // An external reader can make the WAL grow. This limit shrinks the file again when the WAL restarts.
  char limit[60];
  (void)snprintf(limit, sizeof limit, "PRAGMA journal_size_limit = %zu", d->limits->wal);
  if (!try_exec(d, limit)) return false;
  sqlite3_wal_hook(d->sql, on_wal, d);
  if (new) d->fresh = true;
  return true;
}

size_t db_wal_file_bytes(const struct db *d) {
  char *name = string_new("%s-wal", d->path);
  struct stat st;
  size_t bytes = stat(name, &st) == 0 ? (size_t)st.st_size : 0;
  free(name);
  return bytes;
}

static void read_wal_size(struct db *d) {
  d->wal_bytes = db_wal_file_bytes(d);
  d->wal_tried = 0;
  d->wal_uncopied = false;
  // The commits of a killed process may never have been synced.
  if (d->wal_bytes) d->unsynced = true;
  if (!d->wal_bytes) d->named = false; // The WAL is about to be created, so its directory entry will need a sync.
  // A large WAL of an earlier process is released when the file is idle, even if nothing is written to it again.
  if (d->wal_bytes > (size_t)tunables.idle_wal_bytes) d->written = true;
  if (d->wal_bytes <= d->limits->wal || !d->limits->defer_until) return;
  // A bulk load has left this WAL. The replay must not wait for its checkpoint, which follows when the file is idle.
  db_allow_wal(d, d->wal_bytes);
  d->bulk_load = d->written = true;
}

static bool has_row(struct db *d, const char *sql, bool *has) {
  sqlite3_stmt *s = NULL;
  bool ok = sqlite3_prepare_v2(d->sql, sql, -1, &s, NULL) == SQLITE_OK;
  if (ok) {
    int rc = sqlite3_step(s);
    *has = rc == SQLITE_ROW;
    ok = rc == SQLITE_ROW || rc == SQLITE_DONE;
  }
  sqlite3_finalize(s);
  return ok;
}

// Checks whether the meta table exists, and also reads it. If the file's creation was never synced, a power loss may
// have destroyed any page, including that table's.
static bool has_meta(struct db *d, bool *has) {
  bool counted;
  return has_row(d, "SELECT 1 FROM sqlite_master WHERE name = 'meta'", has) &&
         (!*has || has_row(d, "SELECT count(*) FROM meta", &counted));
}

static void end_transaction(struct db *d) {
  d->txn = DB_IDLE;
  d->dirty_bytes = d->entry_bytes = 0;
  d->prepared = false;
  if (d->commit_mode == COMMIT_DEFERRED) d->commit_mode = COMMIT_WAS_DEFERRED;
}

// --- descriptors ---

// Opens as many descriptors as a database needs. Returns false, with none open and errno set, if it cannot.
static bool take_descriptors(int fds[DB_DESCRIPTORS]) {
  int n = 0;
  while (n < DB_DESCRIPTORS && (fds[n] = n ? fcntl(fds[0], F_DUPFD_CLOEXEC, 0) : open("/", O_PATH | O_CLOEXEC)) >= 0)
    n++;
  if (n == DB_DESCRIPTORS) return true;
  int code = errno;
  while (n) (void)close(fds[--n]);
  errno = code;
  return false;
}

static void release_descriptors(const int fds[DB_DESCRIPTORS]) {
  for (int n = 0; n < DB_DESCRIPTORS; n++) (void)close(fds[n]);
}

bool file_no_descriptors(void) {
  int fds[DB_DESCRIPTORS];
  if (!take_descriptors(fds)) return errno == EMFILE || errno == ENFILE;
  release_descriptors(fds);
  return false;
}

// --- opening and closing ---

// Separates the connection from `d` without closing it.
static void detach_connection(struct db *d) {
  sqlite3_stmt **all[] = {&d->begin, &d->commit, &d->set_meta, &d->get_meta, &d->page_count, &d->first_meta};
  for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
    sqlite3_finalize(*all[i]);
    *all[i] = NULL;
  }
  db_finalize_cached(d);
  if (d->in_memory) release_descriptors(d->reserved);
  d->in_memory = NULL;
  d->sql = NULL;
  d->wal_allowance = 0;
}

static void drop_connection(struct db *d) {
  sqlite3 *sql = d->sql;
  struct memory_db *memory = d->in_memory;
  detach_connection(d);
  if (memory)
    memory_db_release(memory);
  else
    sqlite3_close_v2(sql);
  d->bulk_load = false;
  end_transaction(d);
}

[[nodiscard]] static bool open_failed(struct db *d, struct error *err) {
  int code = d->sql ? sqlite3_errcode(d->sql) : SQLITE_NOMEM;
  error_set(err, code == SQLITE_CORRUPT || code == SQLITE_NOTADB ? ERR_UserDataInconsistent : ERR_InvalidPath,
            "%s: %s; %s", d->path, d->sql ? sqlite3_errmsg(d->sql) : "no memory", db_advice(code));
  drop_connection(d);
  return false;
}

bool db_open(struct db *d, bool create, struct error *err) {
  d->missing = false;
  if (!d->limits) d->limits = db_default_limits();
  if (!create && access(d->path, F_OK) != 0 && errno == ENOENT) {
    d->missing = true;
    return error_set(err, ERR_NonExistentPath, "%s: there is no such file", d->path);
  }
  bool new = create && is_new(d);
  int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | (create ? SQLITE_OPEN_CREATE : 0);
  page_cache_share(true);
  bool opened =
      sqlite3_open_v2(d->path, &d->sql, flags, wal_vfs_reading_ahead()) == SQLITE_OK && set_up(d, create, new);
  page_cache_share(false);
  if (!opened) return open_failed(d, err);
  bool has = false;
  if (!has_meta(d, &has)) return open_failed(d, err);
  if (!has) {
    d->missing = true;
    drop_connection(d);
    return error_set(err, ERR_NonExistentPath, "%s: the file is empty", d->path);
  }
  if (!prepare_all(d)) return open_failed(d, err);
  d->committed = (uint64_t)db_meta_i64(d, "applied", 0);
  d->identity = (uint64_t)db_meta_i64(d, "identity", 0);
  read_wal_size(d);
  read_size(d);
  return true;
}

bool db_open_in_memory(struct db *d, struct memory_pool *pool) {
  if (!take_descriptors(d->reserved)) return false;
  d->in_memory = memory_db_take(pool);
  d->sql = memory_db_connection(d->in_memory);
  d->missing = false;
  d->begin = db_prepare(d, "BEGIN");
  d->file_bytes = EMPTY_BYTES;
  d->dirty_bytes = NEW_FILE_BYTES;
  return true;
}

// Replaces a committed database in memory with a file. The pages go through the WAL in one transaction, so a crash leaves
// either all of them or an empty database.
static void create_file(struct db *d) {
  struct error err = {0};
  d->owner_ops->before_create(d->owner);
  d->owner_ops->closing(d->owner);
  struct memory_db *memory = d->in_memory;
  detach_connection(d);
  for (int ms = 0; !db_open(d, true, &err); ms += 10) {
    if (!file_no_descriptors() || ms >= BUSY_MS)
      log_fatal("STORAGE", "Failed to open a data file; exiting", "error:e", &err);
    (void)usleep(10000); // a thread of the pool has taken a reserved descriptor for a moment
  }
  sqlite3_backup *copy = sqlite3_backup_init(d->sql, "main", memory_db_connection(memory), "main");
  int rc = copy ? sqlite3_backup_step(copy, -1) : SQLITE_ERROR;
  if (sqlite3_backup_finish(copy) != SQLITE_OK || rc != SQLITE_DONE) db_fatal(d, "writing a new file");
  memory_db_release(memory);
  d->committed = d->applied;
  d->identity = (uint64_t)db_meta_i64(d, "identity", 0);
  d->wal_bytes = db_wal_file_bytes(d);
  read_size(d);
}

void db_close(struct db *d, bool checkpoint) {
  if (!d->sql) return;
  db_commit(d);
  if (d->owner_ops) d->owner_ops->closing(d->owner);
  if (checkpoint) {
    if (d->wal_bytes) db_sync_names(d); // The checkpoint of an empty WAL does not write to the file.
  } else {
    sqlite3_db_config(d->sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
  }
  drop_connection(d);
  if (checkpoint) {
    d->wal_bytes = 0;
    d->unsynced = false;
  }
}

void db_discard(struct db *d) {
  d->txn = DB_IDLE; // SQLite rolls back
  db_close(d, false);
}

void db_free(struct db *d) {
  free(d->path);
  d->path = NULL;
}

// --- the position in the log ---

bool db_follow_position(struct db *d) {
  uint64_t applied = (uint64_t)db_meta_i64(d, "applied", 0);
  struct entry_prefix stored = {(uint64_t)db_meta_i64(d, "partialEntry", 0),
                                (uint32_t)db_meta_i64(d, "partialChanges", 0)};
  bool further = applied > d->applied;
  if (further) d->applied = applied;
  if (stored.entry <= d->applied || stored.entry < d->partial.entry) return further;
  if (stored.entry == d->partial.entry && stored.changes <= d->partial.changes) return further;
  d->partial = stored;
  return true;
}

uint64_t db_newest_entry(const struct db *d) {
  return d->partial.entry > d->applied ? d->partial.entry : d->applied;
}

// --- transactions ---

void db_check_state(const struct db *d) {
  bool writes = d->txn == DB_WRITE;
  INVARIANT(d->sql || (d->txn == DB_IDLE && !d->wal_allowance));
  INVARIANT(writes || (!d->in_memory && d->commit_mode != COMMIT_DEFERRED && !d->prepared && !d->entry));
  INVARIANT(!d->entry || (d->entry > d->applied && !d->prepared));
  INVARIANT(d->checkpoint == CHECKPOINT_NONE || d->pins);
  INVARIANT_SLOW(writes || !d->dirty_bytes);
  INVARIANT_SLOW(d->committed <= d->applied);
  INVARIANT_SLOW(!writes || sqlite3_get_autocommit(d->sql) == 0);
}

void db_read(struct db *d) {
  if (d->txn != DB_IDLE) return;
  if (d->rests) d->wake(d->store, d);
  db_run(d, d->begin);
  d->txn = DB_READ;
}

void db_write(struct db *d) {
  d->prepared = false;
  if (d->txn == DB_WRITE) return;
  if (d->rests) d->wake(d->store, d);
  // If another process, such as the sqlite3 shell, has changed the file since a read transaction began, SQLite does not
  // let that transaction write. Writing therefore begins in a new one.
  if (d->txn == DB_READ) db_run(d, d->commit);
  // SQLite waits for the write lock only at the start of a transaction, and not if a read transaction begins to write.
  db_run(d, db_cached(d, "BEGIN IMMEDIATE"));
  d->txn = DB_WRITE;
  d->since_ms = clock_mono_ms();
}

void db_prepare_commit(struct db *d) {
  if (d->prepared) return;
  if (d->in_memory && !(memory_db_finish(d->in_memory) && try_exec(d, create_meta) && prepare_all(d)))
    db_fatal(d, "completing a new file");
  if (d->owner_ops) d->owner_ops->before_commit(d->owner);
  if (d->stamp) d->stamp(d->store, d);
  db_meta_set_i64(d, "applied", (int64_t)d->applied);
  if (d->partial.entry > d->applied) {
    db_meta_set_i64(d, "partialEntry", (int64_t)d->partial.entry);
    db_meta_set_i64(d, "partialChanges", d->partial.changes);
  }
  d->prepared = true;
}

void db_commit(struct db *d) {
  if (d->txn == DB_IDLE) return;
  bool wrote = d->txn == DB_WRITE;
  if (wrote) {
    db_prepare_commit(d);
    d->committed = d->applied;
    if (d->commit_mode == COMMIT_WAS_DEFERRED) d->commit_mode = COMMIT_PROMPT;
    read_size(d);
  }
  db_run(d, d->commit);
  end_transaction(d);
  if (!wrote) return;
  if (d->in_memory) create_file(d);
  d->unsynced = true;
  // No fiber can start a checkpoint while an entry group is applied, and one in the event loop could cause an election.
  if (d->awaits_pool) return;
  if (db_wal_past(d, db_wal_limit(d)) && d->checkpoint == CHECKPOINT_NONE && d->wal_bytes <= room_left(d->path))
    db_checkpoint(d);
}

// The WAL reaches its allowance before a checkpoint begins, and the commit that exceeds it can be twice as large.
size_t db_wal_limit(const struct db *d) {
  return d->limits->wal + 3 * d->wal_allowance;
}

bool db_wal_past(const struct db *d, size_t limit) {
  return d->wal_bytes > limit && (!d->wal_tried || d->wal_bytes >= d->wal_tried + d->limits->checkpoint_again);
}

bool db_due(const struct db *d, int64_t now_ms) {
  if (d->commit_mode == COMMIT_DEFERRED) return false; // policy_next_due() decides
  if (d->txn == DB_WRITE)
    return d->dirty_bytes >= d->limits->commit_dirty || now_ms - d->since_ms >= tunables.commit_ms;
  // A read transaction is always due, because ending it costs nothing and it keeps the WAL from restarting.
  return d->txn == DB_READ;
}

void db_checkpoint(struct db *d) {
  int frames = 0, copied = 0;
  d->awaits_pool = d->wal_uncopied = false;
  db_sync_names(d);
  int rc = sqlite3_wal_checkpoint_v2(d->sql, NULL, SQLITE_CHECKPOINT_PASSIVE, &frames, &copied);
  if (rc != SQLITE_OK && (rc & 0xff) != SQLITE_BUSY) db_fatal(d, "checkpoint");
  bool all = rc == SQLITE_OK && frames == copied;
  d->wal_tried = all ? 0 : d->wal_bytes;
  if (all) d->wal_bytes = 0; // the next write restarts the WAL
}

void db_truncate_wal(struct db *d) {
  if (d->txn != DB_IDLE || d->wal_bytes) return;
  sqlite3_busy_timeout(d->sql, 0); // the loop waits for no reader
  int rc = sqlite3_wal_checkpoint_v2(d->sql, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
  sqlite3_busy_timeout(d->sql, BUSY_MS);
  if (rc != SQLITE_OK && (rc & 0xff) != SQLITE_BUSY) db_fatal(d, "truncating the WAL");
}

void db_allow_wal(struct db *d, size_t bytes) {
  if (d->wal_allowance == bytes) return;
  d->wal_allowance = bytes;
  db_execf(d, "PRAGMA journal_size_limit = %lld", (long long)db_wal_limit(d));
}

void db_access_page(struct db *d) {
  db_run(d, d->first_meta);
}

// --- fsync ---

int file_open_wal(const char *path) {
  char *name = string_new("%s-wal", path);
  int fd = open(name, O_RDONLY | O_CLOEXEC);
  free(name);
  return fd;
}

void file_sync(const char *path) {
  if (!sync_files) return;
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  // Client connections may briefly use all descriptors. The sync cannot be skipped, so it waits for one.
  for (int ms = 0; fd < 0 && (errno == EMFILE || errno == ENFILE) && ms < BUSY_MS; ms += 10) {
    (void)usleep(10000);
    fd = open(path, O_RDONLY | O_CLOEXEC);
  }
  if (fd < 0 && errno == ENOENT) return;
  if (fd < 0 || fsync(fd) != 0) {
    log_fatal("STORAGE", "fsync failed; exiting", "path:s error:s advice:s", path, strerror(errno),
              "check the device and start again, nothing acknowledged is lost");
  }
  (void)close(fd);
}

void file_sync_directory(const char *path) {
  char *directory = string_new("%s", path);
  char *slash = strrchr(directory, '/');
  if (slash) *slash = 0;
  file_sync(slash ? directory : ".");
  free(directory);
}

void db_sync_names(struct db *d) {
  if (d->named) return;
  file_sync_directory(d->path);
  d->named = true;
}

void db_sync_wal(struct db *d) {
  db_sync_names(d); // Otherwise a power loss could remove the whole WAL.
  char *name = string_new("%s-wal", d->path);
  file_sync(name);
  free(name);
}
