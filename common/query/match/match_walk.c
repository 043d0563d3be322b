// Evaluates a filter by walking each path through documents and arrays, and testing the values that it reaches.
//
// The walk follows MongoDB's rules:
//
// - At an array in the middle of a path, each element that is a document is searched for the rest of the path. A
//   numeric component also selects the element with that index.
// - If the path ends at an array, its elements are tested first, and the array itself last. An element that the last
//   component selects by its index is tested only as a whole.
// - A field is tested as missing (NULL) if a document lacks it, or if the path runs into a scalar. An array without a
//   suitable element yields nothing to test.
#include "common/query/match/match_internal.h"

#include "common/bson/elements.h"
#include "common/query/values.h"

// The document or value against which a node is evaluated.
struct subject {
  enum { OF_DOCUMENT, OF_VALUE, OF_BOUND } mode;
  const uint8_t *data; // OF_DOCUMENT
  size_t len;
  // With OF_VALUE, the value is tested as a whole. With OF_BOUND, it stands for the first component of each path.
  const bson_value_t *value;
  // OF_DOCUMENT: the last field that a condition has found. A range or a list of alternatives names one field repeatedly.
  struct path_part found;
  bson_value_t found_value;
};

static bool evaluate(const struct match_node *n, struct subject *s, int *position);
static bool walk_doc(const struct match_node *n, size_t part, const uint8_t *data, size_t len, int *position);

// Tests one element of an array against an $elemMatch.
static bool element_matches(const struct match_node *n, const bson_value_t *v) {
  struct subject s = {.mode = OF_VALUE, .value = v};
  if (n->kind == MATCH_ELEM_OBJECT) {
    if (!value_is_doc(v) && !value_is_array(v)) return false;
    s = (struct subject){.mode = OF_DOCUMENT, .data = v->value.v_doc.data, .len = v->value.v_doc.data_len};
  }
  for (size_t i = 0; i < n->n; i++) {
    if (!evaluate(n->children[i], &s, NULL)) return false;
  }
  return true;
}

static bool elem_match(const struct match_node *n, const bson_value_t *v, int *position) {
  if (!v || !value_is_array(v)) return false;
  int i = 0;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it) && match_spend(n->runtime); i++) {
    if (!element_matches(n, bson_iter_value(&it))) continue;
    if (position) *position = i;
    return true;
  }
  return false;
}

static bool is_elem_match(const struct match_node *n) {
  return n->kind == MATCH_ELEM_OBJECT || n->kind == MATCH_ELEM_VALUE;
}

// Tests the value at the end of the path as a whole.
static bool test_value(const struct match_node *n, const bson_value_t *v, int *position) {
  return is_elem_match(n) ? elem_match(n, v, position) : n->test(n, v);
}

// Tests the value that a field name has reached at the end of the path. If it is an array, its elements are tested too.
static bool test_leaf(const struct match_node *n, const bson_value_t *v, int *position) {
  // $elemMatch and $size apply to the array itself, and the elements cannot change the result of $exists.
  bool looks_into = !is_elem_match(n) && n->kind != MATCH_SIZE && n->kind != MATCH_EXISTS;
  if (looks_into && value_is_array(v)) {
    struct elements e = elements_in(v->value.v_doc.data, v->value.v_doc.data_len);
    bson_value_t element;
    for (int i = 0; elements_next(&e) && elements_value(&e, &element) && match_spend(n->runtime); i++) {
      if (!n->test(n, &element)) continue;
      if (position) *position = i;
      return true;
    }
  }
  if (n->kind == MATCH_EXISTS && position && value_is_array(v) && v->value.v_doc.data_len > 5) *position = 0;
  return test_value(n, v, position);
}

// Continues the walk at an element that a numeric component has selected.
static bool walk_index(const struct match_node *n, size_t part, const bson_value_t *v, int *position);

static bool walk_array(const struct match_node *n, size_t part, const bson_value_t *array, int *position) {
  int i = 0;
  int64_t index = n->parts[part].index;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it) && match_spend(n->runtime); i++) {
    bool document = BSON_ITER_HOLDS_DOCUMENT(&it);
    if (!document && i != index) continue;
    const bson_value_t *v = bson_iter_value(&it);
    if (document && walk_doc(n, part, v->value.v_doc.data, v->value.v_doc.data_len, position)) {
      // With nested arrays, the position is that in the outermost array that was traversed.
      if (position) *position = i;
      return true;
    }
    if (i == index && walk_index(n, part, v, position)) return true;
  }
  return false;
}

static bool walk_index(const struct match_node *n, size_t part, const bson_value_t *v, int *position) {
  // An element that the path selects by its index is not reported in *position.
  if (part + 1 == n->n_parts) return test_value(n, v, position);
  if (value_is_doc(v)) return walk_doc(n, part + 1, v->value.v_doc.data, v->value.v_doc.data_len, position);
  return value_is_array(v) && walk_array(n, part + 1, v, position);
}

// Continues the walk at `v`, which is the value of the field that component part - 1 names.
static bool walk_value(const struct match_node *n, size_t part, const bson_value_t *v, int *position) {
  if (part == n->n_parts) return test_leaf(n, v, position);
  if (value_is_doc(v)) return walk_doc(n, part, v->value.v_doc.data, v->value.v_doc.data_len, position);
  if (value_is_array(v)) return walk_array(n, part, v, position);
  return test_value(n, NULL, position);
}

static bool walk_doc(const struct match_node *n, size_t part, const uint8_t *data, size_t len, int *position) {
  struct elements e = elements_in(data, len);
  bson_value_t v;
  if (!elements_find(&e, n->parts[part].name, n->parts[part].len) || !elements_value(&e, &v))
    return test_value(n, NULL, position);
  return walk_value(n, part + 1, &v, position);
}

static bool evaluate_expr(const struct match_node *n, const struct subject *s) {
  if (s->mode != OF_DOCUMENT) return false;
  struct match_runtime *r = n->runtime;
  (void)match_scratch(r);
  const bson_t *doc = arena_bson_view(r->scratch, s->data, s->len);
  bson_value_t result;
  struct error *failure = r->failure.code ? NULL : &r->failure;
  bool ok = expression_eval(n->expr, r->scratch, doc, &result, failure);
  if (!ok && r->budget && r->budget->left <= 0) r->interrupted = true; // the budget has ended the evaluation
  bool truthy = ok && !value_is_nullish(&result) && value_truthy(&result);
  arena_reset(r->scratch);
  return truthy;
}

static bool evaluate_schema(const struct match_node *n, const struct subject *s) {
  if (s->mode != OF_DOCUMENT) return false;
  bson_value_t doc = value_raw(BSON_TYPE_DOCUMENT, s->data, s->len);
  n->schema_use->interrupted = false;
  bool yes = schema_accepts(n->schema, &doc);
  n->runtime->interrupted |= n->schema_use->interrupted;
  return yes;
}

// It is not inlined, because a bson_t needs an aligned stack frame.
__attribute__((noinline)) static bool evaluate_whole(const struct match_node *n, const struct subject *s) {
  if (s->mode != OF_DOCUMENT) return false;
  const bson_t *doc = DOC_VIEW(s->data, s->len);
  return n->kind == MATCH_NEAR ? match_test_near(n, doc) : match_test_text(n, doc);
}

static inline bool is_same_part(const struct path_part *a, const struct path_part *b) {
  if (a->len != b->len || !a->name) return false;
  size_t same = 0;
  while (same < a->len && a->name[same] == b->name[same]) same++;
  return same == a->len;
}

static bool walk_subject(const struct match_node *n, struct subject *s, int *position) {
  if (!is_same_part(&s->found, n->parts)) {
    struct elements e = elements_in(s->data, s->len);
    s->found.name = NULL;
    if (!elements_find(&e, n->parts->name, n->parts->len) || !elements_value(&e, &s->found_value))
      return test_value(n, NULL, position);
    s->found = *n->parts;
  }
  if (n->n_parts == 1 && n->test && !value_is_array(&s->found_value)) return n->test(n, &s->found_value);
  return walk_value(n, 1, &s->found_value, position);
}

static bool evaluate_leaf(const struct match_node *n, struct subject *s, int *position) {
  switch (s->mode) {
  case OF_DOCUMENT: return walk_subject(n, s, position);
  case OF_BOUND: return walk_value(n, 1, s->value, position);
  default: return test_value(n, s->value, position);
  }
}

static bool evaluate_any(const struct match_node *n, struct subject *s, int *position) {
  for (size_t i = 0; i < n->n; i++) {
    if (evaluate(n->children[i], s, position)) return true;
  }
  return false;
}

static bool evaluate(const struct match_node *n, struct subject *s, int *position) {
  if (!match_spend(n->runtime)) return false;
  switch (n->kind) {
  case MATCH_AND:
    for (size_t i = 0; i < n->n; i++) {
      if (!evaluate(n->children[i], s, position)) return false;
    }
    return true;
  case MATCH_OR: return evaluate_any(n, s, position);
  case MATCH_NOR: return !evaluate_any(n, s, NULL); // a negation does not say which element matched
  case MATCH_NOT: return !evaluate(n->children[0], s, NULL);
  case MATCH_TRUE: return true;
  case MATCH_FALSE: return false;
  case MATCH_EXPR: return evaluate_expr(n, s);
  case MATCH_SCHEMA: return evaluate_schema(n, s);
  case MATCH_NEAR:
  case MATCH_TEXT: return evaluate_whole(n, s);
  default: return evaluate_leaf(n, s, position);
  }
}

bool match_node_doc(const struct match_node *n, const uint8_t *data, size_t len, int *position) {
  struct subject s = {.mode = OF_DOCUMENT, .data = data, .len = len};
  return evaluate(n, &s, position);
}

static void begin(const struct match *m) {
  struct match_runtime *r = m->runtime;
  if (!r->interrupted) return;
  r->interrupted = false;
  r->failure.code = 0;
}

bool match_doc(const struct match *m, const bson_t *doc) {
  begin(m);
  return match_node_doc(m->root, bson_get_data(doc), doc->len, NULL) && m->runtime->failure.code == 0;
}

bool match_doc_position(const struct match *m, const bson_t *doc, int *position) {
  *position = -1;
  begin(m);
  return match_node_doc(m->root, bson_get_data(doc), doc->len, position) && m->runtime->failure.code == 0;
}

bool match_value(const struct match *m, const bson_value_t *v) {
  struct subject s = {.mode = OF_BOUND, .value = v};
  begin(m);
  return evaluate(m->root, &s, NULL) && m->runtime->failure.code == 0;
}

bool match_ok(const struct match *m, struct error *err) {
  if (m->runtime->failure.code == 0) return true;
  if (err) *err = m->runtime->failure;
  return false;
}
