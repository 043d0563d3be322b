// Reads that depend on the majority commit point (common/repl/writes/majority_point.h).
//
// - A majority read, and a snapshot read without a time, use a view at the point or at the collection's floor
//   (common/store/mvcc/floor.h), whichever is later. A majority read needs no view if that time is current.
// - With afterClusterTime or atClusterTime, such a read first waits until that time is readable.
// - A linearizable read waits until all applied entries are readable, and then continues as a majority read.
//
// The point does not concern transactions, internal collections, and the reads on which a write depends. No protocol of a
// sharded cluster therefore waits for it or reads older data.
#ifndef SHARDLET_NODE_COMMITTED_READ_H
#define SHARDLET_NODE_COMMITTED_READ_H

#include "common/node/node.h"

// Waits as the request's read concern requires. Call it before node_enter(). May yield.
[[nodiscard]] bool committed_read_await(struct request *r, const char *ns, struct error *err);
// Returns the time of the view that the read needs, or 0 if it reads the current data. Does not yield.
uint64_t committed_read_time(const struct request *r, const char *ns);

#endif
