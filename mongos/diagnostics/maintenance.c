// See maintenance.h.
#include "mongos/diagnostics/maintenance.h"

#include <string.h>

#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/service/parameters/cluster_parameters.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/forward.h"

// --- fsync, lockInfo, appendOplogNote: on the primary of every set ---

// Releases the fsync lock of a member that has stepped down since it was locked. A member that was locked as a
// secondary keeps its lock.
static bool unlock_former_primary(struct operation *op, struct router *rt, const char *set, const bson_t **reply) {
  enum { ANSWER_MS = 10000 };
  bson_t *body = arena_bson(op->arena);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ANSWER_MS};
  struct error ignored;
  const char *name, **hosts;
  size_t n;
  if (!replica_set_parse(op->arena, set, &name, &hosts, &n, &ignored)) return false;
  BCON_APPEND(body, "fsyncUnlock", BCON_INT32(1), "$_ofPrimary", BCON_BOOL(true));
  for (size_t i = 0; i < n; i++)
    if (remote_call(op, rt->remotes, hosts[i], &cmd, reply, &ignored)) return true;
  return false;
}

static bool found_no_lock(const bson_t *body, const struct error *err) {
  return doc_has(body, "fsyncUnlock") &&
         (err->code == ERR_IllegalOperation || err->code == ERR_FailedToSatisfyReadPreference);
}

// Sends the command to a shard's primary, or to the config servers' primary if `shard` is NULL, and appends the reply
// to `raw`. The command is never retried, because fsync locks are counted.
[[nodiscard]] static bool ask(struct operation *op, struct router *rt, const char *shard, const bson_t *body,
                              bson_t *raw, struct error *err) {
  struct replica_set *set = shard ? shard_registry_get(op, rt->shards, shard, err) : rt->config;
  const char *name = set ? arena_strdup(op->arena, replica_set_string(set)) : NULL;
  const bson_t *reply;
  if (!set || !(replica_set_call_primary(op, set, "admin", body, 0, false, &reply, err) ||
                (found_no_lock(body, err) && unlock_former_primary(op, rt, name, &reply)))) {
    call_error_for_client(err, shard);
    return false;
  }
  bson_t *part = DOC_BEGIN(raw, name);
  forward_reply(part, reply);
  BSON_APPEND_DOUBLE(part, "ok", 1);
  bson_append_document_end(raw, part);
  return true;
}

struct undoing {
  struct router *rt;
  char *shard;
};

// Unlocks a shard after a failed fsync. It runs in its own operation, because the client's operation may have been
// killed.
static void undo_lock(struct operation *op, void *arg) {
  struct undoing *u = arg;
  struct error err = {0};
  bson_t *body = doc_of_int32(op->arena, "fsyncUnlock", 1);
  if (!ask(op, u->rt, u->shard, body, arena_bson(op->arena), &err))
    log_warn("SHARDING", "A shard may still be locked by an fsync that failed", "shard:s error:e", u->shard, &err);
  bson_free(u->shard);
  bson_free(u);
}

// Locks the config servers last, because a shard may need them to finish its running work.
[[nodiscard]] static bool run_fsync(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  bson_t *body = forward_body(r, NULL), *raw = arena_bson(r->op->arena);
  struct shard_type *shards;
  size_t n, done = 0;
  if (!shard_registry_all(r->op, rt->shards, true, &shards, &n, err)) return false;
  while (done < n && ask(r->op, rt, shards[done].name, body, raw, err)) done++;
  if (done == n && ask(r->op, rt, NULL, body, raw, err)) {
    BCON_APPEND(reply, "numFiles", BCON_INT32(1), "all", "{", "raw", BCON_DOCUMENT(raw), "}");
    return true;
  }
  for (size_t i = 0; i < done && doc_bool(r->body, "lock", false); i++) {
    struct undoing *u = bson_malloc(sizeof *u);
    *u = (struct undoing){rt, bson_strdup(shards[i].name)};
    operation_start(rt->loop, "fsyncUnlock", undo_lock, u);
  }
  return false;
}

// Sends the command to all shards, even if some fail, and reports the first error.
[[nodiscard]] static bool ask_shards(struct request *r, bson_t *raw, struct error *err) {
  struct router *rt = router_of(r);
  struct shard_type *shards;
  struct error other = {0};
  size_t n;
  bool ok = true;
  (void)shard_registry_reload(r->op, rt->shards, &other); // if this fails, the cached list is used
  if (!shard_registry_all(r->op, rt->shards, false, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++)
    ok = ask(r->op, rt, shards[i].name, forward_body(r, NULL), raw, ok ? err : &other) && ok;
  return ok;
}

[[nodiscard]] static bool run_unlock(struct request *r, bson_t *reply, struct error *err) {
  bson_t *raw = arena_bson(r->op->arena);
  struct error other = {0};
  bool ok = ask(r->op, router_of(r), NULL, forward_body(r, NULL), raw, err);
  return ask_shards(r, raw, ok ? err : &other) && ok && BSON_APPEND_DOCUMENT(reply, "raw", raw);
}

[[nodiscard]] static bool run_on_shards(struct request *r, bson_t *reply, struct error *err) {
  bson_t *raw = arena_bson(r->op->arena);
  return ask_shards(r, raw, err) && BSON_APPEND_DOCUMENT(reply, "raw", raw);
}

[[nodiscard]] static bool run_compact(struct request *r, bson_t *reply, struct error *err) {
  return error_set(err, ERR_CommandNotSupported,
                   "compact not allowed through mongos: give it to each member of a shard");
}

// --- checkMetadataConsistency, which each database's primary shard runs ---

struct findings {
  const bson_t **docs;
  size_t n, cap;
};

static void add_finding(struct arena *a, struct findings *f, const bson_t *doc) {
  ARENA_PUSH(a, f->docs, f->n, f->cap, doc_copy(a, doc));
}

[[nodiscard]] static bool check_database(struct request *r, const char *db, struct findings *f, struct error *err) {
  static const char *const own[] = {"cursor", "$readPreference", NULL};
  const bson_t *reply;
  if (database_is_on_config(db)) return true; // the shards store no part of it
  if (!primary_call(r, db, NULL, false, forward_renamed(r, "_shardsvrCheckMetadataConsistency", NULL, own), &reply,
                    err))
    return false;
  if (!reply) return strcmp(db, r->db) != 0 || error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  for (bson_iter_t it = doc_children(reply, "inconsistencies"); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    add_finding(r->op->arena, f, doc);
  }
  return true;
}

// Reports a collection whose database is missing in config.databases. It reads the collection again first, because both
// may have been dropped between the two reads.
[[nodiscard]] static bool check_hidden(struct request *r, const bson_t *collection, struct findings *f,
                                       struct error *err) {
  bson_t *finding = arena_bson(r->op->arena);
  const bson_t **still;
  size_t n;
  if (!catalog_find(r->op, router_of(r)->config, "collections", collection, NULL, 1, &still, &n, err)) return false;
  BCON_APPEND(finding, "type", "HiddenShardedCollection", "description",
              "The collection's database is not in config.databases", "details", "{", "namespace",
              BCON_UTF8(doc_str(collection, "_id", "")), "collection", BCON_DOCUMENT(collection), "}");
  if (n) add_finding(r->op->arena, f, finding);
  return true;
}

[[nodiscard]] static bool check_cluster(struct request *r, struct findings *f, struct error *err) {
  struct arena *a = r->op->arena;
  const bson_t **collections, **databases, *all = arena_bson(a);
  size_t n_collections, n;
  if (r->coll) return error_set(err, ERR_InvalidNamespace, "on admin, %s takes no collection: %s", r->name, r->coll);
  if (!catalog_find(r->op, router_of(r)->config, "collections", all, NULL, 0, &collections, &n_collections, err) ||
      !catalog_find(r->op, router_of(r)->config, "databases", all, NULL, 0, &databases, &n, err))
    return false;
  struct map *known = map_new();
  bool ok = true;
  for (size_t i = 0; ok && i < n; i++) {
    (void)map_puts(known, doc_str(databases[i], "_id", ""), known);
    ok = check_database(r, doc_str(databases[i], "_id", ""), f, err);
  }
  for (size_t i = 0; ok && i < n_collections; i++) {
    const char *db = namespace_database(a, doc_str(collections[i], "_id", ""));
    ok = database_is_on_config(db) || map_gets(known, db) || check_hidden(r, collections[i], f, err);
  }
  map_free(known, NULL);
  return ok;
}

[[nodiscard]] static bool run_check(struct request *r, bson_t *reply, struct error *err) {
  struct findings f = {0};
  bson_t options;
  if (!r->coll && doc_double(r->body, r->name, 0) != 1)
    return error_set(err, ERR_BadValue, "%s takes a collection's name or 1", r->name);
  if (r->coll && !request_needs_collection(r, err)) return false;
  if (strcmp(r->db, "admin") != 0 ? !check_database(r, r->db, &f, err) : !check_cluster(r, &f, err)) return false;
  struct router_cursor *c =
      router_cursor_new(router_of(r), r, r->ns ? r->ns : arena_printf(r->op->arena, "%s.$cmd.aggregate", r->db));
  cursor_add_documents(c, f.docs, f.n);
  int64_t batch_size = doc_doc(r->body, "cursor", &options) ? doc_i64(&options, "batchSize", -1) : -1;
  return router_cursor_reply(r->op, c, true, batch_size, false, reply, err);
}

// --- cluster parameters ---

void cluster_parameters_load(struct operation *op, struct router *rt) {
  bson_t *filter = arena_bson(op->arena);
  struct error err = {0};
  const bson_t **docs;
  size_t n;
  BSON_APPEND_UTF8(filter, "_id", DEFAULT_MAX_TIME);
  if (catalog_find(op, rt->config, CLUSTER_PARAMETERS, filter, NULL, 1, &docs, &n, &err))
    rt->default_max_time_ms = default_max_time_of(n ? docs[0] : NULL);
  else
    log_debug("SHARDING", "Failed to read the cluster parameters", "error:e", &err);
}

[[nodiscard]] static bool run_get_parameter(struct request *r, bson_t *reply, struct error *err) {
  cluster_parameters_load(r->op, router_of(r));
  return cluster_parameters_get(router_of(r)->dispatcher, r, reply, err);
}

struct refreshing {
  struct router *rt;
  struct shard_type *shards;
  struct error *err;
  bool ok;
};

// A shard that misses this request reads the options by itself later (shardd/stream_options.h).
static void refresh_stream_options(struct operation *op, size_t i, void *ctx) {
  enum { REPLY_MS = 10000 };
  struct refreshing *x = ctx;
  struct error cause = {0};
  bson_t *body = doc_of_int32(op->arena, "_shardsvrRefreshStreamOptions", 1);
  append_majority(body);
  struct replica_set *set = shard_registry_get(op, x->rt->shards, x->shards[i].name, &cause);
  if (set && replica_set_call_primary(op, set, "admin", body, REPLY_MS, true, NULL, &cause)) return;
  x->ok = error_set(x->err, cause.code,
                    "The parameter was stored, but the shard %s will apply it only when it is available again: %s",
                    x->shards[i].name, cause.message);
}

[[nodiscard]] static bool run_set_parameter(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  if (!cluster_parameter_set(rt->dispatcher, r, rt->clock.time, err)) return false;
  const bson_t *given = ITER_DOC(&r->first);
  catalog_log_change(r->op, rt->config, rt->host_port, "config", "setClusterParameter.end",
                     "config." CLUSTER_PARAMETERS, given);
  cluster_parameters_load(r->op, rt);
  if (!doc_has(given, CHANGE_STREAM_OPTIONS)) return true;
  struct refreshing x = {.rt = rt, .err = err, .ok = true};
  size_t n;
  if (!shard_registry_all(r->op, rt->shards, true, &x.shards, &n, err)) return false;
  op_parallel(r->op, n, refresh_stream_options, &x);
  return x.ok;
}

const struct command router_maintenance_commands[] = {
    {"fsync", NULL, CMD_ADMIN_ONLY, run_fsync,
     "Flushes the data files of the primaries. With lock: true, it also blocks writes."},
    {"fsyncUnlock", NULL, CMD_ADMIN_ONLY, run_unlock, "Releases one lock of fsync."},
    {"lockInfo", NULL, CMD_ADMIN_ONLY, run_on_shards, "Lists the collections that writes have locked."},
    {"appendOplogNote", NULL, CMD_ADMIN_ONLY | CMD_WRITE, run_on_shards,
     "Appends an entry that changes no data to the Raft log of every shard."},
    {"compact", NULL, 0, run_compact, "Returns an error on a router. Run it on each member of a shard."},
    {"checkMetadataConsistency", NULL, CMD_READ, run_check, "Compares the catalog with the metadata on the shards."},
    {"getClusterParameter", NULL, CMD_ADMIN_ONLY, run_get_parameter, "Returns the values of cluster parameters."},
    {"setClusterParameter", NULL, CMD_ADMIN_ONLY | CMD_WRITE, run_set_parameter, "Sets a cluster parameter."},
    {0},
};
