// `shardlet logs`: prints the log files in a launcher's data directory.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dirent.h>

#include "common/base/buf.h"
#include "common/base/string_list.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/target.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/log_lines.h"
#include "deploy/cli/cluster/remote_logs.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/text.h"

enum { POLL_MS = 100, MAX_FILES = 1024, MAX_LINE = 64 * 1024 };

struct file {
  char name[64];
  const char *path;
  int fd;          // may be of the rotated file
  struct buf rest; // a line that is not whole yet
};

static void read_file(struct file *f, struct log_lines *to) {
  char chunk[8192];
  ssize_t n;
  while ((n = read(f->fd, chunk, sizeof chunk)) > 0) {
    buf_add(&f->rest, chunk, (size_t)n);
    char *end, *from = (char *)f->rest.data, *stop = from + f->rest.len;
    while ((end = memchr(from, '\n', (size_t)(stop - from)))) {
      log_lines_add(to, f->name, from, (size_t)(end - from));
      from = end + 1;
    }
    f->rest.len = (size_t)(stop - from);
    memmove(f->rest.data, from, f->rest.len);
  }
}

// Reads the new lines, also across a rotation. The daemon has left the old file as soon as the new one has content.
static void read_log(struct file *f, struct log_lines *to) {
  struct stat opened, named;
  bool rotated =
      fstat(f->fd, &opened) == 0 && stat(f->path, &named) == 0 && named.st_ino != opened.st_ino && named.st_size > 0;
  read_file(f, to);
  int next = rotated ? open(f->path, O_RDONLY | O_CLOEXEC) : -1;
  if (next < 0) return;
  (void)close(f->fd);
  f->fd = next;
  buf_clear(&f->rest);
  read_file(f, to);
}

// Opens a log at LOG_TAIL_BYTES before its end. That position may be in the rotated file. Returns -1 after an error.
static int open_tail(struct arena *a, const char *path) {
  struct stat about;
  if (stat(path, &about) != 0) return -1;
  off_t tail = LOG_TAIL_BYTES - about.st_size;
  int fd = tail > 0 ? open(arena_printf(a, "%s.1", path), O_RDONLY | O_CLOEXEC) : -1;
  if (fd < 0) {
    fd = open(path, O_RDONLY | O_CLOEXEC);
    tail = LOG_TAIL_BYTES;
  }
  if (fd >= 0) (void)lseek(fd, -tail, SEEK_END); // a shorter file is read from its start
  return fd;
}

// Of one daemon, of a set, or (NULL) of all. `names` replaces `what` unless it is NULL.
static bool is_meant(const char *name, const char *what, const char *const *names) {
  if (names) return string_in_list(name, names);
  size_t n = what ? strlen(what) : 0;
  return strcmp(name, "cluster") != 0 && (!n || (!strncmp(name, what, n) && (!name[n] || name[n] == '-')));
}

static size_t open_files(struct arena *a, const char *path, const char *what, const char *const *names,
                         struct file *files) {
  DIR *folder = opendir(path);
  size_t n = 0;
  if (!folder) return 0;
  for (struct dirent *e; n < MAX_FILES && (e = readdir(folder));) {
    size_t len = strlen(e->d_name);
    struct file *f = &files[n];
    if (len <= 4 || len >= sizeof f->name || strcmp(e->d_name + len - 4, ".log") != 0) continue;
    (void)snprintf(f->name, sizeof f->name, "%.*s", (int)len - 4, e->d_name);
    if (!is_meant(f->name, what, names)) continue;
    f->path = arena_printf(a, "%s/%s", path, e->d_name);
    f->fd = open_tail(a, f->path);
    n += f->fd >= 0;
  }
  (void)closedir(folder);
  return n;
}

// For a role or a region, sets *names to the daemons that have it now. The list ends with NULL.
[[nodiscard]] static bool resolve_target(struct arena *a, const char *folder, const char *what, const char ***names,
                                         struct error *err) {
  if (!what || (!target_set_of_role(a, what) && !target_region(what))) return true;
  if (!folder_in_use(folder))
    return error_set(err, ERR_NonExistentPath,
                     "No cluster runs in %s, so no member has a %s. Specify a daemon or a replica set.", folder,
                     target_region(what) ? "region" : "role");
  const bson_t *reply;
  bson_t *request = ARENA_BCON(a, "do", "find-target", "what", BCON_UTF8(what));
  if (!launcher_request(a, folder, request, &reply, err)) return false;
  size_t n = 0;
  *names = arena_zalloc(a, (MAX_FILES + 1) * sizeof **names);
  for (struct array_reader r = array_at(reply, "names"); n < MAX_FILES && array_next_str(&r, *names + n);) n++;
  return true;
}

int ask_logs(const char *name, struct command_line *line) {
  struct arena *a = line->arena;
  const struct options *o = line->options;
  const char *what = line->words[0], **names = NULL;
  struct error err;
  if (locate_bypasses_launcher(line)) return remote_logs_print(line);
  const char *folder = selected_folder(&err);
  if (!folder || !resolve_target(a, folder, what, &names, &err)) {
    (void)print_error(&err);
    return 1;
  }
  struct file *files = arena_zalloc(a, MAX_FILES * sizeof *files);
  struct log_lines lines = {0};
  size_t n = open_files(a, folder, what, names, files);
  if (!n) {
    (void)fprintf(stderr, "%s has no log of %s.\n", text_plain(a, folder), what ? text_plain(a, what) : "any daemon");
    return 1;
  }
  do {
    for (size_t i = 0; i < n; i++) read_log(&files[i], &lines);
    log_lines_print(&lines);
  } while (options_has(o, "follow") && !ferror(stdout) && usleep(POLL_MS * 1000) == 0);
  for (size_t i = 0; i < n; i++) {
    buf_free(&files[i].rest);
    (void)close(files[i].fd);
  }
  free(lines.all);
  return 0;
}
