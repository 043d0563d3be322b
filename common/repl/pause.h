// Pauses all changes to a member's data, for the fsync lock and for compact. A paused member still serves reads, votes
// and appends entries to its log.
//
// Invariant: a file-by-file copy of the directory is a state that a crash could have left. No entry with an effect is
// applied, and the store is frozen (store/files/freeze.h). The log's database file is not written, and its WAL only
// grows.
//
// New writes wait before they begin (repl_await_resume()). A write that has already passed that point is proposed and
// committed as usual, and then waits to be applied. Reads that ask for a later cluster time wait too.
#ifndef SHARDLET_REPL_PAUSE_H
#define SHARDLET_REPL_PAUSE_H

#include "common/repl/repl.h"

// Begins a pause, after waiting for the end of any other pause. Fails with NotPrimaryOrSecondary if the member's data
// is not complete.
[[nodiscard]] bool repl_pause(struct operation *op, struct repl *r, struct error *err);
void repl_resume(struct repl *r); // Ends the pause. Any fiber may call it, but it must precede repl_stop().
// Yields only in a pause, or on a primary that is stalled (stall.h), has a full disk or waits for its successor. May fail
// with InterruptedDueToReplStateChange if the primary steps down meanwhile.
[[nodiscard]] bool repl_await_resume(struct operation *op, struct repl *r, struct error *err);
// Returns true if the member was primary when the current pause began.
bool repl_paused_in_office(const struct repl *r);

#endif
