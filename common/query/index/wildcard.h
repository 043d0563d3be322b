// Wildcard indexes, such as {"$**": 1} and {"a.b.$**": 1}. They have a key (path, value) for each value of a document,
// whatever its path. A scan answers the conditions on one of the filter's paths.
//
// A compound index such as {a: 1, "b.$**": 1, c: 1} has the keys (path, a, value, c). Each document also has the key
// ("", a, null, c), through which it is found if the filter has no condition on b.
#ifndef SHARDLET_QUERY_WILDCARD_H
#define SHARDLET_QUERY_WILDCARD_H

#include "common/query/index/index_form.h"
#include "common/query/match/bounds.h"

enum { INDEX_WILDCARD_ARRAY = 7246301 }; // the error code for an array in a field other than the wildcard

extern const struct index_type wildcard_type;

bool wildcard_is(const bson_t *pattern); // Returns true if the key pattern has a wildcard field.
// Returns true if the wildcardProjection options of two index specifications select the same paths.
bool wildcard_same_paths(struct arena *a, const bson_t *x, const bson_t *y);
// Chooses the filter's most selective path, and returns its bounds for the key pattern *pattern, which is {$_path: 1,
// path: 1}. Returns false if the index can answer no path. It has no keys for missing fields, or for whole objects and
// arrays. If `hinted` is set, paths with numeric components are also tried, although they do not find nested arrays.
bool wildcard_bounds(struct arena *a, const struct match *m, const struct index_form *f, bool hinted,
                     const bson_t **pattern, struct index_bounds *out);

#endif
