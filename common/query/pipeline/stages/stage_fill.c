// Implements $fill, which expands to a $setWindowFields with $locf and $linearFill, and an $addFields with $ifNull.
#include <string.h>

#include "common/bson/path.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/type_names.h"

struct fill {
  bson_value_t by, by_fields, sort, output; // missing: not given
  bson_t *windows, *values;                 // the two stages' new fields
};

static bool read_fill(struct stage_parser *p, const bson_value_t *spec, struct fill *f) {
  f->by = f->by_fields = f->sort = f->output = value_missing();
  if (!value_is_doc(spec)) {
    return error_set(p->err, ERR_FailedToParse, "The $fill stage specification must be an object, found %s",
                     type_name(spec->value_type));
  }
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t *to = strcmp(key, "partitionBy") == 0         ? &f->by
                       : strcmp(key, "partitionByFields") == 0 ? &f->by_fields
                       : strcmp(key, "sortBy") == 0            ? &f->sort
                       : strcmp(key, "output") == 0            ? &f->output
                                                               : NULL;
    if (!to) return error_set(p->err, ERR_IDLUnknownField, "BSON field '$fill.%s' is an unknown field.", key);
    *to = *bson_iter_value(&it);
  }
  if (value_is_missing(&f->output)) {
    return error_set(p->err, ERR_IDLFailedToParse, "BSON field '$fill.output' is missing but a required field");
  }
  if (!value_is_doc(&f->output)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$fill.output' is the wrong type '%s', expected type 'object'",
                     type_name(f->output.value_type));
  }
  if (!value_is_missing(&f->by_fields) && !value_is_array(&f->by_fields)) {
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$fill.partitionByFields' is the wrong type '%s', expected type 'array'",
                     type_name(f->by_fields.value_type));
  }
  return value_is_missing(&f->by) || value_is_missing(&f->by_fields) ||
         error_set(p->err, 6050204, "Maximum one of 'partitionBy' and 'partitionByFields can be specified in '$fill'");
}

static bool take_method(struct stage_parser *p, struct fill *f, const char *path, const bson_value_t *method) {
  const char *name = value_equals_text(method, "locf")     ? "$locf"
                     : value_equals_text(method, "linear") ? "$linearFill"
                                                           : NULL;
  if (!name) return error_set(p->err, 6050202, "Method must be either locf or linear");
  bson_t *function = DOC_BEGIN(f->windows, path);
  bson_append_utf8(function, name, -1, arena_printf(p->arena, "$%s", path), -1);
  bson_append_document_end(f->windows, function);
  return true;
}

static void take_value(struct stage_parser *p, struct fill *f, const char *path, const bson_value_t *value) {
  bson_t list;
  bson_t *expression = DOC_BEGIN(f->values, path);
  bson_append_array_begin(expression, "$ifNull", -1, &list);
  bson_append_utf8(&list, "0", -1, arena_printf(p->arena, "$%s", path), -1);
  doc_append_value(&list, "1", value);
  bson_append_array_end(expression, &list);
  bson_append_document_end(f->values, expression);
}

static bool take_output(struct stage_parser *p, struct fill *f, const char *path, const bson_value_t *spec) {
  bson_value_t method = value_missing(), value = method;
  if (!value_is_doc(spec)) {
    return error_set(p->err, 6050200, "Each fill output specification must be an object with exactly one field");
  }
  const bson_t *how = VALUE_DOC(spec);
  bool by_method = doc_value(how, "method", &method), by_value = doc_value(how, "value", &value);
  if (by_method && by_value) {
    return error_set(p->err, 6050201,
                     "Each fill output specification must have exactly one of 'method' or 'value' fields, not both");
  }
  if (bson_count_keys(how) > (uint32_t)(by_method + by_value)) {
    return error_set(p->err, ERR_IDLUnknownField, "a fill output specification has an unknown field");
  }
  if (by_method) return take_method(p, f, path, &method);
  if (by_value) take_value(p, f, path, &value);
  return true;
}

// Appends the expression for partitionByFields, such as {f0: "$a", f1: "$b.c"}.
static bool partition(struct stage_parser *p, const struct fill *f, bson_t *to) {
  size_t n = 0;
  if (!value_is_missing(&f->by)) doc_append_value(to, "partitionBy", &f->by);
  if (value_is_missing(&f->by_fields)) return true;
  bson_t *by = DOC_BEGIN(to, "partitionBy");
  for (bson_iter_t it = value_elements(&f->by_fields); bson_iter_next(&it); n++) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) {
      return error_set(p->err, ERR_TypeMismatch,
                       "BSON field '$fill.partitionByFields.%zu' is the wrong type '%s', expected type 'string'", n,
                       type_name(bson_iter_type(&it)));
    }
    if (!budget_check(pipeline_budget(p->pipeline), p->err) || !path_check(bson_iter_utf8(&it, NULL), p->err))
      return false;
    const char *path = arena_printf(p->arena, "$%s", bson_iter_utf8(&it, NULL));
    bson_append_utf8(by, arena_printf(p->arena, "f%zu", n), -1, path, -1);
  }
  bson_append_document_end(to, by);
  return true;
}

static bool parse_fill(struct stage_parser *p, struct stage *s, bool *added) {
  struct fill f = {.windows = arena_bson(p->arena), .values = arena_bson(p->arena)};
  *added = true;
  if (!read_fill(p, &s->spec, &f)) return false;
  if (f.output.value.v_doc.data_len <= 5) {
    return error_set(p->err, 6050203, "The output field in '$fill' must contain an object with at least one element");
  }
  for (bson_iter_t it = value_elements(&f.output); bson_iter_next(&it);) {
    const char *path = arena_strdup(p->arena, bson_iter_key(&it));
    bson_value_t v = *bson_iter_value(&it);
    if (!budget_check(pipeline_budget(p->pipeline), p->err) || !take_output(p, &f, path, &v)) return false;
  }
  if (!bson_empty(f.windows)) {
    bson_t *window = arena_bson(p->arena);
    if (!partition(p, &f, window)) return false;
    if (!value_is_missing(&f.sort)) doc_append_value(window, "sortBy", &f.sort);
    bson_append_document(window, "output", -1, f.windows);
    bson_value_t v = value_doc(window);
    if (!pipeline_add_stage(p, "$setWindowFields", &v)) return false;
  }
  bson_value_t v = value_doc(f.values);
  return bson_empty(f.values) || pipeline_add_stage(p, "$addFields", &v);
}

const struct stage_type STAGES_FILL[] = {
    {"$fill", .parse = parse_fill},
    {NULL},
};
