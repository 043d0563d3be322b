// Explains why a value does not satisfy a schema, in MongoDB's words.
#include "common/query/schema/schema_explain.h"

#include "common/bson/doc_array.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

static void append_failures(const struct schema *s, size_t *room, const bson_value_t *v, bson_t *out) {
  bson_t list;
  BSON_APPEND_ARRAY_BEGIN(out, "details", &list);
  schema_explain(s, room, v, &list);
  bson_append_array_end(out, &list);
}

size_t schema_size(const bson_value_t *v) {
  enum { OTHERS = 32 };
  if (value_is_doc(v) || value_is_array(v)) return v->value.v_doc.data_len;
  if (value_is_string(v)) return v->value.v_utf8.len;
  return v->value_type == BSON_TYPE_BINARY ? v->value.v_binary.data_len : OTHERS;
}

// Returns true if the rule applies only to a type that the schema does not allow. The explanation then reports just the
// wrong type.
static bool is_idle(const struct rule *r) {
  const struct rule *type = schema_rule(r->schema, "type");
  if (!type) type = schema_rule(r->schema, "bsonType");
  if (!type) return false;
  switch (r->keyword->of) {
  case SCHEMA_OF_OBJECT: return !(type->types & type_bit(BSON_TYPE_DOCUMENT));
  case SCHEMA_OF_NUMBER: return !(type->types & type_bits_number());
  case SCHEMA_OF_STRING: return !(type->types & type_bit(BSON_TYPE_UTF8));
  case SCHEMA_OF_ARRAY: return !(type->types & type_bit(BSON_TYPE_ARRAY));
  default: return false;
  }
}

void schema_explain(const struct schema *s, size_t *room, const bson_value_t *v, bson_t *array) {
  struct bson_array list = {.bson = array};
  enum { WORDS = 200 };

  for (size_t i = 0; i < s->n && *room && schema_continues(s); i++) {
    const struct rule *r = &s->rules[i];
    if (r->keyword->holds(r, v) || is_idle(r)) continue;
    size_t size = schema_size(v) + schema_size(&r->arg) + WORDS;
    *room = *room > size ? *room - size : 0;
    if (!*room) return;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_UTF8(one, "operatorName", r->keyword->name);
    r->keyword->explain(r, room, v, one);
    bson_array_end_doc(&list, one);
  }
}

void schema_append_texts(const struct schema *s, bson_t *out) {
  static const char *const texts[] = {"title", "description"};
  bson_iter_t it;
  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
    if (bson_iter_init_find(&it, s->spec, texts[i])) doc_append_iter(out, NULL, &it);
}

static void append_specified(const struct rule *r, bson_t *out) {
  bson_t *specified = DOC_BEGIN(out, "specifiedAs");
  doc_append_value(specified, r->keyword->name, &r->arg);
  bson_append_document_end(out, specified);
}

// --- values ---

void explain_value(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  append_specified(r, out);
  BSON_APPEND_UTF8(out, "reason", r->keyword->reason);
  doc_append_value(out, "consideredValue", v);
}

void explain_type(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  explain_value(r, room, v, out);
  BSON_APPEND_UTF8(out, "consideredType", type_name(v->value_type));
}

void explain_bound(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  const char *exclusive = strcmp(r->keyword->name, "minimum") ? "exclusiveMaximum" : "exclusiveMinimum";
  bson_t *specified = DOC_BEGIN(out, "specifiedAs");
  doc_append_value(specified, r->keyword->name, &r->arg);
  if (doc_has(r->schema->spec, exclusive)) BSON_APPEND_BOOL(specified, exclusive, r->exclusive);
  bson_append_document_end(out, specified);
  BSON_APPEND_UTF8(out, "reason", r->keyword->reason);
  doc_append_value(out, "consideredValue", v);
}

// --- arrays ---

void explain_item_count(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  explain_value(r, room, v, out);
  BSON_APPEND_INT32(out, "numberOfItems", (int32_t)schema_count(v));
}

void explain_unique(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  bson_value_t duplicate;
  explain_value(r, room, v, out);
  if (schema_first_duplicate(r->schema, v, &duplicate)) doc_append_value(out, "duplicatedValue", &duplicate);
}

// Explains the first element from `first` on that the schema rejects.
static void explain_each(const struct schema *s, size_t *room, const bson_value_t *v, int64_t first, const char *reason,
                         bson_t *out) {
  bson_iter_t it = value_elements(v);
  for (int64_t i = 0; bson_iter_next(&it); i++) {
    if (i < first || schema_accepts(s, bson_iter_value(&it))) continue;
    BSON_APPEND_UTF8(out, "reason", reason);
    BSON_APPEND_INT32(out, "itemIndex", (int32_t)i);
    append_failures(s, room, bson_iter_value(&it), out);
    return;
  }
}

void explain_items(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  if (value_is_doc(&r->arg)) {
    explain_each(r->schemas[0], room, v, 0, "At least one item did not match the sub-schema", out);
    return;
  }
  struct bson_array list = BSON_ARRAY_BEGIN(out, "details");
  bson_iter_t it = value_elements(v);
  for (size_t i = 0; i < r->n && bson_iter_next(&it); i++) {
    if (schema_accepts(r->schemas[i], bson_iter_value(&it))) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT64(one, "itemIndex", (int64_t)i);
    append_failures(r->schemas[i], room, bson_iter_value(&it), one);
    bson_array_end_doc(&list, one);
  }
  bson_array_end(out, &list);
}

void explain_additional_items(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  int64_t first = schema_first_additional(r->schema);
  if (r->n) {
    explain_each(r->schemas[0], room, v, first, "At least one additional item did not match the sub-schema", out);
    return;
  }
  append_specified(r, out);
  BSON_APPEND_UTF8(out, "reason", "found additional items");
  struct bson_array list = BSON_ARRAY_BEGIN(out, "additionalItems");
  bson_iter_t it = value_elements(v);
  for (int64_t i = 0; bson_iter_next(&it); i++)
    if (i >= first) bson_array_add_iter(&list, &it);
  bson_array_end(out, &list);
}

// --- objects ---

static void append_missing(const struct schema *s, const bson_value_t *object, const bson_value_t *names, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "missingProperties");
  for (bson_iter_t it = value_elements(names); bson_iter_next(&it);)
    if (!schema_has(s, object, bson_iter_utf8(&it, NULL))) bson_array_add_iter(&list, &it);
  bson_array_end(out, &list);
}

void explain_required(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  append_specified(r, out);
  append_missing(r->schema, v, &r->arg, out);
}

void explain_properties(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "propertiesNotSatisfied");
  for (size_t i = 0; i < r->n; i++) {
    bson_value_t property;
    const struct named_schema *d = &r->named[i];
    if (!schema_property(r->schema, v, d->name, &property) || schema_accepts(d->value, &property)) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_UTF8(one, "propertyName", d->name);
    schema_append_texts(d->value, one);
    append_failures(d->value, room, &property, one);
    bson_array_end_doc(&list, one);
  }
  bson_array_end(out, &list);
}

// Explains the first failing property of each pattern.
void explain_pattern_properties(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "details");
  for (size_t i = 0; i < r->n && schema_continues(r->schema); i++) {
    for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
      const struct named_schema *d = &r->named[i];
      if (!schema_pattern_names(r->schema, d, bson_iter_key(&it)) || schema_accepts(d->value, bson_iter_value(&it)))
        continue;
      bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
      BSON_APPEND_UTF8(one, "propertyName", bson_iter_key(&it));
      BSON_APPEND_UTF8(one, "regexMatched", d->name);
      append_failures(d->value, room, bson_iter_value(&it), one);
      bson_array_end_doc(&list, one);
      break;
    }
  }
  bson_array_end(out, &list);
}

static void list_additional(const struct rule *r, const bson_value_t *v, bson_t *out) {
  append_specified(r, out);
  struct bson_array list = BSON_ARRAY_BEGIN(out, "additionalProperties");
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);)
    if (!schema_names(r->schema, bson_iter_key(&it))) bson_array_add_str(&list, bson_iter_key(&it));
  bson_array_end(out, &list);
}

void explain_additional_properties(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  if (!r->n) {
    list_additional(r, v, out);
    return;
  }
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (schema_names(r->schema, bson_iter_key(&it)) || schema_accepts(r->schemas[0], bson_iter_value(&it))) continue;
    BSON_APPEND_UTF8(out, "reason", "at least one additional property did not match the subschema");
    BSON_APPEND_UTF8(out, "failingProperty", bson_iter_key(&it));
    append_failures(r->schemas[0], room, bson_iter_value(&it), out);
    return;
  }
}

void explain_property_count(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  append_specified(r, out);
  BSON_APPEND_UTF8(out, "reason", r->keyword->reason);
  BSON_APPEND_INT32(out, "numberOfProperties", (int32_t)schema_count(v));
}

void explain_dependencies(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "failingDependencies");
  for (size_t i = 0; i < r->n; i++) {
    const struct named_schema *d = &r->named[i];
    if (schema_dependency_holds(r->schema, d, v)) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_UTF8(one, "conditionalProperty", d->name);
    if (d->value) {
      append_failures(d->value, room, v, one);
    } else {
      bson_value_t names = value_array(d->required);
      append_missing(r->schema, v, &names, one);
    }
    bson_array_end_doc(&list, one);
  }
  bson_array_end(out, &list);
}

// --- combinations of schemas ---

void explain_schemas(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, "schemasNotSatisfied");
  for (size_t i = 0; i < r->n && *room && schema_continues(r->schema); i++) {
    if (schema_accepts(r->schemas[i], v)) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT32(one, "index", (int32_t)i);
    schema_append_texts(r->schemas[i], one);
    append_failures(r->schemas[i], room, v, one);
    bson_array_end_doc(&list, one);
  }
  bson_array_end(out, &list);
}

void explain_one_of(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  if (!schema_any_of_holds(r, v)) {
    explain_schemas(r, room, v, out);
    return;
  }
  BSON_APPEND_UTF8(out, "reason", "more than one subschema matched");
  struct bson_array list = BSON_ARRAY_BEGIN(out, "matchingSchemaIndexes");
  for (size_t i = 0; i < r->n; i++)
    if (schema_accepts(r->schemas[i], v)) bson_array_add_value(&list, value_int32((int32_t)i));
  bson_array_end(out, &list);
}

void explain_encrypt(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  BSON_APPEND_UTF8(out, "reason", "value was not encrypted");
}

void explain_not(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out) {
  BSON_APPEND_UTF8(out, "reason", "child expression matched");
}
