// A member whose disk is full (store/files/disk_space.h). As in a pause (pause.h) it serves reads, votes, and applies nothing
// that changes data. It does not stand for election; as a primary it hands over if somebody can take over.
#ifndef SHARDLET_REPL_FULL_DISK_H
#define SHARDLET_REPL_FULL_DISK_H

#include "common/repl/consensus/consensus.h"
#include "common/repl/repl.h"

void full_disk_notice(struct repl *r); // looks at the disk, and sets r->full
// Whether a message is to be taken for lost: what cannot be written would pile up in memory.
bool full_disk_refuses(const struct repl *r, const struct consensus_message *m);

#endif
