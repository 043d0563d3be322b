// Spaces out the leadership transfers to a member that fails to become primary. The functions are pure.
//
// A successor skips the pre-vote, so its election deposes the primary even if it cannot win. Every transfer therefore counts
// as failed until the successor is seen as primary.
#ifndef SHARDLET_REPL_TAKEOVER_BACKOFF_H
#define SHARDLET_REPL_TAKEOVER_BACKOFF_H

#include <stdint.h>

enum { BACKOFF_MEMBERS = 7 }; // the maximum number of voters

// A zeroed struct has no failures. The times are monotonic milliseconds.
struct takeover_backoff {
  struct takeover_attempts {
    uint64_t id; // Raft id
    int count;
    int64_t next_ms;
  } members[BACKOFF_MEMBERS];
};

// Notes a transfer whose outcome will be known at `decided_ms`. The next one may follow five seconds after that time, and
// each further failure doubles this pause, up to about ten minutes.
void backoff_note_transfer(struct takeover_backoff *b, uint64_t id, int64_t decided_ms);
// Forgets the member's failures.
void backoff_note_primary(struct takeover_backoff *b, uint64_t id);
bool backoff_allows(const struct takeover_backoff *b, uint64_t id, int64_t now_ms);

#endif
