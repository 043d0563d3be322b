// See sampler.h.
#include "mongos/analysis/sampler.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/ddl/ddl.h"

#define ANALYZERS "queryAnalyzers"

enum {
  PLACES = 10000,
  MOST_RATE = 50,         // the highest number of samples per second
  SAMPLE_BYTES = 8 << 10, // larger queries are not sampled
  PENDING_BYTES = 8 << 20,
  LIFE_MS = 7 * 24 * 3600 * 1000,
  EXPIRY_MS = 3600 * 1000, // the interval at which expired samples are removed
};

struct sampled { // the state of one sampled collection
  uint8_t uuid[16];
  double rate, credit; // samples per second, and the number that may be taken now
  int64_t credit_us;
  uint32_t place; // the last slot that was filled
};

struct sampler {
  struct router *rt;
  struct map *active;        // ns -> struct sampled *
  struct bson_array pending; // the update statements that will store the samples
  // `storing` makes a flush wait for an earlier one, so that its caller finds all samples. `loading` keeps older
  // settings from replacing newer ones.
  struct mutex storing, loading;
  int64_t reads, writes, expired_ms;
};

struct sampler *sampler_new(struct router *rt) {
  struct sampler *s = object_new(sizeof *s);
  *s = (struct sampler){.rt = rt, .active = map_new(), .pending = {.bson = bson_new()}};
  return s;
}

void sampler_free(struct sampler *s) {
  if (!s) return;
  map_free(s->active, free);
  bson_destroy(s->pending.bson);
  free(s);
}

void sampler_append_status(const struct sampler *s, bson_t *reply) {
  BCON_APPEND(reply, ANALYZERS, "{", "activeCollections", BCON_INT64((int64_t)map_count(s->active)),
              "totalSampledReadsCount", BCON_INT64(s->reads), "totalSampledWritesCount", BCON_INT64(s->writes), "}");
}

// --- taking samples ---

// Spends a credit and queues the sample. Returns false if the sample is dropped instead.
static bool add(struct sampler *s, struct sampled *c, const struct request *r, bson_t *cmd) {
  uint8_t id[16];
  c->credit--;
  doc_append_field(cmd, NULL, r->body, "collation");
  doc_append_field(cmd, NULL, r->body, "let");
  if (cmd->len > SAMPLE_BYTES || s->pending.bytes > PENDING_BYTES ||
      !doc_nests_within(bson_get_data(cmd), cmd->len, DOC_MAX_STORED_DEPTH - 1))
    return false;
  c->place = (c->place + 1) % PLACES;
  memcpy(id, c->uuid, sizeof id);
  memcpy(id + sizeof id - sizeof c->place, &c->place, sizeof c->place);
  bson_t *statement = arena_bson(r->op->arena), sample;
  BCON_APPEND(statement, "q", "{", "_id", BCON_BIN(BSON_SUBTYPE_UUID, id, 16), "}", "upsert", BCON_BOOL(true));
  BSON_APPEND_DOCUMENT_BEGIN(statement, "u", &sample);
  BSON_APPEND_UTF8(&sample, "ns", r->ns);
  doc_append_uuid(&sample, "collectionUuid", c->uuid);
  BSON_APPEND_UTF8(&sample, "cmdName", r->command->name);
  BSON_APPEND_DOCUMENT(&sample, "cmd", cmd);
  BSON_APPEND_DATE_TIME(&sample, "expireAt", clock_wall_ms() + LIFE_MS);
  bson_append_document_end(statement, &sample);
  bson_array_add(&s->pending, statement);
  return true;
}

// Only the first statement can be the command's own. Any others are joins.
static bool append_filter(void *cmd, const struct statement *s) {
  if (s->method < METHOD_LOOKUP) BSON_APPEND_DOCUMENT(cmd, "filter", statement_target_filter(s));
  return false;
}

static void take_read(struct sampler *s, struct sampled *c, const struct request *r) {
  bson_t *cmd = arena_bson(r->op->arena);
  (void)statements_of_command(&(struct sent_command){r->op->arena, r->command->name, r->db, r->ns, r->body},
                              append_filter, cmd);
  if (bson_empty(cmd)) BSON_APPEND_DOCUMENT(cmd, "filter", arena_bson(r->op->arena));
  s->reads += add(s, c, r, cmd);
}

static void take_statements(struct sampler *s, struct sampled *c, const struct request *r, enum write_kind kind) {
  const char *list = write_statements_field(kind);
  struct documents all;
  struct error ignored;
  bson_t statement;
  if (!request_documents(r, list, &all, &ignored)) return;
  while (c->credit >= 1 && documents_next(&all, &statement)) {
    bson_t *cmd = ARENA_BCON(r->op->arena, BCON_UTF8(r->command->name), BCON_UTF8(r->coll), BCON_UTF8(list), "[",
                             BCON_DOCUMENT(&statement), "]");
    s->writes += add(s, c, r, cmd);
  }
}

static void take_modify(struct sampler *s, struct sampled *c, const struct request *r) {
  const char *const fields[] = {r->name, "query", "sort", "remove", "update", "arrayFilters", "upsert", "new"};
  bson_t *cmd = arena_bson(r->op->arena);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) doc_append_field(cmd, NULL, r->body, fields[i]);
  s->writes += add(s, c, r, cmd);
}

void sampler_take(struct sampler *s, const struct request *r) {
  struct sampled *c = map_count(s->active) && r->conn && r->ns ? map_gets(s->active, r->ns) : NULL;
  if (!c) return;
  int64_t now = clock_mono_us();
  c->credit = fmin(fmax(c->rate, 1), c->credit + c->rate * (double)(now - c->credit_us) / 1e6);
  c->credit_us = now;
  const char *name = r->command->name;
  if (c->credit < 1) return;
  if (!strcmp(name, "update") || !strcmp(name, "delete"))
    take_statements(s, c, r, *name == 'u' ? WRITE_UPDATE : WRITE_DELETE);
  else if (!strcmp(name, "findAndModify"))
    take_modify(s, c, r);
  else if (STRING_IS_ONE_OF(name, "find", "aggregate", "count", "distinct"))
    take_read(s, c, r);
}

// --- the config servers ---

bool sampler_flush(struct operation *op, struct sampler *s, struct error *err) {
  if (!mutex_lock(op, &s->storing, err)) return false;
  bson_t *statements = s->pending.bson;
  s->pending = (struct bson_array){.bson = bson_new()};
  bool ok = bson_empty(statements) || own_command(op, s->rt, "config",
                                                  BCON_NEW("update", SAMPLED_QUERIES, "updates", BCON_ARRAY(statements),
                                                           "ordered", BCON_BOOL(false)),
                                                  err);
  bson_destroy(statements);
  mutex_unlock(&s->storing);
  return ok;
}

// Deletes the matching documents of a config collection. Destroys `filter`, which must come from BCON_NEW().
[[nodiscard]] static bool delete_all(struct operation *op, struct sampler *s, const char *collection, bson_t *filter,
                                     struct error *err) {
  bson_t *body = BCON_NEW("delete", BCON_UTF8(collection), "deletes", "[", "{", "q", BCON_DOCUMENT(filter), "limit",
                          BCON_INT32(0), "}", "]");
  bson_destroy(filter);
  return own_command(op, s->rt, "config", body, err) != NULL;
}

static bool is_on(const bson_t *analyzer) {
  return !strcmp(doc_str(analyzer, "mode", ""), "full");
}

static void take_settings(struct sampler *s, const bson_t *const *analyzers, size_t n) {
  struct map *active = map_new();
  for (size_t i = 0; i < n; i++) {
    if (!is_on(analyzers[i])) continue;
    const char *ns = doc_str(analyzers[i], "_id", "");
    struct sampled *c = map_removes(s->active, ns);
    if (!c) {
      c = object_new(sizeof *c);
      c->place = (uint32_t)(random_u64() % PLACES);
    }
    (void)doc_uuid(analyzers[i], "collUuid", c->uuid);
    c->rate = fmin(doc_double(analyzers[i], "samplesPerSecond", 0), MOST_RATE);
    free(map_puts(active, ns, c));
  }
  map_free(s->active, free);
  s->active = active;
}

[[nodiscard]] static bool load(struct operation *op, struct sampler *s, const bson_t ***analyzers, size_t *n,
                               struct error *err) {
  if (!mutex_lock(op, &s->loading, err)) return false;
  bool ok = catalog_find(op, s->rt->config, ANALYZERS, arena_bson(op->arena), NULL, 0, analyzers, n, err);
  if (ok) take_settings(s, *analyzers, *n);
  mutex_unlock(&s->loading);
  return ok;
}

[[nodiscard]] static bool forget_if_dropped(struct operation *op, struct sampler *s, const bson_t *analyzer,
                                            struct error *err) {
  const char *ns = doc_str(analyzer, "_id", "");
  struct subject now;
  uint8_t uuid[16];
  if (!doc_uuid(analyzer, "collUuid", uuid) || !strchr(ns, '.')) return true;
  bool there = subject_find(op, s->rt, ns, &now, err);
  if (there && !memcmp(uuid, now.uuid, sizeof uuid)) return true;
  if (!there && err->code != ERR_NamespaceNotFound && err->code != ERR_CommandNotSupportedOnView) return false;
  const struct sampled *c = map_gets(s->active, ns);
  if (c && !memcmp(uuid, c->uuid, sizeof uuid)) free(map_removes(s->active, ns));
  return delete_all(op, s, SAMPLED_QUERIES, BCON_NEW("collectionUuid", BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16)), err) &&
         delete_all(op, s, ANALYZERS, BCON_NEW("_id", BCON_UTF8(ns), "collUuid", BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16)),
                    err);
}

void sampler_tick(struct operation *op, struct sampler *s) {
  struct error err = {0};
  const bson_t **analyzers;
  size_t n = 0;
  bool ok = sampler_flush(op, s, &err) && load(op, s, &analyzers, &n, &err);
  bool expires = ok && n && clock_wall_ms() - s->expired_ms > EXPIRY_MS;
  if (expires) {
    s->expired_ms = clock_wall_ms();
    ok = delete_all(op, s, SAMPLED_QUERIES, BCON_NEW("expireAt", "{", "$lt", BCON_DATE_TIME(s->expired_ms), "}"), &err);
  }
  for (size_t i = 0; ok && i < n; i++)
    if (expires || is_on(analyzers[i])) ok = forget_if_dropped(op, s, analyzers[i], &err);
  if (!ok) log_debug("QUERY", "Failed to update the sampled queries", "error:e", &err);
}

// --- commands ---

[[nodiscard]] static bool check_configuration(const bson_t *body, struct error *err) {
  const char *mode = doc_str(body, "mode", "");
  double rate = doc_double(body, "samplesPerSecond", 0);
  if (!strcmp(mode, "off"))
    return !doc_has(body, "samplesPerSecond") ||
           error_set(err, ERR_InvalidOptions, "the mode \"off\" takes no 'samplesPerSecond'");
  if (!is_on(body)) return error_set(err, ERR_BadValue, "'mode' is \"full\" or \"off\", not '%s'", mode);
  return (rate > 0 && rate <= MOST_RATE) ||
         error_set(err, ERR_InvalidOptions, "'samplesPerSecond' must be greater than 0, and at most %d", MOST_RATE);
}

static bson_t *configuration_of(struct arena *a, const bson_t *doc) {
  bson_t *out = arena_bson(a);
  doc_append_field(out, NULL, doc, "mode");
  if (is_on(doc)) BSON_APPEND_DOUBLE(out, "samplesPerSecond", doc_double(doc, "samplesPerSecond", 0));
  return out;
}

bool run_configure_analyzer(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  const char *ns, *db, *coll;
  struct subject c;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !check_configuration(r->body, err) ||
      !subject_find(r->op, rt, ns, &c, err))
    return false;
  bson_t *set = configuration_of(a, r->body);
  BSON_APPEND_DOCUMENT(reply, "newConfiguration", set);
  doc_append_uuid(set, "collUuid", c.uuid);
  bson_append_date_time(set, is_on(set) ? "startTime" : "stopTime", -1, clock_wall_ms());
  bson_t *body = BCON_NEW("findAndModify", ANALYZERS, "query", "{", "_id", BCON_UTF8(ns), "}", "update", "{", "$set",
                          BCON_DOCUMENT(set), "}", "upsert", BCON_BOOL(is_on(set)));
  const bson_t *answer = own_command(r->op, rt, "config", body, err), **analyzers;
  if (!answer) return false;
  const bson_t *old = part_at(a, answer, "value");
  if (is_on(old) || (is_on(set) && !bson_empty(old)))
    BSON_APPEND_DOCUMENT(reply, "oldConfiguration", configuration_of(a, old));
  size_t n;
  return load(r->op, rt->sampler, &analyzers, &n, err);
}

bool sampled_queries(struct request *r, const bson_value_t *argument, const bson_t ***docs, size_t *n,
                     struct error *err) {
  enum { NO_OBJECT = 6876000 };
  struct router *rt = router_of(r);
  bson_t *filter = arena_bson(r->op->arena);
  bson_iter_t ns;
  if (argument->value_type != BSON_TYPE_DOCUMENT)
    return error_set(err, NO_OBJECT, "$listSampledQueries must take a nested object");
  if (doc_get(VALUE_DOC(argument), "namespace", &ns)) {
    if (!BSON_ITER_HOLDS_UTF8(&ns))
      return error_set(err, ERR_TypeMismatch, "'namespace' of $listSampledQueries must be a string");
    doc_append_iter(filter, "ns", &ns);
  }
  return sampler_flush(r->op, rt->sampler, err) &&
         catalog_find(r->op, rt->config, SAMPLED_QUERIES, filter, NULL, 0, docs, n, err);
}
