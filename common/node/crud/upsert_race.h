// The outcome of an upsert that loses a race.
//
// An upsert searches first and inserts afterwards, so another write can take one of its unique keys in between. MongoDB
// then repeats the search only if the filter consists of equalities on exactly the fields of that key. Any other upsert
// fails with DuplicateKey (11000), even if the winner's document matches its filter. shardlet does the same, so that an
// application's tests can find this mistake. The winner is any write whose entry the search has not seen.
#ifndef SHARDLET_NODE_UPSERT_RACE_H
#define SHARDLET_NODE_UPSERT_RACE_H

#include "common/node/plans/query.h"

// Returns true if MongoDB repeats a single upsert with the filter of `q` after inserting `doc` has failed with `duplicate`,
// which is an error from duplicate_error(). Allocates from `a`, and does not yield.
bool upsert_is_retried(struct arena *a, const struct query *q, const bson_t *doc, const struct error *duplicate);

#endif
