#include "deploy/cli/plan/input/files.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/string_list.h"
#include "deploy/cli/plan/input/unpack.h"
#include "deploy/cli/plan/input/unsupported.h"
#include "deploy/cli/test/reading.h"

enum { MAX_BUNDLE_DEPTH = 3 };
static const char *const compression_suffixes[] = {"", ".gz", ".zst", ".xz", ".bz2", NULL};

// --- paths ---

const char *path_stem(struct arena *a, const char *path, const char *suffix) {
  size_t len = strlen(path), name_len = strlen(basename(path));
  for (const char *const *compression = compression_suffixes; *compression; compression++) {
    size_t n = strlen(suffix) + strlen(*compression);
    if (name_len > n && !strncasecmp(path + len - n, suffix, strlen(suffix)) &&
        !strcasecmp(path + len - strlen(*compression), *compression))
      return arena_strndup(a, path, len - n);
  }
  return NULL;
}

const char *path_with_suffix(struct arena *a, const char *stem, const char *suffix) {
  for (const char *const *compression = compression_suffixes; *compression; compression++) {
    const char *path = arena_printf(a, "%s%s%s", stem, suffix, *compression);
    if (access(path, F_OK) == 0) return path;
  }
  return NULL;
}

bool path_is_pipe(const char *path) {
  struct stat about;
  return !strcmp(path, "-") || (stat(path, &about) == 0 && !S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode));
}

// Removes "./" and final slashes, so that both options give a file the same path.
static const char *tidy_path(struct arena *a, const char *path) {
  while (!strncmp(path, "./", 2) && path[2] && !strchr("/-", path[2])) path += 2;
  size_t len = strlen(path);
  while (len > 1 && path[len - 1] == '/') len--;
  return arena_strndup(a, path, len);
}

const char **paths_expand(struct arena *a, const char *const *paths) {
  struct sentences all = {0};
  for (; *paths; paths++) {
    glob_t matches = {0};
    if (access(*paths, F_OK) == 0 || glob(*paths, 0, NULL, &matches) != 0) sentences_add(a, &all, tidy_path(a, *paths));
    for (size_t i = 0; i < matches.gl_pathc; i++) sentences_add(a, &all, tidy_path(a, matches.gl_pathv[i]));
    globfree(&matches);
  }
  return sentences_finish(a, &all);
}

// --- used and skipped files ---

struct files *files_new(struct arena *a) {
  struct files *f = arena_alloc(a, sizeof *f);
  *f = (struct files){.arena = a, .used = map_in_arena(a), .skipped = map_in_arena(a)};
  return f;
}

void files_use(struct files *f, const char *path) {
  (void)map_puts(f->used, path, f);
  (void)map_removes(f->skipped, path);
}

void files_skip(struct files *f, const char *path, const char *reason) {
  if (!map_gets(f->used, path)) (void)map_puts(f->skipped, path, (void *)reason);
}

struct example_search {
  struct arena *arena;
  const char *below, *example;
};

static bool find_example(void *search, const void *path, size_t len, void *reason) {
  struct example_search *s = search;
  if (strcmp(s->below, ".") != 0 && (len < strlen(s->below) || memcmp(path, s->below, strlen(s->below)) != 0))
    return true;
  s->example = arena_printf(s->arena, " %.*s %s", (int)len, (const char *)path, (const char *)reason);
  return !strstr(reason, ". "); // a reason with advice is the best example
}

bool files_none_usable(const struct files *f, const char *path, const char *wanted, struct error *err) {
  struct example_search s = {f->arena, strcmp(path, "-") ? path : "standard input", ""};
  const char *own_reason = map_gets(f->skipped, s.below);
  if (own_reason) return error_set(err, ERR_OperationFailed, "%s %s", s.below, own_reason);
  map_each(f->skipped, find_example, &s);
  return error_set(err, ERR_OperationFailed, "%s contains %s.%s", s.below, wanted, s.example);
}

// --- walking ---

struct position {
  const struct file_walk *walk;
  const char *top, *bundle;
  int bundle_depth;
  struct map *directories; // those that were entered, because links can form a cycle
};

struct input *files_open(const char *path, struct progress *progress, struct error *err) {
  struct input *s = input_open(path, progress, err);
  if (s) unpack_compression(s);
  return s;
}

static bool skip(const struct position *at, const char *path, const char *reason) {
  files_skip(at->walk->files, path, reason);
  return true;
}

// File systems and macOS create these entries by themselves.
static bool is_system_entry(const char *name) {
  return STRING_IS_ONE_OF(name, ".", "..", "lost+found", ".DS_Store") || !strncmp(name, "._", 2);
}

[[nodiscard]] static bool visit_member(void *position, const char *path, struct input *contents, struct error *err);

[[nodiscard]] static bool visit_stream(const struct position *at, struct input *s, bool is_top, struct error *err) {
  const struct file_walk *w = at->walk;
  const char *path = input_name(s), *reason = unsupported_binary_format(s);
  if (reason) return skip(at, path, reason);
  if (!is_bundle(s)) return w->visit(w->ctx, &(struct found_file){path, at->bundle, s}, err);
  if ((!is_top && !w->opens_inner_bundles) || at->bundle_depth == MAX_BUNDLE_DEPTH)
    return skip(at, path, "is a further tar or ZIP archive. Pass it separately to read it.");
  struct position inside = {.walk = w, .bundle = path, .bundle_depth = at->bundle_depth + 1};
  files_use(w->files, path);
  return bundle_each(s, visit_member, &inside, err);
}

static bool visit_member(void *position, const char *path, struct input *contents, struct error *err) {
  if (is_system_entry(basename(path))) return true;
  if (*basename(path) == '.') return skip(position, path, "is hidden.");
  return contents ? visit_stream(position, contents, false, err) : skip(position, path, "is not a regular file.");
}

[[nodiscard]] static bool visit_file(const struct position *at, const char *path, struct error *err) {
  __attribute__((cleanup(input_cleanup))) struct input *s = files_open(path, at->walk->progress, err);
  return s && visit_stream(at, s, path == at->top, err);
}

[[nodiscard]] static bool visit_directory(const struct position *at, const char *path, const struct stat *about,
                                          struct error *err);

// A dump with an unreadable part would be incomplete, so only other unreadable files are skipped.
[[nodiscard]] static bool visit_entry(const struct position *at, const char *directory, const char *name,
                                      struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *path = strcmp(directory, ".") ? arena_printf(a, "%s/%s", directory, name) : name;
  struct stat about;
  if (!strcmp(path, "-")) path = "./-";
  if (is_system_entry(name)) return true;
  if (*name == '.') return skip(at, path, "is hidden.");
  if (stat(path, &about) != 0 || access(path, R_OK) != 0) {
    if (path_stem(a, path, ".bson") || path_stem(a, path, ".json")) return visit_file(at, path, err);
    return skip(at, path, "cannot be opened. Check its permissions.");
  }
  if (S_ISDIR(about.st_mode)) return visit_directory(at, path, &about, err);
  return S_ISREG(about.st_mode) ? visit_file(at, path, err) : skip(at, path, "is not a regular file.");
}

static bool visit_directory(const struct position *at, const char *path, const struct stat *about, struct error *err) {
  const uint64_t identity[] = {about->st_dev, about->st_ino};
  struct dirent **entries;
  if (map_put(at->directories, identity, sizeof identity, at->directories))
    return skip(at, path, "was already read under another name.");
  int n = scandir(path, &entries, NULL, alphasort);
  if (n < 0) return error_set(err, ERR_OperationFailed, "Cannot read %s: %s.", path, strerror(errno));
  bool ok = true, is_empty = true;
  for (int i = 0; i < n; i++) {
    ok = ok && visit_entry(at, path, entries[i]->d_name, err);
    is_empty &= is_system_entry(entries[i]->d_name);
    free(entries[i]);
  }
  if (is_empty && path == at->top) files_skip(at->walk->files, path, "is empty.");
  free(entries);
  return ok;
}

bool files_walk(const struct file_walk *w, const char *path, struct error *err) {
  struct position at = {.walk = w, .top = path, .directories = map_new()};
  struct stat about;
  bool is_directory = strcmp(path, "-") != 0 && stat(path, &about) == 0 && S_ISDIR(about.st_mode);
  bool ok = is_directory ? visit_directory(&at, path, &about, err) : visit_file(&at, path, err);
  map_free(at.directories, NULL);
  return ok;
}
