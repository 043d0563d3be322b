// Unlinks the files that the catalog no longer lists, but only when the commit that removed them is durable.
//
// Until then, a crash would restore a catalog that lists them. The removals are kept in order, so a collection's
// directory follows its files. A file can also be in no catalog, if a crash has lost its row and the replay has not
// restored it. Such files are removed after the replay.
//
// The name of a range file is never reused, so the thread pool may unlink it at any time. A collection's UUID can be
// reused: a shard that was drained and gets a range back creates the collection again, with the same directory and the
// same ids.sqlite. The loop's thread therefore decides whether these are removed, and it renames the ids file in the
// same step. If the new collection has taken the ids file over, the file stays. Its old rows name files that no longer
// exist, and they are purged (ids_purge.c).
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/store/internal.h"

void removal_add(struct store *s, const uint8_t uuid[16], struct store_file *f, struct ids *i, char *directory) {
  struct removal *r = object_new(sizeof *r);
  *r = (struct removal){.entry = s->entry, .file = f, .ids = i, .directory = directory};
  memcpy(r->uuid, uuid, sizeof r->uuid);
  if (!s->removals_end) s->removals_end = &s->removals;
  *s->removals_end = r;
  s->removals_end = &r->next;
}

static bool is_held(const struct db *d) {
  return d->pins || d->lists;
}

static bool in_use(const struct removal *r) {
  return (r->file && is_held(&r->file->own_db)) || (r->ids && is_held(&r->ids->db));
}

struct removal *removal_take(struct store *s, uint64_t durable) {
  struct removal *taken = NULL, **end = &taken;
  while (s->removals && s->removals->entry <= durable && !in_use(s->removals)) {
    *end = s->removals;
    s->removals = s->removals->next;
    (*end)->next = NULL;
    end = &(*end)->next;
  }
  if (!s->removals) s->removals_end = &s->removals;
  return taken;
}

// The database is unlinked first. Its other files are then harmless, because SQLite removes them when it creates the
// database again. A database without its WAL could be half checkpointed and still look intact.
static const char *const suffixes[] = {"", "-wal", "-shm", "-journal"};
enum { N_SUFFIXES = sizeof suffixes / sizeof *suffixes };

static char *name_with(const char *path, const char *suffix) {
  return string_new("%s%s", path, suffix);
}

bool database_has_suffix(const char *text) {
  for (size_t i = 0; i < N_SUFFIXES; i++)
    if (!strcmp(text, suffixes[i])) return true;
  return false;
}

void unlink_database(const char *path) {
  for (size_t i = 0; i < N_SUFFIXES; i++) {
    char *name = name_with(path, suffixes[i]);
    (void)unlink(name);
    free(name);
  }
}

// Renames an ids file like a temporary copy, so that its name becomes free. The next start removes any file with such a
// name.
static void take_name(struct store *s, struct ids *i) {
  char *away = string_new("%s/copying-%llu", s->base, (unsigned long long)++s->copies);
  for (size_t n = 0; n < N_SUFFIXES; n++) {
    char *from = name_with(i->db.path, suffixes[n]), *to = name_with(away, suffixes[n]);
    if (rename(from, to) != 0) (void)unlink(from);
    free(from);
    free(to);
  }
  free(i->db.path);
  i->db.path = away;
}

// Returns true if a later collection with this UUID uses the ids file. That collection may itself have been dropped by
// an entry that is not durable yet.
static bool has_new_life(struct store *s, const uint8_t uuid[16]) {
  const struct collection_core *c = map_get(s->by_uuid, uuid, 16);
  for (const struct removal *r = s->removals; r; r = r->next)
    if (r->ids && memcmp(r->uuid, uuid, 16) == 0) return true;
  return c && c->ids;
}

struct removal *removal_begin(struct store *s, uint64_t durable) {
  struct removal *list = removal_take(s, durable);
  for (struct removal *r = list; r; r = r->next) {
    if (!r->ids) continue;
    r->stays = has_new_life(s, r->uuid);
    if (!r->stays) take_name(s, r->ids);
  }
  return list;
}

void removal_unlink(const struct removal *list) {
  for (const struct removal *r = list; r; r = r->next) {
    if (r->file) unlink_database(r->file->own_db.path);
    if (r->ids && !r->stays) unlink_database(r->ids->db.path);
  }
}

void removal_end(struct removal *list) {
  for (const struct removal *r = list; r; r = r->next)
    if (r->directory) (void)rmdir(r->directory); // fails if it is in use again, or still has an old file
  removal_free(list);
}

void removal_free(struct removal *list) {
  while (list) {
    struct removal *r = list;
    list = r->next;
    if (r->file) file_unref(r->file);
    if (r->ids) {
      db_free(&r->ids->db);
      free(r->ids);
    }
    free(r->directory);
    free(r);
  }
}

// --- what is on disk ---

static int hex(char c) {
  const char *digits = "0123456789abcdef", *at = c ? strchr(digits, c) : NULL;
  return at ? (int)(at - digits) : -1;
}

// Parses the name of a collection's directory, which is a UUID in lower case.
static bool parse_uuid(const char *text, uint8_t uuid[16]) {
  if (strlen(text) != 36) return false;
  size_t n = 0;
  for (size_t at = 0; at < 36;) {
    if (at == 8 || at == 13 || at == 18 || at == 23) {
      if (text[at++] != '-') return false;
      continue;
    }
    int high = hex(text[at]), low = hex(text[at + 1]);
    if (high < 0 || low < 0) return false;
    uuid[n++] = (uint8_t)(high << 4 | low);
    at += 2;
  }
  return n == 16;
}

// Parses "<file id>.sqlite" or "ids.sqlite", which gets the id 0. The name may also end with -wal, -shm or -journal,
// and *database is then false.
static bool parse_file(const char *name, uint32_t *id, bool *database) {
  char *rest;
  if (strncmp(name, "ids", 3) == 0) {
    *id = 0;
    rest = (char *)name + 3;
  } else {
    unsigned long n = strtoul(name, &rest, 10);
    if (*name < '1' || *name > '9' || n > UINT32_MAX) return false;
    *id = (uint32_t)n;
  }
  if (strncmp(rest, ".sqlite", 7) != 0) return false;
  rest += 7;
  *database = *rest == 0;
  return database_has_suffix(rest);
}

bool store_is_directory(const char *name) {
  uint8_t uuid[16];
  return parse_uuid(name, uuid);
}

bool store_is_file(const char *name) {
  uint32_t id;
  bool database;
  return parse_file(name, &id, &database) && database;
}

struct walk {
  struct store *store;
  void (*fn)(struct walk *w, const uint8_t uuid[16], uint32_t id, bool database, const char *path);
  uint64_t applied;
};

static void walk_directory(struct walk *w, const char *path, const uint8_t uuid[16]) {
  DIR *dir = opendir(path);
  if (!dir) return;
  for (struct dirent *e = readdir(dir); e; e = readdir(dir)) {
    uint32_t id;
    bool database;
    if (!parse_file(e->d_name, &id, &database)) continue;
    char *name = string_new("%s/%s", path, e->d_name);
    w->fn(w, uuid, id, database, name);
    free(name);
  }
  (void)closedir(dir);
}

static void walk_files(struct walk *w, const char *dbpath, bool remove_empty) {
  DIR *dir = opendir(dbpath);
  if (!dir) return;
  for (struct dirent *e = readdir(dir); e; e = readdir(dir)) {
    uint8_t uuid[16];
    if (!parse_uuid(e->d_name, uuid)) continue;
    char *name = string_new("%s/%s", dbpath, e->d_name);
    walk_directory(w, name, uuid);
    if (remove_empty) (void)rmdir(name);
    free(name);
  }
  (void)closedir(dir);
}

static void note_any(struct walk *w, const uint8_t uuid[16], uint32_t id, bool database, const char *path) {
  w->applied = 1;
}

bool directory_has_data(const char *dbpath) {
  char *name = string_new("%s/internal.sqlite", dbpath);
  bool internal = access(name, F_OK) == 0;
  free(name);
  struct walk w = {.fn = note_any};
  walk_files(&w, dbpath, false);
  return internal || w.applied;
}

static bool is_known(struct store *s, const uint8_t uuid[16], uint32_t id) {
  const struct collection_core *c = map_get(s->by_uuid, uuid, 16);
  if (!c) return false;
  return id ? core_file(c, id) != NULL : c->ids != NULL;
}

static void note_applied(struct walk *w, const uint8_t uuid[16], uint32_t id, bool database, const char *path) {
  if (!database || is_known(w->store, uuid, id)) return;
  struct db d = {.path = (char *)path};
  struct error err = {0};
  if (!db_open(&d, false, &err)) return; // the replay makes it again, or it is removed
  (void)db_follow_position(&d);
  if (db_newest_entry(&d) > w->applied) w->applied = db_newest_entry(&d);
  db_close(&d, true);
}

uint64_t unknown_files_applied(struct store *s) {
  struct walk w = {.store = s, .fn = note_applied};
  walk_files(&w, s->dbpath, false);
  return w.applied;
}

// A forgotten file stays in the list while a checkpoint or a snapshot uses it, and it is unlinked afterwards.
static bool awaits_removal(const struct store *s, const uint8_t uuid[16], uint32_t id) {
  for (const struct removal *r = s->removals; r; r = r->next)
    if (memcmp(r->uuid, uuid, 16) == 0 && (id ? r->file && r->file->table.file == id : r->ids != NULL)) return true;
  return false;
}

static void remove_unknown(struct walk *w, const uint8_t uuid[16], uint32_t id, bool database, const char *path) {
  if (is_known(w->store, uuid, id) || awaits_removal(w->store, uuid, id)) return;
  if (database) log_info("STORAGE", "Removing a file that belongs to no collection", "path:s", path);
  (void)unlink(path);
}

void remove_unknown_files(struct store *s) {
  struct walk w = {.store = s, .fn = remove_unknown};
  walk_files(&w, s->dbpath, true);
}

void remove_unknown_tables(struct store *s) {
  struct db *d = &s->internal;
  size_t n = 0, cap = 0;
  uint32_t *ids = NULL;
  sqlite3_stmt *q = db_prepare(d, "SELECT name FROM meta WHERE name LIKE '%.definitions'");
  while (db_step(d, q)) {
    uint32_t id = (uint32_t)strtoul((const char *)sqlite3_column_text(q, 0), NULL, 10);
    if (map_get(s->files, &id, sizeof id)) continue;
    ARRAY_PUSH(ids, n, cap, id);
  }
  sqlite3_finalize(q);
  for (size_t i = 0; i < n; i++) {
    struct table t = {.db = d, .file = ids[i], .prefixed = true};
    struct error err = {0};
    db_write(d);
    if (table_load(&t, &err)) table_drop(&t);
    table_free(&t);
  }
  free(ids);
}
