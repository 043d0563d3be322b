// The Raft state machine of one member. It wraps libraft's raft_step() and filters its input and output.
//
// This module does no I/O, never yields, and has no source of randomness except the seed. Each event carries the time
// in monotonic milliseconds. Tests can therefore run a whole set in virtual time
// (tests/unit/common/repl/test_consensus.c).
//
// During an event, the module requests actions through struct consensus_output, in this order: vote, append or install,
// and send. These callbacks must not call back into the module. After each event, the caller must read
// consensus_commit(), consensus_role() and consensus_timer() again.
//
// The caller must ensure the following:
// - The term and vote passed to vote() are durable before any message of this or a later event is sent, and before
//   later appends are durable.
// - Appends are written in order. Each is reported once, oldest first, with consensus_persisted(), even if a later
//   append or install has superseded it. This module decides which reports libraft receives.
// - Entries are applied in order up to consensus_commit(), and each is reported with consensus_applied().
// - If a write fails, the process exits instead of reporting it.
//
// libraft 0.22.1 is not safe without this wrapper. The comments "Fault 1" to "Fault 12" in consensus*.c mark the
// workarounds for its bugs, and consensus_members.c enforces the membership rules that it omits.
#ifndef SHARDLET_REPL_CONSENSUS_H
#define SHARDLET_REPL_CONSENSUS_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/error.h"
#include "common/repl/log/entry.h"

enum member_role { ROLE_STANDBY = 0, ROLE_VOTER = 1, ROLE_SPARE = 2 }; // libraft's numbers; a spare gets no entries
enum consensus_role { CONSENSUS_FOLLOWER, CONSENSUS_CANDIDATE, CONSENSUS_LEADER };
enum { CONSENSUS_MAX_MEMBERS = 50 };

struct member {
  uint64_t id;
  char *address;
  enum member_role role;
};

struct members { // owns its addresses
  struct member *list;
  size_t n;
};

void members_add(struct members *m, uint64_t id, const char *address, enum member_role role);
const struct member *members_find(const struct members *m, uint64_t id); // Returns NULL if there is no such member.
const struct member *members_by_host(const struct members *m, const char *address);
size_t members_voters(const struct members *m);
void members_free(struct members *m);
struct entry *members_encode(const struct members *m); // Returns an ENTRY_CHANGE with term 0.
// Returns false unless the data encodes at most CONSENSUS_MAX_MEMBERS members. It checks every length, because the data
// can come from the network.
bool members_decode(const uint8_t *data, size_t len, struct members *out);

struct snapshot_mark {         // the end of a snapshot
  uint64_t index, term;        // index 0 = no snapshot
  struct entry *configuration; // the members as of index
  uint64_t configuration_index;
};

enum message_kind { // libraft's numbers
  RAFT_MSG_APPEND = 1,
  RAFT_MSG_APPEND_RESULT = 2,
  RAFT_MSG_VOTE = 3,
  RAFT_MSG_VOTE_RESULT = 4,
  RAFT_MSG_SNAPSHOT = 5,
  RAFT_MSG_TIMEOUT_NOW = 6,
};

struct consensus_message {
  enum message_kind kind;
  uint64_t peer;       // the receiver of an outgoing message, or the sender of an incoming one
  const char *address; // the peer's address
  uint64_t term;
  uint64_t index,
      // For an append, the entry before the first new one. For a vote or timeout-now, the last entry of the log. For a
      // snapshot, its last entry.
      index_term;
  uint64_t last;          // append result: the last stored index
  uint64_t commit;        // append
  uint64_t rejected;      // append result: 0 = success
  bool granted, pre_vote; // vote, vote result
  bool disrupt;           // vote: the election is part of a leadership transfer
  bool caretaker;         // vote: the candidate will not remain leader (consensus_caretaker())
  struct entry **entries; // append: the code that sends the message fills these in from its log
  uint32_t n_entries;
  struct entry *configuration; // snapshot
  uint64_t configuration_index;
  struct entry *snapshot; // snapshot: a small document, which the code that sends the message fills in
};

// Appends a message for a stream, preceded by its length as a little-endian 32-bit integer.
void message_encode(struct buf *to, const struct consensus_message *m);
// Decodes the `len` bytes after the length. Returns false if they are malformed. Release the entries with
// message_clear().
bool message_decode(const uint8_t *data, size_t len, struct consensus_message *out);
// Releases the entries, configuration and snapshot of a decoded message.
void message_clear(struct consensus_message *m);

// A fact for the member's history (notes.h). The strings and the document are valid during the call.
struct consensus_note {
  const char *kind;
  const char *peer, *reason; // an address and a word; each may be NULL
  uint64_t subject;          // tells apart notes that are otherwise repetitions of each other
  const bson_t *fields;      // further details, or NULL
};
#define NOTE_INELIGIBLE "ineligible" // the reason of a note that follows from consensus_set_eligible()

struct consensus_output {
  void *ctx;
  void (*vote)(void *ctx, uint64_t term, uint64_t voted_for);
  // Replaces the log from index `first` on.
  void (*append)(void *ctx, uint64_t first, struct entry *const *entries, size_t n);
  void (*install)(void *ctx, const struct snapshot_mark *mark, struct entry *snapshot); // Replaces the whole log.
  // Sends m, which is valid during the call. For RAFT_MSG_APPEND, the callback must add the log's entries from index +
  // 1 to index + n_entries.
  void (*send)(void *ctx, const struct consensus_message *m);
  void (*note)(void *ctx, const struct consensus_note *note); // may be NULL, and may read the module's state
};

struct consensus_options {
  uint64_t id;
  const char *address;
  uint32_t election_timeout_ms; // a follower waits 1 to 2 times this for a leader
  uint32_t heartbeat_ms;
  uint32_t snapshot_timeout_ms; // a snapshot is sent again if its installation takes longer
  uint32_t max_inflight;        // the maximum of unacknowledged entries for each member
  uint32_t seed;
};

struct log_head { // an entry of the log at start; only membership changes need their data
  uint64_t term;
  uint8_t type;
  struct entry *change; // set for an ENTRY_CHANGE
};

struct consensus_state { // the durable state; all zero for a new member that waits to be added to a set
  uint64_t term, voted_for;
  struct snapshot_mark snapshot;
  uint64_t first; // the index of heads[0], at most snapshot.index + 1
  const struct log_head *heads;
  size_t n;
};

struct consensus;

// Creates the state machine. It copies the options, including the address, and the callbacks.
struct consensus *consensus_new(const struct consensus_options *o, const struct consensus_output *output);
void consensus_free(struct consensus *c);

// Returns true if `id` is the only voter, which must start with a new term (fault 8). The caller must then store term +
// 1 and a vote for itself, and pass both to consensus_start().
bool consensus_lone_voter(const struct consensus_state *s, uint64_t id);
// Returns the number of members in the last member list of the durable state.
size_t consensus_stored_members(const struct consensus_state *s);
// Starts from the durable state. Fails if that state is inconsistent.
[[nodiscard]] bool consensus_start(struct consensus *c, uint64_t now, const struct consensus_state *s,
                                   struct error *err);

// --- Events ---
void consensus_timeout(struct consensus *c, uint64_t now); // Call it at the time that consensus_timer() returns.
// Reports that the process of this follower's leader has exited. The follower forgets the leader, so that it grants
// pre-votes, and its election timer expires in `delay_ms` at the latest. Any message from a leader undoes both. Safety
// does not depend on the report being true.
void consensus_leader_exited(struct consensus *c, uint64_t now, uint32_t delay_ms);
// Fills in an append that the known leader could have sent as a heartbeat, and that tells this follower nothing new.
// Returns false if `peer` is not this follower's leader. The caller sets the address.
bool consensus_implied_heartbeat(const struct consensus *c, uint64_t peer, struct consensus_message *m);
void consensus_receive(struct consensus *c, uint64_t now, const struct consensus_message *m);
// Reports that the `writes` oldest appends are durable.
void consensus_persisted(struct consensus *c, uint64_t now, size_t writes);
// Reports that the snapshot is installed and the log is empty.
void consensus_installed(struct consensus *c, uint64_t now);
void consensus_applied(struct consensus *c, uint64_t now, uint64_t index, struct entry *e);
// Reports that all applied entries up to `index` are durable outside the log, and discards the entries up to index -
// trailing. Returns false if the snapshot is not newer than the last one, if a snapshot is being installed, or if the
// entries are not durable yet.
bool consensus_snapshot(struct consensus *c, uint64_t now, uint64_t index, uint64_t trailing);
// Proposes an entry and returns its index. It takes its own reference and sets the entry's term. Returns 0 if this
// member is not the leader or is transferring its leadership.
uint64_t consensus_propose(struct consensus *c, uint64_t now, struct entry *e);
// Sends the leader's commit index to the followers, which otherwise learn it from the next entry or heartbeat. Sends
// each index only once. Changes neither the role nor the commit index.
void consensus_announce_commit(struct consensus *c, uint64_t now);

// --- Membership ---
//
// Proposes one membership change. It may add a stand-by or a spare, promote a member that has caught up, or demote or
// remove a member other than the leader. If a rule forbids the change for now, the error names the rule, and the caller
// may retry later.
[[nodiscard]] bool consensus_change(struct consensus *c, uint64_t now, const struct members *m, struct error *err);
bool consensus_can_change(const struct consensus *c); // Returns true if the rules allow a change now.
// Starts the catch-up of a member. The member must be a non-voter of this set that has not caught up yet.
bool consensus_catch_up(struct consensus *c, uint64_t now, uint64_t id);
bool consensus_caught_up(const struct consensus *c, uint64_t id);
// Starts a leadership transfer, which is abandoned after an election timeout. If the log has no entry of this term, it
// first appends a barrier. `reason` is a string literal for the note.
bool consensus_transfer(struct consensus *c, uint64_t now, uint64_t id, const char *reason);
// Forces a reconfiguration after the permanent loss of a majority. It makes this member the only voter, by appending an
// entry with `term` that no leader has written. The member is soon elected and commits its whole log. Fails if there is
// no log or if a snapshot is being installed. The caller must ensure the following:
// - `term` is higher than the term of any other member.
// - Messages from former members that are not in `m` are ignored.
// - No member of `m` has applied an entry that this log lacks.
[[nodiscard]] bool consensus_force(struct consensus *c, uint64_t now, uint64_t term, const struct members *m,
                                   struct error *err);
// Sets whether this member may stand in elections. A member is ineligible if it has priority 0, is frozen, has stepped
// down or is syncing. It then votes but does not stand, even in a leadership transfer. See consensus_caretaker().
void consensus_set_eligible(struct consensus *c, bool eligible);
// Keeps this member from standing, even as a caretaker, until its log has an entry of `term` or a later one. Before that,
// its member list is older than a forced reconfiguration, and former members could elect it.
void consensus_require_term(struct consensus *c, uint64_t term);
// Records that a voter would stand, as its vote request does. An ineligible member may then stand as its caretaker.
void consensus_note_candidate(struct consensus *c, uint64_t id);
// Ends this member's leadership without a successor, by beginning the next term.
void consensus_resign(struct consensus *c, uint64_t now);
void consensus_set_election_timeout(struct consensus *c, uint32_t ms);
void consensus_set_heartbeat(struct consensus *c, uint32_t ms);
// Keeps a follower from standing until `ms` after the last message of its term's leader. A leadership transfer is not
// delayed, and neither is a member that has heard no leader since its start.
void consensus_set_failover_delay(struct consensus *c, uint32_t ms);
// Keeps a leader from stepping down until `ms` after a majority has last answered it.
void consensus_set_step_down_delay(struct consensus *c, uint32_t ms);
// Cancels the failover delay until the next message of a leader.
void consensus_skip_failover_delay(struct consensus *c);

// Makes an eligible member without a leader request pre-votes at every heartbeat instead of every election timeout. Set
// it while the member has published entries (common/repl/overlay/overlay.h), which can be many thousands.
void consensus_set_eager(struct consensus *c, bool eager);

// Keeps the next proposed entry from these members, and also the entries that are already kept from them. They still get
// heartbeats. Any entry that is proposed without this call releases all of them, and so does the end of the term.
void consensus_withhold_next(struct consensus *c, const uint64_t *ids, size_t n);
void consensus_release(struct consensus *c); // Sends the withheld entries to the members at once.

// --- State ---
enum consensus_role consensus_role(const struct consensus *c);
// Returns true if this member leads although it is ineligible. It never becomes primary, and transfers the leadership.
bool consensus_caretaker(const struct consensus *c);
bool consensus_transferring(const struct consensus *c);
bool consensus_stands(const struct consensus *c); // Returns true if this member is a candidate that requests votes.
// Returns the time since the last message of a leader. The result is meaningless if there has been none.
uint64_t consensus_silence_ms(const struct consensus *c, uint64_t now);
// Returns the time until this follower stands, if no leader or candidate intervenes.
uint64_t consensus_election_delay_ms(const struct consensus *c, uint64_t now);
uint64_t consensus_term(const struct consensus *c);
uint64_t consensus_leader(const struct consensus *c); // 0 = unknown
// Returns the commit index. It never decreases, and it does not advance while a snapshot is being installed.
uint64_t consensus_commit(const struct consensus *c);
uint64_t consensus_first(const struct consensus *c); // Returns the first index of the log.
uint64_t consensus_last(const struct consensus *c);
// Returns the term of an entry, or 0 if the entry is not in the log.
uint64_t consensus_term_of(const struct consensus *c, uint64_t index);
struct term_run {
  uint64_t first, term; // the first index of a term's entries in the log
};
// Fills in the last runs of the log in ascending order, and returns their number, which is at most `max`.
size_t consensus_last_terms(const struct consensus *c, struct term_run *runs, size_t max);
uint64_t consensus_timer(const struct consensus *c);
bool consensus_installing(const struct consensus *c);
// On the leader, returns the last index that the member is known to have stored, or 0.
uint64_t consensus_match(const struct consensus *c, uint64_t id);
// Returns the newest configuration in the log, even if it is not committed. It stays valid until the members change.
const struct members *consensus_members(const struct consensus *c);
bool consensus_is_member(const struct consensus *c); // Returns true if this member has any role in the set.
// Returns true if this member is the only voter and no change of that is in progress.
bool consensus_alone(const struct consensus *c);
// Returns true if the newest configuration is not committed yet.
bool consensus_members_pending(const struct consensus *c);
const struct snapshot_mark *consensus_last_snapshot(const struct consensus *c);

#endif
