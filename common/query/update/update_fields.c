// Operators on one field: $set, $unset, $inc, $mul, $min, $max, $rename, $setOnInsert, $currentDate, $bit.
#include <math.h>
#include <stdckdint.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/path.h"
#include "common/query/numbers/decimal.h"
#include "common/query/numbers/number_sum.h"
#include "common/query/type_names.h"
#include "common/query/update/update_internal.h"

const char *update_document_id(const struct update_run *r) {
  bson_value_t id;
  return doc_value(r->doc, "_id", &id) ? arena_printf(r->arena, "_id: %s", value_text(r->arena, &id)) : "no id";
}

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

static const char *last_part(const char *path) {
  const char *dot = strrchr(path, '.');
  return dot ? dot + 1 : path;
}

// --- $set, $setOnInsert, $unset ---

static bool apply_set(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = l->value;
  return true;
}

static bool apply_unset(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = value_missing();
  return true;
}

// --- $inc, $mul ---

static bool parse_number(struct update_parser *p, struct update_leaf *l) {
  if (value_is_number(&l->value)) return true;
  return error_set(p->err, ERR_TypeMismatch, "Cannot %s with non-numeric argument: {%s: %s}",
                   strcmp(l->op->name, "$inc") == 0 ? "increment" : "multiply", l->path,
                   value_text(p->arena, &l->value));
}

static bool not_numeric(const struct update_leaf *l, struct update_run *r, const bson_value_t *old) {
  return error_set(r->err, ERR_TypeMismatch,
                   "Cannot apply %s to a value of non-numeric type. {%s} has the field '%s' of "
                   "non-numeric type %s",
                   l->op->name, update_document_id(r), last_part(l->path), name_of(old));
}

static bool overflow(const struct update_leaf *l, struct update_run *r, const bson_value_t *old) {
  return error_set(r->err, ERR_BadValue,
                   "Failed to apply %s operations to current value ((NumberLong)%lld) for document {%s}", l->op->name,
                   (long long)value_i64(old), update_document_id(r));
}

// Computes a + b or a * b. An int32 result that overflows becomes an int64. An int64 overflow is an error, unlike in
// expressions.
static bool combine(const struct update_leaf *l, struct update_run *r, const bson_value_t *a, const bson_value_t *b,
                    bool multiply, bson_value_t *out) {
  int wa = number_width(a->value_type), wb = number_width(b->value_type), width = wa > wb ? wa : wb;
  int64_t n;
  if (width == 3) {
    bson_decimal128_t x = decimal_of(a), y = decimal_of(b);
    *out = value_decimal(multiply ? decimal_multiply(x, y) : decimal_add(x, y));
    return true;
  }
  if (width == 2) {
    double x = value_double(a), y = value_double(b);
    *out = value_real(multiply ? x * y : x + y);
    return true;
  }
  int64_t x = value_i64(a), y = value_i64(b);
  if (multiply ? ckd_mul(&n, x, y) : ckd_add(&n, x, y)) return overflow(l, r, a);
  *out = width == 1 ? value_int64(n) : value_number(n);
  return true;
}

// If the result has the same type and value, the old value is kept, with its sign of zero and its decimal places.
static bool change_number(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bool multiply,
                          bson_value_t *out) {
  if (!value_is_number(old)) return not_numeric(l, r, old);
  if (!combine(l, r, old, &l->value, multiply, out)) return false;
  if (out->value_type != old->value_type || value_compare(out, old) != 0) return true;
  *out = *old;
  r->rewrote |= isnan(value_double(old));
  return true;
}

static bool apply_inc(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = l->value;
  if (value_is_missing(old)) return true;
  return change_number(l, r, old, false, out);
}

static bool apply_mul(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  bson_value_t zero = value_int32(0);
  if (value_is_missing(old)) return combine(l, r, &zero, &l->value, true, out); // zero of the operand's type
  return change_number(l, r, old, true, out);
}

// --- $min, $max ---

static bool apply_min(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = value_is_missing(old) || value_compare_by(l->collation, &l->value, old) < 0 ? l->value : *old;
  return true;
}

static bool apply_max(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = value_is_missing(old) || value_compare_by(l->collation, &l->value, old) > 0 ? l->value : *old;
  return true;
}

// --- $currentDate ---

static bool parse_current_date(struct update_parser *p, struct update_leaf *l) {
  if (l->value.value_type == BSON_TYPE_BOOL) return true;
  if (!value_is_doc(&l->value)) {
    return error_set(p->err, ERR_BadValue,
                     "%s is not valid type for $currentDate. Please use a boolean ('true') or a "
                     "$type expression ({$type: 'timestamp/date'}).",
                     name_of(&l->value));
  }
  bool typed = false;
  for (bson_iter_t it = value_elements(&l->value); bson_iter_next(&it); typed = true) {
    if (strcmp(bson_iter_key(&it), "$type") != 0) {
      return error_set(p->err, ERR_BadValue, "Unrecognized $currentDate option: %s", bson_iter_key(&it));
    }
    const bson_value_t *type = bson_iter_value(&it);
    l->timestamp = value_equals_text(type, "timestamp");
    if (!l->timestamp && !value_equals_text(type, "date")) {
      return error_set(p->err, ERR_BadValue,
                       "The '$type' string field is required to be 'date' or 'timestamp': "
                       "{$currentDate: {field : {$type: 'date'}}}");
    }
  }
  return typed || error_set(p->err, ERR_BadValue,
                            "The '$type' string field is required to be 'date' or 'timestamp': "
                            "{$currentDate: {field : {$type: 'date'}}}");
}

static bool apply_current_date(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                               bson_value_t *out) {
  *out = value_date(r->now_ms);
  if (!l->timestamp) return true;
  *out = (bson_value_t){.value_type = BSON_TYPE_TIMESTAMP};
  out->value.v_timestamp.timestamp = (uint32_t)(r->now_ms / 1000);
  // The increment orders the timestamps within one second. It is never 0, which would mark a timestamp that the server
  // must fill in.
  out->value.v_timestamp.increment = (uint32_t)(r->now_ms % 1000) + 1;
  return true;
}

// --- $bit: {and: n, or: n, xor: n}, in this order ---

static bool parse_bit(struct update_parser *p, struct update_leaf *l) {
  size_t n = 0;
  if (!value_is_doc(&l->value)) {
    return error_set(p->err, ERR_BadValue,
                     "The $bit modifier is not compatible with a %s. You must pass in an embedded "
                     "document: {$bit: {field: {and/or/xor: #}}",
                     name_of(&l->value));
  }
  for (bson_iter_t it = value_elements(&l->value); bson_iter_next(&it); n++) {
    const char *key = bson_iter_key(&it);
    if (strcmp(key, "and") != 0 && strcmp(key, "or") != 0 && strcmp(key, "xor") != 0) {
      return error_set(p->err, ERR_BadValue,
                       "The $bit modifier only supports 'and', 'or', and 'xor', not '%s' which is an "
                       "unknown operator: {%s: %s}",
                       key, key, value_text(p->arena, bson_iter_value(&it)));
    }
    if (!BSON_ITER_HOLDS_INT32(&it) && !BSON_ITER_HOLDS_INT64(&it)) {
      return error_set(p->err, ERR_BadValue,
                       "The $bit modifier field must be an Integer(32/64 bit); a '%s' is not "
                       "supported here: {%s: %s}",
                       name_of(bson_iter_value(&it)), key, value_text(p->arena, bson_iter_value(&it)));
    }
  }
  return n || error_set(p->err, ERR_BadValue,
                        "You must pass in at least one bitwise operation. The format is: {$bit: "
                        "{field: {and/or/xor: #}}");
}

static bool apply_bit(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  bool wide = old->value_type == BSON_TYPE_INT64;
  if (!wide && old->value_type != BSON_TYPE_INT32 && !value_is_missing(old)) {
    return error_set(r->err, ERR_BadValue,
                     "Cannot apply $bit to a value of non-integral type.%s has the field %s of "
                     "non-integer type %s",
                     update_document_id(r), last_part(l->path), name_of(old));
  }
  int64_t n = value_is_missing(old) ? 0 : value_i64(old);
  for (bson_iter_t it = value_elements(&l->value); bson_iter_next(&it);) {
    int64_t by = bson_iter_as_int64(&it);
    wide |= BSON_ITER_HOLDS_INT64(&it);
    const char *key = bson_iter_key(&it);
    n = *key == 'a' ? n & by : *key == 'o' ? n | by : n ^ by;
  }
  *out = wide ? value_int64(n) : value_int32((int32_t)n);
  return true;
}

// --- $rename: a leaf at each of the two paths ---

static bool is_below(const char *path, const char *other) {
  size_t n = strlen(other);
  return !strncmp(path, other, n) && path[n] == '.';
}

// Returns true if a component of the path is `$`, `$[]` or `$[id]`.
static bool is_dynamic(const char *path) {
  for (const char *at = strchr(path, '$'); at; at = strchr(at + 1, '$')) {
    size_t len = strcspn(at, ".");
    if ((at == path || at[-1] == '.') && (len == 1 || (at[1] == '[' && at[len - 1] == ']'))) return true;
  }
  return false;
}

static bool parse_rename(struct update_parser *p, struct update_leaf *l) {
  if (!value_is_string(&l->value)) {
    return error_set(p->err, ERR_BadValue, "The 'to' field for $rename must be a string: %s: %s", l->path,
                     value_text(p->arena, &l->value));
  }
  const char *to = l->value.value.v_utf8.str;
  if (strlen(to) != l->value.value.v_utf8.len) {
    return error_set(p->err, 9867600, "The 'to' field for $rename cannot contain an embedded null byte");
  }
  if (strcmp(l->path, to) == 0) {
    return error_set(p->err, ERR_BadValue, "The source and target field for $rename must differ: %s: \"%s\"", l->path,
                     to);
  }
  const char *paths[] = {l->path, to};
  if (is_below(to, l->path) || is_below(l->path, to)) {
    return error_set(p->err, ERR_BadValue,
                     "The source and target field for $rename must not be on the same path: %s: \"%s\"", l->path, to);
  }
  for (size_t i = 0; i < 2; i++) {
    if (!is_dynamic(paths[i])) continue;
    return error_set(p->err, ERR_BadValue, "The %s field for $rename may not be dynamic: %s",
                     i ? "destination" : "source", paths[i]);
  }
  struct update_leaf *target = arena_zalloc(p->arena, sizeof *target);
  *target = (struct update_leaf){.op = &UPDATE_RENAME_TO, .path = arena_strdup(p->arena, to), .source = l->path};
  l->op = &UPDATE_RENAME_FROM;
  return update_tree_leaf(p, target->path, target);
}

// Returns the name of an array that the path passes through in the document, or NULL.
static const char *through_array(const bson_t *doc, const char *path, struct arena *a) {
  bson_value_t v;
  for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.')) {
    const char *prefix = arena_strndup(a, path, (size_t)(dot - path));
    if (path_get(doc, prefix, &v) && value_is_array(&v)) return last_part(prefix);
  }
  return NULL;
}

static bool refuse_arrays(const struct update_leaf *l, struct update_run *r, const char *which) {
  const char *array = through_array(r->doc, l->path, r->arena);
  return array && !error_set(r->err, ERR_BadValue,
                             "The %s field cannot be an array element, '%s' in doc with %s has an array field "
                             "called '%s'",
                             which, l->path, update_document_id(r), array);
}

static bool apply_rename_from(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                              bson_value_t *out) {
  *out = value_missing();
  return value_is_missing(old) || !refuse_arrays(l, r, "source");
}

static bool apply_rename_to(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                            bson_value_t *out) {
  bson_value_t v = value_missing();
  if (!r->insert && (!strcmp(l->path, "_id") || !strncmp(l->path, "_id.", 4))) {
    return error_set(r->err, ERR_ImmutableField,
                     "Performing an update on the path '%s' would modify the immutable field '_id'", l->path);
  }
  path_get(r->doc, l->source, &v); // the source exists, or else the leaf would not be active
  *out = v;
  return !refuse_arrays(l, r, "destination");
}

const struct update_operator UPDATE_RENAME_FROM = {"$rename", apply_rename_from, NULL, PATH_STRICT};
const struct update_operator UPDATE_RENAME_TO = {"$rename", apply_rename_to, NULL, PATH_CREATES};

const struct update_operator UPDATE_FIELD_OPERATORS[] = {
    {"$set", apply_set, NULL, PATH_CREATES},
    {"$setOnInsert", apply_set, NULL, PATH_CREATES},
    {"$unset", apply_unset, NULL, PATH_LENIENT},
    {"$inc", apply_inc, parse_number, PATH_CREATES},
    {"$mul", apply_mul, parse_number, PATH_CREATES},
    {"$min", apply_min, NULL, PATH_CREATES},
    {"$max", apply_max, NULL, PATH_CREATES},
    {"$currentDate", apply_current_date, parse_current_date, PATH_CREATES},
    {"$bit", apply_bit, parse_bit, PATH_CREATES},
    {"$rename", apply_rename_from, parse_rename, PATH_STRICT},
    {NULL},
};
