// Which fields of their documents expressions, filters and stages read, told from their specifications.
//
// Every answer errs on the safe side: what is not known here reads the whole document.
#ifndef SHARDLET_QUERY_DEPENDENCIES_H
#define SHARDLET_QUERY_DEPENDENCIES_H

#include "common/query/pipeline/pipeline_internal.h"

// Begins as {.arena = a}: nothing.
struct dependencies {
  struct arena *arena;
  const char **paths; // each once
  size_t n, cap;
  bool whole;     // the document as it is; also when the paths are too many
  bool evaluates; // a filter has an expression, which may fail
  bool unsteady;  // it is no function of the fields alone: $rand, $meta
};

bool path_begins(const char *path, const char *with); // it is that path, or leads on from it

void depend_on_top(struct dependencies *d, const char *path); // Adds the first component of the path.
void depend_on_expression(struct dependencies *d, const bson_value_t *spec);
// One field of a filter, {name: operand}. The paths are given as it has them.
void depend_on_condition(struct dependencies *d, const char *name, const bson_value_t *operand);
bool condition_is_list(const char *name); // $and, $or, $nor
void depend_on_sort(struct dependencies *d, const bson_t *pattern);

// From what is needed of a stage's results to what is needed of its input.
void depend_through(struct dependencies *d, const struct stage *s);
// What n stages need of their input, when their results are needed whole.
struct dependencies dependencies_of(struct arena *a, struct stage *const *stages, size_t n);

// The specification of a $project that leaves what is needed; NULL: all is.
const bson_t *dependencies_projection(const struct dependencies *d);
// Returns the top-level fields that are needed, or NULL if all may be.
const struct field_subset *dependencies_fields(const struct dependencies *d);

#endif
