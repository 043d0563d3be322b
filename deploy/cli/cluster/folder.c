#include "deploy/cli/cluster/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static const char temporary_name[] = "shardlet-cluster-";
enum { NEW_SECONDS = 60, OPEN_FOLDERS = 16 };

bool folder_make(const char *path) {
  char part[PATH_MAX];
  if (strlen(path) >= sizeof part) return false;
  for (size_t i = 1; path[i]; i++) {
    if (path[i] != '/') continue;
    memcpy(part, path, i);
    part[i] = 0;
    (void)mkdir(part, 0777); // what fails here, fails below
  }
  return mkdir(path, 0700) == 0 || errno == EEXIST;
}

static void sync_parent(const char *path) {
  char parent[PATH_MAX];
  (void)snprintf(parent, sizeof parent, "%s", path);
  int fd = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;
  (void)fsync(fd); // some file systems cannot sync a directory
  (void)close(fd);
}

static bool write_all(int fd, const char *data, size_t len) {
  for (ssize_t n; len; data += n, len -= (size_t)n) {
    if ((n = write(fd, data, len)) < 0) return false;
  }
  return true;
}

bool file_replace(const char *path, const void *data, size_t len, bool durable) {
  char fresh[PATH_MAX + sizeof ".new"];
  (void)snprintf(fresh, sizeof fresh, "%s.new", path);
  int fd = open(fresh, O_CREAT | O_TRUNC | O_WRONLY | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (fd < 0) return false;
  bool ok = write_all(fd, data, len) && (!durable || fsync(fd) == 0) && rename(fresh, path) == 0;
  int cause = errno;
  (void)close(fd);
  if (!ok) (void)unlink(fresh);
  if (ok && durable) sync_parent(path);
  errno = cause;
  return ok;
}

const char *command_text_after(struct arena *a, const char *folder, const char *name, const char *prefix) {
  const char *command = file_text(a, arena_printf(a, "%s/%s.command", folder, name));
  const char *at = command ? strstr(command, prefix) : NULL;
  if (!at) return NULL;
  at += strlen(prefix);
  return arena_strndup(a, at, strcspn(at, "'"));
}

bool settings_file_update(struct arena *a, const char *path, const struct buf *text, struct error *err) {
  const char *stored = file_text(a, path);
  if (stored && text->len && strlen(stored) == text->len - 1 && !memcmp(stored, text->data, text->len - 1)) return true;
  return (text->len ? file_replace(path, text->data, text->len, true) : unlink(path) == 0 || errno == ENOENT) ||
         error_set(err, ERR_OperationFailed, "Cannot write %s: %s.", path, strerror(errno));
}

void yaml_line_append(struct buf *text, const char *prefix, const char *value) {
  buf_printf(text, "%s '", prefix);
  for (; *value; value++) buf_printf(text, *value == '\'' ? "'%c" : "%c", *value);
  buf_printf(text, "'\n");
}

static int remove_one(const char *path, const struct stat *about, int type, struct FTW *where) {
  (void)remove(path);
  return 0;
}

void folder_remove(const char *path) {
  (void)nftw(path, remove_one, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS);
}

const char *file_text(struct arena *a, const char *path) {
  char text[4096];
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return NULL;
  ssize_t n = read(fd, text, sizeof text - 1);
  (void)close(fd);
  if (n < 0) return NULL;
  while (n > 0 && text[n - 1] == '\n') n--;
  return arena_strndup(a, text, (size_t)n);
}

// --- who runs there ---

static int open_lock(const char *path, int flags) {
  char file[PATH_MAX];
  (void)snprintf(file, sizeof file, "%s/cluster.pid", path);
  return open(file, flags | O_CLOEXEC, 0600);
}

// A lock of the open file, not of the process: it can be looked at without taking it, and outlives a fork().
static const struct flock whole_file = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

int folder_lock(const char *path) {
  struct flock lock = whole_file;
  int fd = open_lock(path, O_RDWR | O_CREAT);
  if (fd < 0) return -1;
  if (fcntl(fd, F_OFD_SETLK, &lock) != 0) {
    (void)close(fd);
    return -1;
  }
  // If this fails, the new line still overwrites the old pid, and readers take only the first number.
  (void)!ftruncate(fd, 0);
  (void)dprintf(fd, "%ld\n", (long)getpid());
  return fd;
}

bool folder_in_use(const char *path) {
  int fd = open_lock(path, O_RDONLY);
  if (fd < 0) return false;
  struct flock lock = whole_file;
  bool used = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  (void)close(fd);
  return used;
}

long folder_launcher(struct arena *a, const char *path) {
  const char *pid = file_text(a, arena_printf(a, "%s/cluster.pid", path));
  return pid ? strtol(pid, NULL, 10) : 0;
}

const char *folder_of_launcher(struct arena *a, long pid) {
  char path[PATH_MAX];
  const char *name = file_text(a, arena_printf(a, "/proc/%ld/comm", pid));
  if (!name || strcmp(name, "shardlet") != 0) return NULL;
  ssize_t n = readlink(arena_printf(a, "/proc/%ld/cwd", pid), path, sizeof path - 1);
  if (n <= 0) return NULL;
  path[n] = 0;
  return folder_launcher(a, path) == pid && folder_in_use(path) ? arena_strdup(a, path) : NULL;
}

char process_state(pid_t pid) {
  char path[64], text[256];
  (void)snprintf(path, sizeof path, "/proc/%ld/stat", (long)pid);
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof text - 1);
  if (fd >= 0) (void)close(fd);
  text[n > 0 ? n : 0] = 0;
  const char *name_end = strrchr(text, ')');
  return name_end && name_end[1] == ' ' ? name_end[2] : 0;
}

// A pid file may be left by one that was killed, or be a copy: the process of that number is then somebody else's.
static bool writes_pid_to(struct arena *a, long pid, const char *file) {
  FILE *words = fopen(arena_printf(a, "/proc/%ld/cmdline", pid), "re");
  if (!words) return false;
  char *word = NULL;
  size_t cap = 0;
  struct stat its, ours;
  bool named = false;
  while (!named && getdelim(&word, &cap, 0, words) > 0) named = !strcmp(word, "--pidfilepath");
  named = named && getdelim(&word, &cap, 0, words) > 0 &&
          stat(word[0] == '/' ? word : arena_printf(a, "/proc/%ld/cwd/%s", pid, word), &its) == 0;
  free(word);
  (void)fclose(words);
  return named && stat(file, &ours) == 0 && its.st_dev == ours.st_dev && its.st_ino == ours.st_ino;
}

pid_t daemon_pid(struct arena *a, const char *folder, const char *name) {
  const char *file = arena_printf(a, "%s/%s.pid", folder, name), *text = file_text(a, file);
  long pid = text ? strtol(text, NULL, 10) : 0;
  return pid > 0 && writes_pid_to(a, pid, file) ? (pid_t)pid : 0;
}

// --- daemons without a launcher ---

enum { MAX_FOUND = 1024, END_MS = 30000, POLL_MS = 20 };

static int find_daemons(struct arena *a, const char *path, pid_t found[MAX_FOUND]) {
  DIR *folder = opendir(path);
  int n = 0;
  if (!folder) return 0;
  for (struct dirent *e; n < MAX_FOUND && (e = readdir(folder));) {
    size_t len = strlen(e->d_name);
    if (len <= 4 || strcmp(e->d_name + len - 4, ".pid") != 0) continue;
    pid_t pid = daemon_pid(a, path, arena_strndup(a, e->d_name, len - 4));
    if (pid) found[n++] = pid;
  }
  (void)closedir(folder);
  return n;
}

int daemons_end(struct arena *a, const char *folder) {
  pid_t found[MAX_FOUND];
  int n = find_daemons(a, folder, found), left = n;
  for (int i = 0; i < n; i++) {
    (void)kill(found[i], SIGCONT);
    (void)kill(found[i], SIGINT); // skips the quiesce mode
  }
  for (int waited = 0; left && waited < END_MS; waited += POLL_MS) {
    (void)usleep(POLL_MS * 1000);
    left = find_daemons(a, folder, found);
  }
  for (int i = 0; i < left; i++) (void)kill(found[i], SIGKILL);
  return n;
}

// --- temporary ones ---

// Left by a launcher that was killed: nobody holds its lock. A new one may not have taken its folder yet.
static bool is_left(const char *path) {
  struct stat about;
  return lstat(path, &about) == 0 && S_ISDIR(about.st_mode) && about.st_uid == geteuid() &&
         about.st_mtime < time(NULL) - NEW_SECONDS && access(path, W_OK) == 0 && !folder_in_use(path);
}

static void remove_left(struct arena *a, const char *below) {
  DIR *folder = opendir(below);
  if (!folder) return;
  for (struct dirent *e; (e = readdir(folder));) {
    if (strncmp(e->d_name, temporary_name, strlen(temporary_name)) != 0) continue;
    const char *path = arena_printf(a, "%s/%s", below, e->d_name);
    if (access(arena_printf(a, "%s/temporary", path), F_OK) == 0 && is_left(path)) folder_remove(path);
  }
  (void)closedir(folder);
}

const char *folder_temporary(struct arena *a, struct error *err) {
  const char *below = getenv("TMPDIR");
  if (!below || !*below) below = "/tmp";
  remove_left(a, below);
  char *path = arena_printf(a, "%s/%sXXXXXX", below, temporary_name);
  if (!mkdtemp(path))
    return error_null(err, ERR_InvalidPath, "Cannot create a directory in %s: %s. Choose another one with TMPDIR.",
                      below, strerror(errno));
  int mark = open(arena_printf(a, "%s/temporary", path), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (mark >= 0) (void)close(mark);
  char real[PATH_MAX];
  return realpath(path, real) ? arena_strdup(a, real) : path;
}
