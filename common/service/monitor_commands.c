// Commands that monitoring tools and shells send to every daemon. Their replies are constant, or depend only on the
// daemon's connections.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/pool.h"
#include "common/service/process_commands.h"
#include "common/net/remote/remote_internal.h"

// --- the plan cache, which does not exist here ---

[[nodiscard]] static bool plan_cache_clear_run(struct request *r, bson_t *reply, struct error *err) {
  return request_needs_collection(r, err);
}

// Implements the `features` command, which always reports that scripts use UTF-8.
[[nodiscard]] static bool features_run(struct request *r, bson_t *reply, struct error *err) {
  bson_oid_t id;
  bson_oid_init(&id, NULL);
  BCON_APPEND(reply, "js", "{", "utf8", BCON_BOOL(true), "}");
  BSON_APPEND_INT64(reply, "oidMachine", id.bytes[4] << 16 | id.bytes[5] << 8 | id.bytes[6]);
  return true;
}

[[nodiscard]] static bool set_feature_version_run(struct request *r, bson_t *reply, struct error *err) {
  enum { INVALID_VERSION = 4926900, NOT_CONFIRMED = 7369100 };
  const char *version;
  if (!request_required_str(r, r->name, &version, err)) return false;
  if (!strcmp(version, "7.0") || !strcmp(version, "7.3"))
    return error_set(err, ERR_CommandNotSupported,
                     "the feature compatibility version %s is not supported: there is no such release to go back to",
                     version);
  if (strcmp(version, "8.0") != 0)
    return error_set(err, INVALID_VERSION, "Invalid feature compatibility version value '%s'; expected '8.0'", version);
  return doc_bool(r->body, "confirm", false) || error_set(err, NOT_CONFIRMED, "%s needs 'confirm: true'", r->name);
}

const struct command monitor_commands[] = {
    {"features", NULL, CMD_ANY_STATE | CMD_READ, features_run, "Returns the features that older shells query."},
    {"setFeatureCompatibilityVersion", NULL, CMD_ADMIN_ONLY | CMD_WRITE, set_feature_version_run,
     "Sets the feature compatibility version. Only 8.0 is accepted."},
    {"planCacheClear", NULL, CMD_READ, plan_cache_clear_run, "Has no effect, because plans are not cached."},
    {0},
};

// --- connPoolStats ---

static void append_counts(const struct pool_counts *c, bool totals, bson_t *out) {
  doc_append_num(out, totals ? "totalInUse" : "inUse", (int64_t)c->busy);
  doc_append_num(out, totals ? "totalAvailable" : "available", (int64_t)c->idle);
  doc_append_num(out, totals ? "totalCreated" : "created", (int64_t)c->created);
  doc_append_num(out, totals ? "totalRefreshing" : "refreshing", (int64_t)c->opening);
}

struct pool_sums {
  struct pool_counts total;
  bson_t *hosts;
};

static bool add_pool(void *ctx, const void *key, size_t len, void *value) {
  struct pool_sums *s = ctx;
  struct pool_counts c = pool_counts(value);
  bson_t host;
  s->total.busy += c.busy;
  s->total.idle += c.idle;
  s->total.created += c.created;
  s->total.opening += c.opening;
  bson_append_document_begin(s->hosts, key, (int)len, &host);
  append_counts(&c, false, &host);
  bson_append_document_end(s->hosts, &host);
  return true;
}

void conn_pool_stats_append(const struct remotes *r, bson_t *reply) {
  bson_t hosts = BSON_INITIALIZER;
  struct pool_sums sums = {.hosts = &hosts};
  map_each(r->pools, add_pool, &sums);
  BSON_APPEND_INT32(reply, "numClientConnections", 0); // counts MongoDB's legacy connection pools
  BSON_APPEND_INT32(reply, "numAScopedConnections", 0);
  append_counts(&sums.total, true, reply);
  BSON_APPEND_DOCUMENT(reply, "hosts", &hosts);
  bson_destroy(&hosts);
}

// --- getDiagnosticData, which reports the current state because no history is kept ---

// Appends the reply of a command, and omits it if the command fails. For example, replSetGetStatus fails on a member
// that belongs to no replica set yet.
static void append_sample(struct request *r, struct dispatcher *d, const char *name, const char *db, const bson_t *body,
                          bson_t *section) {
  bson_t *answer = arena_bson(r->op->arena), sample;
  struct error ignored;
  BSON_APPEND_DOCUMENT_BEGIN(section, name, &sample);
  BSON_APPEND_DATE_TIME(&sample, "start", clock_wall_ms());
  if (dispatch_local(d, r->op, db, body, answer, &ignored)) bson_concat(&sample, answer);
  BSON_APPEND_DATE_TIME(&sample, "end", clock_wall_ms());
  bson_append_document_end(section, &sample);
}

static void append_section(struct request *r, struct dispatcher *d, const char *name, const char *command,
                           bson_t *data) {
  bson_t *body = arena_bson(r->op->arena), section;
  BSON_APPEND_INT32(body, command, 1);
  BSON_APPEND_DOCUMENT_BEGIN(data, name, &section);
  BSON_APPEND_DATE_TIME(&section, "start", clock_wall_ms());
  append_sample(r, d, command, "admin", body, &section);
  if (!strcmp(name, "shard")) {
    bson_reinit(body);
    BSON_APPEND_UTF8(body, "collStats", "oplog.rs");
    append_sample(r, d, "local.oplog.rs.stats", "local", body, &section);
  }
  BSON_APPEND_DATE_TIME(&section, "end", clock_wall_ms());
  bson_append_document_end(data, &section);
}

void diagnostic_data_append(struct request *r, struct dispatcher *d, bool member, bson_t *reply) {
  bson_t *data = DOC_BEGIN(reply, "data");
  BSON_APPEND_DATE_TIME(data, "start", clock_wall_ms());
  if (member) append_section(r, d, "shard", "replSetGetStatus", data);
  append_section(r, d, "router", "connPoolStats", data);
  append_section(r, d, "common", "serverStatus", data);
  BSON_APPEND_DATE_TIME(data, "end", clock_wall_ms());
  bson_append_document_end(reply, data);
}
