// See committed_read.h.
#include "common/node/committed_read.h"

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/node/internal.h"
#include "common/repl/writes/majority_point.h"
#include "common/store/mvcc/floor.h"

enum { ROLE_CHECK_MS = 100 };

static bool applies(const struct request *r, const char *ns) {
  if (r->read_level == LEVEL_LOCAL || r->read_level == LEVEL_AVAILABLE || r->transaction) return false;
  return command_is(r->command, TRAIT_QUERIES) && namespace_has_history(ns) &&
         !operation_concern(r->op)->reads_for_write && !doc_has(r->body, FOR_WRITE_FIELD);
}

static uint64_t readable_time(const struct node *n, const char *ns) {
  return BSON_MAX(majority_read_time(n->repl), view_floor(n->store, ns));
}

bool committed_read_await(struct request *r, const char *ns, struct error *err) {
  if (!applies(r, ns)) return true;
  struct node *n = request_node(r);
  bool linearizable = r->read_level == LEVEL_LINEARIZABLE;
  uint64_t ts = linearizable ? repl_last_applied(n->repl).ts : BSON_MAX(r->after_cluster_time, r->at_cluster_time);
  if (readable_time(n, ns) >= ts) return true;
  WAITING(r->op, catchUp, "a majority of the replica set to apply the writes up to {detail}",
          .detail = arena_printf(r->op->arena, "Timestamp(%u, %u)", (unsigned)(ts >> 32), (unsigned)ts));
  while (readable_time(n, ns) < ts) {
    majority_point_announce(n->repl);
    int64_t until_ms = loop_now_ms(n->loop) + ROLE_CHECK_MS;
    if (!repl_await_news(r->op, n->repl, repl_last_applied(n->repl).index, until_ms, err) && err->code) return false;
    if (linearizable && !repl_in_office(n->repl))
      return error_set(err, ERR_InterruptedDueToReplStateChange, "Primary stepped down during a linearizable read");
  }
  return true;
}

uint64_t committed_read_time(const struct request *r, const char *ns) {
  // A view would hide all later documents from a tailable cursor.
  if (!applies(r, ns) || r->at_cluster_time || doc_bool(r->body, "tailable", false)) return 0;
  const struct node *n = request_node(r);
  uint64_t ts = readable_time(n, ns);
  return ts < repl_last_applied(n->repl).ts ? ts : 0;
}
