// Tests whether each field of an index key lies in its intervals, for bounds that ranges alone cannot express, such as
// {a: {$gt: 1}, b: 5}. If a key fails, the checker computes the next possible key, so that the scan can seek to it.
#ifndef SHARDLET_QUERY_BOUNDS_CHECKER_H
#define SHARDLET_QUERY_BOUNDS_CHECKER_H

#include "common/query/match/bounds.h"

struct sieve;

// Creates a checker for bounds from bounds_build_for().
const struct sieve *sieve_new(struct arena *a, const struct index_bounds *b);
// Returns true if the key is within the bounds. Otherwise sets *next to the key at which the scan continues. A forward
// scan continues at or after that key, and a backward scan continues before it.
bool sieve_passes(const struct sieve *s, struct key key, bool backward, struct buf *next);

#endif
