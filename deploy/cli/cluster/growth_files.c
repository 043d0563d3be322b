#include "deploy/cli/cluster/growth_files.h"

#include <errno.h>
#include <ftw.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/option_tables.h"

enum { OPEN_FOLDERS = 8, BLOCK_BYTES = 512, MEGABYTE = 1024 * 1024 };

static const char MARKER[] = "cluster.growing";

bool growth_read(struct arena *a, const char *folder, struct growth *g) {
  const char *text = file_text(a, arena_printf(a, "%s/%s", folder, MARKER));
  int from, to, adding;
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the widths exclude an overflow
  if (!text || sscanf(text, "FROM=%1d TO=%1d ADDING=%1d", &from, &to, &adding) != 3) return false;
  if (from < 1 || to <= from || to > MAX_MEMBERS) return false;
  *g = (struct growth){from, to, adding != 0, strstr(text, "CHECKED=1") != NULL};
  return true;
}

bool growth_write(struct arena *a, const char *folder, const struct growth *g, struct error *err) {
  const char *text = arena_printf(a, "FROM=%d TO=%d ADDING=%d CHECKED=%d\n", g->from, g->to, g->adding, g->checked);
  return file_replace(arena_printf(a, "%s/%s", folder, MARKER), text, strlen(text), true) ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", folder, strerror(errno));
}

bool growth_end(struct error *err) {
  return unlink(MARKER) == 0 || error_set(err, ERR_OperationFailed, "Cannot delete %s: %s.", MARKER, strerror(errno));
}

// Returns the path of a set's only member. Set 0 is the plain set or the config servers.
static const char *path_of_set(struct arena *a, const char *folder, const struct cluster_shape *shape, int set) {
  if (shape->plain_set) return arena_printf(a, "%s/%s", folder, shape->plain_set);
  return set ? arena_printf(a, "%s/sh%d", folder, set) : arena_printf(a, "%s/cfg", folder);
}

static uint64_t counted_bytes; // nftw() passes no context

static int count_file(const char *path, const struct stat *about, int type, struct FTW *where) {
  if (type == FTW_F) counted_bytes += (uint64_t)about->st_blocks * BLOCK_BYTES;
  return 0;
}

static uint64_t bytes_in(const char *path) {
  counted_bytes = 0;
  (void)nftw(path, count_file, OPEN_FOLDERS, 0);
  return counted_bytes;
}

bool growth_check(struct arena *a, const char *folder, struct cluster_shape shape, const struct growth *g,
                  struct error *err) {
  uint64_t needed = 0;
  for (int set = 0; set <= shape.shards; set++) {
    const char *base = path_of_set(a, folder, &shape, set);
    needed += bytes_in(g->from == 1 ? base : arena_printf(a, "%s-1", base)) * (uint64_t)(g->to - g->from);
    for (int member = g->from == 1 ? 1 : g->from + 1; member <= g->to; member++) {
      const char *path = arena_printf(a, "%s-%d", base, member);
      if (access(path, F_OK) == 0)
        return error_set(err, ERR_InvalidPath, "Cannot add members, because %s already exists. Move it away.", path);
    }
  }
  struct statvfs disk;
  if (statvfs(folder, &disk) != 0 || (uint64_t)disk.f_bavail * disk.f_frsize >= needed) return true;
  return error_set(err, ERR_OperationFailed, "The new members need %llu MB, which are not free in %s.",
                   (unsigned long long)(needed / MEGABYTE) + 1, folder);
}

[[nodiscard]] static bool rename_only_member(struct arena *a, const char *base, struct error *err) {
  static const char *const kept[] = {"", ".log", ".log.1"}, *const outdated[] = {".command", ".out", ".pid"};
  for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
    const char *from = arena_printf(a, "%s%s", base, kept[i]), *to = arena_printf(a, "%s-1%s", base, kept[i]);
    if (rename(from, to) != 0 && errno != ENOENT)
      return error_set(err, ERR_OperationFailed, "Cannot rename %s to %s: %s.", from, to, strerror(errno));
  }
  for (size_t i = 0; i < sizeof outdated / sizeof *outdated; i++)
    (void)unlink(arena_printf(a, "%s%s", base, outdated[i]));
  return true;
}

bool growth_begin(struct arena *a, const char *folder, struct cluster_shape shape, const struct growth *g,
                  struct error *err) {
  if (!growth_write(a, folder, g, err)) return false;
  for (int set = 0; g->from == 1 && set <= shape.shards; set++)
    if (!rename_only_member(a, path_of_set(a, folder, &shape, set), err)) return false;
  return true;
}
