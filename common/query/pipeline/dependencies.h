// Determines from their specifications which fields expressions, filters and stages read.
//
// The analysis is conservative, so any construct that it does not know depends on the whole document.
#ifndef SHARDLET_QUERY_DEPENDENCIES_H
#define SHARDLET_QUERY_DEPENDENCIES_H

#include "common/query/pipeline/pipeline_internal.h"

// Initialize it as {.arena = a}, which depends on nothing.
struct dependencies {
  struct arena *arena;
  const char **paths; // without duplicates
  size_t n, cap;
  bool whole;     // the whole document is needed, or there are too many paths
  bool evaluates; // a filter has an expression, which may fail
  bool unsteady;  // the result depends on more than the fields, as with $rand and $meta
};

bool path_begins(const char *path, const char *with); // Returns true if `path` equals `with` or lies below it.

void depend_on_top(struct dependencies *d, const char *path); // Adds the first component of the path.
void depend_on_expression(struct dependencies *d, const bson_value_t *spec);
// Adds the dependencies of one field of a filter, {name: operand}. Its paths are added in full, as they are written.
void depend_on_condition(struct dependencies *d, const char *name, const bson_value_t *operand);
bool condition_is_list(const char *name); // $and, $or, $nor
void depend_on_sort(struct dependencies *d, const bson_t *pattern);

// Turns the dependencies on a stage's results into the dependencies on its input.
void depend_through(struct dependencies *d, const struct stage *s);
// Returns the dependencies of n stages on their input, assuming that their whole results are needed.
struct dependencies dependencies_of(struct arena *a, struct stage *const *stages, size_t n);

// Returns the specification of a $project that keeps the needed fields, or NULL if all fields are needed.
const bson_t *dependencies_projection(const struct dependencies *d);
// Returns the top-level fields that are needed, or NULL if all may be.
const struct field_subset *dependencies_fields(const struct dependencies *d);

#endif
