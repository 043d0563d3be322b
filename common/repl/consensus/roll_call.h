// Roll calls, with which a leader confirms its leadership without a log entry (Raft's ReadIndex). No function yields.
//
// The leader sends its term and the number of a new round to the voters. A voter returns both if it has that term. A
// voter raises its term before it votes, so the answers of a majority prove that no successor had been elected when the
// round began. The proof needs no clock. libraft's own messages cannot serve, because their replies name no request.
//
// A frame has a little-endian u32 length, the byte of its kind, and the term and the round as big-endian u64 values.
#ifndef SHARDLET_REPL_ROLL_CALL_H
#define SHARDLET_REPL_ROLL_CALL_H

#include "common/repl/consensus/consensus.h"

enum { ROLL_CALL_KIND = 101, ROLL_ANSWER_KIND = 102 }; // differ from REPORT_KIND and each enum message_kind
enum { ROLL_CALL_MS = 50 };                            // a round that takes longer may have lost its frames

struct roll_call_frame {
  uint8_t kind;
  uint64_t term, round;
};

// Appends the frame to `out`.
void roll_call_encode(struct buf *out, const struct roll_call_frame *frame);
// Decodes a frame without its length. Returns false if the size is wrong.
bool roll_call_decode(const uint8_t *data, size_t len, struct roll_call_frame *out);

// The leader's state, which is initially zeroed.
struct roll_call {
  uint64_t term, round; // of the last round; the numbers of rounds ascend across terms
  int64_t begun_ms;     // monotonic
  struct roll_answer {
    uint64_t id, round;
  } answers[CONSENSUS_MAX_MEMBERS]; // the newest answer of each member in `term`
};

// Begins the next round, and returns the frame for the voters.
struct roll_call_frame roll_call_begin(struct roll_call *c, uint64_t term, int64_t now_ms);
// Records a member's answer. Ignores an answer that belongs to no round of the last term.
void roll_call_note(struct roll_call *c, uint64_t id, const struct roll_call_frame *answer);
// Returns true if the leader and the members that have answered `round` or a later round in `term` are a majority of the
// voters. The caller must check that it still leads in that term, and that `m` is committed.
bool roll_call_confirms(const struct roll_call *c, const struct members *m, uint64_t leader, uint64_t term,
                        uint64_t round);

#endif
