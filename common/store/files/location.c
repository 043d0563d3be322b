#include "common/store/files/location.h"

#include <limits.h>
#include <unistd.h>

#include "common/store/internal.h"

const char *range_file_path(struct arena *a, const struct range_file *f) {
  const char *path = f->handle->table.db->path;
  char directory[PATH_MAX];
  if (*path == '/' || !getcwd(directory, sizeof directory)) return arena_strdup(a, path);
  return arena_printf(a, "%s/%s", directory, path);
}
