// `shardlet logs`: the daemons' JSON lines as text, in the order of their time.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <dirent.h>

#include "common/base/buf.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/target.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/text.h"

enum { TAIL_BYTES = 64 * 1024, POLL_MS = 100, MAX_FILES = 1024, MAX_LINE = 64 * 1024 };

struct file {
  char name[64];
  const char *path;
  int fd;          // may be of the rotated file
  struct buf rest; // a line that is not whole yet
};

struct line {
  int64_t at;
  size_t order;
  char *text;
};

struct lines {
  struct line *all;
  size_t n, cap;
};

// A line begins with its time, {"t":{"$date":"2026-12-24T18:40:33.696+00:00"},"s":...}: always of this length.
static const char before_time[] = "{\"t\":{\"$date\":\"";
enum { TIME_AT = sizeof before_time - 1, TIME_BYTES = 23, COMMA_AT = TIME_AT + TIME_BYTES + 8 };

static bool read_time(const char *json, size_t n, char clock[16], int64_t *at) {
  struct tm parts = {0};
  if (n <= COMMA_AT || strncmp(json, before_time, TIME_AT) != 0 || json[COMMA_AT] != ',') return false;
  const char *rest = strptime(json + TIME_AT, "%Y-%m-%dT%H:%M:%S", &parts);
  if (!rest || *rest != '.') return false;
  time_t seconds = timegm(&parts);
  int ms = (int)strtol(rest + 1, NULL, 10);
  *at = (int64_t)seconds * 1000 + ms;
  size_t len = strftime(clock, 16, "%H:%M:%S", localtime_r(&seconds, &parts));
  (void)snprintf(clock + len, 16 - len, ".%03d", ms % 1000);
  return true;
}

// "12:01:02.345  sh1-1   Election succeeded, assuming primary role  { "term" : 3 }". Changes the line.
static void add_line(struct lines *to, const char *name, char *json, size_t n) {
  bson_error_t bad;
  bson_t doc, attr;
  char clock[16];
  int64_t at;
  if (!read_time(json, n, clock, &at)) return;
  json[COMMA_AT] = '{'; // the rest is an object as well
  if (!bson_init_from_json(&doc, json + COMMA_AT, (ssize_t)(n - COMMA_AT), &bad)) return;
  char *more = doc_doc(&doc, "attr", &attr) && !bson_empty(&attr) ? bson_as_relaxed_extended_json(&attr, NULL) : NULL;
  to->all = array_grow(to->all, &to->cap, to->n + 1, sizeof *to->all);
  to->all[to->n] = (struct line){.at = at, .order = to->n};
  to->all[to->n++].text =
      bson_strdup_printf("%s  %-7s %s  %s", clock, name, doc_str(&doc, "msg", ""), more ? more : "");
  bson_free(more);
  bson_destroy(&doc);
}

static void read_file(struct file *f, struct lines *to) {
  char chunk[8192];
  ssize_t n;
  while ((n = read(f->fd, chunk, sizeof chunk)) > 0) {
    buf_add(&f->rest, chunk, (size_t)n);
    char *end, *from = (char *)f->rest.data, *stop = from + f->rest.len;
    while ((end = memchr(from, '\n', (size_t)(stop - from)))) {
      add_line(to, f->name, from, (size_t)(end - from));
      from = end + 1;
    }
    f->rest.len = (size_t)(stop - from);
    memmove(f->rest.data, from, f->rest.len);
  }
}

// Reads the new lines, also across a rotation. The daemon has left the old file as soon as the new one has content.
static void read_log(struct file *f, struct lines *to) {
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

// Opens a log at TAIL_BYTES before its end. That position may be in the rotated file. Returns -1 after an error.
static int open_tail(struct arena *a, const char *path) {
  struct stat about;
  if (stat(path, &about) != 0) return -1;
  off_t tail = TAIL_BYTES - about.st_size;
  int fd = tail > 0 ? open(arena_printf(a, "%s.1", path), O_RDONLY | O_CLOEXEC) : -1;
  if (fd < 0) {
    fd = open(path, O_RDONLY | O_CLOEXEC);
    tail = TAIL_BYTES;
  }
  if (fd >= 0) (void)lseek(fd, -tail, SEEK_END); // a shorter file is read from its start
  return fd;
}

static int by_time(const void *a, const void *b) {
  const struct line *x = a, *y = b;
  if (x->at != y->at) return x->at < y->at ? -1 : 1;
  return x->order < y->order ? -1 : 1;
}

static void print_lines(struct lines *l) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (l->n) qsort(l->all, l->n, sizeof *l->all, by_time);
  for (size_t i = 0; i < l->n; i++) {
    (void)puts(text_plain(a, l->all[i].text));
    bson_free(l->all[i].text);
  }
  l->n = 0;
  (void)fflush(stdout);
}

// Of one daemon, of a set, or (NULL) of all.
static bool is_meant(const char *name, const char *what) {
  size_t n = what ? strlen(what) : 0;
  return strcmp(name, "cluster") != 0 && (!n || (!strncmp(name, what, n) && (!name[n] || name[n] == '-')));
}

static size_t open_files(struct arena *a, const char *path, const char *what, struct file *files) {
  DIR *folder = opendir(path);
  size_t n = 0;
  if (!folder) return 0;
  for (struct dirent *e; n < MAX_FILES && (e = readdir(folder));) {
    size_t len = strlen(e->d_name);
    struct file *f = &files[n];
    if (len <= 4 || len >= sizeof f->name || strcmp(e->d_name + len - 4, ".log") != 0) continue;
    (void)snprintf(f->name, sizeof f->name, "%.*s", (int)len - 4, e->d_name);
    if (!is_meant(f->name, what)) continue;
    f->path = arena_printf(a, "%s/%s", path, e->d_name);
    f->fd = open_tail(a, f->path);
    n += f->fd >= 0;
  }
  (void)closedir(folder);
  return n;
}

// Replaces a role in *what with the name of the member that has it now.
static bool resolve_role(struct arena *a, const char *folder, const char **what, struct error *err) {
  if (!*what || !target_set_of_role(a, *what)) return true;
  if (!folder_in_use(folder))
    return error_set(err, ERR_NonExistentPath,
                     "No cluster runs in %s, so no member has a role. Specify a daemon or a replica set.", folder);
  bson_t *request = arena_bson(a);
  const bson_t *reply;
  BCON_APPEND(request, "do", "find-target", "what", BCON_UTF8(*what));
  if (!launcher_request(a, folder, request, &reply, err)) return false;
  struct array_reader names = array_at(reply, "names");
  (void)array_next_str(&names, what);
  return true;
}

int ask_logs(const char *name, struct command_line *line) {
  struct arena *a = line->arena;
  const struct options *o = line->options;
  const char *what = line->words[0];
  struct error err;
  const char *data = options_string(o, "data", NULL), *folder = data ? data : running_cluster(a, o, &err);
  if (!folder || !resolve_role(a, folder, &what, &err)) {
    (void)print_error(&err);
    return 1;
  }
  struct file *files = arena_zalloc(a, MAX_FILES * sizeof *files);
  struct lines lines = {0};
  size_t n = open_files(a, folder, what, files);
  if (!n) {
    (void)fprintf(stderr, "%s has no log of %s.\n", text_plain(a, folder), what ? text_plain(a, what) : "any daemon");
    return 1;
  }
  do {
    for (size_t i = 0; i < n; i++) read_log(&files[i], &lines);
    print_lines(&lines);
  } while (options_has(o, "follow") && !ferror(stdout) && usleep(POLL_MS * 1000) == 0);
  for (size_t i = 0; i < n; i++) {
    buf_free(&files[i].rest);
    (void)close(files[i].fd);
  }
  free(lines.all);
  return 0;
}
