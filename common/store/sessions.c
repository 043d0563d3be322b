// The records of retryable writes, which store the reply to each statement of a session's latest transaction number.
//
// Two rules limit their number. A higher transaction number removes the session's earlier records, and an idle session
// expires (session_minutes.h). Both depend only on the log, so all members keep the same records.
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/writer.h"
#include "common/store/change_reader.h"
#include "common/store/internal.h"
#include "common/store/session_index.h"
#include "common/store/session_minutes.h"
#include "common/store/session_names.h"
#include "common/store/session_time.h"

// The fields of a change. They point into the entry, and each pointer is NULL if its field is missing.
struct record {
  const uint8_t *lsid, *uuid;
  int64_t txn;
  int32_t stmt;
  struct key reply, key;
};

// Consecutive records of one entry that have the same reply and new statement ids, as those of a bulk write do.
// Inserting many of them with one SQL statement takes half the time.
enum { RUN_ROWS = 16 };
struct run {
  struct session *session; // NULL if there is no run
  struct record first, waiting[RUN_ROWS];
  size_t n;         // the records that are not written yet
  struct buf reply; // as it is stored
};

struct sessions {
  struct store *store;
  struct session_index index;
  struct session_minutes minutes;
  struct run run;
  sqlite3_stmt *put, *put_many, *remove, *find;
};

// Adds the current row of the query in sessions_load() to the index.
static void load_record(struct sessions *t, sqlite3_stmt *q) {
  struct key lsid = column_key(q, 0), blob = column_key(q, 4), uuid = column_key(q, 5);
  if (lsid.len != 16) return;
  struct session *session = map_get(t->index.by_lsid, lsid.data, lsid.len);
  if (session)
    session->several = true;
  else
    session = session_index_add(&t->index, lsid.data);
  int64_t wall_ms = sqlite3_column_int64(q, 2);
  session->txn = sqlite3_column_int64(q, 1);
  session->wall_ms = BSON_MAX(session->wall_ms, wall_ms);
  session->highest = sqlite3_column_int(q, 3);
  const bson_t *reply = DOC_VIEW(blob.data, blob.len);
  session_index_note(&t->index, session, doc_str(reply, RECORD_NAME_FIELD, NULL), uuid.len == 16 ? uuid.data : NULL);
}

// Renews a session whose minute is not listed. After the clock has stepped back, a release before 0.9 leaves recent
// sessions in that state.
static bool renew_if_unlisted(void *minutes, const void *lsid, size_t len, void *value) {
  struct session *session = value;
  if (!session_minutes_contain(minutes, session->wall_ms)) session->wall_ms = session_minutes_newest_ms(minutes);
  return true;
}

struct sessions *sessions_load(struct store *s) {
  struct sessions *t = object_new(sizeof *t);
  t->store = s;
  session_index_init(&t->index);
  session_minutes_load(&t->minutes, &s->catalog);
  sqlite3_stmt *q =
      db_prepare(&s->catalog, "SELECT lsid, txn, wall, stmt, reply, uuid FROM statements ORDER BY lsid, stmt");
  while (db_step(&s->catalog, q)) load_record(t, q);
  sqlite3_finalize(q);
  map_each(t->index.by_lsid, renew_if_unlisted, &t->minutes);
  return t;
}

struct session_index *sessions_index(struct store *s) {
  return &s->sessions->index;
}

const struct session_minutes *sessions_minutes(const struct store *s) {
  return &s->sessions->minutes;
}

void sessions_finalize(struct sessions *t) {
  sqlite3_finalize(t->put);
  sqlite3_finalize(t->put_many);
  sqlite3_finalize(t->remove);
  sqlite3_finalize(t->find);
  t->put = t->put_many = t->remove = t->find = NULL;
}

void sessions_free(struct sessions *t) {
  if (!t) return;
  sessions_finalize(t);
  session_index_free(&t->index);
  buf_free(&t->run.reply);
  free(t);
}

// --- applying ---

static void remove_records(struct sessions *t, const void *lsid, size_t len) {
  struct db *d = &t->store->catalog;
  if (!t->remove) t->remove = db_prepare(d, "DELETE FROM statements WHERE lsid = ?");
  bind_blob(t->remove, 1, lsid, len);
  db_run(d, t->remove);
}

static bool remove_if_idle(void *ctx, const void *lsid, size_t len, void *value) {
  struct sessions *t = ctx;
  struct session *session = value;
  if (session_minutes_contain(&t->minutes, session->wall_ms)) return true;
  remove_records(t, lsid, len);
  session_index_remove(&t->index, session);
  return true;
}

static void expire(struct sessions *t) {
  struct store *s = t->store;
  if (session_minutes_note(&t->minutes, &s->catalog, s->entry_wall, s->last_ts))
    map_each(t->index.by_lsid, remove_if_idle, t);
}

// Gives the entry's wall time to the session's records after a clock has stepped back, because load_record() takes the
// highest time for that of the last record.
static void set_records_back(struct store *s, const uint8_t lsid[16]) {
  sqlite3_stmt *q = db_prepare(&s->catalog, "UPDATE statements SET wall = ?2 WHERE lsid = ?1 AND wall > ?2");
  bind_blob(q, 1, lsid, 16);
  sqlite3_bind_int64(q, 2, s->entry_wall);
  db_run(&s->catalog, q);
  sqlite3_finalize(q);
}

// Returns false if the change has no session id.
static bool read_record(const struct change *c, struct record *r) {
  const struct change_session *s = &c->session;
  *r = (struct record){s->lsid, c->stored_uuid, s->txn_number, s->stmt_id, {s->reply.data, s->reply.len}, s->shard_key};
  return r->lsid != NULL;
}

static void bind_optional(sqlite3_stmt *q, int n, const void *data, size_t len) {
  if (data)
    bind_blob(q, n, data, len);
  else
    sqlite3_bind_null(q, n);
}

// Writes n records that differ from the first one of the run only in their statement ids and shard keys.
static void write_rows(struct sessions *t, sqlite3_stmt *q, const struct record *records, int n) {
  const struct run *run = &t->run;
  bind_blob(q, 1, run->first.lsid, 16);
  sqlite3_bind_int64(q, 2, run->first.txn);
  sqlite3_bind_int64(q, 3, t->store->entry_wall);
  bind_blob(q, 4, run->reply.data, run->reply.len);
  bind_optional(q, 5, run->first.uuid, 16);
  for (int i = 0; i < n; i++) {
    sqlite3_bind_int(q, 6 + 2 * i, records[i].stmt);
    bind_optional(q, 7 + 2 * i, records[i].key.data, records[i].key.len);
  }
  db_run(&t->store->catalog, q);
  t->store->catalog.dirty_bytes += (size_t)n * (run->reply.len + 100);
}

#define COLUMNS " INTO statements (lsid, txn, wall, reply, uuid, stmt, key) VALUES (?1, ?2, ?3, ?4, ?5, ?, ?)"

static void write_one(struct sessions *t, const struct record *r) {
  // A statement that moved a document to another shard has a record under the old key and another under the new key. If
  // a migration brings them together, the record loses its key, so that it stays valid for both ranges.
  static const char put[] =
      "INSERT" COLUMNS " ON CONFLICT (lsid, stmt) DO UPDATE SET "
      "txn = excluded.txn, wall = excluded.wall, reply = excluded.reply, uuid = excluded.uuid, "
      "key = CASE WHEN txn = excluded.txn AND key IS NOT excluded.key THEN NULL ELSE excluded.key END";
  if (!t->put) t->put = db_prepare(&t->store->catalog, put);
  write_rows(t, t->put, r, 1);
}

static void write_waiting(struct sessions *t) {
  if (!t->put_many) {
    struct buf sql __attribute__((cleanup(buf_cleanup))) = {0};
    buf_printf(&sql, "INSERT OR FAIL" COLUMNS); // OR FAIL needs no statement journal
    for (int i = 1; i < RUN_ROWS; i++) buf_printf(&sql, ", (?1, ?2, ?3, ?4, ?5, ?, ?)");
    t->put_many = db_prepare(&t->store->catalog, buf_str(&sql));
  }
  write_rows(t, t->put_many, t->run.waiting, RUN_ROWS);
  t->run.n = 0;
}

void sessions_end_run(struct sessions *t) {
  enum { KEPT_BYTES = 4096 };
  struct run *run = &t->run;
  for (size_t i = 0; i < run->n; i++) write_one(t, &run->waiting[i]);
  run->n = 0;
  run->session = NULL;
  if (run->reply.cap > KEPT_BYTES) buf_free(&run->reply);
}

// Writes the record, and makes it the first one of a run.
static void begin_run(struct sessions *t, struct session *session, const struct record *r) {
  struct buf *reply = &t->run.reply;
  bson_t given;
  t->run.session = session;
  t->run.first = *r;
  if (r->reply.len)
    doc_view(&given, r->reply.data, r->reply.len);
  else
    bson_init(&given);
  const struct collection *c = r->uuid ? store_collection_by_uuid(t->store, r->uuid) : NULL;
  bool needs_name = c && c->ns && !doc_has(&given, RECORD_NAME_FIELD);
  buf_clear(reply);
  size_t start = writer_begin(reply);
  writer_fields(reply, &given);
  if (needs_name) writer_string(reply, RECORD_NAME_FIELD, c->ns);
  if (!doc_has(&given, RECORD_TIME_FIELD))
    writer_u64(reply, BSON_TYPE_TIMESTAMP, RECORD_TIME_FIELD, t->store->entry_at);
  writer_end(reply, start);
  session_index_note(&t->index, session, needs_name ? c->ns : doc_str(&given, RECORD_NAME_FIELD, NULL), r->uuid);
  write_one(t, r);
}

static bool continues_run(const struct run *run, const struct record *r) {
  const struct record *first = &run->first;
  return run->session && r->stmt > run->session->highest && r->txn == first->txn && !memcmp(r->lsid, first->lsid, 16) &&
         r->uuid && first->uuid && !memcmp(r->uuid, first->uuid, 16) && key_compare(r->reply, first->reply) == 0;
}

static void extend_run(struct sessions *t, const struct record *r) {
  struct session *session = t->run.session;
  session->highest = r->stmt;
  session->several = true;
  session->written++;
  t->run.waiting[t->run.n++] = *r;
  if (t->run.n == RUN_ROWS) write_waiting(t);
}

void sessions_apply(struct store *s, const struct change *c) {
  if (!store_touch(s, &s->catalog)) return;
  struct sessions *t = s->sessions;
  struct record r;
  bool valid = read_record(c, &r);
  if (valid && continues_run(&t->run, &r)) {
    extend_run(t, &r);
    return;
  }
  sessions_end_run(t);
  expire(t);
  if (!valid) return;
  struct session *session = map_get(t->index.by_lsid, r.lsid, 16);
  if (!session) {
    session = session_index_add(&t->index, r.lsid);
    session->txn = r.txn;
    session->highest = r.stmt;
  }
  // The record has arrived with a migrated chunk, and the session has since begun a later write.
  if (r.txn < session->txn) return;
  if (r.txn > session->txn) {
    // In the common case, each write has one statement with the same id, whose record simply overwrites the previous
    // one.
    if (session->several || session->highest != r.stmt) remove_records(t, r.lsid, 16);
    session->several = false;
    session->written = 0;
    session->highest = r.stmt;
  } else if (session->highest != r.stmt) {
    session->several = true;
    session->highest = BSON_MAX(session->highest, r.stmt);
  }
  if (session->several && s->entry_wall < session->wall_ms) set_records_back(s, r.lsid);
  session->txn = r.txn;
  session->wall_ms = s->entry_wall;
  begin_run(t, session, &r);
}

void sessions_forget_keys(struct store *s, const uint8_t collection[16]) {
  const struct session_group *g = session_index_collection(sessions_index(s), collection);
  if (!g) return;
  sqlite3_stmt *q =
      db_prepare(&s->catalog, "UPDATE statements SET key = NULL WHERE lsid = ? AND uuid = ? AND key IS NOT NULL");
  for (const struct group_member *m = g->newest; m; m = m->older) {
    bind_blob(q, 1, m->session->lsid, 16);
    bind_blob(q, 2, collection, 16);
    db_run(&s->catalog, q);
  }
  sqlite3_finalize(q);
}

// --- reading ---

int64_t store_session_txn_number(struct store *s, const uint8_t lsid[16]) {
  const struct session *session = map_get(s->sessions->index.by_lsid, lsid, 16);
  return session ? session->txn : -1;
}

// Steps to the statement's record, which is (reply, key, uuid). Returns false if there is none. Otherwise the caller must
// reset the query.
static bool find_record(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id) {
  struct sessions *t = s->sessions;
  const struct session *session = map_get(t->index.by_lsid, lsid, 16);
  if (!session || session->txn != txn_number || stmt_id > session->highest) return false;
  if (!t->find)
    t->find =
        db_prepare(&s->catalog, "SELECT reply, key, uuid FROM statements WHERE lsid = ? AND stmt = ? AND txn = ?");
  db_read(&s->catalog);
  bind_blob(t->find, 1, lsid, 16);
  sqlite3_bind_int(t->find, 2, stmt_id);
  sqlite3_bind_int64(t->find, 3, txn_number);
  if (db_step(&s->catalog, t->find)) return true;
  sqlite3_reset(t->find);
  return false;
}

const bson_t *store_session_statement(struct store *s, struct arena *a, const uint8_t lsid[16], int64_t txn_number,
                                      int32_t stmt_id) {
  if (!find_record(s, lsid, txn_number, stmt_id)) return NULL;
  struct key blob = column_key(s->sessions->find, 0);
  bson_t stored, *reply = arena_bson(a);
  doc_view(&stored, blob.data, blob.len);
  bson_copy_to_excluding_noinit(&stored, reply, RECORD_NAME_FIELD, RECORD_TIME_FIELD, NULL);
  sqlite3_reset(s->sessions->find);
  return reply;
}

uint64_t store_session_time(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id) {
  if (!find_record(s, lsid, txn_number, stmt_id)) return 0;
  struct key blob = column_key(s->sessions->find, 0);
  uint64_t time = 0;
  const bson_t *stored = DOC_VIEW(blob.data, blob.len);
  (void)doc_timestamp(stored, RECORD_TIME_FIELD, &time);
  sqlite3_reset(s->sessions->find);
  return time;
}

bool store_session_key(struct store *s, struct arena *a, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                       struct shard_point *out) {
  if (!find_record(s, lsid, txn_number, stmt_id)) return false;
  bool keyed = sqlite3_column_type(s->sessions->find, 1) != SQLITE_NULL;
  struct key key = column_key(s->sessions->find, 1);
  if (keyed) out->key = (struct key){.data = arena_memdup(a, key.data, key.len), .len = key.len};
  sqlite3_reset(s->sessions->find);
  return keyed;
}

bool store_session_wrote_to(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                            const uint8_t collection[16]) {
  if (!find_record(s, lsid, txn_number, stmt_id)) return false;
  struct key uuid = column_key(s->sessions->find, 2);
  bool same = uuid.len == 16 && !memcmp(uuid.data, collection, 16);
  sqlite3_reset(s->sessions->find);
  return same;
}

bool store_session_ends_in(struct store *s, const uint8_t lsid[16], const uint8_t collection[16]) {
  const struct session *session = map_get(s->sessions->index.by_lsid, lsid, 16);
  return session && store_session_wrote_to(s, lsid, session->txn, session->highest, collection);
}

// --- markers ---

// Returns the statement id of a namespace's marker. It is above the ids of real statements, because a batch has far
// fewer. The ids are stored, so the hash must not change.
static int32_t marker_id(const char *ns) {
  return (int32_t)((uint32_t)crc32(0, (const Bytef *)ns, (uInt)strlen(ns)) >> 2 | 1U << 30);
}

bool store_session_has_marker(struct store *s, const uint8_t lsid[16], int64_t txn_number, const char *ns) {
  return store_session_txn_number(s, lsid) == txn_number && store_session_time(s, lsid, txn_number, marker_id(ns));
}

void session_make_marker(const uint8_t lsid[16], int64_t txn, const bson_t *reply, bson_t *out) {
  const char *ns = doc_str(reply, RECORD_NAME_FIELD, "");
  uint64_t time;
  doc_append_uuid(out, "l", lsid);
  BSON_APPEND_INT64(out, "t", txn);
  BSON_APPEND_INT32(out, "s", marker_id(ns));
  bson_t *summary = DOC_BEGIN(out, "r");
  BSON_APPEND_UTF8(summary, RECORD_NAME_FIELD, ns);
  if (doc_timestamp(reply, RECORD_TIME_FIELD, &time)) doc_append_ts(summary, RECORD_TIME_FIELD, time);
  bson_append_document_end(out, summary);
}

const bson_t *session_record_marker(struct arena *a, const bson_t *record) {
  uint8_t lsid[16];
  bson_t reply, *marker = arena_bson(a);
  if (doc_uuid(record, "l", lsid) && doc_doc(record, "r", &reply))
    session_make_marker(lsid, doc_i64(record, "t", 0), &reply, marker);
  return marker;
}

const bson_t *session_record_with_name(struct arena *a, const bson_t *record, const char *ns) {
  bson_t given;
  if (!doc_doc(record, "r", &given) || doc_has(&given, RECORD_NAME_FIELD)) return record;
  bson_t *named = DOC_WITHOUT(a, record, "r");
  bson_t *reply = DOC_BEGIN(named, "r");
  bson_concat(reply, &given);
  BSON_APPEND_UTF8(reply, RECORD_NAME_FIELD, ns);
  bson_append_document_end(named, reply);
  return named;
}
