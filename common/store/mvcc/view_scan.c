// A scan through a view merges two sorted streams. One has the rows of the files, except for the documents that have a
// version in the view, and the other has the rows of these versions. The scan's position is (key, rid), so it neither
// misses nor repeats a row if the data changes during a yield.
#include "common/bson/doc.h"
#include "common/query/match/bounds_checker.h"
#include "common/store/mvcc/view_internal.h"

enum { MOST_SKIPPED = 64 }; // one call skips at most this many rows of other times, so that the caller can yield

struct view_scan {
  struct view *view;
  struct collection *collection;
  struct scan *scan;
  const struct index *index; // an index of `collection`; NULL = the order of insertion
  const struct key_range *ranges;
  size_t n_ranges;
  const struct sieve *sieve;
  bool backward, ended, peeked;
  struct scan_row row; // if `peeked` is set, the next row of the files, whose key is in row_key
  struct buf row_key;
  struct buf at_key; // the last row that was returned or skipped
  int64_t at_rid;
  bool began;
  const struct ordered_row *next; // the next row of the versions, which may belong to another time
  uint64_t stamp, shown;          // the part's stamp and the view's time when `next` was found; stamp 0 = not found yet
  bool gave_version;              // the last row was a version's, and `doc` has its document
  bson_t doc;
  struct buf doc_bytes;  // a shared version is copied, because the history may discard it
  struct map *documents; // for a multikey index, the documents that have been returned
  bool closed;
};

static void close_with_arena(void *arg) {
  view_scan_close(arg);
}

static void copy_ranges(struct arena *a, struct view_scan *s, const struct scan_spec *spec) {
  if (!spec->index || !spec->n_ranges) return;
  struct key_range *to = arena_alloc(a, spec->n_ranges * sizeof *to);
  for (size_t i = 0; i < spec->n_ranges; i++) {
    struct key low = spec->ranges[i].low, high = spec->ranges[i].high;
    to[i].low = (struct key){arena_memdup(a, low.data ? low.data : (const uint8_t *)"", low.len), low.len};
    to[i].high = (struct key){arena_memdup(a, high.data ? high.data : (const uint8_t *)"", high.len), high.len};
  }
  s->ranges = to;
  s->n_ranges = spec->n_ranges;
}

struct view_scan *view_scan_open(struct arena *a, struct view *v, struct collection *c, const struct scan_spec *spec) {
  struct view_scan *s = arena_zalloc(a, sizeof *s);
  struct scan_spec ordered = *spec;
  ordered.by_order = true;
  s->view = v;
  s->collection = collection_ref(c);
  s->index = spec->index;
  s->backward = spec->backward;
  s->sieve = spec->sieve;
  copy_ranges(a, s, spec);
  s->scan = scan_open(a, c, &ordered);
  if (spec->index && view_multikey(v, c, spec->index)) s->documents = map_new();
  arena_on_free(a, close_with_arena, s);
  return s;
}

void view_scan_close(struct view_scan *s) {
  if (s->closed) return;
  s->closed = true;
  scan_close(s->scan);
  buf_free(&s->row_key);
  buf_free(&s->at_key);
  buf_free(&s->doc_bytes);
  map_free(s->documents, NULL);
  s->documents = NULL;
  collection_unref(s->collection);
}

void view_scan_save(struct view_scan *s) {
  if (!s->closed) scan_save(s->scan);
}

int64_t view_scan_keys_examined(const struct view_scan *s) {
  return scan_keys_examined(s->scan);
}

int64_t view_scan_seeks(const struct view_scan *s) {
  return scan_seeks(s->scan);
}

static bool was_given(const struct view_scan *s, int64_t rid) {
  return s->documents && map_get(s->documents, &rid, sizeof rid);
}

static int compare(const struct view_scan *s, struct key a, int64_t a_rid, struct key b, int64_t b_rid) {
  int order = key_compare(a, b);
  if (!order) order = (a_rid > b_rid) - (a_rid < b_rid);
  return s->backward ? -order : order;
}

// --- the versions' rows ---

// Returns true if the key is in one of the ranges. Otherwise it sets *key and *rid to the start of the next range, or
// sets *rid to 0 if there is none.
static bool in_ranges(const struct view_scan *s, struct key *key, int64_t *rid) {
  if (!s->n_ranges) return true;
  size_t low = 0, high = s->n_ranges; // the first range that does not end at or before the key
  while (low < high) {
    size_t mid = (low + high) / 2;
    struct key end = s->ranges[mid].high;
    if (end.len && key_compare(end, *key) <= 0)
      low = mid + 1;
    else
      high = mid;
  }
  if (low < s->n_ranges && key_compare(s->ranges[low].low, *key) <= 0) return true;
  *rid = INT64_MIN;
  if (!s->backward && low < s->n_ranges)
    *key = s->ranges[low].low;
  else if (s->backward && low)
    *key = s->ranges[low - 1].high; // *rid is below all record ids, so the search finds a lower key
  else
    *rid = 0;
  return false;
}

// Returns whether a key lies outside the bounds of one of its fields. The query's filter does not replace this test,
// because a sorted merge of several scans takes its order from the keys before it applies the filter.
static bool is_sifted(const struct view_scan *s, struct key key) {
  struct buf next __attribute__((cleanup(buf_cleanup))) = {0};
  return s->sieve && !sieve_passes(s->sieve, key, s->backward, &next);
}

// Finds the first row at or beyond (key, rid) that is in one of the ranges.
static void find_version(struct view_scan *s, struct view_index *x, struct key key, int64_t rid) {
  s->stamp = x->part->stamp;
  s->shown = s->view->shown;
  while ((s->next = view_row_find(s->view, x, key, rid, s->backward))) {
    key = s->next->key;
    if (in_ranges(s, &key, &rid)) return;
    if (!rid) break;
  }
  s->next = NULL;
}

static void find_version_after(struct view_scan *s, struct view_index *x, struct key key, int64_t rid) {
  find_version(s, x, key, rid + (s->backward ? -1 : 1));
}

// Makes s->next valid again if the versions have changed since the last row.
[[nodiscard]] static bool follow_versions(struct view_scan *s, struct view_index *x, struct error *err) {
  if (s->stamp == x->part->stamp && s->shown == s->view->shown) return true;
  if (x->failed_until > s->view->shown)
    return error_set(err, ERR_SnapshotUnavailable,
                     "Unable to read from a snapshot: an index of %s does not have the documents of its time",
                     s->collection->ns);
  if (x->multikey && !s->documents) s->documents = map_new();
  if (s->began)
    find_version_after(s, x, (struct key){s->at_key.data, s->at_key.len}, s->at_rid);
  else
    find_version(s, x, s->backward ? KEY_ABOVE_ALL : (struct key){0}, s->backward ? INT64_MAX : INT64_MIN);
  return true;
}

// --- merging the two streams ---

// Reads the next row of the files, unless one is waiting.
[[nodiscard]] static bool peek(struct view_scan *s, struct error *err) {
  if (s->peeked || s->ended) return true;
  if (!scan_next(s->scan, &s->row, err)) {
    s->ended = true;
    return err->code == 0;
  }
  buf_clear(&s->row_key);
  if (s->row.key.len) buf_add(&s->row_key, s->row.key.data, s->row.key.len);
  s->row.key = (struct key){s->row_key.data, s->row_key.len};
  s->peeked = true;
  return true;
}

static void move_to(struct view_scan *s, struct key key, int64_t rid) {
  buf_clear(&s->at_key);
  if (key.len) buf_add(&s->at_key, key.data, key.len);
  s->at_rid = rid;
  s->began = true;
}

static void give(struct view_scan *s, struct scan_row *row) {
  move_to(s, row->key, row->rid);
  row->key = (struct key){s->at_key.data, s->at_key.len};
  if (s->documents && !row->sifted) (void)map_put(s->documents, &row->rid, sizeof row->rid, s);
}

// Returns true, and fills in the row, if s->next belongs to the view. Advances in either case.
static bool take_version(struct view_scan *s, struct view_index *x, struct scan_row *row) {
  const struct ordered_row *at = s->next;
  const struct version *version = view_row_version(s->view, x, at);
  find_version_after(s, x, at->key, at->rid);
  if (!version || was_given(s, at->rid)) return false;
  // The stored row with the same key must go now, because it would count again if the view outlived its history.
  if (s->peeked && s->row.rid == at->rid && key_compare(s->row.key, at->key) == 0) s->peeked = false;
  s->row.traits = NULL; // The waiting stored row is returned later, when its traits may no longer be valid.
  (void)version_document(s->view, version, &s->doc);
  if (x->part->shared) {
    buf_set(&s->doc_bytes, version->data, s->doc.len);
    doc_view(&s->doc, s->doc_bytes.data, s->doc_bytes.len);
  }
  *row = (struct scan_row){.file = version->file, .rid = at->rid, .key = at->key, .sifted = is_sifted(s, at->key)};
  return true;
}

// Returns true, and fills in the row, if the waiting stored row's document has no version. Advances in either case.
static bool take_stored(struct view_scan *s, const struct view_collection *p, struct scan_row *row) {
  s->peeked = false;
  if (view_version(s->view, p, s->row.rid) || was_given(s, s->row.rid)) return false;
  *row = s->row;
  row->file = collection_file_now(s->collection, row->file);
  return true;
}

bool view_scan_next(struct view_scan *s, struct scan_row *row, struct error *err) {
  *err = (struct error){0};
  if (s->collection->dropped)
    return error_set(err, ERR_QueryPlanKilled, "collection dropped: %s was dropped while it was read",
                     s->collection->ns);
  struct view_collection *p = view_part(s->view, s->collection);
  if (view_lost(s->view, err)) return false;
  struct view_index *x = p && p->n ? view_rows(s->view, p, s->index, ROWS_WITHIN_MEMORY_AND_TIME) : NULL;
  *row = (struct scan_row){.sifted = true};
  if (x && !view_awaits_nothing(s->view, x)) return true;
  if (x && !follow_versions(s, x, err)) return false;
  // Neither stream skips rows beyond the other's next row, so the first row does not cost as much as all of them.
  for (int skipped = 0;; skipped++) {
    const struct ordered_row *next = x ? s->next : NULL;
    if (!peek(s, err) || (!s->peeked && !next)) return false;
    int order = !next ? 1 : !s->peeked ? -1 : compare(s, next->key, next->rid, s->row.key, s->row.rid);
    s->gave_version = order <= 0;
    if (s->gave_version ? take_version(s, x, row) : take_stored(s, p, row)) break;
    // The scan cannot stop between two equal rows, because the stored one may still get a version.
    if (skipped < MOST_SKIPPED || order == 0) continue;
    move_to(s, order < 0 ? next->key : s->row.key, order < 0 ? next->rid : s->row.rid);
    return true;
  }
  give(s, row);
  return true;
}

const bson_t *view_scan_document(struct view_scan *s, const struct scan_row *row) {
  return s->gave_version ? &s->doc : scan_document(s->scan, row);
}
