// Operators that bind variables: $let, $map, $filter and $reduce.
//
// Each bound variable has a slot in the evaluation, whose number is assigned during parsing. The array's length bounds
// how often these operators evaluate their body.
#include <string.h>

#include "common/base/tunables.h"
#include "common/query/expression/expression_families.h"
#include "common/query/type_names.h"

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

// A field of an operator's argument. read_fields() sets its value, which is missing if the field is absent.
struct named_field {
  const char *name;
  bson_value_t value;
};

// Fills in the values of `fields`. Fails with the code `no_object` if `spec` is not a document, and with
// `no_such_field` if it has any other field.
static bool read_fields(struct expr_parser *p, const char *op, const bson_value_t *spec, struct named_field *fields,
                        size_t n, int no_object, int no_such_field) {
  if (!value_is_doc(spec)) {
    return error_set(p->err, no_object, "%s only supports an object as its argument", op);
  }
  for (size_t i = 0; i < n; i++) fields[i].value = value_missing();
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    size_t i = 0;
    while (i < n && strcmp(fields[i].name, bson_iter_key(&it)) != 0) i++;
    if (i == n) return error_set(p->err, no_such_field, "Unrecognized parameter to %s: %s", op, bson_iter_key(&it));
    fields[i].value = *bson_iter_value(&it);
  }
  return true;
}

static bool require(struct expr_parser *p, const char *op, const struct named_field *f, int code) {
  return !value_is_missing(&f->value) || error_set(p->err, code, "Missing '%s' parameter to %s", f->name, op);
}

static bool parse_into(struct expr_parser *p, struct expression **to, const bson_value_t *spec) {
  *to = expr_parse(p, spec);
  return *to != NULL;
}

// CURRENT is the only system variable that can be bound. Field paths in the body then start at its value.
static bool check_bound_name(struct expr_parser *p, const char *name) {
  return strcmp(name, "CURRENT") == 0 || expr_check_variable_name(p, name);
}

// Reads the variable's name from `as`. The default is "this".
static bool variable_of(struct expr_parser *p, const struct named_field *as, const char **name) {
  *name = "this";
  if (value_is_missing(&as->value)) return true;
  if (!value_is_string(&as->value)) return error_set(p->err, ERR_FailedToParse, "'as' must be a string");
  *name = as->value.value.v_utf8.str;
  return check_bound_name(p, *name);
}

// --- the memory of loops: intermediate values are freed once they have grown large ---

struct rounds {
  struct evaluation *v;
  struct arena *outer;
  size_t produced;    // the value of v->produced before the loop
  size_t array_bytes; // the value of v->array_bytes when the intermediate values were last freed
};

static struct rounds rounds_begin(struct evaluation *v) {
  struct rounds r = {v, v->scratch, v->produced, v->array_bytes};
  v->scratch = arena_new();
  return r;
}

static bool rounds_are_much(const struct rounds *r, size_t kept) {
  size_t limit = (size_t)tunables.loop_garbage_bytes + 4 * kept;
  return arena_bytes(r->v->scratch) + r->v->produced - r->produced > limit ||
         r->v->array_bytes - r->array_bytes > limit;
}

// Frees the intermediate values if they have grown large. The caller must need no value of earlier iterations.
static void rounds_next(struct rounds *r) {
  if (!rounds_are_much(r, 0)) return;
  arena_reset(r->v->scratch);
  r->array_bytes = r->v->array_bytes;
  r->v->produced = r->produced;
}

static void rounds_end(struct rounds *r) {
  arena_free(r->v->scratch);
  r->v->scratch = r->outer;
  r->v->produced = r->produced;
}

// --- $let: args are the variables' values, then the body ---

static bool eval_let(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  // The variables of one $let cannot refer to each other, and each has its own slot, so each value can be stored at
  // once.
  for (size_t i = 0; i + 1 < e->n; i++) {
    if (!expr_argument(e, i, v, &v->slots[e->slot + i])) return false;
  }
  return expr_argument(e, e->n - 1, v, out);
}

static bool parse_let(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  struct named_field f[] = {{.name = "vars"}, {.name = "in"}};
  if (!read_fields(p, "$let", spec, f, 2, 16874, 16875) || !require(p, "$let", &f[0], 16876) ||
      !require(p, "$let", &f[1], 16877)) {
    return false;
  }
  if (!value_is_doc(&f[0].value)) {
    return error_set(p->err, ERR_FailedToParse, "invalid parameter: expected an object (vars)");
  }
  size_t n = value_count(&f[0].value), bound = 0;
  e->n = n + 1;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  size_t i = 0;
  for (bson_iter_t it = value_elements(&f[0].value); bson_iter_next(&it); i++) {
    if (!check_bound_name(p, bson_iter_key(&it))) return false;
    if (!parse_into(p, &e->args[i], bson_iter_value(&it))) return false;
  }
  for (bson_iter_t it = value_elements(&f[0].value); bson_iter_next(&it); bound++) {
    size_t slot = expr_bind(p, bson_iter_key(&it));
    if (bound == 0) e->slot = slot; // the other variables get the following slots
  }
  bool ok = parse_into(p, &e->args[n], &f[1].value);
  expr_unbind(p, bound);
  return ok;
}

// --- $map: args are input and body ---

static bool eval_map(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t input, mapped;
  if (!expr_argument(e, 0, v, &input)) return false;
  *out = value_null();
  if (value_is_nullish(&input)) return true;
  if (!value_is_array(&input))
    return error_set(v->err, 16883, "input to $map must be an array not %s", name_of(&input));
  struct array_builder list;
  array_begin(&list, v);
  struct rounds rounds __attribute__((cleanup(rounds_end))) = rounds_begin(v);
  for (struct elements at = array_walk(&input); array_walk_next(&at, &v->slots[e->slot]); rounds_next(&rounds)) {
    if (!expr_argument(e, 1, v, &mapped)) return false;
    array_add(&list, &mapped);
  }
  *out = array_end(&list);
  return !v->stopped;
}

static bool parse_map(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  struct named_field f[] = {{.name = "input"}, {.name = "as"}, {.name = "in"}};
  const char *name;
  if (!read_fields(p, "$map", spec, f, 3, 16878, 16879) || !require(p, "$map", &f[0], 16880) ||
      !require(p, "$map", &f[2], 16882) || !variable_of(p, &f[1], &name)) {
    return false;
  }
  e->n = 2;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  if (!parse_into(p, &e->args[0], &f[0].value)) return false;
  e->slot = expr_bind(p, name);
  bool ok = parse_into(p, &e->args[1], &f[2].value);
  expr_unbind(p, 1);
  return ok;
}

// --- $filter: args are input, condition, limit (NULL: none) ---

static bool filter_limit(const struct expression *e, struct evaluation *v, int64_t *limit) {
  bson_value_t n;
  *limit = INT64_MAX;
  if (!expr_argument(e, 2, v, &n)) return false;
  if (value_is_nullish(&n)) return true;
  if (!expr_is_int32(&n, limit)) {
    return error_set(v->err, 327391, "$filter: limit must be represented as a 32-bit integral value: %s",
                     value_text(v->scratch, &n));
  }
  return *limit > 0 || error_set(v->err, 327392, "$filter: limit must be greater than 0: %lld", (long long)*limit);
}

static bool eval_filter(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t input, keep;
  int64_t limit;
  if (!expr_argument(e, 0, v, &input)) return false;
  *out = value_null();
  if (value_is_nullish(&input)) return true;
  if (!value_is_array(&input)) {
    return error_set(v->err, 28651, "input to $filter must be an array not %s", name_of(&input));
  }
  struct elements at = array_walk(&input);
  *out = input;
  if (at.next == at.end) return true;
  if (!filter_limit(e, v, &limit)) return false;
  struct array_builder list;
  array_begin(&list, v);
  struct rounds rounds __attribute__((cleanup(rounds_end))) = rounds_begin(v);
  for (; list.n < limit && array_walk_next(&at, &v->slots[e->slot]); rounds_next(&rounds)) {
    if (!expr_argument(e, 1, v, &keep)) return false;
    if (expr_truthy(&keep)) array_add_element(&list, &at);
  }
  *out = array_end(&list);
  return !v->stopped;
}

static bool parse_filter(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  struct named_field f[] = {{.name = "input"}, {.name = "as"}, {.name = "cond"}, {.name = "limit"}};
  const char *name;
  if (!read_fields(p, "$filter", spec, f, 4, 28646, 28647) || !require(p, "$filter", &f[0], 28648) ||
      !require(p, "$filter", &f[2], 28650) || !variable_of(p, &f[1], &name)) {
    return false;
  }
  e->n = 3;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  if (!parse_into(p, &e->args[0], &f[0].value)) return false;
  if (!value_is_missing(&f[3].value) && !parse_into(p, &e->args[2], &f[3].value)) return false;
  e->slot = expr_bind(p, name);
  bool ok = parse_into(p, &e->args[1], &f[2].value);
  expr_unbind(p, 1);
  return ok;
}

// --- $reduce: args are input, initial value, body; slots are $$value and $$this ---

static bool is_variable(const struct expression *e, size_t slot) {
  return e && e->reads_slot && !e->n && e->slot == slot;
}

static bool reads_variable(const struct expression *e, size_t slot) {
  if (!e) return false;
  if (e->reads_slot) return e->slot == slot;
  if (!e->args) return false; // without args, e->n counts the components of a path
  for (size_t i = 0; i < e->n; i++) {
    if (reads_variable(e->args[i], slot)) return true;
  }
  return false;
}

// Returns true for a body such as {$concatArrays: ["$$value", ...]} whose other arguments do not read $$value. A single
// call with the arguments of all iterations then gives the same result in linear time.
static bool joins_once(const struct expression *e) {
  const struct expression *body = e->args[2];
  if (!body->op || !body->op->associative || !body->n || !is_variable(body->args[0], e->slot)) return false;
  for (size_t i = 1; i < body->n; i++) {
    if (reads_variable(body->args[i], e->slot)) return false;
  }
  return true;
}

static bool join(const struct expression *e, struct evaluation *v, const bson_value_t *input, bson_value_t *value) {
  const struct expression *body = e->args[2];
  size_t n = 1, cap = 0;
  bson_value_t *args = arena_grow(v->scratch, NULL, 0, &cap, sizeof *args);
  args[0] = *value;
  for (struct elements at = array_walk(input); array_walk_next(&at, &v->slots[e->slot + 1]);) {
    if (!expr_spend(v, 1)) return false;
    for (size_t i = 1; i < body->n; i++) {
      args = arena_grow(v->scratch, args, n, &cap, sizeof *args);
      if (!expr_argument(body, i, v, &args[n++])) return false;
    }
  }
  struct expr_call c = {v, body, args, n};
  return n == 1 || (expr_spend(v, expr_work_on(args, n)) && body->op->call(&c, value) && expr_account(v, value));
}

// Frees the intermediate values if they have grown large, and preserves *value by copying it into the new arena.
static void keep_value(struct rounds *r, bson_value_t *value) {
  size_t bytes = expr_work_on(value, 1) * 64;
  if (!rounds_are_much(r, bytes)) return;
  struct arena *fresh = arena_new();
  *value = value_copy(fresh, value);
  arena_free(r->v->scratch);
  r->v->scratch = fresh;
  r->array_bytes = r->v->array_bytes;
  r->v->produced = r->produced + bytes;
}

static bool nests_within(const bson_value_t *v) {
  return (!value_is_doc(v) && !value_is_array(v)) ||
         doc_nests_within(v->value.v_doc.data, v->value.v_doc.data_len, DOC_MAX_DEPTH);
}

static bool reduce(const struct expression *e, struct evaluation *v, const bson_value_t *input, bson_value_t *value) {
  struct rounds rounds __attribute__((cleanup(rounds_end))) = rounds_begin(v);
  for (struct elements at = array_walk(input); array_walk_next(&at, &v->slots[e->slot + 1]);) {
    v->slots[e->slot] = *value;
    if (!expr_spend(v, 1) || !expr_argument(e, 2, v, value)) return false;
    // Check the depth here, because only $reduce can build a value that nests deeper than its expression.
    if (!nests_within(value)) {
      return error_set(v->err, ERR_Overflow, "$reduce accumulated value exceeded max allowable BSON depth");
    }
    keep_value(&rounds, value);
  }
  *value = value_copy(rounds.outer, value);
  return true;
}

static bool eval_reduce(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t input, value;
  if (!expr_argument(e, 0, v, &input)) return false;
  *out = value_null();
  if (value_is_nullish(&input)) return true;
  if (!value_is_array(&input)) {
    return error_set(v->err, 40080, "$reduce requires that 'input' be an array, found: %s",
                     value_text(v->scratch, &input));
  }
  if (!expr_argument(e, 1, v, &value)) return false;
  if (!(joins_once(e) ? join : reduce)(e, v, &input, &value)) return false;
  *out = value;
  return expr_account(v, out);
}

static bool parse_reduce(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  struct named_field f[] = {{.name = "input"}, {.name = "initialValue"}, {.name = "in"}};
  if (!read_fields(p, "$reduce", spec, f, 3, 40075, 40076) || !require(p, "$reduce", &f[0], 40077) ||
      !require(p, "$reduce", &f[1], 40078) || !require(p, "$reduce", &f[2], 40079)) {
    return false;
  }
  e->n = 3;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  if (!parse_into(p, &e->args[0], &f[0].value) || !parse_into(p, &e->args[1], &f[1].value)) return false;
  e->slot = expr_bind(p, "value");
  expr_bind(p, "this");
  bool ok = parse_into(p, &e->args[2], &f[2].value);
  expr_unbind(p, 2);
  return ok;
}

const struct expr_operator EXPR_SCOPE[] = {
    {"$let", NULL, 1, 1, .eval = eval_let, .parse = parse_let},
    {"$map", NULL, 1, 1, .eval = eval_map, .parse = parse_map, .loop_body = 1, .loop_variables = 1},
    {"$filter", NULL, 1, 1, .eval = eval_filter, .parse = parse_filter, .loop_body = 1, .loop_variables = 1},
    {"$reduce", NULL, 1, 1, .eval = eval_reduce, .parse = parse_reduce, .loop_body = 2, .loop_variables = 2},
    {NULL},
};
