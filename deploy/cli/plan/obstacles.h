// Finds the documents, indexes and operations that MongoDB does not allow together with a key.
//
// A logged updateMany is rejected if it writes the key or upserts without it, and a single write if it has $where but
// no key. $out into the collection and distinct in a transaction fail under every key.
#ifndef SHARDLET_CLI_PLAN_OBSTACLES_H
#define SHARDLET_CLI_PLAN_OBSTACLES_H

#include "deploy/cli/plan/study.h"

// Sets is_rejected, the problems for which shardCollection would fail, and the change of the indexes that would help.
void find_obstacles(const struct study *s, const struct proposal *p, struct candidate *c);
// Returns the restriction for which MongoDB would reject the operations of a shape, or NULL.
const struct restriction *restriction_on(const struct query_shape *q, const struct shard_key *key);

#endif
