// currentOp, killOp and $currentOp. They report the shards' operations, whose ids have the form "shard:opid". With
// localOps, they report this router's operations instead.
#include "common/service/profiling/current_op.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/reads/aggregate.h"
#include "mongos/routing/shard_call.h"
#include "mongos/transactions/transactions.h"

// --- listing ---

static const bson_t *question(struct arena *a, const bson_t *options) {
  static const char *const passed[] = {"idleConnections", "idleCursors"};
  bson_t *body = arena_bson(a), pipeline, stage, asked;
  BSON_APPEND_INT32(body, "aggregate", 1);
  BSON_APPEND_ARRAY_BEGIN(body, "pipeline", &pipeline);
  BSON_APPEND_DOCUMENT_BEGIN(&pipeline, "0", &stage);
  BSON_APPEND_DOCUMENT_BEGIN(&stage, "$currentOp", &asked);
  for (size_t i = 0; i < 2; i++) BSON_APPEND_BOOL(&asked, passed[i], doc_bool(options, passed[i], false));
  BSON_APPEND_BOOL(&asked, "idleSessions", doc_bool(options, "idleSessions", true));
  bson_append_document_end(&stage, &asked);
  bson_append_document_end(&pipeline, &stage);
  bson_append_array_end(body, &pipeline);
  BCON_APPEND(body, "cursor", "{", "batchSize", BCON_INT32(INT32_MAX), "}");
  return body;
}

// Appends a shard's row in the router's format, with the field `shard`, an opid of the form "shard:opid", and `client`
// renamed to `client_s`.
static void append_row(struct arena *a, const char *shard, const bson_iter_t *row, struct bson_array *array) {
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(array);
  BSON_APPEND_UTF8(doc, "shard", shard);
  for (bson_iter_t it = iter_children(row); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "opid")) {
      BSON_APPEND_UTF8(doc, name, arena_printf(a, "%s:%lld", shard, (long long)iter_i64(&it)));
    } else {
      doc_append_iter(doc, strcmp(name, "client") ? NULL : "client_s", &it);
    }
  }
  bson_array_end_doc(array, doc);
}

[[nodiscard]] static bool append_rows(struct arena *a, const struct shard_call *call, struct bson_array *array,
                                      struct error *err) {
  bson_t cursor, batch;
  if (!doc_doc(call->reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch)) return true;
  if (doc_i64(&cursor, "id", 0))
    return error_set(err, ERR_BSONObjectTooLarge,
                     "The operations of shard %s exceed 16 MB. Omit idle connections, cursors or sessions, or run "
                     "$currentOp on that shard",
                     call->target.shard);
  for (bson_iter_t it = doc_iter(&batch); bson_iter_next(&it);) {
    append_row(a, call->target.shard, &it, array);
  }
  return true;
}

bool current_operations(struct request *r, const bson_t *options, bson_t *array, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  if (doc_bool(options, "localOps", false)) {
    uint32_t rows = 0;
    current_op_append(r->op->loop, rt->host_port, doc_bool(options, "idleConnections", false),
                      router_transaction_describe, array, &rows);
    if (doc_bool(options, "idleSessions", true)) router_transactions_append_idle(rt->transactions, array, &rows);
    if (doc_bool(options, "idleCursors", false)) router_cursors_append_idle(rt, array, &rows);
    return true;
  }
  struct bson_array rows = {.bson = array};
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_latest(r->op, rt->shards, &shards, &n, err)) return false;
  struct target *targets = arena_alloc(a, (n + 1) * sizeof *targets);
  for (size_t i = 0; i < n; i++) targets[i] = target_unversioned(shards[i].name);
  struct shard_call *calls = shard_calls_new(a, targets, n, question(a, options));
  for (size_t i = 0; i < n; i++) calls[i].db = "admin";
  n = shard_calls_survey(r, calls, n);
  struct placement none = {.kind = PLACE_NOWHERE, .ns = "admin", .db = "admin"};
  if (!shard_calls_ok(rt, &none, calls, n, err)) return false;
  for (size_t i = 0; i < n; i++)
    if (!append_rows(a, &calls[i], &rows, err)) return false;
  return true;
}

[[nodiscard]] static bool run_current_op(struct request *r, bson_t *reply, struct error *err) {
  bson_t *array = arena_bson(r->op->arena), *options = arena_bson(r->op->arena);
  BSON_APPEND_BOOL(options, "idleConnections", doc_bool(r->body, "$all", false));
  return current_operations(r, options, array, err) && current_op_reply(r, array, reply, err);
}

// --- Killing ---

[[nodiscard]] static bool kill_on_shard(struct request *r, const char *shard, int64_t id, bson_t *reply,
                                        struct error *err) {
  struct target target = target_unversioned(shard);
  bson_t *body = ARENA_BCON(r->op->arena, "killOp", BCON_INT32(1), "op", BCON_INT64(id));
  struct shard_call *call = shard_calls_new(r->op->arena, &target, 1, body);
  shard_call_run(r, r->op, call, CALL_READ);
  struct placement none = {.kind = PLACE_NOWHERE, .ns = "admin", .db = "admin"};
  if (!shard_calls_ok(router_of(r), &none, call, 1, err)) return false;
  BSON_APPEND_UTF8(reply, "shard", shard);
  doc_append_num(reply, "shardid", id);
  return true;
}

[[nodiscard]] static bool run_kill_op(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it;
  if (doc_get(r->body, "op", &it) && iter_is_number(&it)) {
    current_op_kill(r, iter_i64(&it), reply);
    return true;
  }
  const char *op = doc_str(r->body, "op", ""), *colon = strchr(op, ':');
  char *end = NULL;
  long long id = colon ? strtoll(colon + 1, &end, 10) : 0;
  if (!colon || end == colon + 1 || *end) {
    return error_set(err, ERR_BadValue, "The op argument to killOp must be of the format shardid:opid but found \"%s\"",
                     op);
  }
  return kill_on_shard(r, arena_strndup(r->op->arena, op, (size_t)(colon - op)), id, reply, err);
}

const struct command router_operation_commands[] = {
    {"currentOp", NULL, CMD_ANY_STATE | CMD_ADMIN_ONLY, run_current_op, "Lists the running operations."},
    {"killOp", NULL, CMD_ANY_STATE | CMD_ADMIN_ONLY, run_kill_op, "Kills an operation."},
    {NULL, NULL, 0, NULL, NULL},
};
