// Views through a router. See views.h.
#include "mongos/reads/views.h"

#include "common/bson/doc.h"
#include "common/query/pipeline/view_query.h"
#include "common/service/aggregation/foreign_reads.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/forward.h"
#include "mongos/transactions/transaction.h"

// Adds the session's fields back to the command of a transaction's statement, because transactions_enter() has removed
// them.
static const bson_t *in_transaction(const struct request *r, const bson_t *command) {
  if (!r->autocommit_given) return command;
  bson_t *body = DOC_WITHOUT(r->op->arena, command, "lsid", "txnNumber", "autocommit", "readConcern");
  bson_append_document(body, "lsid", -1, &r->lsid_doc);
  bson_append_int64(body, "txnNumber", -1, r->txn_number);
  bson_append_bool(body, "autocommit", -1, false);
  return body;
}

bool views_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                struct error *err) {
  struct resolved_view v;
  const bson_t *command;
  bson_t inner, *answer = arena_bson(r->op->arena);
  if (run(r, reply, err)) return true;
  if (!view_of_error(r->op->arena, err, &v) || !hooks_of(r)->note_view(r, &v, err)) return false;
  bool explains = doc_doc(r->body, "explain", &inner);
  if (!view_command(r->op->arena, r->body, &v, &command, err)) return false;
  command = in_transaction(r, command);
  // The nested request takes over the routing of the statement.
  if (r->transaction != NULL && r->transaction->statement == r) r->transaction->statement = NULL;
  if (!dispatch_local(router_of(r)->dispatcher, r->op, r->db, command, answer, err)) return false;
  bson_reinit(reply);
  note_operation_time(r, answer);
  if (explains) {
    forward_reply(reply, answer);
    return true;
  }
  view_reply(r->body, r->ns, answer, reply);
  foreign_reads_note_view(r, v.pipeline);
  router_cursor_rename(router_of(r), answer, r->ns);
  return true;
}
