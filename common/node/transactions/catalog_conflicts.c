// See catalog_conflicts.h.
#include "common/node/transactions/catalog_conflicts.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/realistic.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"
#include "common/repl/writes/locks.h"
#include "common/sharding/tool_fields.h"

struct name_list {
  struct name_list *next;
  const char *name;
};

// Returns the request's transaction if it is subject to conflicts, and otherwise NULL.
static struct transaction *client_transaction(const struct request *r) {
  return realistic_failures && r->transaction && !r->transaction->for_client ? r->transaction : NULL;
}

static bool is_in_scope(const char *ns, const char *scope) {
  size_t n = strlen(scope);
  return !strncmp(ns, scope, n) && ns[n] == (strchr(scope, '.') ? '\0' : '.');
}

static bool has_used(const struct transaction *t, const char *scope) {
  for (const struct name_list *x = t->used; x; x = x->next)
    if (is_in_scope(x->name, scope)) return true;
  return false;
}

// Returns true if a waiting change concerns `ns`. It ignores a change that waits for `t`, which may be NULL.
static bool change_is_waiting(const struct transactions *all, const char *ns, const struct transaction *t) {
  for (const struct name_list *x = all->waiting_changes; x; x = x->next)
    if (is_in_scope(ns, x->name) && !(t && has_used(t, x->name))) return true;
  return false;
}

// --- statements ---

static void release_names(void *transaction) {
  struct transaction *t = transaction;
  t->used = NULL;
  event_signal(&t->node->own->transactions->names_released);
}

[[nodiscard]] static bool await_admission(struct operation *op, const struct transaction *t, const char *ns,
                                          struct error *err) {
  struct transactions *all = t->node->own->transactions;
  int64_t limit_ms = all->lock_request_ms < 0 ? INT32_MAX : all->lock_request_ms;
  if (!change_is_waiting(all, ns, t)) return true;
  for (int64_t end = loop_now_ms(op->loop) + limit_ms; change_is_waiting(all, ns, t);) {
    int64_t left = end - loop_now_ms(op->loop);
    bool timed_out = false;
    WAITING(op, ddl, "a DDL command on {on}, which waits for a transaction", .on = ns);
    if (left <= 0)
      return error_set(err, ERR_LockTimeout,
                       "Unable to acquire IX lock on '%s' within %dms, because a DDL command is waiting for it", ns,
                       (int)limit_ms);
    if (!event_wait_for(op, &all->change_admitted, left, &timed_out, err) && !timed_out) return false;
  }
  // The change now has the namespace lock. A first statement must take its snapshot after that change is applied.
  struct write *w = write_begin(op, t->node->repl);
  if (!write_await_namespace(op, w, ns, false, err)) return false;
  write_abandon(w);
  return true;
}

bool catalog_use(struct request *r, const char *ns, struct error *err) {
  struct transaction *t = client_transaction(r);
  if (!t || has_used(t, ns)) return true;
  if (!await_admission(r->op, t, ns, err)) return false;
  INVARIANT(t->arena && t->active_op);
  if (!t->used) arena_on_free(t->arena, release_names, t);
  struct name_list *x = arena_alloc(t->arena, sizeof *x);
  *x = (struct name_list){t->used, arena_strdup(t->arena, ns)};
  t->used = x;
  return true;
}

bool catalog_await_changes(struct request *r, const char *ns, struct error *err) {
  struct transactions *all = request_node(r)->own->transactions;
  if (!realistic_failures || client_transaction(r)) return true;
  if (r->transaction && transaction_has_namespace(r->transaction, ns)) return true;
  WAITING(r->op, ddl, "a DDL command on {on}, which waits for a transaction", .on = ns);
  while (change_is_waiting(all, ns, NULL))
    if (!event_wait(r->op, &all->change_admitted, err)) return false;
  return true;
}

bool catalog_delay_creation(struct request *r, struct error *err) {
  bool is_internal = r->transaction ? r->transaction->for_client : strstr(r->ns, ".tmp.agg_out.") != NULL;
  int64_t ms = is_internal ? 0 : mode_durations()->creation_ms;
  return !ms || op_sleep(r->op, ms, err);
}

// A collection with a shard key or an adopted range may be new only on this shard, or a shard key rule may have created it.
bool catalog_hides(const struct request *r, const struct collection *c) {
  const struct transaction *t = client_transaction(r);
  struct error ignored;
  return t && t->view && view_predates(t->view, c) && bson_empty(c->shard_key) &&
         view_covers(t->view, c->ns, c, &ignored);
}

[[nodiscard]] static bool write_conflict(const char *ns, struct error *err) {
  return error_set(err, ERR_WriteConflict,
                   "Unable to write to collection '%s' due to catalog changes; please retry the operation", ns);
}

[[nodiscard]] static bool snapshot_unavailable(const char *ns, struct error *err) {
  return error_set(err, ERR_SnapshotUnavailable,
                   "Collection %s has undergone a catalog change since the transaction's snapshot", ns);
}

bool catalog_check_unchanged(const struct request *r, const char *ns, bool write, struct error *err) {
  const struct transaction *t = client_transaction(r);
  if (!t || transaction_find_creation(t, ns)) return true;
  INVARIANT(t->view);
  const struct collection *stored = store_collection(t->node->store, ns);
  const struct collection *c = stored ? stored : store_view(t->node->store, ns);
  struct error uncovered;
  // SnapshotUnavailable means a drop or a rename here. The caller reports the view's other errors.
  if (!view_covers(t->view, ns, c, &uncovered))
    return !write || uncovered.code != ERR_SnapshotUnavailable || write_conflict(ns, err);
  if (!c) return true;
  bool routed_untracked = r->has_database_version && bson_empty(c->shard_key);
  if (catalog_hides(r, c))
    return !routed_untracked || (stored && transaction_reads_snapshot(t)) || snapshot_unavailable(ns, err);
  if (!view_predates_definition(t->view, c)) return true;
  if (write) return !stored || write_conflict(ns, err);
  return !routed_untracked || snapshot_unavailable(ns, err);
}

// --- changes ---

bool catalog_change_conflicts(const bson_t *command) {
  return realistic_failures && command && strcmp(doc_str(command, "comment", ""), RULE_COMMENT) != 0;
}

struct user_search {
  const char *scope;
  bool found;
};

static bool find_user(void *ctx, const void *key, size_t len, void *transaction) {
  struct user_search *s = ctx;
  s->found = has_used(transaction, s->scope);
  return !s->found;
}

static bool is_in_use(const struct transactions *all, const char *scope) {
  struct user_search s = {.scope = scope};
  map_each(all->by_lsid, find_user, &s);
  return s.found;
}

bool catalog_await_transactions(struct operation *op, struct node *n, const char *scope, struct error *err) {
  struct transactions *all = n->own->transactions;
  if (!realistic_failures || !is_in_use(all, scope)) return true;
  struct name_list entry = {all->waiting_changes, scope}, **link = &all->waiting_changes;
  all->waiting_changes = &entry;
  WAITING(op, lock, "the lock on {on}, which {detail} holds", .on = scope, .detail = LOCK_HOLDER_TRANSACTION);
  bool ok = true;
  while (ok && is_in_use(all, scope)) ok = event_wait(op, &all->names_released, err);
  while (*link != &entry) link = &(*link)->next;
  *link = entry.next;
  event_signal(&all->change_admitted);
  if (ok && !repl_in_office(n->repl))
    return error_set(err, ERR_InterruptedDueToReplStateChange,
                     "this member stepped down while the command was waiting");
  return ok;
}

// All earlier entries have at most the clock's time, and the next entry has a later time.
void catalog_note_change(const struct node *n, const struct collection *c) {
  view_note_definition(c, n->clock.time + 1);
}
