// A parsed schema: its keywords as rules, each with what it needs to judge a value.
#ifndef SHARDLET_QUERY_SCHEMA_INTERNAL_H
#define SHARDLET_QUERY_SCHEMA_INTERNAL_H

#include "common/bson/key.h"
#include "common/query/regex.h"
#include "common/query/schema/schema.h"

enum { SCHEMA_MAX_DEPTH = 100 };

struct named_schema {
  const char *name;     // a property, or the pattern of one
  struct regex *regex;  // patternProperties
  struct schema *value; // dependencies: NULL = `required` lists what has to be there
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

// One line of the table of keywords (schema_parse.c), which has the order in which failures are told.
struct keyword {
  const char *name;
  bool (*parse)(struct schema_parser *p, struct rule *r, const bson_value_t *arg); // false: p->err is set
  // Whether the value satisfies the rule: always, when it is of a type that the keyword says nothing of.
  bool (*holds)(const struct rule *r, const bson_value_t *v);
  // Appends what a failure says of this value, behind operatorName. NULL: it never fails.
  void (*explain)(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out);
  const char *reason;
  enum { SCHEMA_OF_ANY, SCHEMA_OF_OBJECT, SCHEMA_OF_NUMBER, SCHEMA_OF_STRING, SCHEMA_OF_ARRAY } of; // what it judges
};

struct rule {
  const struct keyword *keyword;
  const struct schema *schema; // that it is a part of
  bson_value_t arg;            // as written
  uint32_t types;              // type, bsonType
  int64_t number;              // lengths and counts
  bool exclusive, allowed;     // minimum and maximum; additionalItems and additionalProperties: a boolean's value
  struct regex *regex;         // pattern
  struct schema **schemas;     // allOf, anyOf, oneOf, not, items, additional...
  struct named_schema *named;  // properties, patternProperties, dependencies
  struct key *values;          // enum, in order
  size_t n;                    // of schemas, named or values
};

struct schema {
  const bson_t *spec;
  struct schema_use *use;
  struct rule *rules;
  size_t n;
};

const struct rule *schema_rule(const struct schema *s, const char *keyword); // NULL = it does not have it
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

// Returns false if the budget has ended the judgement. The functions below then return at once, with any result.
bool schema_continues(const struct schema *s);
// A name with dots is a path, as in filters.
bool schema_property(const struct schema *s, const bson_value_t *object, const char *name, bson_value_t *out);
bool schema_has(const struct schema *s, const bson_value_t *object, const char *name);
// An element that an earlier one equals. false: there is none.
bool schema_first_duplicate(const struct schema *s, const bson_value_t *array, bson_value_t *out);
size_t schema_size(const bson_value_t *v);    // about how many bytes telling it takes
int64_t schema_count(const bson_value_t *v);  // fields or elements
int64_t schema_length(const bson_value_t *v); // of a string, in characters
bool schema_dependency_holds(const struct schema *s, const struct named_schema *d, const bson_value_t *object);
// Whether a property is one that `properties` or `patternProperties` of this schema speak of.
bool schema_names(const struct schema *s, const char *property);
bool schema_pattern_names(const struct schema *s, const struct named_schema *d, const char *property);
// A key that values have in common which are equal but for the order of fields.
struct key schema_key(const struct schema *s, struct arena *a, const bson_value_t *v);
int schema_key_order(const void *a, const void *b); // of struct key, for qsort() and bsearch()
// From where on additionalItems speaks: behind the schemas of `items`. -1: it says nothing.
int64_t schema_first_additional(const struct schema *s);

#endif
