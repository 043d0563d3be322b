// See disk_space.h.
#include "common/store/files/disk_space.h"

#include <errno.h>
#include <signal.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/log.h"

enum { AGAIN_US = 100000, FEW_INODES = 128, INODE_BYTES = 1 << 20 };

uint64_t room_left(const char *path) {
  struct statvfs v;
  if (statvfs(path, &v) != 0) return UINT64_MAX;
  uint64_t bytes = (uint64_t)v.f_bavail * v.f_frsize;
  if (!v.f_files || v.f_favail >= FEW_INODES) return bytes; // f_files is 0 if the file system has no such limit
  uint64_t by_inodes = (uint64_t)v.f_favail * INODE_BYTES;
  return by_inodes < bytes ? by_inodes : bytes;
}

static bool finds_no_room(int (*attempt)(void *arg), void *arg, int *result) {
  errno = 0;
  *result = attempt(arg);
  return *result && (errno == ENOSPC || errno == EDQUOT);
}

int room_await(const char *path, int (*attempt)(void *arg), void *arg) {
  static const int endings[] = {SIGTERM, SIGINT};
  int result;
  if (!finds_no_room(attempt, arg, &result)) return result;
  struct sigaction at_once = {.sa_handler = SIG_DFL}, before[2];
  // A blocked event loop cannot handle signals either, so SIGTERM and SIGINT get their default action during the wait.
  bool silent = gettid() == getpid();
  log_error("STORAGE", "The disk is full; a write is waiting for free space", "path:s answersMeanwhile:o", path,
            !silent);
  for (size_t i = 0; silent && i < 2; i++) (void)sigaction(endings[i], &at_once, &before[i]);
  while (finds_no_room(attempt, arg, &result)) (void)usleep(AGAIN_US);
  for (size_t i = 0; silent && i < 2; i++) (void)sigaction(endings[i], &before[i], NULL);
  log_info("STORAGE", "Finished the write that was waiting for free space", "path:s", path);
  return result;
}
