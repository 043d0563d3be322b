#include "common/repl/members/discard.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/repl/log/log_file.h"
#include "common/store/files/copy.h"

#define LOG_NAME "raft.sqlite"
#define DISCARDED_NAME "raft.discarded"

[[nodiscard]] static bool sync_names(const char *dbpath, struct error *err) {
  int fd = open(dbpath, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  bool ok = (fd >= 0 && fsync(fd) == 0) || error_set(err, ERR_OperationFailed, "Failed to sync %s: %m", dbpath);
  if (fd >= 0) (void)close(fd);
  return ok;
}

[[nodiscard]] static bool remove_file(const char *path, struct error *err) {
  return unlink(path) == 0 || errno == ENOENT || error_set(err, ERR_OperationFailed, "Failed to remove %s: %m", path);
}

bool discard_begin(const char *dbpath, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *log = arena_printf(a, "%s/" LOG_NAME, dbpath);
  if (rename(log, arena_printf(a, "%s/" DISCARDED_NAME, dbpath)) != 0)
    return error_set(err, ERR_OperationFailed, "Failed to rename %s: %m", log);
  return sync_names(dbpath, err);
}

bool discard_complete(const char *dbpath, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *discarded = arena_printf(a, "%s/" DISCARDED_NAME, dbpath);
  if (log_file_exists(dbpath) || access(discarded, F_OK) != 0) return true;
  store_generation_keep(dbpath, UINT64_MAX); // no generation has this number
  if (!remove_file(arena_printf(a, "%s/" LOG_NAME "-wal", dbpath), err)) return false;
  if (!remove_file(arena_printf(a, "%s/" LOG_NAME "-shm", dbpath), err)) return false;
  return sync_names(dbpath, err) && remove_file(discarded, err) && sync_names(dbpath, err);
}
