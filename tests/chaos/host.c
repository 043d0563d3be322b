// See host.h.
#include "tests/chaos/host.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/clock.h"

enum { TAIL_LINES = 12, DISK_BYTES = 512 << 20, PATH_BYTES = 400 };

static const char *path_of(const struct process *p, const char *suffix, char path[PATH_BYTES]) {
  (void)snprintf(path, PATH_BYTES, "%s/%s%s", p->folder, p->name, suffix);
  return path;
}

void host_print_last_lines(const struct process *p) {
  char command[3 * PATH_BYTES], log[PATH_BYTES], out[PATH_BYTES];
  (void)snprintf(command, sizeof command, "tail -n %d '%s'; tail -n 60 '%s'", TAIL_LINES, path_of(p, ".log", log),
                 path_of(p, ".out", out));
  (void)fflush(stdout);
  (void)!system(command);
}

FILE *host_open_log(const struct process *p) {
  char path[PATH_BYTES];
  return fopen(path_of(p, ".log", path), "re");
}

void host_erase_data(const struct process *p) {
  char command[2 * PATH_BYTES], path[PATH_BYTES];
  (void)snprintf(command, sizeof command, "find '%s' -mindepth 1 -delete", path_of(p, "", path));
  if (system(command) != 0) (void)fprintf(stderr, "Cannot erase %s\n", path);
}

int64_t host_latest_wall_ms(void) {
  return clock_wall_ms();
}

bool host_mount_disk(const struct process *p) {
  char path[PATH_BYTES], options[64];
  (void)snprintf(options, sizeof options, "size=%d,mode=0700", DISK_BYTES);
  (void)mkdir(path_of(p, "", path), 0700);
  return mount("shardlet-chaos", path, "tmpfs", 0, options) == 0;
}

void host_unmount_disk(const struct process *p) {
  char path[PATH_BYTES];
  (void)umount2(path_of(p, "", path), MNT_DETACH);
}

void host_fill_disk(const struct process *p, int64_t leave_bytes) {
  char path[PATH_BYTES];
  struct statvfs fs;
  if (statvfs(path_of(p, "", path), &fs)) return;
  int64_t take = (int64_t)(fs.f_bavail * fs.f_frsize) - leave_bytes;
  int fd = open(path_of(p, "/filler", path), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd >= 0 && take > 0 && posix_fallocate(fd, 0, take) != 0) (void)fprintf(stderr, "Cannot fill %s\n", path);
  if (fd >= 0) (void)close(fd);
}

void host_free_disk(const struct process *p) {
  char path[PATH_BYTES];
  (void)unlink(path_of(p, "/filler", path));
}
