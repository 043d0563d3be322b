// A server without --replSet.
//
// A standalone server is the only member of a hidden set named STANDALONE_SET. If it is started with --replSet, it
// continues to lead that Raft group without a configuration, and replSetInitiate gives the group its name and members.
// script_data.h describes an exception for the container image.
//
// If a member of a named set is started without --replSet, it keeps its set's name and contacts no other member. It can
// write only if it is the only voter, so its data cannot diverge from the set's.
#ifndef SHARDLET_REPL_STANDALONE_H
#define SHARDLET_REPL_STANDALONE_H

#include "common/repl/repl.h"

#define STANDALONE_SET "standalone" // as repl_options.set_name, it also opens the data of any other set

// Initiates the hidden set if necessary, and waits until the member can serve. Afterwards, the member is either primary
// or read-only. Fails if the member needs its set to recover its data. May yield.
[[nodiscard]] bool standalone_start(struct operation *op, struct repl *r, struct error *err);

// Returns true if a standalone server's directory is opened with --replSet, and its store has no collection or user.
// Call it before repl_start(). Blocks.
bool standalone_may_be_empty(const struct repl_options *o);
// Replays the log of such a directory. If it still has no data, discards it, so that the server can join another
// member's set. In either case, the caller must then close the store and open it again. May yield.
[[nodiscard]] bool standalone_discard_if_empty(struct operation *op, const struct repl_options *o, struct error *err);

#endif
