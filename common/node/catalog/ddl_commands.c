// The handlers of the DDL commands that clients send. They are built on ddl.h.
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/node/catalog/create_options.h"
#include "common/node/catalog/ddl.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/catalog/views.h"
#include "common/node/catalog/virtual.h"
#include "common/node/commands.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/local_database.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/diagnostics/system_profile.h"
#include "common/node/indexes/commit_quorum.h"
#include "common/node/internal.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/writes/limited.h"
#include "common/service/requests/oplog_operation.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/successor.h"

// Begins a command that has a single change. A nested command's caller relies on that change, so it waits for it.
[[nodiscard]] static bool begin_single_change(struct ddl *d, struct request *r, const char *ns, struct error *err) {
  bool ok = ddl_begin(d, r, ns, err);
  d->ends_request = r->conn != NULL;
  return ok;
}

// Returns true if a command that has changed nothing waits for the earlier writes, as it does in MongoDB.
static bool awaits_earlier_writes(struct request *r) {
  return !r->transaction && operation_concern(r->op)->for_client;
}

// Waits for the write concern of the change at `index`, which is 0 if the command has changed nothing.
static void await_concern(struct request *r, uint64_t index, bson_t *reply) {
  const struct repl *repl = request_node(r)->repl;
  if (!index && awaits_earlier_writes(r)) index = BSON_MAX(repl_first_uncommitted(repl), repl_last_applied(repl).index);
  if (index) node_write_concern(r, index, reply);
}

// --- create ---

// Creates the collection. It also succeeds if one with the same options already exists.
[[nodiscard]] static bool create_unless_there(struct ddl *d, const char *ns, const bson_t *command, const uint8_t *uuid,
                                              bool *created, struct error *err) {
  struct arena *a = d->op->arena;
  const bson_t *options = create_options(a, command);
  struct collection_spec spec = {
      .ns = ns, .uuid = uuid, .options = options, .indexes = time_series_first_indexes(a, options)};
  d->is_creation = true;
  *created = ddl_create(d, &spec, err);
  if (*created || err->code != ERR_NamespaceExists) return *created;
  const struct collection *there = ddl_namespace(d->node->store, ns);
  *err = (struct error){0};
  return !there || create_is_same(a, there, command, err);
}

bool create_run(struct request *r, bson_t *reply, struct error *err) {
  struct ddl d;
  bool created;
  if (system_profile_is(r->ns)) return system_profile_create(r, err);
  if (!request_needs_collection(r, err) || !create_options_check(r->op->arena, r->ns, r->body, err) ||
      !begin_single_change(&d, r, r->ns, err)) {
    return false;
  }
  struct node *n = request_node(r);
  if (r->transaction) return creation_add(r, r->ns, create_options(r->op->arena, r->body), err);
  if (!ddl_namespace(n->store, r->ns) && !catalog_delay_creation(r, err)) return false;
  if (n->hooks.may_create && !n->hooks.may_create(r->op, n->hooks.ctx, r, r->ns, err)) return false;
  if (doc_has(r->body, "viewOn") && !ddl_namespace(n->store, r->ns) &&
      !view_check(r->op->arena, n->store, r->ns, create_options(r->op->arena, r->body), err))
    return false;
  uint8_t uuid[16];
  bool has_uuid = !r->conn && doc_uuid(r->body, GIVEN_UUID_FIELD, uuid);
  if (!create_unless_there(&d, r->ns, r->body, has_uuid ? uuid : NULL, &created, err)) return false;
  await_concern(r, created ? d.index : 0, reply);
  return true;
}

// --- drop, dropDatabase, renameCollection ---

// Rejects the collections in which the daemons keep their own state. Without them, a shard would not know its ranges,
// and a cluster would not know its shards.
[[nodiscard]] static bool not_the_clusters_own(const char *ns, struct error *err) {
  static const char *const own[] = {"config.chunks",
                                    "config.collections",
                                    "config.databases",
                                    "config.shards",
                                    "config.tags",
                                    "config.version",
                                    "config.rangeDeletions",
                                    "config.preparedTransactions",
                                    "config.preparedTransactionParts",
                                    "config.transactionCoordinators",
                                    "config.migrationCoordinators",
                                    "config.migrationRecipients",
                                    "config.collection_critical_sections",
                                    "config.system.sharding_ddl_coordinators",
                                    DONE_NS,
                                    "admin.system.version"};
  for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
    if (strcmp(ns, own[i]) != 0) continue;
    return error_set(err, ERR_IllegalOperation,
                     "%s is kept by the cluster itself: it can be neither dropped nor renamed", ns);
  }
  return true;
}

// Clients cannot write to system collections, but they can drop system.views and the ones that do not exist.
// The temporary collection of a resharding is rejected by its name, because it can appear while the drop waits.
[[nodiscard]] static bool begin_drop(struct ddl *d, struct request *r, struct error *err) {
  static const char buckets[] = "system.buckets.";
  struct node *n = request_node(r);
  bool has_buckets = !strncmp(r->coll, buckets, strlen(buckets)) &&
                     store_collection(n->store, arena_printf(r->op->arena, "%s.%s", r->db, r->coll + strlen(buckets)));
  if (has_buckets || namespace_is_aside(r->ns) || !strcmp(r->db, "local")) return begin_single_change(d, r, r->ns, err);
  bool has_accounts = !strcmp(r->ns, "admin.system.users") || !strcmp(r->ns, "admin.system.roles");
  if (has_accounts && store_collection(n->store, r->ns))
    return error_set(err, ERR_IllegalOperation, "Cannot drop %s. Use dropUser or dropRole instead", r->ns);
  *d = (struct ddl){.op = r->op, .node = n, .command = r->body, .ends_request = r->conn != NULL};
  return node_enter(r, r->op->arena, r->ns, true, &d->access, err) && expected_uuid_check_request(r, r->ns, err);
}

bool drop_run(struct request *r, bson_t *reply, struct error *err) {
  struct ddl d;
  bool existed;
  int32_t n_indexes;
  if (!request_needs_collection(r, err) || !not_the_clusters_own(r->ns, err)) return false;
  if (system_profile_is(r->ns)) return system_profile_drop(r, reply, err);
  if (virtual_is_own(request_node(r), r->ns)) return own_drop(r, reply, err);
  if (!begin_drop(&d, r, err) || !ddl_drop(&d, r->ns, NULL, &existed, &n_indexes, err)) {
    return false;
  }
  if (existed) {
    BSON_APPEND_INT32(reply, "nIndexesWas", n_indexes);
    BSON_APPEND_UTF8(reply, "ns", r->ns);
  }
  await_concern(r, d.index, reply);
  return true;
}

static bool is_internal_database(const char *db) {
  return !strcmp(db, "admin") || !strcmp(db, "config") || !strcmp(db, "local");
}

bool drop_database_run(struct request *r, bson_t *reply, struct error *err) {
  // MongoDB's procedures drop `local` to make a server forget its replica set, so the error explains the alternatives.
  if (!strcmp(r->db, "local") && request_node(r)->own->standalone) {
    return error_set(err, ERR_CommandNotSupported,
                     "Dropping the 'local' database is not supported. To form a new replica set from this data, start "
                     "the server with its old --replSet and force a configuration. To rename a set, use mongodump and "
                     "mongorestore");
  }
  if (is_internal_database(r->db)) {
    return error_set(err, ERR_IllegalOperation, "Dropping the '%s' database is prohibited.", r->db);
  }
  struct ddl d = {.op = r->op, .node = request_node(r), .ends_request = true};
  if (!catalog_await_transactions(r->op, d.node, r->db, err) || !ddl_drop_database(&d, r->db, err)) return false;
  BSON_APPEND_UTF8(reply, "dropped", r->db);
  await_concern(r, d.index, reply);
  return true;
}

// A collection's files do not depend on its name, so a rename between databases is one log entry like any other rename.
// The internal databases are the exception, because their collections share a file.
[[nodiscard]] static bool check_rename_databases(struct request *r, const char *from, const char *to,
                                                 struct error *err) {
  struct arena *a = r->op->arena;
  const char *source = namespace_database(a, from), *target = namespace_database(a, to);
  uint8_t uuid[16];
  if (!strcmp(source, target)) return true;
  if (doc_uuid(r->body, COLLECTION_UUID, uuid) || doc_uuid(r->body, "dropTarget", uuid))
    return error_set(err, ERR_InvalidOptions, "A rename between databases does not accept an expected collection UUID");
  if (is_internal_database(source) || is_internal_database(target))
    return error_set(err, ERR_CommandNotSupported,
                     "Renaming a collection into or out of the databases admin, config and local is not supported");
  // Only the coordinator of a router's rename checks that both databases have the same primary shard.
  return !node_cluster_role(request_node(r), a) ||
         error_set(err, ERR_CommandNotSupported, "In a sharded cluster, send a rename between databases to a router");
}

bool rename_collection_run(struct request *r, bson_t *reply, struct error *err) {
  const char *to, *from = BSON_ITER_HOLDS_UTF8(&r->first) ? bson_iter_utf8(&r->first, NULL) : NULL;
  if (!from) return error_set(err, ERR_TypeMismatch, "Field 'renameCollection' must be a namespace");
  if (!request_required_str(r, "to", &to, err) || !namespace_valid(from, err) || !namespace_valid(to, err))
    return false;
  if (!check_rename_databases(r, from, to, err)) return false;
  struct ddl d;
  if (!not_the_clusters_own(from, err) || !not_the_clusters_own(to, err) || !node_writable_namespace(r, to, err) ||
      !begin_single_change(&d, r, from, err) ||
      !ddl_rename(&d, from, to, doc_bool(r->body, "dropTarget", false), err)) {
    return false;
  }
  node_write_concern(r, d.index, reply);
  return true;
}

// --- indexes ---

static bool asks_for_clustered(const bson_t *body) {
  for (bson_iter_t it = doc_children(body, "indexes"); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_bool(spec, "clustered", false)) return true;
  }
  return false;
}

[[nodiscard]] static bool create_for_indexes(struct request *r, struct ddl *d, bool *created, struct error *err) {
  struct node *n = request_node(r);
  *created = false;
  if (!namespace_allows(n->store, r->ns, FEATURE_INDEXES, err)) return false;
  if (request_collection(r, r->ns)) return true;
  if (d->only_if_present) return error_set(err, ERR_NamespaceNotFound, "collection %s does not exist", r->ns);
  if (asks_for_clustered(r->body))
    return error_set(err, 6100900, "Cannot implicitly create a new collection with createIndex 'clustered' option");
  if (r->transaction) return *created = creation_add(r, r->ns, arena_bson(r->op->arena), err);
  if (n->hooks.may_create && !n->hooks.may_create(r->op, n->hooks.ctx, r, r->ns, err)) return false;
  if (store_collection(n->store, r->ns)) return true;
  d->is_creation = true;
  bool ok = ddl_create(d, &(struct collection_spec){.ns = r->ns}, err);
  *created = ok;
  d->is_creation = ok && !r->has_database_version; // MongoDB's shard creates the indexes in a separate step
  if (ok || err->code != ERR_NamespaceExists) return ok;
  *err = (struct error){0}; // a concurrent command has created the collection
  return true;
}

// The collection and its indexes are created in separate steps, so a drop can come between them. As on MongoDB, the
// collection is then created again.
[[nodiscard]] static bool create_with_indexes(struct request *r, struct ddl *d, const bson_t *specs, bool *created,
                                              struct create_indexes_result *done, struct error *err) {
  for (;;) {
    if (!create_for_indexes(r, d, created, err)) return false;
    if (r->transaction)
      return ddl_create_indexes_in(d, transaction_write(r->transaction), request_collection(r, r->ns), specs, done,
                                   err);
    if (ddl_create_indexes(d, r->ns, specs, done, err)) return true;
    if (err->code != ERR_NamespaceNotFound || !op_yield(r->op, err)) return false;
    *err = (struct error){0};
    d->is_creation = false;
  }
}

[[nodiscard]] static bool create_indexes(struct request *r, bson_t *builds, bson_t *reply, struct error *err) {
  const bson_t *specs;
  struct ddl d;
  bool created;
  struct create_indexes_result done = {0};
  if (!request_needs_collection(r, err) || !optional_doc(r->op->arena, r->body, "indexes", true, &specs, err)) {
    return false;
  }
  if (!specs)
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'createIndexes.indexes' is missing but a required field");
  if (!commit_quorum_check(r, err) || !ddl_begin(&d, r, r->ns, err)) return false;
  d.only_if_present = doc_bool(r->body, "$_onlyIfPresent", false);
  d.builds = builds;
  if (!catalog_check_unchanged(r, r->ns, true, err) || !create_with_indexes(r, &d, specs, &created, &done, err))
    return false;
  if (done.built && !builds) {
    node_leave(d.node, d.access);
    if (!commit_quorum_await(r, err)) return false;
  }
  BSON_APPEND_INT32(reply, "numIndexesBefore", done.before);
  BSON_APPEND_INT32(reply, "numIndexesAfter", done.after);
  if (created || !done.all_existed) BSON_APPEND_BOOL(reply, "createdCollectionAutomatically", created);
  commit_quorum_append(r, reply);
  if (done.all_existed) BSON_APPEND_UTF8(reply, "note", "all indexes already exist");
  // A request with $_onlyIfPresent confirms that the indexes exist. It waits for the write concern of all applied
  // entries, so that it guarantees at least as much as a coordinated command.
  if (d.only_if_present && !awaits_earlier_writes(r)) d.index = store_applied(d.node->store);
  await_concern(r, d.index, reply);
  return true;
}

bool create_indexes_run(struct request *r, bson_t *reply, struct error *err) {
  return create_indexes(r, NULL, reply, err);
}

bool declare_indexes_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t *builds = arena_bson(r->op->arena);
  if (!create_indexes(r, builds, reply, err)) return false;
  if (!bson_empty(builds)) BSON_APPEND_DOCUMENT(reply, "builds", builds);
  return true;
}

bool await_definition_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  bson_t builds;
  if (doc_doc(r->body, "builds", &builds) &&
      !(index_builds_follow(r->op, n, &builds, err) && commit_quorum_await(r, err)))
    return false;
  node_write_concern(r, store_applied(n->store), reply);
  return true;
}

// Returns true for '*' and ['*'].
static bool names_all(struct arena *a, const bson_value_t *which) {
  bson_iter_t it;
  if (which->value_type == BSON_TYPE_ARRAY && doc_first(value_child(a, which), &it)) {
    const bson_value_t first = *bson_iter_value(&it);
    return !bson_iter_next(&it) && first.value_type != BSON_TYPE_ARRAY && names_all(a, &first);
  }
  return which->value_type == BSON_TYPE_UTF8 && !strcmp(which->value.v_utf8.str, "*");
}

bool drop_indexes_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it;
  struct ddl d;
  int32_t n_was;
  if (!request_needs_collection(r, err)) return false;
  if (!doc_get(r->body, "index", &it)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'dropIndexes.index' is missing but a required field");
  }
  bson_value_t which = *bson_iter_value(&it);
  if (!begin_single_change(&d, r, r->ns, err) || !namespace_allows(d.node->store, r->ns, FEATURE_INDEXES, err) ||
      !ddl_drop_indexes(&d, r->ns, &which, &n_was, err))
    return false;
  BSON_APPEND_INT32(reply, "nIndexesWas", n_was);
  struct collection *c = store_collection(d.node->store, r->ns);
  if (names_all(r->op->arena, &which) && c) {
    BSON_APPEND_UTF8(reply, "msg",
                     bson_empty(c->shard_key) ? "non-_id indexes dropped for collection"
                                              : "non-_id indexes and non-shard key indexes dropped for collection");
  }
  await_concern(r, d.index, reply);
  return true;
}

const struct command node_ddl_commands[] = {
    {"create", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, create_run, "Creates a collection or a view."},
    {"drop", NULL, CMD_WRITE | CMD_VERSIONED, drop_run, "Drops a collection or a view."},
    {"dropDatabase", NULL, CMD_WRITE | CMD_VERSIONED, drop_database_run,
     "Drops a database and all of its collections."},
    {"renameCollection", NULL, CMD_WRITE | CMD_ADMIN_ONLY, rename_collection_run, "Renames a collection."},
    {"convertToCapped", NULL, CMD_WRITE | CMD_VERSIONED, convert_to_capped_run,
     "Converts a collection to a capped collection."},
    {"collMod", NULL, CMD_WRITE | CMD_VERSIONED, coll_mod_run, "Changes the options of a collection."},
    {"createIndexes", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, create_indexes_run,
     "Creates indexes and waits until they are built."},
    {"dropIndexes", "deleteIndexes", CMD_WRITE | CMD_VERSIONED, drop_indexes_run, "Drops indexes of a collection."},
    {"listIndexes", NULL, CMD_READ | CMD_VERSIONED, list_indexes_run, "Lists the indexes of a collection."},
    {"listCollections", NULL, CMD_READ, list_collections_run, "Lists the collections of a database."},
    {"listDatabases", NULL, CMD_READ | CMD_ADMIN_ONLY, list_databases_run, "Lists the databases and their sizes."},
    {0},
};
