// The rollback id and the history of rollbacks. Both are in a note of raft.sqlite, which changes in the same transaction as
// the log:
//
//   {id, open: true while a process uses the directory, history: [{id, time, entries, writes, documents, files, error?}]}
//
// A record names at most 100 files, although all are written, and it has `error` if one could not be written. The
// `rollbacks` section of replSetGetStatus adds `count`, the number of rollbacks since the process started, and the pending
// writes: their number, the number and size of their entries, and the time since which any have been pending.
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/repl/overlay/internal.h"

enum { MAX_HISTORY = 10 };

struct rollback_history {
  char *dbpath; // absolute if possible
  // A second truncation can be queued before the first is durable, so the log's writer has its own copy of the note.
  bson_t *written, *durable;
  int64_t count; // the number of rollbacks in this process
};

// Returns a note with the history of `old`, which may be NULL, followed by `record` unless that is NULL.
static bson_t *make_note(const bson_t *old, int64_t id, bool open, const bson_t *record) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  size_t n = 0;
  const bson_t **records = old ? array_docs(a, old, "history", &n) : NULL;
  bson_t *note = BCON_NEW("id", BCON_INT64(id), "open", BCON_BOOL(open));
  struct bson_array history = BSON_ARRAY_BEGIN(note, "history");
  for (size_t i = record && n >= MAX_HISTORY ? n - MAX_HISTORY + 1 : 0; i < n; i++)
    bson_array_add(&history, records[i]);
  if (record) bson_array_add(&history, record);
  bson_array_end(note, &history);
  return note;
}

static int64_t id_of(const bson_t *note) {
  return doc_i64(note, "id", 1);
}

// As in MongoDB, an unclean stop raises the id.
struct rollback_history *rollback_history_open(struct repl *r, const bson_t *note) {
  struct rollback_history *h = object_new(sizeof *h);
  char *absolute = *r->dbpath == '/' ? NULL : realpath(r->dbpath, NULL);
  *h = (struct rollback_history){.dbpath = string_new("%s", absolute ? absolute : r->dbpath)};
  free(absolute);
  h->written = make_note(note, note ? id_of(note) + doc_bool(note, "open", false) : 1, true, NULL);
  h->durable = bson_copy(h->written);
  raft_log_note(r->log, ROLLBACKS_NOTE, h->durable, NULL, NULL);
  return h;
}

void rollback_history_close(struct repl *r, struct rollback_history *h) {
  bson_t *note = make_note(h->durable, id_of(h->durable), false, NULL);
  raft_log_note(r->log, ROLLBACKS_NOTE, note, NULL, NULL);
  bson_destroy(note);
  bson_destroy(h->written);
  bson_destroy(h->durable);
  free(h->dbpath);
  free(h);
}

// --- a truncation ---

struct rollback {
  struct log_truncation truncation; // must be first
  struct rollback_history *history;
  struct arena *arena; // has this struct
  struct lost_writes *lost;
  bson_t *record, *note; // `note` is NULL unless a user's document has been rolled back
};

static void on_entry(struct log_truncation *t, const struct entry *e) {
  lost_writes_add(((struct rollback *)t)->lost, e);
}

static const bson_t *on_end(struct log_truncation *t) {
  struct rollback *x = (struct rollback *)t;
  struct rollback_history *h = x->history;
  int64_t id = id_of(h->written) + 1;
  BSON_APPEND_INT64(x->record, "id", id);
  if (!lost_writes_save(x->lost, h->dbpath, x->record)) return NULL;
  x->note = make_note(h->written, id, true, x->record);
  bson_destroy(h->written);
  h->written = bson_copy(x->note);
  return x->note;
}

static void on_durable(void *rollback) {
  struct rollback *x = rollback;
  struct rollback_history *h = x->history;
  if (x->note) {
    bson_destroy(h->durable);
    h->durable = x->note;
    h->count++;
    log_warn("REPL", "Rolled back writes that no majority had stored", "rollbackId:l entries:l writes:l documents:l",
             id_of(x->note), doc_i64(x->record, "entries", 0), doc_i64(x->record, "writes", 0),
             doc_i64(x->record, "documents", 0));
  }
  arena_free(x->arena);
}

struct log_truncation *rollback_begin(struct rollback_history *h) {
  struct memory_account *account = memory_charge_to(NULL); // another thread uses the arena
  struct arena *a = arena_new();
  struct rollback *x = arena_alloc(a, sizeof *x);
  *x = (struct rollback){{ROLLBACKS_NOTE, on_entry, on_end, on_durable}, h, a, lost_writes_new(a), arena_bson(a), NULL};
  memory_charge_to(account);
  return &x->truncation;
}

// --- reports ---

struct pending_range overlay_pending(const struct repl *r) {
  const struct publisher *s = r->publisher;
  return s && s->first ? (struct pending_range){s->first->index, s->last->index, s->writes} : (struct pending_range){0};
}

int32_t rollback_id(const struct repl *r) {
  return r->publisher ? (int32_t)id_of(r->publisher->rollbacks->durable) : 1;
}

// The note has relative paths, because the directory can move.
static void append_record(struct bson_array *history, const bson_t *record, const char *dbpath) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *shown = arena_bson(a), file;
  bson_copy_to_excluding_noinit(record, shown, "files", NULL);
  struct bson_array files = BSON_ARRAY_BEGIN(shown, "files");
  for (struct array_reader all = array_at(record, "files"); array_next_doc(&all, &file);) {
    const char *path = arena_printf(a, "%s/%s", dbpath, doc_str(&file, "path", ""));
    bson_t *one = ARENA_BCON(a, "ns", BCON_UTF8(doc_str(&file, "ns", "")), "path", BCON_UTF8(path), "documents",
                             BCON_INT64(doc_i64(&file, "documents", 0)));
    bson_array_add(&files, one);
  }
  bson_array_end(shown, &files);
  bson_array_add(history, shown);
}

void rollback_append_status(const struct repl *r, bson_t *reply) {
  const struct publisher *s = r->publisher;
  if (!s) return;
  const struct rollback_history *h = s->rollbacks;
  bson_t record;
  bson_t *section = DOC_BEGIN(reply, "rollbacks");
  BCON_APPEND(section, "pendingWrites", BCON_INT64(s->writes), "pendingEntries", BCON_INT64(s->entries), "pendingBytes",
              BCON_INT64(s->bytes));
  if (s->first) BSON_APPEND_DATE_TIME(section, "pendingSince", s->since_ms);
  BCON_APPEND(section, "overlays", BCON_INT64(s->episodes), "count", BCON_INT64(h->count), "id",
              BCON_INT64(id_of(h->durable)));
  struct bson_array history = BSON_ARRAY_BEGIN(section, "history");
  for (struct array_reader all = array_at(h->durable, "history"); array_next_doc(&all, &record);)
    append_record(&history, &record, h->dbpath);
  bson_array_end(section, &history);
  bson_append_document_end(reply, section);
}
