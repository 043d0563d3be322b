// Logs this member's answers to requests for its vote. During an outage, a candidate repeats its request several times a
// second, so an unchanged answer is logged only once a minute. No function yields.
#ifndef SHARDLET_REPL_VOTE_LOG_H
#define SHARDLET_REPL_VOTE_LOG_H

#include "common/repl/consensus/consensus.h"

enum { VOTE_LOG_ANSWERS = 16 }; // enough for two answers to each other voter

// A zeroed struct has no logged answers.
struct vote_log {
  struct logged_answer {
    uint64_t key;
    int64_t logged_ms, omitted;
  } answers[VOTE_LOG_ANSWERS];
};

// Logs the note if it is such an answer. Equal answers have the same `key`. `now_ms` is a monotonic time.
void vote_log_add(struct vote_log *log, const struct consensus_note *note, uint64_t key, int64_t now_ms);

#endif
