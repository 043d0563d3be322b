// The events of a transaction over several shards are told together, at the time of its decision. A shard that only
// took part logs its commit later than that, and perhaps behind other writes. So a router's stream looks ahead in the
// log for such late commits, and goes no further than to the oldest transaction that is undecided.
//
// invariant: the events of one document keep their order: it is locked from before the decision to the late commit.
#ifndef SHARDLET_NODE_LATE_COMMITS_H
#define SHARDLET_NODE_LATE_COMMITS_H

#include "common/service/streams/spec.h"
#include "common/node/node.h"

struct late_commits;

struct late_commits *late_commits_new(struct arena *a, struct node *n, const struct stream_spec *spec);
// Looks ahead for a stream that continues at index `from`. *settled: all events of the stream up to this time are in the
// log, and the late ones among them are known. *more: the next call can settle more once the stream has got that far.
bool late_commits_find(struct operation *op, struct late_commits *l, uint64_t from, uint64_t *settled, bool *more,
                       struct error *err);
// Returns the time of the first late commit, or UINT64_MAX if none is known.
uint64_t late_commits_next_time(const struct late_commits *l);
// Takes the first one, if its events come before this place: its index in the log. 0: there is none.
uint64_t late_commits_take(struct late_commits *l, const struct stream_place *before);

#endif
