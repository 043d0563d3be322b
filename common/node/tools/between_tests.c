#include "common/node/tools/between_tests.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/server/disconnects.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/repl/members/delay.h"
#include "common/tools/control/health.h"
#include "common/service/faults/write_stall.h"
#include "common/workload/statements.h"
#include "common/workload/watch_database.h"

struct reset {
  struct dispatcher *dispatcher;
  bool has_delay; // the deletions then wait only for their commit, because the majority may be delayed for hours
  const char *db;
  struct array_reader remaining; // the collections of `db`
  int64_t collections, deleted;
};

bool node_check_unsharded(struct request *r, struct error *err) {
  return !node_cluster_role(request_node(r), r->op->arena) ||
         error_set(err, ERR_IllegalOperation, "This member belongs to a sharded cluster. Send %s to a router.",
                   r->name);
}

[[nodiscard]] static bool empty_next_collection(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct reset *x = ctx;
  bson_t *body = arena_bson(op->arena), *reply = arena_bson(op->arena), entry;
  *more = array_next_doc(&x->remaining, &entry);
  if (!*more) return true;
  const char *name = doc_str(&entry, "name", "");
  if (!strcmp(doc_str(&entry, "type", ""), "view") || !strncmp(name, "system.", strlen("system."))) return true;
  BCON_APPEND(body, "delete", BCON_UTF8(name), "deletes", "[", "{", "q", "{", "}", "limit", BCON_INT32(0), "}", "]");
  if (x->has_delay) append_majority(body);
  if (!dispatch_local(x->dispatcher, op, x->db, body, reply, err)) return false;
  x->collections++;
  x->deleted += doc_i64(reply, "n", 0);
  const bson_t *failure =
      part_at(op->arena, reply, doc_has(reply, "writeErrors") ? "writeErrors.0" : "writeConcernError");
  if (bson_empty(failure)) return op_yield_if_due(op, err);
  return error_set(err, (int32_t)doc_i64(failure, "code", 0), "Could not delete the documents of %s.%s: %s", x->db,
                   name, doc_str(failure, "errmsg", ""));
}

[[nodiscard]] static bool empty_database(struct operation *op, struct reset *x, struct error *err) {
  bson_t *body = arena_bson(op->arena), *reply = arena_bson(op->arena);
  BCON_APPEND(body, "listCollections", BCON_INT32(1), "nameOnly", BCON_BOOL(true), "cursor", "{", "batchSize",
              BCON_INT32(INT32_MAX), "}");
  if (!dispatch_local(x->dispatcher, op, x->db, body, reply, err)) return false;
  x->remaining = array_at(reply, "cursor.firstBatch");
  return op_in_batches(op, empty_next_collection, x, err);
}

[[nodiscard]] static bool reset_run(struct request *r, bson_t *reply, struct error *err) {
  struct reset x = {.dispatcher = request_node(r)->dispatcher,
                    .has_delay = delay_is_configured(repl_config(request_node(r)->repl))};
  bson_t *body = arena_bson(r->op->arena), *listed = arena_bson(r->op->arena), entry;
  BCON_APPEND(body, "listDatabases", BCON_INT32(1), "nameOnly", BCON_BOOL(true));
  if (!node_check_unsharded(r, err) || !server_end_survivors(r->op, request_node(r)->server, err) ||
      !dispatch_local(x.dispatcher, r->op, "admin", body, listed, err))
    return false;
  for (struct array_reader databases = array_at(listed, "databases"); array_next_doc(&databases, &entry);) {
    x.db = doc_str(&entry, "name", "");
    // The writer of `shardlet watch` would report its documents as lost.
    if (!is_watch_database(x.db) && !namespace_is_internal(x.db) && !empty_database(r->op, &x, err)) return false;
  }
  doc_append_num(reply, "collections", x.collections);
  doc_append_num(reply, "deleted", x.deleted);
  return true;
}

[[nodiscard]] static bool expire_run(struct request *r, bson_t *reply, struct error *err) {
  return node_check_unsharded(r, err) && ttl_run_expire(r, reply, err);
}

bool between_tests_admit(struct request *r, struct error *err) {
  struct repl *repl = request_node(r)->repl;
  if ((r->command->run != reset_run && r->command->run != expire_run) || !repl_in_office(repl)) return true;
  bson_t *faults = arena_bson(r->op->arena);
  write_blocks_append_state(faults);
  const char *set = request_node(r)->own->standalone ? "this server" : repl_set_name(repl);
  return health_check_unblocked(r->op->arena, faults, set, err);
}

const struct command node_between_tests_commands[] = {
    {"shardletReset", NULL, CMD_ADMIN_ONLY | CMD_WRITE, reset_run,
     "Deletes all documents, and keeps collections, indexes and users."},
    {"shardletExpire", NULL, CMD_ADMIN_ONLY | CMD_WRITE, expire_run, "Runs one TTL pass."},
    {0},
};
