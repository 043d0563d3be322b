// Which entries are on their way to a member, so that each is sent once.
//
// libraft reckons with datagrams: it asks for the same entries at every heartbeat until the member answers, and goes on
// behind entries that were never sent because they were too many bytes. A connection loses nothing while it lasts, so
// an append is made to go on where the last one ended.
//
// Invariant: what goes out is a true piece of this term's leader's log, of entries that libraft has asked to send. So
// the window is no matter of safety: where it is wrong the member refuses, and it is forgotten.
#ifndef SHARDLET_REPL_SEND_WINDOW_H
#define SHARDLET_REPL_SEND_WINDOW_H

#include "common/repl/consensus/consensus.h"

struct send_window { // all zero: nothing is known to be on its way
  uint64_t term;
  uint64_t from, sent, asked; // entries behind `from`: up to `sent` they went out, up to `asked` they are to
  uint64_t sent_term;         // of that entry
};

// Makes an append name the entries that are due, `most` at most. Without any it is a heartbeat. first: of the log.
void send_window_fit(struct send_window *w, struct consensus_message *m, uint64_t first, uint32_t most);
// The connection has taken an append, with its entries.
void send_window_sent(struct send_window *w, const struct consensus_message *m);
void send_window_heard(struct send_window *w, const struct consensus_message *m); // any message of the member

#endif
