// The replicated log in SQLite.
#include "common/repl/log/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/repl/log/compression.h"
#include "common/repl/log/free_pages.h"
#include "common/store/files/wal_vfs.h"

enum {
  FORMAT = 1,
  WAL_BYTES = 4 << 20, // the WAL is filled to this size once, so that commits overwrite it instead of extending it
  // The most that one cut removes. A cut follows each written batch, so it must remove more than a batch of a steady
  // load adds, or the file would grow without limit. It must not delay the next commit longer than a large batch would.
  CUT_BYTES = 12 << 20,
  BUSY_MS = 10000, // the wait for a lock, which an external tool may hold
  PAGE_BYTES = 4096,
  TYPE_BITS = 8, // of the column `type`; the higher bits are the original length of a compressed entry
};

static const char BEGINS[] = "begins"; // a note: {index}
static const char SAVED[] = "saved";   // a note: {bytes}

enum statement {
  HOLD,
  BEGIN,
  COMMIT,
  SAVED_FROM,
  DELETE_FROM,
  INSERT,
  SET_VOTE,
  SET_MARK,
  SET_NOTE,
  CUT_SIZES,
  CUT,
  N_STATEMENTS
};

static const char *const statement_text[N_STATEMENTS] = {
    [HOLD] = "SELECT id FROM state",
    [BEGIN] = "BEGIN IMMEDIATE",
    [COMMIT] = "COMMIT",
    [SAVED_FROM] = "SELECT sum((type >> 8) - length(data)) FROM entries WHERE idx >= ?1 AND type >> 8",
    [DELETE_FROM] = "DELETE FROM entries WHERE idx >= ?1",
    [INSERT] = "INSERT INTO entries(idx, term, type, data) VALUES (?1, ?2, ?3, ?4)",
    [SET_VOTE] = "UPDATE state SET term = ?1, vote = ?2",
    [SET_MARK] = "UPDATE state SET snapshot_index = ?1, snapshot_term = ?2, members = ?3, members_index = ?4",
    [SET_NOTE] = "INSERT OR REPLACE INTO notes(name, value) VALUES (?1, ?2)",
    [CUT_SIZES] = "SELECT idx, length(data), type FROM entries WHERE idx < ?1 ORDER BY idx LIMIT ?2",
    [CUT] = "DELETE FROM entries WHERE idx <= ?1",
};

struct log_file {
  char *path;
  sqlite3 *write, *read;
  uv_mutex_t read_lock;
  sqlite3_stmt *statements[N_STATEMENTS];
  sqlite3_stmt *select;
  int wal_pages; // after the last commit
  bool holds;    // HOLD is active
  struct compressor compressor;
  int64_t saved, noted_saved; // the bytes that compression has saved, and the value in the note SAVED
  int fd;                     // for trimming, or -1; it stays open, because closing it would release SQLite's locks
  uint32_t trimmed_pages;     // the progress of the current trim
  uint64_t untrimmed_bytes;   // the unused space that the last trim has left
};

__attribute__((noreturn)) static void fail(const struct log_file *f, sqlite3 *db, const char *what) {
  log_fatal("REPL",
            "Failed to write the Raft log; exiting so that no unsaved write is acknowledged. Check the disk for free "
            "space and errors, then restart this member",
            "path:s during:s reason:s errno:d", f->path, what, sqlite3_errmsg(db), (int32_t)sqlite3_system_errno(db));
}

static int on_wal(void *arg, sqlite3 *db, const char *name, int pages) {
  ((struct log_file *)arg)->wal_pages = pages;
  return SQLITE_OK;
}

// --- opening ---

static bool run(sqlite3 *db, const char *sql) {
  return sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK;
}

static bool open_connection(sqlite3 **db, const char *path, int flags) {
  int rc = sqlite3_open_v2(path, db, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE, wal_vfs());
  if (rc != SQLITE_OK || !*db) return false;
  (void)sqlite3_busy_timeout(*db, BUSY_MS);
  (void)sqlite3_extended_result_codes(*db, 1);
  return true;
}

static int64_t single_number(sqlite3 *db, const char *sql) {
  sqlite3_stmt *s = NULL;
  int64_t n = -1;
  if (sqlite3_prepare_v2(db, sql, -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW)
    n = sqlite3_column_int64(s, 0);
  (void)sqlite3_finalize(s);
  return n;
}

static bool set_up(struct log_file *f) {
  int keep = 1;
  if (!run(f->write,
           "PRAGMA page_size=4096; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA wal_autocheckpoint=0;"
           "PRAGMA journal_size_limit=33554432; PRAGMA secure_delete=OFF; PRAGMA cache_size=-2048"))
    return false;
  (void)sqlite3_file_control(f->write, "main", SQLITE_FCNTL_PERSIST_WAL, &keep);
  (void)sqlite3_wal_hook(f->write, on_wal, f);
  return run(
      f->write,
      "CREATE TABLE IF NOT EXISTS entries(idx INTEGER PRIMARY KEY, term INTEGER NOT NULL, type INTEGER NOT NULL, data "
      "BLOB NOT NULL);"
      "CREATE TABLE IF NOT EXISTS notes(name TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE IF NOT EXISTS state(id INTEGER PRIMARY KEY CHECK (id = 1), term INTEGER NOT NULL, vote INTEGER NOT "
      "NULL,"
      " snapshot_index INTEGER NOT NULL, snapshot_term INTEGER NOT NULL, members BLOB, members_index INTEGER NOT NULL);"
      "INSERT OR IGNORE INTO state VALUES (1, 0, 0, 0, 0, NULL, 0)");
}

// Fills the WAL with zeros. A commit that extends the file must also sync its new size, which doubles the time of the
// commit. Zeros are not valid frames, so SQLite stops reading at them. The commit that follows syncs them. *failure
// receives the result of these writes, because the connection does not record it.
static bool fill_wal(struct log_file *f, int *failure) {
  static const char zeros[PAGE_BYTES];
  sqlite3_file *wal = NULL;
  sqlite3_int64 at = 0;
  int rc = sqlite3_file_control(f->write, "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal);
  if (rc == SQLITE_OK) rc = wal && wal->pMethods ? wal->pMethods->xFileSize(wal, &at) : SQLITE_CANTOPEN;
  for (; rc == SQLITE_OK && at < WAL_BYTES; at += PAGE_BYTES) rc = wal->pMethods->xWrite(wal, zeros, PAGE_BYTES, at);
  *failure = rc;
  return rc == SQLITE_OK && run(f->write, "PRAGMA user_version=1; PRAGMA wal_checkpoint(PASSIVE)");
}

static bool prepare(struct log_file *f) {
  for (int i = 0; i < N_STATEMENTS; i++)
    if (sqlite3_prepare_v3(f->write, statement_text[i], -1, SQLITE_PREPARE_PERSISTENT, &f->statements[i], NULL) !=
        SQLITE_OK)
      return false;
  return sqlite3_prepare_v3(f->read, "SELECT idx, term, type, data FROM entries WHERE idx >= ?1 ORDER BY idx LIMIT ?2",
                            -1, SQLITE_PREPARE_PERSISTENT, &f->select, NULL) == SQLITE_OK;
}

// Sets the error for a log that cannot be opened. If `failure` is SQLITE_OK, the reason comes from the connection.
[[nodiscard]] static bool refuse(struct log_file *f, int failure, int32_t code, const char *what, struct error *err) {
  const char *reason = failure ? sqlite3_errstr(failure) : f->write ? sqlite3_errmsg(f->write) : "out of memory";
  int system = f->write ? sqlite3_system_errno(f->write) : 0;
  return error_set(err, code, "%s %s: %s%s%s (as uid %d)", what, f->path, reason, system ? ": " : "",
                   system ? strerror(system) : "", (int)getuid());
}

[[nodiscard]] static bool open_both(struct log_file *f, struct error *err) {
  if (!open_connection(&f->write, f->path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE))
    return refuse(f, SQLITE_OK, ERR_OperationFailed, "cannot open the replication log", err);
  int64_t version = single_number(f->write, "PRAGMA user_version");
  if (version > FORMAT)
    return error_set(err, ERR_UnsupportedFormat, "%s was written by a newer version (format %lld, this one reads %d)",
                     f->path, (long long)version, FORMAT);
  int failure = SQLITE_OK;
  if (version < 0 || !set_up(f) || (version == 0 && !fill_wal(f, &failure)) ||
      !open_connection(&f->read, f->path, SQLITE_OPEN_READWRITE) || !prepare(f))
    return refuse(f, failure, ERR_UnsupportedFormat, "the replication log cannot be used:", err);
  return true;
}

static int64_t noted_number(struct log_file *f, const char *note, const char *field) {
  bson_t *doc;
  int64_t n = log_file_note(f, note, &doc) ? doc_i64(doc, field, 0) : 0;
  bson_destroy(doc);
  return n;
}

bool log_file_exists(const char *dbpath) {
  char *path = string_new("%s/raft.sqlite", dbpath);
  bool there = access(path, F_OK) == 0;
  free(path);
  return there;
}

struct log_file *log_file_open(const char *dbpath, struct error *err) {
  struct log_file *f = object_new(sizeof *f);
  f->path = string_new("%s/raft.sqlite", dbpath);
  f->fd = -1;
  if (uv_mutex_init(&f->read_lock)) memory_exhausted(0);
  if (open_both(f, err)) return f;
  log_file_close(f);
  return NULL;
}

void log_file_close(struct log_file *f) {
  if (!f) return;
  for (int i = 0; i < N_STATEMENTS; i++) (void)sqlite3_finalize(f->statements[i]);
  (void)sqlite3_finalize(f->select);
  (void)sqlite3_close(f->read);
  if (f->write) (void)run(f->write, "PRAGMA journal_size_limit=-1"); // with a limit, closing would empty the WAL
  (void)sqlite3_close(f->write);
  if (f->fd >= 0) (void)close(f->fd);
  compressor_free(&f->compressor);
  uv_mutex_destroy(&f->read_lock);
  free(f->path);
  free(f);
}

// --- loading ---

// Returns the length of an entry, given the numbers of the columns that have its type and its stored length.
static int64_t row_length(sqlite3_stmt *s, int type, int stored) {
  int64_t original = sqlite3_column_int64(s, type) >> TYPE_BITS;
  return original ? original : sqlite3_column_int64(s, stored);
}

static struct entry *row_entry(const struct log_file *f, sqlite3_stmt *s) {
  uint64_t term = (uint64_t)sqlite3_column_int64(s, 1), type = (uint64_t)sqlite3_column_int64(s, 2);
  const void *data = sqlite3_column_blob(s, 3);
  size_t len = (size_t)sqlite3_column_bytes(s, 3);
  if (!(type >> TYPE_BITS)) return entry_new((enum entry_type)type, term, data, len);
  struct entry *e = entry_decompress(term, data, len, (uint32_t)(type >> TYPE_BITS));
  if (!e)
    log_fatal("REPL", "An entry of the Raft log cannot be decompressed: the directory is damaged", "path:s index:l",
              f->path, (int64_t)sqlite3_column_int64(s, 0));
  return e;
}

static void load_state(struct log_file *f, struct consensus_state *st) {
  sqlite3_stmt *s = NULL;
  if (sqlite3_prepare_v2(f->write,
                         "SELECT term, vote, snapshot_index, snapshot_term, members, members_index FROM state", -1, &s,
                         NULL) != SQLITE_OK ||
      sqlite3_step(s) != SQLITE_ROW)
    fail(f, f->write, "reading its state");
  st->term = (uint64_t)sqlite3_column_int64(s, 0);
  st->voted_for = (uint64_t)sqlite3_column_int64(s, 1);
  st->snapshot.index = (uint64_t)sqlite3_column_int64(s, 2);
  st->snapshot.term = (uint64_t)sqlite3_column_int64(s, 3);
  st->snapshot.configuration_index = (uint64_t)sqlite3_column_int64(s, 5);
  if (sqlite3_column_type(s, 4) == SQLITE_BLOB)
    st->snapshot.configuration =
        entry_new(ENTRY_CHANGE, st->snapshot.term, sqlite3_column_blob(s, 4), (size_t)sqlite3_column_bytes(s, 4));
  (void)sqlite3_finalize(s);
}

static uint64_t bytes_in_use(const struct log_file *f) {
  int64_t pages = single_number(f->write, "PRAGMA page_count"),
          unused = single_number(f->write, "PRAGMA freelist_count");
  return pages > unused ? (uint64_t)(pages - unused) * PAGE_BYTES : 0;
}

void log_file_load(struct log_file *f, struct log_found *out) {
  *out = (struct log_found){0};
  struct consensus_state *st = &out->state;
  load_state(f, st);
  f->saved = f->noted_saved = noted_number(f, SAVED, "bytes");
  st->first = st->snapshot.index + 1;
  sqlite3_stmt *s = NULL;
  int64_t oldest = single_number(f->write, "SELECT min(idx) FROM entries");
  out->oldest = oldest > 0 ? (uint64_t)oldest : 0;
  if (sqlite3_prepare_v2(f->write,
                         "SELECT idx, term, type, CASE type WHEN 3 THEN data END, length(data) FROM entries WHERE idx "
                         ">= ?1 ORDER BY idx",
                         -1, &s, NULL) != SQLITE_OK ||
      sqlite3_bind_int64(s, 1, noted_number(f, BEGINS, "index")) != SQLITE_OK)
    fail(f, f->write, "reading it");
  size_t cap = 0, cap_lengths = 0;
  int rc;
  while ((rc = sqlite3_step(s)) == SQLITE_ROW) {
    uint64_t index = (uint64_t)sqlite3_column_int64(s, 0);
    if (!st->n) st->first = index;
    if (index != st->first + st->n)
      log_fatal("REPL", "The replication log has a hole: the directory is damaged", "path:s missing:l", f->path,
                (int64_t)(st->first + st->n));
    out->heads = array_grow(out->heads, &cap, st->n + 1, sizeof *out->heads);
    out->lengths = array_grow(out->lengths, &cap_lengths, st->n + 1, sizeof *out->lengths);
    out->heads[st->n] =
        (struct log_head){(uint64_t)sqlite3_column_int64(s, 1), (uint8_t)sqlite3_column_int64(s, 2), NULL};
    if (out->heads[st->n].type == ENTRY_CHANGE) out->heads[st->n].change = row_entry(f, s);
    out->lengths[st->n++] = (uint32_t)row_length(s, 2, 4);
  }
  if (rc != SQLITE_DONE) fail(f, f->write, "reading it");
  (void)sqlite3_finalize(s);
  st->heads = out->heads;
}

void log_file_extent(struct log_file *f, uint64_t *snapshot, uint64_t *last) {
  int64_t mark = single_number(f->write, "SELECT snapshot_index FROM state");
  int64_t newest = single_number(f->write, "SELECT max(idx) FROM entries");
  if (mark < 0 || newest < 0) fail(f, f->write, "reading it");
  *snapshot = (uint64_t)mark;
  *last = (uint64_t)(newest > mark ? newest : mark);
}

void log_found_free(struct log_found *found) {
  for (size_t i = 0; i < found->state.n; i++) entry_unref(found->heads[i].change);
  entry_unref(found->state.snapshot.configuration);
  free(found->heads);
  free(found->lengths);
  *found = (struct log_found){0};
}

// --- writing ---

static void step(struct log_file *f, enum statement which) {
  sqlite3_stmt *s = f->statements[which];
  if (sqlite3_step(s) != SQLITE_DONE) fail(f, f->write, statement_text[which]);
  (void)sqlite3_reset(s);
}

static void bind_u64(struct log_file *f, enum statement which, int at, uint64_t v) {
  (void)sqlite3_bind_int64(f->statements[which], at, (int64_t)v);
}

static void delete_from(struct log_file *f, uint64_t first) {
  sqlite3_stmt *s = f->statements[SAVED_FROM];
  bind_u64(f, SAVED_FROM, 1, first);
  if (sqlite3_step(s) != SQLITE_ROW) fail(f, f->write, statement_text[SAVED_FROM]);
  f->saved -= sqlite3_column_int64(s, 0);
  (void)sqlite3_reset(s);
  bind_u64(f, DELETE_FROM, 1, first);
  step(f, DELETE_FROM);
}

static void write_entry(struct log_file *f, uint64_t index, const struct entry *e) {
  size_t len;
  void *compressed = entry_compress(&f->compressor, e, &len);
  if (!compressed) len = e->len;
  bind_u64(f, INSERT, 1, index);
  bind_u64(f, INSERT, 2, e->term);
  bind_u64(f, INSERT, 3, e->type | (compressed ? (uint64_t)e->len << TYPE_BITS : 0));
  (void)sqlite3_bind_blob(f->statements[INSERT], 4, compressed ? compressed : e->data, (int)len, SQLITE_STATIC);
  step(f, INSERT);
  f->saved += (int64_t)(e->len - len);
  free(compressed);
}

static void write_mark(struct log_file *f, const struct log_op *o) {
  const struct entry *members = o->mark.configuration;
  bind_u64(f, SET_MARK, 1, o->mark.index);
  bind_u64(f, SET_MARK, 2, o->mark.term);
  if (members)
    (void)sqlite3_bind_blob(f->statements[SET_MARK], 3, members->data, (int)members->len, SQLITE_STATIC);
  else
    (void)sqlite3_bind_null(f->statements[SET_MARK], 3);
  bind_u64(f, SET_MARK, 4, o->mark.configuration_index);
  step(f, SET_MARK);
}

static void set_note(struct log_file *f, const char *name, const bson_t *doc) {
  (void)sqlite3_bind_text(f->statements[SET_NOTE], 1, name, -1, SQLITE_STATIC);
  (void)sqlite3_bind_blob(f->statements[SET_NOTE], 2, bson_get_data(doc), (int)doc->len, SQLITE_STATIC);
  step(f, SET_NOTE);
}

// Reads through the writing connection, because the open transaction may have added some of the entries.
static void report_truncation(struct log_file *f, uint64_t first, struct log_truncation *t) {
  sqlite3_stmt *s = NULL;
  int rc = sqlite3_prepare_v2(f->write, "SELECT idx, term, type, data FROM entries WHERE idx >= ?1 ORDER BY idx", -1,
                              &s, NULL);
  if (rc == SQLITE_OK) (void)sqlite3_bind_int64(s, 1, (int64_t)first);
  while (s && (rc = sqlite3_step(s)) == SQLITE_ROW) {
    struct entry *e = row_entry(f, s);
    t->entry(t, e);
    entry_unref(e);
  }
  if (rc != SQLITE_DONE) fail(f, f->write, "reading the replaced entries");
  (void)sqlite3_finalize(s);
  const bson_t *note = t->end(t);
  if (note) set_note(f, t->note, note);
}

static void write_append(struct log_file *f, const struct log_op *o) {
  if (o->truncation) report_truncation(f, o->first, o->truncation);
  if (o->replaces) delete_from(f, o->first);
  for (size_t i = 0; i < o->n; i++) write_entry(f, o->first + i, o->entries[i]);
}

static void note_number(struct log_file *f, const char *note, const char *field, int64_t n) {
  bson_t doc = BSON_INITIALIZER;
  BSON_APPEND_INT64(&doc, field, n);
  set_note(f, note, &doc);
  bson_destroy(&doc);
}

// Records where the log begins for its members. Earlier entries are only for readers.
static void write_beginning(struct log_file *f, uint64_t index) {
  note_number(f, BEGINS, "index", (int64_t)index);
}

static void commit(struct log_file *f) {
  if (f->saved != f->noted_saved) note_number(f, SAVED, "bytes", f->saved);
  f->noted_saved = f->saved;
  step(f, COMMIT);
}

static void write_op(struct log_file *f, const struct log_op *o) {
  switch (o->kind) {
  case LOG_PUT_NOTHING: return;
  case LOG_PUT_VOTE:
    bind_u64(f, SET_VOTE, 1, o->term);
    bind_u64(f, SET_VOTE, 2, o->voted_for);
    step(f, SET_VOTE);
    return;
  case LOG_PUT_ENTRIES: write_append(f, o); return;
  case LOG_PUT_SNAPSHOT:
    delete_from(f, 0);
    write_mark(f, o);
    write_beginning(f, o->mark.index + 1);
    if (o->name) set_note(f, o->name, o->doc);
    return;
  case LOG_PUT_MARK:
    write_mark(f, o);
    write_beginning(f, o->first);
    return;
  case LOG_PUT_NOTE: set_note(f, o->name, o->doc); return;
  }
}

// Keeps a statement active, so that the connection keeps its read mark in the WAL from one transaction to the next.
// Taking and releasing the mark would cost four system calls in each commit. The mark is always at the end of the WAL,
// because no other connection writes. It must be released before a checkpoint.
static void hold_place(struct log_file *f) {
  if (!f->holds && sqlite3_step(f->statements[HOLD]) != SQLITE_ROW) fail(f, f->write, statement_text[HOLD]);
  f->holds = true;
}

static void free_place(struct log_file *f) {
  (void)sqlite3_reset(f->statements[HOLD]);
  f->holds = false;
}

// A reader can hold the write lock for a moment, and SQLite does not wait for it while this connection holds its read
// mark.
static void begin(struct log_file *f) {
  int rc = sqlite3_step(f->statements[BEGIN]);
  if (rc != SQLITE_DONE && (!f->holds || (rc & 0xff) != SQLITE_BUSY)) fail(f, f->write, statement_text[BEGIN]);
  (void)sqlite3_reset(f->statements[BEGIN]);
  if (rc == SQLITE_DONE) return;
  free_place(f);
  step(f, BEGIN);
}

void log_file_write(struct log_file *f, struct log_op *const *ops, size_t n) {
  hold_place(f);
  begin(f);
  for (size_t i = 0; i < n; i++) write_op(f, ops[i]);
  commit(f);
}

bool log_file_cut(struct log_file *f, uint64_t below, uint64_t keep, uint64_t *oldest) {
  if (keep && bytes_in_use(f) + (uint64_t)f->saved <= keep) return false;
  sqlite3_stmt *s = f->statements[CUT_SIZES];
  int64_t bytes = 0, last = 0;
  int rows = 0, max_rows = (int)tunables.log_cut_rows, rc = SQLITE_DONE;
  (void)sqlite3_bind_int64(s, 1, (int64_t)below);
  (void)sqlite3_bind_int(s, 2, max_rows + 1);
  while (rows <= max_rows && bytes < CUT_BYTES && (rc = sqlite3_step(s)) == SQLITE_ROW) {
    if (++rows > max_rows) break;
    last = sqlite3_column_int64(s, 0);
    bytes += row_length(s, 2, 1);
    f->saved -= row_length(s, 2, 1) - sqlite3_column_int64(s, 1);
  }
  if (rc != SQLITE_ROW && rc != SQLITE_DONE) fail(f, f->write, "looking for old entries");
  (void)sqlite3_reset(s);
  if (!rows) return false;
  begin(f);
  bind_u64(f, CUT, 1, (uint64_t)last);
  step(f, CUT);
  commit(f);
  *oldest = (uint64_t)last + 1;
  return rc == SQLITE_ROW;
}

bool log_file_checkpoint_due(const struct log_file *f) {
  return f->wal_pages >= tunables.log_checkpoint_pages;
}

// Returns true if the database file has everything that is in the WAL.
static bool checkpoint(struct log_file *f, int mode) {
  // Exclude this process's own reader, so that the whole WAL is copied and restarts even while entries are continuously
  // read for a lagging member. An external reader may hold back a part. That is not an error, and the next checkpoint
  // copies it.
  free_place(f);
  uv_mutex_lock(&f->read_lock);
  int frames, copied, rc = sqlite3_wal_checkpoint_v2(f->write, NULL, mode, &frames, &copied);
  uv_mutex_unlock(&f->read_lock);
  if (rc != SQLITE_OK && rc != SQLITE_BUSY) fail(f, f->write, "a checkpoint");
  f->wal_pages = 0;
  return rc == SQLITE_OK && copied == frames;
}

void log_file_checkpoint(struct log_file *f, bool empties_wal) {
  (void)checkpoint(f, empties_wal ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE);
}

// --- returning space ---

static uint64_t unused_bytes(const struct log_file *f) {
  struct stat st;
  uint64_t occupied = stat(f->path, &st) == 0 ? (uint64_t)st.st_blocks * S_BLKSIZE : 0;
  return occupied - BSON_MIN(occupied, bytes_in_use(f));
}

uint64_t log_file_spare_bytes(struct log_file *f) {
  uint64_t unused = unused_bytes(f);
  f->untrimmed_bytes = BSON_MIN(f->untrimmed_bytes, unused);
  return unused - f->untrimmed_bytes;
}

bool log_file_trim(struct log_file *f) {
  if (f->fd < 0) f->fd = open(f->path, O_RDWR | O_CLOEXEC);
  // A reader that holds back the checkpoint may still need the free pages. A later call tries again.
  if (f->fd < 0 || !checkpoint(f, SQLITE_CHECKPOINT_PASSIVE)) return false;
  f->trimmed_pages = free_pages_release(f->fd, PAGE_BYTES, f->trimmed_pages);
  if (!f->trimmed_pages) f->untrimmed_bytes = unused_bytes(f);
  return f->trimmed_pages != 0;
}

// --- reading ---

size_t log_file_read(struct log_file *f, uint64_t from, size_t max, size_t max_bytes, struct entry **out) {
  uv_mutex_lock(&f->read_lock);
  (void)sqlite3_bind_int64(f->select, 1, (int64_t)from);
  (void)sqlite3_bind_int64(f->select, 2, (int64_t)max);
  size_t n = 0, bytes = 0;
  int rc = SQLITE_DONE;
  while (n < max && (!n || bytes < max_bytes) && (rc = sqlite3_step(f->select)) == SQLITE_ROW) {
    if ((uint64_t)sqlite3_column_int64(f->select, 0) != from + n) break; // The entry has been removed meanwhile.
    out[n] = row_entry(f, f->select);
    bytes += out[n++]->len;
  }
  if (rc != SQLITE_ROW && rc != SQLITE_DONE) fail(f, f->read, "reading entries");
  (void)sqlite3_reset(f->select);
  uv_mutex_unlock(&f->read_lock);
  return n;
}

bool log_file_note(struct log_file *f, const char *name, bson_t **out) {
  sqlite3_stmt *s = NULL;
  uv_mutex_lock(&f->read_lock);
  int rc = sqlite3_prepare_v2(f->read, "SELECT value FROM notes WHERE name = ?1", -1, &s, NULL);
  if (rc == SQLITE_OK) (void)sqlite3_bind_text(s, 1, name, -1, SQLITE_STATIC);
  if (rc == SQLITE_OK) rc = sqlite3_step(s);
  if (rc != SQLITE_ROW && rc != SQLITE_DONE) fail(f, f->read, "reading a note");
  *out = NULL;
  if (rc == SQLITE_ROW) *out = bson_new_from_data(sqlite3_column_blob(s, 0), (size_t)sqlite3_column_bytes(s, 0));
  (void)sqlite3_finalize(s);
  uv_mutex_unlock(&f->read_lock);
  return *out != NULL;
}
