// The streams of a scan.
#include "common/store/reads/source.h"

#include "common/query/match/bounds_checker.h"

// --- statements ---

static enum cursor_kind direction(const struct source *s) {
  return s->scan->backward ? CURSOR_BACKWARD : CURSOR_FORWARD;
}

// A scan that reads only the heads of documents uses a statement without them. No such statement runs backward.
static enum cursor_kind table_direction(const struct source *s) {
  return s->scan->fields ? CURSOR_AHEAD : direction(s);
}

static void give_back(struct source *s) {
  if (!s->stmt) return;
  struct scan *scan = s->scan;
  if (!s->file) {
    ids_cursor_back(scan->core->ids, scan->backward ? IDS_BACKWARD : IDS_FORWARD, s->stmt);
  } else if (!scan->indexed) {
    table_cursor_back(&s->file->table, table_direction(s), s->stmt);
  } else {
    struct table_index *i = table_index(&s->file->table, scan->index_id);
    if (i) {
      index_cursor_back(i, direction(s), s->stmt);
    } else {
      sqlite3_finalize(s->stmt);
    }
  }
  s->stmt = NULL;
  s->pinned->pins--;
  s->pinned = NULL;
}

[[nodiscard]] static bool killed(struct error *err, const struct scan *s, const char *what) {
  return error_set(err, ERR_QueryPlanKilled, "%s of %s went away while it was read", what, s->collection->ns);
}

static const struct key_range *range_of(const struct source *s) {
  const struct scan *scan = s->scan;
  return &scan->ranges[scan->backward ? scan->n_ranges - 1 - s->range : s->range];
}

// Gets the position after which reading begins, which is the saved position or the edge of the range.
static void start_of(const struct source *s, struct key *key, uint32_t *file, int64_t *rid) {
  const struct key_range *r = range_of(s);
  if (s->placed) {
    *key = (struct key){.data = s->at_key.data, .len = s->at_key.len};
    *file = s->at_file;
    *rid = s->at_rid;
    return;
  }
  // File ids and record ids begin at 1. So (low, 0, 0) precedes all rows with the key `low`, and (high, 0, 0) follows
  // all rows below `high`.
  *key = !s->scan->backward ? r->low : r->high.len ? r->high : KEY_ABOVE_ALL;
  *file = 0;
  *rid = 0;
}

static struct key end_of(const struct source *s) {
  const struct key_range *r = range_of(s);
  return s->scan->backward ? r->low : r->high.len ? r->high : KEY_ABOVE_ALL;
}

static void bind_ids_range(struct source *s) {
  struct key key;
  uint32_t file;
  int64_t rid;
  start_of(s, &key, &file, &rid);
  bind_key(s->stmt, 1, key);
  sqlite3_bind_int64(s->stmt, 2, file);
  sqlite3_bind_int64(s->stmt, 3, rid);
  bind_key(s->stmt, 4, end_of(s));
}

static void pin(struct source *s, struct db *d) {
  d->pins++;
  s->pinned = d;
  scan_activate(s->scan);
}

static enum step seek_ids(struct source *s) {
  struct scan *scan = s->scan;
  if (!ids_read(scan->core)) return STEP_END;
  s->stmt = ids_cursor(scan->core->ids, scan->backward ? IDS_BACKWARD : IDS_FORWARD);
  pin(s, &scan->core->ids->db);
  bind_ids_range(s);
  return STEP_ROW;
}

[[nodiscard]] static enum step seek(struct source *s, struct error *err) {
  struct scan *scan = s->scan;
  if (!s->placed) scan->seeks++;
  s->parked = false;
  if (!s->file) return seek_ids(s);
  struct table *t = &s->file->table;
  if (!file_read(s->file)) {
    if (!s->file->forgotten) return STEP_END;
    (void)killed(err, scan, "a file");
    return STEP_KILLED;
  }
  if (!scan->indexed) {
    s->stmt = table_cursor(t, table_direction(s));
    sqlite3_bind_int64(s->stmt, 1, s->placed ? s->at_rid : scan->backward ? INT64_MAX : 0);
    pin(s, t->db);
    return STEP_ROW;
  }
  struct table_index *i = table_index(t, scan->index_id);
  if (!i) {
    (void)killed(err, scan, "an index");
    return STEP_KILLED;
  }
  struct index_row start;
  uint32_t file;
  start_of(s, &start.key, &file, &start.rid);
  s->stmt = index_reader_open(&s->reader, t, i, start, end_of(s), scan->backward);
  pin(s, t->db);
  return STEP_ROW;
}

// --- rows ---

// Returns false at the end of the range.
static bool read_row(struct source *s) {
  if (s->file && s->scan->indexed) {
    struct index_row row;
    if (!index_reader_next(&s->reader, s->pinned, s->stmt, &row)) return false;
    s->key = row.key;
    s->rid = row.rid;
  } else if (!db_step(s->pinned, s->stmt)) {
    return false;
  } else if (s->file) {
    s->rid = sqlite3_column_int64(s->stmt, 0);
  } else {
    s->key = column_key(s->stmt, 0);
    s->rid = sqlite3_column_int64(s->stmt, 2);
  }
  s->file_id = s->file ? file_now(s->file)->table.file : (uint32_t)sqlite3_column_int64(s->stmt, 1);
  return true;
}

// Returns true if another source of the scan returns the document. A file with its own _id index that was merged into
// `f` keeps returning the rows that it had at the time of the merge.
static bool given_elsewhere(const struct scan *scan, const struct store_file *f, int64_t rid) {
  for (size_t i = 0; i < scan->n_sources; i++) {
    struct store_file *own = scan->sources[i].file;
    sqlite3_stmt *held;
    struct key bytes;
    if (!own || !own->heir || file_now(own) != f || !file_read(own) || !table_get(&own->table, rid, &held, &bytes))
      continue;
    table_cursor_back(&own->table, CURSOR_GET, held);
    return true;
  }
  return false;
}

// Returns true if the current row of the ids file names an existing document in a file that the scan may read. A merge
// gives each document a second row with another file. Record ids are unique, so the repeated record id identifies that
// row.
static bool wanted_id(struct source *s) {
  struct scan *scan = s->scan;
  struct store_file *f = s->rid == s->given ? NULL : scan_file(scan, s->file_id);
  if (!f || !scan_fetch(scan, f, s->rid) || given_elsewhere(scan, f, s->rid)) return false;
  s->given = s->rid;
  return true;
}

// Returns true if the scan should return the current row. A row of a multikey index is skipped if its document has been
// returned before.
static bool wanted(struct source *s) {
  struct scan *scan = s->scan;
  if (!s->file) return wanted_id(s);
  if (!scan->indexed) return true;
  const struct table_index *i = table_index(&s->file->table, scan->index_id);
  s->traits = i && !s->file->heir ? &i->traits : NULL; // The traits of a merged file are no longer updated.
  s->sifted = scan->sieve && !sieve_passes(scan->sieve, s->key, scan->backward, &s->leap);
  return s->sifted || !i || !i->multikey || scan->every_key || id_set_add(&s->seen, s->rid);
}

static bool next_range(struct source *s) {
  give_back(s);
  s->placed = false;
  if (++s->range < s->scan->n_ranges) return true;
  s->ended = true;
  return false;
}

enum step source_next(struct source *s, struct error *err) {
  if (s->sifted) source_skip(s, (struct key){s->leap.data, s->leap.len});
  while (!s->ended) {
    if (!s->stmt) {
      enum step found = seek(s, err);
      if (found == STEP_KILLED) return found;
      if (found == STEP_END) s->ended = true;
      continue;
    }
    if (!read_row(s)) {
      (void)next_range(s);
      continue;
    }
    s->scan->keys++;
    if (wanted(s)) return STEP_ROW;
  }
  return STEP_END;
}

// Moves the saved position in the ids file before all rows of the key. By the next step, the current row may be stale,
// and its document may have another row with any file id (wanted_id()).
static void before_key(struct source *s) {
  s->at_file = s->scan->backward ? UINT32_MAX : 0;
  s->at_rid = 0;
  s->given = 0;
}

void source_save(struct source *s, bool pending) {
  if (!s->stmt) return;
  buf_clear(&s->at_key);
  if (s->key.len) buf_add(&s->at_key, s->key.data, s->key.len);
  s->at_file = s->file_id;
  s->at_rid = s->rid;
  s->placed = true;
  if (pending) { // its row is read again
    s->at_rid += s->scan->backward ? 1 : -1;
    s->scan->keys--;
    if (!s->sifted) id_set_remove(&s->seen, s->rid);
    s->sifted = false;
    if (!s->file) before_key(s);
  }
  give_back(s);
  s->key = (struct key){0};
}

void scan_save(struct scan *s) {
  if (!s->listed) return;
  scan_release_document(s);
  // In a merge, only the first source's row has been returned, so the other sources must read their rows again.
  for (size_t i = 0; i < s->n_sources; i++)
    source_save(&s->sources[i], s->by_order && s->n_heap && &s->sources[i] != s->heap[0]);
  s->heap_ready = false;
  s->listed = false;
  if (s->next) s->next->prev = s->prev;
  if (s->prev) s->prev->next = s->next;
  if (s->store->active == s) s->store->active = s->next;
  s->next = s->prev = NULL;
}

void source_park(struct source *s) {
  source_save(s, true);
  s->key = (struct key){s->at_key.data, s->at_key.len};
  s->parked = true;
}

void source_skip(struct source *s, struct key to) {
  s->sifted = false;
  if ((!s->stmt && !s->placed) || !s->file) return;
  source_save(s, false);
  buf_set(&s->at_key, to.data, to.len);
  s->at_rid = 0; // before the first row of this key
  s->scan->seeks++;
}

void source_free(struct source *s) {
  give_back(s);
  buf_free(&s->at_key);
  buf_free(&s->leap);
  id_set_free(&s->seen);
}

int source_compare(const struct source *a, const struct source *b) {
  int order = a->scan->indexed ? key_compare(a->key, b->key) : 0;
  if (!order) order = (a->rid > b->rid) - (a->rid < b->rid);
  return a->scan->backward ? -order : order;
}
