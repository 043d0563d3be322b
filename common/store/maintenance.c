// The store's background work: commits that are due, checkpoints, snapshots and the removal of files.
//
// A checkpoint copies a WAL into its database file. The thread pool does that on a second connection, in PASSIVE mode
// so that no writer waits, and it copies what was committed when it began. SQLite restarts a WAL only if it is
// completely copied and has no reader, so under steady writes the WAL would grow forever. When little is left to copy,
// entries are therefore held back during one more pass (backpressure.h). The event loop then ends its transaction and
// finds nothing left to copy. It thus never waits for an fsync, which takes 10 ms at best and half a second on a busy
// disk.
//
// A WAL's file keeps its size while the database is being written, because overwriting is faster than extending. It is
// truncated when the database is idle. It is also truncated if the disk is nearly full, because a member that rejects
// writes for lack of space would otherwise keep that space itself.
//
// A small file that is written slowly is never idle, and its WAL would grow to the general limit too. Such a WAL gets an
// early checkpoint. There is at most one in five seconds, and none while a heavy load causes checkpoints more often.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/store/files/disk_space.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/wal_vfs.h"
#include "common/store/internal.h"
#include "common/store/mvcc/shared_versions.h"

enum {
  POOL_PASSES = 3, // the most passes over one WAL before the final one; writers are throttled during the last of them
  // How long a measurement of the free space is reused. The reserve exceeds what can be written in that time.
  FREE_MS = 10,
  ROOM_MS = 100,        // how often a snapshot checks whether disk space is available again
  GIVE_BACK = 64 << 10, // a smaller WAL is not truncated, because there may be hundreds and each frees little
  SMALL_WAL = 1 << 20,  // up to this size, a checkpoint is assumed to need as much space as the whole WAL
  GIVE_BACK_MS = 1000,  // the interval between truncations of the WALs while the disk is nearly full
  // The most that may be left for the final pass, during which no entry is applied. It takes a few milliseconds and an
  // fsync.
  LAST_PASS = 2 << 20,
};

// Returns a copy of the list of databases that stays valid over yields. They are not pinned, because the number of open
// files would otherwise grow without a limit during a long pass.
static struct db **list_all(struct store *s, size_t *n) {
  *n = 0;
  for (struct db *d = s->all; d; d = d->next) ++*n;
  struct db **list = object_new((*n + 1) * sizeof(*list));
  size_t at = 0;
  for (struct db *d = s->all; d; d = d->next) {
    d->lists++;
    list[at++] = d;
  }
  return list;
}

static void release_list(struct db **list, size_t n) {
  for (size_t i = 0; i < n; i++) {
    INVARIANT(list[i]->lists > 0);
    list[i]->lists--;
  }
  free(list);
}

// --- checkpoints ---

struct checkpoint_job {
  const char *path;
  bool last;      // no other connection is open, so closing this one removes the WAL
  bool new_names; // the directory must be synced first; see db_sync_names()
  bool guarded;   // the WAL may be fully copied, and the event loop may commit during the job
  int mode;       // of sqlite3_wal_checkpoint_v2(); 0 is PASSIVE
  int rc, wal_frames, copied_frames;
};

// SQLite up to 3.51.2 can damage a file if a checkpoint starts on a fully copied WAL while another connection's commit
// resets that WAL. A reader prevents this. If the WAL is fully copied, the reader keeps the checkpoint from writing to the
// file. Otherwise, it keeps the WAL from being reset.
static int open_guard(const char *path, sqlite3 **guard) {
  int rc = sqlite3_open_v2(path, guard, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, wal_vfs());
  if (rc == SQLITE_OK) rc = sqlite3_db_config(*guard, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
  return rc == SQLITE_OK ? sqlite3_exec(*guard, "BEGIN; PRAGMA schema_version", NULL, NULL, NULL) : rc;
}

static void run_checkpoint(void *arg) {
  struct checkpoint_job *j = arg;
  sqlite3 *sql = NULL, *guard = NULL;
  if (j->new_names) file_sync_directory(j->path);
  j->rc = sqlite3_open_v2(j->path, &sql, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, wal_vfs());
  if (j->rc == SQLITE_OK)
    j->rc = sqlite3_exec(sql, "PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0", NULL, NULL, NULL);
  if (j->rc == SQLITE_OK && j->guarded) j->rc = open_guard(j->path, &guard);
  if (j->rc == SQLITE_OK) j->rc = sqlite3_wal_checkpoint_v2(sql, NULL, j->mode, &j->wal_frames, &j->copied_frames);
  // Without a free descriptor, try again later.
  if ((j->rc & 0xff) == SQLITE_CANTOPEN && file_no_descriptors()) j->rc = SQLITE_BUSY;
  sqlite3_close_v2(guard);
  if (!j->last && sql) sqlite3_db_config(sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
  sqlite3_close_v2(sql);
}

static void check_job(const struct db *d, const struct checkpoint_job *j) {
  if (j->rc == SQLITE_OK || (j->rc & 0xff) == SQLITE_BUSY || !d->sql) return;
  log_fatal("STORAGE", "A checkpoint failed; exiting", "path:s code:d error:s advice:s", d->path, j->rc,
            sqlite3_errstr(j->rc), "check the disk's space and health and start again, nothing acknowledged is lost");
}

// Runs one checkpoint pass in the thread pool, and returns how many bytes were written meanwhile.
static size_t pool_pass(struct operation *op, struct store *s, struct db *d) {
  policy_commit(op, s, d); // Commit first, so that the pass can copy everything.
  if (!d->sql || !d->wal_bytes) return 0;
  size_t before = d->wal_bytes;
  struct checkpoint_job j = {.path = d->path, .new_names = !d->named, .guarded = !d->wal_uncopied && !s->holds};
  op_run_in_pool(op, run_checkpoint, &j);
  if (j.copied_frames >= 0 && (size_t)j.copied_frames * DB_FRAME >= d->wal_bytes) d->wal_uncopied = false;
  if (j.new_names) d->named = true;
  check_job(d, &j);
  return (d->wal_bytes > before ? d->wal_bytes - before : 0) + d->dirty_bytes;
}

// An entry group can grow a WAL far beyond its limit. The next commit would truncate the file in the event loop, which
// takes up to a millisecond for each megabyte. Entries must be held, and the WAL must have been copied.
static void truncate_oversized_wal(struct operation *op, struct store *s, struct db *d, size_t most) {
  if (d->awaits_pool) most = BSON_MIN(most, db_wal_limit(d));
  if (!d->sql || db_wal_file_bytes(d) <= most) return;
  scans_save_all(s);
  db_commit(d); // ends a read transaction, which would keep the WAL in use
  struct checkpoint_job j = {.path = d->path, .mode = SQLITE_CHECKPOINT_TRUNCATE};
  op_run_in_pool(op, run_checkpoint, &j);
  check_job(d, &j);
}

static void checkpoint_open(struct operation *op, struct store *s, struct db *d, size_t most) {
  for (int pass = 0; pass < POOL_PASSES && d->sql; pass++) {
    if (pass == POOL_PASSES - 1) d->checkpoint = CHECKPOINT_THROTTLED;
    if (pool_pass(op, s, d) <= LAST_PASS) break;
  }
  d->checkpoint = CHECKPOINT_RUNNING;
  scans_save_all(s);
  if (!d->sql) return; // The file was dropped meanwhile.
  s->holds = true;
  (void)pool_pass(op, s, d);
  truncate_oversized_wal(op, s, d, most);
  s->holds = false;
  scans_save_all(s);
  if (!d->sql) return;
  db_commit(d);
  db_checkpoint(d);
}

// Checkpoints a database that was closed without a checkpoint, and thus still has a WAL.
static void checkpoint_closed(struct operation *op, struct db *d) {
  struct checkpoint_job j = {.path = d->path, .last = true, .new_names = true, .guarded = true};
  op_run_in_pool(op, run_checkpoint, &j);
  d->wal_uncopied = false;
  check_job(d, &j);
  // If the database was opened again meanwhile, the new connection tracks its WAL.
  if (d->sql || j.rc != SQLITE_OK) return;
  d->wal_bytes = 0;
  // An outside reader can keep the checkpoint from copying, and then the WAL still needs its fsync.
  if (j.copied_frames == j.wal_frames && !db_wal_file_bytes(d)) d->unsynced = false;
}

// Begins the checkpoint of `d`, or ends the running one if `d` is NULL.
static void set_checkpointed(struct store *s, struct db *d) {
  INVARIANT(!d != !s->checkpointed);
  if (d) store_wake_db(s, d);
  (d ? d : s->checkpointed)->checkpoint = d ? CHECKPOINT_RUNNING : CHECKPOINT_NONE;
  s->checkpointed = d;
}

// Also truncates the WAL's file if it has more than `most` bytes.
static void checkpoint(struct operation *op, struct store *s, struct db *d, size_t most) {
  int64_t start = clock_mono_ms();
  int64_t wal = (int64_t)d->wal_bytes;
  d->pins++;
  set_checkpointed(s, d);
  if (d->sql) {
    s->delays_bulk = d->commit_mode != COMMIT_PROMPT;
    checkpoint_open(op, s, d, most);
    s->delays_bulk = false;
    s->wasteful_since_ms = 0;
  } else {
    checkpoint_closed(op, d);
  }
  set_checkpointed(s, NULL);
  d->pins--;
  log_debug("STORAGE", "Checkpoint", "path:s walBytes:l millis:l", d->path, wal, clock_mono_ms() - start);
}

void store_checkpoint(struct operation *op, struct store *s, struct db *d) {
  checkpoint(op, s, d, SIZE_MAX);
}

// Returns how much a checkpoint adds to the file. The pages that the file already has are overwritten.
static size_t growth_bytes(const struct db *d) {
  struct stat st;
  if (d->wal_bytes <= SMALL_WAL || stat(d->path, &st) != 0) return d->wal_bytes;
  int64_t allocated = st.st_blocks * 512 < st.st_size ? st.st_blocks * 512 : st.st_size;
  size_t missing = d->file_bytes > allocated ? (size_t)(d->file_bytes - allocated) : 0;
  return missing < d->wal_bytes ? missing : d->wal_bytes;
}

// Limits an estimate of dirty bytes, which can be far too high, by the pages that the cache really holds. The margin
// covers the pages that a commit itself changes.
static uint64_t confirmed_dirty(uint64_t estimate) {
  uint64_t most = (uint64_t)page_cache_stats().pinned_pages * DB_FRAME + FULL_BYTES;
  return estimate < most ? estimate : most;
}

// Returns the bytes that the open transactions will add to the WALs.
static uint64_t uncommitted_bytes(const struct store *s) {
  uint64_t bytes = 0, new_files = 0;
  for (const struct db *d = s->awake; d; d = d->next_awake) *(d->in_memory ? &new_files : &bytes) += d->dirty_bytes;
  return confirmed_dirty(bytes) + new_files;
}

static void count_uncopied(struct store *s) {
  s->uncopied_bytes = s->wal_bytes = uncommitted_bytes(s) + s->rested_wal_bytes;
  for (const struct db *d = s->awake; d; d = d->next_awake) {
    s->uncopied_bytes += growth_bytes(d);
    s->wal_bytes += d->wal_bytes;
  }
}

// Returns true if the disk has space for the checkpoint. A checkpoint that meets a full disk waits and blocks all other
// maintenance, so one that may not fit is not started. The member thus keeps serving reads even if another process
// fills the disk.
static bool fits(const struct store *s, const struct db *d) {
  return growth_bytes(d) + confirmed_dirty(d->dirty_bytes) <= room_left(s->dbpath);
}

static bool needs_checkpoint(const struct store *s, const struct db *d) {
  return (d->sql ? db_wal_past(d, policy_checkpoint_bytes(d)) : d->wal_bytes > 0) && fits(s, d);
}

static void run_checkpoints(struct operation *op, struct store *s) {
  struct db *first = s->awake;
  while (first && !needs_checkpoint(s, first)) first = first->next_awake;
  if (!first) return;
  size_t n;
  struct db **list = list_all(s, &n);
  struct error err;
  for (size_t i = 0; i < n && op_check(op, &err); i++) {
    if (needs_checkpoint(s, list[i])) store_checkpoint(op, s, list[i]);
  }
  release_list(list, n);
}

static void give_wals_back(struct operation *op, struct store *s) {
  int64_t now = clock_mono_ms();
  if (now < s->give_back_ms || store_free_bytes(s) >= s->limits.scarce) return;
  s->give_back_ms = now + GIVE_BACK_MS;
  size_t n;
  struct db **list = list_all(s, &n);
  for (size_t i = 0; i < n; i++) {
    struct db *d = list[i];
    if (!d->sql || db_wal_file_bytes(d) <= GIVE_BACK || !fits(s, d)) continue;
    store_checkpoint(op, s, d);
    if (d->sql) db_truncate_wal(d);
  }
  release_list(list, n);
  s->gave_back_ms = now;
}

// Frees the kernel's cached pages of a WAL, which is most of the work of truncating it.
static void forget_cached_wal(void *path) {
  int fd = file_open_wal(path);
  if (fd < 0) return;
  (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  (void)close(fd);
}

// Returns the size that the WAL of a slowly written file may reach.
static size_t modest_wal_bytes(const struct db *d) {
  return (size_t)BSON_MAX(d->file_bytes / 4, tunables.idle_wal_bytes);
}

// Returns the open database whose WAL exceeds that size most, or NULL.
static struct db *most_wasteful(const struct store *s) {
  struct db *found = NULL;
  size_t most = 0;
  for (struct db *d = s->awake; d; d = d->next_awake) {
    if (!d->sql || d->commit_mode != COMMIT_PROMPT || !db_wal_past(d, modest_wal_bytes(d) + most)) continue;
    most = d->wal_bytes - modest_wal_bytes(d);
    found = d;
  }
  return found;
}

static void checkpoint_early(struct operation *op, struct store *s, int64_t now_ms) {
  enum { CHECKPOINTS_PER_IDLE_TIME = 6 };
  struct db *d = most_wasteful(s);
  if (!d || !s->wasteful_since_ms) s->wasteful_since_ms = d ? now_ms : 0;
  if (!d || now_ms - s->wasteful_since_ms < tunables.idle_ms / CHECKPOINTS_PER_IDLE_TIME || !fits(s, d)) return;
  // If most of the WAL's file is unused, it is left over from a heavier load.
  checkpoint(op, s, d, 2 * d->wal_bytes);
}

static bool is_idle(const struct db *d, int64_t now_ms) {
  return d->sql && d->written_ms && !d->written && now_ms - d->written_ms >= tunables.idle_ms;
}

void store_release_idle_wal(struct operation *op, struct store *s, int64_t now_ms) {
  struct db *d = s->awake;
  for (; d; d = d->next_awake) {
    if (!is_idle(d, now_ms)) continue;
    d->written_ms = 0; // one attempt for each idle period
    if (db_wal_file_bytes(d) > (size_t)tunables.idle_wal_bytes && fits(s, d)) break;
    db_allow_wal(d, 0);
  }
  if (!d) return;
  d->pins++;
  // The file is idle, so one pass normally copies everything, and no write has to be held.
  set_checkpointed(s, d);
  (void)pool_pass(op, s, d);
  op_run_in_pool(op, forget_cached_wal, d->path);
  set_checkpointed(s, NULL);
  scans_save_all(s);
  if (d->sql && !d->written && d->txn != DB_WRITE) {
    db_commit(d);
    if (d->wal_bytes) db_checkpoint(d);
    db_truncate_wal(d);
    db_allow_wal(d, 0);
  }
  d->pins--;
}

// --- removal ---

static void unlink_job(void *arg) {
  removal_unlink(arg);
}

static void run_removals(struct operation *op, struct store *s) {
  if (!s->removals) return;
  if (db_has_transaction(&s->catalog)) db_commit(&s->catalog);
  uint64_t durable = s->catalog.applied;
  struct sync_job j = {0};
  sync_add_wal(&s->catalog, &j);
  op_run_in_pool(op, sync_run, &j);
  sync_free(&j);
  struct removal *gone = removal_begin(s, durable);
  struct error err;
  op_run_in_pool(op, unlink_job, gone);
  while (gone) { // End the removals one by one and yield in between, because some of the files are closed only now.
    struct removal *r = gone;
    gone = r->next;
    r->next = NULL;
    removal_end(r);
    (void)op_yield_if_due(op, &err);
  }
}

// --- periodic maintenance and snapshots ---

// Checkpoints follow each commit at once, before the next transaction has collected pages that they would have to commit.
static void commit_deferred(struct operation *op, struct store *s) {
  int64_t start = clock_mono_ms();
  for (size_t n = s->n_known; n; n--) { // bounded, because other maintenance is waiting
    struct db *d = policy_next_due(s, start);
    if (!d) return;
    d->pins++;
    policy_commit(op, s, d);
    if (needs_checkpoint(s, d) && d->sql) store_checkpoint(op, s, d);
    policy_start_writeback(op, d);
    d->pins--;
  }
}

// Returns true if no later tick has anything to do for the database, unless it is used or closed.
static bool may_rest(const struct db *d) {
  size_t small = (size_t)tunables.idle_wal_bytes;
  if (!d->sql) return !d->wal_bytes;
  if (d->txn != DB_IDLE || d->written || d->wal_allowance) return false;
  return d->wal_bytes <= BSON_MIN(small, d->limits->checkpoint_wal) &&
         (!d->written_ms || db_wal_file_bytes(d) <= small);
}

static void rest_idle_files(struct store *s) {
  for (struct db *d = s->awake, *next; d; d = next) {
    next = d->next_awake;
    if (!may_rest(d)) continue;
    if (d->sql) d->written_ms = 0; // It has no WAL to release when it becomes idle.
    store_rest_db(s, d);
  }
}

// The caller holds the mutex `maintenance`, so no checkpoint runs and nothing holds entries back.
static void check_state(const struct store *s) {
  size_t known = 0, open = 0, awake = 0;
  INVARIANT(!s->entry && !s->holds && !s->delays_bulk && !s->checkpointed);
  for (const struct db *d = s->awake; d; d = d->next_awake) {
    db_check_state(d);
    INVARIANT(d->checkpoint == CHECKPOINT_NONE && !d->entry);
  }
  if (!slow_invariants) return;
  for (const struct db *d = s->all; d; d = d->next) {
    INVARIANT(!d->rests || (d->txn == DB_IDLE && d->wal_bytes == d->rested_wal_bytes));
    known++;
    awake += !d->rests;
    open += d->sql && d != &s->catalog && d != &s->internal;
  }
  INVARIANT(known == s->n_known);
  INVARIANT(awake == s->n_awake && open == s->n_open);
}

void store_tick(struct operation *op, struct store *s) {
  struct error err = {0};
  if (s->maintenance.held || !store_may_commit(s) || !mutex_lock(op, &s->maintenance, &err)) return;
  store_commit_due(s, clock_mono_ms());
  commit_deferred(op, s);
  (void)store_write_pending(op, s, clock_mono_ms());
  run_checkpoints(op, s);
  checkpoint_early(op, s, clock_mono_ms());
  store_release_idle_wal(op, s, clock_mono_ms());
  count_uncopied(s);
  give_wals_back(op, s);
  count_uncopied(s);
  run_removals(op, s);
  ids_purge(s);
  history_trim(&s->history, (uint64_t)(clock_wall_ms() / 1000 - HISTORY_SECONDS) << 32);
  shared_parts_trim(s);
  store_adapt_open(s);
  policy_release_memory(op, s, clock_mono_ms());
  rest_idle_files(s);
  check_state(s);
  mutex_unlock(&s->maintenance);
}

void store_complete_indexes(struct operation *op, struct store *s) {
  struct error err = {0};
  s->policy.completions++;
  for (bool more = true; more && op_check(op, &err) && mutex_lock(op, &s->maintenance, &err);) {
    more = store_write_pending(op, s, clock_mono_ms());
    if (more) run_checkpoints(op, s);
    mutex_unlock(&s->maintenance);
  }
  s->policy.completions--;
}

// Durably records in the catalog that all files have the entries up to `index`. This must precede the log's own record
// of the snapshot (pairing.h).
static void record_snapshot(struct operation *op, struct store *s, uint64_t index, const bson_t *manifest) {
  struct sync_job j = {0};
  scans_save_all(s);
  INVARIANT(!s->entry);
  s->snapshot = index;
  pairing_write_manifest(s, manifest);
  db_commit(&s->catalog);
  sync_add_wal(&s->catalog, &j);
  op_run_in_pool(op, sync_run, &j);
  sync_free(&j);
}

static bool mark_directory(void *ctx, const void *key, size_t len, void *value) {
  ((struct collection_core *)value)->new_files = true;
  return true;
}

uint64_t store_snapshot(struct operation *op, struct store *s) {
  struct error err = {0};
  while (!store_may_commit(s))
    if (!op_sleep(op, ROOM_MS, &err)) return 0;
  if (!mutex_lock(op, &s->maintenance, &err)) return 0;
  uint64_t index = s->applied;
  s->patched_bytes = 0;
  size_t n;
  struct db **list = list_all(s, &n);
  struct sync_job j = {0};
  bson_t manifest = BSON_INITIALIZER;
  bool all = true;
  for (size_t i = 0; i < n && all; i++) {
    list[i]->pins++;
    policy_commit(op, s, list[i]);
    if (list[i]->bulk_load && needs_checkpoint(s, list[i])) store_checkpoint(op, s, list[i]);
    list[i]->pins--;
    sync_add_database(list[i], &j);
    pairing_list_file(s, list[i], &manifest);
    all = op_yield_if_due(op, &err);
  }
  if (all) sync_add_directories(s, &j);
  all = all && sync_in_pool(op, &j, &err);
  if (all) {
    record_snapshot(op, s, index, &manifest);
  } else {
    // The snapshot was interrupted before the end of its sync, so every file must be synced by the next one.
    for (size_t i = 0; i < n; i++) list[i]->fresh = list[i]->unsynced = true;
    map_each(s->by_uuid, mark_directory, NULL);
  }
  release_list(list, n);
  bson_destroy(&manifest);
  sync_free(&j);
  mutex_unlock(&s->maintenance);
  return all ? index : 0;
}

uint64_t store_free_bytes(struct store *s) {
  int64_t now = clock_mono_ms();
  if (now > s->free_ms + FREE_MS) {
    s->free_bytes = room_left(s->dbpath);
    s->free_ms = now;
  }
  return s->free_bytes > s->uncopied_bytes ? s->free_bytes - s->uncopied_bytes : 0;
}

bool store_is_full(struct store *s) {
  return store_free_bytes(s) < s->limits.scarce && s->free_bytes < uncommitted_bytes(s) + FULL_BYTES;
}

// The measurement is kept, so that store_is_full() cannot contradict it.
bool store_may_commit(struct store *s) {
  s->free_bytes = room_left(s->dbpath);
  s->free_ms = clock_mono_ms();
  return s->free_bytes >= uncommitted_bytes(s) + FULL_BYTES / 4;
}
