// Parses projections into a tree of fields.
#include "common/bson/field_subset.h"
#include "common/query/projection_internal.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/arena_map.h"
#include "common/bson/path.h"
#include "common/bson/path.h"
#include "common/query/path_value.h"
#include "common/query/type_names.h"
#include "common/query/values.h"
#include "common/query/variables.h"

struct parser {
  struct arena *arena;
  struct projection *out;
  struct variables *vars;
  const struct match_options *options;
  bool find;    // $slice, $elemMatch and "a.$" are allowed
  bool decided; // the mode is fixed by a field other than _id
  bool id_excluded;
  bool id_included;
  bool elem_match; // has an $elemMatch, which fits either mode and by itself implies inclusion
  struct error *err;
};

struct projection_node *projection_child(const struct projection_node *n, const char *name, size_t len) {
  if (n->places) {
    size_t place = (size_t)(uintptr_t)map_get(n->places, name, len);
    return place ? n->children[place - 1] : NULL;
  }
  for (size_t i = 0; i < n->n; i++) {
    const char *candidate = n->children[i]->name;
    size_t same = 0;
    while (same < len && candidate[same] && candidate[same] == name[same]) same++;
    if (same == len && !candidate[len]) return n->children[i];
  }
  return NULL;
}

// Indexes the children in a map once there are many, because a projection may have 100,000 fields.
static void remember_place(struct arena *a, struct projection_node *n, size_t i) {
  enum { MANY = 16 };
  if (i + 1 < MANY) return;
  if (!n->places) {
    n->places = map_in_arena(a);
    for (size_t k = 0; k < i; k++) {
      map_puts(n->places, n->children[k]->name, (void *)(uintptr_t)(k + 1)); // NOLINT(performance-no-int-to-ptr)
    }
  }
  map_puts(n->places, n->children[i]->name, (void *)(uintptr_t)(i + 1)); // NOLINT(performance-no-int-to-ptr)
}

static struct projection_node *add_child(struct parser *p, struct projection_node *to, const char *name, size_t len) {
  if ((to->n & (to->n + 1)) == 0) { // the array is full whenever n is 2^k - 1
    struct projection_node **grown = arena_alloc(p->arena, (2 * to->n + 1) * sizeof(struct projection_node *));
    if (to->n) memcpy(grown, to->children, to->n * sizeof(struct projection_node *));
    to->children = grown;
  }
  struct projection_node *child = arena_zalloc(p->arena, sizeof *child);
  child->name = arena_strndup(p->arena, name, len);
  child->place = to->n;
  to->hashes |= UINT64_C(1) << field_name_hash(child->name, len);
  to->children[to->n++] = child;
  remember_place(p->arena, to, child->place);
  return child;
}

static bool collision(struct parser *p, const char *path, const char *at, const char *rest) {
  if (p->out->mode == PROJECT_ADD) {
    return error_set(p->err, 40176,
                     "specification contains two conflicting paths. Cannot specify both '%s' and '%s': %s", path, at,
                     doc_text(p->arena, p->out->spec));
  }
  if (!rest) return error_set(p->err, 31250, "Path collision at %s", path);
  return error_set(p->err, 31249, "Path collision at %s remaining portion %s", path, rest);
}

// Creates the leaf for a dotted path below `from`. Fails if the path collides with an earlier one.
static struct projection_node *leaf_at(struct parser *p, struct projection_node *from, const char *path) {
  if (!path_check(path, p->err)) return NULL;
  for (const char *at = path;;) {
    size_t len = strcspn(at, ".");
    struct projection_node *child = projection_child(from, at, len);
    bool last = !at[len];
    if (child && (last || child->kind != NODE_NESTED)) {
      collision(p, path, arena_strndup(p->arena, path, (size_t)(at - path) + len), last ? NULL : strchr(path, '.') + 1);
      return NULL;
    }
    if (!child) child = add_child(p, from, at, len);
    if (last) return child;
    from = child;
    at += len + 1;
  }
}

// Sets the mode from the first field that includes or excludes, and rejects a later field of the opposite mode.
static bool decide(struct parser *p, enum projection_mode mode, const char *path) {
  if (!p->decided) {
    p->decided = true;
    p->out->mode = mode;
    return true;
  }
  if (p->out->mode == mode) return true;
  if (mode == PROJECT_EXCLUDE) {
    return error_set(p->err, 31254, "Cannot do exclusion on field %s in inclusion projection", path);
  }
  return error_set(p->err, 31253, "Cannot do inclusion on field %s in exclusion projection", path);
}

static bool is_boolean_like(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_BOOL || value_is_number(v);
}

// Returns true for a field path, and for a constant that fits into a result.
static bool keeps_depth(const struct expression *expr, const bson_value_t *spec) {
  bson_value_t v;
  if (!expression_is_constant(expr, &v)) return value_is_string(spec) && strncmp(spec->value.v_utf8.str, "$$", 2) != 0;
  return (value_is_doc(&v) || value_is_array(&v)) &&
         doc_nests_within(v.value.v_doc.data, v.value.v_doc.data_len, DOC_MAX_RESULT_DEPTH - 1);
}

static bool compute(struct parser *p, struct projection_node *from, const char *path, const bson_value_t *v) {
  struct expression *expr = expression_parse(p->arena, v, p->vars, p->err);
  struct projection_node *leaf = expr ? leaf_at(p, from, path) : NULL;
  if (!leaf) return false;
  leaf->kind = NODE_COMPUTED;
  leaf->expr = expr;
  leaf->keeps_depth = keeps_depth(expr, v);
  p->out->simple = false;
  return true;
}

static bool add_computed(struct parser *p, struct projection_node *from, const char *path, const char *full,
                         const bson_value_t *v) {
  if (p->out->mode != PROJECT_ADD) {
    if (p->decided && p->out->mode == PROJECT_EXCLUDE) {
      if (value_is_doc(v))
        return error_set(p->err, 31252, "Cannot use expression other than $meta in exclusion projection");
      return leaf_at(p, from, path) &&
             error_set(p->err, 31310, "Cannot use an expression %s: %s in an exclusion projection", full,
                       value_text(p->arena, v));
    }
    if (!decide(p, PROJECT_INCLUDE, full)) return false;
    if (strcmp(full, "_id") == 0) p->id_included = true;
  }
  return compute(p, from, path, v);
}

// --- find's own operators ---

// Reads {$slice: n} or {$slice: [skip, limit]}. Returns false for any other form, which is then the $slice expression.
static bool read_slice(const bson_value_t *arg, int64_t *skip, int64_t *limit) {
  bson_iter_t it;
  *skip = 0;
  if (value_is_number(arg)) {
    *limit = value_i64(arg);
    return true;
  }
  if (!value_is_array(arg) || !value_iter(arg, &it) || !bson_iter_next(&it) || !iter_is_number(&it)) return false;
  *skip = iter_i64(&it);
  if (!bson_iter_next(&it) || !iter_is_number(&it)) return false;
  *limit = iter_i64(&it);
  return *limit > 0 && !bson_iter_next(&it);
}

static bool add_slice(struct parser *p, struct projection_node *from, const char *path, int64_t skip, int64_t limit) {
  struct projection_node *leaf = leaf_at(p, from, path);
  if (!leaf) return false;
  leaf->kind = NODE_SLICE;
  leaf->skip = skip;
  leaf->limit = limit;
  p->out->simple = false;
  return true;
}

// If the path of a $slice collides, the operator is parsed as the expression, and the first error in that form is
// reported.
static bool refuse_slice(struct parser *p, struct projection_node *from, const char *path, const char *full,
                         const bson_value_t *v) {
  p->vars->fails_late = true;
  return add_computed(p, from, path, full, v);
}

static bool add_elem_match(struct parser *p, struct projection_node *from, const char *path, const char *full,
                           const bson_value_t *arg) {
  if (strchr(full, '.')) return error_set(p->err, 31275, "Cannot use $elemMatch projection on a nested field.");
  if (!value_is_doc(arg))
    return error_set(p->err, 31274, "elemMatch: Invalid argument, object required, but got %s",
                     type_name(arg->value_type));
  struct projection_node *leaf = leaf_at(p, from, path);
  if (!leaf) return false;
  leaf->kind = NODE_ELEM_MATCH;
  p->elem_match = true;
  p->out->simple = false;
  // {"": [v]} is matched against {"": {$elemMatch: arg}}, an element at a time.
  bson_t *filter = arena_bson(p->arena), operators;
  bson_append_document_begin(filter, "", 0, &operators);
  doc_append_value(&operators, "$elemMatch", arg);
  bson_append_document_end(filter, &operators);
  leaf->match = match_parse(p->arena, filter, p->options, p->err);
  return leaf->match != NULL;
}

static bool add_positional(struct parser *p, struct projection_node *from, const char *path, const bson_value_t *v) {
  size_t len = strlen(path);
  if (!is_boolean_like(v)) {
    return error_set(p->err, 31271, "positional projection cannot be used with an expression or sub object");
  }
  if (!value_truthy(v)) {
    return error_set(p->err, 31395, "positional projection cannot be used with exclusion");
  }
  if (p->out->positional) {
    return error_set(p->err, 31276, "Cannot specify more than one positional projection per query.");
  }
  if (!p->out->match) {
    return error_set(p->err, 51246, "positional operator '.$' requires a query");
  }
  if (match_has_expr(p->out->match)) {
    return error_set(p->err, ERR_QueryFeatureNotAllowed, "$expr is not allowed in this context");
  }
  if (!decide(p, PROJECT_INCLUDE, path)) return false;
  struct projection_node *leaf = leaf_at(p, from, arena_strndup(p->arena, path, len - 2));
  if (!leaf) return false;
  leaf->kind = NODE_INCLUDE;
  p->out->positional = arena_strndup(p->arena, path, len - 2);
  p->out->simple = false;
  return true;
}

// --- the specification ---

static bool add_field(struct parser *p, struct projection_node *from, const char *path, const char *full,
                      const bson_value_t *v);

// Adds the fields of a nested specification. For example, {a: {b: 1, c: 0}} refers to a.b and a.c.
static bool add_nested(struct parser *p, struct projection_node *from, const char *path, const char *full,
                       const bson_value_t *v) {
  size_t n = 0;
  struct projection_node *node = from;
  if (!path_check(path, p->err)) return false;
  for (const char *at = path; *at;) { // find or create the inner node, which several fields may share
    size_t len = strcspn(at, ".");
    struct projection_node *child = projection_child(node, at, len);
    if (child && child->kind != NODE_NESTED) return collision(p, full, full, NULL);
    node = child ? child : add_child(p, node, at, len);
    at += len + (at[len] == '.');
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n++) {
    const char *name = bson_iter_key(&it);
    const char *below = arena_printf(p->arena, "%s.%s", full, name);
    if (!add_field(p, node, name, below, bson_iter_value(&it))) return false;
  }
  return n || error_set(p->err, 51270, "Invalid empty sub-projection: %s", path);
}

// Adds a $meta field. Unlike other computed fields, it can be combined with either mode.
static bool add_meta(struct parser *p, struct projection_node *from, const char *path, const char *full,
                     const bson_value_t *v) {
  bool included = !p->find && p->out->mode != PROJECT_ADD && !(p->decided && p->out->mode == PROJECT_EXCLUDE);
  if (included && !decide(p, PROJECT_INCLUDE, full)) return false;
  return compute(p, from, path, v);
}

static bool add_operator(struct parser *p, struct projection_node *from, const char *path, const char *full,
                         const bson_value_t *v) {
  bson_iter_t it = value_elements(v);
  bson_iter_next(&it);
  const char *name = bson_iter_key(&it);
  bool own = p->find && p->out->mode != PROJECT_ADD;
  if (strcmp(name, "$meta") == 0) {
    return add_meta(p, from, path, full, v);
  }
  int64_t skip, limit;
  if (own && strcmp(name, "$slice") == 0 && read_slice(bson_iter_value(&it), &skip, &limit))
    return add_slice(p, from, path, skip, limit) || refuse_slice(p, from, path, full, v);
  if (own && strcmp(name, "$elemMatch") == 0) return add_elem_match(p, from, path, full, bson_iter_value(&it));
  if (p->out->mode != PROJECT_ADD && strcmp(name, "$elemMatch") == 0) {
    return error_set(p->err, ERR_InvalidPipelineOperator, "Cannot use $elemMatch in this context");
  }
  if (p->out->mode != PROJECT_ADD && !expression_is_operator(name)) {
    return error_set(p->err, 31325, "Unknown expression %s", name);
  }
  return add_computed(p, from, path, full, v);
}

// In a projection, but not in $addFields, an object may begin with a field of a DBRef.
static bool names_operator(const struct parser *p, const char *name) {
  return name[0] == '$' && (p->out->mode == PROJECT_ADD || !path_check(name, NULL));
}

static bool add_flag(struct parser *p, struct projection_node *from, const char *path, const char *full, bool include) {
  struct projection_node *leaf = leaf_at(p, from, path);
  if (!leaf) return false;
  leaf->kind = include ? NODE_INCLUDE : NODE_EXCLUDE;
  if (strcmp(full, "_id") == 0) {
    p->id_excluded = !include;
    p->id_included = include;
    return true;
  }
  return decide(p, include ? PROJECT_INCLUDE : PROJECT_EXCLUDE, full);
}

static bool add_field(struct parser *p, struct projection_node *from, const char *path, const char *full,
                      const bson_value_t *v) {
  size_t len = strlen(path);
  if (!budget_check(p->out->budget, p->err) || !path_fits(full, p->err)) return false;
  if (len > 2 && strcmp(path + len - 2, ".$") == 0 && p->out->mode != PROJECT_ADD) {
    return p->find ? add_positional(p, from, path, v)
                   : error_set(p->err, 31324, "Cannot use positional projection in aggregation projection");
  }
  if (p->find && strstr(path, ".$.")) {
    return error_set(p->err, 31394,
                     "As of 4.4, it's illegal to specify positional operator in the middle of a path."
                     "Positional projection may only be used at the end, for example: a.b.$. If the query previously "
                     "used a form like a.b.$.d, remove the parts following the '$' and the results will be "
                     "equivalent.");
  }
  if (p->out->mode != PROJECT_ADD && is_boolean_like(v)) return add_flag(p, from, path, full, value_truthy(v));
  if (value_is_doc(v)) {
    bson_iter_t it;
    bool empty = !value_iter(v, &it) || !bson_iter_next(&it);
    if (!empty && names_operator(p, bson_iter_key(&it))) return add_operator(p, from, path, full, v);
    if (!empty || p->out->mode != PROJECT_ADD) return add_nested(p, from, path, full, v);
  }
  return add_computed(p, from, path, full, v);
}

// Sets `adds` in each node that is or contains a computed field, and returns that flag.
static bool mark_adds(struct projection_node *n) {
  n->adds = n->kind == NODE_COMPUTED || n->kind == NODE_ELEM_MATCH;
  for (size_t i = 0; i < n->n; i++) n->adds |= mark_adds(n->children[i]);
  return n->adds;
}

[[nodiscard]] static bool parse_fields(struct parser *p, struct error *err) {
  for (bson_iter_t it = doc_iter(p->out->spec); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    if (!add_field(p, p->out->root, path, path, bson_iter_value(&it))) return false;
  }
  if (!p->decided && p->out->mode != PROJECT_ADD) {
    // No field has fixed the mode. An included _id or an $elemMatch implies inclusion. Otherwise, as with $slice alone,
    // all other fields are kept.
    p->out->mode = p->id_included || p->elem_match ? PROJECT_INCLUDE : PROJECT_EXCLUDE;
  }
  bool mentions_id = p->id_excluded || p->id_included || projection_child(p->out->root, "_id", 3);
  if (p->out->mode == PROJECT_INCLUDE && !mentions_id) add_child(p, p->out->root, "_id", 3)->kind = NODE_INCLUDE;
  mark_adds(p->out->root);
  return true;
}

[[nodiscard]] static struct parser parser_new(struct arena *a, const bson_t *spec, struct variables *vars,
                                              struct error *err) {
  struct parser p = {.arena = a, .vars = vars, .err = err};
  p.out = arena_zalloc(a, sizeof *p.out);
  p.out->root = arena_zalloc(a, sizeof *p.out->root);
  p.out->spec = doc_copy(a, spec);
  p.out->simple = true;
  p.out->mode = PROJECT_EXCLUDE;
  p.out->budget = vars ? variables_budget(vars) : NULL;
  return p;
}

struct projection *projection_parse(struct arena *a, const bson_t *spec, bool find, const struct match *m,
                                    const struct match_options *o, struct error *err) {
  int64_t now = o && o->now_ms ? o->now_ms : clock_wall_ms();
  struct variables *vars = variables_new(a, o ? o->let : NULL, now, err);
  if (!vars) return NULL;
  variables_spend_from(vars, o ? o->budget : NULL);
  variables_collate(vars, o ? o->collation : NULL);
  variables_describe_by(vars, o ? o->metadata : NULL);
  if (!find) return projection_parse_stage(a, spec, vars, err);
  struct parser p = parser_new(a, spec, vars, err);
  p.find = true;
  p.options = o;
  p.out->match = m;
  if (!parse_fields(&p, err)) return NULL;
  if (p.elem_match && p.out->positional)
    return error_null(err, 31255, "Cannot specify positional operator and $elemMatch.");
  return p.out;
}

struct projection *projection_parse_stage(struct arena *a, const bson_t *spec, struct variables *vars,
                                          struct error *err) {
  struct parser p = parser_new(a, spec, vars, err);
  if (bson_empty(spec))
    return error_null(err, 51272,
                      "Invalid $project :: caused by :: projection specification must have at least one field");
  return parse_fields(&p, err) ? p.out : NULL;
}

struct projection *projection_parse_add(struct arena *a, const bson_t *spec, struct variables *vars,
                                        struct error *err) {
  struct parser p = parser_new(a, spec, vars, err);
  p.out->mode = PROJECT_ADD;
  p.decided = true;
  return parse_fields(&p, err) ? p.out : NULL;
}

[[nodiscard]] static bool add_unset(bson_t *fields, const bson_value_t *path, struct error *err) {
  if (string_has_nul(path)) return error_set(err, 9527900, "a path of $unset may not contain a NUL byte");
  return bson_append_int32(fields, path->value.v_utf8.str, -1, 0);
}

struct projection *projection_parse_unset(struct arena *a, const bson_value_t *spec, struct variables *vars,
                                          struct error *err) {
  bson_t *fields = arena_bson(a);
  if (value_is_string(spec)) {
    if (!add_unset(fields, spec, err)) return NULL;
  } else if (value_is_array(spec)) {
    for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
      if (!BSON_ITER_HOLDS_UTF8(&it))
        return error_null(err, 31120,
                          "$unset specification must be a string or an array containing only string values");
      if (!add_unset(fields, bson_iter_value(&it), err)) return NULL;
    }
  } else {
    return error_null(err, 31002, "$unset specification must be a string or an array");
  }
  if (bson_empty(fields))
    return error_null(err, 31119, "$unset specification must be a string or an array with at least one field");
  struct parser p = parser_new(a, fields, vars, err);
  return parse_fields(&p, err) ? p.out : NULL;
}

bool projection_is_positional(const struct projection *p) {
  return p->positional != NULL;
}

bool projection_evaluates(const struct projection *p) {
  return !p->simple;
}

bool projection_covered_by(const struct projection *p, const bson_t *pattern) {
  if (p->mode != PROJECT_INCLUDE || !p->simple) return false;
  bson_iter_t it = doc_iter(p->spec);
  bool id_said = false;
  while (bson_iter_next(&it)) {
    if (!is_boolean_like(bson_iter_value(&it))) return false; // nested fields
    id_said |= strcmp(bson_iter_key(&it), "_id") == 0;
    if (value_truthy(bson_iter_value(&it)) && !doc_has(pattern, bson_iter_key(&it))) return false;
  }
  return id_said || doc_has(pattern, "_id");
}
