// Waits for a majority that a client can limit or extend.
#ifndef SHARDLET_REPL_LIMITED_H
#define SHARDLET_REPL_LIMITED_H

#include "common/repl/writes/write.h"

// Like write_commit(), but fails with WriteConcernFailed if the set commits nothing for `limit_ms` while the write awaits
// a majority. 0 means no limit. The proposals then keep their locks and their memory until they are applied or lost.
// Sets *proposed if this call has proposed the last changes.
[[nodiscard]] bool write_commit_within(struct operation *op, struct write *w, int64_t limit_ms, bool *proposed,
                                       struct error *err);
// Like write_lock_session(), but ignores the lock of an earlier txnNumber whose command has given up after its wtimeout.
// Drivers reuse such a session at once. The log keeps the two writes in order. Does not yield.
[[nodiscard]] bool write_lock_retryable(struct write *w, const uint8_t lsid[16], int64_t txn_number);

// Returns the index of the first entry for which this primary awaits other members, or 0. Does not yield.
uint64_t repl_first_uncommitted(const struct repl *r);

// The time for which the same entry has been the first uncommitted one. It starts zeroed.
struct commit_stall {
  uint64_t index;
  int64_t ms;
};
// Updates the stall after a wait of `period_ms`. The periods are counted instead of reading the clock. A process that was
// busy or paused thus reads the waiting acknowledgements before a limit expires. Does not yield.
void commit_stall_advance(struct commit_stall *stall, const struct repl *r, int64_t period_ms);

// A commit quorum is the document {w: <quorum>}, with a number, "majority", "votingMembers" or the name of a mode.
// Fails with UnsatisfiableCommitQuorum or UnknownReplWriteConcern if the set cannot satisfy it. Does not yield.
[[nodiscard]] bool repl_check_quorum(struct arena *a, const struct repl *r, const bson_t *quorum, struct error *err);
// Waits until the quorum has applied the entry at `index`. Does not wait if the set cannot satisfy the quorum.
[[nodiscard]] bool repl_wait_quorum(struct operation *op, struct repl *r, uint64_t index, const bson_t *quorum,
                                    struct error *err);

// Marks a write for which overlay_skips_majority() is true. Does not yield.
void write_skips_majority(struct write *w);

#endif
