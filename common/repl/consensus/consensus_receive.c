// Turns the messages of other members into events for libraft. consensus.h explains the numbered faults.
#include "common/base/log.h"
#include "common/repl/consensus/consensus_internal.h"

// Fault 6, a rollback across two membership changes: a new change proves that the previous one is committed, even if
// this member still regards it as uncommitted. libraft does not draw that conclusion, and it could later roll back both
// changes. This function therefore first reports the previous change as committed.
static void confirm_change(struct consensus *c, const struct raft_append_entries *a) {
  uint64_t pending = c->raft.configuration_uncommitted_index, previous = a->prev_log_index;
  if (!pending || pending > previous || previous > c->trail.last || previous < c->trail.first) return;
  if (consensus_installing(c) || a->term < raft_current_term(&c->raft)) return;
  if (trail_term(&c->trail, previous) != a->prev_log_term) return;
  if (trail_term(&c->trail, previous + 1) == a->entries[0].term) return; // we have this change already
  struct raft_event e = {.type = RAFT_CONFIGURATION};
  e.configuration.index = pending;
  struct raft_buffer copy;
  if (raft_configuration_encode(&c->raft.configuration, &copy) ||
      raft_configuration_decode(&copy, &e.configuration.conf))
    log_fatal("REPL", "Out of memory in consensus", NULL);
  raft_free(copy.base);
  consensus_step_or_die(c, &e);
}

static void deliver_part(struct consensus *c, const struct consensus_message *m, struct raft_message *rm, size_t at,
                         size_t n) {
  struct raft_append_entries *a = &rm->append_entries;
  a->n_entries = (unsigned)n;
  a->entries = NULL;
  if (n) {
    a->entries = raft_calloc(n, sizeof *a->entries);
    void *token = raft_malloc(1);
    if (!a->entries || !token) log_fatal("REPL", "Out of memory in consensus", NULL);
    for (size_t i = 0; i < n; i++) {
      struct entry *e = m->entries[at + i];
      a->entries[i] = (struct raft_entry){
          .term = e->term, .type = (enum raft_entry_type)e->type, .buf = {e->data, e->len}, .batch = token};
    }
    if (a->entries[0].type == RAFT_CHANGE) confirm_change(c, a);
  }
  c->stepping = a->entries;
  c->stepping_entries = m->entries + at;
  c->n_stepping = n;
  struct raft_event e = {.type = RAFT_RECEIVE, .receive = {rm}};
  consensus_step_or_die(c, &e);
  c->stepping = NULL;
  // take_entries() has freed the token if libraft accepted entries, and libraft has freed it otherwise.
  raft_free(a->entries);
}

static void receive_append(struct consensus *c, const struct consensus_message *m, struct raft_message *rm) {
  struct raft_append_entries *a = &rm->append_entries;
  *a = (struct raft_append_entries){
      .term = m->term, .prev_log_index = m->index, .prev_log_term = m->index_term, .leader_commit = m->commit};
  size_t at = 0;
  c->stale = m->term < raft_current_term(&c->raft);
  c->stale_previous = m->index;
  // Fault 2, libraft treats entries before the follower's first index as new and appends them at the end of the log. It
  // therefore never sees an entry at or below the applied index. Applied entries are committed, so the leader has the
  // same ones.
  if (!consensus_installing(c) && !c->stale && a->prev_log_index < c->applied) {
    uint64_t skip = c->applied - a->prev_log_index;
    at = skip < m->n_entries ? (size_t)skip : m->n_entries;
    a->prev_log_index = c->applied;
    a->prev_log_term = trail_term(&c->trail, c->applied);
  }
  // Fault 7, libraft records a membership change under the index of the message's first entry. The message is therefore
  // split before each such change.
  do {
    size_t n = at < m->n_entries ? 1 : 0;
    while (at + n < m->n_entries && m->entries[at + n]->type != ENTRY_CHANGE) n++;
    deliver_part(c, m, rm, at, n);
    a->prev_log_index += n;
    if (n) a->prev_log_term = m->entries[at + n - 1]->term;
    at += n;
  } while (at < m->n_entries);
  c->stale = false;
}

static void receive_snapshot(struct consensus *c, const struct consensus_message *m, struct raft_message *rm) {
  rm->install_snapshot = (struct raft_install_snapshot){.version = 0,
                                                        .term = m->term,
                                                        .last_index = m->index,
                                                        .last_term = m->index_term,
                                                        .conf_index = m->configuration_index,
                                                        .data = {consensus_token(), 1}};
  consensus_decode_configuration(m->configuration, &rm->install_snapshot.conf);
  c->stepping_snapshot = m->snapshot;
  c->stepping_configuration = m->configuration;
  c->stale = m->term < raft_current_term(&c->raft);
  c->stale_previous = 0;
  struct raft_event e = {.type = RAFT_RECEIVE, .receive = {rm}};
  consensus_step_or_die(c, &e);
  c->stale = false;
  c->stepping_snapshot = c->stepping_configuration = NULL;
}

static struct raft_server *own_server(struct consensus *c) {
  for (unsigned i = 0; i < c->raft.configuration.n; i++)
    if (c->raft.configuration.servers[i].id == c->raft.id) return &c->raft.configuration.servers[i];
  return NULL;
}

// Lets a non-voter vote on request. The candidate counts the vote only if its own member list has this member as a
// voter. libraft consults the voter's own list instead. If a leader died before a new voter learned of its promotion,
// no member might then be electable, and a set that grows from one voter to two would never recover. libraft also does
// not let a non-voter notice that its leader is silent, so this function checks that too.
static void receive_vote_request(struct consensus *c, struct raft_event *e) {
  struct raft_server *self = own_server(c);
  int role = self ? self->role : RAFT_VOTER;
  if (role != RAFT_VOTER) {
    self->role = RAFT_VOTER;
    if (c->now - c->leader_heard >= c->raft.election_timeout) e->receive.message->request_vote.disrupt_leader = true;
  }
  consensus_step_or_die(c, e);
  self = own_server(c);
  if (self && role != RAFT_VOTER) self->role = role;
}

// Ends this leader's term because a follower has lost entries. libraft never lowers a follower's match index, but the
// leader of the next term determines it again.
static void end_term(struct consensus *c, const struct consensus_message *m) {
  log_warn("REPL", "A member has lost acknowledged entries; it can catch up after the next election", "member:s",
           m->address);
  struct raft_message rm = {.type = RAFT_APPEND_ENTRIES_RESULT,
                            .server_id = m->peer,
                            .server_address = m->address,
                            .append_entries_result = {.version = 2, .term = m->term + 1, .rejected = m->rejected}};
  struct raft_event e = {.type = RAFT_RECEIVE, .receive = {&rm}};
  c->forgetful.id = 0;
  c->notes.resigns = true;
  consensus_step_or_die(c, &e);
  c->notes.resigns = false;
}

// Applied entries are committed, so the leader's log has them.
bool consensus_implied_heartbeat(const struct consensus *c, uint64_t peer, struct consensus_message *m) {
  if (c->raft.state != RAFT_FOLLOWER || consensus_leader(c) != peer || consensus_installing(c) || !c->applied)
    return false;
  *m = (struct consensus_message){.kind = RAFT_MSG_APPEND,
                                  .peer = peer,
                                  .term = consensus_term(c),
                                  .index = c->applied,
                                  .index_term = trail_term(&c->trail, c->applied),
                                  .commit = c->applied};
  return true;
}

// The messages have version 2, which is the layout of libraft 0.22. With a lower version, libraft would count a granted
// pre-vote as a vote.
void consensus_receive(struct consensus *c, uint64_t now, const struct consensus_message *m) {
  consensus_set_now(c, now);
  if (filter_has_forgotten(c, m)) return end_term(c, m);
  if (!filter_incoming(c, m)) return notes_dropped(c, m);
  struct raft_message rm = {
      .type = (enum raft_message_type)m->kind, .server_id = m->peer, .server_address = m->address};
  struct raft_event e = {.type = RAFT_RECEIVE, .receive = {&rm}};
  switch (m->kind) {
  case RAFT_MSG_APPEND: receive_append(c, m, &rm); return;
  case RAFT_MSG_SNAPSHOT: receive_snapshot(c, m, &rm); return;
  case RAFT_MSG_APPEND_RESULT:
    rm.append_entries_result = (struct raft_append_entries_result){
        .version = 2, .term = m->term, .rejected = m->rejected, .last_log_index = m->last};
    consensus_step_or_die(c, &e);
    filter_repeat_transfer(c);
    return;
  case RAFT_MSG_VOTE:
    rm.request_vote = (struct raft_request_vote){.version = 2,
                                                 .term = m->term,
                                                 .candidate_id = m->peer,
                                                 .last_log_index = m->index,
                                                 .last_log_term = m->index_term,
                                                 .disrupt_leader = m->disrupt,
                                                 .pre_vote = m->pre_vote};
    receive_vote_request(c, &e);
    return;
  case RAFT_MSG_VOTE_RESULT:
    rm.request_vote_result = (struct raft_request_vote_result){
        .version = 2, .term = m->term, .vote_granted = m->granted, .pre_vote = m->pre_vote};
    break;
  case RAFT_MSG_TIMEOUT_NOW:
    rm.timeout_now =
        (struct raft_timeout_now){.term = m->term, .last_log_index = m->index, .last_log_term = m->index_term};
    break;
  }
  consensus_step_or_die(c, &e);
}
