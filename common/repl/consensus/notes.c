#include "common/repl/consensus/notes.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/repl/consensus/consensus_internal.h"

#define NUMBER(n) BCON_INT64((int64_t)(n))

// Destroys `fields`, which may be NULL.
static void emit(struct consensus *c, struct consensus_note note, bson_t *fields) {
  note.fields = fields;
  if (c->out.note) c->out.note(c->out.ctx, &note);
  bson_destroy(fields);
}

// Returns NULL if the member is unknown.
static const char *address_of(const struct consensus *c, uint64_t id) {
  const struct member *m = members_find(consensus_members(c), id);
  return m ? m->address : NULL;
}

static void append_member(const struct consensus *c, bson_t *to, const char *name, uint64_t id) {
  const char *address = address_of(c, id);
  if (address) BSON_APPEND_UTF8(to, name, address);
}

static void append_flag(bson_t *to, const char *name, bool set) {
  if (set) BSON_APPEND_BOOL(to, name, true);
}

static bool is_noted(const struct noted_members *m, uint64_t term, uint64_t id) {
  for (size_t i = 0; m->term == term && i < m->n; i++)
    if (m->ids[i] == id) return true;
  return false;
}

// Returns false if the member has been noted in this term before. Only a term with many changes of members fills the list.
static bool mark_noted(struct noted_members *m, uint64_t term, uint64_t id) {
  if (is_noted(m, term, id)) return false;
  if (m->term != term) m->n = 0;
  m->term = term;
  if (m->n == CONSENSUS_MAX_MEMBERS) return false;
  m->ids[m->n++] = id;
  return true;
}

static bool has_vote(const struct consensus *c, uint64_t id) {
  const struct member *m = members_find(consensus_members(c), id);
  return m && m->role == ROLE_VOTER;
}

struct step_origin notes_origin(const struct consensus *c) {
  const struct raft *r = &c->raft;
  return (struct step_origin){.state = r->state,
                              .in_pre_vote = r->state == RAFT_CANDIDATE && r->candidate_state.in_pre_vote,
                              .timer_expired = (r->state == RAFT_FOLLOWER || r->state == RAFT_CANDIDATE) &&
                                               c->now >= raft_timeout(&c->raft),
                              .term = r->current_term,
                              .voted_for = r->voted_for,
                              .leader = consensus_leader(c),
                              .transferee = raft_transferee(r)};
}

// --- the election timer ---

static void note_timer(struct consensus *c, const char *kind, const char *reason, bson_t *fields) {
  const char *leader = address_of(c, c->notes.followed.id);
  if (leader) BSON_APPEND_INT64(fields, "silenceMs", (int64_t)consensus_silence_ms(c, c->now));
  emit(c, (struct consensus_note){kind, leader, reason}, fields);
}

void notes_failover_delayed(struct consensus *c) {
  if (c->notes.followed.has_postponed) return;
  c->notes.followed.has_postponed = true;
  note_timer(c, "postponed", "failover_time", BCON_NEW("delayMs", NUMBER(consensus_election_delay_ms(c, c->now))));
}

void notes_stalled(struct consensus *c) {
  note_timer(c, "postponed", "stalled", bson_new());
}

static const char *timeout_reason(const struct consensus *c, const struct step_origin *before) {
  if (before->state == RAFT_CANDIDATE) return "retry";
  if (!c->notes.followed.id || c->notes.followed.term != before->term) return "no_primary";
  return c->failover.exited ? "exit" : "silence";
}

static void note_timeout(struct consensus *c, const struct step_origin *before) {
  if (c->raft.state == RAFT_FOLLOWER) {
    if (has_vote(c, c->raft.id))
      note_timer(c, "postponed", consensus_installing(c) ? "installing" : "storing", bson_new());
    return;
  }
  note_timer(c, "timeout", timeout_reason(c, before), bson_new());
  if (!c->notes.withheld) return;
  bool is_outdated = trail_term(&c->trail, c->trail.last) < c->required_term;
  emit(c, (struct consensus_note){"withheld", .reason = is_outdated ? "old_config" : NOTE_INELIGIBLE}, NULL);
}

// --- votes ---

static bson_t *vote_fields(uint64_t term, bool pre_vote) {
  bson_t *fields = BCON_NEW("forTerm", NUMBER(term));
  append_flag(fields, "preVote", pre_vote);
  return fields;
}

static uint64_t vote_subject(uint64_t term, bool pre_vote, bool granted) {
  return term << 2 | (uint64_t)pre_vote << 1 | granted;
}

// Repeats the checks of libraft's recvRequestVote() and electionVote() in their order. Returns NULL if all pass.
static const char *refusal_reason(const struct consensus *c, const struct step_origin *before,
                                  const struct raft_request_vote *v) {
  uint64_t last_term = trail_term(&c->trail, c->trail.last);
  if (before->leader && !v->disrupt_leader) return "has_primary";
  if (consensus_installing(c)) return "installing";
  if (v->term < before->term) return "lower_term";
  if (!consensus_is_member(c)) return "not_voter"; // see receive_vote_request()
  if (!v->pre_vote && v->term == before->term && before->voted_for && before->voted_for != v->candidate_id)
    return "already_voted";
  bool is_older = v->last_log_term == last_term ? v->last_log_index < c->trail.last : v->last_log_term < last_term;
  return is_older ? "older_log" : NULL;
}

static void note_answer(struct consensus *c, const struct step_origin *before, const struct raft_message *m,
                        const struct raft_update *u) {
  const struct raft_request_vote *v = &m->request_vote;
  INVARIANT(u->messages.n == 1 && u->messages.batch[0].type == RAFT_REQUEST_VOTE_RESULT);
  bool granted = u->messages.batch[0].request_vote_result.vote_granted;
  const char *reason = refusal_reason(c, before, v);
  INVARIANT_SLOW(granted == !reason);
  if (granted) reason = NULL;
  bson_t *fields = vote_fields(v->term, v->pre_vote);
  BCON_APPEND(fields, "granted", BCON_BOOL(granted), "candidateLast", NUMBER(v->last_log_index), "candidateLastTerm",
              NUMBER(v->last_log_term));
  if (reason && !strcmp(reason, "has_primary")) append_member(c, fields, "primary", before->leader);
  if (reason && !strcmp(reason, "already_voted")) append_member(c, fields, "votedFor", before->voted_for);
  uint64_t subject = vote_subject(v->term, v->pre_vote, granted);
  emit(c, (struct consensus_note){"vote_answered", m->server_address, reason, subject}, fields);
}

static void note_vote(struct consensus *c, const struct step_origin *before, const struct raft_message *m) {
  const struct raft_request_vote_result *v = &m->request_vote_result;
  bool counts = before->state == RAFT_CANDIDATE && v->pre_vote == before->in_pre_vote && v->term >= before->term &&
                has_vote(c, m->server_id);
  if (counts && v->vote_granted && !v->pre_vote) (void)mark_noted(&c->notes.voted, v->term, m->server_id);
  bson_t *fields = vote_fields(v->term, v->pre_vote);
  BSON_APPEND_BOOL(fields, "granted", v->vote_granted);
  append_flag(fields, "late", !counts);
  uint64_t subject = vote_subject(v->term, v->pre_vote, v->vote_granted);
  emit(c, (struct consensus_note){"vote_received", m->server_address, NULL, subject}, fields);
}

static void note_victory(struct consensus *c) {
  size_t others = c->notes.voted.term == consensus_term(c) ? c->notes.voted.n : 0;
  bson_t *fields = BCON_NEW("votes", NUMBER(others + 1), "voters", NUMBER(members_voters(consensus_members(c))));
  append_flag(fields, "caretaker", !c->eligible);
  c->notes.followed = (typeof(c->notes.followed)){0};
  emit(c, (struct consensus_note){"won"}, fields);
}

// --- terms and leaders ---

static const char *carrier_of_term(const struct raft_message *m) {
  if (m->type == RAFT_REQUEST_VOTE) return "vote";
  return m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_REQUEST_VOTE_RESULT ? "reply" : "append";
}

// `m` is the message of another member that has brought a higher term, or NULL.
static void note_step_down(struct consensus *c, const struct step_origin *before, const struct raft_event *e,
                           const struct raft_message *m) {
  struct consensus_note note = {"stepped_down", .reason = e->type == RAFT_TIMEOUT ? "no_majority" : "resigned"};
  bson_t *fields = BCON_NEW("oldTerm", NUMBER(before->term));
  if (m) {
    note.peer = m->server_address;
    note.reason = before->transferee ? "transfer" : "higher_term";
    BSON_APPEND_UTF8(fields, "by", carrier_of_term(m));
  }
  emit(c, note, fields);
}

static void note_following(struct consensus *c, const struct raft_message *m) {
  c->notes.followed = (typeof(c->notes.followed)){.id = m->server_id, .term = consensus_term(c), .catching_up = true};
  emit(c, (struct consensus_note){"following", m->server_address}, NULL);
}

static void note_stale_append(struct consensus *c, const struct raft_message *m) {
  const struct raft_append_entries *a = &m->append_entries;
  bson_t *fields = BCON_NEW("ofTerm", NUMBER(a->term));
  if (a->n_entries)
    BCON_APPEND(fields, "from", NUMBER(a->prev_log_index + 1), "to", NUMBER(a->prev_log_index + a->n_entries));
  emit(c, (struct consensus_note){"stale_append", m->server_address, .subject = a->n_entries > 0}, fields);
}

static void note_acknowledgement(struct consensus *c, const struct raft_message *m) {
  const struct raft_append_entries_result *r = &m->append_entries_result;
  uint64_t term = consensus_term(c);
  if (c->raft.state != RAFT_LEADER || is_noted(&c->notes.acknowledged, term, m->server_id)) return;
  if (r->rejected || r->term != term || trail_term(&c->trail, r->last_log_index) != term) return;
  if (mark_noted(&c->notes.acknowledged, term, m->server_id))
    emit(c, (struct consensus_note){"append_acknowledged", m->server_address},
         BCON_NEW("index", NUMBER(r->last_log_index)));
}

static void note_request_to_stand(struct consensus *c, const char *leader, bool accepted) {
  if (accepted) c->notes.withheld = false;
  emit(c, (struct consensus_note){"transfer_received", leader, .subject = accepted},
       BCON_NEW("accepted", BCON_BOOL(accepted)));
}

// Notes the messages that matter apart from a change of the term, which has been noted before.
static void note_message(struct consensus *c, const struct step_origin *before, const struct raft_message *m,
                         const struct raft_update *u) {
  bool is_from_leader = m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
  bool is_new_leader = before->leader != m->server_id || before->term != consensus_term(c);
  if (is_from_leader && is_new_leader && consensus_leader(c) == m->server_id) note_following(c, m);
  if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term == c->notes.followed.term)
    c->notes.followed.commit = m->append_entries.leader_commit;
  if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term < before->term) note_stale_append(c, m);
  if (m->type == RAFT_APPEND_ENTRIES_RESULT) note_acknowledgement(c, m);
  if (m->type == RAFT_REQUEST_VOTE) note_answer(c, before, m, u);
  // The leader repeats its request until it hears of the election.
  if (m->type == RAFT_TIMEOUT_NOW && m->timeout_now.term >= before->term)
    note_request_to_stand(c, m->server_address, before->state == RAFT_FOLLOWER && c->raft.state != RAFT_FOLLOWER);
}

void notes_stepped(struct consensus *c, const struct step_origin *before, const struct raft_event *e,
                   const struct raft_update *u) {
  bool led = before->state == RAFT_LEADER, leads = c->raft.state == RAFT_LEADER;
  const struct raft_message *m = e->type == RAFT_RECEIVE ? e->receive.message : NULL;
  if (m && (m->server_id == c->raft.id || c->notes.resigns)) m = NULL; // This member has only imitated a message.
  if (e->type == RAFT_START) emit(c, (struct consensus_note){"started"}, NULL);
  if (e->type == RAFT_TIMEOUT && before->timer_expired) note_timeout(c, before);
  if (e->type == RAFT_TRANSFER) {
    c->notes.transfer_sent = false;
    emit(c, (struct consensus_note){"transfer", address_of(c, e->transfer.server_id), c->notes.transfer_reason}, NULL);
  }
  if (m && m->type == RAFT_REQUEST_VOTE_RESULT) note_vote(c, before, m);
  if (led && !leads)
    note_step_down(c, before, e, m);
  else if (m && c->raft.state == RAFT_FOLLOWER && consensus_term(c) > before->term)
    emit(c, (struct consensus_note){"new_term", m->server_address},
         BCON_NEW("oldTerm", NUMBER(before->term), "by", BCON_UTF8(carrier_of_term(m))));
  if (m) note_message(c, before, m, u);
  if (leads && !led) note_victory(c);
  if (leads && before->transferee && !consensus_transferring(c))
    emit(c, (struct consensus_note){"transfer_failed", address_of(c, before->transferee)}, NULL);
}

void notes_dropped(struct consensus *c, const struct consensus_message *m) {
  if (m->kind == RAFT_MSG_TIMEOUT_NOW) note_request_to_stand(c, m->address, false);
  if (m->kind == RAFT_MSG_VOTE)
    emit(c, (struct consensus_note){"vote_ignored", m->address}, vote_fields(m->term, m->pre_vote));
}

void notes_sending(struct consensus *c, const struct consensus_message *m) {
  if (m->kind == RAFT_MSG_APPEND && m->n_entries && mark_noted(&c->notes.sent, m->term, m->peer))
    emit(c, (struct consensus_note){"append_sent", address_of(c, m->peer)},
         BCON_NEW("from", NUMBER(m->index + 1), "to", NUMBER(m->index + m->n_entries)));
  if (m->kind == RAFT_MSG_TIMEOUT_NOW && !c->notes.transfer_sent) {
    c->notes.transfer_sent = true;
    emit(c, (struct consensus_note){"transfer_sent", address_of(c, m->peer)}, NULL);
  }
  if (m->kind != RAFT_MSG_VOTE) return;
  bson_t *fields = vote_fields(m->term, m->pre_vote);
  append_flag(fields, "transfer", m->disrupt);
  append_flag(fields, "caretaker", m->caretaker);
  uint64_t subject = vote_subject(m->term, m->pre_vote, false);
  emit(c, (struct consensus_note){"vote_requested", address_of(c, m->peer), NULL, subject}, fields);
}

// --- the log ---

static void note_discarded(struct consensus *c, uint64_t first) {
  for (size_t i = 0; i < c->trail.n; i++) {
    uint64_t from = BSON_MAX(c->trail.runs[i].first, first);
    uint64_t to = i + 1 < c->trail.n ? c->trail.runs[i + 1].first - 1 : c->trail.last;
    if (from > to) continue;
    emit(c, (struct consensus_note){"discarded", address_of(c, consensus_leader(c)), .subject = from},
         BCON_NEW("from", NUMBER(from), "to", NUMBER(to), "entryTerm", NUMBER(c->trail.runs[i].term)));
  }
}

void notes_appending(struct consensus *c, uint64_t first, size_t n) {
  uint64_t leader = consensus_leader(c);
  if (leader == c->raft.id) return;
  if (first <= c->trail.last) note_discarded(c, first);
  if (!c->notes.followed.entries)
    emit(c, (struct consensus_note){"first_append", address_of(c, leader)},
         BCON_NEW("from", NUMBER(first), "to", NUMBER(first + n - 1)));
  c->notes.followed.entries += n;
}

void notes_installing(struct consensus *c, uint64_t index) {
  emit(c, (struct consensus_note){"snapshot", address_of(c, consensus_leader(c))}, BCON_NEW("index", NUMBER(index)));
}

// A resumed member reads many old messages before it has stored their entries, so the commit index alone is not enough.
static bool has_caught_up(const struct consensus *c) {
  return c->applied >= c->notes.followed.commit && c->raft.last_stored == c->trail.last &&
         trail_term(&c->trail, c->trail.last) == c->notes.followed.term;
}

void notes_progressed(struct consensus *c) {
  struct notes *notes = &c->notes;
  uint64_t term = consensus_term(c);
  if (c->raft.state == RAFT_LEADER && notes->committed_term != term && trail_term(&c->trail, c->commit) == term) {
    notes->committed_term = term;
    emit(c, (struct consensus_note){"committed"}, BCON_NEW("index", NUMBER(c->commit)));
  }
  if (notes->followed.catching_up && has_caught_up(c)) {
    notes->followed.catching_up = false;
    emit(c, (struct consensus_note){"caught_up", address_of(c, notes->followed.id)},
         BCON_NEW("entries", NUMBER(notes->followed.entries)));
  }
}
