// Removes the Raft log and the store of a data directory, atomically with respect to crashes.
//
// Renaming the log is the commit point. The next opening of the store removes the files, and the renamed log last.
// Both functions block, and they require that the directory is locked and that the log is closed.
#ifndef SHARDLET_REPL_DISCARD_H
#define SHARDLET_REPL_DISCARD_H

#include "common/base/error.h"

[[nodiscard]] bool discard_begin(const char *dbpath, struct error *err);
// Removes the files if discard_begin() was called, and does nothing otherwise. No file of the store may be open.
[[nodiscard]] bool discard_complete(const char *dbpath, struct error *err);

#endif
