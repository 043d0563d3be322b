// Tracks the documents that this router's two-phase writes are changing, so that other writes need not compete for them.
//
// The workers of a sorted queue all find the same document, and only one of them gets it. If all losers searched again,
// a claim would cost one search for each worker. They wait behind the winner instead. When it ends, only the first of
// them searches again, and the others wait behind that one.
//
// The waits only save work, and no guarantee depends on them. A write may wait behind one that has another filter or
// write concern, so it stops waiting if the write in front of it makes no progress.
#ifndef SHARDLET_MONGOS_CONTENTION_H
#define SHARDLET_MONGOS_CONTENTION_H

#include "common/net/loop/operation.h"

// The state of one write. Initialize only `loop`, and call contender_leave() before it goes out of scope.
struct contender {
  struct loop *loop;
  uint64_t document;
  bool is_writing, has_waited;
  int64_t since_ms;          // when it last found a document or was woken
  struct contender *leader;  // the write behind which it waits, or NULL
  struct contender *waiters; // the writes that wait behind it, in their order
  struct contender *prev, *next;
  struct event woken;
};

// Announces that `c` will write the document with this hash, and returns true. Returns false if another write has
// announced that document. Either way, the previous announcement of `c` ends. Does not yield.
bool contender_announce(struct contender *c, uint64_t document);
// Waits behind the write that made contender_announce() return false, which must be the caller's previous step. Sets
// *waited, after which the caller must search again. It does not wait behind a write that makes no progress.
[[nodiscard]] bool contender_wait(struct operation *op, struct contender *c, bool *waited, struct error *err);
// Ends the announcement, and wakes the next write. `c` can be used again. Does not yield.
void contender_leave(struct contender *c);

#endif
