// Splits filters into conditions, classifies these, and derives renamed and weaker forms of them.
#include "common/base/string_list.h"
#include "common/query/pipeline/rewrite/internal.h"
#include "common/query/variables.h"

#define IS_ONE_OF(name, ...) string_in_list(name, (const char *const[]){__VA_ARGS__, NULL})

static bool is_comparison(const char *name) {
  return IS_ONE_OF(name, "$eq", "$gt", "$gte", "$lt", "$lte");
}

static bool is_literal(const char *name) {
  return IS_ONE_OF(name, "$literal", "$const");
}

// A comparison with such a value never matches a missing field or an embedded document.
static bool is_plain(const bson_value_t *v) {
  bson_type_t t = v->value_type;
  return value_is_number(v) || t == BSON_TYPE_UTF8 || t == BSON_TYPE_OID || t == BSON_TYPE_BOOL ||
         t == BSON_TYPE_DATE_TIME || t == BSON_TYPE_TIMESTAMP || t == BSON_TYPE_BINARY;
}

typedef bool field_test(struct rewrite *r, const char *name, const bson_value_t *v);

static bool every(struct rewrite *r, const bson_value_t *spec, field_test *test) {
  bson_iter_t it;
  for (spec_open(spec, &it); bson_iter_next(&it);)
    if (!rewrite_spend(r, 0) || !test(r, bson_iter_key(&it), bson_iter_value(&it))) return false;
  return true;
}

static bool every_branch(struct rewrite *r, const bson_value_t *filters, field_test *test) {
  bson_iter_t it;
  for (spec_open(filters, &it); bson_iter_next(&it);)
    if (!every(r, bson_iter_value(&it), test)) return false;
  return true;
}

// --- expressions ---

enum constant {
  NOT_CONSTANT = 0, // it reads the document, or its evaluation fails
  CONSTANT_PLAIN = 1,
  CONSTANT_NULLISH = 2,
  CONSTANT_ARRAY = 4,
  CONSTANT_OTHER = 8,
  CONSTANT_UNKNOWN = CONSTANT_PLAIN | CONSTANT_ARRAY,
};

static enum constant classify(const bson_value_t *v) {
  if (is_plain(v)) return CONSTANT_PLAIN;
  return value_is_nullish(v) ? CONSTANT_NULLISH : value_is_array(v) ? CONSTANT_ARRAY : CONSTANT_OTHER;
}

static enum constant constant_of(struct rewrite *r, const bson_value_t *spec) {
  bson_value_t v;
  if (is_literal(spec_operator(spec, &v))) return classify(&v);
  if (value_equals_text(spec, "$$REMOVE")) return CONSTANT_NULLISH;
  if (!value_is_doc(spec) && !value_is_array(spec) && spec_text(*spec)[0] != '$') return classify(spec);
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct dependencies reads = {.arena = a};
  depend_on_expression(&reads, spec);
  if (reads.n || reads.whole || reads.unsteady) return NOT_CONSTANT;
  if (!r->vars) return CONSTANT_UNKNOWN;
  struct variables vars = *r->vars; // the parser changes them
  struct error ignored = {0};
  const struct expression *e = expression_parse(a, spec, &vars, &ignored);
  return e && expression_eval(e, a, arena_bson(a), &v, NULL) ? classify(&v) : NOT_CONSTANT;
}

// Classifies the other operand if one of two operands is a field.
static enum constant compared_constant(struct rewrite *r, const bson_value_t *operands) {
  bson_value_t left = spec_field(operands, "0"), right = spec_field(operands, "1");
  return spec_path(&left) ? constant_of(r, &right) : spec_path(&right) ? constant_of(r, &left) : NOT_CONSTANT;
}

static bool expression_is_safe(struct rewrite *r, const char *key, const bson_value_t *spec) {
  bson_value_t argument;
  const char *name = spec_operator(spec, &argument);
  if (spec_path(spec)) return true;
  if (!*name && !value_is_string(spec)) return every(r, spec, expression_is_safe);
  if (is_comparison(name) ||
      IS_ONE_OF(name, "$and", "$or", "$ne", "$not", "$cmp", "$cond", "$ifNull", "$type", "$isArray", "$isNumber"))
    return expression_is_safe(r, name, &argument);
  if (strcmp(name, "$in") != 0) return constant_of(r, spec) != NOT_CONSTANT;
  bson_value_t sought = spec_field(&argument, "0"), list = spec_field(&argument, "1");
  return expression_is_safe(r, name, &sought) && (constant_of(r, &list) & CONSTANT_ARRAY);
}

static bool condition_is_safe(struct rewrite *r, const char *name, const bson_value_t *operand) {
  if (condition_is_list(name)) return every_branch(r, operand, condition_is_safe);
  return strcmp(name, "$expr") != 0 || expression_is_safe(r, name, operand);
}

bool filter_is_safe(struct rewrite *r, const bson_value_t *filter) {
  return every(r, filter, condition_is_safe);
}

// --- splitting ---

// Finds the fields of a $jsonSchema. Returns false if a keyword could read other fields.
static bool depend_on_schema(struct dependencies *d, const bson_value_t *schema) {
  bson_iter_t it, field;
  for (spec_open(schema, &it); bson_iter_next(&it);) {
    if (!IS_ONE_OF(bson_iter_key(&it), "required", "properties", "bsonType", "type", "title", "description"))
      return false;
    for (spec_open(bson_iter_value(&it), &field); bson_iter_next(&field);) {
      const char *name = BSON_ITER_HOLDS_ARRAY(&it) ? spec_text(*bson_iter_value(&field)) : bson_iter_key(&field);
      if (strpbrk(name, "$.")) return false;
      depend_on_condition(d, name, schema);
    }
  }
  return true;
}

static bool add_condition(struct rewrite *r, const char *name, bson_value_t operand, struct conditions *out) {
  enum { MAX_CONDITIONS = 256 };
  if (out->n == MAX_CONDITIONS) return false;
  struct condition c = {name, operand, .reads.arena = r->arena};
  if (strcmp(name, "$jsonSchema") != 0 || !depend_on_schema(&c.reads, &operand))
    depend_on_condition(&c.reads, name, &operand);
  c.may_fail = c.reads.evaluates && !condition_is_safe(r, name, &operand);
  out->list = arena_grow(r->arena, out->list, out->n, &out->capacity, sizeof c);
  out->list[out->n++] = c;
  return true;
}

static bool split_condition(struct rewrite *r, const char *name, const bson_value_t *operand, struct conditions *out) {
  enum { MAX_NOR_BRANCHES = 4 }; // a longer $nor is usually a list of values, which is matched faster as a whole
  bool is_and =
      strcmp(name, "$and") == 0 || (!r->selects_shards && strcmp(name, "$or") == 0 && spec_count(operand) == 1);
  bool is_nor =
      strcmp(name, "$nor") == 0 && spec_count(operand) <= MAX_NOR_BRANCHES && condition_is_safe(r, name, operand);
  if (!is_and && !is_nor) return add_condition(r, name, *operand, out);
  bson_iter_t it;
  for (spec_open(operand, &it); bson_iter_next(&it);) {
    const bson_value_t *branch = bson_iter_value(&it);
    if (!(is_and ? conditions_split(r, branch, out)
                 : add_condition(r, name, value_array(spec_document(r->arena, "0", *branch)), out)))
      return false;
  }
  return true;
}

bool conditions_split(struct rewrite *r, const bson_value_t *filter, struct conditions *out) {
  bson_iter_t it;
  for (spec_open(filter, &it); bson_iter_next(&it);)
    if (!split_condition(r, bson_iter_key(&it), bson_iter_value(&it), out)) return false;
  return true;
}

// --- groups ---

// An expression distinguishes null from a missing field, but both form one group.
static bool expression_fits_groups(struct rewrite *r, const char *key, const bson_value_t *spec) {
  bson_value_t argument;
  const char *name = spec_operator(spec, &argument);
  if (is_comparison(name) || strcmp(name, "$ne") == 0)
    return compared_constant(r, &argument) & (CONSTANT_PLAIN | CONSTANT_ARRAY | CONSTANT_OTHER);
  if (!IS_ONE_OF(name, "$and", "$or", "$not")) return false;
  return value_is_array(&argument) ? every(r, &argument, expression_fits_groups)
                                   : expression_fits_groups(r, name, &argument);
}

static bool fits_groups(struct rewrite *r, const char *name, const bson_value_t *operand) {
  if (strcmp(name, "$expr") == 0) return expression_fits_groups(r, name, operand);
  if (strcmp(name, "$regex") == 0 || operand->value_type == BSON_TYPE_REGEX) {
    r->held_by_collation |= r->may_collate; // a pattern distinguishes the strings that a collation groups together
    return !r->may_collate;
  }
  if (name[0] == '$' && !is_comparison(name) && !condition_is_list(name) &&
      !IS_ONE_OF(name, "$ne", "$in", "$nin", "$not", "$all", "$size", "$elemMatch", "$mod", "$options"))
    return false;
  if (value_is_doc(operand) || value_is_array(operand)) return every(r, operand, fits_groups);
  return is_plain(operand) || operand->value_type == BSON_TYPE_NULL;
}

bool condition_fits_groups(struct rewrite *r, const struct condition *c) {
  return fits_groups(r, c->name, &c->operand);
}

// --- renaming ---

struct renaming {
  struct rewrite *rewrite;
  const struct dependencies *from;
  const char **to;
};

static const char *new_path(const struct renaming *x, const char *path) {
  for (size_t i = 0; i < x->from->n; i++)
    if (strcmp(x->from->paths[i], path) == 0) return x->to[i];
  return path;
}

typedef void field_renamer(const struct renaming *x, bson_t *to, const char *name, const bson_value_t *v);

static void rename_each(const struct renaming *x, bson_t *to, const char *name, const bson_value_t *spec,
                        field_renamer *rename_field) {
  bson_t inner;
  bson_iter_t it;
  bool is_array = value_is_array(spec);
  (void)rewrite_spend(x->rewrite, 0);
  (is_array ? bson_append_array_begin : bson_append_document_begin)(to, name, -1, &inner);
  for (spec_open(spec, &it); bson_iter_next(&it);) rename_field(x, &inner, bson_iter_key(&it), bson_iter_value(&it));
  (is_array ? bson_append_array_end : bson_append_document_end)(to, &inner);
}

static void rename_expression(const struct renaming *x, bson_t *to, const char *name, const bson_value_t *spec) {
  const char *path = spec_path(spec);
  bson_value_t v = *spec;
  if ((value_is_doc(spec) || value_is_array(spec)) && !is_literal(spec_operator(spec, NULL))) {
    rename_each(x, to, name, spec, rename_expression);
    return;
  }
  if (path && path[0] != '$') v = value_str(arena_printf(x->rewrite->arena, "$%s", new_path(x, path)));
  if (x->rewrite->vars && value_equals_text(spec, "$$NOW")) v = value_date(x->rewrite->vars->now_ms);
  doc_append_value(to, name, &v);
}

static field_renamer rename_condition;

static void rename_filter(const struct renaming *x, bson_t *to, const char *name, const bson_value_t *filter) {
  rename_each(x, to, name, filter, rename_condition);
}

static void rename_condition(const struct renaming *x, bson_t *to, const char *name, const bson_value_t *operand) {
  if (condition_is_list(name))
    rename_each(x, to, name, operand, rename_filter);
  else if (strcmp(name, "$expr") == 0)
    rename_expression(x, to, name, operand);
  else
    doc_append_value(to, new_path(x, name), operand);
}

void condition_rename(struct rewrite *r, struct condition *c, const char **paths) {
  struct renaming x = {r, &c->reads, paths};
  if (c->name[0] == '$') {
    bson_t *renamed = arena_bson(r->arena);
    rename_condition(&x, renamed, c->name, &c->operand);
    (void)doc_value(renamed, c->name, &c->operand);
  } else {
    c->name = new_path(&x, c->name);
  }
  c->reads.paths = paths;
}

// --- weakening ---
//
// Each function returns NULL if nothing is implied.

struct weakening {
  struct rewrite *rewrite;
  bool positive;
};

typedef const bson_t *field_weakener(const struct weakening *w, const char *name, const bson_value_t *v);

// `name` is $and or $or. A conjunction may omit parts, but a disjunction needs every branch.
static const bson_t *weaken_each(const struct weakening *w, const char *name, const bson_value_t *list,
                                 field_weakener *weaken) {
  struct bson_array parts = {.bson = arena_bson(w->rewrite->arena)};
  bson_iter_t it;
  for (spec_open(list, &it); bson_iter_next(&it);) {
    const bson_t *part = weaken(w, bson_iter_key(&it), bson_iter_value(&it));
    if (!rewrite_spend(w->rewrite, part ? part->len : 0) || (!part && strcmp(name, "$or") == 0)) return NULL;
    if (part) bson_array_add(&parts, part);
  }
  return spec_join(w->rewrite->arena, name, &parts);
}

static const bson_t *weaken_expression(const struct weakening *w, const char *key, const bson_value_t *spec) {
  bson_value_t argument;
  const char *name = spec_operator(spec, &argument);
  if (IS_ONE_OF(name, "$and", "$or"))
    return value_is_array(&argument) ? weaken_each(w, name, &argument, weaken_expression)
                                     : weaken_expression(w, name, &argument);
  enum constant constant = is_comparison(name) ? compared_constant(w->rewrite, &argument) : NOT_CONSTANT;
  bool fits = w->positive ? strcmp(name, "$eq") == 0 && (constant & CONSTANT_PLAIN) : constant != NOT_CONSTANT;
  return fits ? spec_document(w->rewrite->arena, name, argument) : NULL;
}

// Returns a filter with a separate $expr for each operand of an $and, so that each can move on its own.
static const bson_t *weaken_expr(const struct weakening *w, const char *key, const bson_value_t *spec) {
  bson_value_t argument;
  const char *name = spec_operator(spec, &argument);
  if (value_is_array(&argument) &&
      (strcmp(name, "$and") == 0 || (strcmp(name, "$or") == 0 && spec_count(&argument) == 1)))
    return weaken_each(w, "$and", &argument, weaken_expr);
  const bson_t *weaker = weaken_expression(w, key, spec);
  return weaker ? spec_document(w->rewrite->arena, "$expr", value_doc(weaker)) : NULL;
}

static field_weakener weaken_condition;

static const bson_t *weaken_filter(const struct weakening *w, const char *key, const bson_value_t *filter) {
  return weaken_each(w, "$and", filter, weaken_condition);
}

static bool is_positive_value(struct rewrite *r, const char *key, const bson_value_t *v) {
  return is_plain(v) || v->value_type == BSON_TYPE_REGEX;
}

static bool is_positive_operator(struct rewrite *r, const char *name, const bson_value_t *operand) {
  if (is_comparison(name)) return is_plain(operand);
  if (IS_ONE_OF(name, "$in", "$all")) return every(r, operand, is_positive_value);
  return IS_ONE_OF(name, "$regex", "$options", "$type", "$mod", "$bitsAllSet", "$bitsAllClear", "$bitsAnySet",
                   "$bitsAnyClear");
}

static const bson_t *positive_operators(const struct weakening *w, const bson_value_t *operators) {
  if (IS_ONE_OF(spec_operator(operators, NULL), "", "$ref", "$id", "$db")) return NULL;
  bson_t *kept = arena_bson(w->rewrite->arena);
  bson_iter_t it;
  for (spec_open(operators, &it); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_value_t *operand = bson_iter_value(&it);
    if (is_positive_operator(w->rewrite, name, operand)) doc_append_value(kept, name, operand);
    if (strcmp(name, "$elemMatch") != 0) continue;
    const char *first = spec_operator(operand, NULL);
    const bson_t *inner =
        *first && !condition_is_list(first) ? positive_operators(w, operand) : weaken_filter(w, name, operand);
    if (inner && rewrite_spend(w->rewrite, inner->len)) BSON_APPEND_DOCUMENT(kept, name, inner);
  }
  return bson_empty(kept) ? NULL : kept;
}

static const bson_t *weaken_condition(const struct weakening *w, const char *name, const bson_value_t *operand) {
  struct arena *a = w->rewrite->arena;
  if (IS_ONE_OF(name, "$and", "$or")) return weaken_each(w, name, operand, weaken_filter);
  if (strcmp(name, "$expr") == 0) return weaken_expr(w, name, operand);
  if (name[0] == '$' || (w->positive && path_has_position(name))) return NULL;
  if (!w->positive || is_positive_value(w->rewrite, name, operand)) return spec_document(a, name, *operand);
  const bson_t *operators = positive_operators(w, operand);
  return operators ? spec_document(a, name, value_doc(operators)) : NULL;
}

const bson_t *condition_weaken(struct rewrite *r, const struct condition *c, enum condition_kind kind) {
  return weaken_condition(&(struct weakening){r, kind == CONDITION_POSITIVE}, c->name, &c->operand);
}
