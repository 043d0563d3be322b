#include "common/node/plans/plan_rows.h"

#include "common/node/plans/plan_order.h"
#include "common/store/reads/scan_count.h"
#include "common/store/reads/scan_tail.h"
#include "common/store/mvcc/view.h"
#include "common/store/reads/relocation.h"

// The next row of a merged branch. It is kept across yields, so all its data is copied.
struct head {
  struct scan_row row;
  struct key_traits traits;
  struct buf key, order;
};

struct branch {
  const struct plan *plan;
  struct scan *scan; // Either `scan` or `view_scan` is set, unless the branch is closed or has nothing to read.
  struct view_scan *view_scan;
  int64_t past_keys, past_seeks; // the counts of the branch's closed scans
  struct branch *spares;         // the unread scans of the branch's rivals, until plan_rows_settle()
  size_t n_spares;
};

struct plan_rows {
  struct arena *arena;
  struct collection *collection;
  struct view *view;
  const bson_t *sort;
  const struct field_subset *fields;
  struct branch *branches;
  struct scan_counters *counters;
  struct head *heads; // the next row of each branch; NULL if the branches are not merged
  size_t n;
  size_t at;    // the branch that is read
  size_t begun; // in a merge, the last branch that has been started
};

static void count(struct plan_rows *r, size_t i) {
  const struct branch *b = &r->branches[i];
  if (!b->scan && !b->view_scan) return;
  r->counters[i].keys = b->past_keys + (b->scan ? scan_keys_examined(b->scan) : view_scan_keys_examined(b->view_scan));
  r->counters[i].seeks = b->past_seeks + (b->scan ? scan_seeks(b->scan) : view_scan_seeks(b->view_scan));
}

static void close_scans(const struct branch *b) {
  if (b->scan) scan_close(b->scan);
  if (b->view_scan) view_scan_close(b->view_scan);
  for (size_t i = 0; i < b->n_spares; i++) close_scans(&b->spares[i]);
}

static void close_branch(struct plan_rows *r, size_t i) {
  struct branch *b = &r->branches[i];
  count(r, i);
  close_scans(b);
  *b = (struct branch){.plan = b->plan, .past_keys = r->counters[i].keys, .past_seeks = r->counters[i].seeks};
}

[[nodiscard]] static bool open_branch(struct plan_rows *r, struct collection *c, struct branch *b,
                                      const struct key_range *ranges, size_t n, struct error *err) {
  struct scan_spec spec;
  if (!plan_scan(c, b->plan, &spec, err)) return false;
  spec.ranges = ranges;
  spec.n_ranges = n;
  spec.fields = r->fields;
  if (r->view)
    b->view_scan = view_scan_open(r->arena, r->view, c, &spec);
  else
    b->scan = scan_open(r->arena, c, &spec);
  if (!r->view) scan_follow_relocations(b->scan);
  return true;
}

[[nodiscard]] static bool open_plan(struct plan_rows *r, struct branch *b, const struct plan *p, struct error *err) {
  b->plan = p;
  return p->empty || p->by_distance || open_branch(r, r->collection, b, p->ranges, p->n_ranges, err);
}

[[nodiscard]] static bool open_spares(struct plan_rows *r, struct branch *b, struct error *err) {
  if (!b->plan->n_rivals) return true;
  b->n_spares = b->plan->n_rivals;
  b->spares = arena_zalloc(r->arena, b->n_spares * sizeof *b->spares);
  for (size_t i = 0; i < b->n_spares; i++) {
    if (!open_plan(r, &b->spares[i], &b->plan->rivals[i], err)) return false;
  }
  return true;
}

static void free_heads(void *arg) {
  struct plan_rows *r = arg;
  for (size_t i = 0; i < r->n; i++) {
    buf_free(&r->heads[i].key);
    buf_free(&r->heads[i].order);
  }
}

// All scans are opened in this step, so that they read the same files. A scan does no work until it is first read.
struct plan_rows *plan_rows_open(struct arena *a, struct collection *c, struct view *v, const struct plan *p,
                                 const bson_t *sort, const struct field_subset *fields, struct error *err) {
  struct plan_rows *r = arena_alloc(a, sizeof *r);
  *r = (struct plan_rows){.arena = a, .collection = c, .view = v, .sort = sort, .n = p->n_branches ? p->n_branches : 1};
  r->fields = fields;
  r->branches = arena_zalloc(a, r->n * sizeof *r->branches);
  r->counters = arena_zalloc(a, r->n * sizeof *r->counters);
  if (p->n_branches && p->gives_sort) {
    r->heads = arena_zalloc(a, r->n * sizeof *r->heads);
    arena_on_free(a, free_heads, r);
  }
  for (size_t i = 0; i < r->n; i++) {
    if (!open_plan(r, &r->branches[i], p->n_branches ? &p->branches[i] : p, err)) return NULL;
    if (p->n_branches && !open_spares(r, &r->branches[i], err)) return NULL;
  }
  return r;
}

void plan_rows_settle(struct plan_rows *r, size_t branch, size_t candidate) {
  struct branch *b = &r->branches[branch], *from = candidate ? &b->spares[candidate - 1] : b;
  struct branch chosen = {b->plan, from->scan, from->view_scan};
  from->scan = NULL;
  from->view_scan = NULL;
  close_scans(b);
  *b = chosen;
}

bool plan_rows_restart(struct plan_rows *r, const struct key_range *ranges, size_t n, struct error *err) {
  struct collection *c = store_collection_by_uuid(r->collection->store, r->collection->uuid);
  close_branch(r, 0);
  r->at = 0;
  return !c || !n || open_branch(r, c, r->branches, ranges, n, err);
}

[[nodiscard]] static enum rows_step step(struct plan_rows *r, struct plan_row *row, struct error *err) {
  const struct branch *b = &r->branches[r->at];
  struct scan_counters *c = &r->counters[r->at];
  err->code = 0;
  c->ended =
      !(b->scan ? scan_next(b->scan, &row->at, err) : b->view_scan && view_scan_next(b->view_scan, &row->at, err));
  if (c->ended) return err->code ? ROWS_ERROR : ROWS_END;
  row->plan = b->plan;
  row->counters = c;
  c->sifted += row->at.sifted && row->at.rid; // a view scan that waits has examined no key
  c->rows += !row->at.sifted;
  return row->at.sifted ? ROWS_AGAIN : ROWS_ROW;
}

// --- merging ---

static struct key key_of(const struct buf *b) {
  return (struct key){b->data, b->len};
}

static void keep_head(struct plan_rows *r, const struct plan_row *row) {
  struct head *h = &r->heads[r->at];
  buf_set(&h->key, row->at.key.data, row->at.key.len);
  h->row = row->at;
  h->row.key = key_of(&h->key);
  if (row->at.traits) {
    h->traits = *row->at.traits;
    h->row.traits = &h->traits;
  }
  plan_sort_key(row->plan, r->sort, h->row.key, &h->order);
}

// invariant: each branch up to `begun` has ended or has a head, except for the branch that is being read.
[[nodiscard]] static enum rows_step next_merged(struct plan_rows *r, struct plan_row *row, struct error *err) {
  enum rows_step got = step(r, row, err);
  if (got == ROWS_ERROR || got == ROWS_AGAIN) return got;
  if (got == ROWS_ROW) keep_head(r, row);
  if (r->begun + 1 < r->n) {
    r->at = ++r->begun;
    return ROWS_AGAIN;
  }
  r->at = r->n;
  for (size_t i = 0; i < r->n; i++) {
    if (r->counters[i].ended) continue;
    if (r->at == r->n || key_compare(key_of(&r->heads[i].order), key_of(&r->heads[r->at].order)) < 0) r->at = i;
  }
  if (r->at == r->n) return ROWS_END;
  *row = (struct plan_row){r->heads[r->at].row, r->branches[r->at].plan, &r->counters[r->at]};
  row->at.file = collection_file_now(r->collection, row->at.file);
  return ROWS_ROW;
}

// --- rows ---

enum rows_step plan_rows_next(struct plan_rows *r, struct plan_row *row, struct error *err) {
  if (r->at == r->n) return ROWS_END;
  if (r->heads) return next_merged(r, row, err);
  enum rows_step got = step(r, row, err);
  return got == ROWS_END && ++r->at < r->n ? ROWS_AGAIN : got;
}

const bson_t *plan_rows_next_in_file(struct plan_rows *r, uint32_t *file, int64_t *rid) {
  const bson_t *doc = scan_next_in_file(r->branches->scan, file, rid);
  r->counters->rows += doc != NULL;
  return doc;
}

const bson_t *document_again(struct arena *a, const struct collection *c, struct view *v, uint32_t *file, int64_t rid) {
  struct collection *now = store_collection_by_uuid(c->store, c->uuid);
  const bson_t *doc;
  *file = collection_file_now(c, *file);
  return now && (v ? view_find_rid(v, now, a, file, rid, &doc) : store_follow_rid(now, a, file, rid, &doc)) ? doc
                                                                                                            : NULL;
}

const bson_t *plan_rows_document(struct plan_rows *r, struct arena *a, const struct plan_row *row) {
  const struct branch *b = &r->branches[r->at];
  uint32_t file = row->at.file;
  if (r->heads) return document_again(a, r->collection, r->view, &file, row->at.rid);
  return b->scan ? scan_document(b->scan, &row->at) : view_scan_document(b->view_scan, &row->at);
}

void plan_rows_skip(struct plan_rows *r, struct arena *a, struct key prefix) {
  const struct branch *b = &r->branches[r->at];
  if (b->scan) scan_skip(b->scan, b->plan->backward ? prefix : key_prefix_end(a, prefix));
}

struct scan *plan_rows_scan(const struct plan_rows *r) {
  return r->branches->scan;
}

bool plan_rows_tail(struct plan_rows *r, struct error *err) {
  r->at = 0;
  return !r->branches->scan || scan_tail(r->branches->scan, err);
}

bool plan_rows_keep_position(const struct plan_rows *r, struct error *err) {
  const struct branch *b = r->branches;
  return !b->scan || b->plan->index_name || scan_keeps_position(b->scan, err);
}

void plan_rows_save(struct plan_rows *r) {
  for (const struct branch *b = r->branches; b < r->branches + r->n; b++) {
    if (b->scan) scan_save(b->scan);
    if (b->view_scan) view_scan_save(b->view_scan);
  }
}

void plan_rows_close(struct plan_rows *r) {
  for (size_t i = 0; i < r->n; i++) close_branch(r, i);
}

const struct scan_counters *plan_rows_counters(struct plan_rows *r, size_t *n) {
  for (size_t i = 0; i < r->n; i++) count(r, i);
  *n = r->n;
  return r->counters;
}
