// Consecutive frames of a write-ahead log written with one call. See wal_vfs.h.
#include "common/store/files/wal_vfs.h"

#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/durability.h"
#include "common/base/memory.h"
#include "common/base/progress.h"
#include "common/store/files/disk_space.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/read_ahead.h"

enum {
  WAL_HEADER = 32,
  FRAME_HEADER = 24,
  COMMIT_FIELD = 4, // the offset of a frame header's field that is not zero if the frame ends a transaction
  MOST_PAGE = 4096,
  BUFFER_BYTES = 30 * (FRAME_HEADER + MOST_PAGE), // SQLite's own VFS writes less than 128 KiB at a time
};

struct wal_file {
  sqlite3_file file;      // what SQLite sees; must be first
  unsigned char *waiting; // appended frames that are not written yet; NULL = none
  int n_waiting;          // their bytes
  bool lacks_page;        // the last of them has only its header so far
  sqlite3_int64 at;       // their offset in the file
  sqlite3_int64 end;      // the end of the data that this connection has written since the WAL last restarted
  sqlite3_file *real;     // the lower VFS's file, which follows this struct in the same allocation
};

static struct wal_file *wal_of(sqlite3_file *file) {
  return (struct wal_file *)file;
}

static int write_through(struct wal_file *w, const void *data, int n, sqlite3_int64 at) {
  if (!at) w->end = 0; // Writing the WAL's own header means that the WAL restarts.
  if (at + n > w->end) w->end = at + n;
  return w->real->pMethods->xWrite(w->real, data, n, at);
}

static int write_waiting(struct wal_file *w) {
  if (!w->waiting) return SQLITE_OK;
  int rc = write_through(w, w->waiting, w->n_waiting, w->at);
  free(w->waiting);
  w->waiting = NULL;
  w->n_waiting = 0;
  return rc;
}

static void add_waiting(struct wal_file *w, const void *data, int n, bool is_header) {
  memcpy(w->waiting + w->n_waiting, data, (size_t)n);
  w->n_waiting += n;
  w->lacks_page = is_header;
}

static int add_page(struct wal_file *w, const void *data, int n) {
  static const unsigned char zero[4];
  bool commits = memcmp(w->waiting + w->n_waiting - FRAME_HEADER + COMMIT_FIELD, zero, sizeof zero) != 0;
  add_waiting(w, data, n, false);
  return commits || w->n_waiting + FRAME_HEADER + MOST_PAGE > BUFFER_BYTES ? write_waiting(w) : SQLITE_OK;
}

static _Atomic size_t page_bytes_written;

size_t wal_vfs_bytes_written(void) {
  return page_bytes_written;
}

static int wal_write(sqlite3_file *file, const void *data, int n, sqlite3_int64 at) {
  struct wal_file *w = wal_of(file);
  if (n > WAL_HEADER) page_bytes_written += (size_t)n;
  bool follows = w->waiting && at == w->at + w->n_waiting;
  if (follows && w->lacks_page && n <= MOST_PAGE) return add_page(w, data, n);
  if (follows && !w->lacks_page && n == FRAME_HEADER) {
    add_waiting(w, data, n, true);
    return SQLITE_OK;
  }
  int rc = write_waiting(w);
  if (rc != SQLITE_OK) return rc;
  // Only the header of an appended frame is followed by its page. SQLite also rewrites headers alone: if a page was
  // spilled and then changed again in the same transaction, the commit ends by rewriting the checksums of the frames
  // from there on. SQLite regards these headers as written, and no further call may follow that would flush them, so
  // they must not be buffered.
  if (n != FRAME_HEADER || at < WAL_HEADER || at < w->end) return write_through(w, data, n, at);
  w->waiting = malloc(BUFFER_BYTES);
  if (!w->waiting) return write_through(w, data, n, at);
  w->at = at;
  add_waiting(w, data, n, true);
  return SQLITE_OK;
}

static int wal_read(sqlite3_file *file, void *to, int n, sqlite3_int64 at) {
  struct wal_file *w = wal_of(file);
  progress_tick();
  int rc = write_waiting(w);
  return rc == SQLITE_OK ? w->real->pMethods->xRead(w->real, to, n, at) : rc;
}

static int wal_close(sqlite3_file *file) {
  struct wal_file *w = wal_of(file);
  int written = write_waiting(w), closed = w->real->pMethods->xClose(w->real);
  return written == SQLITE_OK ? closed : written;
}

static int wal_truncate(sqlite3_file *file, sqlite3_int64 size) {
  struct wal_file *w = wal_of(file);
  int rc = write_waiting(w);
  return rc == SQLITE_OK ? w->real->pMethods->xTruncate(w->real, size) : rc;
}

static int wal_sync(sqlite3_file *file, int flags) {
  struct wal_file *w = wal_of(file);
  int rc = write_waiting(w);
  return rc == SQLITE_OK ? w->real->pMethods->xSync(w->real, flags) : rc;
}

static int wal_size(sqlite3_file *file, sqlite3_int64 *size) {
  struct wal_file *w = wal_of(file);
  int rc = write_waiting(w);
  return rc == SQLITE_OK ? w->real->pMethods->xFileSize(w->real, size) : rc;
}

static int wal_lock(sqlite3_file *file, int level) {
  struct wal_file *w = wal_of(file);
  return w->real->pMethods->xLock(w->real, level);
}

static int wal_unlock(sqlite3_file *file, int level) {
  struct wal_file *w = wal_of(file);
  return w->real->pMethods->xUnlock(w->real, level);
}

static int wal_reserved(sqlite3_file *file, int *out) {
  struct wal_file *w = wal_of(file);
  return w->real->pMethods->xCheckReservedLock(w->real, out);
}

static int wal_control(sqlite3_file *file, int operation, void *arg) {
  struct wal_file *w = wal_of(file);
  int rc = write_waiting(w);
  return rc == SQLITE_OK ? w->real->pMethods->xFileControl(w->real, operation, arg) : rc;
}

static int wal_sector(sqlite3_file *file) {
  struct wal_file *w = wal_of(file);
  return w->real->pMethods->xSectorSize(w->real);
}

static int wal_device(sqlite3_file *file) {
  struct wal_file *w = wal_of(file);
  return w->real->pMethods->xDeviceCharacteristics(w->real);
}

static const sqlite3_io_methods methods = {
    .iVersion = 1, // SQLite needs shared memory and mappings only for the database file
    .xClose = wal_close,
    .xRead = wal_read,
    .xWrite = wal_write,
    .xTruncate = wal_truncate,
    .xSync = wal_sync,
    .xFileSize = wal_size,
    .xLock = wal_lock,
    .xUnlock = wal_unlock,
    .xCheckReservedLock = wal_reserved,
    .xFileControl = wal_control,
    .xSectorSize = wal_sector,
    .xDeviceCharacteristics = wal_device,
};

// --- waiting for disk space ---

// This struct follows every file of the lower VFS and supplies its methods. They are the file's original ones, except
// that those that need disk space wait for it.
struct patience {
  sqlite3_io_methods methods; // must be first
  const sqlite3_io_methods *own;
  const char *path; // SQLite keeps it until the file is closed
};

static const struct patience *patience_of(const sqlite3_file *file) {
  return (const struct patience *)file->pMethods;
}

struct writing {
  sqlite3_file *file;
  const void *data;
  int n;
  sqlite3_int64 at;
};

static int try_write(void *arg) {
  const struct writing *w = arg;
  return patience_of(w->file)->own->xWrite(w->file, w->data, w->n, w->at);
}

static int patient_write(sqlite3_file *file, const void *data, int n, sqlite3_int64 at) {
  progress_tick();
  return room_await(patience_of(file)->path, try_write, &(struct writing){file, data, n, at});
}

// Creates the file without a descriptor, because closing one would release the locks of another thread's connection.
static int try_create(void *path) {
  return mknod(path, S_IFREG | 0600, 0);
}

// Creates a file that SQLite has failed to open, and waits if the disk has no room or no inode for it. SQLite's errno does
// not show that cause, because it tries to open the file read-only afterwards. Returns true if it created the file.
static bool create_patiently(const char *path, const char *suffix) {
  char *name = string_new("%s%s", path, suffix);
  bool created = room_await(name, try_create, name) == 0;
  free(name);
  return created;
}

struct mapping {
  sqlite3_file *file;
  int region, bytes, extend;
  volatile void **out;
};

static int try_map(void *arg) {
  const struct mapping *m = arg;
  return patience_of(m->file)->own->xShmMap(m->file, m->region, m->bytes, m->extend, m->out);
}

static int patient_map(sqlite3_file *file, int region, int bytes, int extend, volatile void **out) {
  const char *path = patience_of(file)->path;
  struct mapping m = {file, region, bytes, extend, out};
  int rc = room_await(path, try_map, &m);
  return (rc & 0xff) == SQLITE_CANTOPEN && create_patiently(path, "-shm") ? room_await(path, try_map, &m) : rc;
}

static int skip_sync(sqlite3_file *file, int flags) {
  return SQLITE_OK;
}

static struct patience *patience_behind(const sqlite3_vfs *lower, sqlite3_file *file) {
  return (struct patience *)((char *)file + lower->szOsFile);
}

static int open_patient(sqlite3_vfs *lower, const char *path, sqlite3_file *file, int flags, int *out_flags) {
  int rc = lower->xOpen(lower, path, file, flags, out_flags);
  if ((rc & 0xff) == SQLITE_CANTOPEN && path && flags & SQLITE_OPEN_CREATE && create_patiently(path, ""))
    rc = lower->xOpen(lower, path, file, flags, out_flags);
  if (rc != SQLITE_OK) return rc;
  struct patience *p = patience_behind(lower, file);
  *p = (struct patience){*file->pMethods, file->pMethods, path};
  p->methods.xWrite = patient_write;
  if (!sync_files) p->methods.xSync = skip_sync;
  if (p->own->xShmMap) p->methods.xShmMap = patient_map;
  file->pMethods = &p->methods;
  return rc;
}

// --- reading ahead ---

static int ahead_read(sqlite3_file *file, void *to, int n, sqlite3_int64 at) {
  bool scans;
  progress_tick();
  int rc = read_ahead(file, patience_of(file)->own->xRead, to, n, at, &scans);
  page_cache_note_read(to, scans);
  return rc;
}

static int ahead_write(sqlite3_file *file, const void *data, int n, sqlite3_int64 at) {
  read_ahead_forget(file);
  return patient_write(file, data, n, at);
}

static int ahead_truncate(sqlite3_file *file, sqlite3_int64 size) {
  read_ahead_forget(file);
  return patience_of(file)->own->xTruncate(file, size);
}

static int ahead_close(sqlite3_file *file) {
  read_ahead_forget(file);
  return patience_of(file)->own->xClose(file);
}

// The locks of a database also protect its WAL, which is another file. They therefore end the streams of all files.
static int ahead_lock(sqlite3_file *file, int level) {
  read_ahead_forget(NULL);
  return patience_of(file)->own->xLock(file, level);
}

static int ahead_lock_wal(sqlite3_file *file, int offset, int n, int flags) {
  read_ahead_forget(NULL);
  return patience_of(file)->own->xShmLock(file, offset, n, flags);
}

static void add_read_ahead(sqlite3_io_methods *m) {
  m->xRead = ahead_read;
  m->xWrite = ahead_write;
  m->xTruncate = ahead_truncate;
  m->xClose = ahead_close;
  m->xLock = ahead_lock;
  if (m->xShmLock) m->xShmLock = ahead_lock_wal;
}

// --- the VFS ---

struct wal_vfs {
  sqlite3_vfs vfs; // a copy of `lower` with another name, file size and xOpen; must be first
  sqlite3_vfs *lower;
  bool reads_ahead;
};

static int open_lower(const struct wal_vfs *v, const char *path, sqlite3_file *file, int flags, int *out_flags) {
  int rc = open_patient(v->lower, path, file, flags, out_flags);
  if (rc == SQLITE_OK && v->reads_ahead && flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL))
    add_read_ahead(&patience_behind(v->lower, file)->methods);
  return rc;
}

static int open_file(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags, int *out_flags) {
  const struct wal_vfs *v = (struct wal_vfs *)vfs;
  if (!(flags & SQLITE_OPEN_WAL)) return open_lower(v, path, file, flags, out_flags);
  struct wal_file *w = wal_of(file);
  *w = (struct wal_file){.real = (sqlite3_file *)(w + 1)};
  w->real->pMethods = NULL;
  int rc = open_lower(v, path, w->real, flags, out_flags);
  if (w->real->pMethods) w->file.pMethods = &methods; // so that SQLite closes it
  return rc;
}

static const char *registered(const char *name, bool reads_ahead) {
  if (sqlite3_vfs_find(name)) return name;
  sqlite3_vfs *lower = sqlite3_vfs_find(NULL);
  struct wal_vfs *v = malloc(sizeof *v);
  if (!v || !lower) {
    free(v);
    return NULL;
  }
  *v = (struct wal_vfs){.vfs = *lower, .lower = lower, .reads_ahead = reads_ahead};
  v->vfs.zName = name;
  v->vfs.pNext = NULL;
  v->vfs.szOsFile = (int)sizeof(struct wal_file) + lower->szOsFile + (int)sizeof(struct patience);
  v->vfs.xOpen = open_file;
  if (sqlite3_vfs_register(&v->vfs, 0) == SQLITE_OK) return name; // SQLite keeps it as long as the process lives
  free(v);
  return NULL;
}

const char *wal_vfs(void) {
  return registered("shardlet-wal", false);
}

const char *wal_vfs_reading_ahead(void) {
  return registered("shardlet-wal-ahead", true);
}
