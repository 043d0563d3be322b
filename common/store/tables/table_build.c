// Applies the slices of an index build.
//
// Inserting rows in key order is several times faster than inserting them in the order of the documents. The slices of a
// non-unique index therefore collect their rows in a buffer, and the primary proposes slices of zero documents to write
// the buffer out. A unique index has no buffer, because each slice must report its duplicates.
//
// The buffer is local to the member and is lost in a restart. The file stores the span of record ids that the buffer
// covers, and the member reads these documents again before it continues. A member writes any remaining rows when the
// index becomes ready, so the result does not depend on the primary's pacing.
//
// In a large table, a slice only copies its documents into batches, and compute threads turn these into sorted runs. A
// pending batch counts as a part of the buffer: the span covers its documents, and a write to one of them omits its
// rows. All batches are collected before any buffered row is written, and thus before the build can end.
#include "common/bson/doc.h"
#include "common/store/tables/build_buffer.h"
#include "common/store/tables/table.h"

enum { WRITE_SLICE_BYTES = 1 << 20 };

// Creates the buffer if necessary, and extends its span.
static void cover_in_buffer(struct table_index *i, int64_t rid) {
  if (!i->buffer) {
    i->buffer = build_buffer_new();
    i->buffered = (struct rid_span){rid, rid};
  }
  if (rid < i->buffered.first) i->buffered.first = rid;
  if (rid > i->buffered.last) i->buffered.last = rid;
}

static void buffer_document(struct table_index *i, const struct index_keys *keys, int64_t rid, const bson_t *doc) {
  cover_in_buffer(i, rid);
  table_note_traits(i, keys);
  build_buffer_add(i->buffer, keys, rid, doc->len);
}

static void build_document(struct table *t, struct arena *a, struct index_rows *rows, int64_t rid, const bson_t *doc) {
  struct table_index *i = rows->index;
  struct index_keys keys;
  int32_t failed;
  struct error refused;
  table_keys(i, a, doc, &keys, &failed);
  if (!failed && keys.n && !index_form_takes(&i->form, doc, &refused))
    failed = refused.code; // the keys are added anyway
  if (!i->built.failed) i->built.failed = failed;
  // The keys of one document are already in order, so a large number of them gains nothing from the buffer.
  if (i->unique || i->ready || keys.bytes > TABLE_KEPT_KEY_BYTES || build_buffer_is_full(i->buffer))
    table_add_rows(t, rows, &keys, rid);
  else if (keys.n || i->buffer)
    buffer_document(i, &keys, rid, doc);
}

static void release_keys(struct table *t, struct arena *a, struct index_rows *rows) {
  table_flush_rows(t, rows);
  if (rows->index->buffer) build_buffer_end_run(rows->index->buffer);
  arena_reset(a);
}

// Makes the rows of up to n documents that follow *rid, but of none after `last`. Advances *rid to the last of these
// documents, and returns their number.
static int64_t build_documents(struct table *t, struct table_index *i, int64_t *rid, int64_t last, int64_t n) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct index_rows rows = {.index = i, .duplicate_rid = i->built.duplicate_rid};
  int64_t count = 0;
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, *rid);
  for (; count < n && *rid < last && db_step(t->db, s); count++) {
    struct key bytes = column_document(t->db, s);
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    *rid = sqlite3_column_int64(s, 0);
    build_document(t, a, &rows, *rid, doc);
    if (arena_bytes(a) > TABLE_KEPT_KEY_BYTES) release_keys(t, a, &rows);
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
  release_keys(t, a, &rows);
  i->built.duplicate_rid = rows.duplicate_rid;
  return count;
}

// --- batches for the compute threads ---

static void collect_batch(struct table *t, struct table_index *i) {
  struct key_batch *b = key_batches_take(&i->batches);
  if (!i->built.failed) i->built.failed = b->failed;
  table_note_traits(i, &b->summary);
  build_buffer_add_run(i->buffer, &b->run);
  if (b->done_rid < b->last_rid) (void)build_documents(t, i, &b->done_rid, b->last_rid, INT64_MAX);
  key_batch_free(b);
}

static void collect_all_batches(struct table *t, struct table_index *i) {
  while (i->batches.n) collect_batch(t, i);
}

// Starts a batch of up to n documents that follow *rid. Advances *rid to the last of them, and returns their number.
static int64_t start_batch(struct table *t, struct table_index *i, int64_t *rid, int64_t n) {
  struct key_batch *b = key_batch_new(&i->form, *rid);
  int64_t count = 0;
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, *rid);
  for (; count < n && !b->full && db_step(t->db, s); count++) {
    *rid = sqlite3_column_int64(s, 0);
    cover_in_buffer(i, *rid);
    key_batch_add(b, *rid, column_document(t->db, s));
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
  if (count)
    key_batches_start(&i->batches, b);
  else
    key_batch_free(b);
  return count;
}

static bool uses_batches(const struct table *t, const struct table_index *i) {
  return !i->unique && !i->ready && !build_buffer_is_full(i->buffer) && key_batch_suits(&i->form, t->count, t->bytes);
}

// Processes up to n documents that follow *rid, and advances *rid. Returns true if the table has fewer of them.
static bool read_slice(struct table *t, struct table_index *i, int64_t *rid, int64_t n) {
  while (n > 0 && uses_batches(t, i)) {
    int64_t count = start_batch(t, i, rid, n);
    if (!count) return true;
    n -= count;
    while (key_batches_are_many(&i->batches)) collect_batch(t, i);
  }
  if (n <= 0) return false;
  collect_all_batches(t, i); // an earlier document's error takes precedence
  return build_documents(t, i, rid, INT64_MAX, n) < n;
}

// --- writing the buffer ---

static void restore_lost_buffer(struct table *t, struct table_index *i) {
  struct rid_span lost = i->buffered;
  if (i->buffer || !lost.last) return;
  int64_t after = lost.first - 1;
  i->buffered = (struct rid_span){0};
  (void)build_documents(t, i, &after, lost.last, INT64_MAX);
}

// Writes the lowest rows of the buffer, and frees the buffer if it becomes empty.
static void write_buffered(struct table *t, struct table_index *i) {
  struct index_rows rows = {.index = i};
  size_t bytes = 0;
  collect_all_batches(t, i);
  if (compute_threads()) build_buffer_merge_ahead(i->buffer);
  for (size_t n = 0; n < BUILD_WRITE_ROWS && bytes < WRITE_SLICE_BYTES && build_buffer_rows(i->buffer); n++) {
    if (!build_buffer_take(i->buffer, &rows.keys[rows.n], &rows.rids[rows.n])) continue;
    bytes += rows.keys[rows.n].len;
    if (++rows.n == INDEX_ROWS) table_flush_rows(t, &rows);
  }
  table_flush_rows(t, &rows);
  if (!build_buffer_rows(i->buffer)) table_drop_buffer(i);
}

void table_index_ready(struct table *t, uint32_t id) {
  struct table_index *i = table_index(t, id);
  if (!i) return;
  restore_lost_buffer(t, i);
  while (i->buffer) write_buffered(t, i);
  i->ready = true;
  t->changed = true;
}

void table_build(struct table *t, uint32_t index_id, int64_t after_rid, int64_t n) {
  struct table_index *i = table_index(t, index_id);
  if (!i) return;
  struct build_progress *p = &i->built;
  int64_t last = after_rid;
  restore_lost_buffer(t, i);
  bool at_end = read_slice(t, i, &last, n);
  if (after_rid <= p->up_to) {
    if (last > p->up_to) p->up_to = last;
    p->read_all |= at_end;
  }
  // The last slice of a small file writes all rows, which saves a round trip through the log.
  if (i->buffer && (!n || at_end)) write_buffered(t, i);
  p->done = p->read_all && !i->buffer;
  p->rows_to_write = i->buffer && (p->read_all || build_buffer_is_large(i->buffer)) ? build_buffer_rows(i->buffer) : 0;
  // This also reports a duplicate from a write behind the slices, whose key an earlier slice had added.
  p->duplicate = i->conflict;
  t->changed = true;
}
