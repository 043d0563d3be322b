// Which keys of an index have each field in its intervals, where ranges alone do not say it: {a: {$gt: 1}, b: 5}.
// For a key that has not, it tells where the next one can be, so that a scan leaps there.
#ifndef SHARDLET_QUERY_BOUNDS_CHECKER_H
#define SHARDLET_QUERY_BOUNDS_CHECKER_H

#include "common/query/match/bounds.h"

struct sieve;

// Of bounds that bounds_build_for() made.
const struct sieve *sieve_new(struct arena *a, const struct index_bounds *b);
// false: *next is where to go on: forward at this key or behind it, backward before it.
bool sieve_passes(const struct sieve *s, struct key key, bool backward, struct buf *next);

#endif
