// Orphan filtering. An orphan is a stored document whose key belongs to another shard. No function here yields.
//
// Testing a document costs a hash and a search. A long scan therefore tries to prove that the shard has no orphans at
// all, with one seek in the shard key index for each chunk.
//
// Safety rules, which continue in shardd/ranges/range_deleter.h
// O1. Every plan of a routed read or write omits the orphans, according to the table of its version check.
// O2. A proof examines the files themselves, and it holds only until the next log entry is applied.
#ifndef SHARDLET_NODE_OWNERSHIP_H
#define SHARDLET_NODE_OWNERSHIP_H

#include "common/node/node.h"

// Returns true if this shard owns the document, or if the access does not filter orphans.
bool access_owns(const struct access *x, struct arena *scratch, const bson_t *doc);

struct ownership_proof { // must start zeroed
  uint64_t applied;      // store_applied() at the time of the proof; 0 = there is no proof
  int64_t asked;         // rows since the last attempt
  int failures;
};

// Returns true if `c` is proven to have no orphans, so that the scan need not test its next row. Call it before each row
// of a filtered access. It attempts a proof so rarely that the attempts cost less than the tests between them.
bool ownership_proved(struct ownership_proof *p, struct collection *c, const struct access *x);

#endif
