#include "common/service/start_note.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NOTE_BYTES = 800 };

// The name must not start with the prefix, because the health check would take the file for a ready daemon.
static const char *note_path(struct arena *a, const char *suffix) {
  const char *prefix = getenv("SHARDLET_RUN_PREFIX");
  if (!prefix) return NULL;
  const char *slash = strrchr(prefix, '/'), *name = slash ? slash + 1 : prefix;
  return arena_printf(a, "%.*s.%s%s", (int)(name - prefix), prefix, name, suffix);
}

void start_note_expect_daemon(struct arena *a, bool is_expected) {
  const char *path = note_path(a, "expected");
  if (!path) return;
  (void)unlink(path);
  int fd = is_expected ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
  if (fd >= 0) (void)close(fd);
}

void start_note_write(struct arena *a, const char *awaited) {
  const char *path = note_path(a, "starting");
  if (!path || getenv("SHARDLET_CONTROL")) return; // a launcher reports the state of its routers itself
  (void)unlink(path);
  int fd = awaited ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
  if (fd < 0) return;
  (void)fchmod(fd, 0644);
  (void)dprintf(fd, "%ld %s", (long)getpid(), awaited);
  (void)close(fd);
}

const char *start_note_read(struct arena *a) {
  const char *path = note_path(a, "starting");
  int fd = path ? open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
  if (fd < 0) return NULL;
  char *text = arena_zalloc(a, NOTE_BYTES + 1), *rest = text;
  long pid = read(fd, text, NOTE_BYTES) > 0 ? strtol(text, &rest, 10) : 0;
  (void)close(fd);
  return *rest == ' ' && access(arena_printf(a, "/proc/%ld", pid), F_OK) == 0 ? rest + 1 : NULL;
}
