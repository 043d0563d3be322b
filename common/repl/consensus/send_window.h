// Tracks the entries that are in flight to a member, so that each is sent only once.
//
// libraft assumes that messages are datagrams. It requests the same entries at every heartbeat until the member
// replies, and it skips entries that were not sent because they exceeded the size limit. A connection loses nothing
// while it is open, so each append is adjusted to continue where the last one ended.
//
// Invariant: every append is a contiguous part of the log of this term's leader, and has only entries that libraft has
// asked to send. Safety therefore does not depend on the window. If the window is wrong, the member rejects the append,
// and the window is reset.
#ifndef SHARDLET_REPL_SEND_WINDOW_H
#define SHARDLET_REPL_SEND_WINDOW_H

#include "common/repl/consensus/consensus.h"

struct send_window { // all zero if no entry is known to be in flight
  uint64_t term;
  // The window begins after the index `from`. The entries up to `sent` have been sent, and libraft has requested those
  // up to `asked`.
  uint64_t from, sent, asked;
  uint64_t sent_term; // the term of the entry at `sent`
};

// Adjusts an append so that it names at most `most` of the entries that are due. If none is due, it becomes a
// heartbeat. `first` is the first index of the log.
void send_window_fit(struct send_window *w, struct consensus_message *m, uint64_t first, uint32_t most);
// Records that an append and its entries were passed to the connection.
void send_window_sent(struct send_window *w, const struct consensus_message *m);
// Resets the window if the member has rejected an append. Call it for every message from the member.
void send_window_heard(struct send_window *w, const struct consensus_message *m);

#endif
