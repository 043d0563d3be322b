// Passes events to raft_step() and carries out its updates (reference: libraft 0.22.1, raft.h).
//
// The data of an entry stays in its struct entry. libraft only gets pointers to it, and it reads only membership
// changes. libraft frees or returns a "batch" with the entries, so it gets a dummy allocation of one byte, called a
// token.
#include "common/repl/consensus/consensus.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/repl/consensus/consensus_internal.h"

void *consensus_token(void) {
  void *t = raft_malloc(1);
  if (!t) log_fatal("REPL", "Out of memory in consensus", NULL);
  return t;
}

void consensus_decode_configuration(const struct entry *e, struct raft_configuration *out) {
  struct raft_buffer b = {(void *)e->data, e->len};
  int rv = raft_configuration_decode(&b, out);
  if (rv) log_fatal("REPL", "A membership entry in the Raft log is damaged", "reason:s", raft_strerror(rv));
}

static void mark_set(struct snapshot_mark *to, uint64_t index, uint64_t term, struct entry *configuration,
                     uint64_t at) {
  struct entry *old = to->configuration;
  *to = (struct snapshot_mark){index, term, configuration ? entry_ref(configuration) : NULL, at};
  entry_unref(old);
}

// --- applied configurations, which are kept because a snapshot needs the one in force at its index ---

static void configurations_drop(struct consensus *c, size_t n) {
  for (size_t i = 0; i < n; i++) entry_unref(c->configurations[i].entry);
  if (!n) return;
  c->n_configurations -= n;
  memmove(c->configurations, c->configurations + n, c->n_configurations * sizeof *c->configurations);
}

static void configurations_add(struct consensus *c, uint64_t index, struct entry *e) {
  ARRAY_PUSH(c->configurations, c->n_configurations, c->cap_configurations,
             (struct applied_configuration){index, entry_ref(e)});
}

// --- updates ---

static void take_entries(struct consensus *c, const struct raft_update *u) {
  uint64_t first = u->entries.index;
  size_t n = u->entries.n;
  struct entry *barrier = NULL;
  struct entry *const *entries;
  if (c->stepping && u->entries.batch >= c->stepping && u->entries.batch < c->stepping + c->n_stepping) {
    entries = c->stepping_entries + (u->entries.batch - c->stepping);
  } else { // a new leader's own first entry
    const struct raft_entry *e = &u->entries.batch[0];
    barrier = entry_new(ENTRY_BARRIER, e->term, e->buf.base, e->buf.len);
    entries = &barrier;
  }
  raft_free(u->entries.batch[0].batch);

  INVARIANT(first > c->commit && first > c->applied); // a committed entry is never replaced
  INVARIANT(first <= c->trail.last + 1);
  notes_appending(c, first, n);
  trail_truncate(&c->trail, first);
  for (size_t i = 0; i < n; i++) trail_append(&c->trail, entries[i]->term);
  for (size_t i = 0; i < c->n_writes; i++)
    if (c->writes[i].report >= first) c->writes[i].report = first - 1;
  ARRAY_PUSH(c->writes, c->n_writes, c->cap_writes, (struct pending_write){first, first + n - 1});
  c->out.append(c->out.ctx, first, entries, n);
  entry_unref(barrier);
}

static void take_snapshot(struct consensus *c, struct raft_update *u) {
  const struct raft_snapshot_metadata *m = &u->snapshot.metadata;
  raft_free(u->snapshot.chunk.base);
  raft_configuration_close(&u->snapshot.metadata.configuration);
  notes_installing(c, m->index);
  mark_set(&c->incoming, m->index, m->term, c->stepping_configuration, m->configuration_index);
  trail_reset(&c->trail, m->index + 1, m->index, m->term);
  for (size_t i = 0; i < c->n_writes; i++) c->writes[i].report = 0;
  c->out.install(c->out.ctx, &c->incoming, c->stepping_snapshot);
}

static void send_message(struct consensus *c, struct raft_message *m) {
  if (!filter_outgoing(c, m)) return;
  struct consensus_message o = {.kind = (enum message_kind)m->type, .peer = m->server_id, .address = m->server_address};
  switch (m->type) {
  case RAFT_APPEND_ENTRIES:
    o.term = m->append_entries.term;
    o.index = m->append_entries.prev_log_index;
    o.index_term = m->append_entries.prev_log_term;
    o.commit = m->append_entries.leader_commit;
    o.n_entries = m->append_entries.n_entries;
    break;
  case RAFT_APPEND_ENTRIES_RESULT:
    o.term = m->append_entries_result.term;
    o.rejected = m->append_entries_result.rejected;
    o.last = m->append_entries_result.last_log_index;
    break;
  case RAFT_REQUEST_VOTE:
    o.term = m->request_vote.term;
    o.index = m->request_vote.last_log_index;
    o.index_term = m->request_vote.last_log_term;
    o.disrupt = m->request_vote.disrupt_leader;
    o.pre_vote = m->request_vote.pre_vote;
    o.caretaker = !c->eligible;
    break;
  case RAFT_REQUEST_VOTE_RESULT:
    o.term = m->request_vote_result.term;
    o.granted = m->request_vote_result.vote_granted;
    o.pre_vote = m->request_vote_result.pre_vote;
    break;
  case RAFT_INSTALL_SNAPSHOT:
    o.term = m->install_snapshot.term;
    o.index = m->install_snapshot.last_index;
    o.index_term = m->install_snapshot.last_term;
    o.configuration = c->snapshot.configuration;
    o.configuration_index = c->snapshot.configuration_index;
    break;
  case RAFT_TIMEOUT_NOW:
    o.term = m->timeout_now.term;
    o.index = m->timeout_now.last_log_index;
    o.index_term = m->timeout_now.last_log_term;
    break;
  }
  notes_sending(c, &o);
  c->out.send(c->out.ctx, &o);
}

// Fault 11, a leader without a majority slows down: at each stored entry and each acknowledgement, libraft counts the votes
// of all uncommitted entries. A commit index at the end of the log skips that search. These events use the index for
// nothing else, except that they copy it into appends.
static int step_without_commit(struct consensus *c, struct raft_event *e, struct raft_update *u) {
  raft_index commit = c->raft.commit_index;
  c->raft.commit_index = c->trail.last;
  int rv = raft_step(&c->raft, e, u);
  INVARIANT(c->raft.commit_index == c->trail.last && c->raft.state == RAFT_LEADER);
  c->raft.commit_index = commit;
  for (unsigned i = 0; u->flags & RAFT_UPDATE_MESSAGES && i < u->messages.n; i++)
    if (u->messages.batch[i].type == RAFT_APPEND_ENTRIES) u->messages.batch[i].append_entries.leader_commit = commit;
  return rv;
}

int consensus_step(struct consensus *c, struct raft_event *e) {
  struct raft_update u;
  memset(&u, 0, sizeof u);
  e->time = c->now;
  if (c->raft.state != RAFT_LEADER) c->step_down.grace_from = c->now;
  struct step_origin before = notes_origin(c);
  int rv = filter_cannot_commit(c, e) ? step_without_commit(c, e, &u) : raft_step(&c->raft, e, &u);
  if (rv) return rv;
  if (e->type == RAFT_TIMEOUT && before.timer_expired)
    c->notes.withheld = c->raft.state == RAFT_CANDIDATE && !filter_may_stand(c);
  notes_stepped(c, &before, e, &u);
  if (u.flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR))
    c->out.vote(c->out.ctx, raft_current_term(&c->raft), raft_voted_for(&c->raft));
  if (u.flags & RAFT_UPDATE_ENTRIES) take_entries(c, &u);
  if (u.flags & RAFT_UPDATE_SNAPSHOT) take_snapshot(c, &u);
  if (u.flags & RAFT_UPDATE_MESSAGES)
    for (unsigned i = 0; i < u.messages.n; i++) send_message(c, &u.messages.batch[i]);
  // Fault 2 can move libraft's commit index back. A committed entry stays committed, so only an increase is accepted.
  if (raft_commit_index(&c->raft) > c->commit) c->commit = raft_commit_index(&c->raft);
  uint64_t leader = consensus_leader(c);
  if (leader) c->leader_seen = c->now;
  if (leader && (leader != c->raft.id || c->eligible)) c->asked = c->caretaker_end = 0;
  notes_progressed(c);
  return 0;
}

void consensus_step_or_die(struct consensus *c, struct raft_event *e) {
  int rv = consensus_step(c, e);
  if (rv)
    log_fatal("REPL", "Consensus failed: the log of this member contradicts the set's", "event:d reason:s message:s",
              (int32_t)e->type, raft_strerror(rv), c->raft.errmsg);
}

// --- creation and start ---

struct consensus *consensus_new(const struct consensus_options *o, const struct consensus_output *output) {
  struct consensus *c = calloc(1, sizeof *c);
  if (!c || raft_init(&c->raft, NULL, NULL, o->id, o->address)) log_fatal("REPL", "Out of memory in consensus", NULL);
  c->raft.tracer = NULL; // libraft's built-in tracer writes into a static buffer
  raft_seed(&c->raft, o->seed);
  raft_set_election_timeout(&c->raft, o->election_timeout_ms);
  raft_set_heartbeat_timeout(&c->raft, o->heartbeat_ms);
  raft_set_install_snapshot_timeout(&c->raft, o->snapshot_timeout_ms);
  raft_set_max_inflight_entries(&c->raft, o->max_inflight);
  raft_set_pre_vote(&c->raft, true);
  c->out = *output;
  c->eligible = true;
  return c;
}

void consensus_free(struct consensus *c) {
  if (!c) return;
  raft_close(&c->raft, NULL);
  configurations_drop(c, c->n_configurations);
  free(c->configurations);
  free(c->writes);
  trail_free(&c->trail);
  entry_unref(c->snapshot.configuration);
  entry_unref(c->incoming.configuration);
  members_free(&c->members);
  members_free(&c->moved);
  free(c);
}

static const struct entry *last_configuration(const struct consensus_state *s) {
  for (size_t i = s->n; i-- > 0;)
    if (s->heads[i].type == ENTRY_CHANGE) return s->heads[i].change;
  return s->snapshot.configuration;
}

bool consensus_lone_voter(const struct consensus_state *s, uint64_t id) {
  const struct entry *e = last_configuration(s);
  struct members m = {0};
  if (!e || !members_decode(e->data, e->len, &m)) return false;
  const struct member *self = members_find(&m, id);
  bool lone = self && self->role == ROLE_VOTER && members_voters(&m) == 1;
  members_free(&m);
  return lone;
}

size_t consensus_stored_members(const struct consensus_state *s) {
  const struct entry *e = last_configuration(s);
  struct members m = {0};
  size_t n = e && members_decode(e->data, e->len, &m) ? m.n : 0;
  members_free(&m);
  return n;
}

// Checks the conditions that libraft only asserts, and therefore does not check in a build without assertions.
[[nodiscard]] static bool state_valid(const struct consensus_state *s, struct error *err) {
  const char *why = NULL;
  if (!s->snapshot.index && s->n && (s->first != 1 || s->heads[0].type != ENTRY_CHANGE))
    why = "its beginning is missing";
  if (s->snapshot.index && s->first > s->snapshot.index + 1) why = "entries after the snapshot are missing";
  if (s->snapshot.index && !s->snapshot.configuration) why = "the snapshot names no members";
  if (!s->term && (s->voted_for || s->snapshot.index || s->n)) why = "its term is missing";
  for (size_t i = 0; i < s->n && !why; i++) {
    struct members m = {0};
    if (!s->heads[i].term || s->heads[i].term > s->term || (i && s->heads[i].term < s->heads[i - 1].term))
      why = "terms are out of order";
    else if (s->heads[i].type == ENTRY_CHANGE && !members_decode(s->heads[i].change->data, s->heads[i].change->len, &m))
      why = "a list of members is unreadable";
    members_free(&m);
  }
  return why ? error_set(err, ERR_UnsupportedFormat, "the replication log is damaged: %s", why) : true;
}

bool consensus_start(struct consensus *c, uint64_t now, const struct consensus_state *s, struct error *err) {
  if (!state_valid(s, err)) return false;
  c->now = c->last_timeout = c->leader_seen = now;
  uint64_t first = s->first ? s->first : 1;
  trail_reset(&c->trail, first, s->snapshot.index, s->snapshot.term);
  for (size_t i = 0; i < s->n; i++) trail_append(&c->trail, s->heads[i].term);
  mark_set(&c->snapshot, s->snapshot.index, s->snapshot.term, s->snapshot.configuration,
           s->snapshot.configuration_index);
  c->applied = s->snapshot.index;

  struct raft_event e = {.type = RAFT_START};
  e.start.term = s->term;
  e.start.voted_for = s->voted_for;
  e.start.start_index = first;
  struct raft_snapshot_metadata meta = {0};
  if (s->snapshot.index) {
    configurations_add(c, s->snapshot.configuration_index, s->snapshot.configuration);
    meta.index = s->snapshot.index;
    meta.term = s->snapshot.term;
    meta.configuration_index = s->snapshot.configuration_index;
    consensus_decode_configuration(s->snapshot.configuration, &meta.configuration);
    e.start.metadata = &meta;
  }
  if (s->n) {
    struct raft_entry *entries = raft_calloc(s->n, sizeof *entries);
    if (!entries) log_fatal("REPL", "Out of memory in consensus", NULL);
    void *token = consensus_token();
    for (size_t i = 0; i < s->n; i++) {
      entries[i] =
          (struct raft_entry){.term = s->heads[i].term, .type = (enum raft_entry_type)s->heads[i].type, .batch = token};
      if (s->heads[i].change) entries[i].buf = (struct raft_buffer){s->heads[i].change->data, s->heads[i].change->len};
    }
    e.start.entries = entries;
    e.start.n_entries = (unsigned)s->n;
    consensus_step_or_die(c, &e);
    raft_free(token);
    raft_free(entries);
  } else {
    consensus_step_or_die(c, &e);
  }
  return true;
}

// --- events ---

void consensus_set_now(struct consensus *c, uint64_t now) {
  if (now > c->now) c->now = now; // The time must never go back, because libraft subtracts times as unsigned numbers.
}

// Fault 9, a healthy follower counts as unreachable: at each timeout, libraft stops streaming to every follower that has
// not answered since election_timer_start. That field usually holds the time of the previous timeout, which can be a
// millisecond ago. This function therefore sets it a whole election timeout back. libraft steps down only if the field
// is at least that old, so one millisecond less keeps the leader.
static void leader_timeout(struct consensus *c, bool may_step_down) {
  uint64_t window = c->raft.election_timeout - (may_step_down ? 0 : 1);
  c->raft.election_timer_start = c->now > window ? c->now - window : 0;
  consensus_step_or_die(c, &(struct raft_event){.type = RAFT_TIMEOUT});
  c->raft.election_timer_start = c->now;
}

void consensus_announce_commit(struct consensus *c, uint64_t now) {
  consensus_set_now(c, now);
  // A timeout could end a transfer, and the caller expects no change of state.
  if (c->raft.state != RAFT_LEADER || c->announced == c->commit || consensus_transferring(c)) return;
  unsigned heartbeat = c->raft.heartbeat_timeout;
  c->announced = c->commit;
  raft_set_heartbeat_timeout(&c->raft, 0); // makes every heartbeat due
  leader_timeout(c, false);
  raft_set_heartbeat_timeout(&c->raft, heartbeat);
  INVARIANT(c->raft.state == RAFT_LEADER && c->commit == c->announced);
}

void consensus_timeout(struct consensus *c, uint64_t now) {
  consensus_set_now(c, now);
  // A follower that has stalled, for example to apply a large entry, first reads the leader's waiting messages. All
  // followers apply that entry at the same time, so they would otherwise elect one of themselves.
  if (c->raft.state == RAFT_FOLLOWER && consensus_leader(c) && c->last_timeout <= c->leader_heard &&
      c->now > filter_timer(c) + c->raft.heartbeat_timeout / 5) {
    c->last_timeout = c->now; // filter_timer() is now a fifth of a heartbeat later
    notes_stalled(c);
    return;
  }
  if (filter_delays_failover(c) && c->now >= raft_timeout(&c->raft)) {
    c->raft.follower_state.current_leader.id = 0; // so that this member grants the first candidate's pre-vote
    c->leader_seen = c->now;                      // so that a caretaker still waits for the eligible members
    c->last_timeout = c->now;
    notes_failover_delayed(c);
    return;
  }
  // A leader that has stalled has not read the replies that arrived meanwhile, so the followers get a new period in
  // which to reply. This never happens twice in a row, so that a slow leader that is cut off still steps down. No read
  // relies on this timer.
  c->excused = !c->excused && c->raft.state == RAFT_LEADER && c->now > filter_timer(c) + c->raft.election_timeout / 4;
  if (c->excused) c->step_down.grace_from = c->now;
  c->last_timeout = c->now;
  // The randomized timeout is at most twice the configured one, so this makes it expire.
  if (filter_is_eager(c) && c->now >= c->raft.election_timer_start + c->raft.heartbeat_timeout)
    c->raft.election_timer_start = c->now - BSON_MIN(c->now, 2 * (uint64_t)c->raft.election_timeout);
  // A candidate that has not won must pass another pre-vote before it begins the next term. libraft holds a pre-vote
  // only before the first attempt, and none after a leadership transfer. The term of a candidate that is cut off or no
  // longer stands would then keep growing, and it would depose any leader that is elected meanwhile.
  if (c->raft.state == RAFT_CANDIDATE && c->now >= raft_timeout(&c->raft)) {
    c->raft.candidate_state.in_pre_vote = true;
    c->raft.candidate_state.disrupt_leader = false;
  }
  if (c->raft.state == RAFT_LEADER)
    leader_timeout(c, filter_must_step_down(c));
  else
    consensus_step_or_die(c, &(struct raft_event){.type = RAFT_TIMEOUT});
  filter_tick(c);
}

void consensus_leader_exited(struct consensus *c, uint64_t now, uint32_t delay_ms) {
  consensus_set_now(c, now);
  if (c->raft.state != RAFT_FOLLOWER) return;
  c->failover.exited = consensus_leader(c);
  c->raft.follower_state.current_leader.id = 0;
  // Move the timer's start and not its length: libraft keeps the length when it hears from the next leader.
  uint64_t length = c->raft.follower_state.randomized_election_timeout, due = c->now + delay_ms;
  if (due > length && due - length < c->raft.election_timer_start) c->raft.election_timer_start = due - length;
}

void consensus_persisted(struct consensus *c, uint64_t now, size_t writes) {
  consensus_set_now(c, now);
  INVARIANT(writes <= c->n_writes);
  uint64_t report = 0;
  for (size_t i = 0; i < writes; i++)
    if (c->writes[i].report >= c->writes[i].first && c->writes[i].report > report) report = c->writes[i].report;
  c->n_writes -= writes;
  if (writes) memmove(c->writes, c->writes + writes, c->n_writes * sizeof *c->writes);
  if (report <= c->raft.last_stored) return; // These writes were superseded, so they must not be reported to libraft.
  struct raft_event e = {.type = RAFT_PERSISTED_ENTRIES, .persisted_entries = {report}};
  consensus_step_or_die(c, &e);
}

void consensus_installed(struct consensus *c, uint64_t now) {
  consensus_set_now(c, now);
  struct raft_event e = {.type = RAFT_PERSISTED_SNAPSHOT};
  e.persisted_snapshot.last = true;
  e.persisted_snapshot.metadata.index = c->incoming.index;
  e.persisted_snapshot.metadata.term = c->incoming.term;
  e.persisted_snapshot.metadata.configuration_index = c->incoming.configuration_index;
  consensus_decode_configuration(c->incoming.configuration, &e.persisted_snapshot.metadata.configuration);
  configurations_drop(c, c->n_configurations);
  configurations_add(c, c->incoming.configuration_index, c->incoming.configuration);
  mark_set(&c->snapshot, c->incoming.index, c->incoming.term, c->incoming.configuration,
           c->incoming.configuration_index);
  mark_set(&c->incoming, 0, 0, NULL, 0);
  c->applied = c->snapshot.index;
  consensus_step_or_die(c, &e);
}

void consensus_applied(struct consensus *c, uint64_t now, uint64_t index, struct entry *e) {
  consensus_set_now(c, now);
  INVARIANT(index == c->applied + 1 && index <= c->commit);
  c->applied = index;
  notes_progressed(c);
  if (e->type != ENTRY_CHANGE) return;
  configurations_add(c, index, e);
  struct raft_event ev = {.type = RAFT_CONFIGURATION};
  ev.configuration.index = index;
  consensus_decode_configuration(e, &ev.configuration.conf);
  consensus_step_or_die(c, &ev);
}

bool consensus_snapshot(struct consensus *c, uint64_t now, uint64_t index, uint64_t trailing) {
  consensus_set_now(c, now);
  uint64_t term = trail_term(&c->trail, index);
  if (consensus_installing(c) || index <= c->snapshot.index || index > c->applied || index > c->raft.last_stored ||
      !term)
    return false;
  size_t at = 0;
  while (at + 1 < c->n_configurations && c->configurations[at + 1].index <= index) at++;
  struct entry *configuration = c->configurations[at].entry;

  struct raft_event e = {.type = RAFT_SNAPSHOT};
  e.snapshot.trailing = trailing > UINT32_MAX ? UINT32_MAX : (unsigned)trailing;
  e.snapshot.metadata.index = index;
  e.snapshot.metadata.term = term;
  e.snapshot.metadata.configuration_index = c->configurations[at].index;
  consensus_decode_configuration(configuration, &e.snapshot.metadata.configuration);
  mark_set(&c->snapshot, index, term, configuration, c->configurations[at].index);
  configurations_drop(c, at);
  c->trail.snapshot = index;
  c->trail.snapshot_term = term;
  // Libraft cuts its own view of the log in the same way.
  if (index > trailing) trail_cut(&c->trail, index - trailing + 1);
  consensus_step_or_die(c, &e);
  return true;
}

uint64_t consensus_propose(struct consensus *c, uint64_t now, struct entry *e) {
  consensus_set_now(c, now);
  if (c->raft.state != RAFT_LEADER) return 0;
  filter_send_withheld(c); // does nothing after consensus_withhold_next()
  e->term = raft_current_term(&c->raft);
  void *token = consensus_token();
  struct raft_entry re = {
      .term = e->term, .type = (enum raft_entry_type)e->type, .buf = {e->data, e->len}, .batch = token};
  struct raft_event ev = {.type = RAFT_SUBMIT};
  ev.submit.entries = &re;
  ev.submit.n = 1;
  c->stepping = &re;
  c->stepping_entries = &e;
  c->n_stepping = 1;
  // Fault 10, a follower that has returned waits for a heartbeat: libraft streams to it again only after it has
  // acknowledged a new entry. The first entry after an idle period therefore makes every heartbeat due.
  unsigned heartbeat = c->raft.heartbeat_timeout;
  if (c->now - c->last_proposal >= c->raft.election_timeout / 2) raft_set_heartbeat_timeout(&c->raft, 0);
  c->last_proposal = c->now;
  int rv = consensus_step(c, &ev);
  raft_set_heartbeat_timeout(&c->raft, heartbeat);
  c->stepping = NULL;
  if (!rv) return c->trail.last;
  raft_free(token);
  return 0;
}

// --- state ---

uint64_t consensus_timer(const struct consensus *c) {
  return filter_timer(c);
}

void consensus_set_election_timeout(struct consensus *c, uint32_t ms) {
  raft_set_election_timeout(&c->raft, ms);
}

void consensus_set_heartbeat(struct consensus *c, uint32_t ms) {
  raft_set_heartbeat_timeout(&c->raft, ms);
}

void consensus_set_step_down_delay(struct consensus *c, uint32_t ms) {
  c->step_down.delay_ms = ms;
}

void consensus_set_failover_delay(struct consensus *c, uint32_t ms) {
  c->failover.delay_ms = ms;
}

void consensus_skip_failover_delay(struct consensus *c) {
  c->failover.term = 0;
}

void consensus_set_eager(struct consensus *c, bool eager) {
  c->eager = eager;
}
