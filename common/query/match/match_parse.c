// Parses filters: fields, the logical operators, and the other operators that have no field.
//
// Nested conjunctions are flattened, and a conjunction or disjunction with a single child is replaced by that child.
// The bounds builder and the evaluation therefore see the smallest tree.
#include "common/query/match/match_internal.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/compare.h"
#include "common/query/match/implied.h"
#include "common/query/match/random_seed.h"
#include "common/query/metadata.h"
#include "common/query/script/script.h"
#include "common/query/values.h"
#include "common/query/variables.h"

enum { MATCH_MAX_DEPTH = 100 }; // limits nested operators, so that recursion over a tree is bounded

// --- operators without a field ---

struct pathless {
  const char *name;
  enum match_kind kind;
  struct match_node *(*parse)(struct match_parser *p, const struct pathless *op, const bson_value_t *arg);
};

static int by_path_then_value(const void *a, const void *b) {
  const struct match_node *x = *(struct match_node *const *)a, *y = *(struct match_node *const *)b;
  bool x_equal = x->kind == MATCH_EQ, y_equal = y->kind == MATCH_EQ;
  if (!x_equal || !y_equal) return (int)y_equal - (int)x_equal; // equalities first
  int c = strcmp(x->path, y->path);
  return c ? c : value_compare_by(x->runtime->collation, &x->value, &y->value);
}

// Replaces many equalities on one field in an $or with one $in, which tests a document by a search instead of a scan.
// Otherwise 10,000 equalities that find 10,000 documents would need 100,000,000 comparisons.
static bool join_equalities(struct match_parser *p, struct match_node *list) {
  enum { WORTH_IT = 16 };
  if (list->n < WORTH_IT) return true;
  if (!budget_sort(p->runtime->budget, list->children, list->n, sizeof(*list->children), by_path_then_value, p->err))
    return false;
  size_t kept = 0;
  for (size_t i = 0, next; i < list->n; i = next) {
    struct match_node *first = list->children[i];
    next = i + 1;
    while (first->kind == MATCH_EQ && next < list->n && list->children[next]->kind == MATCH_EQ &&
           strcmp(list->children[next]->path, first->path) == 0)
      next++;
    if (next - i < WORTH_IT) {
      for (size_t k = i; k < next; k++) list->children[kept++] = list->children[k];
      continue;
    }
    struct match_node *in = match_node_new(p, MATCH_IN, "$in", first->path);
    in->test = match_test_in;
    in->in = arena_alloc(p->arena, (next - i) * sizeof *in->in);
    for (size_t k = i; k < next; k++) {
      in->in[in->n_in++] = list->children[k]->value;
      in->in_null |= list->children[k]->value.value_type == BSON_TYPE_NULL;
    }
    list->children[kept++] = in;
  }
  list->n = kept;
  return true;
}

// Returns whether two conditions are the same equalities in the same order.
static bool same_equalities(const struct match_node *x, const struct match_node *y) {
  if (x->kind != y->kind || x->n != y->n) return false;
  if (x->kind == MATCH_EQ) return strcmp(x->path, y->path) == 0 && value_equal(&x->value, &y->value);
  for (size_t i = 0; x->kind == MATCH_AND && i < x->n; i++) {
    if (!same_equalities(x->children[i], y->children[i])) return false;
  }
  return x->kind == MATCH_AND;
}

static struct match_node *parse_list(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  if (!value_is_array(arg)) return error_null(p->err, ERR_BadValue, "%s argument must be an array", op->name);
  struct match_node *list = match_node_new(p, op->kind, op->name, NULL);
  size_t entries = 0;
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it); entries++) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it))
      return error_null(p->err, ERR_BadValue, "%s argument's entries must be objects", op->name);
    struct match_node *child = match_parse_object(p, bson_iter_value(&it));
    if (!child) return NULL;
    // An $or of identical branches is that branch, from which an upsert takes its fields.
    if (op->kind == MATCH_OR && list->n == 1 && same_equalities(list->children[0], child)) continue;
    match_node_add(p, list, child);
  }
  if (entries == 0) return error_null(p->err, ERR_BadValue, "%s argument must be a non-empty array", op->name);
  if ((op->kind == MATCH_OR || op->kind == MATCH_NOR) && !join_equalities(p, list)) return NULL;
  return list->n == 1 && op->kind != MATCH_NOR ? list->children[0] : list;
}

static bool constant_operand(void *parser, const bson_value_t *operand, bson_value_t *out) {
  struct match_parser *p = parser;
  bson_iter_t it;
  // The values of a long list are not parsed again.
  bool literal = value_is_doc(operand) && value_iter(operand, &it) && bson_iter_find(&it, "$literal");
  *out = literal ? *bson_iter_value(&it) : *operand;
  if (literal || (!value_is_doc(operand) && !value_is_array(operand) && !value_is_string(operand))) return true;
  const struct expression *e = expression_parse(p->arena, operand, p->variables, p->err);
  if (e && !expression_is_constant(e, out)) *out = value_missing();
  return e != NULL;
}

static bool add_implied(struct match_parser *p, struct match_node *to, const bson_value_t *expr) {
  struct implied_options o = {constant_operand, p, p->runtime->for_targeting, p->runtime->budget};
  const bson_t *filter = implied_filter(p->arena, expr, &o, p->err);
  if (!filter || bson_empty(filter)) return filter != NULL;
  bson_value_t conditions = value_doc(filter);
  struct match_node *implied = match_parse_object(p, &conditions);
  if (implied) match_node_add(p, to, implied);
  return implied != NULL;
}

static struct match_node *parse_expr(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  if (p->sub_document) return error_null(p->err, ERR_BadValue, "$expr can only be applied to the top-level document");
  if (p->options && p->options->no_expr)
    return error_null(p->err, ERR_QueryFeatureNotAllowed, "$expr is not allowed in this context");
  if (!p->variables) {
    int64_t now = p->options && p->options->now_ms ? p->options->now_ms : clock_wall_ms();
    p->variables = variables_new(p->arena, p->options ? p->options->let : NULL, now, p->err);
    if (!p->variables) return NULL;
    variables_spend_from(p->variables, p->runtime->budget);
    p->variables->names_only = p->options && p->options->names_only;
    if (p->variables->let) p->variables->seed = (uint64_t)doc_i64(p->variables->let, RANDOM_SEED_VARIABLE, 0);
    variables_collate(p->variables, p->runtime->collation);
  }
  struct match_node *n = match_node_new(p, MATCH_EXPR, op->name, NULL);
  n->value = *arg;
  n->expr = expression_parse(p->arena, arg, p->variables, p->err);
  return n->expr && add_implied(p, n, arg) ? n : NULL;
}

static struct match_node *parse_schema(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  if (p->sub_document)
    return error_null(p->err, ERR_BadValue, "$jsonSchema can only be applied to the top-level document");
  struct match_node *n = match_node_new(p, MATCH_SCHEMA, op->name, NULL);
  n->value = *arg;
  n->schema_use = arena_zalloc(p->arena, sizeof *n->schema_use);
  *n->schema_use = (struct schema_use){.budget = p->runtime->budget, .failure = &p->runtime->failure};
  n->schema = schema_parse(p->arena, arg, n->schema_use, p->err);
  return n->schema ? n : NULL;
}

static struct match_node *parse_constant(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  int64_t n;
  if (!value_is_number(arg) || !value_is_integral(arg, &n) || n != 1)
    return error_null(p->err, ERR_FailedToParse, "%s must be an integer value of 1", op->name);
  return match_node_new(p, op->kind, op->name, NULL);
}

// Parses {$sampleRate: r}, which matches each document with the probability r.
static struct match_node *parse_sample_rate(struct match_parser *p, const struct pathless *op,
                                            const bson_value_t *arg) {
  if (!value_is_number(arg)) return error_null(p->err, ERR_BadValue, "argument to $sampleRate must be a numeric type");
  double rate = value_double(arg);
  if (!(rate >= 0 && rate <= 1))
    return error_null(p->err, ERR_BadValue, "numeric argument to $sampleRate must be in [0, 1]");
  bson_t *less = arena_bson(p->arena), pair, dice, none;
  bson_append_array_begin(less, "$lt", -1, &pair);
  bson_append_document_begin(&pair, "0", -1, &dice);
  bson_append_document_begin(&dice, "$rand", -1, &none);
  bson_append_document_end(&dice, &none);
  bson_append_document_end(&pair, &dice);
  bson_append_double(&pair, "1", -1, rate);
  bson_append_array_end(less, &pair);
  bson_value_t v = value_doc(less);
  const struct pathless expr = {"$expr", MATCH_EXPR, parse_expr};
  struct match_node *n = parse_expr(p, &expr, &v);
  if (n) n->samples = true;
  return n;
}

static struct match_node *parse_comment(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  return match_node_new(p, MATCH_AND, op->name, NULL); // an empty conjunction, dropped by flattening
}

static struct match_node *parse_dbref(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  return match_parse_equality(p, op->name, arg);
}

static struct match_node *parse_text(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  return match_parse_text(p, op->name, arg);
}

static bool check_where(const struct match_parser *p, const bson_value_t *arg) {
  struct script s;
  if (p->no_where) return error_set(p->err, ERR_BadValue, "$where is not allowed in this context");
  if (p->sub_document) return error_set(p->err, ERR_BadValue, "$where can only be applied to the top-level document");
  if (!script_enabled())
    return error_set(p->err, ERR_BadValue, "JavaScript is switched off on this server (--noscripting)");
  if (!script_of(p->arena, arg, &s)) return error_set(p->err, ERR_BadValue, "$where takes a string or code");
  if (s.scope) return error_set(p->err, 4649201, "$where takes no code with a scope");
  return s.code.value.v_utf8.len || error_set(p->err, ERR_BadValue, "the code of $where must not be empty");
}

static struct match_node *parse_where(struct match_parser *p, const struct pathless *op, const bson_value_t *arg) {
  if (!check_where(p, arg)) return NULL;
  bson_t *code = arena_bson(p->arena), *test = arena_bson(p->arena);
  doc_append_value(code, "$literal", arg);
  BCON_APPEND(test, "$_jsWhere", "[", BCON_DOCUMENT(code), "$$ROOT", "]");
  bson_value_t v = value_doc(test);
  struct match_node *n = parse_expr(p, op, &v);
  if (n) n->value = *arg;
  return n;
}

static const struct pathless PATHLESS[] = {
    {"$and", MATCH_AND, parse_list},
    {"$or", MATCH_OR, parse_list},
    {"$nor", MATCH_NOR, parse_list},
    {"$expr", MATCH_EXPR, parse_expr},
    {"$comment", MATCH_AND, parse_comment},
    {"$alwaysTrue", MATCH_TRUE, parse_constant},
    {"$alwaysFalse", MATCH_FALSE, parse_constant},
    {"$ref", MATCH_EQ, parse_dbref},
    {"$id", MATCH_EQ, parse_dbref},
    {"$db", MATCH_EQ, parse_dbref},
    {"$where", MATCH_EXPR, parse_where},
    {"$text", MATCH_TEXT, parse_text},
    {"$jsonSchema", MATCH_SCHEMA, parse_schema},
    {"$sampleRate", MATCH_EXPR, parse_sample_rate},
};

const char *match_operator_name(size_t i) {
  size_t n = sizeof PATHLESS / sizeof *PATHLESS;
  return i < n ? PATHLESS[i].name : match_leaf_name(i - n);
}

static const struct pathless *pathless_find(const char *name) {
  for (size_t i = 0; i < sizeof PATHLESS / sizeof *PATHLESS; i++) {
    if (strcmp(PATHLESS[i].name, name) == 0) return &PATHLESS[i];
  }
  return NULL;
}

bool match_is_pathless(const char *name) {
  return pathless_find(name) != NULL;
}

// --- fields ---

static bool parse_element(struct match_parser *p, const bson_iter_t *at, struct match_node *to) {
  bson_iter_t it = *at;
  const bson_value_t *v = bson_iter_value(&it);
  const char *name = bson_iter_key(&it);
  if (name[0] == '$') {
    const struct pathless *op = pathless_find(name);
    if (!op) {
      return error_set(p->err, ERR_BadValue,
                       "unknown top level operator: %s. If you have a field name that starts with a '$' symbol, "
                       "consider using $getField or $setField.",
                       name);
    }
    struct match_node *n = op->parse(p, op, v);
    if (!n) return false;
    match_node_add(p, to, n);
    return true;
  }
  const char *path = arena_strdup(p->arena, name);
  if (match_is_operator_doc(v)) return match_parse_field(p, path, v, to);
  if (v->value_type == BSON_TYPE_REGEX) return match_parse_regex(p, path, v, to);
  struct match_node *eq = match_parse_equality(p, path, v);
  if (!eq) return false;
  match_node_add(p, to, eq);
  return true;
}

struct match_node *match_parse_object(struct match_parser *p, const bson_value_t *obj) {
  struct match_node *root = match_node_new(p, MATCH_AND, "$and", NULL);
  bson_iter_t it;
  if (!budget_spend(p->runtime->budget, 5, p->err)) return NULL;
  if (!value_iter(obj, &it)) return error_null(p->err, ERR_InvalidBSON, "a filter is not a well-formed document");
  while (bson_iter_next(&it)) {
    if (!budget_check(p->runtime->budget, p->err) || !parse_element(p, &it, root)) return NULL;
  }
  return root->n == 1 ? root->children[0] : root;
}

static size_t tree_depth(const struct match_node *n, size_t depth) {
  if (n->kind == MATCH_EXPR) return depth; // the nesting limit of BSON bounds the implied filter
  size_t most = depth;
  for (size_t i = 0; i < n->n && most <= MATCH_MAX_DEPTH; i++) {
    size_t below = tree_depth(n->children[i], depth + 1);
    if (below > most) most = below;
  }
  return most;
}

static void free_scratch(void *arg) {
  struct match_runtime *r = arg;
  arena_free(r->scratch);
}

enum purpose { FOR_QUERY, WITHOUT_WHERE, FOR_TARGETING };

[[nodiscard]] static struct match *parse(struct arena *a, const bson_t *filter, const struct match_options *o,
                                         enum purpose purpose, struct error *err) {
  struct match *m = arena_zalloc(a, sizeof *m);
  m->arena = a;
  m->runtime = arena_zalloc(a, sizeof *m->runtime);
  m->runtime->budget = o ? o->budget : NULL;
  m->runtime->collation = o ? o->collation : NULL;
  m->runtime->for_targeting = purpose == FOR_TARGETING;
  arena_on_free(a, free_scratch, m->runtime);
  struct match_parser p = {.arena = a,
                           .options = o,
                           .runtime = m->runtime,
                           .parse_object = match_parse_object,
                           .is_pathless = match_is_pathless,
                           .no_where = purpose == WITHOUT_WHERE,
                           .err = err};
  const bson_t *copy = doc_copy(a, filter);
  bson_value_t obj = value_raw(BSON_TYPE_DOCUMENT, bson_get_data(copy), copy->len);
  m->root = match_parse_object(&p, &obj);
  if (!m->root) return NULL;
  if (tree_depth(m->root, 0) > MATCH_MAX_DEPTH)
    return error_null(err, ERR_BadValue, "exceeded maximum query tree depth of %d", MATCH_MAX_DEPTH);
  if (!match_check_near(m->root, err) || !match_check_text(m->root, err)) return NULL;
  bool in_or;
  struct text_query *text = match_text(m, &in_or);
  if (text && match_near(m)) return error_null(err, ERR_BadValue, "text and geoNear not allowed in same query");
  if (o && o->metadata && text) o->metadata->given[META_SCORE] = true;
  if (o && o->metadata && match_near(m)) o->metadata->given[META_DISTANCE] = o->metadata->given[META_PLACE] = true;
  m->runtime->scripts = p.variables && p.variables->scripts;
  return match_sort(m->root, err) ? m : NULL;
}

struct match *match_parse(struct arena *a, const bson_t *filter, const struct match_options *o, struct error *err) {
  return parse(a, filter, o, FOR_QUERY, err);
}

struct match *match_parse_without_where(struct arena *a, const bson_t *filter, const struct match_options *o,
                                        struct error *err) {
  return parse(a, filter, o, WITHOUT_WHERE, err);
}

struct match *match_parse_for_targeting(struct arena *a, const bson_t *filter, const struct match_options *o,
                                        struct error *err) {
  return parse(a, filter, o, FOR_TARGETING, err);
}

bool match_runs_scripts(const struct match *m) {
  return m->runtime->scripts;
}

struct budget *match_budget(const struct match *m) {
  return m->runtime->budget;
}

bool match_always_true(const struct match *m) {
  return m->root->kind == MATCH_TRUE || (m->root->kind == MATCH_AND && m->root->n == 0);
}
