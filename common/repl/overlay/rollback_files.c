// Saves the documents of the entries that a truncation removes, in the place and the format of MongoDB's rollback files:
//
//   <dbpath>/rollback/<collection UUID>/removed.<UTC time>.<n>.bson
//
// A file has the last version of each document that the entries insert or update and do not delete again. The catalog is
// not available in the log's thread, so the namespaces come from the entries. These name only users' collections.
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/durability.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/repl/overlay/internal.h"
#include "common/store/change_reader.h"

enum { MAX_LISTED_FILES = 100 };

struct lost_collection {
  const char *ns;
  struct map *documents; // record id -> bson_t
};

struct lost_writes {
  struct arena *arena;
  struct map *collections; // UUID -> struct lost_collection
  int64_t entries, writes;
};

// --- collecting ---

static void free_collection(void *collection) {
  map_free(((struct lost_collection *)collection)->documents, doc_release);
}

static void free_lost(void *lost) {
  map_free(((struct lost_writes *)lost)->collections, free_collection);
}

struct lost_writes *lost_writes_new(struct arena *a) {
  struct lost_writes *l = arena_alloc(a, sizeof *l);
  *l = (struct lost_writes){.arena = a, .collections = map_new()};
  arena_on_free(a, free_lost, l);
  return l;
}

bool change_is_write(const struct change *c) {
  return change_kind_is_write(c->kind) && !c->relocates;
}

static struct lost_collection *collection_of(struct lost_writes *l, const struct change *c) {
  struct lost_collection *known = map_get(l->collections, c->uuid, sizeof c->uuid);
  const char *ns = known ? NULL : c->ns;
  if (!ns) return known;
  struct lost_collection *added = arena_alloc(l->arena, sizeof *added);
  *added = (struct lost_collection){arena_strdup(l->arena, ns), map_new()};
  (void)map_put(l->collections, c->uuid, sizeof c->uuid, added);
  return added;
}

// The copies of a migration are no loss, because the donor still has them. A patch has only a part of its document, and
// only a primary without the parameter logs one.
static bool add_change(void *lost, const struct change *c) {
  struct lost_writes *l = lost;
  struct lost_collection *collection = change_kind_is_write(c->kind) ? collection_of(l, c) : NULL;
  if (!collection || c->of_move) return true;
  l->writes += change_is_write(c);
  bson_destroy(map_remove(collection->documents, &c->rid, sizeof c->rid));
  if (c->kind == CHANGE_PUT && !c->patch.data)
    (void)map_put(collection->documents, &c->rid, sizeof c->rid, bson_copy(&c->doc));
  return true;
}

void lost_writes_add(struct lost_writes *l, const struct entry *e) {
  bson_t doc;
  if (e->type != ENTRY_COMMAND) return;
  int64_t before = l->writes;
  entry_doc(e, &doc);
  changes_each(&doc, add_change, l);
  l->entries += l->writes > before;
}

// --- one file. These functions set errno if they fail. ---

struct output {
  int fd;
  struct buf unwritten;
  bool ok;
};

static bool flush(struct output *o) {
  for (size_t at = 0; o->ok && at < o->unwritten.len;) {
    ssize_t n = write(o->fd, o->unwritten.data + at, o->unwritten.len - at);
    o->ok = n >= 0 || errno == EINTR;
    if (n > 0) at += (size_t)n;
  }
  buf_clear(&o->unwritten);
  return o->ok;
}

static bool write_document(void *output, const void *rid, size_t len, void *value) {
  struct output *o = output;
  const bson_t *doc = value;
  buf_add(&o->unwritten, bson_get_data(doc), doc->len);
  return o->unwritten.len < (size_t)tunables.rollback_write_bytes || flush(o);
}

static bool sync_and_close(int fd, bool ok) {
  ok = ok && (!sync_files || fsync(fd) == 0);
  int error = errno;
  (void)close(fd);
  errno = error;
  return ok;
}

static bool sync_directory(const char *path) {
  int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return fd >= 0 && sync_and_close(fd, true);
}

static bool make_directory(const char *path, const char *parent) {
  return (mkdir(path, 0700) == 0 || errno == EEXIST) && sync_directory(parent);
}

// A crash must not leave an incomplete file under `path`, because bsondump would reject it.
static bool write_file(const char *path, const char *temporary, struct map *documents) {
  struct output o = {.fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), .ok = true};
  if (o.fd < 0) return false;
  map_each(documents, write_document, &o);
  bool ok = sync_and_close(o.fd, flush(&o)) && rename(temporary, path) == 0;
  int error = errno;
  buf_free(&o.unwritten);
  if (!ok) (void)unlink(temporary);
  errno = error;
  return ok;
}

// --- all files ---

struct saving {
  struct arena *arena;
  const char *dbpath;
  char time[32];
  int64_t documents;
  struct bson_array files;
  const char *error; // the first one, or NULL
};

// Sets *path to the file that it has written or has failed to write.
static bool write_collection(const struct saving *s, const uint8_t uuid[16], struct map *documents, const char **path) {
  char name[37];
  uuid_text(uuid, name);
  const char *root = arena_printf(s->arena, "%s/rollback", s->dbpath);
  const char *directory = *path = arena_printf(s->arena, "%s/%s", root, name);
  if (!make_directory(root, s->dbpath) || !make_directory(directory, root)) return false;
  unsigned n = 0;
  do {
    *path = arena_printf(s->arena, "%s/removed.%s.%u.bson", directory, s->time, n++);
  } while (access(*path, F_OK) == 0);
  return write_file(*path, arena_printf(s->arena, "%s/incomplete.tmp", directory), documents) &&
         sync_directory(directory);
}

// A failure does not stop the rollback, because the member could not rejoin its set otherwise.
static bool save_collection(void *saving, const void *uuid, size_t len, void *value) {
  struct saving *s = saving;
  const struct lost_collection *c = value;
  int64_t n = (int64_t)map_count(c->documents);
  const char *path;
  if (!n) return true;
  if (!write_collection(s, uuid, c->documents, &path)) {
    const char *reason = arena_printf(s->arena, "%m");
    log_error("REPL", "Failed to write a rollback file; its documents are lost",
              "namespace:s path:s documents:l reason:s", c->ns, path, n, reason);
    if (!s->error) s->error = arena_printf(s->arena, "Failed to write %s: %s", path, reason);
    return true;
  }
  log_warn("REPL", "Wrote a rollback file", "namespace:s path:s documents:l", c->ns, path, n);
  s->documents += n;
  if (s->files.n == MAX_LISTED_FILES) return true;
  bson_t *file = ARENA_BCON(s->arena, "ns", BCON_UTF8(c->ns), "path", BCON_UTF8(path + strlen(s->dbpath) + 1),
                            "documents", BCON_INT64(n));
  bson_array_add(&s->files, file);
  return true;
}

bool lost_writes_save(struct lost_writes *l, const char *dbpath, bson_t *record) {
  if (!l->writes) return false;
  struct saving s = {.arena = l->arena, .dbpath = dbpath, .files = {.bson = arena_bson(l->arena)}};
  int64_t now_ms = clock_wall_ms();
  struct tm utc;
  (void)strftime(s.time, sizeof s.time, "%Y-%m-%dT%H-%M-%S", gmtime_r(&(time_t){now_ms / 1000}, &utc));
  map_each(l->collections, save_collection, &s);
  BCON_APPEND(record, "time", BCON_DATE_TIME(now_ms), "entries", BCON_INT64(l->entries), "writes",
              BCON_INT64(l->writes), "documents", BCON_INT64(s.documents), "files", BCON_ARRAY(s.files.bson));
  if (s.error) BSON_APPEND_UTF8(record, "error", s.error);
  return true;
}
