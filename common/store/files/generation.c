// Creates and completes the generations of a data directory, and removes the outdated ones.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/memory.h"
#include "common/store/files/copy.h"
#include "common/store/files/format.h"
#include "common/store/internal.h"

static const char prefix[] = "generation-", copying[] = "copying-";
enum { OPEN_DIRECTORIES = 8 };

char *store_generation_path(const char *dbpath, uint64_t generation) {
  return generation ? string_new("%s/%s%llu", dbpath, prefix, (unsigned long long)generation)
                    : string_new("%s", dbpath);
}

static char *join(const char *directory, const char *name) {
  return string_new("%s/%s", directory, name);
}

// Returns the rest of `name` after `head` and a decimal number, or NULL if the name does not begin that way.
static const char *after_number(const char *name, const char *head) {
  if (strncmp(name, head, strlen(head)) != 0) return NULL;
  name += strlen(head);
  return *name >= '1' && *name <= '9' ? name + strspn(name, "0123456789") : NULL;
}

// Returns the number of a generation's directory, or 0 for any other name.
static uint64_t generation_of(const char *name) {
  const char *rest = after_number(name, prefix);
  return rest && !*rest ? strtoull(name + sizeof prefix - 1, NULL, 10) : 0;
}

bool store_has_later_generation(const char *dbpath) {
  DIR *dir = opendir(dbpath);
  bool found = false;
  if (!dir) return false;
  for (struct dirent *e; !found && (e = readdir(dir));) found = generation_of(e->d_name) != 0;
  (void)closedir(dir);
  return found;
}

// --- removing ---
//
// The data directory can contain a user's files, such as a backup of a database. Only the exact names that a member
// creates are therefore removed, and no symbolic link is followed.

static void each_name(const char *directory, void (*fn)(const char *path, const char *name, uint64_t generation),
                      uint64_t generation) {
  DIR *dir = opendir(directory);
  if (!dir) return;
  for (struct dirent *e = readdir(dir); e; e = readdir(dir)) {
    char *path = join(directory, e->d_name);
    fn(path, e->d_name, generation);
    free(path);
  }
  (void)closedir(dir);
}

// Calls fn for the contents of a directory, and removes the directory if it is empty then.
static void remove_directory(const char *path, void (*fn)(const char *path, const char *name, uint64_t generation)) {
  struct stat st;
  if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode)) return;
  each_name(path, fn, 0);
  (void)rmdir(path);
}

static bool belongs_to(const char *name, const char *database) {
  return !strncmp(name, database, strlen(database)) && database_has_suffix(name + strlen(database));
}

static void remove_of_collection(const char *path, const char *name, uint64_t generation) {
  const char *rest = after_number(name, "");
  if (belongs_to(name, "ids.sqlite") || (rest && belongs_to(rest, ".sqlite"))) (void)unlink(path);
}

static void remove_of_generation(const char *path, const char *name, uint64_t generation) {
  if (belongs_to(name, "catalog.sqlite") || belongs_to(name, "internal.sqlite")) (void)unlink(path);
  if (store_is_directory(name)) remove_directory(path, remove_of_collection);
}

static void remove_unless_of(const char *path, const char *name, uint64_t generation) {
  const char *temporary = after_number(name, copying);
  uint64_t other = generation_of(name);
  if (temporary && database_has_suffix(temporary)) (void)unlink(path);
  if (other && other != generation) remove_directory(path, remove_of_generation);
  if (generation) remove_of_generation(path, name, 0); // generation 0 is the data directory itself
}

void store_generation_keep(const char *dbpath, uint64_t generation) {
  each_name(dbpath, remove_unless_of, generation);
}

// --- creating ---

bool store_generation_begin(const char *dbpath, uint64_t generation, struct error *err) {
  char *path = store_generation_path(dbpath, generation);
  remove_directory(path, remove_of_generation);
  bool ok = make_directory(path, err);
  free(path);
  return ok;
}

bool store_generation_admit(const char *dbpath, uint64_t generation, const char *name, struct error *err) {
  if (!strcmp(name, "catalog.sqlite") || !strcmp(name, "internal.sqlite")) return true;
  const char *slash = strchr(name, '/');
  char directory[40] = "";
  if (slash && (size_t)(slash - name) < sizeof directory) memcpy(directory, name, (size_t)(slash - name));
  if (!store_is_directory(directory) || !store_is_file(slash + 1))
    return error_set(err, ERR_BadValue, "%.80s is not a file of a data directory", name);
  char *root = store_generation_path(dbpath, generation), *path = join(root, directory);
  bool ok = make_directory(path, err);
  free(path);
  free(root);
  return ok;
}

// --- completing ---

// Makes the copy of another member's catalog this member's own (pairing.h).
[[nodiscard]] static bool adopt_catalog(const char *path, uint64_t snapshot, uint64_t member, struct error *err) {
  sqlite3 *sql = NULL;
  char text[320];
  (void)snprintf(
      text, sizeof text,
      "INSERT OR REPLACE INTO meta VALUES ('snapshot', %llu), ('member', %llu), ('copied', 1);"
      "UPDATE meta SET value = max(value, %d) WHERE name = 'format'; DELETE FROM meta WHERE name = 'manifest'",
      (unsigned long long)snapshot, (unsigned long long)member, STORE_FORMAT);
  int rc = sqlite3_open_v2(path, &sql, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
  if (rc == SQLITE_OK) rc = sqlite3_exec(sql, text, NULL, NULL, NULL);
  if (rc != SQLITE_OK) error_set(err, ERR_OperationFailed, "%s: %s", path, sql ? sqlite3_errmsg(sql) : "no memory");
  sqlite3_close_v2(sql); // copies the WAL into the file
  return rc == SQLITE_OK;
}

static int sync_one(const char *path, const struct stat *st, int type, struct FTW *place) {
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  int rc = fd >= 0 ? fsync(fd) : -1;
  if (fd >= 0) (void)close(fd);
  return rc;
}

bool store_generation_finish(const char *dbpath, uint64_t generation, uint64_t snapshot, uint64_t member,
                             struct error *err) {
  char *root = store_generation_path(dbpath, generation), *catalog = join(root, "catalog.sqlite");
  struct stat none = {0};
  struct FTW nowhere = {0};
  bool ok = adopt_catalog(catalog, snapshot, member, err);
  if (ok && (nftw(root, sync_one, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS) != 0 ||
             sync_one(dbpath, &none, FTW_D, &nowhere) != 0))
    ok = error_set(err, ERR_OperationFailed, "%s cannot be made durable: %s", root, strerror(errno));
  free(catalog);
  free(root);
  return ok;
}
