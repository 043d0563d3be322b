// _configsvrAddShard checks the replica set that is to become a shard, gives it its identity, and registers it.
//
//   1. Find the set's primary with `hello`. Check that it is a replica set with all of the given hosts, and not a
//      router or a config server.
//   2. Check that the cluster has none of the set's databases yet, because they will be added to it.
//   3. Send _addShard, which makes the set a shard of this cluster, and fails if it belongs to another one. An existing
//      shard then sends it the records of retryable writes on dropped databases (shardd/ddl/retry_records.h).
//   4. Register the shard, with a new topologyTime, and its databases in one log entry.
//   After a failure in step 4, the set has its identity but is not registered. Repeating the command completes the
//   work.
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/remote/cluster_id.h"
#include "common/node/rw_defaults.h"
#include "common/repl/members/arbiter.h"
#include "common/service/parameters/cluster_parameters.h"
#include "configsvr/balancer/balancer.h"
#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/commit.h"
#include "configsvr/catalog/setup.h"
#include "configsvr/commands.h"
#include "configsvr/shards/shard_check.h"
#include "configsvr/shards/shard_sets.h"

enum {
  CALL_TIMEOUT_MS = 10000,
  PRIMARY_WAIT_MS = 15000, // as in MongoDB
  PRIMARY_POLL_MS = 100,
  RECORD_MINUTES = 30, // the lifetime of the record of a retryable write
  MAX_COPIES = 100,    // the limit on copies of those records if databases keep being dropped
};

struct add {
  struct shard_candidate set; // the replica set to add
  const char *name;           // the requested shard name; NULL = the set's name
  bool unless_removed;        // set by a starting router, which must not add a removed shard again
  const char *id;             // the resulting shard name
  const char **databases;
  size_t n_databases;
  const char *existing; // the shard's name if it is already registered
  uint64_t drops;       // the config server's database_drops before the records of retryable writes were copied
  bool overtaken;       // a database has been dropped since, and the copy may lack its records
};

[[nodiscard]] static bool call(struct operation *op, struct config_server *cs, const char *host, const bson_t *body,
                               const bson_t **reply, struct error *err) {
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = CALL_TIMEOUT_MS};
  return remote_call(op, cs->node.remotes, host, &cmd, reply, err);
}

[[nodiscard]] static bool say_hello(struct operation *op, struct config_server *cs, const char *host,
                                    const bson_t **reply, struct error *err) {
  bson_t *hello = doc_of_int32(op->arena, "hello", 1);
  cluster_id_append(hello);
  struct remote_command cmd = {.db = "admin", .body = hello, .timeout_ms = CALL_TIMEOUT_MS, .probe = true};
  return remote_call(op, cs->node.remotes, host, &cmd, reply, err);
}

// Gets the primary's `hello` reply, either from one of the given hosts or from the primary that one of them names. If
// no primary replies, it gets the reply of another member.
[[nodiscard]] static bool find_primary(struct operation *op, struct config_server *cs, struct add *x,
                                       const bson_t **hello, struct error *err) {
  const bson_t *any = NULL;
  const char *any_host = NULL;
  struct error last = {0};
  for (size_t i = 0; i < x->set.n_hosts; i++) {
    if (!say_hello(op, cs, x->set.hosts[i], hello, &last)) continue;
    any = *hello;
    any_host = x->set.hosts[i];
    if (doc_bool(*hello, "isWritablePrimary", false)) break;
    const char *primary = doc_str(*hello, "primary", NULL);
    if (primary && say_hello(op, cs, primary, hello, &last) && doc_bool(*hello, "isWritablePrimary", false)) {
      any = *hello;
      any_host = primary;
      break;
    }
  }
  if (!any) return shard_candidate_unreachable(&x->set, cs->node.host_port, &last, err);
  *hello = any;
  x->set.primary = any_host;
  return true;
}

[[nodiscard]] static bool check_default_concern(struct config_server *cs, struct arena *a, const struct add *x,
                                                const bson_t *hello, struct error *err) {
  if (doc_bool(hello, IMPLICIT_MAJORITY_FIELD, true) || rw_defaults_has_write_concern(&cs->node, a)) return true;
  return error_set(err, ERR_OperationFailed,
                   "Cannot add %s as a shard since the implicit default write concern on this shard is set to {w : 1}, "
                   "because it has an arbiter. Change the shard configuration or set the cluster-wide write concern "
                   "using the setDefaultRWConcern command and try again.",
                   x->set.text);
}

// Waits for the set's primary and checks it. Scripts often add a shard while its members are still starting.
[[nodiscard]] static bool await_primary(struct operation *op, struct config_server *cs, struct add *x,
                                        struct error *err) {
  int64_t deadline = loop_now_ms(op->loop) + PRIMARY_WAIT_MS;
  const bson_t *hello;
  while (!find_primary(op, cs, x, &hello, err) || !shard_candidate_check(op->arena, &x->set, hello, err)) {
    // A starting router retries by itself, and it logs the reason.
    if (err->code != ERR_FailedToSatisfyReadPreference || x->unless_removed) return false;
    if (loop_now_ms(op->loop) >= deadline || !op_sleep(op, PRIMARY_POLL_MS, err)) return false;
  }
  *err = (struct error){0};
  if (cluster_id_match(cluster_id_own(), cluster_id_read(hello)) == CLUSTER_FOREIGN)
    return error_set(err, ERR_IllegalOperation,
                     "Cannot add %s, because it is a shard of another cluster. If the config servers have lost their "
                     "data, restore them. Otherwise, the shard's data directories must be emptied first",
                     x->set.text);
  return check_default_concern(cs, op->arena, x, hello, err);
}

[[nodiscard]] static bool find_databases(struct operation *op, struct config_server *cs, struct add *x,
                                         struct error *err) {
  bson_t *list = arena_bson(op->arena), array;
  const bson_t *reply;
  bson_append_int32(list, "listDatabases", -1, 1);
  bson_append_bool(list, "nameOnly", -1, true);
  if (!call(op, cs, x->set.primary, list, &reply, err))
    return error_prefix(err, "could not list the databases of %s", x->set.text);
  if (!doc_doc(reply, "databases", &array)) return true;
  x->databases = arena_alloc(op->arena, bson_count_keys(&array) * sizeof *x->databases);
  for (bson_iter_t it = doc_iter(&array); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    const char *name = doc_str(entry, "name", "");
    if (strcmp(name, "admin") == 0 || strcmp(name, "local") == 0 || strcmp(name, "config") == 0) continue;
    x->databases[x->n_databases++] = arena_strdup(op->arena, name);
  }
  return true;
}

[[nodiscard]] static bool give_identity(struct operation *op, struct config_server *cs, const struct add *x,
                                        struct error *err) {
  bson_oid_t cluster;
  if (!setup_cluster_id(cs, &cluster)) return error_set(err, ERR_NotYetInitialized, "The cluster has no id yet");
  bson_t *body = doc_of_int32(op->arena, "_addShard", 1);
  BCON_APPEND(body, "shardIdentity", "{", "shardName", BCON_UTF8(x->id), "clusterId", BCON_OID(&cluster),
              "configsvrConnectionString", BCON_UTF8(config_connection_string(op->arena, cs)), "}");
  append_majority(body);
  const bson_t *reply;
  return call(op, cs, x->set.primary, body, &reply, err) || error_prefix(err, "could not make %s a shard", x->set.text);
}

// A replica set that becomes the first shard passes its expiry of pre-images on to the cluster, as on MongoDB. This must
// precede _addShard, after which the set copies the cluster's options.
[[nodiscard]] static bool adopt_stream_options(struct operation *op, struct config_server *cs, const struct add *x,
                                               struct error *err) {
  static const char ns[] = "config." CLUSTER_PARAMETERS;
  const bson_t *filter = doc_of_str(op->arena, "_id", CHANGE_STREAM_OPTIONS), *reply;
  bson_value_t found;
  if (local_count(&cs->node, "config.shards", arena_bson(op->arena))) return true;
  bson_t *body = ARENA_BCON(op->arena, "find", CLUSTER_PARAMETERS, "filter", BCON_DOCUMENT(filter));
  struct remote_command find = {.db = "config", .body = body, .timeout_ms = CALL_TIMEOUT_MS};
  if (!remote_call(op, cs->node.remotes, x->set.primary, &find, &reply, err))
    return error_prefix(err, "could not read the cluster parameters of %s", x->set.text);
  if (!path_get(reply, "cursor.firstBatch.0", &found) || local_count(&cs->node, ns, filter)) return true;
  return local_put_now(op, &cs->node, ns, VALUE_DOC(&found), err);
}

// If this fails, the shard reads the options by itself later (shardd/stream_options.h).
static void give_stream_options(struct operation *op, struct config_server *cs, const struct add *x) {
  const bson_t *reply;
  struct error ignored;
  (void)call(op, cs, x->set.primary, doc_of_int32(op->arena, "_shardsvrRefreshStreamOptions", 1), &reply, &ignored);
}

static bool has_recent_database_drop(struct config_server *cs, struct arena *a) {
  bson_t *filter = arena_bson(a);
  const bson_t *row;
  int32_t since = (int32_t)(clock_wall_ms() / 1000 - (int64_t)RECORD_MINUTES * 60);
  BCON_APPEND(filter, "timestamp", "{", "$gte", BCON_TIMESTAMP(since, 0), "}", "uuid", "{", "$exists", BCON_BOOL(false),
              "}", "shards", "[", "]");
  return local_find_one(&cs->node, a, "config.placementHistory", filter, &row);
}

// Has an existing shard send the records of retryable writes on dropped databases. Each shard has them, so the first
// one that replies sends them. If none does, the shard is added only if no such record can exist.
[[nodiscard]] static bool give_retry_records(struct operation *op, struct config_server *cs, const struct add *x,
                                             struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!catalog_read_shards(cs, op->arena, &shards, &n, err)) return false;
  bson_t *body = ARENA_BCON(op->arena, "_shardsvrSendRetryRecords", BCON_INT32(1), "host", BCON_UTF8(x->set.primary));
  for (size_t i = 0; i < n; i++) {
    struct error why = {0};
    const bson_t *reply;
    struct replica_set *set = shard_set(op, cs, shards[i].name, &why);
    if (set && replica_set_answers(op, set) &&
        shard_call_for(op, cs, shards[i].name, "admin", body, CALL_TIMEOUT_MS, &reply, &why))
      return true;
  }
  if (!op_check(op, err)) return false;
  return n == 0 || !has_recent_database_drop(cs, op->arena) ||
         error_set(err, ERR_FailedToSatisfyReadPreference,
                   "Cannot add '%s', because no shard could send it the records of retryable writes on a recently "
                   "dropped database. Start one of the shards, or try again %d minutes after the drop",
                   x->set.text, RECORD_MINUTES);
}

static bool was_removed(struct config_server *cs, struct arena *a, const struct add *x) {
  const bson_t **rows;
  size_t n = local_find(&cs->node, a, "config.removedShards", arena_bson(a), NULL, 0, &rows);
  for (size_t i = 0; i < n; i++)
    if (shard_candidate_overlaps(a, &x->set, doc_str(rows[i], "host", ""))) return true;
  return false;
}

// Sets x->existing if the set is already registered under the requested name. Fails if its hosts or its set name are
// registered under another name.
[[nodiscard]] static bool look_for_existing(struct config_server *cs, struct arena *a, struct add *x,
                                            struct error *err) {
  struct shard_type *shards;
  size_t n;
  x->existing = NULL;
  if (!catalog_read_shards(cs, a, &shards, &n, err)) return false;
  for (size_t i = 0; i < n && !x->existing; i++) {
    if (!shard_candidate_overlaps(a, &x->set, shards[i].host)) continue;
    bool same_name = !x->name || strcmp(x->name, shards[i].name) == 0;
    if (!same_name || !shard_candidate_is_set(a, &x->set, shards[i].host)) {
      return error_set(err, ERR_IllegalOperation, "'%s' is already registered as a shard: '%s' is %s", x->set.text,
                       shards[i].name, shards[i].host);
    }
    x->existing = shards[i].name;
  }
  return x->existing || !x->unless_removed || !was_removed(cs, a, x) ||
         error_set(err, ERR_ShardNotFound, "'%s' was removed from the cluster", x->set.text);
}

// Works like look_for_existing(), but accepts an arbiter among the given hosts, which config.shards omits. May yield.
[[nodiscard]] static bool look_for_repetition(struct operation *op, struct config_server *cs, struct add *x,
                                              struct error *err) {
  struct error ignored;
  const bson_t *hello;
  if (look_for_existing(cs, op->arena, x, &ignored)) return true;
  if (ignored.code == ERR_IllegalOperation && find_primary(op, cs, x, &hello, &ignored))
    shard_candidate_omit_arbiters(&x->set, hello);
  return look_for_existing(cs, op->arena, x, err);
}

[[nodiscard]] static bool check_databases(struct commit *c, const struct add *x, struct error *err) {
  for (size_t i = 0; i < x->n_databases; i++) {
    struct database_type d;
    bool found;
    if (!catalog_read_database(c->cs, c->arena, x->databases[i], &d, &found, err)) return false;
    if (found) {
      return error_set(err, ERR_OperationFailed,
                       "can't add shard '%s' because a local database '%s' exists in another %s", x->set.text,
                       x->databases[i], d.primary);
    }
  }
  return true;
}

[[nodiscard]] static bool put_databases(struct commit *c, const struct add *x, struct error *err) {
  for (size_t i = 0; i < x->n_databases; i++) {
    struct database_type d = {
        .name = x->databases[i], .primary = x->id, .version = {.timestamp = c->now, .last_mod = 1}};
    uuid_new(d.version.uuid);
    if (!commit_put(c, "config.databases", database_type_doc(c->arena, &d), err) ||
        !commit_placement(c, d.name, NULL, &d.primary, 1, err)) {
      return false;
    }
  }
  return true;
}

[[nodiscard]] static bool commit_add(struct commit *c, void *args, struct error *err) {
  struct add *x = args;
  struct shard_type s;
  bool found;
  x->overtaken = false;
  if (!look_for_existing(c->cs, c->arena, x, err)) return false;
  if (x->existing) return true;
  if (!catalog_read_shard(c->cs, c->arena, x->id, &s, &found, err)) return false;
  if (found) return error_set(err, ERR_IllegalOperation, "A shard named '%s' exists already: %s", x->id, s.host);
  if (!check_databases(c, x, err)) return false;
  x->overtaken = x->drops != c->cs->database_drops;
  if (x->overtaken) return true;
  s = (struct shard_type){.name = x->id, .host = x->set.host_string, .topology_time = c->now};
  bson_t *details = ARENA_BCON(c->arena, "name", BCON_UTF8(s.name), "host", BCON_UTF8(s.host));
  return commit_put(c, "config.shards", shard_type_doc(c->arena, &s), err) && put_databases(c, x, err) &&
         commit_log(c, "addShard", "", details, err);
}

// A dropDatabase sends its records only to the registered shards, so each drop before the commit requires another copy.
[[nodiscard]] static bool copy_and_commit(struct operation *op, struct config_server *cs, struct add *x,
                                          struct error *err) {
  static const char *const namespaces[] = {"config.shards", "config.databases"};
  for (int i = 0; i < MAX_COPIES; i++) {
    x->drops = cs->database_drops;
    if (!give_retry_records(op, cs, x, err) || !commit_run(op, cs, namespaces, 2, commit_add, x, err)) return false;
    if (!x->overtaken) return true;
  }
  return error_set(err, ERR_ConflictingOperationInProgress,
                   "Cannot add '%s' while databases are dropped continuously. Try again later", x->set.text);
}

[[nodiscard]] static bool add(struct request *r, struct add *x, struct error *err) {
  struct config_server *cs = config_of(r);
  struct operation *op = r->op;
  if (!setup_wait(op, cs, err) || !look_for_repetition(op, cs, x, err)) return false;
  if (x->existing) return true;
  if (!await_primary(op, cs, x, err)) return false;
  x->id = x->name ? x->name : x->set.set_name;
  if (strcmp(x->id, "config") == 0) {
    return error_set(err, ERR_BadValue, "use of shard replica set with name 'config' is not allowed");
  }
  if (!find_databases(op, cs, x, err) || !adopt_stream_options(op, cs, x, err) || !give_identity(op, cs, x, err))
    return false;
  give_stream_options(op, cs, x);
  if (!copy_and_commit(op, cs, x, err)) return false;
  if (!x->existing) log_info("SHARDING", "Added shard", "shardId:s host:s", x->id, x->set.host_string);
  return true;
}

bool config_add_shard(struct request *r, bson_t *reply, struct error *err) {
  struct add x = {.name = doc_str(r->body, "name", NULL), .unless_removed = doc_bool(r->body, "unlessRemoved", false)};
  if (x.name && !*x.name) return error_set(err, ERR_BadValue, "shard name cannot be empty");
  if (!shard_candidate_parse(r->op->arena, r->coll, &x.set, err) || !add(r, &x, err)) return false;
  bson_append_utf8(reply, "shardAdded", -1, x.existing ? x.existing : x.id, -1);
  balancer_wake(config_of(r)->balancer);
  return true;
}
