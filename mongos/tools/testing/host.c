// The router's callbacks for common/tools/tracker.
#include "common/bson/doc.h"
#include "common/tools/tracker/injector.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/tools/live_view/live_view.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/testing/internal.h"
#include "mongos/transactions/transaction.h"
#include "mongos/transactions/transactions.h"

static const bson_t *find_view(const void *request, const char *ns) {
  const struct request *r = request;
  const struct testing *t = testing_of(r);
  const bson_t *view = map_count(t->views) > 0 ? map_gets(t->views, ns) : NULL;
  const struct routing *routing = view != NULL ? routing_cache_peek(t->rt->cache, ns) : NULL;
  return view == NULL || (routing != NULL && routing->tracked) ? NULL : doc_copy(r->op->arena, view);
}

static bool is_open(const struct request *r) {
  return r->transaction != NULL && r->transaction->state == TRANSACTION_OPEN;
}

static void abort_transaction(struct request *r) {
  transaction_set_state(router_of(r), r->transaction, TRANSACTION_ABORTED, "NoSuchTransaction");
  transaction_abort_now(r->op, router_of(r), r->transaction);
}

static bool run_command(const struct request *r, const char *db, const bson_t *body, bson_t *reply) {
  struct error ignored;
  return dispatch_local(router_of(r)->dispatcher, r->op, db, body, reply, &ignored);
}

static bool call_routers(const struct request *r, const bson_t *body, struct peer_reply **replies, size_t *n) {
  struct error ignored;
  return other_routers_call(r->op, router_of(r), body, replies, n, &ignored);
}

static void show_fault(const struct request *r, const char *action, const char *target, const char *detail) {
  view_chaos_injected(router_of(r), action, target, detail);
}

static void kill_cursor(const struct request *r, int64_t id) {
  (void)cursor_kill(router_of(r), id);
}

struct tracker *router_tracker_new(struct router *rt) {
  static const struct error lost_reply = {.code = ERR_HostUnreachable,
                                          .message = "The shard's reply was lost. " INJECTED_BY_CHAOS};
  return tracker_new(&(struct tracker_host){.loop = rt->loop,
                                            .host_port = rt->host_port,
                                            .fault_kinds = fault_kinds_of_topology(false),
                                            .lost_reply = &lost_reply,
                                            .kill_cursor = kill_cursor,
                                            .transaction_is_open = is_open,
                                            .abort_transaction = abort_transaction,
                                            .run_command = run_command,
                                            .call_routers = call_routers,
                                            .find_view = find_view,
                                            .show_fault = show_fault});
}
