// The parts of the rewrites. Everything that they return lives in the list's arena or points into a specification.
#ifndef SHARDLET_QUERY_REWRITE_INTERNAL_H
#define SHARDLET_QUERY_REWRITE_INTERNAL_H

#include "common/bson/doc_array.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/rewrite/rewrite.h"

// The rewrites do not grow a pipeline beyond this length, because splitting it adds a few more stages.
enum { REWRITE_MAX_STAGES = PIPELINE_MAX_STAGES - 10 };

// --- the list and its specifications (list.c) ---

void rewrite_insert(struct rewrite *r, size_t at, struct rewrite_stage stage);
struct rewrite_stage rewrite_remove(struct rewrite *r, size_t at);
bool rewrite_is(const struct rewrite *r, size_t at, const char *name); // `at` may be out of range
// Counts work in bytes. Returns false if the optional work must stop. May yield.
bool rewrite_spend(struct rewrite *r, size_t bytes);

// Starts to iterate over a document or an array. Any other value has no elements.
void spec_open(const bson_value_t *spec, bson_iter_t *it);
size_t spec_bytes(const bson_value_t *spec);
size_t spec_count(const bson_value_t *spec);
bson_value_t spec_field(const bson_value_t *spec, const char *name); // Returns the last such field, as the parsers do.
const char *spec_text(bson_value_t spec);                            // Returns "" unless it is a string.
// Returns the first field's name if it begins with a dollar sign, and "" otherwise. `argument` may be NULL.
const char *spec_operator(const bson_value_t *spec, bson_value_t *argument);
// Returns the path that an expression such as "$a.b" or "$$ROOT.a.b" reads, or NULL for any other expression.
const char *spec_path(const bson_value_t *expression);
bson_t *spec_document(struct arena *a, const char *name, bson_value_t value); // Returns {name: value}.
// Returns {name: list}, or the list's only document, or NULL if the list is empty.
const bson_t *spec_join(struct arena *a, const char *name, const struct bson_array *list);
bool path_has_position(const char *path); // Returns true if a component could be the index of an array element.

// --- the properties of stages (effects.c) ---

// The documents that a stage returns for its input.
enum stage_output {
  OUTPUT_DEPENDENT,   // the results for a document depend on the other documents, or the stage is unknown
  OUTPUT_ONE,         // exactly one for each document
  OUTPUT_ONE_OR_MORE, // at least one for each document
  OUTPUT_ANY,         // any number for each document
  OUTPUT_GROUPS,      // one for all documents that have equal keys
  OUTPUT_UNION,       // the input, and then the results of a sub-pipeline
};

// How well a stage keeps the value at a path, from the worst case to the best.
enum field_fate {
  FIELD_LOST,
  FIELD_PRUNED,    // embedded documents may disappear
  FIELD_RESHAPED,  // the value is kept unless a parent is an array; no new values appear even then
  FIELD_EQUAL,     // filters find the same values, perhaps under another name
  FIELD_UNTOUCHED, // the name and the value stay the same
};

struct stage_effect {
  enum stage_output output;
  bool keeps_order;
  bool keeps_documents; // it changes no field
  bool admits_sort;     // it makes documents larger or more numerous, so a sort is cheaper before it
};

struct stage_effect stage_effect(const struct rewrite_stage *s);
// Follows *path from the results of stage `at` back to its input, and updates it if the stage renames the field.
enum field_fate stage_trace(struct rewrite *r, size_t at, const char **path);
// Returns a filter for exactly the documents for which the stage has a result, or NULL if none is known.
const bson_t *stage_guard(struct rewrite *r, size_t at);
bool spec_is_guard(const bson_value_t *filter);     // Works like filter_is_guard().
const char *unwound_path(const bson_value_t *spec); // Returns the path of an $unwind, without the dollar sign.
// Returns true if stage `at` unwinds the results of the join before it. The two may run as one stage.
bool stage_unwinds_join(const struct rewrite *r, size_t at);

// --- conditions (conditions.c) ---

enum condition_kind {
  CONDITION_ORIGINAL,
  CONDITION_SAFE,     // a weaker copy that cannot fail
  CONDITION_POSITIVE, // a weaker copy that also requires a scalar value, so removing data cannot make it true
};

// One field of a filter, {name: operand}.
struct condition {
  const char *name;
  bson_value_t operand;
  enum condition_kind kind;
  struct dependencies reads;
  bool may_fail;
  size_t before; // the stage before which it stands
};

struct conditions {
  struct condition *list;
  size_t n, capacity;
};

// Appends the conditions whose conjunction is the filter. Returns false if they are too many.
bool conditions_split(struct rewrite *r, const bson_value_t *filter, struct conditions *out);
// Returns true if the condition has the same result for all values of one group, such as 1 and 1.0.
bool condition_fits_groups(struct rewrite *r, const struct condition *c);
// Replaces each of c->reads.paths by the same element of `paths`, and $$NOW by its value.
void condition_rename(struct rewrite *r, struct condition *c, const char **paths);
// Returns a filter of the given kind that the condition implies, or NULL.
const bson_t *condition_weaken(struct rewrite *r, const struct condition *c, enum condition_kind kind);

// --- the passes (move_match.c and move_sort.c) ---

void move_matches(struct rewrite *r);
void move_matches_into_joins(struct rewrite *r);
void move_sorts(struct rewrite *r);
void move_limits(struct rewrite *r);

#endif
