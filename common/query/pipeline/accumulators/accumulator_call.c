// Parses the calls of accumulators in a pipeline, and starts the accumulators of a group.
#include <string.h>

#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/variables.h"

// Returns true for an empty document, which is the argument of {$count: {}}.
static bool is_empty(const bson_value_t *arg) {
  bson_iter_t it;
  return value_is_doc(arg) && value_iter(arg, &it) && !bson_iter_next(&it);
}

bool accumulator_parse(struct arena *a, const char *op, const bson_value_t *arg, bool merging, struct variables *vars,
                       struct accumulator_call *out, struct error *err) {
  *out = (struct accumulator_call){.type = accumulator_find(op),
                                   .argument = value_copy(a, arg),
                                   .budget = variables_budget(vars),
                                   .collation = vars->collation};
  bson_value_t one = value_int32(1);
  if (!out->type) return error_set(err, 15952, "unknown group operator '%s'", op);
  if (out->type->parse) {
    struct accumulator_parser p = {.arena = a, .vars = vars, .name = out->type->name, .err = err};
    return out->type->parse(&p, arg, out);
  }
  if (value_is_array(arg)) return error_set(err, 40237, "The %s accumulator is a unary operator", op);
  if (strcmp(op, "$count") == 0 && !merging) {
    if (!is_empty(arg)) return error_set(err, ERR_TypeMismatch, "$count takes no arguments, i.e. $count:{}");
    arg = &one;
  }
  out->input = expression_parse(a, arg, vars, err);
  return out->input != NULL;
}

[[nodiscard]] static bool check_field_name(const char *name, struct error *err) {
  if (strchr(name, '.')) return error_set(err, 40235, "The field name '%s' cannot contain '.'", name);
  if (name[0] == '$') return error_set(err, 40236, "The field name '%s' cannot be an operator name", name);
  return true;
}

bool accumulator_parse_field(struct arena *a, const char *name, const bson_value_t *spec, bool merging,
                             struct variables *vars, struct accumulator_call *out, struct error *err) {
  bson_iter_t it;
  if (!check_field_name(name, err)) return false;
  if (!value_is_doc(spec) || !value_iter(spec, &it) || !bson_iter_next(&it) || bson_iter_key(&it)[0] != '$') {
    return error_set(err, 40234, "The field '%s' must be an accumulator object", name);
  }
  const char *op = bson_iter_key(&it);
  bson_value_t arg = *bson_iter_value(&it);
  bson_iter_t more = it;
  if (bson_iter_next(&more)) return error_set(err, 40238, "The field '%s' must specify one accumulator", name);
  return accumulator_parse(a, op, &arg, merging, vars, out, err);
}

void accumulator_merging_call(const struct accumulator_call *c, const char *name, bson_t *out) {
  struct buf path __attribute__((cleanup(buf_cleanup))) = {0};
  buf_printf(&path, "$%s", name);
  if (!c->type->input) {
    bson_append_utf8(out, c->type->name, -1, buf_str(&path), -1);
    return;
  }
  bson_t *args = DOC_BEGIN(out, c->type->name);
  for (bson_iter_t it = value_elements(&c->argument); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), c->type->input) != 0) doc_append_iter(args, NULL, &it);
  }
  bson_append_utf8(args, c->type->input, -1, buf_str(&path), -1);
  bson_append_document_end(out, args);
}

bool accumulator_begin(struct accumulator *a, const struct accumulator_call *c, const bson_value_t *id,
                       struct arena *arena, struct arena *scratch, struct error *err) {
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  int64_t n = 1;
  accumulator_init(a, c->type, arena);
  a->call = c;
  a->collation = c->collation;
  if (c->n) {
    bson_value_t v;
    const bson_t *fields = value_is_doc(id) ? arena_bson_view(scratch, id->value.v_doc.data, id->value.v_doc.data_len)
                                            : arena_bson_view(scratch, empty, sizeof empty);
    if (!expression_eval(c->n, scratch, fields, &v, err)) return false;
    if (!value_is_integral(&v, &n) || n <= 0) {
      return error_set(err, 7548607, "parameter 'n' must be coercible to a positive 64-bit integer");
    }
  }
  if (c->type->begin) c->type->begin(a, n);
  return !c->type->start || c->type->start(a, id, scratch, err);
}

bool accumulator_merge(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  return (a->type->merge ? a->type->merge : a->type->add)(a, partial, err) &&
         budget_check(a->call ? a->call->budget : NULL, err);
}

bool accumulator_take(struct accumulator *a, const bson_t *doc, bool merge, struct arena *scratch, struct error *err) {
  bson_value_t v;
  if (!expression_eval(a->call->input, scratch, doc, &v, err)) return false;
  a->doc = doc;
  return (merge ? accumulator_merge : a->type->add)(a, &v, err);
}

bool accumulator_finish(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out,
                        struct error *err) {
  if (a->type->finish) return a->type->finish(a, partial, scratch, out, err);
  (partial && a->type->partial ? a->type->partial : a->type->result)(a, scratch, out);
  return budget_check(a->call ? a->call->budget : NULL, err); // an interrupted result is incomplete
}
