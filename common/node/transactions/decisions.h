// What a member may do when a message about ending a transaction comes, from what it knows of it: pure functions, so
// that tests/unit/common/node/test_commit_protocol.c runs the very decisions of the daemons under every order of
// messages, crashes and takeovers. common/service/requests/transaction_protocol.h has the messages.
#ifndef SHARDLET_NODE_TRANSACTION_DECISIONS_H
#define SHARDLET_NODE_TRANSACTION_DECISIONS_H

#include <stdbool.h>
#include <stdint.h>

enum transaction_message {
  MESSAGE_PREPARE,        // from the coordinator to the others that wrote
  MESSAGE_COMMIT,         // from a router or a client, where no other member wrote; or to learn the outcome
  MESSAGE_COORDINATE,     // from a router to the coordinator
  MESSAGE_ASK,            // to the coordinator, from a member that is prepared and has heard nothing
  MESSAGE_DECIDED_COMMIT, // from the coordinator
  MESSAGE_DECIDED_ABORT,
  MESSAGE_ABORT, // from a router or a client
};

// What this member has in memory under the message's number, while no other command uses it.
enum transaction_known {
  KNOWN_GONE, // nothing, or it has ended, one way or the other
  KNOWN_OPEN,
  KNOWN_PREPARED,
};

enum transaction_step {
  STEP_DO,      // what the message says: prepare, commit, coordinate, abort
  STEP_DONE,    // it is so already
  STEP_LOG,     // what is open ends and cannot begin again; then the log is asked: transaction_by_log()
  STEP_END,     // the same, but the answer is no, whatever the log says
  STEP_NOT_YET, // only the coordinator decides
};

// executed: statements that were carried out here. answered: as many as the sender had answers to; -1: it does not say.
//
// invariants
// - Nothing is committed but what was answered: else a late copy of the first statement, after a failover, would make a
//   transaction with a part of the writes.
// - Whoever asks what became of a transaction that is open, ends it: its commit has not begun, and now never will.
// - "Aborted" is said to those who may have heard "committed" elsewhere only by the log: a primary of the past does not
//   know what its successor did.
enum transaction_step transaction_next(enum transaction_message m, enum transaction_known known, int64_t executed,
                                       int64_t answered);

// Behind an entry of one's own, so that all that was ever committed here is known, and only if the log has no prepare
// record of the transaction. recorded: the session's record says
// committed; decision: the coordinator's document is there. true: committed. Presumed abort: neither = it was not, and
// never will be.
bool transaction_by_log(enum transaction_message m, bool recorded, bool decision);

#endif
