// currentOp and killOp.
#include "common/node/diagnostics/current_op.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/profiling/current_op.h"
#include "common/node/commands.h"
#include "common/service/profiling/client.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"
#include "common/node/transactions/transaction.h"

struct listing {
  struct node *node;
  struct bson_array array;
};

static void append_cursor(struct listing *l, const struct cursor *c) {
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(&l->array);
  BSON_APPEND_UTF8(doc, "type", "idleCursor");
  BSON_APPEND_UTF8(doc, "host", l->node->host_port);
  BSON_APPEND_UTF8(doc, "ns", c->ns);
  if (c->plans && *c->plans) BSON_APPEND_UTF8(doc, "planSummary", c->plans);
  bson_t *cursor = DOC_BEGIN(doc, "cursor");
  BSON_APPEND_INT64(cursor, "cursorId", c->id);
  BSON_APPEND_DATE_TIME(cursor, "createdDate", c->created_wall_ms);
  BSON_APPEND_DATE_TIME(cursor, "lastAccessDate", clock_wall_ms() - (clock_mono_ms() - c->last_used_ms));
  BSON_APPEND_INT64(cursor, "nDocsReturned", c->returned);
  BSON_APPEND_BOOL(cursor, "noCursorTimeout", c->no_timeout);
  BSON_APPEND_BOOL(cursor, "tailable", c->tailable);
  BSON_APPEND_BOOL(cursor, "awaitData", c->awaits);
  client_show_command(cursor, "originatingCommand", c->command);
  bson_append_document_end(doc, cursor);
  bson_array_end_doc(&l->array, doc);
}

// Appends a row for the fsync lock. It has the name of MongoDB's thread, because scripts look for that name through a
// router.
static void append_fsync_lock(struct listing *l) {
  BCON_APPEND(l->array.bson, BCON_UTF8(bson_array_next_key(&l->array)), "{", "type", "op", "host",
              BCON_UTF8(l->node->host_port), "desc", "fsyncLockWorker", "active", BCON_BOOL(true), "op", "none",
              "lockCount", BCON_INT64(l->node->own->fsync_locks), "}");
}

[[nodiscard]] static bool append_rows(struct request *r, const struct current_ops_wanted *w, bson_t *array,
                                      struct error *err) {
  struct node *n = request_node(r);
  struct listing l = {.node = n, .array.bson = array};
  current_op_append(n->loop, n->host_port, w->internal, transaction_describe, array, &l.array.n);
  if (n->own->fsync_locks) append_fsync_lock(&l);
  if (w->idle_sessions) transactions_append_idle(n, array, &l.array.n);
  size_t count = 0;
  const int64_t *ids = w->idle_cursors ? cursors_ids(n, r->op->arena, &count) : NULL;
  for (size_t i = 0; i < count; i++) {
    const struct cursor *c = cursor_find(n, ids[i]); // it may have ended during a yield
    if (c && !c->user) append_cursor(&l, c);
    if (!op_yield_if_due(r->op, err)) return false;
  }
  return true;
}

bool current_ops(struct request *r, const struct current_ops_wanted *w, bson_t *array, struct error *err) {
  if (!request_node(r)->own->fsync_locks) return append_rows(r, w, array, err);
  // MongoDB's backup procedure considers a cluster locked only if every row has the fsyncLock field.
  bson_t *rows = arena_bson(r->op->arena);
  if (!append_rows(r, w, rows, err)) return false;
  for (bson_iter_t it = doc_iter(rows); bson_iter_next(&it);) {
    bson_t *marked = DOC_BEGIN(array, bson_iter_key(&it));
    bson_concat(marked, ITER_DOC(&it));
    BSON_APPEND_BOOL(marked, "fsyncLock", true);
    bson_append_document_end(array, marked);
  }
  return true;
}

bool current_op_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t *array = arena_bson(r->op->arena);
  bool all = doc_bool(r->body, "$all", false);
  struct current_ops_wanted wanted = {.internal = all, .idle_cursors = all, .idle_sessions = true};
  if (request_node(r)->own->fsync_locks) BSON_APPEND_BOOL(reply, "fsyncLock", true);
  return current_ops(r, &wanted, array, err) && current_op_reply(r, array, reply, err);
}

bool kill_op_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it;
  if (!doc_get(r->body, "op", &it) || !iter_is_number(&it)) {
    return error_set(err, ERR_TypeMismatch, "Field 'op' must be the number of an operation");
  }
  current_op_kill(r, iter_i64(&it), reply);
  return true;
}
