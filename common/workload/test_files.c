#include "common/workload/test_files.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

enum { MAX_PARTS = 64 };

static size_t split_path(char *path, const char *parts[MAX_PARTS]) {
  size_t n = 0;
  for (char *rest, *part = strtok_r(path, "/", &rest); part != NULL && n < MAX_PARTS;
       part = strtok_r(NULL, "/", &rest)) {
    if (strcmp(part, ".") != 0) parts[n++] = part;
  }
  return n;
}

// As in .gitignore, a pattern without a slash applies at every level, and a directory stands for all files below it.
static bool glob_matches(const char *pattern, const char *const *parts, size_t n_parts) {
  char copy[MAX_PATH_BYTES + sizeof "**/"];
  const char *globs[MAX_PARTS], *slash = strchr(pattern, '/');
  (void)snprintf(copy, sizeof copy, "%s%s", slash == NULL || slash[1] == '\0' ? "**/" : "", pattern);
  size_t n_globs = split_path(copy, globs), glob = 0, part = 0, after_stars = 0, resume = 0;
  while (glob < n_globs) {
    if (strcmp(globs[glob], "**") == 0) {
      after_stars = ++glob;
      resume = part;
    } else if (part < n_parts && fnmatch(globs[glob], parts[part], 0) == 0) {
      glob++;
      part++;
    } else if (after_stars > 0 && resume < n_parts) {
      glob = after_stars;
      part = ++resume;
    } else {
      return false;
    }
  }
  return n_globs > 0;
}

bool is_test_file(const char *path, const bson_t *patterns) {
  static const char *const defaults[] = {
      "test",     "tests",       "__tests__",    "__mocks__",      "spec",         "e2e",
      "test.*",   "tests.*",     "test[-_]*.*",  "*[-_.]test.*",   "*[-_.]spec.*", "*Test.*",
      "*Tests.*", "conftest.py", "jest.setup.*", "vitest.setup.*", "setupTests.*"};
  char copy[MAX_PATH_BYTES + 1];
  const char *parts[MAX_PARTS];
  bson_iter_t it;
  (void)snprintf(copy, sizeof copy, "%s", path);
  size_t n = split_path(copy, parts);
  for (size_t i = 0; bson_empty(patterns) && i < sizeof defaults / sizeof *defaults; i++) {
    if (glob_matches(defaults[i], parts, n)) return true;
  }
  for (bson_iter_init(&it, patterns); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it) && glob_matches(bson_iter_utf8(&it, NULL), parts, n)) return true;
  }
  return false;
}
