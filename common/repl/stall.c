#include "common/repl/stall.h"

#include "common/net/loop/trace.h"
#include "common/repl/repl_internal.h"
#include "common/service/faults/write_stall.h"

bool repl_is_stalled(const struct repl *r) {
  return write_stall_is_set() && r->role.state == MEMBER_PRIMARY;
}

bool repl_await_stall(struct operation *op, struct repl *r, struct error *err) {
  WAITING(op, stall, "the end of the primary's stall");
  for (uint64_t term = r->role.leading; repl_is_stalled(r);) {
    if (!event_wait(op, write_stall_event(), err)) return false;
    if (r->role.leading != term)
      return error_set(err, ERR_InterruptedDueToReplStateChange, "this member stepped down while it was stalled");
  }
  return true;
}
