// Parses and evaluates field paths, variables, objects and arrays. This file also has the generic code that parses and
// evaluates operators and their arguments.
#include "common/base/memory.h"
#include "common/base/memory_budget.h"
#include "common/bson/elements.h"
#include "common/query/expression/expression_internal.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/path.h"
#include "common/bson/writer.h"
#include "common/query/expression/array_view.h"
#include "common/query/expression/let.h"
#include "common/query/expression/loop_invariants.h"
#include "common/query/path_value.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

enum {
  ERR_LET_READS_FIELD = 4890500,
  LET_WORK = 1000000,
  LET_MS = 500,          // a limit on processor time, because work can cost more than its estimate
  FOLDING_WORK = 200000, // about 10 ms, because constant folding does not yield
};

struct let_limit {
  int64_t spent;
  unsigned first_tick;
  struct budget *outer;
};

[[nodiscard]] static bool limit_let(struct budget *b, struct error *err) {
  struct let_limit *limit = b->ctx;
  limit->spent += BUDGET_ROUND - b->left;
  unsigned before = budget_ticks;
  if (!budget_look(limit->outer, err)) return false;
  limit->first_tick += budget_ticks - before;
  return (limit->spent < LET_WORK && budget_ticks - limit->first_tick < LET_MS / BUDGET_TICK_MS) ||
         error_set(err, ERR_ExceededMemoryLimit, "the expressions of 'let' are too much work");
}

[[nodiscard]] static bool leave_unfolded(struct budget *b, struct error *err) {
  return false;
}

// Accepts the system variables that the daemons add to `let` (common/service/requests/system_variables.h).
static bool check_let_name(struct expr_parser *p, const char *name) {
  return !strcmp(name, "NOW") || !strcmp(name, "CLUSTER_TIME") || !strcmp(name, "USER_ROLES") ||
         expr_check_variable_name(p, name);
}

bool let_evaluate(struct arena *a, const bson_t *let, const bson_t **values, struct error *err) {
  *values = NULL;
  return !let || let_evaluate_within(a, let, memory_budget_new(a), values, err);
}

bool let_evaluate_within(struct arena *a, const bson_t *let, struct budget *outer, const bson_t **values,
                         struct error *err) {
  struct let_limit limit = {.first_tick = budget_ticks, .outer = outer};
  struct budget budget = {.left = BUDGET_ROUND, .look = limit_let, .ctx = &limit};
  struct variables vars = {.arena = a, .no_document = true, .now_ms = clock_wall_ms(), .budget = &budget};
  vars.folding = (struct budget){.left = LET_WORK, .look = leave_unfolded};
  vars.metadata = &vars.no_metadata;
  bson_t *so_far = arena_bson(a), *none = arena_bson(a);
  for (bson_iter_t it = doc_iter(let); bson_iter_next(&it);) {
    struct expr_parser p = {.arena = a, .vars = &vars, .err = err};
    if (!check_let_name(&p, bson_iter_key(&it))) return false;
    // A daemon evaluates `let` once where it may yield. The parsers then get literals, which must cost little.
    const bson_t *spec = ITER_DOC(&it);
    bson_iter_t operand;
    if (BSON_ITER_HOLDS_DOCUMENT(&it) && doc_get(spec, "$literal", &operand) && bson_count_keys(spec) == 1) {
      doc_append_iter(so_far, bson_iter_key(&it), &operand);
      if (!budget_check(outer, err)) return false;
      continue;
    }
    vars.let = so_far;
    struct expression *e = expression_parse(a, bson_iter_value(&it), &vars, err);
    bson_value_t value;
    if (!e || !expression_eval(e, a, none, &value, err)) return false;
    // BSON has no value for "missing": `undefined` stands for it (see parse_variable()).
    if (value_is_missing(&value)) value.value_type = BSON_TYPE_UNDEFINED;
    // The value can point into `so_far`, which moves when it grows.
    bson_t copy = BSON_INITIALIZER;
    doc_append_value(&copy, bson_iter_key(&it), &value);
    bson_concat(so_far, &copy);
    bson_destroy(&copy);
  }
  *values = so_far;
  return true;
}

void let_append_values(bson_t *body, const bson_t *values) {
  bson_t *let = DOC_BEGIN(body, "let");
  for (bson_iter_t it = doc_iter(values); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UNDEFINED(&it)) { // a missing value: see let_evaluate()
      bson_append_utf8(let, bson_iter_key(&it), -1, "$$REMOVE", -1);
      continue;
    }
    bson_t *literal = DOC_BEGIN(let, bson_iter_key(&it));
    doc_append_iter(literal, "$literal", &it);
    bson_append_document_end(let, literal);
  }
  bson_append_document_end(body, let);
}

struct variables *variables_new(struct arena *a, const bson_t *let, int64_t now_ms, struct error *err) {
  struct variables *vars = arena_zalloc(a, sizeof *vars);
  vars->arena = a;
  vars->now_ms = now_ms;
  vars->budget = &vars->own;
  vars->metadata = &vars->no_metadata;
  vars->folding = (struct budget){.left = FOLDING_WORK, .look = leave_unfolded};
  if (!let) return vars;
  if (!memory_check(err)) return NULL; // every filter and stage of a command copies `let`
  vars->let = doc_copy(a, let);
  struct expr_parser p = {.arena = a, .vars = vars, .err = err};
  for (bson_iter_t it = doc_iter(vars->let); bson_iter_next(&it);) {
    if (!check_let_name(&p, bson_iter_key(&it))) return NULL;
  }
  return vars;
}

struct budget *variables_budget(struct variables *vars) {
  return vars->budget;
}

void variables_spend_from(struct variables *vars, struct budget *b) {
  vars->budget = b ? b : &vars->own;
}

void variables_describe_by(struct variables *vars, struct metadata *m) {
  if (m) vars->metadata = m;
}

void variables_collate(struct variables *vars, const struct collation *c) {
  vars->collation = c;
}

// --- field paths ---

enum { FIELD_BYTES = 64 }; // searching this many bytes of a document costs one unit of work

static bool path_of_value(const struct expression *e, size_t part, const bson_value_t *from, struct evaluation *v,
                          bson_value_t *out);

static bool path_of_document(const struct expression *e, size_t part, const uint8_t *data, size_t len,
                             struct evaluation *v, bson_value_t *out) {
  struct elements at = elements_in(data, len);
  bson_value_t field;
  bool last = part + 1 == e->n;
  if (elements_find(&at, e->names[part], strlen(e->names[part])) && elements_value(&at, last ? out : &field))
    return expr_spend(v, at.at / FIELD_BYTES) && (last || path_of_value(e, part + 1, &field, v, out));
  *out = value_missing();
  return expr_spend(v, len / FIELD_BYTES);
}

// Evaluates the rest of a path on a value. An array on the path yields an array of the results for its documents.
// Nested arrays are skipped, and numeric components do not select elements.
static bool path_of_value(const struct expression *e, size_t part, const bson_value_t *from, struct evaluation *v,
                          bson_value_t *out) {
  if (part == e->n) {
    *out = *from;
    return true;
  }
  if (value_is_doc(from)) {
    return path_of_document(e, part, from->value.v_doc.data, from->value.v_doc.data_len, v, out);
  }
  *out = value_missing();
  if (!value_is_array(from)) return true;
  struct array_builder list;
  array_begin(&list, v);
  for (struct elements at = array_walk(from); elements_next(&at);) {
    if (!expr_spend(v, 0)) return false;
    if (at.data[at.at] != BSON_TYPE_DOCUMENT) continue;
    bson_value_t inner;
    if (!path_of_document(e, part, at.data + at.value, at.next - at.value, v, &inner)) return false;
    if (!value_is_missing(&inner)) array_add(&list, &inner);
  }
  *out = array_end(&list);
  return true;
}

static bool eval_path(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  return path_of_document(e, 0, bson_get_data(v->doc), v->doc->len, v, out);
}

static bool eval_current(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  *out = value_doc(v->doc);
  return true;
}

static bool eval_root(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t root = value_doc(v->root ? v->root : v->doc);
  return path_of_value(e, 0, &root, v, out);
}

static bool eval_variable(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  if (e->n) return path_of_value(e, 0, &v->slots[e->slot], v, out);
  *out = v->slots[e->slot];
  return true;
}

// Reads $$NOW at each evaluation, because one parsed update serves many statements.
static bool eval_now(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  const struct variables *vars = e->extra;
  bson_value_t now = value_date(vars->now_ms);
  return path_of_value(e, 0, &now, v, out);
}

static bool eval_constant_path(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  return path_of_value(e, 0, &e->constant, v, out);
}

// Stands for a variable whose value is unknown because the expression is only being validated. Such a variable must not
// be treated as a constant.
static bool eval_unknown(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  *out = value_missing();
  return true;
}

// Splits "a.b.c"; an empty path has no components.
static bool parse_path(struct expr_parser *p, struct expression *e, const char *path) {
  if (!*path) return true;
  if (!path_check(path, p->err)) return false;
  size_t n = 1;
  for (const char *c = path; *c; c++) n += *c == '.';
  e->names = arena_alloc(p->arena, n * sizeof *e->names);
  for (e->n = 0; e->n < n; e->n++) {
    size_t part = strcspn(path, ".");
    e->names[e->n] = arena_strndup(p->arena, path, part);
    path += part + 1;
  }
  return true;
}

bool expr_check_document(const struct expr_parser *p) {
  return !p->vars->no_document ||
         error_set(p->err, ERR_LET_READS_FIELD,
                   "Command let Expression tried to access a field, but this is not allowed because Command let "
                   "Expressions run before the query examines any documents.");
}

// Makes `e` read the innermost variable of this name that an operator has bound. Returns false if there is none.
static bool read_bound(const struct expr_parser *p, const char *name, struct expression *e) {
  for (const struct bound_variable *b = p->vars->innermost; b; b = b->outer) {
    if (strcmp(b->name, name) != 0) continue;
    e->eval = eval_variable;
    e->slot = b->slot;
    e->reads_slot = true;
    return true;
  }
  return false;
}

static struct expression *parse_field_path(struct expr_parser *p, const char *path) {
  struct expression *e = arena_zalloc(p->arena, sizeof *e);
  e->eval = eval_path;
  e->reads_field = !read_bound(p, "CURRENT", e);
  if (e->reads_field && !expr_check_document(p)) return NULL;
  if (!*path) return error_null(p->err, 16872, "'$' by itself is not a valid FieldPath");
  return parse_path(p, e, path) ? e : NULL;
}

// --- variables ---

bool expr_check_variable_name(struct expr_parser *p, const char *name) {
  if (!*name) return error_set(p->err, ERR_FailedToParse, "empty variable names are not allowed");
  // Names that begin with an upper-case letter are reserved for system variables.
  if (!((name[0] >= 'a' && name[0] <= 'z') || (unsigned char)name[0] >= 0x80)) {
    return error_set(p->err, ERR_FailedToParse, "'%s' starts with an invalid character for a user variable name", name);
  }
  for (const char *c = name; *c; c++) {
    bool word = (*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z') || (*c >= '0' && *c <= '9') || *c == '_';
    if (!word && (unsigned char)*c < 0x80) {
      return error_set(p->err, ERR_FailedToParse, "'%s' contains an invalid character for a variable name: '%c'", name,
                       *c);
    }
  }
  return true;
}

size_t expr_bind(struct expr_parser *p, const char *name) {
  struct bound_variable *b = arena_alloc(p->arena, sizeof *b);
  *b = (struct bound_variable){arena_strdup(p->arena, name), p->vars->n_slots++, p->vars->innermost};
  p->vars->innermost = b;
  return b->slot;
}

void expr_unbind(struct expr_parser *p, size_t n) {
  while (n--) p->vars->innermost = p->vars->innermost->outer;
}

static struct expression *parse_system_variable(struct expr_parser *p, const char *name, struct expression *e) {
  if (strcmp(name, "ROOT") == 0 || strcmp(name, "CURRENT") == 0) {
    e->eval = name[0] == 'R' ? eval_root : e->n ? eval_path : eval_current;
    e->reads_field = true;
    if (!expr_check_document(p)) return NULL;
  } else if (strcmp(name, "NOW") == 0) {
    e->eval = eval_now;
    e->extra = p->vars;
  } else if (strcmp(name, "REMOVE") == 0) {
    e->eval = eval_constant_path;
    e->constant = value_missing();
  } else {
    const char *known[] = {"CLUSTER_TIME", "SEARCH_META", "USER_ROLES", "JS_SCOPE"};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
      if (strcmp(name, known[i]) != 0) continue;
      return error_null(p->err, ERR_CommandNotSupported, "the variable $$%s is not supported here", name);
    }
    return error_null(p->err, 17276, "Use of undefined variable: %s", name);
  }
  return e;
}

// Turns a field of a known variable into a constant, from which a filter can derive bounds.
static struct expression *fold_path(struct expr_parser *p, struct expression *e) {
  struct evaluation v = {.scratch = p->arena, .budget = &p->vars->folding};
  bson_value_t value;
  if (!e->eval(e, &v, &value) || v.stopped) return e;
  struct expression *folded = expr_constant(p->arena, value);
  folded->late = true; // an unsuitable value is an error only if a document needs it
  return folded;
}

// Parses a variable with an optional path. `text` is "$$name.a.b" without the "$$".
static struct expression *parse_variable(struct expr_parser *p, const char *text) {
  struct expression *e = arena_zalloc(p->arena, sizeof *e);
  size_t len = strcspn(text, ".");
  const char *name = arena_strndup(p->arena, text, len);
  if (!len) return error_null(p->err, ERR_FailedToParse, "empty variable names are not allowed");
  if (text[len] == '.' && !text[len + 1]) return error_null(p->err, 40353, "FieldPath must not end with a '.'.");
  if (!parse_path(p, e, text[len] ? text + len + 1 : "")) return NULL;
  if (read_bound(p, name, e)) return e;
  if (p->vars->let && doc_value(p->vars->let, name, &e->constant)) {
    if (p->vars->names_only) {
      e->eval = eval_unknown;
      return e;
    }
    if (e->constant.value_type == BSON_TYPE_UNDEFINED) e->constant = value_missing();
    e->eval = eval_constant_path;
    return e->n ? fold_path(p, e) : expr_constant(p->arena, e->constant);
  }
  return parse_system_variable(p, name, e);
}

// --- objects and arrays ---

static bool eval_object(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  struct buf *doc = expr_writer_begin(v);
  // expr_account() rejects a document that has exceeded the limit.
  for (size_t i = 0; i < e->n && doc->len <= EXPR_MAX_BYTES; i++) {
    bson_value_t field;
    if (!expr_spend(v, 1) || !e->args[i]->eval(e->args[i], v, &field)) return false;
    if (!value_is_missing(&field)) writer_value(doc, e->names[i], &field);
  }
  *out = expr_writer_end(doc, BSON_TYPE_DOCUMENT);
  return expr_account(v, out);
}

static bool eval_array(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  struct array_builder list;
  array_begin(&list, v);
  for (size_t i = 0; i < e->n; i++) {
    bson_value_t element;
    if (v->stopped || !e->args[i]->eval(e->args[i], v, &element)) return false;
    array_add(&list, &element);
  }
  *out = array_end(&list);
  return expr_account(v, out);
}

static struct expression *parse_array(struct expr_parser *p, const bson_value_t *spec) {
  struct expression *e = arena_zalloc(p->arena, sizeof *e);
  e->eval = eval_array;
  e->args = arena_alloc(p->arena, array_length(spec) * sizeof(struct expression *));
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it); e->n++) {
    e->args[e->n] = expr_parse(p, bson_iter_value(&it));
    if (!e->args[e->n]) return NULL;
  }
  return expr_fold(p, e);
}

static struct expression *parse_object(struct expr_parser *p, const bson_value_t *spec) {
  struct expression *e = arena_zalloc(p->arena, sizeof *e);
  size_t n = array_length(spec);
  e->eval = eval_object;
  e->args = arena_alloc(p->arena, n * sizeof(struct expression *));
  e->names = arena_alloc(p->arena, n * sizeof *e->names);
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it); e->n++) {
    const char *name = bson_iter_key(&it);
    if (!*name) return error_null(p->err, 15998, "FieldPath field names may not be empty strings.");
    if (strchr(name, '.'))
      return error_null(p->err, 16412,
                        "FieldPath field names may not contain '.'. Consider using $getField or $setField.");
    if (!path_check(name, p->err)) return NULL;
    e->names[e->n] = arena_strdup(p->arena, name);
    e->args[e->n] = expr_parse(p, bson_iter_value(&it));
    if (!e->args[e->n]) return NULL;
  }
  return expr_fold(p, e);
}

// --- operators ---

// Calls the operator and accounts for its result. It skips the accounting for a number that was computed from small
// arguments, because that needs almost no memory.
static inline bool call_operator(const struct expression *e, struct evaluation *v, const bson_value_t *args, size_t n,
                                 bson_value_t *out) {
  struct expr_call c = {v, e, args, n};
  size_t work = expr_work_on(args, n);
  if (!expr_spend(v, work) || !e->op->call(&c, out)) return false;
  bson_type_t type = out->value_type;
  bool is_number = type == BSON_TYPE_INT32 || type == BSON_TYPE_INT64 || type == BSON_TYPE_DOUBLE;
  return is_number && work == 1 && n <= 2 ? !v->stopped : expr_account(v, out);
}

// Evaluates an operator with two arguments that are both given.
static inline bool eval_pair(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t args[2];
  const struct expression *first = e->args[0], *second = e->args[1];
  args[0] = args[1] = value_missing();
  if (!expr_spend(v, 0) || !first->eval(first, v, &args[0]) || v->stopped) return false;
  bool is_decided = e->op->null_decides && value_is_nullish(&args[0]);
  return (is_decided || second->eval(second, v, &args[1])) && call_operator(e, v, args, 2, out);
}

static bool eval_call(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  enum { FEW = 2 };
  if (e->n == 2 && e->args[0] && e->args[1]) return eval_pair(e, v, out);
  bson_value_t few[FEW], *args = e->n <= FEW ? few : arena_alloc(v->scratch, e->n * sizeof *args);
  for (size_t i = 0; i < e->n; i++) {
    if (!expr_argument(e, i, v, &args[i])) return false;
    bool decides = e->op->null_decides == EXPR_VARIADIC || i < (size_t)e->op->null_decides;
    if (decides && e->args[i] && value_is_nullish(&args[i]))
      while (++i < e->n) args[i] = value_missing();
  }
  return call_operator(e, v, args, e->n, out);
}

static int32_t code_or(int32_t code, int32_t otherwise) {
  return code ? code : otherwise;
}

static bool parse_named(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  const char *name = e->op->name;
  if (!value_is_doc(spec)) {
    return error_set(p->err, code_or(e->op->no_object, ERR_FailedToParse),
                     "%s only supports an object as its argument, found %s", name, type_name(spec->value_type));
  }
  size_t n = 1;
  for (const char *c = e->op->fields; *c; c++) n += *c == ' ';
  e->args = arena_zalloc(p->arena, n * sizeof(struct expression *));
  e->n = n;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it), *field = e->op->fields;
    size_t i = 0, len = strcspn(field, "* ");
    while (strlen(key) != len || strncmp(field, key, len) != 0) {
      field += strcspn(field, " ");
      if (!*field) {
        return error_set(p->err, code_or(e->op->no_such_field, ERR_FailedToParse), "Unrecognized argument to %s: %s",
                         name, key);
      }
      len = strcspn(++field, "* ");
      i++;
    }
    e->args[i] = expr_parse(p, bson_iter_value(&it));
    if (!e->args[i]) return false;
  }
  const char *field = e->op->fields;
  for (size_t i = 0; i < n; i++, field += strcspn(field, " ") + 1) {
    size_t len = strcspn(field, "* ");
    if (field[len] != '*' || e->args[i]) continue;
    return error_set(p->err, code_or(atoi(field + len + 1), ERR_FailedToParse), "Missing '%.*s' parameter to %s",
                     (int)len, field, name);
  }
  return true;
}

static bool check_arity(struct expr_parser *p, const struct expr_operator *op, size_t n) {
  if (n >= (size_t)op->min && (op->max == EXPR_VARIADIC || n <= (size_t)op->max)) return true;
  if (op->min == op->max) {
    return error_set(p->err, 16020, "Expression %s takes exactly %d arguments. %zu were passed in.", op->name, op->min,
                     n);
  }
  if (op->max == EXPR_VARIADIC) {
    return error_set(p->err, ERR_FailedToParse, "%s needs at least %d arguments, had: %zu", op->name, op->min, n);
  }
  return error_set(p->err, 28667, "Expression %s takes at least %d arguments, and at most %d, but %zu were passed in.",
                   op->name, op->min, op->max, n);
}

bool expr_parse_arguments(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  if (e->op->fields) return parse_named(p, e, spec);
  // A single argument need not be enclosed in an array.
  size_t n = value_is_array(spec) ? array_length(spec) : 1;
  if (!check_arity(p, e->op, n)) return false;
  e->args = arena_alloc(p->arena, n * sizeof(struct expression *));
  if (!value_is_array(spec)) {
    e->args[e->n++] = expr_parse(p, spec);
    return e->args[0] != NULL;
  }
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it); e->n++) {
    e->args[e->n] = expr_parse(p, bson_iter_value(&it));
    if (!e->args[e->n]) return false;
  }
  return true;
}

static void add_caches(struct expr_parser *p, const struct expression *e) {
  enum { MAX_CACHES = 8 };
  for (size_t i = 0; e->op && e->op->views && i < e->n && i < MAX_CACHES; i++) {
    struct expression *arg = e->args[i];
    if (e->op->views != VIEWS_ALL && i != (e->op->views == VIEWS_FIRST ? 0 : 1)) continue;
    if (!arg->cache) arg->cache = array_cache_new(p);
    if (expr_is_constant(arg)) array_cache_pin(arg->cache);
  }
}

static struct expression *parse_operator(struct expr_parser *p, const char *name, const bson_value_t *spec) {
  const struct expr_operator *op = expr_operator_find(name);
  if (!op)
    return error_null(p->err, ERR_InvalidPipelineOperator, "Unrecognized expression '%s'%s", name,
                      strncmp(name, "$_internal", strlen("$_internal")) != 0
                          ? ""
                          : ". MongoDB's internal expressions are not supported");
  struct expression *e = arena_zalloc(p->arena, sizeof *e);
  e->op = op;
  e->eval = op->eval ? op->eval : eval_call;
  bool fails_late = p->vars->fails_late;
  p->vars->fails_late |= op->fails == FAILS_LATE_WITHIN;
  bool parsed = op->parse ? op->parse(p, e, spec) : expr_parse_arguments(p, e, spec);
  p->vars->fails_late = fails_late;
  if (!parsed || (op->commutative && !expr_gather_constants(p, e))) return NULL;
  if (op->check && !op->check(p, e)) return NULL;
  e = expr_fold(p, e);
  if (e) add_caches(p, e);
  return e;
}

struct expression *expr_parse(struct expr_parser *p, const bson_value_t *spec) {
  if (!budget_check(p->vars->budget, p->err)) return NULL;
  if (value_is_string(spec) && spec->value.v_utf8.len && spec->value.v_utf8.str[0] == '$') {
    const char *text = spec->value.v_utf8.str + 1;
    if (!path_value_check(spec, p->err)) return NULL;
    return *text == '$' ? parse_variable(p, text + 1) : parse_field_path(p, text);
  }
  if (value_is_array(spec)) return parse_array(p, spec);
  if (!value_is_doc(spec)) return expr_constant(p->arena, value_copy(p->arena, spec));
  bson_iter_t it;
  if (!value_iter(spec, &it) || !bson_iter_next(&it) || bson_iter_key(&it)[0] != '$') return parse_object(p, spec);
  if (array_length(spec) != 1)
    return error_null(p->err, 15983, "an object representing an expression must have exactly one field: %s",
                      value_text(p->arena, spec));
  return parse_operator(p, bson_iter_key(&it), bson_iter_value(&it));
}

// --- the public functions ---

struct expression *expression_parse(struct arena *a, const bson_value_t *spec, struct variables *vars,
                                    struct error *err) {
  struct expr_parser p = {.arena = a, .vars = vars, .err = err};
  struct bound_variable *outer = vars->innermost;
  size_t first_slot = vars->n_slots;
  struct expression *e = expr_parse(&p, spec);
  vars->innermost = outer; // restores the scope even after an error inside a binding
  if (e && !expr_keep_invariants(&p, e, first_slot)) return NULL;
  if (e) {
    e->n_slots = vars->n_slots;
    e->budget = vars->budget;
    e->collation = vars->collation;
  }
  return e;
}

bool expression_eval(const struct expression *e, struct arena *scratch, const bson_t *doc, bson_value_t *out,
                     struct error *err) {
  return expression_eval_within(e, scratch, NULL, doc, out, err);
}

bool expression_eval_within(const struct expression *e, struct arena *scratch, const bson_t *root, const bson_t *doc,
                            bson_value_t *out, struct error *err) {
  struct evaluation v = {
      .scratch = scratch, .doc = doc, .root = root, .err = err, .budget = e->budget, .collation = e->collation};
  // Check the memory and the budget here, because callers evaluate in loops and copy each result.
  if (!memory_check(err) || !budget_check(e->budget, err)) return false;
  if (e->n_slots) v.slots = arena_alloc(scratch, e->n_slots * sizeof *v.slots);
  return e->eval(e, &v, out) && !v.stopped; // a stopped evaluation may have built only a part of its value
}

bool expression_is_operator(const char *name) {
  return expr_operator_find(name) != NULL;
}

bool expression_is_constant(const struct expression *e, bson_value_t *out) {
  if (!expr_is_constant(e)) return false;
  *out = e->constant;
  return true;
}
