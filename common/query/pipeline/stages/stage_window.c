// Implements $setWindowFields. It expands to a $sort by the partition and by sortBy, and a stage that computes the new
// fields for one partition at a time. Unless partitionBy is a field of the document, its value is stored in a temporary
// field.
#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/compare.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/field_subset.h"
#include "common/query/pipeline/narrowing.h"
#include "common/query/pipeline/windows/window.h"
#include "common/query/transform.h"
#include "common/query/type_names.h"

#define PARTITION "\x01partition" // no document of a user has such fields
#define RESULTS "\x01results"

struct output {
  const char *path;
  struct window_field field;
  struct column *results; // the results for the current partition
};

struct window_stage {
  struct expression *by; // NULL: one partition
  const bson_t *sort;    // NULL: none
  struct output *outputs;
  size_t n_outputs;
  const struct field_subset *names; // the names of the outputs; NULL if they are many, or if a path has a dot
  // `set` copies the results from temporary fields to their paths, and `clean` removes the temporary fields.
  struct transform *set, *clean;
  // The state during execution.
  struct window_rows rows;
  size_t at;
  struct arena *next_arena;
  const bson_t *next; // the first document of the next partition
  const bson_t *next_metadata;
  bson_value_t key; // the partition's key; it is in next_arena at first, and then in the arena of the rows
  bool ended;
};

// --- parsing ---

static bool wrong_type(struct stage_parser *p, const char *field, const bson_value_t *v) {
  return error_set(p->err, ERR_TypeMismatch,
                   "BSON field '$setWindowFields.%s' is the wrong type '%s', expected type 'object'", field,
                   type_name(v->value_type));
}

struct window_spec {
  bson_value_t by, sort, output; // missing: not given
};

static bool read_spec(struct stage_parser *p, const bson_value_t *spec, struct window_spec *out) {
  out->by = out->sort = out->output = value_missing();
  if (!value_is_doc(spec)) {
    return error_set(p->err, ERR_FailedToParse, "the $setWindowFields stage specification must be an object, found %s",
                     type_name(spec->value_type));
  }
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t *to = strcmp(key, "partitionBy") == 0 ? &out->by
                       : strcmp(key, "sortBy") == 0    ? &out->sort
                       : strcmp(key, "output") == 0    ? &out->output
                                                       : NULL;
    if (!to) {
      return error_set(p->err, ERR_IDLUnknownField, "BSON field '$setWindowFields.%s' is an unknown field.", key);
    }
    *to = *bson_iter_value(&it);
  }
  if (value_is_missing(&out->output)) {
    return error_set(p->err, ERR_IDLFailedToParse,
                     "BSON field '$setWindowFields.output' is missing but a required field");
  }
  if (!value_is_doc(&out->output)) return wrong_type(p, "output", &out->output);
  return value_is_missing(&out->sort) || value_is_doc(&out->sort) || wrong_type(p, "sortBy", &out->sort);
}

static bool parse_output(struct window_parser *p, struct output *o, const bson_value_t *spec) {
  struct error *err = p->stage->err;
  bson_value_t window = value_missing(), argument = window;
  if (!value_is_doc(spec)) return error_set(err, ERR_FailedToParse, "The field '%s' must be an object", o->path);
  p->name = NULL;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    if (strcmp(key, "window") == 0) {
      window = *bson_iter_value(&it);
    } else if (key[0] != '$') {
      return error_set(err, ERR_FailedToParse, "Window function found an unknown argument: %s", key);
    } else if (p->name) {
      return error_set(err, ERR_FailedToParse, "Cannot specify two functions in window function spec");
    } else {
      p->name = arena_strdup(p->stage->arena, key);
      argument = *bson_iter_value(&it);
    }
  }
  if (!p->name) return error_set(err, ERR_FailedToParse, "Expected a $-prefixed window function");
  p->has_window = !value_is_missing(&window);
  o->field.function = window_function_find(p->name);
  if (!o->field.function) return error_set(err, ERR_FailedToParse, "Unrecognized window function, %s", p->name);
  return o->field.function->parse(p, &argument, &o->field) && window_parse_bounds(p, &window, &o->field.bounds);
}

static bool parse_outputs(struct stage_parser *p, struct window_stage *w, const bson_value_t *spec) {
  struct window_parser wp = {.stage = p, .sort = w->sort, .n_sort = w->sort ? bson_count_keys(w->sort) : 0};
  bson_t *set = arena_bson(p->arena), *clean = arena_bson(p->arena);
  size_t n = value_count(spec);
  w->outputs = arena_zalloc(p->arena, n * sizeof *w->outputs);
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it); w->n_outputs++) {
    struct output *o = &w->outputs[w->n_outputs];
    bson_value_t v = *bson_iter_value(&it);
    o->path = arena_strdup(p->arena, bson_iter_key(&it));
    if (!budget_check(pipeline_budget(p->pipeline), p->err) || !parse_output(&wp, o, &v)) return false;
    bson_append_utf8(set, o->path, -1, arena_printf(p->arena, "$" RESULTS ".%zu", w->n_outputs), -1);
  }
  if (!n) return true;
  bson_append_int32(clean, RESULTS, -1, 0);
  bson_value_t set_spec = value_doc(set), clean_spec = value_doc(clean);
  w->set = transform_parse(p->arena, "$addFields", &set_spec, p->vars, p->err);
  if (!w->set && p->err && p->err->code == 40176) {
    return error_set(p->err, 6307900, "$setWindowFields 'output' specification contains two conflicting paths");
  }
  w->clean = w->set ? transform_parse(p->arena, "$project", &clean_spec, p->vars, p->err) : NULL;
  return w->clean != NULL;
}

static bool parse_computing(struct stage_parser *p, struct stage *s, bool *added) {
  struct window_stage *w = arena_zalloc(p->arena, sizeof *w);
  struct window_spec spec;
  s->state = w;
  w->rows.stage = s;
  w->rows.arena = stage_arena(s);
  w->next_arena = stage_arena(s);
  if (!read_spec(p, &s->spec, &spec)) return false;
  if (!value_is_missing(&spec.by)) {
    w->by = expression_parse(p->arena, &spec.by, p->vars, p->err);
    if (!w->by) return false;
  }
  if (value_is_doc(&spec.sort) && spec.sort.value.v_doc.data_len > 5) {
    bson_iter_t it;
    w->sort = arena_bson_view(p->arena, spec.sort.value.v_doc.data, spec.sort.value.v_doc.data_len);
    struct sort *sort = sort_parse(p->arena, w->sort, p->err);
    if (!sort || !sort_describe_by(sort, pipeline_metadata(s->pipeline), p->err)) return false;
    sort_collate(sort, pipeline_collation(s->pipeline));
    w->rows.sort = sort;
    if (bson_count_keys(w->sort) == 1 && doc_first(w->sort, &it)) {
      w->rows.sort_path = bson_iter_key(&it);
    }
  }
  if (!parse_outputs(p, w, &spec.output)) return false;
  const char **paths = arena_alloc(p->arena, w->n_outputs * sizeof *paths);
  for (size_t i = 0; i < w->n_outputs; i++) {
    paths[i] = w->outputs[i].path;
    if (strchr(paths[i], '.')) return true;
  }
  w->names = field_subset_new(p->arena, paths, w->n_outputs);
  return true;
}

// Returns true if the expression is a field path, by which a $sort can sort directly.
static bool is_field(const bson_value_t *v) {
  return value_is_string(v) && v->value.v_utf8.str[0] == '$' && v->value.v_utf8.str[1] != '$';
}

static bool add(struct stage_parser *p, const char *name, const bson_t *spec) {
  bson_value_t v = value_doc(spec);
  return pipeline_add_stage(p, name, &v);
}

static bool parse_window(struct stage_parser *p, struct stage *s, bool *added) {
  struct window_spec spec;
  bson_t *sort = arena_bson(p->arena), *inner = arena_bson(p->arena), *tmp = arena_bson(p->arena);
  bson_value_t constant;
  *added = true;
  if (!read_spec(p, &s->spec, &spec)) return false;
  bool computed = false;
  if (!value_is_missing(&spec.by)) {
    const struct expression *by = expression_parse(p->arena, &spec.by, p->vars, p->err);
    if (!by) return false;
    if (expression_is_constant(by, &constant)) {
      spec.by = value_missing();
    } else if (is_field(&spec.by)) {
      bson_append_int32(sort, spec.by.value.v_utf8.str + 1, -1, 1);
    } else {
      computed = true;
      doc_append_value(tmp, PARTITION, &spec.by);
      bson_append_int32(sort, PARTITION, -1, 1);
      spec.by = value_str("$" PARTITION);
    }
  }
  if (!value_is_missing(&spec.by)) doc_append_value(inner, "partitionBy", &spec.by);
  if (!value_is_missing(&spec.sort)) {
    doc_append_value(inner, "sortBy", &spec.sort);
    for (bson_iter_t it = value_elements(&spec.sort); bson_iter_next(&it);) {
      if (!budget_check(pipeline_budget(p->pipeline), p->err)) return false;
      if (!doc_has(sort, bson_iter_key(&it))) doc_append_iter(sort, NULL, &it);
    }
  }
  doc_append_value(inner, "output", &spec.output);
  if (computed && !add(p, "$addFields", tmp)) return false;
  if (!bson_empty(sort) && !add(p, "$sort", sort)) return false;
  if (!add(p, "$_internalSetWindowFields", inner)) return false;
  if (!computed) return true;
  bson_value_t away = value_str(PARTITION);
  return pipeline_add_stage(p, "$unset", &away);
}

// --- running ---

// Reads the next document into next_arena, and sets *key to its partition key.
[[nodiscard]] static bool look_ahead(struct stage *s, struct window_stage *w, bson_value_t *key, struct error *err) {
  const bson_t *doc;
  if (!stage_pull(s, &doc, err)) return false;
  arena_reset(w->next_arena);
  w->next = doc ? doc_copy(w->next_arena, doc) : NULL;
  w->next_metadata = metadata_written(pipeline_metadata(s->pipeline), w->next_arena);
  w->ended = !doc;
  *key = value_null();
  if (!doc || !w->by) return true;
  if (!expression_eval(w->by, w->next_arena, w->next, key, err)) return false;
  if (value_is_missing(key)) *key = value_null();
  return !value_is_array(key) ||
         error_set(err, ERR_TypeMismatch, "An expression used to partition cannot evaluate to value of type array");
}

[[nodiscard]] static bool read_partition(struct stage *s, struct window_stage *w, struct error *err) {
  struct window_rows *rows = &w->rows;
  bson_value_t key = value_null(), next;
  if (!w->next && !look_ahead(s, w, &w->key, err)) return false;
  arena_reset(rows->arena);
  rows->columns = columns_new(rows->arena, stage_spill(s, SPILL_WINDOW));
  rows->docs = column_new(rows->columns);
  rows->metadata = w->next_metadata ? column_new(rows->columns) : NULL;
  rows->n = w->at = 0;
  rows->budget = pipeline_budget(s->pipeline);
  if (w->next) key = value_copy(rows->arena, &w->key);
  while (w->next) {
    if (!column_add(rows->docs, value_doc(w->next)) ||
        (w->next_metadata && !column_add(rows->metadata, value_doc(w->next_metadata))))
      return columns_ok(rows->columns, err);
    rows->n++;
    if (!look_ahead(s, w, &next, err)) return false;
    w->key = next;
    if (w->next && value_compare_by(pipeline_collation(s->pipeline), &next, &key) != 0) break;
  }
  for (struct output *o = w->outputs; rows->n && o < w->outputs + w->n_outputs; o++) {
    o->results = column_new(rows->columns);
    bool ok = o->field.function->run(rows, &o->field, o->results, err);
    if (!columns_ok(rows->columns, err) || !ok) return false;
  }
  return true;
}

// Returns the document with the results of row `at`. Returns NULL if it may be too deep, or if several results are
// large, because each result copies the earlier ones.
static const bson_t *with_results(const struct stage *s, const bson_t *doc, size_t at) {
  const struct window_stage *w = s->state;
  bool hides = doc->len >= tunables.window_hide_from_bytes; // restoring the hidden fields copies the results again
  const bson_t *with = hides ? field_subset_hide_others(w->names, s->scratch, doc) : doc;
  for (size_t i = 0; i < w->n_outputs; i++) {
    if (i && with->len > tunables.window_copy_bytes) return NULL;
    bson_value_t v = column_at(w->outputs[i].results, at);
    with = doc_with_path(s->scratch, with, w->outputs[i].path, &v);
  }
  if (!doc_nests_within(bson_get_data(with), with->len, DOC_MAX_RESULT_DEPTH)) return NULL;
  if (!hides) return with;
  bool fits = s->fields.depth_is_checked || doc_nests_within(bson_get_data(doc), doc->len, DOC_MAX_RESULT_DEPTH);
  return fits ? field_subset_restore(s->scratch, with, doc) : NULL;
}

[[nodiscard]] static bool next_window(struct stage *s, const bson_t **doc, struct error *err) {
  struct window_stage *w = s->state;
  *doc = NULL;
  if (w->at == w->rows.n) {
    if (w->ended) return true;
    if (!read_partition(s, w, err)) return false;
    if (!w->rows.n) return true;
  }
  arena_reset(s->scratch);
  size_t at = w->at++;
  *doc = window_row(&w->rows, at, arena_alloc(s->scratch, sizeof(bson_t)));
  if (!w->n_outputs) return columns_ok(w->rows.columns, err);
  const bson_t *direct = w->names ? with_results(s, s->narrow ? *doc : narrowing_passed_on(s, *doc), at) : NULL;
  if (direct) {
    *doc = direct;
    return columns_ok(w->rows.columns, err) && budget_spend(w->rows.budget, 1, err);
  }
  bson_t *with = arena_bson(s->scratch), results;
  bson_concat(with, *doc);
  bson_append_document_begin(with, RESULTS, -1, &results);
  struct bson_array numbered = {.bson = &results};
  for (size_t i = 0; i < w->n_outputs; i++) bson_array_add_value(&numbered, column_at(w->outputs[i].results, at));
  bson_append_document_end(with, &results);
  return columns_ok(w->rows.columns, err) && transform_apply(w->set, s->scratch, with, doc, err) &&
         transform_apply(w->clean, s->scratch, *doc, doc, err);
}

const struct stage_type STAGES_WINDOW[] = {
    {"$setWindowFields", .parse = parse_window},
    {"$_internalSetWindowFields", parse_computing, next_window, .placement = PLACE_MERGER, .on_router = true},
    {NULL},
};
