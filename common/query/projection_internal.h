// The parsed form of projections, shared by find's projections, $project, $addFields and $unset.
#ifndef SHARDLET_QUERY_PROJECTION_INTERNAL_H
#define SHARDLET_QUERY_PROJECTION_INTERNAL_H

#include "common/query/expression/expression.h"
#include "common/query/projection.h"

enum projection_mode {
  PROJECT_INCLUDE, // only what is named
  PROJECT_EXCLUDE, // all but what is named
  PROJECT_ADD,     // everything, and what is computed ($addFields)
};

enum projection_kind {
  NODE_NESTED, // has children for the fields below this one
  NODE_INCLUDE,
  NODE_EXCLUDE,
  NODE_COMPUTED,
  NODE_SLICE,
  NODE_ELEM_MATCH, // the first matching element; in an inclusion, it follows the other fields
};

struct projection_node {
  const char *name;
  enum projection_kind kind;
  struct expression *expr;           // COMPUTED
  const struct match *match;         // ELEM_MATCH: a condition on one element
  int64_t skip, limit;               // SLICE: a negative limit selects that many elements from the end
  struct projection_node **children; // NESTED, in the order of the specification
  size_t n;
  size_t place;       // the node's position among its parent's children
  struct map *places; // finds the children by name; NULL while there are few
  uint64_t hashes;    // has the bit field_name_hash() of each child's name
  bool keeps_depth;   // COMPUTED: as a top-level field, the value is too deep only if the document already is
  bool adds;          // a computed field is at or below this node
};

struct projection {
  enum projection_mode mode;
  struct projection_node *root;
  const struct match *match; // the query, for the positional operator
  struct budget *budget;     // may be NULL
  const char *positional;    // "a.b" of {"a.b.$": 1}, NULL = none
  bool simple;               // fields are only included or excluded
  const bson_t *spec;
};

struct projection_node *projection_child(const struct projection_node *n, const char *name, size_t len);

// Works like projection_apply(), but takes the unchanged fields from `passed_on`, which is `doc` or a part of it. *out
// lives in `scratch`. If `too_deep` is not NULL, it is set if a changed field exceeds DOC_MAX_RESULT_DEPTH.
[[nodiscard]] bool projection_build(const struct projection *p, struct arena *scratch, const bson_t *doc,
                                    const bson_t *passed_on, const bson_t **out, bool *too_deep, struct error *err);

// Parses the specification of $addFields or $set.
[[nodiscard]] struct projection *projection_parse_add(struct arena *a, const bson_t *spec, struct variables *vars,
                                                      struct error *err);
// Parses the specification of $project, with the pipeline's variables.
[[nodiscard]] struct projection *projection_parse_stage(struct arena *a, const bson_t *spec, struct variables *vars,
                                                        struct error *err);
// Parses the argument of $unset, which is a name or an array of names.
[[nodiscard]] struct projection *projection_parse_unset(struct arena *a, const bson_value_t *spec,
                                                        struct variables *vars, struct error *err);

#endif
