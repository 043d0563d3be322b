// What monitoring and shells ask of every daemon, where the answer follows from the design or from its connections.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/pool.h"
#include "common/net/process_commands.h"
#include "common/net/remote_internal.h"

// --- cluster parameters: those of MongoDB's that describe what this cluster does; none can be set ---

static void append_change_streams(bson_t *parameter) {
  bson_t images;
  BSON_APPEND_DOCUMENT_BEGIN(parameter, "preAndPostImages", &images);
  BSON_APPEND_UTF8(&images, "expireAfterSeconds", "off"); // they are kept as long as the log
  bson_append_document_end(parameter, &images);
}

static void append_max_time(bson_t *parameter) {
  BSON_APPEND_INT64(parameter, "readOperations", 0);
}

static const struct {
  const char *name;
  void (*append)(bson_t *parameter);
} parameters[] = {{"changeStreamOptions", append_change_streams}, {"defaultMaxTimeMS", append_max_time}};

// name NULL: all.
static bool append_parameters(const char *name, uint32_t *n, bson_t *list, struct error *err) {
  uint32_t before = *n;
  for (size_t i = 0; i < sizeof parameters / sizeof *parameters; i++) {
    char text[16];
    const char *key;
    bson_t one;
    if (name && strcmp(name, parameters[i].name) != 0) continue;
    size_t len = bson_uint32_to_string((*n)++, &key, text, sizeof text);
    bson_append_document_begin(list, key, (int)len, &one);
    BSON_APPEND_UTF8(&one, "_id", parameters[i].name);
    BSON_APPEND_TIMESTAMP(&one, "clusterParameterTime", 0, 0);
    parameters[i].append(&one);
    bson_append_document_end(list, &one);
  }
  return *n > before || error_set(err, ERR_NoSuchKey, "Unknown server parameter: %s", name);
}

static bool wrong_parameter_type(struct error *err) {
  return error_set(err, ERR_TypeMismatch,
                   "BSON field 'getClusterParameter.getClusterParameter' is the wrong type, expected types 'string' or "
                   "an array of them");
}

static bool get_cluster_parameter_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first, one;
  bson_t *list = arena_bson(r->op->arena);
  uint32_t n = 0;
  if (BSON_ITER_HOLDS_UTF8(&it)) {
    const char *name = bson_iter_utf8(&it, NULL);
    if (!append_parameters(strcmp(name, "*") ? name : NULL, &n, list, err)) return false;
  } else if (!BSON_ITER_HOLDS_ARRAY(&it)) {
    return wrong_parameter_type(err);
  } else {
    for (bool more = bson_iter_recurse(&it, &one); more && bson_iter_next(&one);) {
      if (!BSON_ITER_HOLDS_UTF8(&one)) return wrong_parameter_type(err);
      if (!append_parameters(bson_iter_utf8(&one, NULL), &n, list, err)) return false;
    }
    if (!n)
      return error_set(err, ERR_BadValue,
                       "Must supply at least one cluster server parameter name to "
                       "getClusterParameter");
  }
  BSON_APPEND_ARRAY(reply, "clusterParameters", list);
  return true;
}

// --- plans are chosen by rule and kept nowhere ---

static bool plan_cache_clear_run(struct request *r, bson_t *reply, struct error *err) {
  return request_needs_collection(r, err);
}

// Every daemon takes texts in UTF-8; there are no scripts that could see others.
static bool features_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t js;
  bson_oid_t id;
  bson_oid_init(&id, NULL);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "js", &js);
  BSON_APPEND_BOOL(&js, "utf8", true);
  bson_append_document_end(reply, &js);
  BSON_APPEND_INT32(reply, "oidMachine", id.bytes[4] << 16 | id.bytes[5] << 8 | id.bytes[6]);
  return true;
}

const struct command monitor_commands[] = {
    {"features", NULL, CMD_ANY_STATE | CMD_READ, features_run, "what older shells ask"},
    {"getClusterParameter", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, get_cluster_parameter_run,
     "settings of the whole cluster"},
    {"planCacheClear", NULL, CMD_READ, plan_cache_clear_run, "nothing to do: plans are not cached"},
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
  BSON_APPEND_INT32(reply, "numClientConnections", 0); // of MongoDB's older kind of pools
  BSON_APPEND_INT32(reply, "numAScopedConnections", 0);
  append_counts(&sums.total, true, reply);
  BSON_APPEND_DOCUMENT(reply, "hosts", &hosts);
  bson_destroy(&hosts);
}

// --- getDiagnosticData: of now, nothing is kept ---

static void append_sample(struct request *r, struct dispatcher *d, const char *section, const char *command,
                          bson_t *data) {
  bson_t *body = arena_bson(r->op->arena), *answer = arena_bson(r->op->arena), part, sample;
  struct error ignored;
  BSON_APPEND_INT32(body, command, 1);
  BSON_APPEND_DOCUMENT_BEGIN(data, section, &part);
  BSON_APPEND_DATE_TIME(&part, "start", clock_wall_ms());
  BSON_APPEND_DOCUMENT_BEGIN(&part, command, &sample);
  BSON_APPEND_DATE_TIME(&sample, "start", clock_wall_ms());
  // Without a set there is no replSetGetStatus, for one.
  if (dispatch_local(d, r->op, "admin", body, answer, &ignored)) bson_concat(&sample, answer);
  BSON_APPEND_DATE_TIME(&sample, "end", clock_wall_ms());
  bson_append_document_end(&part, &sample);
  BSON_APPEND_DATE_TIME(&part, "end", clock_wall_ms());
  bson_append_document_end(data, &part);
}

void diagnostic_data_append(struct request *r, struct dispatcher *d, const char *role, const char *command,
                            bson_t *reply) {
  bson_t data;
  BSON_APPEND_DOCUMENT_BEGIN(reply, "data", &data);
  BSON_APPEND_DATE_TIME(&data, "start", clock_wall_ms());
  append_sample(r, d, role, command, &data);
  append_sample(r, d, "common", "serverStatus", &data);
  BSON_APPEND_DATE_TIME(&data, "end", clock_wall_ms());
  bson_append_document_end(reply, &data);
}
