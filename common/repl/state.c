// Which role a member has now, for those who ask. roles.c changes it.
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

enum member_state repl_state(const struct repl *r) {
  return r->state == MEMBER_PRIMARY && r->doubtful ? MEMBER_SECONDARY : r->state;
}

bool repl_in_office(const struct repl *r) {
  return r->state == MEMBER_PRIMARY && !r->stopping;
}

bool repl_is_primary(const struct repl *r) {
  return repl_in_office(r) && !r->doubtful;
}

int64_t repl_term(const struct repl *r) {
  return r->consensus ? (int64_t)consensus_term(r->consensus) : 0;
}

bool repl_wait_primary(struct operation *op, struct repl *r, struct error *err) {
  while (!repl_is_primary(r)) {
    if (r->stopping) return error_set(err, ERR_ShutdownInProgress, "this member is shutting down");
    if (!event_wait(op, &r->progressed, err)) return false;
  }
  return true;
}
