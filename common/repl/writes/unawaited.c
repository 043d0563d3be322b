// See unawaited.h.
#include "common/repl/writes/unawaited.h"

#include "common/base/invariant.h"
#include "common/net/loop/trace.h"
#include "common/repl/overlay/hooks.h"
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
    proposal_mark_unawaited(ps, p);
}

[[nodiscard]] static bool await_while(struct operation *op, struct repl *r,
                                      bool (*pending)(const struct proposals *ps, uint64_t ts), uint64_t ts,
                                      struct error *err) {
  struct proposals *ps = &r->proposals;
  uint64_t term = ps->term;
  WAITING(op, replication, "a majority of the replica set to store an earlier write");
  while (pending(ps, ts))
    if (!event_wait(op, &ps->room, err)) return false;
  return (term && ps->term == term) || error_set(err, ps->refusal, "not primary");
}

bool repl_await_proposals(struct operation *op, struct repl *r, uint64_t ts, struct error *err) {
  if (!has_pending_up_to(&r->proposals, ts)) return true;
  overlay_release(r);
  if (!await_while(op, r, has_pending_up_to, ts, err)) return false;
  INVARIANT(repl_last_applied(r).ts >= ts); // rule F1
  return true;
}

static bool has_hidden_up_to(const struct proposals *ps, uint64_t ts) {
  return has_pending_up_to(ps, ps->examined_ts < ts ? ts : BSON_MIN(ts, ps->hidden_ts));
}

uint64_t repl_newest_hidden(const struct repl *r) {
  const struct proposals *ps = &r->proposals;
  return has_hidden_up_to(ps, ps->unawaited_ts) ? ps->unawaited_ts : 0;
}

bool repl_await_hidden(struct operation *op, struct repl *r, uint64_t ts, struct error *err) {
  return !has_hidden_up_to(&r->proposals, ts) || await_while(op, r, has_hidden_up_to, ts, err);
}
