// The member list, and the rules for membership changes that libraft does not enforce.
//
// Only one change can be in progress, and it must obey these rules:
// - An entry of the leader's own term must be committed first. Otherwise committed entries can be lost, which is the
//   known flaw of Raft's single-server changes.
// - A voter is removed only after a majority of the remaining voters has acknowledged the previous change. The others
//   may not know that they are voters, or they may be permanently lost, so an election must not depend on them.
// - The leader is never removed or demoted, because that has produced two leaders in one term. It first transfers its
//   leadership.
// - At most one voter changes.
//
// In addition, a member that loses its vote receives the change only after it is committed (consensus_filter.c).
#include <stdio.h>
#include <string.h>

#include "common/repl/consensus/addresses.h"
#include "common/repl/consensus/consensus_internal.h"

void consensus_set_addresses(struct consensus *c, struct members moved) {
  members_free(&c->moved);
  c->moved = moved;
}

// Returns true if a member from position `first` of the moves on is in the set and has the address.
static bool is_taken(const struct consensus *c, size_t first, const char *address) {
  for (size_t i = first; i < c->moved.n; i++) {
    if (strcmp(c->moved.list[i].address, address) != 0) continue;
    for (unsigned k = 0; k < c->raft.configuration.n; k++)
      if (c->raft.configuration.servers[k].id == c->moved.list[i].id) return true;
  }
  return false;
}

enum { DISPLACED_BYTES = 320 };

static const char *current_address(const struct consensus *c, const struct raft_server *s,
                                   char displaced[DISPLACED_BYTES]) {
  const struct member *move = members_find(&c->moved, s->id);
  const char *address = move ? move->address : s->address;
  if (!is_taken(c, move ? (size_t)(move - c->moved.list) + 1 : 0, address)) return address;
  (void)snprintf(displaced, DISPLACED_BYTES, "%.300s#%llx", address, s->id);
  return displaced;
}

static bool members_are_current(const struct consensus *c) {
  char displaced[DISPLACED_BYTES];
  if (c->members.n != c->raft.configuration.n) return false;
  for (size_t i = 0; i < c->members.n; i++) {
    const struct raft_server *s = &c->raft.configuration.servers[i];
    const struct member *m = &c->members.list[i];
    if (m->id != s->id || (int)m->role != s->role || strcmp(m->address, current_address(c, s, displaced)) != 0)
      return false;
  }
  return true;
}

const struct members *consensus_members(const struct consensus *c) {
  struct members *m = &((struct consensus *)c)->members;
  char displaced[DISPLACED_BYTES];
  if (members_are_current(c)) return m;
  members_free(m);
  for (unsigned i = 0; i < c->raft.configuration.n; i++) {
    const struct raft_server *s = &c->raft.configuration.servers[i];
    members_add(m, s->id, current_address(c, s, displaced), (enum member_role)s->role);
  }
  return m;
}

bool consensus_members_pending(const struct consensus *c) {
  return c->raft.configuration_uncommitted_index != 0;
}

bool consensus_is_member(const struct consensus *c) {
  for (unsigned i = 0; i < c->raft.configuration.n; i++)
    if (c->raft.configuration.servers[i].id == c->raft.id) return true;
  return false;
}

bool consensus_alone(const struct consensus *c) {
  size_t voters = 0;
  bool self = false;
  for (unsigned i = 0; i < c->raft.configuration.n; i++) {
    const struct raft_server *s = &c->raft.configuration.servers[i];
    voters += s->role == RAFT_VOTER;
    self = self || (s->role == RAFT_VOTER && s->id == c->raft.id);
  }
  return voters == 1 && self && !consensus_members_pending(c);
}

uint64_t consensus_match(const struct consensus *c, uint64_t id) {
  raft_index match;
  return raft_match_index(&c->raft, id, &match) ? 0 : match;
}

static const char *change_forbidden(const struct consensus *c) {
  const struct raft *r = &c->raft;
  if (r->state != RAFT_LEADER) return "this member is not the leader";
  if (raft_transferee(r)) return "leadership is being handed over";
  if (r->configuration_uncommitted_index || r->leader_state.promotee_id) return "another change is under way";
  if (trail_term(&c->trail, c->commit) != raft_current_term(r)) return "nothing of this term is committed yet";
  return NULL;
}

bool consensus_can_change(const struct consensus *c) {
  return !change_forbidden(c);
}

// Returns the rule that forbids the change from the members `now` to `next`, or NULL if the change is allowed.
static const char *step_forbidden(const struct consensus *c, const struct members *now, const struct members *next) {
  size_t voters_changed = 0;
  size_t aware = 0;  // remaining voters that have acknowledged the last change
  bool lost = false; // the change removes or demotes a voter
  for (size_t i = 0; i < next->n; i++) {
    const struct member *m = &next->list[i], *before = members_find(now, m->id);
    bool was = before && before->role == ROLE_VOTER, is = m->role == ROLE_VOTER;
    voters_changed += was != is;
    lost = lost || (was && !is);
    aware += was && is && consensus_match(c, m->id) >= c->raft.configuration_committed_index;
    if (is && !was && !consensus_caught_up(c, m->id)) return "a new voter has not caught up";
    if (m->id == c->raft.id && (!before || before->role != m->role)) return "it concerns the leader itself";
  }
  for (size_t i = 0; i < now->n; i++)
    if (!members_find(next, now->list[i].id)) {
      voters_changed += now->list[i].role == ROLE_VOTER;
      lost = lost || now->list[i].role == ROLE_VOTER;
      if (now->list[i].id == c->raft.id) return "it concerns the leader itself";
    }
  if (lost && 2 * aware <= members_voters(next)) return "too few voters have acknowledged the last change";
  return voters_changed > 1 ? "it changes more than one voter" : NULL;
}

bool consensus_change(struct consensus *c, uint64_t now, const struct members *m, struct error *err) {
  if (now > c->now) c->now = now;
  const char *why = change_forbidden(c);
  if (!why) why = step_forbidden(c, consensus_members(c), m);
  if (why) return error_set(err, ERR_ConfigurationInProgress, "the members of the set cannot be changed now: %s", why);
  struct entry *e = members_encode(m);
  uint64_t index = consensus_propose(c, now, e);
  entry_unref(e);
  return index ? true : error_set(err, ERR_NotWritablePrimary, "this member is not the leader any more");
}

// Imitates an append from a leader of that term, so that the term, the entry and the member list change through the
// ordinary code.
bool consensus_force(struct consensus *c, uint64_t now, uint64_t term, const struct members *m, struct error *err) {
  if (consensus_installing(c) || !c->trail.last)
    return error_set(err, ERR_OperationFailed, "this member does not have the set's data");
  struct entry *e = members_encode(m);
  e->term = term;
  struct consensus_message forced = {.kind = RAFT_MSG_APPEND,
                                     .peer = c->raft.id,
                                     .address = c->raft.address,
                                     .term = term,
                                     .index = c->trail.last,
                                     .index_term = trail_term(&c->trail, c->trail.last),
                                     .commit = c->commit,
                                     .entries = &e,
                                     .n_entries = 1};
  consensus_receive(c, now, &forced);
  entry_unref(e);
  return true;
}

bool consensus_catch_up(struct consensus *c, uint64_t now, uint64_t id) {
  if (now > c->now) c->now = now;
  // libraft checks none of these conditions, and it corrupts memory if one is violated.
  if (c->raft.state != RAFT_LEADER || c->raft.leader_state.promotee_id) return false;
  const struct member *m = members_find(consensus_members(c), id);
  if (!m || m->role == ROLE_VOTER) return false;
  struct raft_event e = {.type = RAFT_CATCH_UP};
  e.catch_up.server_id = id;
  consensus_step_or_die(c, &e);
  return true;
}

// A member that has the whole log needs no catch-up. libraft would start one anyway, and would notice its end only with
// the next entry. In a set without writes it would never end, and it would block all other membership changes.
bool consensus_caught_up(const struct consensus *c, uint64_t id) {
  int status;
  if (consensus_match(c, id) == c->trail.last) return true;
  return !raft_catch_up(&c->raft, id, &status) && status == RAFT_CATCH_UP_FINISHED;
}

// Fault 12, a transfer never succeeds: a successor ignores the request to stand if its log is longer than the leader's.
// Only an entry of the leader's term removes such a tail of an earlier term. libraft appends none if the new leader's
// whole log is committed, and a caretaker proposes nothing else.
static void ensure_entry_of_term(struct consensus *c) {
  if (c->raft.state != RAFT_LEADER || trail_term(&c->trail, c->trail.last) == consensus_term(c)) return;
  struct entry *barrier = entry_new(ENTRY_BARRIER, 0, "", 1);
  (void)consensus_propose(c, c->now, barrier);
  entry_unref(barrier);
}

bool consensus_transfer(struct consensus *c, uint64_t now, uint64_t id, const char *reason) {
  if (now > c->now) c->now = now;
  const struct member *m = members_find(consensus_members(c), id);
  if (!m || m->role != ROLE_VOTER || id == c->raft.id)
    return false; // With the id 0, libraft would choose the successor itself, and might choose one with priority 0.
  ensure_entry_of_term(c);
  struct raft_event e = {.type = RAFT_TRANSFER};
  e.transfer.server_id = id;
  c->notes.transfer_reason = reason;
  return consensus_step(c, &e) == 0;
}

void consensus_set_eligible(struct consensus *c, bool eligible) {
  c->eligible = eligible;
  if (eligible) c->caretaker_end = 0;
}

void consensus_require_term(struct consensus *c, uint64_t term) {
  c->required_term = term;
}

void consensus_note_candidate(struct consensus *c, uint64_t id) {
  // The member that asked a caretaker for its vote may have stopped standing since.
  if (!consensus_leader(c) || c->asked) c->asked = id;
}

// libraft has no event for this, but a leader steps down if a reply has a higher term.
void consensus_resign(struct consensus *c, uint64_t now) {
  struct consensus_message reply = {
      .kind = RAFT_MSG_APPEND_RESULT, .peer = c->raft.id, .address = c->raft.address, .term = consensus_term(c) + 1};
  consensus_receive(c, now, &reply);
}

bool consensus_caretaker(const struct consensus *c) {
  return c->raft.state == RAFT_LEADER && !c->eligible;
}
