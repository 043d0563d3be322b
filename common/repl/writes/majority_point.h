// The majority commit point, which is the newest entry that a majority of the data-bearing voters has applied.
//
// The point only hides data and delays replies. Every applied entry is committed by Raft, so a read that is later than the
// point is always safe. A client's majority write is acknowledged only when the point has reached it, and the point of a
// primary never decreases. A majority read on the primary therefore returns every acknowledged majority write.
//
// The point is on with realisticFailures, and while the configuration has a delayed voter (members/delay.h). It is never
// on for config servers. The primary computes the point and sends it to the secondaries, which follow it as far as they
// have applied. The point equals the last applied entry if it is off, and in all other states. A new primary thus
// shows all inherited writes. A distant secondary can count before it has applied an entry (common/repl/distance.h). No
// function here yields.
#ifndef SHARDLET_REPL_MAJORITY_POINT_H
#define SHARDLET_REPL_MAJORITY_POINT_H

#include "common/repl/repl.h"

// Returns true if a write with w: "majority" must still wait after its commit. `provenance` is that of the write concern,
// or "". Internal writes never wait. A client's write waits if the point is on, and also on config servers with
// realisticFailures. An arbiter counts only for the commit, so it makes a write wait too, unless the write concern is the
// implicit default, which MongoDB lowers beside an arbiter.
bool majority_write_waits(const struct repl *r, const char *provenance);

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
// Advances the point according to the members' reports or to the primary's message.
void majority_point_advance(struct repl *r);
// Builds the message for the secondaries, which has the point and the floors (common/store/mvcc/floor.h). Returns false
// if this member is not primary.
bool majority_point_write_message(const struct repl *r, bson_t *message);
void majority_point_read_message(struct repl *r, const bson_t *message);
// Appends the field majorityPoint of replSetGetStatus if the point is on.
void majority_point_append_status(const struct repl *r, bson_t *reply);

#endif
