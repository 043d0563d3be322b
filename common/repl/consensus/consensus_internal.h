// The state and the functions that the files of the Raft wrapper share.
#ifndef SHARDLET_REPL_CONSENSUS_INTERNAL_H
#define SHARDLET_REPL_CONSENSUS_INTERNAL_H

#include <raft.h>

#include "common/repl/consensus/consensus.h"
#include "common/repl/consensus/notes.h"
#include "common/repl/log/term_index.h"

struct pending_write { // an append that was passed to the log and is not durable yet
  uint64_t first;
  // The index to report to libraft when the append is durable. It is less than `first` if the whole append has been
  // superseded.
  uint64_t report;
};

struct applied_configuration {
  uint64_t index;
  struct entry *entry;
};

enum { MAX_ANSWERS = 64 }; // exceeds the number of members

struct consensus {
  struct raft raft;
  struct consensus_output out;
  uint64_t now, last_timeout, last_proposal;
  bool excused; // the last timeout came late, so the followers got more time to reply

  struct trail trail;
  uint64_t commit, applied;
  uint64_t announced;            // the commit index of the last consensus_announce_commit()
  struct snapshot_mark snapshot; // the last one taken or installed
  struct snapshot_mark incoming; // while one is being installed
  struct pending_write *writes;  // oldest first
  size_t n_writes, cap_writes;
  struct applied_configuration *configurations; // applied, oldest first; the first is the one the snapshot needs
  size_t n_configurations, cap_configurations;
  struct members members; // the cached result of consensus_members()
  struct members moved;   // see consensus_set_addresses()

  struct { // a follower that keeps rejecting entries that it has acknowledged before
    uint64_t id, since, last;
  } forgetful;

  struct {                      // see consensus_withhold_next()
    uint64_t term, first, last; // the entries are withheld only while `last` is the end of the log
    uint64_t ids[CONSENSUS_MAX_MEMBERS];
    size_t n;
  } withheld;

  bool eligible, eager;
  uint64_t required_term; // see consensus_require_term()
  uint64_t leader_seen;   // when a leader was last known
  uint64_t leader_heard;  // when the last message of this term's leader arrived
  uint64_t asked;         // a member that has requested a vote since then, or 0
  uint64_t caretaker_end; // the time until which this member may stand as a caretaker; 0 = it may not

  struct { // see consensus_set_failover_delay()
    uint32_t delay_ms;
    uint64_t term;   // the term of the leader that was heard last, or 0
    uint64_t exited; // that leader's id if its process has exited, or 0
  } failover;

  struct { // see consensus_set_step_down_delay()
    uint32_t delay_ms;
    uint64_t grace_from; // the leader stays for an election timeout from this time, even without answers
    struct answer {
      uint64_t id, time;
    } answers[MAX_ANSWERS]; // the last answer of each member
  } step_down;

  struct notes notes;

  // While raft_step() runs, these fields map the event's libraft entries to the corresponding struct entry.
  struct raft_entry *stepping;
  struct entry *const *stepping_entries;
  size_t n_stepping;
  struct entry *stepping_snapshot, *stepping_configuration; // of a received RAFT_MSG_SNAPSHOT
  bool stale; // fault 5: an append or snapshot of an older term is being answered
  uint64_t stale_previous;
};

// consensus.c
void *consensus_token(void); // Returns one byte that libraft may free in place of data that this module owns.
void consensus_set_now(struct consensus *c, uint64_t now);
[[nodiscard]] int
consensus_step(struct consensus *c,
               struct raft_event *e); // Returns libraft's code, and carries out all updates on success.
void consensus_step_or_die(struct consensus *c, struct raft_event *e); // Ends the process if the step fails.
void consensus_decode_configuration(const struct entry *e, struct raft_configuration *out);

// consensus_filter.c
// Returns false if the message must be dropped.
bool filter_incoming(struct consensus *c, const struct consensus_message *m);
// May change the message. Returns false if it must be dropped.
bool filter_outgoing(struct consensus *c, struct raft_message *m);
// Returns true if the sender has lost entries that it has acknowledged to this leader, as after a restore from a
// backup.
bool filter_has_forgotten(struct consensus *c, const struct consensus_message *m);
// Sends the entries that are withheld, if any. Call it before an entry is appended or the withholding ends.
void filter_send_withheld(struct consensus *c);
// Returns true if this candidate may request votes. If an ineligible member has waited long enough for a leader, the
// call begins a period in which it may stand anyway (see consensus_caretaker()).
bool filter_may_stand(struct consensus *c);
bool filter_delays_failover(const struct consensus *c);
// Returns true if no majority has answered this leader for too long.
bool filter_must_step_down(const struct consensus *c);
// Asks the successor of a leadership transfer to stand, if it has the whole log.
void filter_repeat_transfer(struct consensus *c);
// Returns true if the event on an eager leader certainly commits nothing.
bool filter_cannot_commit(const struct consensus *c, const struct raft_event *e);
// Returns true if the member is eager and may start a new round of pre-votes.
bool filter_is_eager(const struct consensus *c);
uint64_t filter_timer(const struct consensus *c);
// Ends an expired attempt to become a caretaker, and continues a caretaker's leadership transfer.
void filter_tick(struct consensus *c);

#endif
