// The events of a cross-shard transaction are reported together, at the time of its commit decision. A participant logs
// its commit later than that, possibly after other writes. A router's stream therefore looks ahead in the log for such
// late commits, and it never advances past the oldest undecided transaction.
//
// invariant: the events of one document keep their order, because the document is locked from before the decision until
// the late commit.
#ifndef SHARDLET_NODE_LATE_COMMITS_H
#define SHARDLET_NODE_LATE_COMMITS_H

#include "common/service/streams/spec.h"
#include "common/node/node.h"

struct late_commits;

struct late_commits *late_commits_new(struct arena *a, struct node *n, const struct stream_spec *spec);
// Looks ahead for a stream that continues at index `from`. Sets *settled to a time up to which all of the stream's
// events are in the log and all late commits are known. Sets *more if another call can advance that time once the
// stream has reached it.
[[nodiscard]] bool late_commits_find(struct operation *op, struct late_commits *l, uint64_t from, uint64_t *settled,
                                     bool *more, struct error *err);
// Returns the time of the first late commit, or UINT64_MAX if none is known.
uint64_t late_commits_next_time(const struct late_commits *l);
// Removes the first late commit and returns its log index, if its events precede `before`. Returns 0 otherwise.
uint64_t late_commits_take(struct late_commits *l, const struct stream_place *before);

#endif
