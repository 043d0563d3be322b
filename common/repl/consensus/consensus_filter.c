// The filter around raft_step(). It avoids the bugs of libraft 0.22.1, and it lets ineligible members vote without
// standing for election. Each bug was found by simulation, and the header comment of consensus.h explains their
// numbers.
#include <string.h>

#include "common/base/invariant.h"
#include "common/repl/consensus/consensus_internal.h"

enum { CARETAKER_PATIENCE = 4, CARETAKER_TRY = 2, FORGETFUL_PATIENCE = 2 }; // in election timeouts

bool filter_delays_failover(const struct consensus *c) {
  return c->raft.state == RAFT_FOLLOWER && c->failover.term && c->failover.term == raft_current_term(&c->raft) &&
         c->now < c->leader_heard + c->failover.delay_ms;
}

static void note_leader(struct consensus *c, const struct consensus_message *m) {
  c->leader_heard = c->now;
  c->failover.term = m->peer == c->raft.id ? 0 : m->term; // consensus_force() only imitates a leader
  c->failover.exited = 0;
}

// Replaces the member's previous answer, or the oldest answer if it has none.
static void note_answer(struct consensus *c, uint64_t id) {
  struct answer *all = c->step_down.answers, *slot = all;
  for (struct answer *a = all; a < all + MAX_ANSWERS && slot->id != id; a++)
    if (a->id == id || a->time < slot->time) slot = a;
  *slot = (struct answer){id, c->now};
}

bool filter_incoming(struct consensus *c, const struct consensus_message *m) {
  uint64_t term = raft_current_term(&c->raft);
  if ((m->kind == RAFT_MSG_APPEND || m->kind == RAFT_MSG_SNAPSHOT) && m->term >= term) note_leader(c, m);
  if (m->kind == RAFT_MSG_APPEND_RESULT || m->kind == RAFT_MSG_VOTE_RESULT) note_answer(c, m->peer);
  switch (m->kind) {
  case RAFT_MSG_APPEND_RESULT: {
    // Fault 1, stale rejection: a late refusal at or below the match index would move next_index to or below it.
    raft_index match;
    return !(m->rejected && m->term == term && !raft_match_index(&c->raft, m->peer, &match) && m->rejected <= match);
  }
  case RAFT_MSG_SNAPSHOT: return !consensus_installing(c); // libraft would leak a second snapshot
  case RAFT_MSG_TIMEOUT_NOW: return c->eligible; // An ineligible member must not begin a term that no member can win.
  case RAFT_MSG_VOTE:
    // A leader that restarts quickly must not shorten the failover.
    if (m->pre_vote && m->peer == c->failover.exited && filter_delays_failover(c)) return false;
    if (!m->caretaker && !consensus_leader(c)) c->asked = m->peer;
    return true;
  default: return true;
  }
}

// A single rejection at or below the match index may just be late (fault 1). An unbroken series of them shows that the
// follower has lost entries.
bool filter_has_forgotten(struct consensus *c, const struct consensus_message *m) {
  uint64_t timeout = c->raft.election_timeout;
  raft_index match;
  if (m->kind != RAFT_MSG_APPEND_RESULT || m->term != raft_current_term(&c->raft)) return false;
  if (!m->rejected || raft_match_index(&c->raft, m->peer, &match) || m->rejected > match) {
    if (c->forgetful.id == m->peer) c->forgetful.id = 0;
    return false;
  }
  if (!c->forgetful.id || c->now - c->forgetful.last > timeout) {
    c->forgetful.id = m->peer;
    c->forgetful.since = c->now;
  }
  if (c->forgetful.id != m->peer) return false;
  c->forgetful.last = c->now;
  return c->now - c->forgetful.since > FORGETFUL_PATIENCE * timeout;
}

bool filter_may_stand(struct consensus *c) {
  if (trail_term(&c->trail, c->trail.last) < c->required_term) return false;
  if (c->eligible) return true;
  uint64_t timeout = c->raft.election_timeout;
  if (c->caretaker_end) return c->now < c->caretaker_end;
  if (!c->asked || c->now - c->leader_seen < CARETAKER_PATIENCE * timeout) return false;
  c->caretaker_end = c->now + CARETAKER_TRY * timeout;
  return true;
}

static bool is_voter(const struct raft_configuration *of, raft_id id) {
  for (unsigned i = 0; i < of->n; i++)
    if (of->servers[i].id == id) return of->servers[i].role == RAFT_VOTER;
  return false;
}

bool filter_must_step_down(const struct consensus *c) {
  const struct raft_configuration *members = &c->raft.configuration;
  uint64_t timeout = c->raft.election_timeout,
           window = c->step_down.delay_ms > timeout ? c->step_down.delay_ms : timeout;
  if (c->now - c->step_down.grace_from < timeout) return false;
  size_t voters = 0, recent = is_voter(members, c->raft.id);
  for (unsigned i = 0; i < members->n; i++) voters += members->servers[i].role == RAFT_VOTER;
  for (const struct answer *a = c->step_down.answers; a < c->step_down.answers + MAX_ANSWERS; a++)
    recent += a->id && c->now - a->time < window && is_voter(members, a->id);
  return 2 * recent <= voters;
}

// Withholds a membership change from the member that loses its vote by it, until the change is committed. If the leader
// died before its own disk or the other members had the change, that member could be the only one with it. The member
// would then neither stand nor vote for a candidate with a shorter log, although the others would still need its vote.
// In a change from two voters to one, the set would never elect a leader again.
static void keep_from_loser(const struct consensus *c, struct raft_message *m) {
  const struct raft *r = &c->raft;
  struct raft_append_entries *a = &m->append_entries;
  uint64_t change = r->configuration_uncommitted_index;
  if (!change || a->prev_log_index >= change || a->prev_log_index + a->n_entries < change) return;
  if (is_voter(&r->configuration_committed, m->server_id) && !is_voter(&r->configuration, m->server_id))
    a->n_entries = (unsigned)(change - 1 - a->prev_log_index); // libraft treats the rest as lost, and resends it
}

static bool withholds(const struct consensus *c) {
  return c->withheld.last == c->trail.last && c->withheld.term == raft_current_term(&c->raft);
}

void consensus_withhold_next(struct consensus *c, const uint64_t *ids, size_t n) {
  INVARIANT(n <= CONSENSUS_MAX_MEMBERS);
  if (!withholds(c)) c->withheld.first = c->trail.last + 1;
  c->withheld.last = c->trail.last + 1;
  c->withheld.term = raft_current_term(&c->raft);
  c->withheld.n = n;
  memcpy(c->withheld.ids, ids, n * sizeof *ids);
}

static uint64_t last_released(const struct consensus *c) {
  return BSON_MAX(c->commit, c->withheld.first - 1);
}

// libraft would send the entries again only after a member has rejected its next heartbeat.
void filter_send_withheld(struct consensus *c) {
  if (c->raft.state != RAFT_LEADER || !withholds(c)) return;
  uint64_t previous = last_released(c);
  for (size_t i = 0; i < c->withheld.n && previous < c->trail.last; i++) {
    const struct member *to = members_find(consensus_members(c), c->withheld.ids[i]);
    if (!to) continue;
    struct consensus_message append = {.kind = RAFT_MSG_APPEND,
                                       .peer = to->id,
                                       .address = to->address,
                                       .term = consensus_term(c),
                                       .index = previous,
                                       .index_term = trail_term(&c->trail, previous),
                                       .commit = c->commit,
                                       .n_entries =
                                           (uint32_t)BSON_MIN(c->trail.last - previous, c->raft.max_inflight_entries)};
    c->out.send(c->out.ctx, &append);
  }
}

void consensus_release(struct consensus *c) {
  filter_send_withheld(c);
  c->withheld.term = 0;
}

// libraft assumes that the member has received the entries. A heartbeat therefore has to name an earlier entry, or the
// member would reject it.
static void keep_withheld(const struct consensus *c, struct raft_message *m) {
  struct raft_append_entries *a = &m->append_entries;
  if (!withholds(c)) return;
  INVARIANT(c->raft.configuration_uncommitted_index < c->withheld.first); // rule U8
  uint64_t limit = last_released(c);
  for (size_t i = 0; i < c->withheld.n; i++) {
    if (c->withheld.ids[i] != m->server_id || a->prev_log_index + a->n_entries <= limit) continue;
    if (a->prev_log_index > limit) {
      a->prev_log_index = limit;
      a->prev_log_term = trail_term(&c->trail, limit);
    }
    a->n_entries = (unsigned)(limit - a->prev_log_index);
  }
}

bool filter_outgoing(struct consensus *c, struct raft_message *m) {
  if (m->server_id == c->raft.id) return false; // This is the reply to the message that consensus_force() has imitated.
  switch (m->type) {
  case RAFT_APPEND_ENTRIES:
    keep_from_loser(c, m);
    keep_withheld(c, m);
    return true;
  case RAFT_REQUEST_VOTE: return filter_may_stand(c);
  case RAFT_REQUEST_VOTE_RESULT: {
    // Fault 3, pre-vote livelock: a refusal must carry the term of the member that refuses. Otherwise the candidate
    // with the newest log never learns that its term is too low.
    struct raft_request_vote_result *r = &m->request_vote_result;
    if (r->pre_vote && !r->vote_granted && raft_current_term(&c->raft) > r->term) r->term = raft_current_term(&c->raft);
    return true;
  }
  case RAFT_APPEND_ENTRIES_RESULT:
    // Fault 5, the reply to a message of an older term has an arbitrary index and can look like a success. It is
    // therefore turned into an ordinary rejection.
    if (c->stale) {
      m->append_entries_result.rejected = c->stale_previous ? c->stale_previous : 1;
      m->append_entries_result.last_log_index = m->append_entries_result.rejected - 1;
    }
    return true;
  default: return true;
  }
}

bool filter_cannot_commit(const struct consensus *c, const struct raft_event *e) {
  if (!c->eager || c->raft.state != RAFT_LEADER) return false;
  const struct raft_message *m = e->type == RAFT_RECEIVE ? e->receive.message : NULL;
  bool is_result =
      m && m->type == RAFT_APPEND_ENTRIES_RESULT && m->append_entries_result.term == raft_current_term(&c->raft);
  if (!is_result && e->type != RAFT_PERSISTED_ENTRIES) return false;
  const struct raft_configuration *members = &c->raft.configuration;
  size_t voters = 0, ahead = 0;
  for (const struct raft_server *s = members->servers; s < members->servers + members->n; s++) {
    if (s->role != RAFT_VOTER) continue;
    uint64_t stored = s->id == c->raft.id ? c->trail.last : consensus_match(c, s->id);
    if (m && m->server_id == s->id) stored = BSON_MAX(stored, m->append_entries_result.last_log_index);
    voters++;
    ahead += stored > c->raft.commit_index;
  }
  return 2 * ahead <= voters;
}

// A real election is not interrupted, because its votes may need longer than a heartbeat.
bool filter_is_eager(const struct consensus *c) {
  if (!c->eager || !c->eligible || consensus_leader(c) || filter_delays_failover(c)) return false;
  return c->raft.state == RAFT_FOLLOWER || (c->raft.state == RAFT_CANDIDATE && c->raft.candidate_state.in_pre_vote);
}

uint64_t filter_timer(const struct consensus *c) {
  // Fault 4, a timer in the past: libraft stops advancing the leader's timer after a member leaves the replication. The
  // result is therefore always later than the last timeout.
  uint64_t timer = raft_timeout(&c->raft), step = c->raft.heartbeat_timeout / 5;
  if (filter_is_eager(c)) timer = BSON_MIN(timer, c->raft.election_timer_start + c->raft.heartbeat_timeout);
  return timer > c->last_timeout ? timer : c->last_timeout + (step ? step : 1);
}

// libraft asks the successor to stand only once, and then rejects writes until the transfer times out. That request is
// lost or ignored if the successor has just restarted or is still writing entries.
void filter_repeat_transfer(struct consensus *c) {
  if (!consensus_transferring(c)) return;
  const struct member *successor = members_find(consensus_members(c), raft_transferee(&c->raft));
  if (!successor || consensus_match(c, successor->id) != c->trail.last) return;
  struct consensus_message request = {.kind = RAFT_MSG_TIMEOUT_NOW,
                                      .peer = successor->id,
                                      .address = successor->address,
                                      .term = consensus_term(c),
                                      .index = c->trail.last,
                                      .index_term = trail_term(&c->trail, c->trail.last)};
  notes_sending(c, &request);
  c->out.send(c->out.ctx, &request);
}

void filter_tick(struct consensus *c) {
  filter_repeat_transfer(c);
  if (c->caretaker_end && c->now >= c->caretaker_end && c->raft.state != RAFT_LEADER) {
    // The attempt to become a caretaker has failed, so this member waits again before the next one.
    c->caretaker_end = c->asked = 0;
    c->leader_seen = c->now;
  }
  if (!consensus_caretaker(c) || !c->asked || consensus_transferring(c)) return;
  if (consensus_match(c, c->asked) == c->trail.last) (void)consensus_transfer(c, c->now, c->asked, NOTE_INELIGIBLE);
}
