// See spill_files.h.
#include "common/service/aggregation/spill_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"

#define RESERVE_PARAMETER "internalQuerySpillingMinAvailableDiskSpaceBytes"

static const char *const MEMORY_PARAMETERS[SPILL_KINDS] = {
    [SPILL_SORT] = "internalQueryMaxBlockingSortMemoryUsageBytes",
    [SPILL_GROUP] = "internalDocumentSourceGroupMaxMemoryBytes",
    [SPILL_WINDOW] = "internalDocumentSourceSetWindowFieldsMaxMemoryBytes",
};

struct spill_files {
  struct spill_disk disk; // must be the first member, because its functions cast it to this struct
  struct loop *loop;
  const char *directory;
  struct spill_options options;
  bool by_default;
  int64_t reserve; // the bytes to leave free on the disk, so that a query cannot take the space that the log needs
};

// --- jobs for the thread pool ---

struct job {
  const struct spill_transfer *transfer;
  const char *directory;
  int64_t reserve;
  int failure; // errno
};

static int open_nameless(const char *directory) {
  int file = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (file >= 0) return file;
  // Not every file system supports O_TMPFILE, so create a named file and unlink it.
  char path[PATH_MAX];
  (void)snprintf(path, sizeof path, "%s/spill-XXXXXX", directory);
  file = mkostemp(path, O_CLOEXEC);
  if (file >= 0) (void)unlink(path);
  return file;
}

static bool has_room(int file, uint64_t bytes) {
  struct statvfs disk;
  return fstatvfs(file, &disk) != 0 || (uint64_t)disk.f_bavail * disk.f_frsize >= bytes;
}

static int do_transfer(const struct job *j) {
  const struct spill_transfer *t = j->transfer;
  if (*t->file == SPILL_NO_FILE) *t->file = open_nameless(j->directory);
  if (*t->file == SPILL_NO_FILE) return errno;
  if (t->write && !has_room(*t->file, (uint64_t)j->reserve + t->len)) return ENOSPC;
  for (size_t done = 0; done < t->len;) {
    off_t at = (off_t)(t->at + done);
    ssize_t n = t->write ? pwrite(*t->file, t->bytes + done, t->len - done, at)
                         : pread(*t->file, t->bytes + done, t->len - done, at);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return n ? errno : EIO;
    done += (size_t)n;
  }
  return 0;
}

static void run_job(void *arg) {
  struct job *j = arg;
  j->failure = do_transfer(j);
}

// --- the disk ---

[[nodiscard]] static bool transfer(const struct spill_disk *d, struct budget *b, const struct spill_transfer *t,
                                   struct error *err) {
  const struct spill_files *f = (const struct spill_files *)d;
  struct job j = {t, f->directory, f->reserve, 0};
  if (!work_in_pool(b, run_job, &j, err)) return false;
  if (j.failure == ENOSPC || j.failure == EDQUOT || j.failure == EFBIG) {
    return error_set(err, ERR_OutOfDiskSpace,
                     "not enough disk space in %s for a query's temporary files, which must leave %lld bytes free (%s)",
                     f->directory, (long long)j.reserve, RESERVE_PARAMETER);
  }
  return !j.failure || error_set(err, ERR_FileStreamFailed, "cannot %s a temporary file of a query in %s: %s",
                                 t->write ? "write" : "read", f->directory, strerror(j.failure));
}

static void closed(uv_fs_t *request) {
  uv_fs_req_cleanup(request);
  free(request);
}

// Closes the file in the thread pool, because freeing the blocks of a large file is slow.
static void close_file(const struct spill_disk *d, int file) {
  const struct spill_files *f = (const struct spill_files *)d;
  // uv_fs_close() fails only if its request argument is NULL.
  (void)uv_fs_close(loop_uv(f->loop), object_new(sizeof(uv_fs_t)), file, closed);
}

struct spill_files *spill_files_new(struct arena *a, struct loop *l, const char *directory, struct parameters *p) {
  enum { RESERVE = 500 << 20 };
  if (!directory) directory = getenv("TMPDIR");
  if (!directory || !*directory) directory = "/var/tmp"; // /tmp is often kept in memory
  struct spill_files *f = arena_alloc(a, sizeof *f);
  *f = (struct spill_files){
      {transfer, close_file}, l, arena_strdup(a, directory), .by_default = true, .reserve = RESERVE};
  parameters_add_bool(p, "allowDiskUseByDefault", &f->by_default, true);
  parameters_add_int(p, RESERVE_PARAMETER, &f->reserve, 0, INT64_MAX, true);
  for (int i = 0; i < SPILL_KINDS; i++) {
    f->options.memory[i] = (int64_t)memory_for_buffer(SPILL_MEMORY_BYTES);
    parameters_add_int(p, MEMORY_PARAMETERS[i], &f->options.memory[i], 1, INT64_MAX, true);
  }
  return f;
}

struct spill_options spill_files_for(const struct spill_files *f, const bson_t *command) {
  struct spill_options o = f->options;
  if (doc_bool(command, "allowDiskUse", f->by_default)) o.disk = &f->disk;
  return o;
}

void spill_files_describe(const struct spill_files *f, bson_t *out) {
  for (int i = 0; i < SPILL_KINDS; i++) doc_append_num(out, MEMORY_PARAMETERS[i], f->options.memory[i]);
}
