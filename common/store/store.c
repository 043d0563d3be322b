// Opens and closes a member's data directory.
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/store/files/disk_space.h"
#include "common/store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/store/files/copy.h"
#include "common/store/files/page_cache.h"
#include "common/store/internal.h"
#include "common/store/mvcc/shared_versions.h"

// --- the directory ---

[[nodiscard]] static bool check_directory(const char *path, struct error *err) {
  struct stat st;
  if (stat(path, &st) != 0) {
    return error_set(err, ERR_NonExistentPath,
                     "%s: the data directory cannot be found (%s): create it, or choose another --dbpath", path,
                     strerror(errno));
  }
  if (!S_ISDIR(st.st_mode))
    return error_set(err, ERR_InvalidPath, "%s: not a directory: choose another --dbpath", path);
  if (access(path, R_OK | W_OK | X_OK) == 0) return true;
  return error_set(
      err, ERR_InvalidPath,
      "%s: user %ld may not write to the data directory (%s), which belongs to user %ld: give it to %ld (chown -R), or "
      "start as its owner (--user in a container)",
      path, (long)geteuid(), strerror(errno), (long)st.st_uid, (long)geteuid());
}

// Locks the data directory. The lock is held while its descriptor is open, so it is released however the process ends.
[[nodiscard]] static bool lock_directory(struct store *s, struct error *err) {
  char *path = string_new("%s/store.lock", s->base);
  s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  bool locked = s->lock_fd >= 0 && flock(s->lock_fd, LOCK_EX | LOCK_NB) == 0;
  if (locked) {
    char pid[24];
    int n = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    if (ftruncate(s->lock_fd, 0) != 0 || pwrite(s->lock_fd, pid, (size_t)n, 0) != n) locked = false;
    if (!locked) error_set(err, ERR_InvalidPath, "%s: cannot be written: %s", path, strerror(errno));
  } else if (s->lock_fd >= 0 && errno == EWOULDBLOCK) {
    char pid[24] = "";
    ssize_t n = pread(s->lock_fd, pid, sizeof pid - 1, 0);
    if (n > 0) pid[strcspn(pid, "\n")] = 0;
    error_set(err, ERR_LockBusy,
              "%s: the data directory is in use by another process (pid %s): stop it, or choose another --dbpath",
              s->base, pid[0] ? pid : "unknown");
  } else if (errno == ENOSPC || errno == EDQUOT) {
    error_set(err, ERR_InvalidPath, "%s: cannot be created (%s): free some space or inodes, and start again", path,
              strerror(errno));
  } else {
    error_set(err, ERR_InvalidPath,
              "%s: user %ld cannot open the lock file (%s): give the data directory to %ld (chown -R), or start as its "
              "owner (--user in a container)",
              path, (long)geteuid(), strerror(errno), (long)geteuid());
  }
  free(path);
  return locked;
}

// Earlier versions created files that every user could read. Collections and later generations are in directories of
// mode 700. The data directory itself keeps its mode, because it may be shared, like /tmp.
static void close_files_to_others(const char *path) {
  DIR *dir = opendir(path);
  if (!dir) return;
  for (struct dirent *e; (e = readdir(dir));) {
    static const char *const own[] = {"catalog.sqlite", "internal.sqlite", "raft.sqlite", "local."};
    struct stat about;
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
      if (strncmp(e->d_name, own[i], strlen(own[i])) != 0) continue;
      if (fstatat(dirfd(dir), e->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(about.st_mode) &&
          about.st_mode & (S_IRWXG | S_IRWXO) && fchmodat(dirfd(dir), e->d_name, about.st_mode & S_IRWXU, 0) != 0)
        log_warn("STORAGE", "Failed to make a file private to its owner", "file:s error:s", e->d_name, strerror(errno));
    }
  }
  (void)closedir(dir);
}

// --- internal.sqlite ---

static bool save_tables(void *ctx, const void *key, size_t len, void *value) {
  struct collection_core *c = value;
  for (size_t i = 0; c->internal && i < c->n_files; i++) table_save(&c->files[i]->table);
  return true;
}

static bool finalize_tables(void *ctx, const void *key, size_t len, void *value) {
  struct collection_core *c = value;
  for (size_t i = 0; c->internal && i < c->n_files; i++) table_finalize(&c->files[i]->table);
  return true;
}

static void save_internal(void *owner) {
  map_each(((struct store *)owner)->by_uuid, save_tables, NULL);
}

static void close_internal(void *owner) {
  map_each(((struct store *)owner)->by_uuid, finalize_tables, NULL);
}

[[nodiscard]] static bool open_internal(struct store *s, struct error *err) {
  static const struct db_owner ops = {.before_commit = save_internal, .closing = close_internal};
  struct db *d = &s->internal;
  d->owner_ops = &ops;
  d->owner = s;
  // Before the first snapshot, the log has all entries, so the file can be created again.
  bool may_create = s->snapshot == 0;
  if (!db_open(d, false, err)) {
    bool damaged = err->code == ERR_UserDataInconsistent;
    if (d->missing && !may_create)
      return error_set(err, ERR_UserDataInconsistent,
                       "%s: the file is missing or empty: restore the data directory, or empty it and let this member "
                       "sync from its set",
                       d->path);
    if (!may_create || (!d->missing && !damaged)) return false;
    if (damaged) unlink_database(d->path);
    if (!db_open(d, true, err)) return false;
  }
  *err = (struct error){0};
  d->applied = (uint64_t)db_meta_i64(d, "applied", 0);
  d->fresh = may_create;
  store_add_db(s, d);
  return pairing_check_file(s, d, err);
}

// --- opening ---

static void take_maximum(uint64_t *to, uint64_t n) {
  if (n > *to) *to = n;
}

bool store_load(struct store *s, struct error *err) {
  // The directory also counts as fresh if a crash has interrupted the first start.
  bool fresh = !directory_has_data(s->dbpath);
  bool ok = pairing_check_directory(s, fresh, err) && catalog_open(s, fresh, err) && open_internal(s, err) &&
            catalog_load(s, err);
  pairing_end_load(s);
  if (!ok) return false;
  s->sessions = sessions_load(s);
  s->stale_ids = true; // the first purge finds out whether there are any stale rows
  take_maximum(&s->replay_target, s->catalog.applied);
  take_maximum(&s->replay_target, s->internal.applied);
  take_maximum(&s->replay_target, unknown_files_applied(s));
  s->applied = s->snapshot;
  return true;
}

static bool free_core(void *ctx, const void *key, size_t len, void *value) {
  struct collection_core *c = value;
  struct store *s = c->store;
  for (size_t i = 0; i < c->n_files; i++) file_unref(c->files[i]);
  c->n_files = 0;
  if (c->ids) {
    if (c->ids->db.sql) {
      db_close(&c->ids->db, false);
      store_closed(s, &c->ids->db);
    }
    store_remove_db(s, &c->ids->db);
    db_free(&c->ids->db);
    free(c->ids);
    c->ids = NULL;
  }
  core_free(c);
  return true;
}

void store_free(struct store *s) {
  if (s->by_uuid) map_each(s->by_uuid, free_core, NULL);
  struct removal *rest = removal_take(s, UINT64_MAX);
  removal_free(rest);
  memory_pool_trim(&s->spare_dbs, INT64_MAX);
  db_close(&s->internal, false);
  db_close(&s->catalog, false);
  sessions_free(s->sessions);
  db_free(&s->internal);
  db_free(&s->catalog);
  map_free(s->by_ns, NULL);
  map_free(s->by_uuid, NULL);
  map_free(s->files, NULL);
  map_free(s->names, NULL);
  map_free(s->floors, NULL);
  shared_parts_free(s);
  history_free(&s->history);
  ids_purge_free(s->purge);
  arena_free(s->arena);
  free(s->touched);
  if (s->lock_fd >= 0) (void)close(s->lock_fd);
  free(s->base);
  free(s->dbpath);
  free(s->role);
  free(s);
}

struct store *store_alloc(const char *base, uint64_t generation, const char *role) {
  struct store *s = object_new(sizeof *s);
  s->base = string_new("%s", base);
  s->role = string_new("%s", role);
  s->lock_fd = -1;
  s->limits = *db_default_limits();
  store_limit_open(s);
  s->by_ns = map_new();
  s->by_uuid = map_new();
  s->files = map_new();
  s->names = map_new();
  s->floors = map_new();
  s->arena = arena_new();
  store_place(s, generation);
  return s;
}

void store_place(struct store *s, uint64_t generation) {
  free(s->dbpath);
  db_free(&s->catalog);
  db_free(&s->internal);
  s->dbpath = store_generation_path(s->base, generation);
  s->catalog = (struct db){.path = string_new("%s/catalog.sqlite", s->dbpath)};
  s->internal = (struct db){.path = string_new("%s/internal.sqlite", s->dbpath)};
}

// Other generations are removed only after the checks, because a wrong log can name the wrong generation.
[[nodiscard]] static bool load_generation(struct store *s, const struct store_options *o, struct error *err) {
  struct log_summary log = {0};
  close_files_to_others(o->dbpath);
  if (o->read_log && !o->read_log(o->dbpath, &log, err)) return false;
  if (log.generation) store_place(s, log.generation);
  s->pairing.log = o->read_log ? &log : NULL;
  if (!store_load(s, err)) return false;
  store_generation_keep(o->dbpath, log.generation);
  return true;
}

struct store *store_open(const struct store_options *o, struct error *err) {
  if (!check_directory(o->dbpath, err)) return NULL;
  // Turn off SQLite's memory statistics, which are never read and cost a global mutex in every allocation. The call
  // fails harmlessly if SQLite is already in use.
  (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  page_cache_install();
  struct store *s = store_alloc(o->dbpath, 0, o->role);
  policy_start(s, o->cache_bytes);
  if (o->max_open_files) s->max_open = o->max_open_files;
  if (s->most_open < s->max_open) s->most_open = s->max_open;
  if (!lock_directory(s, err) || !load_generation(s, o, err)) {
    store_free(s);
    return NULL;
  }
  // If no file has an entry, the member serves reads at once. The history must then begin here, because there is no
  // replay whose end would start it.
  if (!s->replay_target) history_begin(&s->history, s->last_ts);
  return s;
}

void store_set_time(struct store *s, uint64_t ts) {
  if (ts > s->last_ts) s->last_ts = ts;
  if (ts > s->history.since) s->history.since = ts;
}

void store_replay_done(struct store *s) {
  store_commit_all(s);
  db_sync_wal(&s->catalog);
  struct removal *gone = removal_begin(s, s->catalog.applied);
  removal_unlink(gone);
  removal_end(gone);
  remove_unknown_files(s);
  remove_unknown_tables(s);
  s->replayed = true;
  history_begin(&s->history, s->last_ts);
}

// Closes and syncs all files except the catalog, and lists them in the manifest. Each needs several syncs, so thousands
// would outlast the ten seconds that Docker allows for a stop. Returns false if it has run out of time. A store with few
// files has no limit, because only a complete close lets its next start skip the replay.
static bool close_durably(struct store *s, bson_t *manifest) {
  enum { FEW_FILES = 64, LIMIT_MS = 2000 };
  int64_t end_ms = s->n_known > FEW_FILES ? clock_mono_ms() + LIMIT_MS : INT64_MAX;
  for (struct db *d = s->all; d; d = d->next) {
    if (d == &s->catalog) continue;
    if (clock_mono_ms() > end_ms) return false;
    struct sync_job j = {0};
    if (d->sql) db_commit(d);
    if (d->sql && d != &s->internal) store_closed(s, d);
    db_close(d, d->wal_bytes + FULL_BYTES <= room_left(s->dbpath));
    d->unsynced = true; // A WAL remains if the database was already closed, or if another process has the file open.
    sync_add_database(d, &j);
    sync_run(&j);
    sync_free(&j);
    pairing_list_file(s, d, manifest);
  }
  struct sync_job j = {0};
  sync_add_directories(s, &j);
  sync_run(&j);
  sync_free(&j);
  return true;
}

// Leaves the remaining files as a kill would. The log has all entries since the last snapshot, so nothing is lost.
static void abandon_files(struct store *s) {
  log_info("STORAGE", "Too many data files are left to sync; the next start applies their changes from the log",
           "files:l", (int64_t)s->n_open);
  for (struct db *d = s->all; d; d = d->next) {
    if (d->sql && d != &s->catalog && d != &s->internal) store_closed(s, d);
    db_discard(d);
  }
}

// Syncs all other files first and then records that in the catalog, so that the next start replays nothing.
void store_close(struct store *s) {
  if (!s) return;
  bson_t manifest = BSON_INITIALIZER;
  scans_save_all(s);
  if (!close_durably(s, &manifest)) {
    bson_destroy(&manifest);
    abandon_files(s);
    store_free(s);
    return;
  }
  s->snapshot = s->applied;
  pairing_write_manifest(s, &manifest);
  bson_destroy(&manifest);
  db_close(&s->catalog, true);
  // A WAL remains only if another process has the catalog open, and it then holds the last commit.
  db_sync_wal(&s->catalog);
  struct removal *gone = removal_begin(s, UINT64_MAX);
  removal_unlink(gone);
  removal_end(gone);
  store_free(s);
}
