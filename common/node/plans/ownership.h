// Whether documents are this shard's: asked of one, or proved of all at once.
//
// To ask costs a hash and a search for each document. A long read therefore looks through the shard key's index,
// leaping from chunk to chunk: if it meets no key that its routing table gives to another shard, it need not ask.
//
// invariant: the proof is of the files as they are, not of what moves, deletions or clients are thought to do to them,
// and holds only until the next entry of the log is applied, whatever that is.
#ifndef SHARDLET_NODE_OWNERSHIP_H
#define SHARDLET_NODE_OWNERSHIP_H

#include "common/node/node.h"

// True where nothing is filtered.
bool access_owns(const struct access *x, struct arena *scratch, const bson_t *doc);

struct ownership_proof { // all zero at first
  uint64_t applied;      // store_applied() when it was made; 0 = there is none
  int64_t asked;         // rows since the last attempt
  int failures;
};

// Whether each document that a scan of `c` can read in this step is owned. Called before each row of a filtered access;
// attempts are so seldom that they cost less than asking did meanwhile.
bool ownership_proved(struct ownership_proof *p, struct collection *c, const struct access *x);

#endif
