// Finds the files below a path of --dump or --queries, and records which of them no reader has used.
#ifndef SHARDLET_CLI_PLAN_FILES_H
#define SHARDLET_CLI_PLAN_FILES_H

#include "common/base/map.h"
#include "deploy/cli/plan/input/input.h"

// A directory can be passed with both options, so a file counts as skipped only if neither has used it.
struct files {
  struct arena *arena;
  struct map *used;    // the paths
  struct map *skipped; // path -> reason, in the order of discovery
};

struct files *files_new(struct arena *a); // The arena owns the result.
void files_use(struct files *f, const char *path);
// Records a reason that continues the file's name, such as "is empty.". The last reason stays. It must outlive `f`.
void files_skip(struct files *f, const char *path, const char *reason);
// Sets an error that says that `path` has nothing that is `wanted`, with the reason for a skipped file. Returns false.
[[nodiscard]] bool files_none_usable(const struct files *f, const char *path, const char *wanted, struct error *err);

struct found_file {
  const char *path;       // a member of a bundle has the path BUNDLE/MEMBER
  const char *bundle;     // the path of the innermost bundle, or NULL
  struct input *contents; // decompressed
};

struct file_walk {
  struct files *files;
  struct progress *progress;
  bool opens_inner_bundles; // if it is false, only the path itself may be a bundle
  bool (*visit)(void *ctx, const struct found_file *file, struct error *err); // `file` is valid only during the call
  void *ctx;
};

// Visits a file or "-", or each file in a directory or a bundle and below it. The order is the same for each call.
[[nodiscard]] bool files_walk(const struct file_walk *w, const char *path, struct error *err);
// Works like input_open(), and decompresses the contents.
[[nodiscard]] struct input *files_open(const char *path, struct progress *progress, struct error *err);

// Expands the wildcards in each path that does not exist as written. Both lists end with NULL.
const char **paths_expand(struct arena *a, const char *const *paths);
bool path_is_pipe(const char *path); // Returns whether it can be read only once.
// Returns the path without the suffix and without the suffix of a compression. Returns NULL if it lacks the suffix.
const char *path_stem(struct arena *a, const char *path, const char *suffix);
// Returns the existing file that has this stem and this suffix, possibly compressed, or NULL if there is none.
const char *path_with_suffix(struct arena *a, const char *stem, const char *suffix);

#endif
