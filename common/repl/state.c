// Reports a member's current role, and checks that its state is valid. roles.c changes the role.
#include "common/base/invariant.h"
#include "common/net/loop/trace.h"
#include "common/repl/repl_internal.h"

const char *member_state_name(enum member_state s) {
  switch (s) {
  case MEMBER_STARTUP: return "STARTUP";
  case MEMBER_PRIMARY: return "PRIMARY";
  case MEMBER_SECONDARY: return "SECONDARY";
  case MEMBER_RECOVERING: return "RECOVERING";
  case MEMBER_STARTUP2: return "STARTUP2";
  case MEMBER_DOWN: return "DOWN";
  case MEMBER_REMOVED: return "REMOVED";
  case MEMBER_UNKNOWN: break;
  }
  return "UNKNOWN";
}

static void check_members(const struct repl *r) {
  const struct repl_members *m = &r->members;
  INVARIANT(r->config || !(m->reconfiguring || m->unwritten || m->copy || m->removed));
  INVARIANT(m->told_absent <= m->config_index && m->config_index <= r->apply.index);
  INVARIANT(!r->election.electable || !(m->removed || m->arbiter));
}

static void check_forced(const struct repl *r) {
  const struct repl_forced *f = &r->forced;
  INVARIANT(!f->comparing || r->members.reconfiguring);
  INVARIANT(!f->left_behind || r->members.removed);
  INVARIANT(!f->asking || !r->election.electable);
  // A recovery would discard the writes of a leader that is suspended, or that the former members have elected.
  INVARIANT_SLOW(!r->role.leading || loop_now_ms(r->loop) >= f->suspended_until);
  INVARIANT_SLOW(!r->role.leading || r->role.leading >= f->term);
}

void repl_check_state(const struct repl *r) {
  const struct repl_role *role = &r->role;
  INVARIANT(r->consensus || (!role->leading && role->state == MEMBER_STARTUP));
  INVARIANT(role->leading || (role->state != MEMBER_PRIMARY && !role->first_of_term && !r->proposals.first));
  INVARIANT(!r->proposals.term || r->proposals.term == role->leading);
  bool serves_writes = role->state == MEMBER_PRIMARY || r->proposals.term;
  INVARIANT(!serves_writes || (role->first_of_term && r->apply.index >= role->first_of_term));
  INVARIANT(!serves_writes || !r->apply.replay_target);
  INVARIANT(!r->proposals.first || r->proposals.first->term == role->leading);
  INVARIANT(role->leading || (!r->proposals.deferred && !r->barriers.index));
  INVARIANT(!r->pause.held || r->pause.requested);
  INVARIANT(r->barriers.finished <= r->barriers.begun);
  check_members(r);
  check_forced(r);
}

enum member_state repl_state(const struct repl *r) {
  return r->role.state == MEMBER_PRIMARY && r->role.unconfirmed ? MEMBER_SECONDARY : r->role.state;
}

bool roles_are_outdated(const struct repl *r) {
  return r->apply.unsettled &&
         (consensus_role(r->consensus) != CONSENSUS_LEADER || consensus_term(r->consensus) != r->role.leading);
}

bool repl_in_office(const struct repl *r) {
  return r->role.state == MEMBER_PRIMARY && !r->shutdown.stopping && !roles_are_outdated(r);
}

bool repl_is_primary(const struct repl *r) {
  return repl_in_office(r) && !r->role.unconfirmed;
}

int64_t repl_term(const struct repl *r) {
  return r->consensus ? (int64_t)consensus_term(r->consensus) : 0;
}

bool repl_wait_primary(struct operation *op, struct repl *r, struct error *err) {
  WAITING(op, primary, "this member to become primary");
  while (!repl_is_primary(r)) {
    if (r->shutdown.stopping) return error_set(err, ERR_ShutdownInProgress, "this member is shutting down");
    if (!event_wait(op, &r->progressed, err)) return false;
  }
  return true;
}
