// Retryable-write records: what each statement of a session's latest transaction number answered.
//
// Bounded by two rules that depend on the log alone, so that all members keep the same records: a higher transaction
// number removes what the session had before, and a session without a record for 30 minutes of the log's time is
// removed, once the minute changes.
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "common/bson/array.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/writer.h"
#include "common/store/internal.h"
#include "common/store/catalog/successor.h"
#include "common/store/session_names.h"
#include "common/store/session_time.h"

enum { MINUTE_MS = 60 * 1000, IDLE_MS = 30 * MINUTE_MS };

#define TIME_FIELD "$time" // see session_time.h
#define NAME_FIELD "$ns"   // see session_names.h

struct session {
  int64_t txn, wall_ms;
  int32_t highest; // the highest statement id that has a record
  bool several;    // there may be more records than that one
  // A summary, so that a search by name need not read the records. It is not stored.
  bool one_name; // all records are known to have the same namespace
  uint32_t ns_hash, db_hash;
  size_t written; // at least the number of records
};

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
  struct map *by_lsid;
  int64_t expired_minute;
  struct run run;
  sqlite3_stmt *put, *put_many, *remove, *find;
};

struct sessions *sessions_load(struct store *s) {
  struct sessions *t = object_new(sizeof *t);
  t->store = s;
  t->by_lsid = map_new();
  t->expired_minute = db_meta_i64(&s->catalog, "sessions_expired", 0);
  sqlite3_stmt *q =
      db_prepare(&s->catalog, "SELECT lsid, max(txn), max(wall), max(stmt), count(*) FROM statements GROUP BY lsid");
  while (db_step(&s->catalog, q)) {
    struct session *session = object_new(sizeof *session);
    session->txn = sqlite3_column_int64(q, 1);
    session->wall_ms = sqlite3_column_int64(q, 2);
    session->highest = sqlite3_column_int(q, 3);
    session->several = sqlite3_column_int64(q, 4) > 1;
    struct key lsid = column_key(q, 0);
    free(map_put(t->by_lsid, lsid.data, lsid.len, session));
  }
  sqlite3_finalize(q);
  return t;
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
  map_free(t->by_lsid, free);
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
  if (session->wall_ms >= t->store->entry_wall - IDLE_MS) return true;
  remove_records(t, lsid, len);
  (void)map_remove(t->by_lsid, lsid, len);
  free(session);
  return true;
}

static void expire(struct sessions *t) {
  int64_t minute = t->store->entry_wall / MINUTE_MS;
  if (minute <= t->expired_minute) return;
  t->expired_minute = minute;
  db_meta_set_i64(&t->store->catalog, "sessions_expired", minute);
  map_each(t->by_lsid, remove_if_idle, t);
}

// The hash is stored in the statement ids of markers, so it must not change.
static uint32_t name_hash(const char *name, size_t len) {
  return (uint32_t)crc32(0, (const Bytef *)name, (uInt)len);
}

static void summarize(struct session *session, const char *ns) {
  uint32_t hash = name_hash(ns, strlen(ns));
  if (session->several) {
    session->one_name &= hash == session->ns_hash;
    session->written++;
    return;
  }
  session->one_name = true;
  session->ns_hash = hash;
  session->db_hash = name_hash(ns, strcspn(ns, "."));
  session->written = 1;
}

// Returns false if the change has no session id.
static bool read_record(const bson_t *change, struct record *r) {
  enum { BINARY_HEAD = 5, UUID_BYTES = 16 };
  *r = (struct record){0};
  for (struct elements e = elements_of(change); elements_next(&e);) {
    const char *name = elements_name(&e);
    struct key value = {e.data + e.value, e.next - e.value};
    bool binary = e.data[e.at] == BSON_TYPE_BINARY, uuid = binary && value.len == BINARY_HEAD + UUID_BYTES;
    if (binary && *name == 's' && !strcmp(name, "sk"))
      r->key = (struct key){value.data + BINARY_HEAD, value.len - BINARY_HEAD};
    if (elements_name_length(&e) != 1) continue;
    if (*name == 'l' && uuid) r->lsid = value.data + BINARY_HEAD;
    if (*name == 'u' && uuid) r->uuid = value.data + BINARY_HEAD;
    if (*name == 't') r->txn = elements_integer(&e);
    if (*name == 's') r->stmt = (int32_t)elements_integer(&e);
    if (*name == 'r' && e.data[e.at] == BSON_TYPE_DOCUMENT) r->reply = value;
  }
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
  bool needs_name = c && c->ns && !doc_has(&given, NAME_FIELD);
  buf_clear(reply);
  size_t start = writer_begin(reply);
  writer_fields(reply, &given);
  if (needs_name) writer_string(reply, NAME_FIELD, c->ns);
  if (!doc_has(&given, TIME_FIELD)) writer_u64(reply, BSON_TYPE_TIMESTAMP, TIME_FIELD, t->store->entry_at);
  writer_end(reply, start);
  summarize(session, needs_name ? c->ns : doc_str(&given, NAME_FIELD, ""));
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
  bool valid = read_record(&c->raw, &r);
  if (valid && continues_run(&t->run, &r)) {
    extend_run(t, &r);
    return;
  }
  sessions_end_run(t);
  expire(t);
  if (!valid) return;
  struct session *session = map_get(t->by_lsid, r.lsid, 16);
  if (!session) {
    session = object_new(sizeof *session);
    session->txn = r.txn;
    session->highest = r.stmt;
    (void)map_put(t->by_lsid, r.lsid, 16, session);
  }
  if (r.txn < session->txn) return; // of a chunk that came here: the session has gone on since
  if (r.txn > session->txn) {
    // The common case, one statement after the other, replaces the one row.
    if (session->several || session->highest != r.stmt) remove_records(t, r.lsid, 16);
    session->several = false;
    session->highest = r.stmt;
  } else if (session->highest != r.stmt) {
    session->several = true;
    session->highest = BSON_MAX(session->highest, r.stmt);
  }
  session->txn = r.txn;
  session->wall_ms = s->entry_wall;
  begin_run(t, session, &r);
}

void sessions_forget_keys(struct store *s, const uint8_t collection[16]) {
  sqlite3_stmt *q = db_prepare(&s->catalog, "UPDATE statements SET key = NULL WHERE uuid = ? AND key IS NOT NULL");
  bind_blob(q, 1, collection, 16);
  db_run(&s->catalog, q);
  sqlite3_finalize(q);
}

// --- reading ---

int64_t store_session_txn_number(struct store *s, const uint8_t lsid[16]) {
  const struct session *session = map_get(s->sessions->by_lsid, lsid, 16);
  return session ? session->txn : -1;
}

// Steps to the statement's record, which is (reply, key, uuid). Returns false if there is none. Otherwise the caller must
// reset the query.
static bool find_record(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id) {
  struct sessions *t = s->sessions;
  const struct session *session = map_get(t->by_lsid, lsid, 16);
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
  bson_copy_to_excluding_noinit(&stored, reply, NAME_FIELD, TIME_FIELD, NULL);
  sqlite3_reset(s->sessions->find);
  return reply;
}

uint64_t store_session_time(struct store *s, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id) {
  if (!find_record(s, lsid, txn_number, stmt_id)) return 0;
  struct key blob = column_key(s->sessions->find, 0);
  bson_t stored;
  uint64_t time = 0;
  doc_view(&stored, blob.data, blob.len);
  (void)doc_timestamp(&stored, TIME_FIELD, &time);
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

// --- markers ---

// A batch has far fewer statements, so the ids of markers are free.
static int32_t marker_id(const char *ns) {
  return (int32_t)(name_hash(ns, strlen(ns)) >> 2 | 1U << 30);
}

bool store_session_has_marker(struct store *s, const uint8_t lsid[16], int64_t txn_number, const char *ns) {
  return store_session_txn_number(s, lsid) == txn_number && store_session_time(s, lsid, txn_number, marker_id(ns));
}

static void make_marker(const uint8_t lsid[16], int64_t txn, const bson_t *reply, bson_t *out) {
  const char *ns = doc_str(reply, NAME_FIELD, "");
  uint64_t time;
  bson_t summary;
  doc_append_uuid(out, "l", lsid);
  BSON_APPEND_INT64(out, "t", txn);
  BSON_APPEND_INT32(out, "s", marker_id(ns));
  BSON_APPEND_DOCUMENT_BEGIN(out, "r", &summary);
  BSON_APPEND_UTF8(&summary, NAME_FIELD, ns);
  if (doc_timestamp(reply, TIME_FIELD, &time)) doc_append_ts(&summary, TIME_FIELD, time);
  bson_append_document_end(out, &summary);
}

const bson_t *session_record_marker(struct arena *a, const bson_t *record) {
  uint8_t lsid[16];
  bson_t reply, *marker = arena_bson(a);
  if (doc_uuid(record, "l", lsid) && doc_doc(record, "r", &reply))
    make_marker(lsid, doc_i64(record, "t", 0), &reply, marker);
  return marker;
}

// --- selecting records for another shard ---

struct selection {
  struct store *store;
  const struct collection *c; // NULL selects by `name`
  struct key min, max;
  const char *name;
};

enum { REPLY_COLUMN = 3, KEY_COLUMN, UUID_COLUMN };

static void append_record(sqlite3_stmt *q, const struct collection *c, bool keyed, struct bson_array *array) {
  bson_t row = BSON_INITIALIZER, reply;
  struct key lsid = column_key(q, 0), blob = column_key(q, REPLY_COLUMN), key = column_key(q, KEY_COLUMN);
  if (lsid.len == 16) doc_append_uuid(&row, "l", lsid.data);
  BSON_APPEND_INT64(&row, "t", sqlite3_column_int64(q, 1));
  BSON_APPEND_INT32(&row, "s", sqlite3_column_int(q, 2));
  doc_view(&reply, blob.data, blob.len);
  BSON_APPEND_DOCUMENT(&row, "r", &reply);
  if (c) doc_append_uuid(&row, "u", c->uuid);
  if (keyed) BSON_APPEND_BINARY(&row, "sk", BSON_SUBTYPE_BINARY, key.data, (uint32_t)key.len);
  bson_array_add(array, &row);
  bson_destroy(&row);
}

// Returns the namespace of the current record, or NULL if it has none. A copy renews a record's session, so an old
// record counts as nameless. Otherwise the shards could pass it to each other forever.
static const char *recent_name(const struct store *s, sqlite3_stmt *q) {
  struct key blob = column_key(q, REPLY_COLUMN);
  bson_t reply;
  uint64_t time;
  doc_view(&reply, blob.data, blob.len);
  if (!doc_timestamp(&reply, TIME_FIELD, &time) || (int64_t)(time >> 32) * 1000 < s->entry_wall - IDLE_MS) return NULL;
  return doc_str(&reply, NAME_FIELD, NULL);
}

static bool has_name(const struct selection *x, const char *ns) {
  size_t n = strlen(x->name);
  if (!ns) return false;
  if (strchr(x->name, '.')) return !strcmp(ns, x->name);
  return (!n || (!strncmp(ns, x->name, n) && ns[n] == '.')) && !store_collection(x->store, ns);
}

// Returns true if the current record belongs to the range. Sets *keyed if its shard key is one of the collection.
static bool is_in_range(const struct selection *x, sqlite3_stmt *q, bool *keyed) {
  bool has_key = sqlite3_column_type(q, KEY_COLUMN) != SQLITE_NULL;
  struct key uuid = column_key(q, UUID_COLUMN), key = column_key(q, KEY_COLUMN);
  bool comparable = uuid.len == 16;
  *keyed = comparable && has_key && !memcmp(uuid.data, x->c->uuid, 16);
  if (*keyed) return key_compare(key, x->min) >= 0 && (!x->max.len || key_compare(key, x->max) < 0);
  // If the collection had another shard key or none, or the name had another collection, a retry can reach any range.
  if (comparable && !has_key && successor_related(uuid.data, x->c->uuid)) return true;
  return has_name(x, recent_name(x->store, q));
}

static bool may_have_name(const struct session *session, const char *name) {
  return !session->one_name || !*name ||
         name_hash(name, strlen(name)) == (strchr(name, '.') ? session->ns_hash : session->db_hash);
}

// Handles the current record of a selection by name. Returns false if the session's other records need not be read.
// Test suites drop the same name thousands of times, and each drop must stay cheap even after a bulk load.
static bool select_by_name(const struct selection *x, sqlite3_stmt *q, const uint8_t lsid[16], struct bson_array *out) {
  enum { MOST_RECORDS = 100, MOST_REPLY_BYTES = 64 * 1024 };
  const struct session *session = map_get(x->store->sessions->by_lsid, lsid, 16);
  if (!session || !may_have_name(session, x->name)) return false;
  const char *ns = recent_name(x->store, q);
  if (!has_name(x, ns)) return !ns || !session->one_name;
  struct key blob = column_key(q, REPLY_COLUMN);
  bool many = session->written > MOST_RECORDS && session->one_name;
  if (!many && blob.len <= MOST_REPLY_BYTES) {
    append_record(q, NULL, false, out);
    return true;
  }
  bson_t reply, marker = BSON_INITIALIZER;
  doc_view(&reply, blob.data, blob.len);
  make_marker(lsid, session->txn, &reply, &marker);
  bson_array_add(out, &marker);
  bson_destroy(&marker);
  return !many;
}

static void seek(sqlite3_stmt *q, const struct session_place *at) {
  sqlite3_reset(q);
  sqlite3_bind_blob(q, 1, at->lsid, at->begun ? (int)sizeof at->lsid : 0, SQLITE_TRANSIENT);
  sqlite3_bind_int(q, 2, at->stmt);
}

static bool select_page(const struct selection *x, struct session_place *at, bson_t *array) {
  enum { MOST_LOOKED_AT = 1000, MOST_BYTES = 256 * 1024 }; // about a millisecond
  struct db *d = &x->store->catalog;
  db_read(d);
  sqlite3_stmt *q = db_prepare(d, "SELECT lsid, txn, stmt, reply, key, uuid FROM statements "
                                  "WHERE (lsid, stmt) > (?, ?) ORDER BY lsid, stmt");
  seek(q, at);
  struct bson_array out = {.bson = array, .n = bson_count_keys(array)};
  bool more = true, keyed;
  for (size_t looked_at = 0, bytes = 0; looked_at < MOST_LOOKED_AT && bytes < MOST_BYTES; looked_at++) {
    if (!(more = db_step(d, q))) break;
    struct key lsid = column_key(q, 0);
    if (lsid.len == sizeof at->lsid) memcpy(at->lsid, lsid.data, lsid.len);
    at->stmt = sqlite3_column_int(q, 2);
    at->begun = true;
    bytes += column_key(q, REPLY_COLUMN).len + column_key(q, KEY_COLUMN).len;
    if (x->c) {
      if (is_in_range(x, q, &keyed)) append_record(q, x->c, keyed, &out);
    } else if (!select_by_name(x, q, at->lsid, &out)) {
      at->stmt = INT32_MAX;
      seek(q, at);
    }
  }
  sqlite3_finalize(q);
  return more;
}

bool store_sessions_for_range(struct store *s, const struct collection *c, struct key min, struct key max,
                              struct session_place *at, bson_t *array) {
  shard_key_normalize_range(c->shard_key, &min, &max);
  return select_page(&(struct selection){.store = s, .c = c, .min = min, .max = max, .name = c->ns}, at, array);
}

bool store_sessions_for_name(struct store *s, const char *name, struct session_place *at, bson_t *array) {
  return select_page(&(struct selection){.store = s, .name = name}, at, array);
}

const bson_t *session_record_with_name(struct arena *a, const bson_t *record, const char *ns) {
  bson_t given, reply;
  if (!doc_doc(record, "r", &given) || doc_has(&given, NAME_FIELD)) return record;
  bson_t *named = arena_bson(a);
  bson_copy_to_excluding_noinit(record, named, "r", NULL);
  BSON_APPEND_DOCUMENT_BEGIN(named, "r", &reply);
  bson_concat(&reply, &given);
  BSON_APPEND_UTF8(&reply, NAME_FIELD, ns);
  bson_append_document_end(named, &reply);
  return named;
}
