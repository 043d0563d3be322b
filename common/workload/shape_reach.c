// Classifying a shape by a shard key, and listing the paths that it restricts.
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/query/match/bounds.h"
#include "common/query/match/implied.h"
#include "common/query/values.h"
#include "common/workload/shape.h"

// How tightly a condition binds one path.
enum bound { BOUND_NONE, BOUND_RANGE, BOUND_VALUES, BOUND_VALUE };

bool path_starts_with(const char *path, const char *prefix) {
  for (; *prefix && *path == *prefix; path++) prefix++; // either string can be megabytes long
  return !*prefix && (*path == '\0' || *path == '.');
}

// --- placeholders ---

static enum bound placeholder_bound(const char *text) {
  return strcmp(text, "?") == 0 ? BOUND_VALUE : strcmp(text, "/^?/") == 0 ? BOUND_RANGE : BOUND_NONE;
}

static const char *text_of(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, NULL) : "";
}

static bool is_comparison(const char *name) {
  return STRING_IS_ONE_OF(name, "$gt", "$gte", "$lt", "$lte");
}

static enum bound operator_bound(const bson_iter_t *it) {
  const char *name = bson_iter_key(it);
  bool in = strcmp(name, "$in") == 0;
  if (strcmp(name, "$eq") == 0 || strcmp(name, "$regex") == 0) return placeholder_bound(text_of(it));
  if (is_comparison(name)) return placeholder_bound(text_of(it)) == BOUND_VALUE ? BOUND_RANGE : BOUND_NONE;
  if (!in && strcmp(name, "$all") != 0) return BOUND_NONE;
  const bson_t *list = ITER_DOC(it);
  enum bound first = placeholder_bound(doc_str(list, "0", "?")); // an empty list counts as one value
  return in && first == BOUND_VALUE && doc_has(list, "1") ? BOUND_VALUES : first;
}

// --- $expr ---

// Treats `false` and "?" as constants.
static bool placeholder_constant(void *unused, const bson_value_t *operand, bson_value_t *out) {
  bool known = operand->value_type == BSON_TYPE_BOOL || value_equals_text(operand, "?");
  *out = known ? *operand : value_missing();
  return true;
}

// Returns the shape of the filter that a router derives from the $expr at `it`.
static const bson_t *implied_shape(struct arena *a, bson_iter_t *it) {
  return implied_filter(a, bson_iter_value(it), &(struct implied_options){placeholder_constant, .for_targeting = true},
                        NULL);
}

// --- $text ---

bool shape_searches_text(const bson_t *shape) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    const bson_t *inner = ITER_DOC(&it);
    if (strcmp(bson_iter_key(&it), "$text") == 0 || shape_searches_text(inner)) return true;
  }
  return false;
}

// --- reach ---
//
// A shape is classified by the bounds that a router derives from an example of it. The example has the shape's logical
// structure and its conditions on the key. Its values do not contradict each other: an equality is with 1, a list is
// [1, 2], and a range contains both. An empty list on any field adds $alwaysFalse.

enum { MOST_CONDITIONS = 8000 }; // classification cannot yield, so the beginning of a huge shape represents it

struct example {
  struct arena *arena;
  const struct shard_key *key;
  size_t conditions;
  bool searches_text; // a router then uses only an equality on the whole key, outside $expr
  bool ignores_empty_lists;
};

// The position of a condition in the shape.
enum { IN_ALTERNATIVE = 1, IN_EXPRESSION = 2 };

static void add_condition(struct example *x, const char *path, enum bound bound, unsigned position, bson_t *out) {
  // Equality with a whole document also fixes the fields inside it.
  bool fixes_inside = bound == BOUND_VALUE && position != (IN_ALTERNATIVE | IN_EXPRESSION);
  for (size_t i = 0; bound != BOUND_NONE && i < x->key->n && x->conditions < MOST_CONDITIONS; i++) {
    const char *field = x->key->paths[i];
    if (fixes_inside ? !path_starts_with(field, path) : strcmp(field, path) != 0) continue;
    x->conditions++;
    if (bound == BOUND_RANGE)
      BCON_APPEND(out, BCON_UTF8(field), "{", "$gt", BCON_INT32(0), "}");
    else if (bound == BOUND_VALUES || (position & IN_ALTERNATIVE)) // the branches of an $or can have different values
      BCON_APPEND(out, BCON_UTF8(field), "{", "$in", "[", BCON_INT32(1), BCON_INT32(2), "]", "}");
    else
      BSON_APPEND_INT32(out, field, 1);
  }
}

// Returns whether the element is a chain of single elements that ends in $exists, as in $not: {$exists: "?"}. Such a
// condition is its own example, because the placeholder counts as true.
static bool only_tests_existence(const bson_iter_t *it) {
  const char *name = bson_iter_key(it);
  bson_iter_t only;
  if (name[0] == '$' && strcmp(name, "$not") != 0 && strcmp(name, "$nor") != 0) return !strcmp(name, "$exists");
  const bson_t *inner = ITER_DOC(it);
  return bson_count_keys(inner) == 1 && doc_first(inner, &only) && only_tests_existence(&only);
}

// Returns whether the condition is $alwaysFalse, or requires a value from an empty list.
static bool matches_nothing(const bson_iter_t *it) {
  const char *name = bson_iter_key(it);
  const bson_t *inner = ITER_DOC(it);
  if (!strcmp(name, "$in") || !strcmp(name, "$all")) return bson_empty(inner);
  if (name[0] == '$' && strcmp(name, "$elemMatch") != 0) return !strcmp(name, "$alwaysFalse");
  for (bson_iter_t each = doc_iter(inner); bson_iter_next(&each);)
    if (matches_nothing(&each)) return true;
  return false;
}

static void add_field(struct example *x, const bson_iter_t *it, unsigned position, bson_t *out) {
  const char *path = bson_iter_key(it);
  add_condition(x, path, placeholder_bound(text_of(it)), position, out);
  for (bson_iter_t each = iter_children(it); bson_iter_next(&each);) {
    add_condition(x, path, operator_bound(&each), position, out);
    if (!doc_has(x->key->pattern, path) || !only_tests_existence(&each) || x->conditions++ >= MOST_CONDITIONS) continue;
    bson_t *copy = DOC_BEGIN(out, path);
    doc_append_iter(copy, NULL, &each);
    bson_append_document_end(out, copy);
  }
}

static void add_example(struct example *x, const bson_t *shape, unsigned position, bson_t *out);

static void add_alternatives(struct example *x, const bson_t *branches, unsigned position, bson_t *out) {
  __attribute__((cleanup(bson_destroy))) bson_t all = BSON_INITIALIZER;
  struct bson_array list = {.bson = &all};
  for (bson_iter_t it = doc_iter(branches); bson_iter_next(&it) && x->conditions < MOST_CONDITIONS / 2;) {
    const bson_t *branch = ITER_DOC(&it);
    bson_t *example = BSON_ARRAY_BEGIN_DOC(&list);
    add_example(x, branch, position | IN_ALTERNATIVE, example);
    bool is_empty = bson_empty(example);
    bson_array_end_doc(&list, example);
    if (is_empty) return;
  }
  if (list.n > 0) BSON_APPEND_ARRAY(out, "$or", &all);
}

// Appends the conditions to `out`, in which a name may occur several times.
static void add_example(struct example *x, const bson_t *shape, unsigned position, bson_t *out) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_t *branches = ITER_DOC(&it);
    if (!x->ignores_empty_lists && matches_nothing(&it) && x->conditions++ < MOST_CONDITIONS) {
      BSON_APPEND_INT32(out, "$alwaysFalse", 1);
    } else if (name[0] != '$') {
      add_field(x, &it, position, out);
    } else if (!strcmp(name, "$or") && doc_has(branches, "1")) {
      add_alternatives(x, branches, position, out);
    } else if (!strcmp(name, "$or") || !strcmp(name, "$and")) {
      for (bson_iter_t each = doc_iter(branches); bson_iter_next(&each);) {
        const bson_t *branch = ITER_DOC(&each);
        add_example(x, branch, position, out);
      }
    } else if (!strcmp(name, "$expr")) {
      if (!x->searches_text) add_example(x, implied_shape(x->arena, &it), position | IN_EXPRESSION, out);
    } else if (only_tests_existence(&it) && x->conditions++ < MOST_CONDITIONS) {
      doc_append_iter(out, NULL, &it);
    }
  }
}

// Returns NULL if the example has no conditions.
static const struct match *parse_example(struct example x, const bson_t *shape) {
  bson_t *example = arena_bson(x.arena);
  add_example(&x, shape, 0, example);
  return bson_empty(example) ? NULL : match_parse_for_targeting(x.arena, example, NULL, NULL);
}

enum reach shape_reach(const bson_t *shape, const struct shard_key *key) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct example x = {a, key, .searches_text = shape_searches_text(shape)};
  const struct match *m = parse_example(x, shape);
  struct index_bounds bounds;
  const bson_t *fixed;
  if (m == NULL || match_always_false(m)) return REACH_NO_KEY;
  if (x.searches_text) return shard_key_of_filter(key, a, m, &fixed) ? REACH_ONE_KEY : REACH_NO_KEY;
  if (!bounds_build(a, m, key->pattern, false, &bounds)) return REACH_NO_KEY;
  return bounds.all_points ? REACH_ONE_KEY : REACH_SEVERAL_KEYS;
}

bool shape_restricts_key(const bson_t *shape, const struct shard_key *key) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct match *m = parse_example((struct example){a, key, .ignores_empty_lists = true}, shape);
  struct index_bounds bounds;
  return m != NULL && bounds_build(a, m, key->pattern, false, &bounds);
}

bool shape_always_false(const bson_t *shape) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct match *m = parse_example((struct example){a, &(struct shard_key){.pattern = arena_bson(a)}}, shape);
  return m != NULL && match_always_false(m);
}

// --- equalities and ranges ---

struct visitor {
  void (*fn)(void *ctx, const char *path);
  void *ctx;
  enum bound least, most; // only the paths of conditions within these bounds are reported
  bool enters_alternatives;
  bool identifies; // see shape_each_identifying_path()
};

static void report(const struct visitor *v, const char *path, enum bound bound) {
  if (bound >= v->least && bound <= v->most) v->fn(v->ctx, path);
}

static bool is_identifying_value(const char *text) {
  return !strcmp(text, "?") || !strcmp(text, "?unbounded");
}

static void identify_expression(const struct visitor *v, const bson_iter_t *expression) {
  bson_t operands;
  const bson_t *doc = ITER_DOC(expression);
  if (doc_doc(doc, "$and", &operands)) {
    for (bson_iter_t it = doc_iter(&operands); bson_iter_next(&it);) identify_expression(v, &it);
  } else if (doc_doc(doc, "$eq", &operands)) {
    const char *left = doc_str(&operands, "0", ""), *right = doc_str(&operands, "1", "");
    const char *path = is_identifying_value(right) ? left : is_identifying_value(left) ? right : "";
    if (path[0] == '$') v->fn(v->ctx, path + 1);
  }
}

static void visit(const struct visitor *v, const bson_t *shape) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_t *inner = ITER_DOC(&it);
    if (name[0] != '$') {
      report(v, name, placeholder_bound(text_of(&it)));
      for (bson_iter_t each = doc_iter(inner); bson_iter_next(&each);) report(v, name, operator_bound(&each));
    } else if (!strcmp(name, "$and") || (!strcmp(name, "$or") && (v->enters_alternatives || !doc_has(inner, "1")))) {
      for (bson_iter_t each = doc_iter(inner); bson_iter_next(&each);) {
        const bson_t *branch = ITER_DOC(&each);
        visit(v, branch);
      }
    } else if (!strcmp(name, "$expr") && v->identifies) {
      identify_expression(v, &it);
    } else if (!strcmp(name, "$expr")) {
      __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
      visit(v, implied_shape(a, &it));
    }
  }
}

void shape_each_equality(const bson_t *shape, void (*fn)(void *ctx, const char *path), void *ctx) {
  visit(&(struct visitor){fn, ctx, BOUND_VALUES, BOUND_VALUE, .enters_alternatives = true}, shape);
}

void shape_each_identifying_path(const bson_t *shape, void (*fn)(void *ctx, const char *path), void *ctx) {
  visit(&(struct visitor){fn, ctx, BOUND_VALUES, BOUND_VALUE, .enters_alternatives = true, .identifies = true}, shape);
}

void shape_each_range(const bson_t *shape, void (*fn)(void *ctx, const char *path), void *ctx) {
  visit(&(struct visitor){fn, ctx, BOUND_RANGE, BOUND_RANGE}, shape);
}

struct fixed_fields {
  const struct shard_key *key;
  uint64_t fields; // bit i stands for field i of the key
};

static void fix_fields(void *ctx, const char *path) {
  struct fixed_fields *f = ctx;
  for (size_t i = 0; i < f->key->n; i++) f->fields |= (uint64_t)path_starts_with(f->key->paths[i], path) << i;
}

size_t shape_fixed_fields(const bson_t *shape, const struct shard_key *key) {
  struct fixed_fields f = {.key = key};
  visit(&(struct visitor){fix_fields, &f, BOUND_VALUE, BOUND_VALUE}, shape);
  return (size_t)__builtin_ctzll(~f.fields);
}

// Finds the value of `x`, {$eq: x} or {$in: [x]}.
static bool required_value(bson_iter_t *condition, bson_value_t *out) {
  bson_t list;
  bson_iter_t first;
  const bson_t *operators = ITER_DOC(condition);
  if (BSON_ITER_HOLDS_ARRAY(condition) || BSON_ITER_HOLDS_REGEX(condition)) return false;
  if (!doc_first(operators, &first) || bson_iter_key(&first)[0] != '$') {
    *out = *bson_iter_value(condition);
    return true;
  }
  return doc_value(operators, "$eq", out) ||
         (doc_doc(operators, "$in", &list) && !doc_has(&list, "1") && doc_value(&list, "0", out));
}

bool filter_equality(const bson_t *filter, const char *path, bson_value_t *out) {
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "$and") == 0) {
      for (bson_iter_t each = iter_children(&it); bson_iter_next(&each);) {
        const bson_t *doc = ITER_DOC(&each);
        if (filter_equality(doc, path, out)) return true;
      }
    } else if (path_starts_with(path, name) && required_value(&it, out)) {
      const char *rest = path + strlen(name);
      if (*rest == '\0') return true;
      if (out->value_type != BSON_TYPE_DOCUMENT) continue;
      const bson_t *doc = VALUE_DOC(out);
      if (path_get(doc, rest + 1, out)) return true;
    }
  }
  return false;
}
