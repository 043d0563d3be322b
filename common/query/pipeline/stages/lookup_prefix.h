// Runs the constant leading stages (the prefix) of a $lookup's pipeline once, and caches their results. ../README.md has
// the rules.
#ifndef SHARDLET_QUERY_LOOKUP_PREFIX_H
#define SHARDLET_QUERY_LOOKUP_PREFIX_H

#include "common/query/pipeline/pipeline_internal.h"

struct lookup_prefix;

// `from` is the joined collection, and the names of `own_variables` are those of the stage's `let`. The arguments must
// outlive the result, which the stage's pipeline owns.
struct lookup_prefix *lookup_prefix_new(struct stage *s, const char *from, const bson_t *own_variables);

// Starts `stages` on the cached results, with the values of all variables in `let`. *out lives in `a`, and it can be read
// until the next call. It is NULL if the caller must run the stages on the collection. May yield.
bool lookup_prefix_start(struct lookup_prefix *c, struct arena *a, const bson_t *stages, const bson_t *let,
                         struct pipeline **out, struct error *err);

#endif
