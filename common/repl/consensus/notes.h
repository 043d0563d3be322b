// Describes the elections and the changes of leaders that a member takes part in, through consensus_output.note.
// common/tools/observer/README.md lists the kinds of note. Notes change no decision of Raft, and no function yields.
//
// libraft reports no reasons, so they are derived from its state before and after a step.
#ifndef SHARDLET_REPL_CONSENSUS_NOTES_H
#define SHARDLET_REPL_CONSENSUS_NOTES_H

#include <raft.h>

#include "common/repl/consensus/consensus.h"

// The members for which something has been noted in one term.
struct noted_members {
  uint64_t term;
  size_t n;
  uint64_t ids[CONSENSUS_MAX_MEMBERS];
};

// Ensures that ordinary appends cause no notes.
struct notes {
  struct {
    uint64_t id, term;  // the last leader that this member has followed; the id is 0 after this member was the leader
    uint64_t commit;    // the commit index in that leader's last append
    uint64_t entries;   // the number of entries taken from it
    bool catching_up;   // the note `caught_up` is still due
    bool has_postponed; // the failover delay has kept this member from standing
  } followed;
  struct noted_members voted, sent, acknowledged;
  uint64_t committed_term;     // the last term in which this member has committed an entry of its own
  const char *transfer_reason; // see consensus_transfer()
  bool transfer_sent;
  bool withheld; // this candidate has not sent the requests of its round
  bool resigns;  // the current step ends the term on this leader's own initiative
};

// The parts of libraft's state that a step can change.
struct step_origin {
  unsigned short state;
  bool in_pre_vote, timer_expired;
  uint64_t term, voted_for, leader, transferee;
};

struct step_origin notes_origin(const struct consensus *c);
// Call it after raft_step(), and before its updates are carried out.
void notes_stepped(struct consensus *c, const struct step_origin *before, const struct raft_event *e,
                   const struct raft_update *u);
// Call it after the commit index or the applied index may have advanced.
void notes_progressed(struct consensus *c);
// Call it before `n` entries replace the log from `first` on.
void notes_appending(struct consensus *c, uint64_t first, size_t n);
// Call it before a snapshot that ends at `index` replaces the log.
void notes_installing(struct consensus *c, uint64_t index);
// Call it before a message is sent.
void notes_sending(struct consensus *c, const struct consensus_message *m);
// Call it if filter_incoming() has dropped a message.
void notes_dropped(struct consensus *c, const struct consensus_message *m);
// Call these if an expired timer does not reach libraft, because of the failover delay or because this member has stalled.
void notes_failover_delayed(struct consensus *c);
void notes_stalled(struct consensus *c);

#endif
