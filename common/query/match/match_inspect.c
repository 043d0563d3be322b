// Inspects a filter for the planner. It finds the equalities that the filter requires, and its normal form for explain.
#include "common/query/match/match_internal.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/query/match/implied.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

// --- equalities ---

// Returns true if the equality `n` determines the value at `path`. For example, {a: {b: 1}} determines "a.b".
static bool fixes(const struct match_node *n, const char *path, bson_value_t *out) {
  if (n->kind != MATCH_EQ) return false;
  if (strcmp(n->path, path) == 0) {
    *out = n->value;
    return true;
  }
  size_t len = strlen(n->path);
  if (!value_is_doc(&n->value) || strncmp(n->path, path, len) != 0 || path[len] != '.') return false;
  const bson_t *inside = VALUE_DOC(&n->value);
  return path_get(inside, path + len + 1, out);
}

bool match_equality(const struct match *m, const char *path, bson_value_t *out) {
  const struct match_node *root = m->root;
  if (root->kind != MATCH_AND) return fixes(root, path, out);
  // Conjunctions inside conjunctions were flattened by the parser.
  for (size_t i = 0; i < root->n; i++) {
    if (fixes(root->children[i], path, out)) return true;
  }
  return false;
}

void match_each_equality(const struct match *m, bool (*fn)(void *ctx, const char *path, const bson_value_t *v),
                         void *ctx) {
  const struct match_node *root = m->root;
  if (root->kind == MATCH_EQ) {
    fn(ctx, root->path, &root->value);
    return;
  }
  if (root->kind != MATCH_AND) return;
  for (size_t i = 0; i < root->n; i++) {
    const struct match_node *child = root->children[i];
    if (child->kind == MATCH_EQ && !fn(ctx, child->path, &child->value)) return;
  }
}

static bool has_expr(const struct match_node *n) {
  for (size_t i = 0; i < n->n; i++) {
    if (has_expr(n->children[i])) return true;
  }
  return n->kind == MATCH_EXPR && !n->samples && strcmp(n->name, "$where") != 0;
}

bool match_has_expr(const struct match *m) {
  return has_expr(m->root);
}

bool match_node_always_false(const struct match_node *n) {
  if (n->kind == MATCH_IN) return !n->n_in && !n->n_regexes;
  bool is_or = n->kind == MATCH_OR;
  if (!is_or && n->kind != MATCH_AND && n->kind != MATCH_ELEM_OBJECT && n->kind != MATCH_ELEM_VALUE)
    return n->kind == MATCH_FALSE;
  for (size_t i = 0; i < n->n; i++) {
    if (match_node_always_false(n->children[i]) != is_or) return !is_or;
  }
  return is_or;
}

bool match_always_false(const struct match *m) {
  return match_node_always_false(m->root);
}

[[nodiscard]] static bool node_fits_index(const struct match_node *n, struct error *err) {
  switch (n->kind) {
  case MATCH_AND:
  case MATCH_OR:
    for (size_t i = 0; i < n->n; i++) {
      if (!node_fits_index(n->children[i], err)) return false;
    }
    return true;
  case MATCH_EQ:
  case MATCH_LTE:
  case MATCH_LT:
  case MATCH_GT:
  case MATCH_GTE:
  case MATCH_IN:
  case MATCH_EXISTS:
  case MATCH_GEO:
  case MATCH_TYPE: return true;
  case MATCH_EXPR:
    return error_set(err, ERR_QueryFeatureNotAllowed, "$expr is not supported in the filter for a partial index");
  default: return error_set(err, ERR_CannotCreateIndex, "Expression not supported in partial index: %s", n->name);
  }
}

bool match_fits_index(const struct match *m, struct error *err) {
  return node_fits_index(m->root, err);
}

// --- normal form ---

static void describe_operator(const struct match_node *n, bson_t *out);

static int compare_nodes(const void *a, const void *b) {
  const struct match_node *x = *(const struct match_node *const *)a, *y = *(const struct match_node *const *)b;
  if (x->kind != y->kind) return x->kind < y->kind ? -1 : 1;
  int order = x->path && y->path ? strcmp(x->path, y->path) : 0;
  return order ? order : (x->place > y->place) - (x->place < y->place);
}

bool match_sort(struct match_node *n, struct error *err) {
  struct budget *b = n->runtime->budget;
  for (size_t i = 0; i < n->n; i++) {
    n->children[i]->place = i;
    if (!budget_check(b, err) || !match_sort(n->children[i], err)) return false;
  }
  return n->kind != MATCH_AND || budget_sort(b, n->children, n->n, sizeof(struct match_node *), compare_nodes, err);
}

static void describe_list(const struct match_node *n, const char *name, bson_t *out) {
  struct bson_array array = BSON_ARRAY_BEGIN(out, name);
  for (size_t i = 0; i < n->n; i++) {
    bson_t *child = BSON_ARRAY_BEGIN_DOC(&array);
    match_describe_node(n->children[i], child);
    bson_array_end_doc(&array, child);
  }
  bson_array_end(out, &array);
}

// A mask can have more bits than a reply has room for. The list then ends as soon as it is too large to be sent.
static void append_positions(const struct match_node *n, bson_t *out) {
  struct bson_array array = BSON_ARRAY_BEGIN(out, n->name);
  for (size_t i = 0; i < n->bits.n; i++) bson_array_add_value(&array, value_int32((int32_t)n->bits.positions[i]));
  for (uint32_t i = 0; i / 8 < n->bits.mask_len && array.bson->len <= DOC_MAX_BYTES; i++) {
    if (n->bits.mask[i / 8] >> i % 8 & 1) bson_array_add_value(&array, value_int32((int32_t)i));
  }
  bson_array_end(out, &array);
}

static void append_types(const struct match_node *n, bson_t *out) {
  struct bson_array array = BSON_ARRAY_BEGIN(out, n->name);
  for (int code = -1; code <= 127; code++) {
    bson_type_t type;
    if (!type_from_number(code, &type) || !(n->types & type_bit(type))) continue;
    bson_array_add_value(&array, value_int32(code));
  }
  bson_array_end(out, &array);
}

static void append_in(const struct match_node *n, bson_t *out) {
  struct bson_array array = BSON_ARRAY_BEGIN(out, "$in");
  for (size_t i = 0; i < n->n_in + n->n_regexes; i++) {
    bson_array_add_value(&array, i < n->n_in ? n->in[i] : n->regex_values[i - n->n_in]);
  }
  bson_array_end(out, &array);
}

// Describes several conditions on one path as a single document of operators.
static void describe_operators(const struct match_node *n, const char *name, bson_t *out) {
  bson_t *inside = DOC_BEGIN(out, name);
  for (size_t i = 0; i < n->n; i++) {
    const struct match_node *child = n->children[i];
    if (child->kind == MATCH_AND) {
      for (size_t k = 0; k < child->n; k++) describe_operator(child->children[k], inside);
    } else {
      describe_operator(child, inside);
    }
  }
  bson_append_document_end(out, inside);
}

// Describes the part of a condition that follows its path, such as {$gt: 5}.
static void describe_operator(const struct match_node *n, bson_t *out) {
  bson_t inside;
  switch (n->kind) {
  case MATCH_IN: append_in(n, out); return;
  case MATCH_TYPE: append_types(n, out); return;
  case MATCH_BITS: append_positions(n, out); return;
  case MATCH_NOT: describe_operators(n, "$not", out); return;
  case MATCH_ELEM_VALUE: describe_operators(n, "$elemMatch", out); return;
  case MATCH_ELEM_OBJECT:
    bson_append_document_begin(out, "$elemMatch", -1, &inside);
    match_describe_node(n->children[0], &inside);
    bson_append_document_end(out, &inside);
    return;
  case MATCH_REGEX:
    bson_append_utf8(out, "$regex", -1, n->regex_values[0].value.v_regex.regex, -1);
    if (n->regex_values[0].value.v_regex.options[0]) {
      bson_append_utf8(out, "$options", -1, n->regex_values[0].value.v_regex.options, -1);
    }
    return;
  case MATCH_FALSE:
  case MATCH_TRUE: bson_append_int32(out, n->name, -1, 1); return;
  default: doc_append_value(out, n->name, &n->value); return;
  }
}

void match_describe_node(const struct match_node *n, bson_t *out) {
  bson_t inside;
  switch (n->kind) {
  case MATCH_AND:
    if (n->n > 0) describe_list(n, "$and", out);
    return;
  case MATCH_OR: describe_list(n, "$or", out); return;
  case MATCH_NOR: describe_list(n, "$nor", out); return;
  case MATCH_EXPR:
  case MATCH_SCHEMA:
  case MATCH_TEXT:
  case MATCH_TRUE:
  case MATCH_FALSE:
    if (n->kind == MATCH_EXPR || n->kind == MATCH_SCHEMA || n->kind == MATCH_TEXT)
      doc_append_value(out, n->name, &n->value);
    else
      bson_append_int32(out, n->name, -1, 1);
    return;
  default:
    bson_append_document_begin(out, n->path, -1, &inside);
    describe_operator(n, &inside);
    bson_append_document_end(out, &inside);
  }
}

bool match_is_or(const struct match *m) {
  return m->root->kind == MATCH_OR;
}

void match_describe(const struct match *m, bson_t *out) {
  match_describe_node(m->root, out);
}
