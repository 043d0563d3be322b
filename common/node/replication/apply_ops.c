// See apply_ops.h.
#include "common/node/replication/apply_ops.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/internal.h"
#include "common/node/replication/apply_ddl.h"
#include "common/node/replication/apply_measurement.h"
#include "common/query/update/diff.h"
#include "common/service/requests/oplog_operation.h"

struct replay {
  struct request *r;
  struct oplog_operations operations;
  size_t at;       // the next operation
  int32_t applied; // the entries of the request that were begun
};

// Reports a write error as the command's error. *reply is allocated from the operation's arena.
[[nodiscard]] static bool run_command(struct request *r, const char *db, const bson_t *command, bson_t **reply,
                                      struct error *err) {
  bson_t errors, first;
  *reply = arena_bson(r->op->arena);
  if (!dispatch_local(request_node(r)->dispatcher, r->op, db, command, *reply, err)) return false;
  if (!doc_doc(*reply, "writeErrors", &errors) || !doc_doc(&errors, "0", &first)) return true;
  bson_t *extra = DOC_WITHOUT(r->op->arena, &first, "index", "code", "errmsg");
  error_set(err, (int32_t)doc_i64(&first, "code", ERR_UnknownError), "%s", doc_str(&first, "errmsg", ""));
  return error_extra(err, r->op->arena, extra);
}

// Sets *doc to NULL if the document does not exist.
[[nodiscard]] static bool find_document(struct request *r, const struct oplog_operation *o, const bson_t **doc,
                                        struct error *err) {
  bson_t *find = arena_bson(r->op->arena), *equal = arena_bson(r->op->arena), *reply, cursor, batch, found;
  doc_append_value(equal, "$eq", &o->id);
  BCON_APPEND(find, "find", BCON_UTF8(strchr(o->ns, '.') + 1), "filter", "{", "_id", BCON_DOCUMENT(equal), "}",
              "singleBatch", BCON_BOOL(true), "readConcern", "{", "level", "local", "}");
  if (!run_command(r, o->db, find, &reply, err)) return false;
  bool exists =
      doc_doc(reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", &batch) && doc_doc(&batch, "0", &found);
  *doc = exists ? doc_copy(r->op->arena, &found) : NULL;
  return true;
}

[[nodiscard]] static bool run_update(struct request *r, const struct oplog_operation *o, const bson_t *command,
                                     bson_t **reply, struct error *err) {
  bson_t *update = doc_clone(r->op->arena, command);
  BSON_APPEND_BOOL(update, REPLAY_FIELD, true);
  return run_command(r, o->db, update, reply, err);
}

// Sets *again if another client changed the document between the read and the write.
[[nodiscard]] static bool apply_write(struct request *r, const struct oplog_operation *o, bool *again,
                                      struct error *err) {
  struct arena *a = r->op->arena;
  const bson_t *command = o->command, *before = NULL;
  bson_t *reply;
  const struct collection *c = store_collection(request_node(r)->store, o->ns);
  struct time_series series;
  if (collection_time_series(c, &series)) return apply_measurement(r, o, &series, run_command, again, err);
  if (!c) // a view of that name has replaced the collection
    return o->action == OPLOG_DELETE || store_view(request_node(r)->store, o->ns) ||
           error_set(err, ERR_NamespaceNotFound, "applyOps cannot write to %s, which does not exist", o->ns);
  if (o->diff) {
    bson_t *only_id = doc_of_value(a, "_id", &o->id);
    if (!find_document(r, o, &before, err)) return false;
    const bson_t *after = diff_apply(a, before ? before : only_id, o->diff, err);
    if (!after) return false;
    command = oplog_operation_replacement(a, r->body, o, before, after);
  }
  if (o->action == OPLOG_DELETE) return run_command(r, o->db, command, &reply, err);
  if (!run_update(r, o, command, &reply, err)) return false;
  if (doc_i64(reply, "n", 0) > 0) return true;
  *again = before != NULL;
  return *again || error_set(err, ERR_UnknownError, "applyOps found no document to update in %s", o->ns);
}

[[nodiscard]] static bool apply_next(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct replay *x = ctx;
  *more = x->at < x->operations.n;
  if (!*more) return true;
  const struct oplog_operation *o = &x->operations.items[x->at];
  bool again = false, ok = true;
  if (o->action == OPLOG_COMMAND || o->action == OPLOG_VIEW)
    ok = apply_ddl(x->r, o, run_command, err);
  else if (o->action != OPLOG_NOTHING)
    ok = apply_write(x->r, o, &again, err);
  if (again) return op_yield(op, err);
  x->applied += x->at == 0 || x->operations.items[x->at - 1].position != o->position;
  x->at++;
  return ok && op_yield_if_due(op, err);
}

static void append_results(int32_t applied, bool ok, bson_t *to) {
  BSON_APPEND_INT32(to, "applied", applied);
  struct bson_array results = BSON_ARRAY_BEGIN(to, "results");
  for (int32_t i = 0; i < applied; i++) bson_array_add_value(&results, value_bool(ok || i + 1 < applied));
  bson_array_end(to, &results);
}

bool apply_ops_run(struct request *r, bson_t *reply, struct error *err) {
  struct replay x = {.r = r};
  if (!oplog_operations_parse(r->op->arena, r->body, &x.operations, err)) return false;
  if (!op_in_batches(r->op, apply_next, &x, err)) {
    bson_t *extra = arena_bson(r->op->arena);
    if (err->extra) bson_concat(extra, err->extra);
    append_results(x.applied, false, extra);
    return error_extra(err, r->op->arena, extra);
  }
  append_results(x.applied, true, reply);
  node_write_concern(r, repl_last_applied(request_node(r)->repl).index, reply);
  return true;
}
