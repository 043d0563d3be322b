// Read-only queries of a member's Raft state and log.
#include "common/repl/consensus/consensus.h"
#include "common/repl/consensus/consensus_internal.h"

enum consensus_role consensus_role(const struct consensus *c) {
  switch (c->raft.state) {
  case RAFT_LEADER: return CONSENSUS_LEADER;
  case RAFT_CANDIDATE: return CONSENSUS_CANDIDATE;
  default: return CONSENSUS_FOLLOWER;
  }
}

uint64_t consensus_leader(const struct consensus *c) {
  if (c->raft.state == RAFT_LEADER) return c->raft.id; // raft_leader() names none while leadership is handed over
  return c->raft.state == RAFT_FOLLOWER ? c->raft.follower_state.current_leader.id : 0;
}

bool consensus_transferring(const struct consensus *c) {
  return raft_transferee(&c->raft) != 0;
}

bool consensus_stands(const struct consensus *c) {
  return c->raft.state == RAFT_CANDIDATE && !c->notes.withheld;
}

uint64_t consensus_silence_ms(const struct consensus *c, uint64_t now) {
  return now > c->leader_heard ? now - c->leader_heard : 0;
}

uint64_t consensus_election_delay_ms(const struct consensus *c, uint64_t now) {
  uint64_t due = raft_timeout(&c->raft);
  if (c->failover.term == consensus_term(c)) due = BSON_MAX(due, c->leader_heard + c->failover.delay_ms);
  return due > now ? due - now : 0;
}

uint64_t consensus_term(const struct consensus *c) {
  return raft_current_term(&c->raft);
}

uint64_t consensus_commit(const struct consensus *c) {
  // While a snapshot is installed the index may already name what only the snapshot has.
  return consensus_installing(c) ? c->applied : c->commit;
}

uint64_t consensus_first(const struct consensus *c) {
  return c->trail.first;
}

uint64_t consensus_last(const struct consensus *c) {
  return c->trail.last;
}

uint64_t consensus_term_of(const struct consensus *c, uint64_t index) {
  return trail_term(&c->trail, index);
}

size_t consensus_last_terms(const struct consensus *c, struct term_run *runs, size_t max) {
  size_t n = BSON_MIN(c->trail.n, max);
  for (size_t i = 0; i < n; i++) {
    const struct trail_run *run = &c->trail.runs[c->trail.n - n + i];
    runs[i] = (struct term_run){run->first, run->term};
  }
  return n;
}

bool consensus_installing(const struct consensus *c) {
  return c->incoming.index != 0;
}

const struct snapshot_mark *consensus_last_snapshot(const struct consensus *c) {
  return &c->snapshot;
}
