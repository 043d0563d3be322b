// The steps before and after every command on a collection: the version check, the wait for the write concern, and the
// check for namespaces that clients may not write to.
#include "common/net/loop/concern_state.h"
#include "common/net/remote/cluster_id.h"
#include "common/node/committed_read.h"
#include "common/node/diagnostics/system_profile.h"
#include "common/node/internal.h"

#include <string.h>

#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/breathe.h"
#include "common/repl/overlay/overlay.h"
#include "common/service/requests/concern_error.h"
#include "common/store/mvcc/floor.h"

struct held_access {
  struct node *node;
  struct access access;
  bool entered;
};

void node_leave(struct node *n, struct access *x) {
  struct held_access *h = (struct held_access *)((char *)x - offsetof(struct held_access, access));
  if (!h->entered) return;
  h->entered = false;
  n->hooks.leave(n->hooks.ctx, x);
}

static void leave_with_arena(void *arg) {
  struct held_access *h = arg;
  node_leave(h->node, &h->access);
}

[[nodiscard]] static bool enter_hooks(struct request *r, struct arena *a, struct held_access *h, bool write,
                                      struct error *err) {
  struct node *n = h->node;
  if (!n->hooks.enter) return true;
  h->access.inside = r->transaction && transaction_has_namespace(r->transaction, h->access.ns);
  if (!n->hooks.enter(r->op, n->hooks.ctx, r, h->access.ns, write, &h->access, err)) return false;
  h->entered = true;
  arena_on_free(a, leave_with_arena, h);
  return true;
}

struct overlay *node_attach_overlay(struct request *r, struct arena *a, struct access *x) {
  struct node *n = request_node(r);
  struct overlay *o = overlay_hold(n->repl, r->op, a);
  x->view = o ? overlay_view(o, store_collection(n->store, x->ns)) : NULL;
  x->kind = x->view ? ACCESS_OVERLAY : ACCESS_CURRENT;
  return o;
}

bool node_enter(struct request *r, struct arena *a, const char *ns, bool write, struct access **out,
                struct error *err) {
  struct held_access *h = arena_zalloc(a, sizeof *h);
  h->node = request_node(r);
  h->access.ns = arena_strdup(a, ns);
  *out = &h->access;
  // If this server's catalog has been replaced, a router would mistake the databases that it lacks for empty ones.
  if (cluster_id_catalog_is_replaced() && !strcmp(ns, "config.databases"))
    return error_set(err, ERR_ShardingStateNotInitialized, CATALOG_REPLACED_TEXT);
  if (!catalog_use(r, ns, err) || !enter_hooks(r, a, h, write, err)) return false;
  bool is_local = r->read_level == LEVEL_LOCAL || r->read_level == LEVEL_AVAILABLE;
  if (!write && is_local && overlay_serves(r)) (void)node_attach_overlay(r, a, &h->access);
  uint64_t committed = write ? 0 : committed_read_time(r, ns);
  if (r->transaction) return transaction_attach(r, &h->access, err);
  if (r->read_level != LEVEL_SNAPSHOT && !committed) return true;
  h->access.kind = ACCESS_SNAPSHOT;
  h->access.view = view_begin_read_only(a, h->node->store, committed ? committed : r->at_cluster_time, err);
  if (!h->access.view) return false;
  view_set_pause(h->access.view, repl_breathe, h->node->repl);
  if (committed && r->read_level != LEVEL_SNAPSHOT) view_tolerate_loss(h->access.view);
  // With a later operationTime, the next majority read of a causal session would wait for the lag to end.
  if (committed) r->operation_time = committed;
  return true;
}

uint64_t node_snapshot_time(const struct request *r, const struct access *x) {
  return x && x->kind == ACCESS_SNAPSHOT && r->read_level == LEVEL_SNAPSHOT ? view_time(x->view) : 0;
}

bool node_still(struct node *n, const struct access *x, bool write, struct error *err) {
  if (x->ended)
    return error_set(err, x->ended, "the metadata with which this operation on %s started is no longer available",
                     x->ns);
  return !n->hooks.still || n->hooks.still(n->hooks.ctx, x, write, err);
}

void node_write_concern(struct request *r, uint64_t index, bson_t *reply) {
  if (!r->has_write_concern) return;
  struct error err = {0};
  int32_t unconfirmed = operation_concern(r->op)->unconfirmed;
  if (unconfirmed)
    concern_error_append_code(reply, &r->write_concern, unconfirmed);
  else if (!repl_wait_write_concern(r->op, request_node(r)->repl, index, &r->write_concern, &err))
    concern_error_append(reply, &r->write_concern, &err);
}

bool node_writable_namespace(const struct request *r, const char *ns, struct error *err) {
  if (!strncmp(ns, "local.", 6)) {
    return error_set(err, ERR_InvalidNamespace, "cannot write to %s: the local database is kept by the server itself",
                     ns);
  }
  const char *coll = strchr(ns, '.');
  if (coll && !strcmp(coll, ".system.js")) return true; // stored functions
  if (system_profile_is(ns) ||
      (coll && !strncmp(coll, ".system.", 8) && strncmp(ns, "config.", 7) && strncmp(ns, "admin.", 6))) {
    return error_set(err, ERR_InvalidNamespace, "cannot write to '%s'", ns);
  }
  return true;
}
