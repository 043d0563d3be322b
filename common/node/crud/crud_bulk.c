// The bulkWrite command for clients that are connected directly to a member. It runs its batches through the handlers
// of insert, update and delete.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/requests/bulk_write.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/request.h"
#include "common/node/crud/crud.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"

struct progress {
  struct bulk bulk;
  size_t at; // the next statement
};

static const bson_t *batch_body(struct arena *a, const struct bulk *b, size_t from, size_t n, const char *coll) {
  static const char *const shared[] = {"ordered", "bypassDocumentValidation"};
  enum write_kind kind = b->ops[from].kind;
  bson_iter_t it;
  bson_t *body = doc_of_str(a, write_command_name(kind), coll);
  BSON_APPEND_INT32(body, "stmtId", (int32_t)from);
  bson_concat(body, b->ns_options[b->ops[from].ns]);
  for (size_t i = 0; i < sizeof shared / sizeof *shared; i++) doc_append_field(body, NULL, b->r->body, shared[i]);
  if (kind != WRITE_INSERT && doc_get(b->r->body, "let", &it)) doc_append_iter(body, NULL, &it);
  struct bson_array list = BSON_ARRAY_BEGIN(body, write_statements_field(kind));
  for (size_t i = 0; i < n; i++) bson_array_add(&list, b->ops[from + i].as_sent);
  bson_array_end(body, &list);
  return body;
}

// Returns true if the error must fail the whole command, so that the client can retry the command or its transaction.
static bool ends_command(const struct request *r, const struct error *err) {
  return r->transaction || error_is_retriable(err->code) || error_is_interruption(err->code) ||
         err->code == ERR_MaxTimeMSExpired || err->code == ERR_TransactionTooOld;
}

[[nodiscard]] static bool run_batch(struct operation *op, void *ctx, bool *more, struct error *err) {
  static bool (*const run[])(struct request *, bson_t *, struct error *) = {
      [WRITE_INSERT] = insert_run, [WRITE_UPDATE] = update_run, [WRITE_DELETE] = delete_run};
  struct progress *p = ctx;
  struct bulk *b = &p->bulk;
  size_t n = bulk_batch_length(b, p->at);
  *more = n > 0;
  if (!*more) return true;
  const struct bulk_op *first = &b->ops[p->at];
  struct request part = *b->r;
  bson_t *reply = arena_bson(op->arena);
  part.name = write_command_name(first->kind);
  part.ns = b->ns[first->ns];
  part.db = namespace_database(op->arena, part.ns);
  part.coll = strchr(part.ns, '.') + 1;
  part.body = batch_body(op->arena, b, p->at, n, part.coll);
  (void)doc_get(part.body, part.name, &part.first);
  part.has_write_concern = false; // the whole command waits for it once, at the end
  bool ok = request_check_transaction(&part, err) && request_check_statement(&part, err) &&
            known_fields_check(command_definition_of(part.name), &part, err) && run[first->kind](&part, reply, err);
  if (!ok && ends_command(b->r, err)) return false;
  if (ok)
    bulk_add_reply(b, p->at, n, reply);
  else
    bulk_add_failure(b, p->at, n, err);
  p->at += n;
  return op_yield_if_due(op, err);
}

bool bulk_write_run(struct request *r, bson_t *reply, struct error *err) {
  struct progress p = {0};
  const struct bulk *b = &p.bulk;
  if (!bulk_parse(r, &p.bulk, err) || !op_in_batches(r->op, run_batch, &p, err)) return false;
  struct cursor *c = cursor_new(r, "admin.$cmd.bulkWrite");
  struct bson_array rows = {.bson = arena_bson(c->arena)};
  for (size_t i = 0; i < b->n_rows; i++) bson_array_add(&rows, b->rows[i]);
  cursor_from_array(c, rows.bson);
  if (!cursor_reply(r, c, bulk_first_batch(b), false, reply, err)) return false;
  bulk_append_counts(b, reply);
  if (!r->transaction) node_write_concern(r, repl_last_applied(request_node(r)->repl).index, reply);
  return true;
}
