// Commands about collections: shardCollection, create, drop, renameCollection, collMod, listCollections,
// moveCollection.
#include <string.h>
#include <utlist.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/remote/realistic.h"
#include "common/service/profiling/profiler.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/rejection.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/ddl/ddl.h"
#include "mongos/reads/read_find.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_names.h"

[[nodiscard]] static bool run_shard_collection(struct request *r, bson_t *reply, struct error *err) {
  static const char *const own[] = {"shardCollection", "shardcollection", "key", "writeConcern", "lsid",
                                    "txnNumber",       "maxTimeMS",       NULL};
  const char *ns, *db, *coll;
  bson_t key;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !request_required_doc(r, "key", &key, err)) return false;
  if (database_is_on_config(db)) return error_set(err, ERR_IllegalOperation, "can't shard system namespaces");
  bson_t *body = doc_of_str(r->op->arena, "_shardsvrCreateCollection", coll);
  bson_append_document(body, "shardKey", -1, &key);
  forward_fields(body, r->body, own);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, db, NULL, true, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_invalidate(router_of(r)->cache, ns, NULL, NULL);
  if (ok) bson_append_utf8(reply, "collectionsharded", -1, ns, -1);
  return ok;
}

[[nodiscard]] static bool run_create(struct request *r, bson_t *reply, struct error *err) {
  static const char *const own[] = {"create", "writeConcern", "lsid", "txnNumber", NULL};
  if (!request_needs_collection(r, err)) return false;
  // In a transaction, create is an ordinary statement, and it carries the same versions as an insert.
  if (r->transaction != NULL || database_is_on_config(r->db)) {
    struct broadcast b = {.r = r, .body = forward_body(r, NULL), .create = true, .plain = true, .also_primary = true};
    return broadcast_run(&b, r->ns, reply, err);
  }
  bson_t *body = doc_of_str(r->op->arena, "_shardsvrCreateCollection", r->coll);
  forward_fields(body, r->body, own);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, r->db, NULL, true, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_invalidate(router_of(r)->cache, r->ns, NULL, NULL);
  return ok;
}

[[nodiscard]] static bool run_drop(struct request *r, bson_t *reply, struct error *err) {
  static const char *const own[] = {"drop", "writeConcern", "lsid", "txnNumber", NULL};
  if (!request_needs_collection(r, err)) return false;
  if (!strcmp(r->db, "admin")) {
    rejections_note(r->op, REJECTION_SYSTEM_DATABASE);
    return error_set(err, ERR_IllegalOperation, "Cannot drop collection in 'admin' database in sharded cluster");
  }
  if (database_is_on_config(r->db)) {
    struct shard_call call = {.target = target_config(), .body = forward_body(r, NULL)};
    shard_call_run(r, r->op, &call, CALL_DDL);
    if (!call.ok) *err = call.err;
    return call.ok;
  }
  bson_t *body = arena_bson(r->op->arena);
  // The profiler's collection is local to the member, so it gets a plain drop instead of a coordinated one.
  bson_append_utf8(body, strcmp(r->coll, PROFILE_COLLECTION) ? "_shardsvrDropCollection" : "drop", -1, r->coll, -1);
  forward_fields(body, r->body, own);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, r->db, NULL, false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_forget(router_of(r)->cache, r->ns);
  if (ok && answer == NULL && !collection_uuid_check_absent(r->op->arena, r->body, r->ns, err)) return false;
  if (ok && answer == NULL) bson_append_utf8(reply, "info", -1, "database does not exist", -1);
  return ok;
}

[[nodiscard]] static bool append_rename_options(const struct request *r, bool same_database, bson_t *body,
                                                struct error *err) {
  uint8_t source[16], target[16];
  bool has_source = doc_uuid(r->body, COLLECTION_UUID, source), has_target = doc_uuid(r->body, "dropTarget", target);
  if ((has_source || has_target) && !same_database)
    return error_set(err, ERR_InvalidOptions, "A rename between databases does not accept an expected collection UUID");
  if (has_source) doc_append_uuid(body, COLLECTION_UUID, source);
  if (has_target)
    doc_append_uuid(body, "dropTarget", target);
  else
    BSON_APPEND_BOOL(body, "dropTarget", doc_bool(r->body, "dropTarget", false));
  return true;
}

[[nodiscard]] static bool run_rename(struct request *r, bson_t *reply, struct error *err) {
  // Unlike other writes, a rename does not take effect on MongoDB if its time limit expires during a pause of the shard.
  if (r->max_time_ms) operation_concern(r->op)->outlives_client = false;
  const char *ns, *db, *coll, *to, *to_db, *to_coll;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !request_required_str(r, "to", &to, err) ||
      !split_namespace(r, to, &to_db, &to_coll, err)) {
    return false;
  }
  if (strcmp(ns, to) == 0) {
    return error_set(err, ERR_IllegalOperation, "Can't rename a collection to itself");
  }
  bson_t *body = doc_of_str(r->op->arena, "_shardsvrRenameCollection", coll);
  bson_append_utf8(body, "to", -1, to, -1);
  if (!append_rename_options(r, strcmp(db, to_db) == 0, body, err)) return false;
  bson_t condition;
  if (doc_doc(r->body, "$_condition", &condition)) BSON_APPEND_DOCUMENT(body, "$_condition", &condition);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, db, NULL, false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_forget(router_of(r)->cache, ns);
  routing_cache_forget(router_of(r)->cache, to);
  if (ok && answer == NULL && !collection_uuid_check_absent(r->op->arena, r->body, ns, err)) return false;
  if (ok && answer == NULL) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  return ok;
}

[[nodiscard]] static bool coll_mod(struct request *r, bson_t *reply, struct error *err) {
  if (!request_needs_collection(r, err)) return false;
  bson_t index;
  struct broadcast b = {
      .r = r, .body = forward_body(r, NULL), .plain = true, .led = !doc_bool(r->body, "dryRun", false)};
  // Every shard looks for duplicates before one of them makes the index unique.
  if (doc_doc(r->body, "index", &index) && doc_bool(&index, "unique", false) && !doc_bool(r->body, "dryRun", false)) {
    bson_t *look = forward_body(r, NULL), *ignored = arena_bson(r->op->arena);
    BSON_APPEND_BOOL(look, "dryRun", true);
    struct broadcast first = {.r = r, .body = look, .plain = true};
    if (!broadcast_run(&first, r->ns, ignored, err)) return false;
  }
  return broadcast_run(&b, r->ns, reply, err);
}

// The collMod commands that this router is running with realisticFailures.
static struct running_change {
  const char *ns;
  const bson_t *options;
  struct running_change *prev, *next;
} *running_changes;

// MongoDB's primary shard runs one collMod of a collection at a time, and it rejects another one unless that is equal.
// Without realisticFailures, the commands wait for each other instead.
[[nodiscard]] static bool run_coll_mod(struct request *r, bson_t *reply, struct error *err) {
  if (!realistic_failures || r->ns == NULL || r->conn == NULL)
    return hooks_of(r)->run_index_change(r, coll_mod, reply, err);
  struct running_change own = {.ns = r->ns, .options = known_fields_without_generic(r->op->arena, r->body)};
  for (const struct running_change *other = running_changes; other != NULL; other = other->next) {
    if (strcmp(other->ns, own.ns) == 0 && !doc_equal_bytes(other->options, own.options))
      return error_set(err, ERR_ConflictingOperationInProgress,
                       "Another collMod with different options is running for %s", r->ns);
  }
  DL_APPEND(running_changes, &own);
  bool ok = hooks_of(r)->run_index_change(r, coll_mod, reply, err);
  DL_DELETE(running_changes, &own);
  return ok;
}

[[nodiscard]] static bool check_unsharded(struct broadcast *b, const struct placement *p, struct error *err) {
  return !placement_sharded(p) ||
         error_set(err, ERR_NamespaceCannotBeSharded, "Can't convert a sharded collection to a capped collection");
}

[[nodiscard]] static bool run_convert_to_capped(struct request *r, bson_t *reply, struct error *err) {
  struct broadcast b = {
      .r = r, .body = forward_body(r, NULL), .plain = true, .also_primary = true, .check = check_unsharded};
  return request_needs_collection(r, err) && broadcast_run(&b, r->ns, reply, err);
}

struct list_job {
  struct request *r;
  bson_t *reply;
};

// Asks the database's primary shard, which has every collection, even if it owns none of its documents.
[[nodiscard]] static bool list_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                       struct error *err) {
  struct list_job *j = ctx;
  const char *ns = arena_printf(op->arena, "%s.$cmd.listCollections", p->db);
  if (p->kind == PLACE_NOWHERE) {
    reply_empty_cursor(j->reply, ns, false);
    return true;
  }
  struct shard_call call = {.body = forward_body(j->r, NULL)};
  call.target = p->kind == PLACE_CONFIG ? target_config() : target_database(p);
  shard_call_run(j->r, op, &call, CALL_READ);
  return shard_calls_ok(rt, p, &call, 1, err) && cursor_reply_direct(j->r, &call, ns, false, j->reply, err);
}

[[nodiscard]] static bool run_list_collections(struct request *r, bson_t *reply, struct error *err) {
  struct list_job j = {.r = r, .reply = reply};
  return routed_run_database(r->op, router_of(r), r->db, "listCollections", false, list_attempt, &j, err);
}

[[nodiscard]] static bool run_move_collection(struct request *r, bson_t *reply, struct error *err) {
  const char *ns, *db, *coll, *to;
  if (!shard_name_resolve(r, "toShard", err)) return false;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !request_required_str(r, "toShard", &to, err)) return false;
  bson_t *body = doc_of_str(r->op->arena, "_shardsvrMoveCollection", ns);
  bson_append_utf8(body, "toShard", -1, to, -1);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, db, "admin", false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_invalidate(router_of(r)->cache, ns, NULL, NULL);
  if (ok && answer == NULL) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  return ok;
}

const struct command router_collection_commands[] = {
    {"shardCollection", "shardcollection", CMD_WRITE | CMD_ADMIN_ONLY, run_shard_collection,
     "Shards a collection by a shard key."},
    {"create", NULL, CMD_WRITE | CMD_TRANSACTION, run_create, "Creates a collection or a view."},
    {"drop", NULL, CMD_WRITE, run_drop, "Drops a collection or a view."},
    {"renameCollection", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_rename, "Renames a collection."},
    {"collMod", NULL, CMD_WRITE, run_coll_mod, "Changes the options of a collection."},
    {"listCollections", NULL, CMD_READ, run_list_collections, "Lists the collections of a database."},
    {"moveCollection", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_move_collection,
     "Moves an unsharded collection to another shard."},
    {"convertToCapped", NULL, CMD_WRITE, run_convert_to_capped, "Converts a collection to a capped collection."},
    {NULL, NULL, 0, NULL, NULL},
};
