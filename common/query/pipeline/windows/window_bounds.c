// The bounds of windows, which are a number of documents or a distance from the current sort value.
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/path.h"
#include "common/query/pipeline/windows/window.h"
#include "common/query/type_names.h"

// --- parsing ---

static bool bad(struct window_parser *p, const char *text) {
  return error_set(p->stage->err, ERR_FailedToParse, "%s", text);
}

// Builds {$add: ["$v", offset]} or {$dateAdd: {startDate: "$v", unit, amount: offset}}.
struct expression *window_parse_offset(struct stage_parser *s, const bson_value_t *offset, const bson_value_t *unit) {
  bson_t *spec = arena_bson(s->arena), args;
  if (value_is_missing(unit)) {
    bson_append_array_begin(spec, "$add", -1, &args);
    bson_append_utf8(&args, "0", -1, "$v", -1);
    doc_append_value(&args, "1", offset);
    bson_append_array_end(spec, &args);
  } else {
    bson_append_document_begin(spec, "$dateAdd", -1, &args);
    bson_append_utf8(&args, "startDate", -1, "$v", -1);
    doc_append_value(&args, "unit", unit);
    doc_append_value(&args, "amount", offset);
    bson_append_document_end(spec, &args);
  }
  bson_value_t v = value_doc(spec);
  return expression_parse(s->arena, &v, s->vars, s->err);
}

// Replaces the expression in *v with its constant value.
static bool fold_bound(struct window_parser *p, bson_value_t *v) {
  struct stage_parser *s = p->stage;
  const struct expression *e = expression_parse(s->arena, v, s->vars, s->err);
  return e && (expression_is_constant(e, v) || bad(p, "Window bounds expression must be a constant."));
}

static bool parse_bound(struct window_parser *p, bson_value_t *v, bool range, const bson_value_t *unit,
                        struct window_bound *b) {
  if (value_equals_text(v, "unbounded")) return true;
  if (value_equals_text(v, "current")) {
    b->kind = BOUND_CURRENT;
    return true;
  }
  b->kind = BOUND_OFFSET;
  if (value_is_doc(v) && !fold_bound(p, v)) return false;
  if (!value_is_number(v)) return bad(p, "Window bounds must be 'unbounded', 'current', or a number.");
  if (!range) return value_is_integral(v, &b->offset) || bad(p, "Numeric document-based bounds must be an integer");
  if (!value_is_missing(unit) && !value_is_integral(v, &b->offset)) {
    return bad(p, "With 'unit', range-based bounds must be an integer");
  }
  return (b->edge = window_parse_offset(p->stage, v, unit)) != NULL;
}

static bool in_order(const struct window_bounds *b, const bson_value_t ends[2]) {
  bson_value_t zero = value_int32(0);
  const bson_value_t *low = b->lower.kind == BOUND_CURRENT ? &zero : &ends[0];
  const bson_value_t *high = b->upper.kind == BOUND_CURRENT ? &zero : &ends[1];
  return b->lower.kind == BOUND_UNBOUNDED || b->upper.kind == BOUND_UNBOUNDED || value_compare(low, high) <= 0;
}

static bool check_sort(struct window_parser *p, const struct window_bounds *b) {
  struct error *err = p->stage->err;
  bson_iter_t it;
  bool whole = b->lower.kind == BOUND_UNBOUNDED && b->upper.kind == BOUND_UNBOUNDED;
  if (!b->range) return p->sort || whole || error_set(err, 5339901, "Document-based bounds require a sortBy");
  if (p->n_sort != 1) return error_set(err, 5339902, "Range-based bounds require sortBy a single field");
  return (doc_first(p->sort, &it) && value_double(bson_iter_value(&it)) > 0) ||
         error_set(err, 8947401, "Range-based bounds require an ascending sortBy");
}

bool window_parse_bounds(struct window_parser *p, const bson_value_t *spec, struct window_bounds *out) {
  bson_value_t documents = value_missing(), range = documents, unit = documents, ends[2];
  if (value_is_missing(spec)) return true;
  if (!value_is_doc(spec)) return bad(p, "'window' field must be an object");
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t *to = strcmp(key, "documents") == 0 ? &documents
                       : strcmp(key, "range") == 0   ? &range
                       : strcmp(key, "unit") == 0    ? &unit
                                                     : NULL;
    if (!to)
      return bad(
          p,
          "'window' field can only contain 'documents' as the only argument or 'range' with an optional 'unit' field");
    *to = *bson_iter_value(&it);
  }
  out->range = !value_is_missing(&range);
  out->dates = !value_is_missing(&unit);
  if (out->range && !value_is_missing(&documents)) {
    return bad(p, "Window bounds can specify either 'documents' or 'unit', not both.");
  }
  if (out->dates && !out->range) return bad(p, "Window bounds can only specify 'unit' with range-based bounds.");
  const bson_value_t *both = out->range ? &range : &documents;
  if (value_is_missing(both)) return true;
  size_t n = 0;
  if (value_is_array(both)) {
    for (bson_iter_t it = value_elements(both); bson_iter_next(&it); n++) {
      if (n < 2) ends[n] = *bson_iter_value(&it);
    }
  }
  if (n != 2) {
    return error_set(p->stage->err, ERR_FailedToParse, "Window bounds must be a 2-element array: %s: %s",
                     out->range ? "range" : "documents", value_text(p->stage->arena, both));
  }
  if (!parse_bound(p, &ends[0], out->range, &unit, &out->lower) ||
      !parse_bound(p, &ends[1], out->range, &unit, &out->upper)) {
    return false;
  }
  if (!in_order(out, ends)) {
    return error_set(p->stage->err, 5339900, "Lower bound must not exceed upper bound: %s",
                     value_text(p->stage->arena, both));
  }
  return check_sort(p, out);
}

// --- running ---

const bson_t *window_row(const struct window_rows *rows, size_t i, bson_t *view) {
  if (rows->metadata) metadata_read(pipeline_metadata(rows->stage->pipeline), column_doc(rows->metadata, i, view));
  return column_doc(rows->docs, i, view);
}

struct column *window_evaluate(const struct window_rows *rows, const struct expression *e, bson_value_t otherwise,
                               struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct column *out = column_new(rows->columns);
  for (size_t i = 0; i < rows->n; i++) {
    bson_t doc;
    bson_value_t v;
    if (!expression_eval(e, scratch, window_row(rows, i, &doc), &v, err) ||
        !column_add(out, value_is_missing(&v) ? otherwise : v))
      return NULL;
    arena_reset(scratch);
  }
  return out;
}

struct column *window_sorted_by(const struct window_rows *rows, bson_value_t otherwise) {
  struct column *out = column_new(rows->columns);
  for (size_t i = 0; i < rows->n; i++) {
    bson_t doc;
    bson_value_t v;
    if (!column_add(out, path_get(window_row(rows, i, &doc), rows->sort_path, &v) ? v : otherwise)) return NULL;
  }
  return out;
}

// Returns i + offset, clamped to the range from 0 to n.
static size_t shifted(size_t i, int64_t offset, size_t n) {
  if (offset < 0) return (uint64_t)-(offset + 1) >= i ? 0 : i - (size_t)-offset;
  return (uint64_t)offset >= n - i ? n : i + (size_t)offset;
}

static void document_range(const struct window_bounds *b, size_t i, size_t n, size_t *from, size_t *to) {
  *from = b->lower.kind == BOUND_UNBOUNDED ? 0 : shifted(i, b->lower.offset, n);
  *to = b->upper.kind == BOUND_UNBOUNDED ? n : shifted(i, b->upper.offset, n);
  bool before_all = b->upper.kind == BOUND_OFFSET && b->upper.offset < 0 && (uint64_t)-(b->upper.offset + 1) >= i;
  if (b->upper.kind != BOUND_UNBOUNDED && *to < n && !before_all) ++*to;
}

[[nodiscard]] static bool check_key(const struct window_bounds *b, const bson_value_t *v, struct error *err) {
  const char *type = value_is_missing(v) ? "missing" : type_name(v->value_type);
  if (b->dates) {
    return v->value_type == BSON_TYPE_DATE_TIME ||
           error_set(err, 5429513, "Invalid range: Expected the sortBy field to be a Date, but it was %s", type);
  }
  if (v->value_type == BSON_TYPE_DATE_TIME) {
    return error_set(err, 5429413,
                     "Invalid range: For windows that involve date or time ranges, a unit must be provided.");
  }
  return value_is_number(v) ||
         error_set(err, 5429414, "Invalid range: Expected the sortBy field to be a number, but it was %s", type);
}

[[nodiscard]] static bool edge_at(const struct window_bound *b, const bson_value_t *key, struct arena *scratch,
                                  bson_value_t *out, struct error *err) {
  arena_reset(scratch);
  bson_t *doc = doc_of_value(scratch, "v", key);
  return expression_eval(b->edge, scratch, doc, out, err); // a number or a date does not point into `scratch`
}

// Returns the first row from `at` on whose key is at least the edge. With `beyond`, the key must be above the edge.
static size_t pass_edge(struct column *keys, size_t at, const bson_value_t *edge, bool beyond) {
  for (; at < column_length(keys); at++) {
    bson_value_t key = column_at(keys, at);
    if (value_is_missing(&key) || value_compare(&key, edge) >= (int)beyond) break;
  }
  return at;
}

[[nodiscard]] static bool value_ranges(const struct window_rows *r, const struct window_bounds *b, struct column *ends,
                                       struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct column *keys = window_sorted_by(r, value_missing());
  if (!keys) return false;
  size_t low = 0, high = 0;
  for (size_t i = 0; i < r->n; i++) {
    bson_value_t key = column_at(keys, i), edge;
    if (!check_key(b, &key, err)) return false;
    if (b->lower.kind == BOUND_OFFSET) {
      if (!edge_at(&b->lower, &key, scratch, &edge, err)) return false;
      low = pass_edge(keys, low, &edge, false);
    }
    if (b->upper.kind == BOUND_OFFSET) {
      if (!edge_at(&b->upper, &key, scratch, &edge, err)) return false;
      high = pass_edge(keys, high, &edge, true);
    }
    size_t from = b->lower.kind == BOUND_CURRENT ? i : low;
    size_t to = b->upper.kind == BOUND_CURRENT ? i + 1 : b->upper.kind == BOUND_UNBOUNDED ? r->n : high;
    if (!column_add(ends, value_number((int64_t)from)) || !column_add(ends, value_number((int64_t)to))) return false;
  }
  return true;
}

bool window_ranges(const struct window_rows *r, const struct window_bounds *b, struct window_ranges *out,
                   struct error *err) {
  *out = (struct window_ranges){b, r->n, b->range ? column_new(r->columns) : NULL};
  return !b->range || value_ranges(r, b, out->ends, err);
}

struct window_range window_range_at(const struct window_ranges *r, size_t i) {
  struct window_range w;
  if (r->ends) {
    bson_value_t from = column_at(r->ends, 2 * i), to = column_at(r->ends, 2 * i + 1);
    w = (struct window_range){(size_t)value_i64(&from), (size_t)value_i64(&to)};
  } else {
    document_range(r->bounds, i, r->n, &w.from, &w.to);
  }
  if (w.from > w.to) w.from = w.to;
  return w;
}
