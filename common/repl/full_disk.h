// The behaviour of a member whose disk is full (store/files/disk_space.h). As in a pause (pause.h), it serves reads and
// votes, but it applies nothing that changes data. It does not stand for election, and a primary transfers its
// leadership if another member can take over.
//
// A secondary with a long backlog keeps applying in small steps, because its own log may be what fills the disk.
#ifndef SHARDLET_REPL_FULL_DISK_H
#define SHARDLET_REPL_FULL_DISK_H

#include "common/repl/consensus/consensus.h"
#include "common/repl/repl.h"
#include "common/repl/space_rules.h"

void full_disk_notice(struct repl *r); // Checks the free space, and updates r->pause.
// Returns true if the message must be dropped, because data that cannot be written would accumulate in memory.
bool full_disk_refuses(const struct repl *r, const struct consensus_message *m);

enum space_level full_disk_level(const struct repl *r); // Returns this member's own level.
// Fails with OutOfDiskSpace unless this primary and a majority have the level `needed`, which is SPACE_FOR_DELETES or
// SPACE_FOR_WRITES. `err` may be NULL. Does not yield.
[[nodiscard]] bool full_disk_admits(const struct repl *r, enum space_level needed, struct error *err);
// Returns true if this primary lacks space, and a successor with space would accept more writes.
bool full_disk_favors_transfer(const struct repl *r);
// Appends `lowDiskSpace` to a reply of replSetGetStatus if this member has too little space to accept writes.
void full_disk_append_status(const struct repl *r, bson_t *reply);

#endif
