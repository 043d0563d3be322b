// Reads a schema: a function for each kind of keyword, and a line in the table for each keyword.
#include <math.h>

#include "common/query/schema/schema_explain.h"
#include "common/query/schema/schema_internal.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

static bool wrong_type(struct schema_parser *p, const struct rule *r, const char *wanted) {
  return error_set(p->err, ERR_TypeMismatch, "$jsonSchema keyword '%s' must be %s", r->keyword->name, wanted);
}

static bool unusable(struct schema_parser *p, const struct rule *r, const char *why) {
  return error_set(p->err, ERR_FailedToParse, "$jsonSchema keyword '%s' %s", r->keyword->name, why);
}

// Fails if the budget has ended the parsing.
static bool continues(struct schema_parser *p) {
  return budget_check(p->use ? p->use->budget : NULL, p->err);
}

static bool check_distinct(struct schema_parser *p, const struct rule *r, struct key *keys, size_t n) {
  if (!n) return unusable(p, r, "cannot be an empty array");
  if (!continues(p) || !budget_sort(p->use ? p->use->budget : NULL, keys, n, sizeof *keys, schema_key_order, p->err))
    return false;
  for (size_t i = 1; i < n; i++)
    if (key_compare(keys[i - 1], keys[i]) == 0) return unusable(p, r, "array cannot contain duplicate values");
  return true;
}

// --- texts ---

static bool parse_text(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  return value_is_string(arg) || wrong_type(p, r, "of type string");
}

static bool always(const struct rule *r, const bson_value_t *v) {
  return true;
}

// --- types ---

static bool add_type(struct schema_parser *p, struct rule *r, const bson_value_t *name) {
  static const char *const json[] = {"array", "boolean", "null", "number", "object", "string"};
  if (!value_is_string(name)) return wrong_type(p, r, "either a string or an array of strings");
  const char *text = name->value.v_utf8.str;
  bson_type_t type = BSON_TYPE_EOD;
  bool known = !strcmp(text, "number"), of_json = !strcmp(r->keyword->name, "type");
  uint32_t types = known ? type_bits_number() : 0;
  if (!strcmp(text, "integer"))
    return error_set(p->err, ERR_FailedToParse, "$jsonSchema type 'integer' is not currently supported.");
  if (of_json) {
    for (size_t i = 0; i < sizeof json / sizeof *json; i++) known |= !strcmp(json[i], text);
    if (known && !types) (void)type_from_name(strcmp(text, "boolean") ? text : "bool", &type);
  } else if (!known) {
    known = type_from_name(text, &type);
  }
  if (!known) return error_set(p->err, ERR_BadValue, "Unknown type name alias: %s", text);
  if (!types) types = type_bit(type);
  if (r->types & types)
    return error_set(p->err, ERR_FailedToParse, "$jsonSchema keyword '%s' has duplicate value: %s", r->keyword->name,
                     text);
  r->types |= types;
  return true;
}

static bool parse_type(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  const char *other = strcmp(r->keyword->name, "type") ? "type" : "bsonType";
  if (doc_has(p->of, other))
    return error_set(p->err, ERR_FailedToParse, "Cannot specify both $jsonSchema keywords 'type' and 'bsonType'");
  if (!value_is_array(arg)) return add_type(p, r, arg);
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);)
    if (!add_type(p, r, bson_iter_value(&it))) return false;
  return r->types || unusable(p, r, "must name at least one type");
}

// --- numbers ---

static bool parse_number(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  return value_is_number(arg) || wrong_type(p, r, "a number");
}

static bool parse_bound(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  bson_value_t exclusive;
  const char *name = strcmp(r->keyword->name, "minimum") ? "exclusiveMaximum" : "exclusiveMinimum";
  r->exclusive = doc_value(p->of, name, &exclusive) && value_truthy(&exclusive);
  return parse_number(p, r, arg);
}

static bool parse_exclusive(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  const char *bound = strcmp(r->keyword->name, "exclusiveMinimum") ? "maximum" : "minimum";
  if (arg->value_type != BSON_TYPE_BOOL) return wrong_type(p, r, "a boolean");
  return doc_has(p->of, bound) ||
         error_set(p->err, ERR_FailedToParse, "$jsonSchema keyword '%s' must be a present if %s is present", bound,
                   r->keyword->name);
}

static bool parse_multiple(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (!parse_number(p, r, arg)) return false;
  double d = value_double(arg);
  return (d > 0 && !isinf(d)) || unusable(p, r, "must have a positive value");
}

static bool parse_count(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  const char *wrong = !value_is_number(arg)                 ? "a number in"
                      : !value_is_integral(arg, &r->number) ? "an integer"
                      : r->number < 0                       ? "a non-negative number in"
                                                            : NULL;
  return !wrong || error_set(p->err, ERR_FailedToParse, "Expected %s: %s: %s", wrong, r->keyword->name,
                             value_text(p->arena, arg));
}

// --- encrypted values ---

static bool parse_encrypt(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  bson_iter_t it;
  if (!value_is_doc(arg)) return wrong_type(p, r, "an object");
  const bson_t *options = VALUE_DOC(arg);
  if (!doc_get(options, "bsonType", &it)) return true;
  if (!BSON_ITER_HOLDS_ARRAY(&it)) return add_type(p, r, bson_iter_value(&it));
  for (bson_iter_t name = iter_children(&it); bson_iter_next(&name);)
    if (!add_type(p, r, bson_iter_value(&name))) return false;
  return true;
}

// --- strings ---

static bool parse_pattern(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (!value_is_string(arg)) return wrong_type(p, r, "a string");
  r->regex = regex_compile(p->arena, arg->value.v_utf8.str, arg->value.v_utf8.len, "", p->err);
  return r->regex != NULL;
}

// --- subschemas ---

static bool parse_schemas(struct schema_parser *p, struct rule *r, const bson_value_t *array) {
  r->schemas = arena_alloc(p->arena, ((size_t)schema_count(array) + 1) * sizeof *r->schemas);
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return wrong_type(p, r, "an array of objects");
    if (!(r->schemas[r->n++] = schema_parse_nested(p, bson_iter_value(&it)))) return false;
  }
  return true;
}

static bool parse_schema(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (!value_is_doc(arg)) return wrong_type(p, r, "an object");
  r->schemas = arena_alloc(p->arena, sizeof *r->schemas);
  r->n = 1;
  return (r->schemas[0] = schema_parse_nested(p, arg)) != NULL;
}

static bool parse_logical(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (!value_is_array(arg)) return wrong_type(p, r, "an array");
  return schema_count(arg)
             ? parse_schemas(p, r, arg)
             : error_set(p->err, ERR_BadValue, "$jsonSchema keyword '%s' must be a non-empty array", r->keyword->name);
}

static bool parse_items(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (value_is_array(arg)) return parse_schemas(p, r, arg);
  return value_is_doc(arg) ? parse_schema(p, r, arg) : wrong_type(p, r, "an array or an object");
}

static bool parse_additional(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (arg->value_type != BSON_TYPE_BOOL)
    return value_is_doc(arg) ? parse_schema(p, r, arg) : wrong_type(p, r, "either an object or a boolean");
  r->allowed = arg->value.v_bool;
  return true;
}

static bool parse_unique(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  r->allowed = arg->value_type == BSON_TYPE_BOOL && arg->value.v_bool;
  return arg->value_type == BSON_TYPE_BOOL || wrong_type(p, r, "a boolean");
}

static bool parse_enum(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  if (!value_is_array(arg)) return wrong_type(p, r, "an array");
  r->values = arena_alloc(p->arena, ((size_t)schema_count(arg) + 1) * sizeof *r->values);
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    if (!continues(p)) return false;
    r->values[r->n++] = schema_key(r->schema, p->arena, bson_iter_value(&it));
  }
  return check_distinct(p, r, r->values, r->n);
}

// --- properties ---

static bool parse_names(struct schema_parser *p, const struct rule *r, const bson_value_t *array) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (!value_is_array(array)) return wrong_type(p, r, "an array");
  size_t n = 0;
  struct key *names = arena_alloc(a, ((size_t)schema_count(array) + 1) * sizeof *names);
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) return wrong_type(p, r, "an array of strings");
    if (!continues(p)) return false;
    names[n++] = schema_key(r->schema, a, bson_iter_value(&it));
  }
  return check_distinct(p, r, names, n);
}

static bool parse_required(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  return parse_names(p, r, arg);
}

static bool parse_named(struct schema_parser *p, struct rule *r, const bson_value_t *arg) {
  bool patterns = !strcmp(r->keyword->name, "patternProperties"), lists = !strcmp(r->keyword->name, "dependencies");
  if (!value_is_doc(arg)) return wrong_type(p, r, "an object");
  r->named = arena_zalloc(p->arena, ((size_t)schema_count(arg) + 1) * sizeof *r->named);
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    struct named_schema *d = &r->named[r->n++];
    const bson_value_t *v = bson_iter_value(&it);
    d->name = bson_iter_key(&it);
    if (lists && value_is_array(v)) {
      if (!parse_names(p, r, v)) return false;
      d->required = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
      continue;
    }
    if (!value_is_doc(v)) return wrong_type(p, r, lists ? "an object of arrays or objects" : "an object of objects");
    if (patterns && !(d->regex = regex_compile(p->arena, d->name, strlen(d->name), "", p->err))) {
      if (p->err) p->err->code = ERR_BadValue;
      return false;
    }
    if (!(d->value = schema_parse_nested(p, v))) return false;
  }
  return true;
}

// --- the table ---

static const struct keyword KEYWORDS[] = {
    {"properties", parse_named, schema_properties_holds, explain_properties, NULL, SCHEMA_OF_OBJECT},
    {"additionalProperties", parse_additional, schema_additional_properties_holds, explain_additional_properties, NULL,
     SCHEMA_OF_OBJECT},
    {"patternProperties", parse_named, schema_pattern_properties_holds, explain_pattern_properties, NULL,
     SCHEMA_OF_OBJECT},
    {"required", parse_required, schema_required_holds, explain_required, NULL, SCHEMA_OF_OBJECT},
    {"minProperties", parse_count, schema_min_properties_holds, explain_property_count,
     "specified number of properties was not satisfied", SCHEMA_OF_OBJECT},
    {"maxProperties", parse_count, schema_max_properties_holds, explain_property_count,
     "specified number of properties was not satisfied", SCHEMA_OF_OBJECT},
    {"dependencies", parse_named, schema_dependencies_holds, explain_dependencies, NULL, SCHEMA_OF_OBJECT},
    {"multipleOf", parse_multiple, schema_multiple_holds, explain_value,
     "considered value is not a multiple of the specified value", SCHEMA_OF_NUMBER},
    {"maximum", parse_bound, schema_maximum_holds, explain_bound, "comparison failed", SCHEMA_OF_NUMBER},
    {"minimum", parse_bound, schema_minimum_holds, explain_bound, "comparison failed", SCHEMA_OF_NUMBER},
    {"pattern", parse_pattern, schema_pattern_holds, explain_value, "regular expression did not match",
     SCHEMA_OF_STRING},
    {"maxLength", parse_count, schema_max_length_holds, explain_value, "specified string length was not satisfied",
     SCHEMA_OF_STRING},
    {"minLength", parse_count, schema_min_length_holds, explain_value, "specified string length was not satisfied",
     SCHEMA_OF_STRING},
    {"minItems", parse_count, schema_min_items_holds, explain_item_count, "array did not match specified length",
     SCHEMA_OF_ARRAY},
    {"maxItems", parse_count, schema_max_items_holds, explain_item_count, "array did not match specified length",
     SCHEMA_OF_ARRAY},
    {"uniqueItems", parse_unique, schema_unique_holds, explain_unique, "found a duplicate item", SCHEMA_OF_ARRAY},
    {"items", parse_items, schema_items_holds, explain_items, NULL, SCHEMA_OF_ARRAY},
    {"additionalItems", parse_additional, schema_additional_items_holds, explain_additional_items, NULL,
     SCHEMA_OF_ARRAY},
    {"encrypt", parse_encrypt, schema_encrypt_holds, explain_encrypt, NULL, SCHEMA_OF_ANY},
    {"allOf", parse_logical, schema_all_of_holds, explain_schemas, NULL, SCHEMA_OF_ANY},
    {"anyOf", parse_logical, schema_any_of_holds, explain_schemas, NULL, SCHEMA_OF_ANY},
    {"oneOf", parse_logical, schema_one_of_holds, explain_one_of, NULL, SCHEMA_OF_ANY},
    {"not", parse_schema, schema_not_holds, explain_not, NULL, SCHEMA_OF_ANY},
    {"enum", parse_enum, schema_enum_holds, explain_value, "value was not found in enum", SCHEMA_OF_ANY},
    {"type", parse_type, schema_type_holds, explain_type, "type did not match", SCHEMA_OF_ANY},
    {"bsonType", parse_type, schema_type_holds, explain_type, "type did not match", SCHEMA_OF_ANY},
    {"title", parse_text, always, NULL, NULL, SCHEMA_OF_ANY},
    {"description", parse_text, always, NULL, NULL, SCHEMA_OF_ANY},
    {"exclusiveMaximum", parse_exclusive, always, NULL, NULL, SCHEMA_OF_ANY},
    {"exclusiveMinimum", parse_exclusive, always, NULL, NULL, SCHEMA_OF_ANY},
    {"encryptMetadata", parse_encrypt, always, NULL, NULL, SCHEMA_OF_ANY},
};
enum { N_KEYWORDS = sizeof KEYWORDS / sizeof *KEYWORDS };

static bool check_known(struct schema_parser *p, const char *name) {
  static const char *const refused[] = {"$ref", "$schema", "default", "definitions", "format", "id"};
  for (size_t i = 0; i < N_KEYWORDS; i++)
    if (!strcmp(KEYWORDS[i].name, name)) return true;
  for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
    if (!strcmp(refused[i], name))
      return error_set(p->err, ERR_FailedToParse, "$jsonSchema keyword '%s' is not currently supported", name);
  return error_set(p->err, ERR_FailedToParse, "Unknown $jsonSchema keyword: %s", name);
}

static bool parse_rules(struct schema_parser *p, struct schema *s) {
  bson_value_t arg;
  for (bson_iter_t it = doc_iter(s->spec); bson_iter_next(&it);)
    if (!continues(p) || !check_known(p, bson_iter_key(&it))) return false;
  s->rules = arena_zalloc(p->arena, (bson_count_keys(s->spec) + 1) * sizeof *s->rules);
  for (size_t i = 0; i < N_KEYWORDS; i++) {
    if (!doc_value(s->spec, KEYWORDS[i].name, &arg)) continue;
    struct rule *r = &s->rules[s->n++];
    *r = (struct rule){.keyword = &KEYWORDS[i], .schema = s, .arg = arg};
    p->of = s->spec;
    if (!r->keyword->parse(p, r, &r->arg)) return false;
  }
  return true;
}

struct schema *schema_parse_nested(struct schema_parser *p, const bson_value_t *spec) {
  if (!continues(p)) return NULL;
  if (p->depth == SCHEMA_MAX_DEPTH)
    return error_null(p->err, ERR_BadValue, "exceeded maximum query tree depth of %d", SCHEMA_MAX_DEPTH);
  struct schema *s = arena_zalloc(p->arena, sizeof *s);
  s->use = p->use;
  s->spec = arena_bson_view(p->arena, spec->value.v_doc.data, spec->value.v_doc.data_len);
  p->depth++;
  bool ok = parse_rules(p, s);
  p->depth--;
  return ok ? s : NULL;
}

struct schema *schema_parse(struct arena *a, const bson_value_t *spec, struct schema_use *use, struct error *err) {
  struct schema_parser p = {.arena = a, .err = err, .use = use};
  if (value_is_doc(spec)) return schema_parse_nested(&p, spec);
  return error_null(err, ERR_TypeMismatch, "$jsonSchema must be an object");
}
