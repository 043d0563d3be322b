// The parsed form of a schema, in which each keyword is a rule with the data that it needs to test a value.
#ifndef SHARDLET_QUERY_SCHEMA_INTERNAL_H
#define SHARDLET_QUERY_SCHEMA_INTERNAL_H

#include "common/bson/key.h"
#include "common/query/regex.h"
#include "common/query/schema/schema.h"

enum { SCHEMA_MAX_DEPTH = 100 };

struct named_schema {
  const char *name;     // a property, or the pattern of one
  struct regex *regex;  // patternProperties
  struct schema *value; // in `dependencies`, NULL if `required` lists the properties instead
  const bson_t *required;
};

struct rule;

struct schema_parser {
  struct arena *arena;
  struct error *err;
  const bson_t *of; // the schema that is being parsed
  struct schema_use *use;
  int depth;
};

// One row of the table of keywords in schema_parse.c. Failures are reported in the table's order.
struct keyword {
  const char *name;
  bool (*parse)(struct schema_parser *p, struct rule *r, const bson_value_t *arg); // sets p->err if it fails
  // Returns true if the value satisfies the rule. That is always so if the keyword does not apply to the value's type.
  bool (*holds)(const struct rule *r, const bson_value_t *v);
  // Appends the details of a failure after operatorName. NULL if the keyword never fails.
  void (*explain)(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out);
  const char *reason;
  // The type of value to which the keyword applies.
  enum { SCHEMA_OF_ANY, SCHEMA_OF_OBJECT, SCHEMA_OF_NUMBER, SCHEMA_OF_STRING, SCHEMA_OF_ARRAY } of;
};

struct rule {
  const struct keyword *keyword;
  const struct schema *schema; // the schema that contains the rule
  bson_value_t arg;            // as written
  uint32_t types;              // type, bsonType
  int64_t number;              // lengths and counts
  bool exclusive, allowed;     // minimum and maximum; additionalItems and additionalProperties: a boolean's value
  struct regex *regex;         // pattern
  struct schema **schemas;     // allOf, anyOf, oneOf, not, items, additional...
  struct named_schema *named;  // properties, patternProperties, dependencies
  struct key *values;          // the keys of an enum's values, sorted
  size_t n;                    // the length of `schemas`, `named` or `values`
};

struct schema {
  const bson_t *spec;
  struct schema_use *use;
  struct rule *rules;
  size_t n;
};

const struct rule *schema_rule(const struct schema *s, const char *keyword); // NULL if the keyword is absent
struct schema *schema_parse_nested(struct schema_parser *p, const bson_value_t *spec);

// --- schema_test.c ---
bool schema_type_holds(const struct rule *r, const bson_value_t *v);
bool schema_minimum_holds(const struct rule *r, const bson_value_t *v);
bool schema_maximum_holds(const struct rule *r, const bson_value_t *v);
bool schema_multiple_holds(const struct rule *r, const bson_value_t *v);
bool schema_min_length_holds(const struct rule *r, const bson_value_t *v);
bool schema_max_length_holds(const struct rule *r, const bson_value_t *v);
bool schema_encrypt_holds(const struct rule *r, const bson_value_t *v);
bool schema_pattern_holds(const struct rule *r, const bson_value_t *v);
bool schema_min_items_holds(const struct rule *r, const bson_value_t *v);
bool schema_max_items_holds(const struct rule *r, const bson_value_t *v);
bool schema_unique_holds(const struct rule *r, const bson_value_t *v);
bool schema_items_holds(const struct rule *r, const bson_value_t *v);
bool schema_additional_items_holds(const struct rule *r, const bson_value_t *v);
bool schema_required_holds(const struct rule *r, const bson_value_t *v);
bool schema_properties_holds(const struct rule *r, const bson_value_t *v);
bool schema_pattern_properties_holds(const struct rule *r, const bson_value_t *v);
bool schema_additional_properties_holds(const struct rule *r, const bson_value_t *v);
bool schema_min_properties_holds(const struct rule *r, const bson_value_t *v);
bool schema_max_properties_holds(const struct rule *r, const bson_value_t *v);
bool schema_dependencies_holds(const struct rule *r, const bson_value_t *v);
bool schema_enum_holds(const struct rule *r, const bson_value_t *v);
bool schema_all_of_holds(const struct rule *r, const bson_value_t *v);
bool schema_any_of_holds(const struct rule *r, const bson_value_t *v);
bool schema_one_of_holds(const struct rule *r, const bson_value_t *v);
bool schema_not_holds(const struct rule *r, const bson_value_t *v);

// Returns false if the budget has ended the validation. The functions below then return at once, with a meaningless
// result.
bool schema_continues(const struct schema *s);
// A name with dots is a path, as in filters.
bool schema_property(const struct schema *s, const bson_value_t *object, const char *name, bson_value_t *out);
bool schema_has(const struct schema *s, const bson_value_t *object, const char *name);
// Finds the first element that equals an earlier one. Returns false if there is none.
bool schema_first_duplicate(const struct schema *s, const bson_value_t *array, bson_value_t *out);
size_t schema_size(const bson_value_t *v);    // Estimates the bytes that the value takes in an explanation.
int64_t schema_count(const bson_value_t *v);  // fields or elements
int64_t schema_length(const bson_value_t *v); // of a string, in characters
bool schema_dependency_holds(const struct schema *s, const struct named_schema *d, const bson_value_t *object);
// Returns true if the schema's `properties` or `patternProperties` cover the property.
bool schema_names(const struct schema *s, const char *property);
bool schema_pattern_names(const struct schema *s, const struct named_schema *d, const char *property);
// Returns a key that is the same for values that differ only in the order of their fields.
struct key schema_key(const struct schema *s, struct arena *a, const bson_value_t *v);
int schema_key_order(const void *a, const void *b); // Compares two struct key, for qsort() and bsearch().
// Returns the index of the first element to which additionalItems applies, which follows the schemas of `items`.
// Returns -1 if it applies to none.
int64_t schema_first_additional(const struct schema *s);

#endif
