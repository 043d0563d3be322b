// A member whose disk is full (store/files/disk_space.h). As in a pause (pause.h) it serves reads, votes, and applies nothing
// that changes data. It does not stand for election; as a primary it hands over if somebody can take over.
#ifndef SHARDLET_REPL_FULL_DISK_H
#define SHARDLET_REPL_FULL_DISK_H

#include "common/repl/consensus/consensus.h"
#include "common/repl/repl.h"

void full_disk_notice(struct repl *r); // looks at the disk, and sets r->full
// Whether a message is to be taken for lost: what cannot be written would pile up in memory.
bool full_disk_refuses(const struct repl *r, const struct consensus_message *m);

// Returns true if the member has too little space to accept writes as a primary. This begins before its disk is full.
bool full_disk_rejects_writes(const struct repl *r);
// Returns true if the member has too little space to take the role from a primary. The limit is higher than that of
// writes, so that members on one disk do not pass the role to each other.
bool full_disk_bars_takeover(const struct repl *r);
// Appends `lowDiskSpace` to a reply of replSetGetStatus if full_disk_rejects_writes() is true.
void full_disk_append_status(const struct repl *r, bson_t *reply);

#endif
