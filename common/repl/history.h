// A member's records of its failovers, which the command _shardletHistory returns. The records are always kept, but only
// in memory. common/tools/observer/README.md lists their kinds. No function yields.
#ifndef SHARDLET_REPL_HISTORY_H
#define SHARDLET_REPL_HISTORY_H

#include "common/bson/record_ring.h"
#include "common/repl/vote_log.h"

struct repl;

// An ordinary append adds no record. It only overwrites a slot, which is copied to the ring when a failover may begin.
struct append_slot {
  uint64_t index, term, ts;      // of the append's last entry with a timestamp; the index is 0 if the slot is empty
  uint64_t leader;               // the Raft id of the sender
  int64_t arrived_us, stored_us; // clock_mono_us(); the second is 0 until the entry is durable
  bool copied;
};

// A zeroed struct is a valid empty history.
struct repl_history {
  struct record_ring ring;
  struct vote_log votes;
  struct append_slot appends[2]; // oldest first; the newest append may never have been acknowledged
  uint64_t running_ms;           // see repl_history_running()
  int32_t rollback_id;           // the last known one; 0 until a member with rollbacks discards entries
};

// Adds a record with the member's current term, role and indexes. `repl` is a member of a set.
void repl_history_add(void *repl, const struct consensus_note *note);
// Reports that the log has received an entry with a timestamp.
void repl_history_appended(struct repl *r, uint64_t index, uint64_t term, uint64_t ts);
// Reports that changes of the log have become durable.
void repl_history_stored(struct repl *r);
// Reports that the process runs at the time `now_ms` of drive_now(), and records a preceding stall or rollback.
// Call it at least every
// HISTORY_RUNNING_MS, or at the effective period of that length (period.h).
void repl_history_running(struct repl *r, uint64_t now_ms);
enum { HISTORY_RUNNING_MS = 200 };
// Answers the request {run, after} with the fields of record_ring_reply(), and with the state of the log as `state`.
void repl_history_reply(struct repl *r, const bson_t *request, bson_t *reply);

#endif
