// The tree of stages. See explain_plan.h.
#include "common/node/plans/explain_plan.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/internal.h"
#include "common/query/geo/near.h"
#include "common/query/match/match.h"

static const char *const names[] = {
    [STAGE_EOF] = "EOF",
    [STAGE_COLLSCAN] = "COLLSCAN",
    [STAGE_DRAWN] = "MULTI_ITERATOR",
    [STAGE_IXSCAN] = "IXSCAN",
    [STAGE_EXPRESS] = "EXPRESS_IXSCAN",
    [STAGE_FAST_COUNT] = "RECORD_STORE_FAST_COUNT",
    [STAGE_COUNT_SCAN] = "COUNT_SCAN",
    [STAGE_DISTINCT_SCAN] = "DISTINCT_SCAN",
    [STAGE_SUBPLAN] = "SUBPLAN",
    [STAGE_OR] = "OR",
    [STAGE_SORT_MERGE] = "SORT_MERGE",
    [STAGE_FETCH] = "FETCH",
    [STAGE_NEAR_SPHERE] = "GEO_NEAR_2DSPHERE",
    [STAGE_NEAR_PLANE] = "GEO_NEAR_2D",
    [STAGE_SHARDING_FILTER] = "SHARDING_FILTER",
    [STAGE_SORT] = "SORT",
    [STAGE_SKIP] = "SKIP",
    [STAGE_PROJECTION_SIMPLE] = "PROJECTION_SIMPLE",
    [STAGE_PROJECTION_DEFAULT] = "PROJECTION_DEFAULT",
    [STAGE_PROJECTION_COVERED] = "PROJECTION_COVERED",
    [STAGE_LIMIT] = "LIMIT",
    [STAGE_COUNT] = "COUNT",
    [STAGE_UPDATE] = "UPDATE",
    [STAGE_DELETE] = "DELETE",
};

static void push(struct plan_tree *t, enum stage_kind kind) {
  t->stages[t->n++] = kind;
}

static bool is_express(const struct plan *p, const struct tree_shape *s) {
  return p->index_name && p->index_id == 0 && p->unique && p->all_points && p->n_ranges == 1 && p->covers_filter &&
         !s->sharded && s->root == STAGE_EOF && !s->skip && !s->limit && !p->needs_sort && !p->gives_sort;
}

static bool is_sphere(const struct plan *p) {
  bson_iter_t it;
  return bson_iter_init_find(&it, p->index_key, p->near->path) && BSON_ITER_HOLDS_UTF8(&it) &&
         strcmp(bson_iter_utf8(&it, NULL), "2dsphere") == 0;
}

static bool is_one_range(const struct plan *p) {
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    if (p->bounds.fields[i].n != 1) return false;
  }
  return true;
}

static enum stage_kind scan_stage(const struct plan *p, bool counts) {
  if (p->n_branches) return p->gives_sort ? STAGE_SORT_MERGE : STAGE_OR;
  if (p->keys.value_fields) return STAGE_DISTINCT_SCAN;
  return counts && p->keys.alone && p->bounds.covers_filter && is_one_range(p) ? STAGE_COUNT_SCAN : STAGE_IXSCAN;
}

static void push_access(struct plan_tree *t, const struct plan *p, bool covered) {
  bool filter_stage = p->ownership == OWNERSHIP_ON_DOC || p->ownership == OWNERSHIP_ON_KEY;
  if (!p->index_name && !p->n_branches) {
    if (filter_stage) push(t, STAGE_SHARDING_FILTER);
    push(t, p->drawn ? STAGE_DRAWN : STAGE_COLLSCAN);
    return;
  }
  if (p->by_distance) push(t, is_sphere(p) ? STAGE_NEAR_SPHERE : STAGE_NEAR_PLANE);
  bool on_key = p->ownership == OWNERSHIP_ON_KEY;
  if (filter_stage && (!on_key || covered)) push(t, STAGE_SHARDING_FILTER);
  if (!covered) push(t, STAGE_FETCH);
  if (filter_stage && on_key && !covered) push(t, STAGE_SHARDING_FILTER);
  push(t, scan_stage(p, t->shape.root == STAGE_COUNT && !filter_stage));
}

void plan_tree_make(struct plan_tree *t, const struct query *q, const struct plan *p, const struct tree_shape *s) {
  *t = (struct plan_tree){.query = q, .plan = p, .shape = *s};
  if (s->root != STAGE_EOF) push(t, s->root);
  if (!p || p->empty) {
    push(t, STAGE_EOF);
    return;
  }
  if (p->n_branches && match_is_or(q->match)) push(t, STAGE_SUBPLAN);
  if (is_express(p, s)) {
    push(t, STAGE_EXPRESS);
    return;
  }
  bool covered = p->keys.alone;
  if (s->limit && !p->needs_sort && s->root != STAGE_COUNT) push(t, STAGE_LIMIT);
  if (s->projection) {
    push(t, covered                ? STAGE_PROJECTION_COVERED
            : s->projection_simple ? STAGE_PROJECTION_SIMPLE
                                   : STAGE_PROJECTION_DEFAULT);
  }
  if (s->skip && s->root != STAGE_COUNT) push(t, STAGE_SKIP);
  if (p->keys.picks) push(t, STAGE_FETCH);
  if (p->needs_sort) push(t, STAGE_SORT);
  push_access(t, p, covered || p->keys.picks);
}

// --- the residual filter ---

static bool exact_field(const struct plan *p, const char *path) {
  if (p->multikey && !p->plain) return false;
  for (size_t i = 0; i < p->bounds.n_fields; i++) {
    if (!strcmp(p->bounds.fields[i].path, path)) return p->bounds.fields[i].exact;
  }
  return false;
}

static void keep_residual(struct arena *a, const struct plan *p, const bson_t *part, struct bson_array *kept) {
  for (bson_iter_t it = doc_iter(part); bson_iter_next(&it);) {
    if (exact_field(p, bson_iter_key(&it))) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(kept);
    doc_append_iter(one, NULL, &it);
    bson_array_end_doc(kept, one);
  }
}

static bool branches_say_all(const struct query *q, const struct plan *p) {
  for (size_t i = 0; i < p->n_branches; i++) {
    if (!p->branches[i].covers_filter) return false;
  }
  return p->n_branches && match_is_or(q->match);
}

// Returns the part of the filter that the index does not answer, in the format of match_describe(). It may be empty.
static const bson_t *plan_residual(struct arena *a, const struct query *q, const struct plan *p) {
  bson_t *all = arena_bson(a), *out = arena_bson(a);
  match_describe(q->match, all);
  if (branches_say_all(q, p)) return out;
  if (!p->index_name) return all;
  if (p->covers_filter || p->keys.filter.whole) return out;
  bson_iter_t it;
  struct bson_array kept = {.bson = arena_bson(a)};
  if (bson_iter_init_find(&it, all, "$and") && BSON_ITER_HOLDS_ARRAY(&it)) {
    for (bson_iter_t part = iter_children(&it); bson_iter_next(&part);)
      keep_residual(a, p, iter_child(a, &part), &kept);
  } else {
    keep_residual(a, p, all, &kept);
  }
  if (kept.n == 1 && doc_first(kept.bson, &it)) return iter_child(a, &it);
  if (kept.n) BSON_APPEND_ARRAY(out, "$and", kept.bson);
  return out;
}

// --- fields of a stage ---

// Derives the number of rows that a stage has returned from the counters of the executor's loop.
static int64_t rows_of(const struct plan_tree *t, enum stage_kind kind) {
  const struct exec_counters *c = t->counters;
  bool on_key = t->plan && t->plan->ownership == OWNERSHIP_ON_KEY;
  switch (kind) {
  case STAGE_EOF: return t->n == 1 ? t->returned : 0;
  case STAGE_OR:
  case STAGE_SORT_MERGE: return c->scanned_rows - c->doubles;
  case STAGE_DISTINCT_SCAN:
  case STAGE_COUNT_SCAN:
  case STAGE_IXSCAN: return c->scanned_rows;
  case STAGE_DRAWN:
  case STAGE_COLLSCAN: return c->matched + c->filtered;
  case STAGE_FETCH:
    return t->plan && t->plan->keys.picks ? c->sorted_rows : on_key ? c->matched : c->matched + c->filtered;
  case STAGE_SHARDING_FILTER: return on_key ? c->scanned_rows - c->doubles - c->filtered : c->matched;
  case STAGE_SORT: return c->sorted_rows;
  case STAGE_SUBPLAN: return t->shape.root == STAGE_EOF ? t->returned : c->matched;
  default: return t->returned;
  }
}

// Returns true if the stage has reached its end. A limit, a count or a write can end before the stages below it do.
static bool has_ended(const struct plan_tree *t, enum stage_kind kind) {
  if (kind == STAGE_EOF || kind == STAGE_FAST_COUNT || kind == t->shape.root) return true;
  return t->counters->ended || (kind == STAGE_LIMIT && t->returned == t->shape.limit);
}

static void append_execution(const struct plan_tree *t, enum stage_kind kind, bson_t *out) {
  bool ended = has_ended(t, kind);
  int64_t rows = rows_of(t, kind), works = (t->counters->keys ? t->counters->keys : t->counters->docs) + ended;
  if (works < rows) works = rows;
  doc_append_num(out, "nReturned", rows);
  doc_append_num(out, "executionTimeMillisEstimate", t->counters->micros / 1000);
  doc_append_num(out, "works", works);
  doc_append_num(out, "advanced", rows);
  doc_append_num(out, "needTime", works - rows - (works > rows && ended ? 1 : 0));
  BSON_APPEND_INT32(out, "needYield", 0);
  doc_append_num(out, "saveState", t->counters->pauses);
  doc_append_num(out, "restoreState", t->counters->pauses);
  BSON_APPEND_INT32(out, "isEOF", ended);
}

// Appends the start or the end of a count's single range, in the order of the index.
static void append_range_end(const struct index_bounds *b, bool end, bson_t *out) {
  bool inclusive = true;
  bson_t *key = DOC_BEGIN(out, end ? "endKey" : "startKey");
  for (size_t i = 0; i < b->n_fields; i++) {
    const struct interval *in = b->fields[i].intervals;
    bool high = end == (b->fields[i].direction >= 0);
    doc_append_value(key, b->fields[i].path, high ? &in->high : &in->low);
    inclusive = inclusive && (high ? in->high_inclusive : in->low_inclusive);
  }
  bson_append_document_end(out, key);
  BSON_APPEND_BOOL(out, end ? "endKeyInclusive" : "startKeyInclusive", inclusive);
}

// Appends the prefixes of a field's path that are arrays in some document, for example "a.b": ["a"].
static void append_array_paths(struct arena *a, const struct plan *p, size_t field, bson_t *out) {
  const char *path = p->bounds.fields[field].path;
  bson_t list;
  BSON_APPEND_ARRAY_BEGIN(out, path, &list);
  for (size_t end = 0, component = 0, n = 0; p->plain && (!end || path[end - 1]); end++) {
    end += strcspn(path + end, ".");
    if (p->arrays[field] & key_array_bit(component++))
      bson_append_utf8(&list, arena_printf(a, "%zu", n++), -1, path, (int)end);
  }
  bson_append_array_end(out, &list);
}

// Appends the bounds in the order in which the scan reads them.
static void append_bounds(struct arena *a, const struct plan *p, bson_t *out) {
  struct index_bounds b = p->bounds;
  if (b.n_fields) b.fields = arena_memdup(a, b.fields, b.n_fields * sizeof *b.fields);
  for (size_t i = 0; p->backward && i < b.n_fields; i++) b.fields[i].direction *= -1;
  bounds_describe(&b, out);
}

static void append_ixscan(struct arena *a, const struct plan_tree *t, enum stage_kind kind, bson_t *out) {
  const struct plan *p = t->plan;
  bson_t doc;
  BSON_APPEND_DOCUMENT(out, "keyPattern", p->index_key);
  BSON_APPEND_UTF8(out, "indexName", p->index_name);
  if (p->index_collation) BSON_APPEND_DOCUMENT(out, "collation", p->index_collation);
  BSON_APPEND_BOOL(out, "isMultiKey", p->multikey);
  BSON_APPEND_DOCUMENT_BEGIN(out, "multiKeyPaths", &doc);
  for (size_t i = 0; i < p->bounds.n_fields; i++) append_array_paths(a, p, i, &doc);
  bson_append_document_end(out, &doc);
  BSON_APPEND_BOOL(out, "isUnique", p->unique);
  BSON_APPEND_BOOL(out, "isSparse", p->sparse);
  BSON_APPEND_BOOL(out, "isPartial", p->partial);
  BSON_APPEND_INT32(out, "indexVersion", 2);
  if (kind != STAGE_COUNT_SCAN) BSON_APPEND_UTF8(out, "direction", p->backward ? "backward" : "forward");
  BSON_APPEND_DOCUMENT_BEGIN(out, "indexBounds", &doc);
  if (kind == STAGE_COUNT_SCAN) {
    append_range_end(&p->bounds, false, &doc);
    append_range_end(&p->bounds, true, &doc);
  } else if (!p->min && !p->max) {
    append_bounds(a, p, &doc);
  }
  if (p->min) BSON_APPEND_DOCUMENT(&doc, "startKey", p->min);
  if (p->max) BSON_APPEND_DOCUMENT(&doc, "endKey", p->max);
  bson_append_document_end(out, &doc);
  if (!t->counters) return;
  doc_append_num(out, "keysExamined", t->counters->keys);
  if (kind != STAGE_IXSCAN) return;
  doc_append_num(out, "seeks", t->counters->seeks);
  const struct scan_counters *s = p->multikey ? t->counters->scans : NULL;
  doc_append_num(out, "dupsTested", s ? s->keys - s->sifted : 0);
  doc_append_num(out, "dupsDropped", s ? s->keys - s->sifted - s->rows : 0);
}

static void append_sort(const struct plan_tree *t, bson_t *out) {
  BSON_APPEND_DOCUMENT(out, "sortPattern", t->query->sort_spec);
  doc_append_num(out, "memLimit", t->query->spilling.memory[SPILL_SORT]);
  if (t->shape.limit) doc_append_num(out, "limitAmount", t->shape.skip + t->shape.limit);
  BSON_APPEND_UTF8(out, "type", "simple");
  if (!t->counters) return;
  doc_append_num(out, "totalDataSizeSorted", t->counters->sorted_bytes);
  BSON_APPEND_BOOL(out, "usedDisk", t->counters->sort.spills > 0);
  doc_append_num(out, "spills", t->counters->sort.spills);
  doc_append_num(out, "spilledDataStorageSize", t->counters->sort.bytes);
}

static void append_write(const struct plan_tree *t, enum stage_kind kind, bson_t *out) {
  if (!t->counters) return;
  if (kind == STAGE_DELETE) {
    doc_append_num(out, "nWouldDelete", t->would_match);
    return;
  }
  doc_append_num(out, "nMatched", t->would_match);
  doc_append_num(out, "nWouldModify", t->would_modify);
  BSON_APPEND_INT32(out, "nWouldUpsert", t->would_upsert);
}

static void append_specific(struct arena *a, const struct plan_tree *t, enum stage_kind kind, bson_t *out) {
  const struct exec_counters *c = t->counters;
  switch (kind) {
  case STAGE_COLLSCAN:
    BSON_APPEND_UTF8(out, "direction", t->plan->backward ? "backward" : "forward");
    if (c) doc_append_num(out, "docsExamined", c->docs);
    break;
  case STAGE_DISTINCT_SCAN:
  case STAGE_COUNT_SCAN:
  case STAGE_IXSCAN: append_ixscan(a, t, kind, out); break;
  case STAGE_EXPRESS:
    BSON_APPEND_UTF8(out, "keyPattern", doc_text(a, t->plan->index_key));
    BSON_APPEND_UTF8(out, "indexName", t->plan->index_name);
    if (!c) break;
    doc_append_num(out, "keysExamined", c->keys);
    doc_append_num(out, "docsExamined", c->docs);
    break;
  case STAGE_NEAR_SPHERE:
  case STAGE_NEAR_PLANE:
    BSON_APPEND_DOCUMENT(out, "keyPattern", t->plan->index_key);
    BSON_APPEND_UTF8(out, "indexName", t->plan->index_name);
    BSON_APPEND_INT32(out, "indexVersion", 2);
    break;
  case STAGE_DRAWN:
    if (c) doc_append_num(out, "docsExamined", c->docs);
    break;
  case STAGE_FETCH:
    if (!c) break;
    doc_append_num(out, "docsExamined", c->docs);
    BSON_APPEND_INT32(out, "alreadyHasObj", 0);
    break;
  case STAGE_SHARDING_FILTER:
    if (c) doc_append_num(out, "chunkSkips", c->filtered);
    break;
  case STAGE_SORT: append_sort(t, out); break;
  case STAGE_SKIP: doc_append_num(out, "skipAmount", t->shape.skip); break;
  case STAGE_LIMIT: doc_append_num(out, "limitAmount", t->shape.limit); break;
  case STAGE_PROJECTION_SIMPLE:
  case STAGE_PROJECTION_DEFAULT:
  case STAGE_PROJECTION_COVERED: BSON_APPEND_DOCUMENT(out, "transformBy", t->shape.projection); break;
  case STAGE_FAST_COUNT:
  case STAGE_COUNT:
    if (!c) break;
    doc_append_num(out, "nCounted", t->counted);
    doc_append_num(out, "nSkipped", t->counted || c->matched > t->shape.skip ? t->shape.skip : c->matched);
    break;
  case STAGE_UPDATE:
  case STAGE_DELETE: append_write(t, kind, out); break;
  case STAGE_SORT_MERGE:
  case STAGE_OR:
    if (kind == STAGE_SORT_MERGE) BSON_APPEND_DOCUMENT(out, "sortPattern", t->query->sort_spec);
    if (!c) break;
    doc_append_num(out, "dupsTested", c->scanned_rows);
    doc_append_num(out, "dupsDropped", c->doubles);
    break;
  case STAGE_SUBPLAN:
  case STAGE_EOF: break;
  }
}

static void append_stage(struct arena *a, const struct plan_tree *t, size_t i, bson_t *out);

static void append_branches(struct arena *a, const struct plan_tree *t, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "inputStages");
  for (size_t i = 0; i < t->plan->n_branches; i++) {
    struct exec_counters own = {0};
    struct plan_tree one = {.query = t->query, .plan = &t->plan->branches[i], .n = 1};
    one.stages[0] = one.plan->empty ? STAGE_EOF : STAGE_IXSCAN;
    if (t->counters) {
      const struct scan_counters *s = &t->counters->scans[i];
      own = (struct exec_counters){
          .keys = s->keys, .seeks = s->seeks, .scanned_rows = s->rows - s->unfit, .scans = s, .ended = s->ended};
      one.counters = &own;
    }
    bson_t *stage = BSON_ARRAY_BEGIN_DOC(&list);
    append_stage(a, &one, 0, stage);
    bson_array_end_doc(&list, stage);
  }
  bson_array_end(out, &list);
}

static void append_stage(struct arena *a, const struct plan_tree *t, size_t i, bson_t *out) {
  enum stage_kind kind = t->stages[i];
  BSON_APPEND_UTF8(out, "stage", names[kind]);
  if (kind == STAGE_COLLSCAN || kind == STAGE_FETCH) {
    const bson_t *residual = plan_residual(a, t->query, t->plan);
    if (!bson_empty(residual)) BSON_APPEND_DOCUMENT(out, "filter", residual);
  }
  if (kind == STAGE_IXSCAN && t->plan->keys.filter.match) {
    bson_t *by_key = arena_bson(a);
    match_describe(t->plan->keys.filter.match, by_key);
    BSON_APPEND_DOCUMENT(out, "filter", by_key);
  }
  if (t->counters) append_execution(t, kind, out);
  append_specific(a, t, kind, out);
  if (kind == STAGE_OR || kind == STAGE_SORT_MERGE) append_branches(a, t, out);
  if (i + 1 == t->n) return;
  bson_t *input = DOC_BEGIN(out, "inputStage");
  append_stage(a, t, i + 1, input);
  bson_append_document_end(out, input);
}

void plan_tree_append(struct arena *a, const struct plan_tree *t, bson_t *out) {
  append_stage(a, t, 0, out);
}
