// A scan through a view: two sorted streams, the rows of the files without those whose document has a version, and the
// versions' rows. Its place is (key, rid), so that no wait, and no change meanwhile, loses or doubles a row.
#include <string.h>

#include "common/bson/doc.h"
#include "common/query/match/bounds_checker.h"
#include "common/store/mvcc/view_internal.h"

struct view_scan {
  struct view *view;
  struct collection *collection;
  struct scan *scan;
  const struct index *index; // of the collection that is held; NULL: in order of insertion
  const struct key_range *ranges;
  size_t n_ranges;
  const struct sieve *sieve;
  bool backward, ended, peeked;
  struct scan_row row; // of the files, when peeked: not given yet; its key is in row_key
  struct buf row_key;
  struct buf at_key; // the last row that was given
  int64_t at_rid;
  bool began;
  const struct ordered_row *version; // the next one of the versions, as of `known`
  size_t known;
  const struct version *given; // the row given last was this one's
  struct map *documents;       // with arrays in the index: those that were given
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

// Whether the key is in one of the ranges. If not, *key and *rid become the place where the next one begins, or
// *rid 0: there is none.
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
    *key = s->ranges[low - 1].high; // no row has this rid: what is found is before it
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

static const struct ordered_row *find_version(struct view_scan *s, struct view_collection *p,
                                              const struct ordered *rows) {
  struct key key = {s->at_key.data, s->at_key.len};
  int64_t rid = s->at_rid + (s->backward ? -1 : 1);
  if (!s->began) {
    key = s->backward ? KEY_ABOVE_ALL : (struct key){0};
    rid = s->backward ? INT64_MAX : INT64_MIN;
  }
  for (;;) {
    const struct ordered_row *row = ordered_find(rows, key, rid, s->backward);
    if (!row) return NULL;
    key = row->key;
    rid = row->rid;
    if (!in_ranges(s, &key, &rid)) {
      if (!rid) return NULL;
      continue;
    }
    if (version_of(p, row->rid) == row->value && !was_given(s, row->rid)) return row;
    rid += s->backward ? -1 : 1;
  }
}

static bool next_version(struct view_scan *s, struct view_collection *p, struct error *err) {
  if (!p || !p->n) {
    s->version = NULL;
    return true;
  }
  if (s->known == p->n) return true;
  const struct view_index *x = view_rows(s->view, p, s->index);
  if (x->failed)
    return error_set(err, ERR_SnapshotUnavailable,
                     "Unable to read from a snapshot: an index of %s does not have the documents of its time",
                     s->collection->ns);
  if (x->multikey && !s->documents) s->documents = map_new();
  s->version = find_version(s, p, x->rows);
  s->known = p->n;
  return true;
}

// --- both together ---

// The next row of the files whose document has no version.
static bool peek(struct view_scan *s, struct view_collection *p, struct error *err) {
  for (;;) {
    if (!s->peeked) {
      if (s->ended) return true;
      if (!scan_next(s->scan, &s->row, err)) {
        s->ended = true;
        return err->code == 0;
      }
      buf_clear(&s->row_key);
      if (s->row.key.len) buf_add(&s->row_key, s->row.key.data, s->row.key.len);
      s->row.key = (struct key){s->row_key.data, s->row_key.len};
      s->peeked = true;
    }
    if (!version_of(p, s->row.rid) && !was_given(s, s->row.rid)) return true;
    s->peeked = false;
  }
}

static void give(struct view_scan *s, struct scan_row *row) {
  buf_clear(&s->at_key);
  if (row->key.len) buf_add(&s->at_key, row->key.data, row->key.len);
  row->key = (struct key){s->at_key.data, s->at_key.len};
  s->at_rid = row->rid;
  s->began = true;
  if (s->documents && !row->sifted) (void)map_put(s->documents, &row->rid, sizeof row->rid, s);
}

bool view_scan_next(struct view_scan *s, struct scan_row *row, struct error *err) {
  *err = (struct error){0};
  if (s->collection->dropped)
    return error_set(err, ERR_QueryPlanKilled, "collection dropped: %s was dropped while it was read",
                     s->collection->ns);
  struct view_collection *p = view_part(s->view, s->collection);
  if (view_lost(s->view, err)) return false;
  if (s->index && s->index->form->regex_filter && !view_has_rows(s->view, s->collection, s->index)) {
    *row = (struct scan_row){.sifted = true};
    return true;
  }
  if (!peek(s, p, err) || !next_version(s, p, err)) return false;
  if (!s->peeked && !s->version) return false;
  const struct ordered_row *x = s->version;
  if (x && (!s->peeked || compare(s, x->key, x->rid, s->row.key, s->row.rid) < 0)) {
    s->row.traits = NULL; // it is given later, when they may be gone
    s->given = x->value;
    *row = (struct scan_row){.file = s->given->file, .rid = x->rid, .key = x->key, .sifted = is_sifted(s, x->key)};
    give(s, row);
    s->known = 0; // the next one is to be found
    return true;
  }
  s->given = NULL;
  *row = s->row;
  row->file = collection_file_now(s->collection, row->file);
  s->peeked = false;
  give(s, row);
  return true;
}

const bson_t *view_scan_document(struct view_scan *s, const struct scan_row *row) {
  return s->given ? s->given->doc : scan_document(s->scan, row);
}
