// Initial sync, by which a member copies the leader's data. A member needs it if its log ends before the leader's log
// begins, because the member is new, was emptied or was down for long.
//
// 1. The leader's Raft sends a snapshot message instead of entries. The member does not pass that message to its own
//    Raft, but starts a copy (transport.c).
// 2. The leader takes a snapshot at index S, and keeps its log from S on. The member copies the leader's files in their
//    current state into a new generation of its data directory (store/files/copy.h). It copies one file at a time, and
//    the catalog last.
// 3. When the copy is durable, Raft receives a snapshot that ends at S. One write to raft.sqlite replaces the log with
//    that snapshot and names the new generation. This write is the commit point: a crash before it leaves the old
//    generation and the old log, and a crash after it leaves the new ones.
// 4. The store switches to the new generation, and the entries from S+1 on arrive from the leader as usual.
//
// The copy is correct although writes continue. S is committed, and each file has all entries up to S and possibly some
// later ones, which it skips when they are applied again. The copy therefore resembles a crashed directory whose log is
// on the leader, and the member is RECOVERING until it has applied the highest index of any file. The leader had
// applied that entry, so it is committed, and every later leader has it too. The member serves nothing and reports
// STARTUP2 until it has also applied all that the leader had when the copy was complete.
//
// Disk use is bounded. The leader keeps the entries after the snapshot until the member has caught up, but only up to a
// fraction of the free space (compaction.c). If the entries exceed that limit, the copy restarts. The member spools
// nothing. The leader stores an image of one file at a time beside its data while it sends that file.
//
// The attempt fails if the leader changes, if the source rejects a request, or if anything is lost. The copy restarts
// if the next leader still sends a snapshot. The partial copy is removed from the disk at once, or at the next start.
//
// The old generation stays until the switch, even if the copy does not fit beside it. A member without data could not
// vote, and a forced reconfiguration may need it, so only the operator decides to empty it.
#ifndef SHARDLET_REPL_INITIAL_SYNC_H
#define SHARDLET_REPL_INITIAL_SYNC_H

#include "common/repl/consensus/consensus.h"
#include "common/repl/repl.h"

// --- the member that copies (initial_sync.c) ---
struct initial_sync;

struct initial_sync *initial_sync_new(uint64_t generation, bool joining);
void initial_sync_free(struct initial_sync *s);
// Handles a leader's snapshot message, which means that this member is too far behind. Starts a copy, unless one is
// running or has just failed.
void initial_sync_wanted(struct repl *r, const struct consensus_message *m);
void initial_sync_heard(struct repl *r, const struct consensus_message *m); // Call it for every other Raft message.
void initial_sync_leader_changed(struct repl *r);
// Checks whether the member has caught up. Call it after entries were applied.
void initial_sync_applied(struct repl *r);
// Returns true if the member must not act as a secondary, because it is copying, is about to copy, or is new and does
// not have all data yet.
bool initial_sync_under_way(const struct repl *r);
// Returns true while the store is being replaced, when no entry may be applied.
bool initial_sync_holds_apply(const struct repl *r);
void initial_sync_join(struct repl *r); // Records that this member was added to a set that already has a log.
bool initial_sync_joining(const struct repl *r);
// Lets the next leader decide how much a joining member has to apply. A forced reconfiguration can shorten the set's log.
void initial_sync_forget_target(struct repl *r);
// initial_sync_install() handles Raft's request to install a snapshot, which Raft makes only after this module has
// passed it one. initial_sync_durable() reports that the installation is durable.
void initial_sync_install(struct repl *r, const struct snapshot_mark *mark);
void initial_sync_durable(struct repl *r);
// Appends initialSyncStatus to replSetGetStatus while a sync is running.
void initial_sync_status(const struct repl *r, bson_t *reply);

// --- the member that is copied from (copy_source.c) ---
struct copy_source;

struct copy_source *copy_source_new(void);
void copy_source_free(struct copy_source *s);
// Returns the total size of the files that the member is copying, or 0 if it copies none.
int64_t copy_source_bytes(const struct repl *r, uint64_t member);
// Returns the last index of the copying member that is furthest behind, or UINT64_MAX if no member is copying. A member
// counts as copying until it has entries beyond `kept`, the index after which the log is kept in any case.
uint64_t copy_source_needs(struct repl *r, uint64_t kept);
// Aborts the copies that need entries up to `kept`, because the log is kept only after that index.
void copy_source_end_below(struct repl *r, uint64_t kept);
void copy_source_end_all(struct repl *r); // Aborts all copies. Call it when the leadership ends.

#endif
