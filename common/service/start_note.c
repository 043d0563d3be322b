#include "common/service/start_note.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NOTE_BYTES = 800 };

// The name must not start with the prefix, because the health check would take the file for a ready daemon.
const char *start_note_path(struct arena *a, const char *suffix) {
  const char *prefix = getenv("SHARDLET_RUN_PREFIX");
  if (!prefix) return NULL;
  const char *slash = strrchr(prefix, '/'), *name = slash ? slash + 1 : prefix;
  return arena_printf(a, "%.*s.%s%s", (int)(name - prefix), prefix, name, suffix);
}

void start_note_expect_daemon(struct arena *a, bool is_expected) {
  const char *path = start_note_path(a, "expected");
  if (!path) return;
  (void)unlink(path);
  int fd = is_expected ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
  if (fd >= 0) (void)close(fd);
}

// The rename keeps a reader from finding the file missing or empty.
void start_note_store(const char *path, const char *phrase) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *draft = arena_printf(a, "%s.new", path), *text = arena_printf(a, "%ld %s", (long)getpid(), phrase);
  (void)unlink(draft);
  int fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return;
  (void)fchmod(fd, 0644);
  bool written = write(fd, text, strlen(text)) > 0;
  (void)close(fd);
  if (!written || rename(draft, path) != 0) (void)unlink(draft);
}

const char *start_note_load(struct arena *a, const char *path, long pid) {
  int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return NULL;
  char *text = arena_zalloc(a, NOTE_BYTES + 1), *rest = text;
  long writer = read(fd, text, NOTE_BYTES) > 0 ? strtol(text, &rest, 10) : 0;
  (void)close(fd);
  bool is_current = pid ? writer == pid : access(arena_printf(a, "/proc/%ld", writer), F_OK) == 0;
  return *rest == ' ' && is_current ? rest + 1 : NULL;
}

void start_note_write(struct arena *a, const char *awaited) {
  const char *path = start_note_path(a, "starting");
  if (!path || getenv("SHARDLET_CONTROL")) return; // a launcher reports the state of its routers itself
  if (awaited)
    start_note_store(path, awaited);
  else
    (void)unlink(path);
}

const char *start_note_read(struct arena *a) {
  const char *path = start_note_path(a, "starting");
  return path ? start_note_load(a, path, 0) : NULL;
}
