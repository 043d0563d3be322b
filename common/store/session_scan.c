// See session_scan.h.
#include "common/store/session_scan.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/store/catalog/successor.h"
#include "common/store/internal.h"
#include "common/store/session_index.h"
#include "common/store/session_minutes.h"
#include "common/store/session_names.h"

struct session_scan {
  struct arena *arena;
  struct store *store;
  uint8_t (*lsids)[16]; // the sessions to read
  size_t n, cap, at;
  int64_t last_stmt; // the statement id of the last record that was read of the session `at`
  struct map *names; // namespace -> uint64_t, the stamp up to which the scan covers its group
  uint64_t created;  // session_index_stamp() at the creation of a scan by name
  struct name_selection selection;
  // The remaining fields describe a scan of a range.
  const uint8_t *collection; // NULL in a scan by name
  const uint8_t *omitted;    // may be NULL
  const char *ns;
  struct key min, max;
  int64_t selected_txn; // the transaction number of the last selected record of the session `at`, or -1
  uint64_t last_time;   // the time of the last record that was read
};

// --- choosing the sessions ---

static void free_names(void *names) {
  map_free(names, NULL);
}

static struct session_scan *new_scan(struct arena *a, struct store *s) {
  struct session_scan *x = arena_alloc(a, sizeof *x);
  *x = (struct session_scan){.arena = a, .store = s, .last_stmt = INT64_MIN, .names = map_new()};
  arena_on_free(a, free_names, x->names);
  return x;
}

static void add_name(struct session_scan *x, const char *ns, uint64_t covered) {
  (void)map_puts(x->names, ns, arena_memdup(x->arena, &covered, sizeof covered));
}

static void add_session(struct session_scan *x, const struct session *session) {
  x->lsids = arena_grow(x->arena, x->lsids, x->n, &x->cap, sizeof *x->lsids);
  memcpy(x->lsids[x->n++], session->lsid, sizeof *x->lsids);
}

static int compare_lsids(const void *a, const void *b) {
  return memcmp(a, b, 16);
}

// Puts the sessions into the order of the table, and removes duplicates.
static void sort_sessions(struct session_scan *x) {
  if (!x->n) return;
  qsort(x->lsids, x->n, sizeof *x->lsids, compare_lsids);
  size_t kept = 1;
  for (size_t i = 1; i < x->n; i++)
    if (compare_lsids(x->lsids[i], x->lsids[kept - 1]) != 0) memmove(x->lsids[kept++], x->lsids[i], sizeof *x->lsids);
  x->n = kept;
}

static bool add_any_session(void *scan, const void *lsid, size_t len, void *session) {
  add_session(scan, session);
  return true;
}

struct session_scan *session_scan_range(struct arena *a, struct store *s, const struct collection *c, struct key min,
                                        struct key max) {
  struct session_scan *x = new_scan(a, s);
  shard_key_normalize_range(c->shard_key, &min, &max);
  x->collection = arena_memdup(a, c->uuid, sizeof c->uuid);
  x->selected_txn = -1;
  x->min = min;
  x->max = max;
  add_name(x, c->ns, 0);
  x->ns = arena_strdup(a, c->ns);
  map_each(sessions_index(s)->by_lsid, add_any_session, x);
  sort_sessions(x);
  return x;
}

void session_scan_omit(struct session_scan *x, const uint8_t successor[16]) {
  x->omitted = arena_memdup(x->arena, successor, 16);
}

// Returns the stamp up to which all recipients have the group's records.
static uint64_t delivered_to_all(const struct name_selection *selection, const struct session_group *g) {
  if (!g->delivered || !selection->n_recipients) return 0;
  uint64_t least = UINT64_MAX;
  for (size_t i = 0; i < selection->n_recipients; i++) {
    const uint64_t *stamp = map_gets(g->delivered, selection->recipients[i]);
    if (!stamp) return 0;
    least = BSON_MIN(least, *stamp);
  }
  return least;
}

static void add_undelivered(struct session_scan *x, const struct session_group *g) {
  const uint8_t *except = x->selection.except;
  const struct session_group *excepted = except ? session_index_collection(sessions_index(x->store), except) : NULL;
  uint64_t delivered = delivered_to_all(&x->selection, g), covered = session_index_stamp();
  if (g->newest->stamp <= delivered) return;
  for (const struct group_member *m = g->newest; m && m->stamp > delivered; m = m->older) {
    if (excepted && session_membership(m->session, excepted))
      covered = m->stamp - 1;
    else
      add_session(x, m->session);
  }
  add_name(x, g->key, covered);
}

static bool add_if_in_database(void *scan, const void *key, size_t len, void *group) {
  struct session_scan *x = scan;
  const struct session_group *g = group;
  size_t n = strlen(x->selection.name);
  bool inside = !n || (len > n && ((const char *)key)[n] == '.' && !memcmp(key, x->selection.name, n));
  if (inside && !store_collection(x->store, g->key)) add_undelivered(x, g);
  return true;
}

bool store_sessions_have_name(struct store *s, const char *name) {
  const struct map *groups = sessions_index(s)->by_name;
  return strchr(name, '.') ? map_gets(groups, name) != NULL : map_count(groups) > 0;
}

struct session_scan *session_scan_names(struct arena *a, struct store *s, const struct name_selection *selection) {
  struct session_scan *x = new_scan(a, s);
  struct map *groups = sessions_index(s)->by_name;
  x->selection = *selection;
  x->created = session_index_stamp();
  if (strchr(selection->name, '.')) {
    const struct session_group *g = map_gets(groups, selection->name);
    if (g) add_undelivered(x, g);
  } else {
    map_each(groups, add_if_in_database, x);
  }
  sort_sessions(x);
  return x;
}

static bool note_delivery(void *scan, const void *ns, size_t len, void *covered) {
  const struct session_scan *x = scan;
  struct session_group *g = map_get(sessions_index(x->store)->by_name, ns, len);
  for (size_t i = 0; g && i < x->selection.n_recipients; i++) {
    if (!g->delivered) g->delivered = map_new();
    uint64_t *stamp = map_gets(g->delivered, x->selection.recipients[i]);
    if (!stamp) {
      stamp = object_new(sizeof *stamp);
      (void)map_puts(g->delivered, x->selection.recipients[i], stamp);
    }
    *stamp = BSON_MAX(*stamp, *(const uint64_t *)covered);
  }
  return true;
}

void session_scan_delivered(struct session_scan *x) {
  INVARIANT(!x->collection && x->at == x->n);
  map_each(x->names, note_delivery, x);
}

// --- reading their records ---

struct row {
  const struct session *session;
  int32_t stmt;
  struct key reply, key, uuid;
  bool has_key;
};

static void append_record(const struct session_scan *x, const struct row *r, bool keyed, struct bson_array *out) {
  bson_t record = BSON_INITIALIZER, reply;
  doc_append_uuid(&record, "l", r->session->lsid);
  BSON_APPEND_INT64(&record, "t", r->session->txn);
  BSON_APPEND_INT32(&record, "s", r->stmt);
  doc_view(&reply, r->reply.data, r->reply.len);
  BSON_APPEND_DOCUMENT(&record, "r", &reply);
  if (x->collection) doc_append_uuid(&record, "u", x->collection);
  if (keyed) BSON_APPEND_BINARY(&record, "sk", BSON_SUBTYPE_BINARY, r->key.data, (uint32_t)r->key.len);
  bson_array_add(out, &record);
  bson_destroy(&record);
}

// Returns 0 if the record has no time.
static uint64_t time_of(const struct row *r) {
  uint64_t time;
  const bson_t *reply = DOC_VIEW(r->reply.data, r->reply.len);
  return doc_timestamp(reply, RECORD_TIME_FIELD, &time) ? time : 0;
}

static bool is_recent(const struct session_scan *x, uint64_t time) {
  return time && session_minutes_reach(sessions_minutes(x->store), time);
}

// Returns true if the record is recent and has a selected name. Copying a record renews its session, so the shards
// could pass an old record to each other forever if it were selected.
static bool has_selected_name(const struct session_scan *x, const struct row *r) {
  const bson_t *reply = DOC_VIEW(r->reply.data, r->reply.len);
  return is_recent(x, time_of(r)) && map_gets(x->names, doc_str(reply, RECORD_NAME_FIELD, ""));
}

static bool is_of(const struct row *r, const uint8_t *collection) {
  return collection && r->uuid.len == 16 && !memcmp(r->uuid.data, collection, 16);
}

// Returns false if the session's other records cannot be selected.
static bool select_by_range(struct session_scan *x, const struct row *r, struct bson_array *out) {
  const struct session_group *g = session_index_collection(sessions_index(x->store), x->collection);
  x->last_time = time_of(r);
  if (!g || !session_membership(r->session, g)) return false;
  if (is_of(r, x->omitted)) return true;
  bool keyed = r->has_key && is_of(r, x->collection);
  // If the collection had another shard key or none, or the name had another collection, a retry can reach any range.
  bool related = !r->has_key && r->uuid.len == 16 && successor_related(r->uuid.data, x->collection);
  bool selected = keyed ? key_compare(r->key, x->min) >= 0 && (!x->max.len || key_compare(r->key, x->max) < 0)
                        : related || has_selected_name(x, r);
  if (!selected) return true;
  append_record(x, r, keyed, out);
  x->selected_txn = r->session->txn;
  return true;
}

// Adds a marker for the session's earlier writes. They have lost their records, so any of them may have been in the
// range. The marker has the previous transaction number, because statements of the latest one may still arrive for the
// range.
static void mark_earlier_writes(const struct session_scan *x, struct bson_array *out) {
  const struct session *session = map_get(sessions_index(x->store)->by_lsid, x->lsids[x->at], sizeof *x->lsids);
  if (!session || session->txn <= 0 || session->txn == x->selected_txn || !is_recent(x, x->last_time)) return;
  bson_t reply = BSON_INITIALIZER, marker = BSON_INITIALIZER;
  BSON_APPEND_UTF8(&reply, RECORD_NAME_FIELD, x->ns);
  doc_append_ts(&reply, RECORD_TIME_FIELD, x->last_time);
  session_make_marker(session->lsid, session->txn - 1, &reply, &marker);
  BSON_APPEND_BOOL(&marker, "marker", true);
  bson_array_add(out, &marker);
  bson_destroy(&marker);
  bson_destroy(&reply);
}

// Returns false if a marker stands for the session's other records too. That keeps a drop cheap after a bulk load.
static bool select_by_name(const struct session_scan *x, const struct row *r, struct bson_array *out) {
  enum { MOST_RECORDS = 100, MOST_REPLY_BYTES = 64 * 1024 };
  if (!has_selected_name(x, r)) return true;
  bool many = r->session->written > MOST_RECORDS && r->session->highest >= MOST_RECORDS &&
              session_has_one_name(sessions_index(x->store), r->session);
  if (!many && r->reply.len <= MOST_REPLY_BYTES) {
    append_record(x, r, false, out);
    return true;
  }
  bson_t reply, marker = BSON_INITIALIZER;
  doc_view(&reply, r->reply.data, r->reply.len);
  session_make_marker(r->session->lsid, r->session->txn, &reply, &marker);
  bson_array_add(out, &marker);
  bson_destroy(&marker);
  return !many;
}

// Returns true if a selected session has since written to the excepted collection. That write may still be running, and a
// marker would make the recipient reject its remaining statements. Its new stamp keeps the session undelivered.
static bool has_become_excepted(const struct session_scan *x, const struct session *session) {
  if (!x->selection.except) return false;
  const struct session_index *index = sessions_index(x->store);
  const struct session_group *excepted = session_index_collection(index, x->selection.except);
  const struct session_group *named = map_gets(index->by_name, x->selection.name);
  if (!excepted || !named || !session_membership(session, excepted)) return false;
  const struct group_member *m = session_membership(session, named);
  return m && m->stamp > x->created;
}

// A page takes about a millisecond. A record counts with at least ROW_BYTES.
enum { ROW_BYTES = 256 };

// Continues with the current session, and adds to *bytes. Returns false if the page is full before its last record.
static bool read_session(struct session_scan *x, sqlite3_stmt *q, size_t *bytes, struct bson_array *out) {
  struct row r = {.session = map_get(sessions_index(x->store)->by_lsid, x->lsids[x->at], sizeof *x->lsids)};
  if (!r.session || has_become_excepted(x, r.session)) return true;
  sqlite3_reset(q);
  bind_blob(q, 1, r.session->lsid, sizeof r.session->lsid);
  sqlite3_bind_int64(q, 2, x->last_stmt);
  sqlite3_bind_int64(q, 3, r.session->txn);
  while (*bytes < (size_t)tunables.records_batch_bytes) {
    if (!db_step(&x->store->catalog, q)) return true;
    x->last_stmt = r.stmt = sqlite3_column_int(q, 0);
    r.has_key = sqlite3_column_type(q, 2) != SQLITE_NULL;
    r.reply = column_key(q, 1);
    r.key = column_key(q, 2);
    r.uuid = column_key(q, 3);
    *bytes += BSON_MAX(r.reply.len + r.key.len, ROW_BYTES);
    if (!(x->collection ? select_by_range(x, &r, out) : select_by_name(x, &r, out))) return true;
  }
  return false;
}

bool session_scan_next(struct session_scan *x, bson_t *array) {
  if (x->at == x->n) return false;
  struct db *d = &x->store->catalog;
  db_read(d);
  sqlite3_stmt *q = db_prepare(
      d, "SELECT stmt, reply, key, uuid FROM statements WHERE lsid = ? AND stmt > ? AND txn = ? ORDER BY stmt");
  struct bson_array out = {.bson = array, .n = bson_count_keys(array)};
  for (size_t bytes = 0; x->at < x->n && read_session(x, q, &bytes, &out); x->at++) {
    if (x->collection) mark_earlier_writes(x, &out);
    x->last_stmt = INT64_MIN;
    x->selected_txn = -1;
  }
  sqlite3_finalize(q);
  return x->at < x->n;
}
