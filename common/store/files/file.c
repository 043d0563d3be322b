// Manages a collection's range files from their creation to their removal, and also its ids file.
//
// The effect of an entry on a file depends only on that file and the entry. If the machine loses power before a new
// file is durable, the catalog can list a file that the disk lacks. That file is created again in its original state,
// because the catalog keeps its first definitions. The log still has every later entry, because a snapshot first makes
// all files durable.
//
// For the same reason, a new collection keeps its first file in memory until the first commit, which is due after a
// second. A collection that is dropped sooner, as in a test suite, never reaches the disk.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/store/files/disk_space.h"
#include "common/store/internal.h"
#include "common/store/tables/rebuild.h"

// Limits on the forgotten files that stay open, with and without scans. The limit on descriptors can lower them.
enum { MAX_KEPT_OPEN = 256, MAX_KEPT_IDLE = 64 };

char *file_path(const struct store *s, const uint8_t uuid[16], const char *name) {
  char text[37];
  uuid_text(uuid, text);
  return string_new("%s/%s%s%s", s->dbpath, text, *name ? "/" : "", name);
}

static void range_before_commit(void *owner) {
  table_save(&((struct store_file *)owner)->table);
}

static void range_closing(void *owner) {
  table_finalize(&((struct store_file *)owner)->table);
}

static void must_make_directory(const struct store *s, const uint8_t uuid[16]) {
  char *path = file_path(s, uuid, "");
  struct error err = {0};
  if (!make_directory(path, &err)) {
    log_fatal("STORAGE", "Failed to create a data file; exiting", "error:e advice:s", &err,
              "make the data directory writable, with free space, and start again");
  }
  free(path);
}

static void range_before_create(void *owner) {
  struct store_file *f = owner;
  if (f->core) f->core->new_files = true;
  must_make_directory(f->store, f->table.uuid);
}

struct store_file *file_new(struct collection_core *c, uint32_t id, enum file_state state, uint64_t created) {
  static const struct db_owner range_ops = {
      .before_commit = range_before_commit, .closing = range_closing, .before_create = range_before_create};
  struct store_file *f = object_new(sizeof *f);
  f->store = c->store;
  f->core = c;
  f->state = state;
  f->created = created;
  f->refs = 1;
  f->table.file = id;
  memcpy(f->table.uuid, c->uuid, 16);
  f->table.prefixed = c->internal;
  if (c->internal) {
    f->table.db = &c->store->internal;
  } else {
    char name[24];
    (void)snprintf(name, sizeof name, "%u.sqlite", id);
    f->table.db = &f->own_db;
    f->own_db = (struct db){.path = file_path(c->store, c->uuid, name), .owner_ops = &range_ops, .owner = f};
    f->own_db.applied = created - 1; // A file that does not exist yet needs every entry from its creation on.
    store_add_db(c->store, &f->own_db);
  }
  const struct store_file *previous = map_put(c->store->files, &id, sizeof id, f);
  INVARIANT(!previous); // a file id is never used again
  return f;
}

struct store_file *file_find(struct store *s, uint32_t id) {
  if (s->last_file && s->last_file->table.file == id) return s->last_file;
  struct store_file *f = map_get(s->files, &id, sizeof id);
  if (f) s->last_file = f;
  return f;
}

// --- opening ---

static int try_mkdir(void *path) {
  return mkdir(path, 0700);
}

bool make_directory(const char *path, struct error *err) {
  if (room_await(path, try_mkdir, (void *)path) == 0 || errno == EEXIST) return true;
  return error_set(err, ERR_InvalidPath, "%s: cannot create the directory: %s", path, strerror(errno));
}

static bool is_newer_than_snapshot(const struct store *s, uint64_t created) {
  return created > s->snapshot;
}

// Handles a database that the catalog lists but that could not be opened. Returns true if the replay will create it
// again.
[[nodiscard]] static bool can_be_made_anew(struct store *s, struct db *d, uint64_t created, struct error *err) {
  if (!is_newer_than_snapshot(s, created)) {
    if (d->missing) {
      error_set(
          err, ERR_UserDataInconsistent,
          "%s: the file is missing or empty: restore the data directory, or empty it and let this member sync from "
          "its set",
          d->path);
    }
    return false;
  }
  // Keep a file that is only unreadable, and not damaged.
  if (!d->missing && err->code != ERR_UserDataInconsistent) return false;
  unlink_database(d->path);
  *err = (struct error){0};
  return true;
}

static void note_applied(struct store *s, const struct db *d) {
  if (db_newest_entry(d) > s->replay_target) s->replay_target = db_newest_entry(d);
}

[[nodiscard]] static bool load_range(struct store_file *f, struct error *err) {
  struct db *d = &f->own_db;
  if (!db_open(d, false, err)) return can_be_made_anew(f->store, d, f->created, err);
  d->applied = 0;
  (void)db_follow_position(d);
  if (!table_load(&f->table, err)) {
    bool anew = is_newer_than_snapshot(f->store, f->created);
    db_close(d, true);
    if (!anew) return false;
    unlink_database(d->path);
    d->applied = f->created - 1;
    d->committed = d->identity = d->partial.entry = 0;
    *err = (struct error){0};
    return true;
  }
  d->fresh = is_newer_than_snapshot(f->store, f->created);
  if (!pairing_check_file(f->store, d, err)) {
    db_discard(d);
    return false;
  }
  pending_rows_restore(&f->table);
  file_renew_indexes(f);
  note_applied(f->store, d);
  store_opened(f->store, d);
  file_admit_duplicates(f);
  return true;
}

bool file_load(struct store_file *f, const bson_t *definitions, struct error *err) {
  table_define(&f->table, definitions);
  f->table.next_rid = 1;
  if (!f->table.prefixed) return load_range(f, err);
  char name[40];
  (void)snprintf(name, sizeof name, "%u.definitions", f->table.file);
  // The tables do not exist if internal.sqlite has not reached the entry that creates them, or has passed one that
  // drops them.
  if (!db_meta_blob(&f->store->internal, name).data) return true;
  if (!table_load(&f->table, err)) return false;
  file_renew_indexes(f);
  file_admit_duplicates(f);
  return true;
}

[[nodiscard]] static bool open_db(struct store *s, struct db *d, bool create, struct ids *ids, struct error *err) {
  do {
    if (ids ? ids_open(ids, create, err) : db_open(d, create, err)) return true;
  } while (store_free_descriptors(s));
  return false;
}

// Handles a file that cannot be opened, and returns false. If an entry is being applied, the process ends, because no
// entry may be skipped. A read finds nothing and is counted for store_all_read().
static bool cannot_open(struct store *s, struct db *d, bool applying, const struct error *err) {
  if (applying) log_fatal("STORAGE", "Failed to open a data file; exiting", "error:e", err);
  log_error("STORAGE", "Failed to open a data file; operations that need it will fail", "error:e", err);
  db_discard(d);
  s->unread++;
  s->unread_why = *err;
  s->unread_why.extra = NULL;
  return false;
}

// Reloads the file's state if it has advanced since it was closed. This can happen after a power loss has torn a
// transaction in the WAL. The replay writes the same pages again, and if that completes the torn transaction, the ones
// behind it become valid again when SQLite next reads the WAL, which it does on opening the file. They are the effects
// of entries that the log has, so the file is simply at a later index.
[[nodiscard]] static bool follow_wal(struct store_file *f, struct error *err) {
  if (!db_follow_position(f->table.db)) return true;
  if (!table_load(&f->table, err)) return false;
  pending_rows_restore(&f->table);
  core_show_counters(f);
  return true;
}

static bool open_range(struct store_file *f, bool applying) {
  struct db *d = f->table.db;
  if (d->sql) {
    if (!f->forgotten) store_used(f->store, d);
    return true;
  }
  if (f->forgotten || (!applying && !f->table.exists)) return false;
  struct error err = {0};
  if (!open_db(f->store, d, !f->table.exists, NULL, &err) || (f->table.exists && !follow_wal(f, &err)))
    return cannot_open(f->store, d, applying, &err);
  store_opened(f->store, d);
  return true;
}

bool file_read(struct store_file *f) {
  if (!f->table.exists || !open_range(f, false)) return false;
  db_read(f->table.db);
  return true;
}

static bool fits_in_memory(const struct store *s, const struct db *d) {
  return d->dirty_bytes + s->policy.entry_bytes <= (size_t)tunables.memory_file_bytes;
}

// A staged file is created on disk at once, because a migration or a merge is about to fill it.
static void open_new_range(struct store_file *f) {
  struct db *d = &f->own_db;
  if (f->state == FILE_ACTIVE && fits_in_memory(f->store, d) && db_open_in_memory(d, &f->store->spare_dbs)) {
    store_opened(f->store, d);
    return;
  }
  range_before_create(f);
  (void)open_range(f, true);
}

bool file_touch(struct store_file *f) {
  struct store *s = f->store;
  struct db *d = f->table.db;
  if (store_has_change(s, d)) return false;
  if (f->table.exists) {
    if (d->in_memory && !d->entry && !fits_in_memory(s, d)) db_commit(d);
    (void)open_range(f, true);
    return store_touch(s, d);
  }
  if (!f->table.prefixed) open_new_range(f);
  (void)store_touch(s, d);
  const bson_t *definitions = catalog_file_definitions(s, f->table.file, s->arena);
  table_create(&f->table, definitions);
  return true;
}

// --- removal from the catalog ---

static void close_forgotten(struct store_file *f) {
  if (f->own_db.in_memory) db_discard(&f->own_db); // its removal may have run already
  // This commits, because the catalog's commit that removes the file may not be durable yet.
  if (f->own_db.sql) db_close(&f->own_db, false);
  f->store->n_kept -= f->kept_open;
  f->kept_open = false;
  // An idle cursor can refer to the file for minutes, and these rows count against limits that all files share.
  for (size_t n = 0; n < f->table.n_indexes; n++) {
    pending_rows_free(&f->table.indexes[n]->pending);
    table_drop_buffer(f->table.indexes[n]);
  }
}

// Keeps a forgotten file open for the scans that will continue in it, because it cannot be opened after it is unlinked.
// A file without scans also stays open until its removal, because closing takes a third of a millisecond, and a merge
// forgets many files while writes wait. Files beyond the limits are closed, and their scans fail with QueryPlanKilled.
static void keep_open(struct store_file *f) {
  size_t kept = f->store->n_kept, most = f->store->most_open / 2;
  f->kept_open = f->scans ? kept < MAX_KEPT_OPEN && kept < most && file_read(f)
                          : kept < MAX_KEPT_IDLE && kept < most / 4 && f->own_db.sql != NULL;
  f->store->n_kept += f->kept_open;
}

void file_scan_ends(struct store_file *f) {
  if (--f->scans == 0 && f->forgotten && !f->table.prefixed) close_forgotten(f);
  file_unref(f);
}

// Scans that are reading the file continue even after it is unlinked, unless its collection was dropped.
void file_forget(struct store_file *f, bool dropped) {
  struct store *s = f->store;
  uint32_t id = f->table.file;
  (void)map_remove(s->files, &id, sizeof id);
  if (s->last_file == f) s->last_file = NULL;
  f->shown = NULL;
  f->core = NULL;
  if (f->table.prefixed) {
    if (f->table.exists && file_touch(f)) table_drop(&f->table);
    f->forgotten = true;
    file_unref(f);
    return;
  }
  if (!dropped) keep_open(f);
  if (f->own_db.sql) store_closed(s, &f->own_db);
  store_remove_db(s, &f->own_db);
  f->forgotten = true;
  f->own_db.entry = 0;
  removal_add(s, f->table.uuid, f, NULL, NULL); // takes the reference
  // After a crash, the log restores whatever the catalog still needs. A later snapshot includes the drop.
  if (dropped) db_discard(&f->own_db);
  if (!f->kept_open) close_forgotten(f);
}

// Scans that are reading the file continue over the rows that it has now. They fetch each document from the heir, where
// it has the same record id. They thus get its current version, or skip it if it was deleted (source.c, scan.c).
void file_merged(struct store_file *f, struct store_file *heir) {
  f->heir = file_ref(heir);
  heir->core->relocated = true;
  file_forget(f, false);
}

// --- ids ---

bool ids_load(struct collection_core *c, struct error *err) {
  c->ids = object_new(sizeof *c->ids);
  ids_init(c->ids, file_path(c->store, c->uuid, "ids.sqlite"));
  struct db *d = &c->ids->db;
  d->applied = c->ids_since - 1;
  store_add_db(c->store, d);
  if (!ids_open(c->ids, false, err)) return can_be_made_anew(c->store, d, c->ids_since, err);
  d->applied = 0;
  (void)db_follow_position(d);
  d->fresh = is_newer_than_snapshot(c->store, c->ids_since);
  if (!pairing_check_file(c->store, d, err)) {
    db_discard(d);
    return false;
  }
  note_applied(c->store, d);
  store_opened(c->store, d);
  return true;
}

static bool open_ids(struct collection_core *c, bool applying) {
  struct db *d = &c->ids->db;
  struct error err = {0};
  if (d->sql) {
    store_used(c->store, d);
    return true;
  }
  bool there = access(d->path, F_OK) == 0;
  if (!there && !applying) return false;
  if (applying) {
    c->new_files = true;
    must_make_directory(c->store, c->uuid);
  }
  if (!open_db(c->store, d, applying, c->ids, &err)) return cannot_open(c->store, d, applying, &err);
  (void)db_follow_position(d); // see follow_wal()
  store_opened(c->store, d);
  return true;
}

bool ids_read(struct collection_core *c) {
  if (!c->ids || !open_ids(c, false)) return false;
  db_read(&c->ids->db);
  return true;
}

bool ids_touch(struct collection_core *c) {
  struct store *s = c->store;
  if (!c->ids || store_has_change(s, &c->ids->db)) return false;
  (void)open_ids(c, true);
  return store_touch(s, &c->ids->db);
}

void ids_forget(struct collection_core *c) {
  struct ids *i = c->ids;
  if (!i) return;
  if (i->db.sql) store_closed(c->store, &i->db);
  i->db.entry = 0;
  db_close(&i->db, false);
  store_remove_db(c->store, &i->db);
  c->ids = NULL;
  removal_add(c->store, c->uuid, NULL, i, NULL);
}
