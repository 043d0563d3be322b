// The majority commit point, which is the newest entry that a majority of the data-bearing voters has applied.
//
// The point only hides data and delays replies. Every applied entry is committed by Raft, so a read that is later than the
// point is always safe. A client's majority write is acknowledged only when the point has reached it, and the point of a
// primary never decreases. A majority read on the primary therefore returns every acknowledged majority write.
//
// The point is on with realisticFailures, and while the configuration has a delayed voter (members/delay.h). It is never
// on for config servers. If it is off, on a secondary, and until a step-up ends, it equals the last applied entry. A new
// primary thus shows all inherited writes. No function here yields.
#ifndef SHARDLET_REPL_MAJORITY_POINT_H
#define SHARDLET_REPL_MAJORITY_POINT_H

#include "common/repl/repl.h"

bool majority_point_is_on(const struct repl *r);
// Returns the point. Its index may be that of an entry without a time, such as a barrier.
struct optime majority_point(const struct repl *r);
int64_t majority_point_wall_ms(const struct repl *r);
// Returns the time up to which majority reads and change streams see changes. It is later than the point if the lag has
// outlasted the old versions of documents, or half of the log that is kept for change streams.
uint64_t majority_read_time(const struct repl *r);
// Returns true if the next write could reach the point only with a delayed or an unhealthy voter.
bool majority_point_is_held(const struct repl *r);
// Returns true if the point waits for entries whose commit has not been announced.
bool majority_point_needs_announcement(const struct repl *r);
// Sends the commit index to the secondaries, which would otherwise learn it with the next entry or heartbeat.
void majority_point_announce(struct repl *r);
// Protects the history after the point, and logs a lag that has outlasted it. Call it before each store_tick().
void majority_point_tick(struct repl *r);

// --- For the other files of common/repl ---

// Notes the entry that has just been applied.
void majority_point_note_entry(struct repl *r);
// Advances the point according to the members' reports.
void majority_point_advance(struct repl *r);
// Appends the field majorityPoint of replSetGetStatus if the point is on.
void majority_point_append_status(const struct repl *r, bson_t *reply);

#endif
