// The parsed form of updates: a tree of field names whose leaves are operators.
//
// Invariant (kept by update_tree_leaf): no leaf is above or beside another node of the same path, so that operators do
// not depend on each other's order. Children are kept in the order in which new fields are created: names in
// lexicographic order, array indexes numerically.
#ifndef SHARDLET_QUERY_UPDATE_INTERNAL_H
#define SHARDLET_QUERY_UPDATE_INTERNAL_H

#include "common/query/expression/expression.h"
#include "common/query/sort.h"
#include "common/query/update/update.h"
#include "common/query/values.h"

struct update_leaf;

// One application to one document.
struct update_run {
  struct arena *arena;
  const bson_t *doc; // the document before the update
  int position;      // for `$`
  int64_t now_ms;
  bool insert;
  struct error *err;
  struct budget *budget; // may be NULL
  bool rewrote;          // out: MongoDB counts the document as modified, even if it has stayed the same
};

// Computes a field's new value from the old one. `old` is missing if the field is absent, and a missing *out removes
// the field or leaves it absent.
typedef bool update_function(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                             bson_value_t *out);

struct update_parser;

// One line of the table of operators.
struct update_operator {
  const char *name;
  update_function *apply;
  // Validates and parses the operand. If the hook is NULL, any operand is accepted.
  bool (*parse)(struct update_parser *p, struct update_leaf *l);
  enum {
    PATH_LENIENT, // does nothing if the path does not reach a field
    PATH_STRICT,  // like PATH_LENIENT, but fails if the path runs into a scalar
    PATH_CREATES, // creates a missing path, and also fails if it runs into a scalar
  } path;
};

struct update_leaf {
  const struct update_operator *op;
  const char *path;
  bson_value_t value;
  // Prepared by parse functions.
  const bson_value_t *values; // $push, $addToSet: the values to add; $pullAll: the values to remove
  size_t n_values;
  bool has_slice, has_position;
  int64_t slice, position;
  struct sort *sort;         // $push of documents by a pattern
  int sort_direction;        // $push of whole values: 1, -1; 0 = not sorted
  const struct match *match; // $pull by condition
  bool timestamp;            // $currentDate
  const char *source;        // $rename: where the value comes from
  const struct collation *collation;
};

enum update_step { STEP_FIELD, STEP_POSITIONAL, STEP_ALL, STEP_FILTERED };

struct update_node {
  const char *name;
  const char *path; // the full path, for error messages
  enum update_step step;
  int64_t index;              // STEP_FIELD: the name as an array index, or -1
  const struct match *filter; // STEP_FILTERED
  struct update_leaf *leaf;   // NULL if the node has children instead
  struct update_node **children;
  size_t n;
  size_t place;        // the node's position among its parent's children
  struct map *by_name; // the children; NULL while there are few
};

struct array_filter {
  const char *name;
  struct match *match;
  bool used;
};

struct update_parser {
  struct arena *arena;
  const struct match_options *options;
  struct update_node *root;
  struct array_filter *filters;
  size_t n_filters;
  struct map *filters_by_name; // NULL if there are none
  struct budget *budget;       // may be NULL
  struct error *err;
};

struct update {
  enum { UPDATE_OPERATORS, UPDATE_REPLACEMENT, UPDATE_PIPELINE } kind;
  struct update_node *root;
  const bson_t *replacement;
  struct transform **stages;
  size_t n_stages;
  struct variables *vars; // the variables of an update pipeline
  struct budget *budget;  // applying the update spends from it; may be NULL
  bool deepens;           // the update can nest values more deeply, so the result's depth is checked
};

// --- tree (update_tree.c) ---
// Adds a leaf at the path. Fails with ConflictingUpdateOperators (40), EmptyFieldName (56) or BadValue (2).
bool update_tree_leaf(struct update_parser *p, const char *path, struct update_leaf *l);
// Sorts the children of each node. Call it after all leaves have been added.
[[nodiscard]] bool update_tree_sort(struct update_node *n, struct budget *b, struct error *err);
struct update_node *update_tree_child(const struct update_node *n, const char *name, size_t len);
// Merges several nodes into one. Returns NULL if they conflict, or if the budget has ended the run.
struct update_node *update_tree_merge(const struct update_run *r, struct update_node *const *nodes, size_t n);
bool update_tree_creates(const struct update_node *n, const struct update_run *r);
// Returns true if a scalar on the path is an error for any leaf below the node.
bool update_tree_minds(const struct update_node *n, const struct update_run *r);
// Returns true if a leaf below the node has an operator that can set `rewrote`.
bool update_tree_may_rewrite(const struct update_node *n, const struct update_run *r);
bool update_tree_acts(const struct update_node *n, const struct update_run *r);

// The children that select an array's elements by other means than an index. They are listed separately because they
// are few, whereas an update may name 100,000 indexes.
struct element_steps {
  struct update_node **list, **of; // `of` has room for the children that apply to one element
  size_t n;
};
struct element_steps update_element_steps(struct arena *a, const struct update_node *n);
// Stores all children that apply to the element in s->of, and returns their number.
size_t update_element_speakers(const struct element_steps *s, const struct update_node *n, const struct update_run *r,
                               uint32_t i, const bson_value_t *v);

// --- operators ---
const struct update_operator *update_operator_find(const char *name);
bool update_leaf_is_active(const struct update_leaf *l, const struct update_run *r);
extern const struct update_operator UPDATE_FIELD_OPERATORS[];
extern const struct update_operator UPDATE_ARRAY_OPERATORS[];
extern const struct update_operator UPDATE_RENAME_FROM, UPDATE_RENAME_TO;

// Returns a text such as "_id: 1" for error messages.
const char *update_document_id(const struct update_run *r);

// --- application (update_apply.c) ---
bool update_apply_tree(const struct update_node *root, struct update_run *r, bson_t *out);
// Returns whether applying the node to `old` sets `rewrote`. `is_element` says that `old` is in an array.
bool update_node_rewrites(const struct update_node *n, const struct update_run *r, const bson_value_t *old,
                          bool is_element);

#endif
