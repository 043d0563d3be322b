// Deletes a range of the shard key in slices. Each slice is a log entry whose effect depends only on the file.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/store/tables/index_reader.h"

static bool same_direction(const bson_iter_t *a, const bson_iter_t *b) {
  if (BSON_ITER_HOLDS_UTF8(a) || BSON_ITER_HOLDS_UTF8(b)) return BSON_ITER_HOLDS_UTF8(a) && BSON_ITER_HOLDS_UTF8(b);
  return iter_is_number(a) && iter_is_number(b) && (iter_i64(a) < 0) == (iter_i64(b) < 0);
}

static bool begins_with(const bson_t *pattern, const bson_t *shard_key) {
  bson_iter_t p, k;
  if (!bson_iter_init(&p, pattern) || !bson_iter_init(&k, shard_key)) return false;
  while (bson_iter_next(&k)) {
    if (!bson_iter_next(&p) || strcmp(bson_iter_key(&p), bson_iter_key(&k)) != 0 || !same_direction(&p, &k))
      return false;
  }
  return true;
}

// Returns an index in which the documents of a shard key range are adjacent, or NULL.
static struct table_index *table_shard_key_index(const struct table *t) {
  if (bson_empty(t->shard_key)) return NULL;
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct table_index *i = t->indexes[n];
    const struct index_form *f = &i->form;
    if (i->ready && !i->conflict && !f->sparse && !f->partial && !f->collation && begins_with(f->pattern, t->shard_key))
      return i;
  }
  return NULL;
}

// Finds the first n record ids of the range through the index. A document with several keys may appear twice.
static size_t rids_by_index(struct table *t, struct table_index *i, struct key min, struct key max, size_t n,
                            int64_t *rids) {
  struct index_reader reader;
  struct index_row row = {min, 0}; // rids begin at 1
  sqlite3_stmt *s = index_reader_open(&reader, t, i, row, max.len ? max : KEY_ABOVE_ALL, false);
  size_t found = 0;
  while (found < n && index_reader_next(&reader, t->db, s, &row)) rids[found++] = row.rid;
  index_cursor_back(i, CURSOR_FORWARD, s);
  return found;
}

// Works like rids_by_index(), but examines every document.
static size_t rids_by_scan(struct table *t, struct key min, struct key max, size_t n, int64_t *rids) {
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, 0);
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  size_t found = 0;
  while (found < n && db_step(t->db, s)) {
    arena_reset(scratch);
    struct key bytes = column_document(t->db, s);
    struct shard_point at;
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    if (!path_shard_point(scratch, doc, t->shard_key, &at, NULL)) continue;
    if (key_compare(at.key, min) >= 0 && (!max.len || key_compare(at.key, max) < 0))
      rids[found++] = sqlite3_column_int64(s, 0);
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
  return found;
}

size_t table_range_rids(struct table *t, struct key min, struct key max, size_t n, int64_t *rids) {
  struct table_index *i = table_shard_key_index(t);
  shard_key_normalize_range(t->shard_key, &min, &max);
  return i ? rids_by_index(t, i, min, max, n, rids) : rids_by_scan(t, min, max, n, rids);
}

void table_delete_range(struct table *t, struct arena *a, struct key min, struct key max, int64_t n,
                        void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx, struct slice_result *out) {
  *out = (struct slice_result){0};
  if (n < 0) n = 0;
  if (n > MAX_SLICE) n = MAX_SLICE;
  int64_t *rids = arena_alloc(a, (size_t)n * sizeof *rids);
  size_t found = table_range_rids(t, min, max, (size_t)n, rids);
  for (size_t k = 0; k < found; k++) {
    size_t size = table_remove(t, a, rids[k], gone, ctx);
    if (!size) continue;
    out->n++;
    out->bytes += (int64_t)size;
    out->last_rid = rids[k];
  }
  out->done = found < (size_t)n;
}
