// Whether a value satisfies a schema, keyword by keyword.
#include <math.h>
#include <stdlib.h>

#include "common/bson/compare.h"
#include "common/bson/path.h"
#include "common/query/numbers/decimal.h"
#include "common/query/schema/schema_internal.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

static struct budget *budget_of(const struct schema *s) {
  return s->use ? s->use->budget : NULL;
}

static bool spend_work(const struct schema *s, size_t work) {
  struct error *failure = s->use && !s->use->failure->code ? s->use->failure : NULL;
  if (budget_spend(budget_of(s), work, failure)) return true;
  s->use->interrupted = true;
  return false;
}

bool schema_continues(const struct schema *s) {
  return spend_work(s, 0);
}

static bool sort_within(const struct schema *s, void *array, size_t n, size_t size,
                        int (*compare)(const void *a, const void *b)) {
  (void)budget_sort(budget_of(s), array, n, size, compare, NULL);
  return schema_continues(s);
}

// Spends in proportion to the value's size, because a rule may read all of it.
static bool spend(const struct schema *s, const bson_value_t *v) {
  enum { BYTES = 64 };
  size_t size = value_is_doc(v) || value_is_array(v) ? v->value.v_doc.data_len / BYTES : 0;
  return spend_work(s, 1 + s->n * (1 + size));
}

// If the search cannot be completed, that is recorded as the failure of the whole validation.
static bool matches(const struct schema *s, struct regex *regex, const char *text, size_t len) {
  struct budget *b = budget_of(s);
  int found = regex_test(regex, text, len, b, s->use && !s->use->failure->code ? s->use->failure : NULL);
  if (found < 0 && b && b->left <= 0) s->use->interrupted = true;
  return found == 1;
}

bool schema_accepts(const struct schema *s, const bson_value_t *v) {
  if (!spend(s, v)) return false;
  for (size_t i = 0; i < s->n; i++)
    if (!s->rules[i].keyword->holds(&s->rules[i], v) || !schema_continues(s)) return false;
  return true;
}

const struct rule *schema_rule(const struct schema *s, const char *keyword) {
  for (size_t i = 0; i < s->n; i++)
    if (!strcmp(s->rules[i].keyword->name, keyword)) return &s->rules[i];
  return NULL;
}

// --- any value ---

bool schema_type_holds(const struct rule *r, const bson_value_t *v) {
  return r->types & type_bit(v->value_type);
}

struct field {
  const char *name;
  bson_value_t value;
};

static int by_name(const void *a, const void *b) {
  return strcmp(((const struct field *)a)->name, ((const struct field *)b)->name);
}

// Returns the value with the fields of all its documents sorted by name.
static bson_value_t in_order_of_names(const struct schema *s, struct arena *a, const bson_value_t *v) {
  if (!value_is_doc(v) && !value_is_array(v)) return *v;
  size_t n = (size_t)schema_count(v), i = 0;
  struct field *fields = arena_alloc(a, (n + 1) * sizeof *fields);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);)
    fields[i++] = (struct field){bson_iter_key(&it), *bson_iter_value(&it)};
  if (value_is_doc(v) && !sort_within(s, fields, n, sizeof *fields, by_name)) return value_null();
  bson_t *out = arena_bson(a);
  for (i = 0; i < n; i++) {
    bson_value_t value = in_order_of_names(s, a, &fields[i].value);
    if (!schema_continues(s)) return value_null();
    doc_append_value(out, fields[i].name, &value);
  }
  return value_is_doc(v) ? value_doc(out) : value_array(out);
}

struct key schema_key(const struct schema *s, struct arena *a, const bson_value_t *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  bson_value_t ordered = in_order_of_names(s, a, v);
  key_append(&encoded, &ordered, false);
  return key_copy(a, &encoded);
}

int schema_key_order(const void *a, const void *b) {
  return key_compare(*(const struct key *)a, *(const struct key *)b);
}

bool schema_enum_holds(const struct rule *r, const bson_value_t *v) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct key key = schema_key(r->schema, a, v);
  return bsearch(&key, r->values, r->n, sizeof key, schema_key_order) != NULL;
}

static size_t count_accepting(const struct rule *r, const bson_value_t *v) {
  size_t n = 0;
  for (size_t i = 0; i < r->n; i++) n += schema_accepts(r->schemas[i], v);
  return n;
}

bool schema_all_of_holds(const struct rule *r, const bson_value_t *v) {
  return count_accepting(r, v) == r->n;
}

bool schema_any_of_holds(const struct rule *r, const bson_value_t *v) {
  return count_accepting(r, v) > 0;
}

bool schema_one_of_holds(const struct rule *r, const bson_value_t *v) {
  return count_accepting(r, v) == 1;
}

bool schema_not_holds(const struct rule *r, const bson_value_t *v) {
  return count_accepting(r, v) == 0;
}

// --- numbers ---

static bool is_nan(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DECIMAL128 ? decimal_is_nan(v->value.v_decimal128) : isnan(value_double(v));
}

static bool in_order(const bson_value_t *low, const bson_value_t *high, bool exclusive) {
  if (is_nan(low) || is_nan(high)) return !exclusive && is_nan(low) && is_nan(high);
  int c = value_compare(low, high);
  return c < 0 || (c == 0 && !exclusive);
}

bool schema_minimum_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_number(v) || in_order(&r->arg, v, r->exclusive);
}

bool schema_maximum_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_number(v) || in_order(v, &r->arg, r->exclusive);
}

bool schema_multiple_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_number(v) || decimal_is_zero(decimal_modulo(decimal_of(v), decimal_of(&r->arg)));
}

// --- strings ---

int64_t schema_length(const bson_value_t *v) {
  int64_t n = 0;
  for (uint32_t i = 0; i < v->value.v_utf8.len; i++) n += ((uint8_t)v->value.v_utf8.str[i] & 0xc0) != 0x80;
  return n;
}

bool schema_min_length_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_string(v) || schema_length(v) >= r->number;
}

bool schema_max_length_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_string(v) || schema_length(v) <= r->number;
}

// A value that a client has encrypted has its own binary subtype. Its original type is stored after one byte and the
// key's id.
bool schema_encrypt_holds(const struct rule *r, const bson_value_t *v) {
  enum { TYPE_AT = 17 };
  if (v->value_type != BSON_TYPE_BINARY || v->value.v_binary.subtype != BSON_SUBTYPE_ENCRYPTED) return false;
  return !r->types ||
         (v->value.v_binary.data_len > TYPE_AT && (r->types & type_bit((bson_type_t)v->value.v_binary.data[TYPE_AT])));
}

bool schema_pattern_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_string(v) || matches(r->schema, r->regex, v->value.v_utf8.str, v->value.v_utf8.len);
}

// --- arrays ---

int64_t schema_count(const bson_value_t *v) {
  int64_t n = (int64_t)value_count(v);
  return n;
}

bool schema_min_items_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_array(v) || schema_count(v) >= r->number;
}

bool schema_max_items_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_array(v) || schema_count(v) <= r->number;
}

struct element {
  struct key key;
  bson_value_t value;
  int64_t index;
};

static int by_key_then_index(const void *a, const void *b) {
  const struct element *x = a, *y = b;
  int c = key_compare(x->key, y->key);
  return c ? c : (x->index > y->index) - (x->index < y->index);
}

bool schema_first_duplicate(const struct schema *s, const bson_value_t *array, bson_value_t *out) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct element *list = arena_alloc(a, ((size_t)schema_count(array) + 1) * sizeof *list);
  size_t n = 0, first = 0;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it) && schema_continues(s); n++)
    list[n] = (struct element){
        .key = schema_key(s, a, bson_iter_value(&it)), .value = *bson_iter_value(&it), .index = (int64_t)n};
  if (!sort_within(s, list, n, sizeof *list, by_key_then_index)) return false;
  for (size_t i = 1; i < n; i++)
    if (key_compare(list[i - 1].key, list[i].key) == 0 && (!first || list[i].index < list[first].index)) first = i;
  if (first) *out = list[first].value;
  return first > 0;
}

bool schema_unique_holds(const struct rule *r, const bson_value_t *v) {
  bson_value_t ignored;
  return !value_is_array(v) || !r->allowed || !schema_first_duplicate(r->schema, v, &ignored);
}

bool schema_items_holds(const struct rule *r, const bson_value_t *v) {
  bool each = value_is_doc(&r->arg);
  if (!value_is_array(v)) return true;
  bson_iter_t it = value_elements(v);
  for (size_t i = 0; bson_iter_next(&it) && (each || i < r->n); i++)
    if (!schema_accepts(r->schemas[each ? 0 : i], bson_iter_value(&it))) return false;
  return true;
}

int64_t schema_first_additional(const struct schema *s) {
  const struct rule *items = schema_rule(s, "items");
  return items && value_is_array(&items->arg) ? (int64_t)items->n : -1;
}

bool schema_additional_items_holds(const struct rule *r, const bson_value_t *v) {
  int64_t first = schema_first_additional(r->schema);
  if (!value_is_array(v) || first < 0) return true;
  bson_iter_t it = value_elements(v);
  for (int64_t i = 0; bson_iter_next(&it); i++)
    if (i >= first && !(r->n ? schema_accepts(r->schemas[0], bson_iter_value(&it)) : r->allowed)) return false;
  return true;
}

// --- objects ---

bool schema_property(const struct schema *s, const bson_value_t *object, const char *name, bson_value_t *out) {
  if (!schema_continues(s)) return false;
  const bson_t *doc = VALUE_DOC(object);
  return strchr(name, '.') ? path_get(doc, name, out) : doc_value(doc, name, out);
}

bool schema_has(const struct schema *s, const bson_value_t *object, const char *name) {
  bson_value_t ignored;
  return schema_property(s, object, name, &ignored);
}

static bool has_all(const struct schema *s, const bson_value_t *object, const bson_value_t *names) {
  for (bson_iter_t it = value_elements(names); bson_iter_next(&it);)
    if (!schema_has(s, object, bson_iter_utf8(&it, NULL))) return false;
  return true;
}

bool schema_required_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_doc(v) || has_all(r->schema, v, &r->arg);
}

bool schema_properties_holds(const struct rule *r, const bson_value_t *v) {
  if (!value_is_doc(v)) return true;
  for (size_t i = 0; i < r->n; i++) {
    bson_value_t property;
    if (schema_property(r->schema, v, r->named[i].name, &property) && !schema_accepts(r->named[i].value, &property))
      return false;
  }
  return true;
}

bool schema_pattern_names(const struct schema *s, const struct named_schema *d, const char *property) {
  return matches(s, d->regex, property, strlen(property));
}

bool schema_pattern_properties_holds(const struct rule *r, const bson_value_t *v) {
  if (!value_is_doc(v)) return true;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it) && schema_continues(r->schema);)
    for (size_t i = 0; i < r->n; i++)
      if (schema_pattern_names(r->schema, &r->named[i], bson_iter_key(&it)) &&
          !schema_accepts(r->named[i].value, bson_iter_value(&it)))
        return false;
  return true;
}

bool schema_names(const struct schema *s, const char *property) {
  if (!schema_continues(s)) return true;
  const struct rule *exact = schema_rule(s, "properties"), *patterns = schema_rule(s, "patternProperties");
  for (size_t i = 0; exact && i < exact->n; i++)
    if (!strcmp(exact->named[i].name, property)) return true;
  for (size_t i = 0; patterns && i < patterns->n; i++)
    if (schema_pattern_names(s, &patterns->named[i], property)) return true;
  return false;
}

bool schema_additional_properties_holds(const struct rule *r, const bson_value_t *v) {
  if (!value_is_doc(v)) return true;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (schema_names(r->schema, bson_iter_key(&it))) continue;
    if (!(r->n ? schema_accepts(r->schemas[0], bson_iter_value(&it)) : r->allowed)) return false;
  }
  return true;
}

bool schema_min_properties_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_doc(v) || schema_count(v) >= r->number;
}

bool schema_max_properties_holds(const struct rule *r, const bson_value_t *v) {
  return !value_is_doc(v) || schema_count(v) <= r->number;
}

bool schema_dependency_holds(const struct schema *s, const struct named_schema *d, const bson_value_t *object) {
  if (!schema_has(s, object, d->name)) return true;
  if (d->value) return schema_accepts(d->value, object);
  bson_value_t names = value_array(d->required);
  return has_all(s, object, &names);
}

bool schema_dependencies_holds(const struct rule *r, const bson_value_t *v) {
  if (!value_is_doc(v)) return true;
  for (size_t i = 0; i < r->n; i++)
    if (!schema_dependency_holds(r->schema, &r->named[i], v)) return false;
  return true;
}
