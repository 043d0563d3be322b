// Keeps a given number of values that come first or last by a key, for accumulators such as $topN, $minN and $firstN.
#ifndef SHARDLET_QUERY_RANKING_H
#define SHARDLET_QUERY_RANKING_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/bson/key.h"

// KEEP_LATEST keeps the most recently added values, regardless of their keys.
// KEEP_LEAST and KEEP_GREATEST ignore the keys and compare the values, which saves encoding large values.
enum ranking_end { KEEP_FIRST, KEEP_LAST, KEEP_LATEST, KEEP_LEAST, KEEP_GREATEST };

struct ranking;

// Creates a ranking that the arena owns. If two keys are equal, the earlier value sorts first and is kept in
// preference.
struct ranking *ranking_new(struct arena *a, size_t n, enum ranking_end end, const struct collation *c);
void ranking_add(struct ranking *r, struct key key, const bson_value_t *v); // copies both
size_t ranking_bytes(const struct ranking *r);
size_t ranking_limit(const struct ranking *r); // Returns the n of ranking_new().

// Appends the values in order. If the budget ends the sort, the order is arbitrary, and the caller's operation must
// fail.
void ranking_values(struct ranking *r, struct budget *b, bson_t *array);

// These functions transfer a ranking from a shard to the router. ranking_save() appends the values with their keys, and
// ranking_merge() adds such an array to a ranking.
void ranking_save(struct ranking *r, struct budget *b, bson_t *array);
// If the budget ends one of these functions, its result is incomplete, so check the budget afterwards.
// Returns false if the array is malformed.
[[nodiscard]] bool ranking_merge(struct ranking *r, struct budget *b, const bson_value_t *array);

#endif
