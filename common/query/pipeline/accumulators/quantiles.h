// Computes quantiles of a stream of numbers in bounded memory. They are exact for a few thousand numbers, and
// approximate beyond that.
#ifndef SHARDLET_QUERY_QUANTILES_H
#define SHARDLET_QUERY_QUANTILES_H

#include <bson/bson.h>

#include "common/base/arena.h"

struct quantiles;

struct quantiles *quantiles_new(struct arena *a);  // belongs to the arena
void quantiles_add(struct quantiles *q, double x); // NaN is left out
bool quantiles_any(const struct quantiles *q);
// Returns the smallest number that at least the fraction p of all numbers do not exceed. p ranges from 0 to 1.
double quantiles_at(struct quantiles *q, double p);
// Returns the position of the quantile p among `count` sorted numbers. `count` must be positive.
double quantiles_rank(double count, double p);
size_t quantiles_bytes(const struct quantiles *q);

// quantiles_save() writes the state as an array, and quantiles_merge() adds such an array to a state.
void quantiles_save(const struct quantiles *q, bson_t *array);
bool quantiles_merge(struct quantiles *q, const bson_value_t *array); // Returns false if the array is malformed.

#endif
