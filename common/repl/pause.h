// A member whose data stands still, for fsync's lock and compact. It serves reads, votes and takes entries into its
// log.
//
// Invariant: a plain copy of the directory, file by file, is what a crash would have left. No entry that changes
// something is applied and the store is frozen (store/files/freeze.h); the log's file is not written, and its WAL only
// grows.
//
// Clients wait before they write (repl_await_resume()). What was past that point, and the daemon's own work, is
// proposed and committed as ever, and waits to be applied.
#ifndef SHARDLET_REPL_PAUSE_H
#define SHARDLET_REPL_PAUSE_H

#include "common/repl/repl.h"

// One at a time: waits for the end of another. err NotPrimaryOrSecondary: its data is not complete.
bool repl_pause(struct operation *op, struct repl *r, struct error *err);
void repl_resume(struct repl *r);                                                // from any fiber; before repl_stop()
bool repl_await_resume(struct operation *op, struct repl *r, struct error *err); // yields only if it is paused
bool repl_paused_in_office(const struct repl *r);                                // it was primary when this pause began

#endif
