// The parsed form of a filter, shared by the parser, the evaluation, the bounds builder and the descriptions.
#ifndef SHARDLET_QUERY_MATCH_INTERNAL_H
#define SHARDLET_QUERY_MATCH_INTERNAL_H

#include "common/query/expression/expression.h"
#include "common/query/geo/near.h"
#include "common/query/match/match.h"
#include "common/query/regex.h"
#include "common/query/schema/schema.h"

// The kinds are listed in the order in which explain sorts the children of a logical node.
enum match_kind {
  MATCH_AND,
  MATCH_OR,
  MATCH_ELEM_OBJECT, // children[0] is matched against each element that is a document or an array
  MATCH_ELEM_VALUE,  // all children are matched against each element itself
  MATCH_SIZE,
  MATCH_EQ,
  MATCH_LTE,
  MATCH_LT,
  MATCH_GT,
  MATCH_GTE,
  MATCH_REGEX,
  MATCH_MOD,
  MATCH_EXISTS,
  MATCH_IN,
  MATCH_BITS,
  MATCH_NOT,
  MATCH_NOR,
  MATCH_TYPE,
  MATCH_GEO,
  MATCH_FALSE,
  MATCH_TRUE,
  MATCH_NEAR,
  MATCH_TEXT,
  MATCH_EXPR,
  MATCH_SCHEMA,
};

struct path_part {
  const char *name;
  size_t len;
  int64_t index; // the component as an array index, or -1 if it is not one
};

struct match_node;

// Tests one value; v == NULL means that the field is missing.
typedef bool match_test(const struct match_node *n, const bson_value_t *v);

struct bits_test {
  enum { BITS_ALL_SET, BITS_ALL_CLEAR, BITS_ANY_SET, BITS_ANY_CLEAR } mode;
  uint32_t *positions; // the bits to look at, ascending, if the operand is an array
  size_t n;
  const uint8_t *mask; // otherwise the operand's bytes, least significant first
  size_t mask_len;
};

struct match_node {
  enum match_kind kind;
  const char *name;        // the operator's name in descriptions, such as "$gt"
  const char *path;        // set for leaves, $elemMatch and a field's $not; "" means the array element itself
  struct path_part *parts; // the components of `path`; n_parts is 0 if the node has no path
  size_t n_parts;
  match_test
      *test; // leaves: everything but AND, OR, NOR, NOT, TRUE, FALSE, NEAR, TEXT, EXPR, SCHEMA and the two $elemMatch

  bson_value_t value; // the operand: EQ, LT.., SIZE, MOD, BITS, TYPE (as written)
  struct match_node **children;
  size_t n;
  size_t place; // the node's position among its siblings in the original filter

  // Each of the following fields is used only by the kinds that its comment names.
  bson_value_t *in; // IN: the sorted operands, except the regexes
  size_t n_in;
  bool in_null;               // IN: one operand is null
  struct regex **regexes;     // REGEX: its one regex; IN: the regexes among the operands
  bson_value_t *regex_values; // the same regexes as BSON values, for bounds, descriptions and stored regexes
  size_t n_regexes;
  uint32_t types;                // TYPE
  int64_t divisor, remainder;    // MOD
  int64_t size;                  // SIZE
  struct bits_test bits;         // BITS
  struct expression *expr;       // EXPR; its only child, if any, is the filter that it implies (implied.h)
  bool samples;                  // EXPR: it was written as $sampleRate
  const struct schema *schema;   // SCHEMA
  struct schema_use *schema_use; // SCHEMA
  const struct geometry *geo;    // GEO
  const struct near *near;       // NEAR
  struct text_query *text;       // TEXT
  struct match_runtime *runtime; // shared by all nodes of the filter
};

// The state that changes while a filter is used, such as the scratch memory of $expr and the first failure. A filter
// without $expr and regular expressions never writes to it.
struct match_runtime {
  const struct collation *collation; // does not change
  bool scripts;                      // the filter runs JavaScript; does not change
  bool for_targeting;                // the bounds are those of a shard key, which contains no arrays
  struct budget *budget;
  bool interrupted;      // the failure came from the budget, so it lasts only until the filter is used again
  struct arena *scratch; // created at the first use
  struct error failure;  // code 0 = none
  bool skips_near;       // see match_skip_near()
  bool planned;          // match_begin_planning() was called, at the following value of budget_ticks
  unsigned planning_tick;
};

struct match {
  struct match_node *root;
  struct arena *arena;
  struct match_runtime *runtime;
};

// The state of the parser.
struct match_parser {
  struct arena *arena;
  const struct match_options *options;
  struct variables *variables; // created at the first $expr
  struct match_runtime *runtime;
  // These point to match_parse_object() and match_is_pathless(). $elemMatch needs them, because it contains a whole
  // filter.
  struct match_node *(*parse_object)(struct match_parser *p, const bson_value_t *obj);
  bool (*is_pathless)(const char *name);
  bool no_where;
  bool sub_document; // inside $elemMatch: $expr is not allowed
  struct error *err;
};

// --- parsing ---
struct match_node *match_node_new(struct match_parser *p, enum match_kind kind, const char *name, const char *path);
void match_node_add(struct match_parser *p, struct match_node *to, struct match_node *child);
struct path_part *path_parts(struct arena *a, const char *path, size_t *n);

struct match_node *match_parse_object(struct match_parser *p, const bson_value_t *obj); // a conjunction of fields
// Parses the operators of one field, such as {$gt: 1, $lt: 5}, and adds a node for each to `to`.
bool match_parse_field(struct match_parser *p, const char *path, const bson_value_t *ops, struct match_node *to);
struct match_node *match_parse_equality(struct match_parser *p, const char *path, const bson_value_t *v);
bool match_is_operator_doc(const bson_value_t *v); // True for a document such as {$gt: ...}, but not for a DBRef.
// Returns true for operators without a field, such as $and and $expr, and for the fields of a DBRef.
bool match_is_pathless(const char *name);

// A field's operator while it is being parsed.
struct match_leaf {
  struct match_parser *p;
  const struct match_operator *op;
  const char *path;
  const bson_value_t *arg;     // the operator's argument
  const bson_value_t *context; // the whole operator document (for $regex and $options), or NULL
  struct match_node *to;       // the conjunction that receives the parsed node
};

// One row of the table of field operators.
struct match_operator {
  const char *name;
  enum match_kind kind;
  bool (*parse)(const struct match_leaf *l); // returns false after setting l->p->err
};
const struct match_operator *match_operator_find(const char *name);
// Returns the name of the i-th field operator, or NULL after the last one.
const char *match_leaf_name(size_t i);
// Works like match_leaf_name(), but includes the operators without a field.
const char *match_operator_name(size_t i);

bool match_parse_bits(const struct match_leaf *l);
// Parses a regular expression that has no operator, as in {a: /re/}.
bool match_parse_regex(struct match_parser *p, const char *path, const bson_value_t *re, struct match_node *to);

// Parses a $near together with the other operators of its field, such as $maxDistance.
bool match_parse_near(struct match_parser *p, const char *path, const bson_value_t *operators, struct match_node *to);
bool match_misplaced_near(const struct match_leaf *l);
bool match_parse_geo(const struct match_leaf *l);
// Checks that the filter has at most one $near, and none inside an $or, because $near also determines the order.
[[nodiscard]] bool match_check_near(const struct match_node *root, struct error *err);

struct match_node *match_parse_text(struct match_parser *p, const char *name, const bson_value_t *arg);
[[nodiscard]] bool match_check_text(const struct match_node *root, struct error *err);

// --- evaluation ---
// Returns the scratch arena for one test. The caller must reset it afterwards.
struct arena *match_scratch(struct match_runtime *r);
bool match_test_near(const struct match_node *n, const bson_t *doc);
bool match_test_text(const struct match_node *n, const bson_t *doc);
// Returns false if the budget has ended the evaluation, and records that as the filter's failure.
bool match_spend_slowly(struct match_runtime *r);
static inline bool match_spend(struct match_runtime *r) {
  if (!r->budget || (--r->budget->left > 0 && !budget_debt)) return true;
  return match_spend_slowly(r);
}
match_test match_test_eq, match_test_order, match_test_regex, match_test_mod, match_test_exists, match_test_in,
    match_test_type, match_test_size, match_test_bits;

// Evaluates a node against the bytes of a document.
bool match_node_doc(const struct match_node *n, const uint8_t *data, size_t len, int *position);

// --- description ---
bool match_node_always_false(const struct match_node *n); // See match_always_false().
// Sorts every conjunction into the order of the normal form. The order matters, because the last condition on an array
// determines the position of the matching element. Fails if the budget ends the sort.
[[nodiscard]] bool match_sort(struct match_node *n, struct error *err);
void match_describe_node(const struct match_node *n, bson_t *out);

#endif
