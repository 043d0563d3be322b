// A member whose data stands still, for fsync's lock and compact. It serves reads, votes and takes entries into its
// log.
//
// Invariant: a plain copy of the directory, file by file, is what a crash would have left. No entry that changes
// something is applied and the store is frozen (store/files/freeze.h); the log's file is not written, and its WAL only
// grows.
//
// Writers wait before they begin (repl_await_resume()). What was past that point is proposed and committed as ever, and
// waits to be applied; and so do reads that ask for a later cluster time.
#ifndef SHARDLET_REPL_PAUSE_H
#define SHARDLET_REPL_PAUSE_H

#include "common/repl/repl.h"

// One at a time: waits for the end of another. err NotPrimaryOrSecondary: its data is not complete.
bool repl_pause(struct operation *op, struct repl *r, struct error *err);
void repl_resume(struct repl *r); // from any fiber; before repl_stop()
// Yields only in a pause, or on a primary that is stalled (stall.h), has a full disk or waits for its successor. May fail
// with InterruptedDueToReplStateChange if the primary steps down meanwhile.
bool repl_await_resume(struct operation *op, struct repl *r, struct error *err);
bool repl_paused_in_office(const struct repl *r); // it was primary when this pause began

#endif
