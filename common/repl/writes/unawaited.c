// See unawaited.h.
#include "common/repl/writes/unawaited.h"

#include "common/base/invariant.h"
#include "common/net/loop/wait_reason.h"
#include "common/repl/repl_internal.h"

static bool has_pending_up_to(const struct proposals *ps, uint64_t ts) {
  const struct proposal *oldest = ps->first ? ps->first : ps->deferred;
  return oldest && oldest->ts <= ts;
}

uint64_t repl_newest_unawaited(const struct repl *r) {
  const struct proposals *ps = &r->proposals;
  return has_pending_up_to(ps, ps->unawaited_ts) ? ps->unawaited_ts : 0;
}

void repl_mark_pending_unawaited(struct repl *r) {
  struct proposals *ps = &r->proposals;
  for (const struct proposal *p = ps->deferred ? ps->deferred : ps->first; p; p = p->next)
    ps->unawaited_ts = BSON_MAX(ps->unawaited_ts, p->ts);
}

bool repl_await_proposals(struct operation *op, struct repl *r, uint64_t ts, struct error *err) {
  struct proposals *ps = &r->proposals;
  if (!has_pending_up_to(ps, ts)) return true;
  uint64_t term = ps->term;
  while (has_pending_up_to(ps, ts))
    if (!event_wait(op, &ps->room, err))
      return wait_failed(op, err, "a majority of the replica set to store an earlier write");
  if (!term || ps->term != term) return error_set(err, ps->refusal, "not primary");
  INVARIANT(repl_last_applied(r).ts >= ts); // rule F1
  return true;
}
