// The format of log entries, which lets members of different releases share a replica set safely.
//
// A member exits at a kind of change that it does not know. A member therefore sends neither entries nor vote requests to
// a member with an older format. It still follows such a member and votes for it, because it can apply older entries.
#ifndef SHARDLET_REPL_LOG_FORMAT_H
#define SHARDLET_REPL_LOG_FORMAT_H

#include "common/net/remote/remote.h"

// Raise this if an earlier release would misapply or reject an entry that this one writes. Format 2 added patches, entry
// groups and the change `depart`.
enum { LOG_FORMAT = 2 };
#define LOG_FORMAT_FIELD "logFormat" // in the replies to _raftStream and _isSelf
// These replies also state that the member reads the field `starts` of entries (common/store/entry_times.h).
#define READS_STARTS_FIELD "readsStarts"

// Returns the format of a member that does not state one, which is of release 0.1 or 0.2. Returns 0 if the member does not
// reply. May yield.
int64_t log_format_of_old_member(struct operation *op, struct remotes *remotes, const char *host);

#endif
