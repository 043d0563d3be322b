#include "common/node/replication/member_quiesce.h"

#include "common/net/remote/realistic.h"
#include "common/node/internal.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/retire.h"
#include "common/service/quiesce_mode.h"

[[nodiscard]] static bool await_successor(struct request *r, int64_t ms, struct error *err) {
  return repl_await_successor(r->op, request_node(r)->repl, ms, err);
}

void member_quiesce_init(struct node *n) {
  quiesce_mode_init(&n->parameters, "shutdownTimeoutMillisForSignaledShutdown", await_successor);
}

void member_quiesce(struct operation *op, struct node *n) {
  struct quiesce_period period = quiesce_mode_begin_shutdown();
  period.ms = BSON_MIN(period.ms, mode_durations()->longest_quiesce_ms);
  if (!period.ms || n->own->standalone) return;
  int64_t end_ms = loop_now_ms(op->loop) + period.ms;
  // MongoDB's member refuses its vote after a signal, but not after the command.
  if (!repl_withdraw(op, n->repl, end_ms, !period.is_signaled)) return;
  if (repl_state(n->repl) == MEMBER_SECONDARY && !repl_is_arbiter(n->repl))
    quiesce_mode_run(op, &n->own->topology, end_ms);
}
