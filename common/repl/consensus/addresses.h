// Current addresses of members that have moved since the log recorded them.
#ifndef SHARDLET_REPL_CONSENSUS_ADDRESSES_H
#define SHARDLET_REPL_CONSENSUS_ADDRESSES_H

#include "common/repl/consensus/consensus.h"

// Makes consensus_members() report these addresses instead of those in the log, and takes ownership of the list. Raft
// identifies members by their ids, so votes and majorities do not change. If two members would have the same address,
// the later one in the list gets it, and the other gets an address that no configuration can name.
void consensus_set_addresses(struct consensus *c, struct members moved);

#endif
