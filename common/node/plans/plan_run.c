#include "common/node/plans/plan_run.h"

#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/path.h"
#include "common/net/loop/steps.h"
#include "common/net/loop/work.h"
#include "common/node/plans/plan_keys.h"
#include "common/query/metadata.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/pipeline.h"
#include "common/sharding/chunk_map.h"
#include "common/store/mvcc/view.h"
#include "common/store/reads/scan_count.h"

enum { STEP_ROWS = 15, BATCH_ROWS = 128 }; // see scan_further()

// A query for one _id needs no scan: the store finds it directly.
static bool is_id_lookup(const struct plan *p) {
  return p->index_name && p->index_id == 0 && p->unique && !p->collated && p->bounds.all_points && p->n_ranges == 1 &&
         !p->needs_sort;
}

// Returns the top-level fields that the query reads if the collection's documents are large, and NULL otherwise.
static const struct field_subset *fields_of_large_documents(const struct run_context *x) {
  const struct query *q = x->query;
  const struct collection *c = x->collection;
  if (!q->needs || x->view || metadata_asked(q->options.metadata)) return NULL;
  int64_t count = 0, bytes = 0;
  for (size_t i = 0; i < c->n_files; i++) {
    count += c->files[i]->count;
    bytes += c->files[i]->bytes;
  }
  if (bytes <= count * tunables.read_heads_from_bytes) return NULL;
  struct dependencies d = {.arena = x->arena};
  for (bson_iter_t it = doc_iter(q->filter); bson_iter_next(&it);)
    depend_on_condition(&d, bson_iter_key(&it), bson_iter_value(&it));
  depend_on_sort(&d, q->needs);
  if (q->sort) depend_on_sort(&d, q->sort_spec);
  if (q->distinct) depend_on_top(&d, q->distinct);
  if (x->access && x->access->filtered && x->access->owner_map)
    depend_on_sort(&d, chunk_map_key(x->access->owner_map)->pattern);
  return dependencies_fields(&d);
}

bool plan_run_open(struct plan_run *r, struct run_context *x, const struct plan *p, struct error *err) {
  *r = (struct plan_run){.x = x, .plan = p, .indexed = p->index_name || p->n_branches, .done = p->empty};
  r->next_pass = tunables.passed_rows / 2;
  if (p->empty || is_id_lookup(p)) return true;
  if (p->drawn) r->draws = draws_new(x->arena, x->collection);
  r->rows = plan_rows_open(x->arena, x->collection, x->view, p, x->query->sort_spec, fields_of_large_documents(x), err);
  return r->rows != NULL;
}

bool plan_run_anew(struct plan_run *r, const struct plan *p, struct error *err) {
  static const struct key_range everything;
  r->plan = p;
  r->done = false;
  r->counters.matched = 0;
  return plan_rows_restart(r->rows, p->n_ranges ? p->ranges : &everything, p->n_ranges ? p->n_ranges : 1, err);
}

void plan_run_close(struct plan_run *r) {
  if (r->rows) plan_rows_close(r->rows);
  id_set_free(&r->given);
  buf_free(&r->value);
  r->done = true;
}

void plan_run_counters(const struct plan_run *r, struct exec_counters *out) {
  size_t n = 0;
  *out = r->counters;
  out->ended = r->done;
  if (r->rows) out->scans = plan_rows_counters(r->rows, &n);
  for (size_t i = 0; r->indexed && i < n; i++) {
    out->keys += out->scans[i].keys;
    out->seeks += out->scans[i].seeks;
  }
}

// --- documents ---

static void hold(struct plan_run *r, const struct exec_row *row) {
  r->held = true;
  r->held_row = (struct exec_row){.file = row->file, .rid = row->rid};
}

void plan_run_again(struct plan_run *r, const struct exec_row *row) {
  hold(r, row);
  r->counters.matched--;
  r->counters.docs++;
}

void plan_run_fetch(struct plan_run *r, const struct exec_row *row) {
  hold(r, row);
  r->counters.scanned_rows++;
  r->counters.docs++;
}

static void give_lot(struct plan_run *r, const struct exec_row *row) {
  struct sample_lots *lots = r->x->query->sample;
  lots->drawn = true;
  lots->lot = draws_lot(r->draws);
  if (draws_given_up(r->draws)) return;
  (void)id_set_add(&r->given, row->rid);
  r->done = r->counters.matched >= lots->size;
}

static enum exec_status accept_match(struct plan_run *r, const struct exec_row *row, bool owned) {
  if (!owned && !access_owns(r->x->access, r->x->scratch, row->doc)) {
    r->counters.filtered++;
    return EXEC_END;
  }
  // invariant: a document keeps its record id on a shard even if its file is merged, so the id identifies it across
  // branches.
  if (r->plan->n_branches) (void)id_set_add(&r->given, row->rid);
  r->counters.matched++;
  if (r->draws) give_lot(r, row);
  return EXEC_ROW;
}

// Returns true if the plan is a candidate in a branch's trial, and the document matches only through another branch.
static bool is_of_other_branch(const struct plan_run *r, const struct operation *op, const bson_t *doc) {
  const struct match *own = r->plan->branch_filter;
  if (!own) return false;
  if (op) work_pauses(op, r->x->query->options.budget);
  return !match_doc(own, doc) && match_ok(own, NULL);
}

[[nodiscard]] static enum exec_status accept_document(struct plan_run *r, const struct operation *op,
                                                      struct exec_row *row, bool owned, struct error *err) {
  enum exec_status status = judge_document(&r->x->judge, op, row->rid, &row->doc, err);
  if (status == EXEC_PAUSE) hold(r, row);
  // A script can use Math.random(), so another branch must not test the document again.
  if (status == EXEC_END && r->plan->n_branches && match_runs_scripts(r->x->query->match))
    (void)id_set_add(&r->given, row->rid);
  if (status != EXEC_ROW) return status;
  return is_of_other_branch(r, op, row->doc) ? EXEC_END : accept_match(r, row, owned);
}

[[nodiscard]] static enum exec_status accept_held(struct plan_run *r, const struct operation *op, struct exec_row *row,
                                                  struct error *err) {
  r->held = false;
  *row = r->held_row;
  row->doc = document_again(r->x->scratch, r->x->collection, r->x->view, &row->file, row->rid);
  return row->doc ? accept_document(r, op, row, false, err) : EXEC_END;
}

[[nodiscard]] static enum exec_status lookup_id(struct plan_run *r, const struct operation *op, struct exec_row *row,
                                                struct error *err) {
  const struct run_context *x = r->x;
  const bson_value_t *id = &r->plan->bounds.fields[0].intervals[0].low;
  r->done = true;
  r->counters.seeks++;
  if (!(x->view ? view_find_id(x->view, x->collection, x->scratch, id, &row->file, &row->rid, &row->doc)
                : store_find_id(x->collection, x->scratch, id, &row->file, &row->rid, &row->doc)))
    return EXEC_END;
  r->counters.keys = r->counters.scanned_rows = r->counters.docs = 1;
  return accept_document(r, op, row, false, err);
}

[[nodiscard]] static enum exec_status accept_drawn(struct plan_run *r, const struct operation *op, struct exec_row *row,
                                                   struct error *err) {
  if (id_set_has(&r->given, row->rid)) return EXEC_END;
  row->doc = document_again(r->x->scratch, r->x->collection, NULL, &row->file, row->rid);
  if (!row->doc) return EXEC_END;
  r->counters.docs++;
  return accept_document(r, op, row, false, err);
}

// --- one document for each value ---

// Remembers the key's value, so that the scan skips other rows with the same value. A document without the field has
// the same key as one with null, but it gives no value. In that case the next row must be read too.
static void note_value(struct plan_run *r, struct key key, const bson_t *doc) {
  struct key fields[KEY_MAX_FIELDS];
  size_t last = r->plan->keys.value_fields - 1;
  const struct field_bounds *f = &r->plan->bounds.fields[last];
  bson_value_t v;
  bool array;
  plan_key_fields(r->plan, key, fields);
  buf_clear(&r->value);
  r->leaps = !key_field_is_nullish(fields[last], f->direction < 0) || path_get_single(doc, f->path, &v, &array);
  if (r->leaps) buf_add(&r->value, key.data, (size_t)(fields[last].data - key.data) + fields[last].len);
}

static bool is_repeated(const struct plan_run *r, struct key key) {
  return r->value.len && key.len >= r->value.len && memcmp(key.data, r->value.data, r->value.len) == 0;
}

// Excludes the series of a measurement that fails the conditions on the meta field. The scan leaps only when it meets a
// second key of that series, because a seek costs several steps.
static void exclude_series(struct plan_run *r, struct key key, const bson_t *doc) {
  const struct match *filter = r->plan->series_filter;
  if (match_doc(filter, doc) || !match_ok(filter, NULL)) return;
  buf_set(&r->value, key.data, key_field_length(key, r->plan->bounds.fields[0].direction < 0));
}

// --- keys ---

enum verdict { VERDICT_NO, VERDICT_OPEN, VERDICT_YES };

static enum verdict judge_key(const struct plan_run *r, const struct operation *op, const struct plan_row *at) {
  const struct match_part *part = &at->plan->keys.filter;
  if (at->plan->covers_filter) return VERDICT_YES;
  if (!part->match) return VERDICT_OPEN;
  // Conditions on the first field alone can test its value, which saves building a document.
  const struct field_bounds *first = at->plan->bounds.fields;
  bson_value_t value;
  bool by_value = part->fields == 1 && !strchr(first->path, '.') &&
                  key_field_value(r->x->scratch, at->at.key, first->direction < 0, at->at.traits->types[0], &value);
  const bson_t *values = by_value ? NULL : plan_key_document(r->x->scratch, at->plan, &at->at, part->fields);
  if (!by_value && !values) return VERDICT_OPEN;
  // A timer tick can pause even a short evaluation. The second attempt keeps that from adding to the documents read.
  for (int attempt = 0; attempt < 2; attempt++) {
    if (op) work_pauses(op, r->x->query->options.budget);
    if (by_value ? match_value(part->match, &value) : match_doc(part->match, values))
      return part->whole ? VERDICT_YES : VERDICT_OPEN;
    if (match_ok(part->match, NULL)) return VERDICT_NO;
    if (!op || !r->x->query->options.budget->paused) break;
  }
  return VERDICT_OPEN; // judge_document() repeats a long or failed evaluation on the document
}

// Returns a substitute for the document of a matching row, or NULL if the real document must be read.
static const bson_t *stand_in(const struct plan_run *r, const struct plan_row *at, bool owned) {
  const struct query *q = r->x->query;
  if (r->x->writes) return NULL;
  bool unseen = r->counters.matched < q->skip || (q->needs && bson_empty(q->needs));
  if (unseen && owned && !r->plan->needs_sort) return arena_bson(r->x->scratch);
  const struct key_use *k = &at->plan->keys;
  return k->alone || r->plan->keys.picks ? plan_key_document(r->x->scratch, at->plan, &at->at, k->fields) : NULL;
}

// Tests a row. The checks that need only the key come first, because they can avoid reading the document.
[[nodiscard]] static enum exec_status accept_row(struct plan_run *r, const struct operation *op,
                                                 const struct plan_row *at, bool owned, struct exec_row *row,
                                                 struct error *err) {
  const struct access *x = r->x->access;
  bool trusted = plan_trusts(at->plan, &at->at);
  r->leaps = trusted && is_repeated(r, at->at.key);
  enum verdict verdict = r->leaps ? VERDICT_NO : trusted ? judge_key(r, op, at) : VERDICT_OPEN;
  if (verdict == VERDICT_NO) {
    at->counters->unfit++;
    return EXEC_END;
  }
  r->counters.scanned_rows++;
  if ((r->plan->n_branches || r->draws) && id_set_has(&r->given, at->at.rid)) {
    r->counters.doubles++;
    return EXEC_END;
  }
  if (!owned && at->plan->keys.shard_points) {
    owned = chunk_map_owned_by(x->owner_map, (struct shard_point){at->at.key}, x->shard);
    r->counters.filtered += !owned;
    if (!owned) return EXEC_END;
  }
  *row = (struct exec_row){verdict == VERDICT_YES ? stand_in(r, at, owned) : NULL, at->at.file, at->at.rid};
  bool by_key = row->doc != NULL;
  if (!by_key) row->doc = plan_rows_document(r->rows, r->x->scratch, at);
  if (!row->doc) return EXEC_END;
  r->counters.docs += !by_key;
  // The rows of merged branches wait across yields, so their documents may no longer have the key that was tested.
  bool proved = by_key || (verdict == VERDICT_YES && !r->plan->n_branches && !r->x->view && !r->x->writes);
  enum exec_status status = proved ? accept_match(r, row, owned) : accept_document(r, op, row, owned, err);
  if (status == EXEC_ROW && trusted && r->plan->keys.value_fields) note_value(r, at->at.key, row->doc);
  if (status == EXEC_END && trusted && !proved && r->plan->series_filter) exclude_series(r, at->at.key, row->doc);
  return status;
}

static bool owns_all(const struct plan_run *r) {
  const struct plan *p = r->plan;
  if (p->ownership == OWNERSHIP_NONE) return true;
  // Merged rows were read in earlier steps, which a proof does not cover.
  if (p->n_branches && p->gives_sort) return false;
  return ownership_proved(&r->x->proof, r->x->collection, r->x->access);
}

// Returns true for a long scan of the stored documents, without an index. A script can take long for a single row.
static bool is_long_scan(const struct plan_run *r) {
  enum { LEAST_ROWS = 256 };
  return r->counters.docs >= LEAST_ROWS && !r->indexed && !r->draws && !r->x->view &&
         !match_runs_scripts(r->x->query->match);
}

// Continues a long scan until a row matches, or until it has examined *rows_left rows. The shard must own all documents.
[[nodiscard]] static enum exec_status scan_further(struct plan_run *r, const struct operation *op, int *rows_left,
                                                   struct exec_row *row, struct error *err) {
  enum { ROW_BYTES = 2048 }; // a larger document counts as several rows
  while (*rows_left > 0 && !step_ticks) {
    row->doc = plan_rows_next_in_file(r->rows, &row->file, &row->rid);
    if (!row->doc) break;
    *rows_left -= 1 + (int)(row->doc->len / ROW_BYTES);
    r->counters.scanned_rows++;
    r->counters.docs++;
    enum exec_status status =
        r->plan->covers_filter ? accept_match(r, row, true) : accept_document(r, op, row, true, err);
    if (status != EXEC_END) return status;
  }
  return EXEC_END;
}

bool plan_run_read_ahead(struct plan_run *r, const struct operation *op, struct row_sink to, struct error *err) {
  if (r->done || r->held || !is_long_scan(r) || !owns_all(r)) return true;
  for (int rows_left = BATCH_ROWS;;) {
    struct exec_row row;
    enum exec_status status = scan_further(r, op, &rows_left, &row, err);
    if (status == EXEC_PAUSE) r->x->judge.doc = NULL; // the row is held, so the next step starts its test again
    if (status != EXEC_ROW || !to.take(to.ctx, row.doc)) return status != EXEC_ERROR;
  }
}

// Lets SQLite count the next rows if only their number matters and all of them match. The shard must own all documents.
static void pass_rows(struct plan_run *r, const struct plan_row *at) {
  const struct query *q = r->x->query;
  const struct plan *p = r->plan;
  bool only_counts = q->needs && bson_empty(q->needs) && !q->sort && !q->limit && !r->x->writes && !r->x->view;
  if (!only_counts || !p->covers_filter || p->n_branches || p->keys.value_fields || !plan_trusts(p, &at->at) ||
      !scan_pass_rows(plan_rows_scan(r->rows), (int)tunables.passed_rows)) {
    r->next_pass = r->counters.matched + tunables.passed_rows / 2;
    return;
  }
  r->passed += tunables.passed_rows;
  at->counters->rows += tunables.passed_rows;
  r->counters.scanned_rows += tunables.passed_rows;
  r->counters.matched += tunables.passed_rows;
}

enum exec_status plan_run_step(struct plan_run *r, const struct operation *op, struct exec_row *row,
                               struct error *err) {
  struct plan_row at;
  arena_reset(r->x->scratch);
  if (r->done && !r->held) return EXEC_END;
  if (r->x->view && !view_has_history(r->x->view, r->x->collection, err)) return EXEC_ERROR;
  if (r->held) return accept_held(r, op, row, err);
  if (!r->rows) return lookup_id(r, op, row, err);
  if (r->draws && draws_next(r->draws, &row->file, &row->rid)) return accept_drawn(r, op, row, err);
  if (r->leaps) plan_rows_skip(r->rows, r->x->scratch, (struct key){r->value.data, r->value.len});
  r->leaps = false;
  bool owned = owns_all(r);
  enum rows_step got = plan_rows_next(r->rows, &at, err);
  if (got == ROWS_ROW) {
    enum exec_status status = accept_row(r, op, &at, owned, row, err);
    if (status == EXEC_ROW && owned && r->counters.matched >= r->next_pass) pass_rows(r, &at);
    return status == EXEC_END && owned && is_long_scan(r) ? scan_further(r, op, &(int){STEP_ROWS}, row, err) : status;
  }
  r->done = got == ROWS_END;
  return got == ROWS_ERROR ? EXEC_ERROR : EXEC_END;
}
