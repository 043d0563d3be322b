// Opens and drives an executor on behalf of a command.
#include "common/node/plans/reading.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/committed_read.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/service/aggregation/spill_files.h"
#include "common/node/catalog/views.h"
#include "common/node/internal.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/prepared_wait.h"

[[nodiscard]] static bool choose(struct operation *op, struct executor *e, struct error *err) {
  enum exec_status status;
  while ((status = executor_choose(e, op, err)) == EXEC_PAUSE) {
    if (!executor_pause(op, e, err)) return false;
  }
  executor_save(e); // the caller may yield before its first row
  return status == EXEC_END;
}

// Checks the versions and waits for prepared transactions. The time of a view is known only after the version check.
// Such a read can wait afterwards, because view_covers() detects every change of the catalog since that time.
[[nodiscard]] static bool enter(struct request *r, struct arena *a, struct reading *x, struct error *err) {
  bool has_view = r->transaction || r->read_level == LEVEL_SNAPSHOT;
  if (!has_view && !prepared_await(r->op, x->node, x->ns, &x->query, prepared_horizon_of_read(r), err)) return false;
  if (!committed_read_await(r, x->ns, err) || !node_enter(r, a, x->ns, false, &x->access, err)) return false;
  return !has_view || prepared_await(r->op, x->node, x->ns, &x->query, prepared_horizon_of_view(x->access->view), err);
}

// The planner needs the keys of a snapshot's old versions. If they are many, the read computes them and plans again.
[[nodiscard]] static bool plan(struct request *r, struct arena *a, struct reading *x, struct error *err) {
  while (plan_choose(a, x->collection, &x->query, x->access, &x->plan, err)) {
    if (x->access->kind != ACCESS_SNAPSHOT || !view_has_work(x->access->view)) return true;
    if (!view_work(x->access->view, work_yielding(r->op), err)) return false;
    x->collection = request_collection(r, x->ns);
    if (!x->collection) return error_set(err, ERR_SnapshotUnavailable, "%s was dropped while it was read", x->ns);
  }
  return false;
}

bool reading_open(struct request *r, struct arena *a, const char *ns, struct reading *out, struct error *err) {
  struct node *n = request_node(r);
  out->node = n;
  out->query.explained = strcmp(bson_iter_key(&r->first), "explain") == 0;
  out->ns = arena_strdup(a, ns);
  if (!node_read_concern(r, err) || !enter(r, a, out, err)) return false;
  // A read without a view does not yield from the version check to the opened executor.
  if (!catalog_check_unchanged(r, ns, false, err) || !expected_uuid_check_request(r, ns, err)) return false;
  // Until replSetInitiate, a former standalone server still stores the configuration of its hidden set.
  bool is_hidden = !repl_config(n->repl) && !strcmp(ns, "local.system.replset");
  out->collection = is_hidden ? NULL : request_collection(r, ns);
  if (out->query.sort) out->query.spilling = spill_files_for(n->spill_files, r->body);
  if (!out->collection && (virtual_is(ns) || virtual_is_own(n, ns)))
    return (out->virtual = virtual_open(a, n, out->ns, &out->query, err)) != NULL;
  if (!out->collection && !views_redirect(a, n->store, ns, err)) return false;
  if (!out->collection) return !out->access->view || view_covers(out->access->view, out->ns, NULL, err);
  int64_t from = out->query.explained ? clock_mono_us() : 0;
  if (!plan(r, a, out, err)) return false;
  out->executor = executor_open(a, n, out->collection, &out->query, &out->plan, out->access, err);
  if (!out->executor || (plan_has_trial(&out->plan) && !choose(r->op, out->executor, err))) return false;
  if (from) out->planning_us = clock_mono_us() - from;
  plan_note(r, &out->plan);
  return true;
}

bool reading_next(struct operation *op, struct reading *x, const bson_t **doc, struct error *err) {
  *doc = NULL;
  if (x->virtual) return virtual_next(op, x->virtual, doc, err);
  if (!x->executor) return true;
  for (;;) {
    struct exec_row row;
    switch (executor_next(x->executor, op, &row, err)) {
    case EXEC_ROW: *doc = row.doc; return true;
    case EXEC_END: return true;
    case EXEC_ERROR: return false;
    case EXEC_PAUSE:
      if (!executor_pause(op, x->executor, err)) return false;
    }
  }
}

void reading_save(struct reading *x) {
  if (x->executor) executor_save(x->executor);
}

bool reading_at_end(const struct reading *x) {
  if (x->virtual) return virtual_at_end(x->virtual);
  return !x->executor || executor_at_end(x->executor);
}
