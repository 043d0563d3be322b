// See pairing.h.
#include "common/store/files/pairing.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "common/store/files/format.h"
#include "common/store/internal.h"

struct manifest_row {
  uint64_t applied, identity;
};

[[nodiscard]] static bool refuse(const char *path, const char *problem, struct error *err) {
  return error_set(err, ERR_UserDataInconsistent,
                   "%s: %s. The files of the data directory do not belong together: restore the whole data directory "
                   "from one backup, or empty it and let this member sync from its set",
                   path, problem);
}

static const char *name_of(const struct store *s, const struct db *d) {
  return d->path + strlen(s->dbpath) + 1;
}

// The result is stored, so the hash function (FNV-1a) must not change.
static uint64_t identity_of(const struct store *s, const struct db *d) {
  const char *name = name_of(s, d);
  return fnv1a_64(s->pairing.member, name, strlen(name)) | 1;
}

// --- checks at start ---

bool pairing_check_directory(const struct store *s, bool empty, struct error *err) {
  const struct log_summary *log = s->pairing.log;
  if (!log || !empty || access(s->catalog.path, F_OK) == 0) return true;
  if (log->member || log->snapshot || log->generation)
    return refuse(s->catalog.path, "the file is missing, but raft.sqlite belongs to a member that has data", err);
  return !store_has_later_generation(s->base) ||
         refuse(s->base, "raft.sqlite is missing or older than the data in the generation directory", err);
}

// Checks that the log has every entry that it had when the file was last written.
[[nodiscard]] static bool check_log_reaches(const struct store *s, struct db *d, struct error *err) {
  const struct log_summary *log = s->pairing.log;
  if (!log) return true;
  if (!log->last && d->committed)
    return refuse(s->base, log->exists ? "raft.sqlite is empty, but there is data" : "raft.sqlite is missing", err);
  bool own = d->identity == identity_of(s, d); // a copied file has the index of another member's log
  return !own || (uint64_t)db_meta_i64(d, "logged", 0) <= log->last ||
         refuse(d->path, "raft.sqlite is older than this file", err);
}

static void read_manifest(struct store *s) {
  struct key blob = db_meta_blob(&s->catalog, "manifest");
  s->pairing.manifest = map_new();
  if (!blob.data || !doc_validate(blob.data, blob.len, NULL)) return;
  const bson_t *manifest = DOC_VIEW(blob.data, blob.len);
  for (bson_iter_t it = doc_iter(manifest); bson_iter_next(&it);) {
    struct manifest_row *r = object_new(sizeof *r);
    const bson_t *row = ITER_DOC(&it);
    *r = (struct manifest_row){(uint64_t)doc_i64(row, "a", 0), (uint64_t)doc_i64(row, "i", 0)};
    free(map_puts(s->pairing.manifest, bson_iter_key(&it), r));
  }
}

// Gives a new catalog, or one of format 1, its member id.
static void assign_member(struct store *s) {
  const struct log_summary *log = s->pairing.log;
  s->pairing.member = random_u64() >> 1 | 1;
  // Format 1 wrote the snapshot index lazily, so after a crash only the log has the newest one.
  if (log && log->snapshot > s->snapshot) s->snapshot = log->snapshot;
}

// The change is durable before anything else is written, so that an earlier release refuses the directory from now on.
static void store_format_and_member(struct store *s) {
  struct db *d = &s->catalog;
  db_write(d);
  db_meta_set_i64(d, "format", STORE_FORMAT);
  db_meta_set_i64(d, "member", (int64_t)s->pairing.member);
  db_commit(d);
  db_sync_wal(d);
}

bool pairing_check_catalog(struct store *s, struct error *err) {
  struct db *d = &s->catalog;
  struct pairing *p = &s->pairing;
  const struct log_summary *log = p->log;
  p->member = (uint64_t)db_meta_i64(d, "member", 0);
  p->copied = db_meta_i64(d, "copied", 0) != 0;
  read_manifest(s);
  if (!check_log_reaches(s, d, err)) return false;
  // The log receives the member id after the catalog, but before the catalog records an index of the log.
  if (log && log->member != p->member && (log->member || (log->last && db_meta_i64(d, "logged", 0))))
    return refuse(d->path, "the file and raft.sqlite come from different members, or from before and after an upgrade",
                  err);
  if (log && p->member && s->snapshot < log->snapshot)
    return refuse(d->path, "the file is older than raft.sqlite", err);
  if (p->member && db_meta_i64(d, "format", 0) >= STORE_FORMAT) return true;
  if (!p->member) assign_member(s);
  store_format_and_member(s);
  return true;
}

bool pairing_check_file(const struct store *s, struct db *d, struct error *err) {
  const struct pairing *p = &s->pairing;
  if (!p->manifest) return true;
  const struct manifest_row *row = map_gets(p->manifest, name_of(s, d));
  // A file that is newer than the snapshot can reuse the name of a dropped one, so its row may describe another file.
  bool listed = row && !d->fresh;
  bool not_written_yet = (row && d->identity == row->identity) || (!listed && (!d->identity || p->copied));
  if (d->identity != identity_of(s, d) && !not_written_yet)
    return refuse(d->path, "the file belongs to another member or was renamed", err);
  if (listed && d->committed < row->applied) return refuse(d->path, "the file is older than catalog.sqlite", err);
  return check_log_reaches(s, d, err);
}

void pairing_end_load(struct store *s) {
  map_free(s->pairing.manifest, free);
  s->pairing.manifest = NULL;
  s->pairing.log = NULL;
}

// --- writing ---

uint64_t store_member(const struct store *s) {
  return s->pairing.member;
}

// An entry that is not applied may still be removed from the log, so it does not count.
static void update_logged(struct store *s) {
  struct pairing *p = &s->pairing;
  if (!p->durable) return;
  uint64_t durable = p->durable(p->durable_ctx);
  p->logged = durable < s->applied ? durable : s->applied;
}

void store_watch_log(struct store *s, uint64_t (*durable)(void *ctx), void *ctx) {
  update_logged(s);
  s->pairing.durable = durable;
  s->pairing.durable_ctx = ctx;
}

void pairing_stamp(void *store, struct db *d) {
  struct store *s = store;
  uint64_t identity = identity_of(s, d);
  update_logged(s);
  if (s->pairing.logged || d->identity != identity) db_meta_set_i64(d, "logged", (int64_t)s->pairing.logged);
  if (d->identity != identity) db_meta_set_i64(d, "identity", (int64_t)identity);
  d->identity = identity;
}

void pairing_list_file(const struct store *s, const struct db *d, bson_t *manifest) {
  if (d == &s->catalog) return;
  bson_t *row = DOC_BEGIN(manifest, name_of(s, d));
  BSON_APPEND_INT64(row, "a", (int64_t)d->committed);
  BSON_APPEND_INT64(row, "i", (int64_t)d->identity);
  bson_append_document_end(manifest, row);
}

void pairing_write_manifest(struct store *s, const bson_t *manifest) {
  db_write(&s->catalog);
  db_meta_set_blob(&s->catalog, "manifest", bson_get_data(manifest), manifest->len);
  // During the replay, copied files can be newer than the snapshot, and then their rows do not count.
  if (s->replayed) db_meta_remove(&s->catalog, "copied");
}
