// Operators on documents: $mergeObjects, $getField, $setField, $unsetField, $objectToArray, $arrayToObject; $literal;
// the hash of hashed shard keys; sizes in bytes.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/bson/hash.h"
#include "common/bson/path.h"
#include "common/bson/writer.h"
#include "common/query/expression/expression_families.h"
#include "common/query/path_value.h"
#include "common/query/type_names.h"

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

static bool parse_literal(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  *e = *expr_constant(p->arena, value_copy(p->arena, spec));
  return true;
}

static bool eval_argument(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  return expr_argument(e, 0, v, out);
}

// {$expr: e} evaluates to e. An array counts as one value here, and not as a list of arguments.
static bool parse_expr(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  e->args = arena_alloc(p->arena, sizeof(struct expression *));
  e->args[e->n++] = expr_parse(p, spec);
  return e->args[0] != NULL;
}

// --- documents under construction: a field that is set again keeps its position ---

// Appends the fields of `doc` to `to`, with the field `name` set to `v`. The field is removed if `v` is missing, and it
// is added at the end if it is new.
static void append_with(bson_t *to, const bson_value_t *doc, const char *name, const bson_value_t *v) {
  bool found = false;
  for (bson_iter_t it = value_elements(doc); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), name) != 0) {
      doc_append_value(to, bson_iter_key(&it), bson_iter_value(&it));
    } else if (!found) {
      found = true;
      if (!value_is_missing(v)) doc_append_value(to, name, v);
    }
  }
  if (!found && !value_is_missing(v)) doc_append_value(to, name, v);
}

void expr_merge_into(struct object_builder *merged, const bson_value_t *by) {
  bson_value_t value;
  for (struct elements at = array_walk(by); !merged->v->stopped && array_walk_next(&at, &value);)
    object_set(merged, elements_name(&at), &value);
}

static bool call_merge_objects(const struct expr_call *c, bson_value_t *out) {
  struct object_builder merged;
  object_begin(&merged, c->v);
  // One argument that is an array is merged element by element.
  const bson_value_t *values = c->args;
  size_t n = c->n;
  if (n == 1 && value_is_array(&values[0])) values = array_elements(c->v->scratch, &c->args[0], &n);
  for (size_t i = 0; i < n; i++) {
    if (value_is_nullish(&values[i])) continue;
    if (!value_is_doc(&values[i])) {
      return error_set(c->v->err, 40400, "$mergeObjects requires object inputs, but input %s is of type %s",
                       value_text(c->v->scratch, &values[i]), name_of(&values[i]));
    }
    expr_merge_into(&merged, &values[i]);
  }
  *out = object_end(&merged);
  return true;
}

// --- $getField, $setField, $unsetField ---

// The name of a field as $setField and $unsetField take it: a literal string, which may contain dots and dollars.
static bool literal_name(struct expr_parser *p, const struct expression *e, const bson_value_t *spec,
                         struct expression **out) {
  if (value_is_string(spec) && spec->value.v_utf8.len && spec->value.v_utf8.str[0] == '$') {
    return error_set(p->err, 4161108,
                     "'%s' is a field path reference which is not allowed in this context. Did you mean {$literal: "
                     "'%s'}?",
                     spec->value.v_utf8.str, spec->value.v_utf8.str);
  }
  bson_iter_t it;
  bool literal = !value_is_doc(spec) || !value_iter(spec, &it) || !bson_iter_next(&it) ||
                 strcmp(bson_iter_key(&it), "$literal") == 0 || strcmp(bson_iter_key(&it), "$const") == 0;
  *out = expr_parse(p, spec);
  if (!*out) return false;
  if (!literal || !expr_is_constant(*out)) {
    return error_set(p->err, 4161106, "%s requires 'field' to evaluate to a constant, but got a non-constant argument",
                     e->op->name);
  }
  if (value_is_string(&(*out)->constant) && string_has_nul(&(*out)->constant))
    return error_set(p->err, 9534700, "%s: 'field' cannot contain an embedded null byte", e->op->name);
  return value_is_string(&(*out)->constant) ||
         error_set(p->err, 4161107, "%s requires 'field' to evaluate to type String, but got %s", e->op->name,
                   type_name((*out)->constant.value_type));
}

// {$getField: name} is short for {field: name, input: "$$CURRENT"}; a name may be any expression.
static bool parse_get_field(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  bson_iter_t it;
  bson_value_t current = value_str("$$CURRENT");
  if (value_is_doc(spec) && value_iter(spec, &it) && bson_iter_next(&it) && bson_iter_key(&it)[0] != '$') {
    return expr_parse_arguments(p, e, spec);
  }
  e->n = 2;
  e->args = arena_alloc(p->arena, e->n * sizeof(struct expression *));
  e->args[0] = expr_parse(p, spec);
  e->args[1] = expr_parse(p, &current);
  return e->args[0] && e->args[1];
}

enum { FIELD, SET_INPUT, VALUE, N_SET };

// $setField, $unsetField: field, input and, to set, value.
static bool parse_set_field(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  static const char *const names[N_SET] = {"field", "input", "value"};
  static const int32_t codes[N_SET] = {4161102, 4161109, 4161103};
  static const size_t missed_first[N_SET] = {FIELD, VALUE, SET_INPUT};
  const char *name = e->op->name;
  bool set = strcmp(name, "$setField") == 0;
  bson_value_t given[N_SET] = {value_missing(), value_missing(), value_missing()};
  if (!value_is_doc(spec)) return error_set(p->err, 4161100, "%s only supports an object as its argument", name);
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    size_t i = 0;
    while (i < N_SET && (strcmp(bson_iter_key(&it), names[i]) != 0 || (i == VALUE && !set))) i++;
    if (i == N_SET) return error_set(p->err, 4161101, "%s found an unknown argument: %s", name, bson_iter_key(&it));
    given[i] = *bson_iter_value(&it);
  }
  e->n = N_SET;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  for (size_t k = 0; k < N_SET; k++) {
    size_t i = missed_first[k];
    if (!value_is_missing(&given[i]) || (i == VALUE && !set)) continue;
    return error_set(p->err, codes[i], "%s requires '%s' to be specified", name, names[i]);
  }
  for (size_t i = SET_INPUT; i < N_SET; i++) {
    if (!value_is_missing(&given[i]) && !(e->args[i] = expr_parse(p, &given[i]))) return false;
  }
  return literal_name(p, e, &given[FIELD], &e->args[FIELD]);
}

static bool call_get_field(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *field = &c->args[0], *input = &c->args[1];
  if (!value_is_string(field)) {
    return error_set(c->v->err, 3041704, "$getField requires 'field' to evaluate to type String, but got %s",
                     name_of(field));
  }
  *out = value_is_nullish(input) && !value_is_missing(input) ? value_null() : value_missing();
  if (!value_is_doc(input) || string_has_nul(field)) return true;
  const bson_t *doc = VALUE_DOC(input);
  if (!doc_value(doc, field->value.v_utf8.str, out)) *out = value_missing();
  return true;
}

static bool call_set_field(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *input = &c->args[SET_INPUT];
  *out = value_null();
  if (value_is_nullish(input)) return true;
  if (!value_is_doc(input)) {
    return error_set(c->v->err, 4161105, "%s requires 'input' to evaluate to type Object", c->e->op->name);
  }
  bson_t *doc = arena_bson(c->v->scratch);
  append_with(doc, input, c->args[FIELD].value.v_utf8.str, &c->args[VALUE]);
  *out = value_doc(doc);
  return true;
}

// --- $objectToArray, $arrayToObject ---

static bool call_object_to_array(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  if (value_is_nullish(&c->args[0])) return true;
  if (!value_is_doc(&c->args[0])) {
    return error_set(c->v->err, 40390, "$objectToArray requires a document input, found: %s", name_of(&c->args[0]));
  }
  struct array_builder list;
  bson_value_t value;
  array_begin(&list, c->v);
  struct buf pair __attribute__((cleanup(buf_cleanup))) = {0};
  for (struct elements at = array_walk(&c->args[0]); !c->v->stopped && array_walk_next(&at, &value);) {
    buf_clear(&pair);
    (void)writer_begin(&pair);
    writer_string(&pair, "k", elements_name(&at));
    writer_value(&pair, "v", &value);
    bson_value_t v = expr_writer_end(&pair, BSON_TYPE_DOCUMENT);
    array_add(&list, &v);
  }
  *out = array_end(&list);
  return true;
}

// An entry of $arrayToObject: [k, v] or {k: .., v: ..}.
static bool pair_of(const struct expr_call *c, const bson_value_t *entry, bson_value_t *k, bson_value_t *v) {
  struct error *err = c->v->err;
  bool array = value_is_array(entry);
  if (array) {
    size_t n;
    const bson_value_t *two = array_elements(c->v->scratch, entry, &n);
    if (n != 2) {
      return error_set(err, 40397, "$arrayToObject requires an array of size 2 arrays,found array of size: %zu", n);
    }
    *k = two[0];
    *v = two[1];
  } else {
    const bson_t *doc = VALUE_DOC(entry);
    if (bson_count_keys(doc) != 2) {
      return error_set(err, 40392,
                       "$arrayToObject requires an object keys of 'k' and 'v'. Found incorrect number of keys:%u",
                       bson_count_keys(doc));
    }
    if (!doc_value(doc, "k", k) || !doc_value(doc, "v", v)) {
      return error_set(err, 40393,
                       "$arrayToObject requires an object with keys 'k' and 'v'. Missing either or both keys from: %s",
                       value_text(c->v->scratch, entry));
    }
  }
  if (!value_is_string(k)) {
    return error_set(err, array ? 40395 : 40394, "$arrayToObject requires %s must be of type string. Found%s type: %s",
                     array ? "an array of key-value pairs, where the key"
                           : "an object with keys 'k' and 'v', where the value of 'k'",
                     array ? " key" : "", name_of(k));
  }
  return strlen(k->value.v_utf8.str) == k->value.v_utf8.len ||
         error_set(err, 4940400, "Key field cannot contain an embedded null byte");
}

// All entries must have the same form as the first one.
static bool check_form(const struct expr_call *c, const bson_value_t *first, const bson_value_t *entry) {
  if (!value_is_array(first) && !value_is_doc(first)) {
    return error_set(c->v->err, 40398, "Unrecognised input type format for $arrayToObject: %s", name_of(first));
  }
  bool array = value_is_array(first);
  return first->value_type == entry->value_type ||
         error_set(c->v->err, array ? 40396 : 40391,
                   "$arrayToObject requires a consistent input format. Elements mustall be arrays or all be objects. "
                   "%s was detected, now found: %s",
                   array ? "Array" : "Object", name_of(entry));
}

static bool call_array_to_object(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  if (value_is_nullish(&c->args[0])) return true;
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, 40386, "$arrayToObject requires an array input, found: %s", name_of(&c->args[0]));
  }
  size_t n;
  const bson_value_t *entries = array_elements(c->v->scratch, &c->args[0], &n);
  struct object_builder object;
  bson_value_t k, v;
  object_begin(&object, c->v);
  for (size_t i = 0; i < n && !c->v->stopped; i++) {
    if (!check_form(c, &entries[0], &entries[i]) || !pair_of(c, &entries[i], &k, &v)) return false;
    object_set(&object, k.value.v_utf8.str, &v); // if a key is repeated, its last value wins
  }
  *out = object_end(&object);
  return true;
}

// The operator takes one value, so an array is not a list of arguments.
static bool parse_to_hashed_index_key(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  e->n = 1;
  e->args = arena_alloc(p->arena, sizeof(struct expression *));
  e->args[0] = expr_parse(p, spec);
  return e->args[0] != NULL;
}

static bool call_to_hashed_index_key(const struct expr_call *c, bson_value_t *out) {
  *out = value_int64(bson_hash64(value_is_missing(&c->args[0]) ? NULL : &c->args[0], 0));
  return true;
}

// --- $bsonSize, $binarySize ---

static bool call_bson_size(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  *out = value_null();
  if (value_is_nullish(v)) return true;
  if (!value_is_doc(v))
    return error_set(c->v->err, 31393, "$bsonSize requires a document input, found: %s", name_of(v));
  *out = value_int32((int32_t)v->value.v_doc.data_len);
  return true;
}

static bool call_binary_size(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  *out = value_null();
  if (value_is_nullish(v)) return true;
  if (!value_is_string(v) && v->value_type != BSON_TYPE_BINARY) {
    return error_set(c->v->err, 51276, "$binarySize requires a string or BinData argument, found: %s", name_of(v));
  }
  *out = value_int32((int32_t)(value_is_string(v) ? v->value.v_utf8.len : v->value.v_binary.data_len));
  return true;
}

static bool add_reached(void *values, const bson_value_t *v) {
  bson_iter_t it;
  if (v && !value_is_array(v)) bson_array_add_value(values, *v);
  for (bool more = v && value_is_array(v) && value_iter(v, &it); more && bson_iter_next(&it);)
    bson_array_add_value(values, *bson_iter_value(&it));
  return true;
}

// Returns the values that the command `distinct` finds in a document at a path. That command uses it for a view.
static bool call_distinct_values(const struct expr_call *c, bson_value_t *out) {
  struct bson_array values = {.bson = arena_bson(c->v->scratch)};
  if (!value_is_doc(&c->args[0]) || !value_is_string(&c->args[1]))
    return error_set(c->v->err, ERR_TypeMismatch, "%s requires a document and a path", c->e->op->name);
  const bson_t *doc = VALUE_DOC(&c->args[0]);
  (void)path_each(doc, c->args[1].value.v_utf8.str, add_reached, &values);
  *out = value_doc(values.bson);
  out->value_type = BSON_TYPE_ARRAY;
  return true;
}

const struct expr_operator EXPR_OBJECT[] = {
    {"$_distinctValues", NULL, 2, 2, .call = call_distinct_values},
    {"$expr", .eval = eval_argument, .parse = parse_expr},
    {"$literal", NULL, 1, 1, .parse = parse_literal},
    {"$const", NULL, 1, 1, .parse = parse_literal},
    {"$mergeObjects", NULL, 0, EXPR_VARIADIC, .call = call_merge_objects, .associative = true},
    {"$getField", "field*3041702 input*3041703", 0, 0, .call = call_get_field, .fails = FAILS_LATE_WITHIN,
     .parse = parse_get_field, .no_such_field = 3041701},
    {"$setField", NULL, 1, 1, .call = call_set_field, .null_decides = 2, .fails = FAILS_LATE_WITHIN,
     .parse = parse_set_field},
    {"$unsetField", NULL, 1, 1, .call = call_set_field, .null_decides = 2, .fails = FAILS_LATE_WITHIN,
     .parse = parse_set_field},
    {"$objectToArray", NULL, 1, 1, .call = call_object_to_array},
    {"$arrayToObject", NULL, 1, 1, .call = call_array_to_object},
    {"$bsonSize", NULL, 1, 1, .call = call_bson_size},
    {"$binarySize", NULL, 1, 1, .call = call_binary_size},
    {"$toHashedIndexKey", NULL, 1, 1, .call = call_to_hashed_index_key, .fails = FAILS_LATE_WITHIN,
     .parse = parse_to_hashed_index_key},
    {NULL},
};
