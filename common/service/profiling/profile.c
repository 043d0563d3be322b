#include "common/service/profiling/profile.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "common/base/clock.h"
#include "common/base/log_levels.h"
#include "common/bson/doc.h"
#include "common/service/profiling/profiler.h"
#include "common/service/profiling/query_stats.h"

void profile_init(struct profile *p, bool routes) {
  *p = (struct profile){
      .slow_ms = 100, .sample_rate = 1, .since_us = clock_mono_us(), .routes = routes, .profiler = profiler_new()};
}

void profile_configure(struct profile *p, const struct options *o, const int64_t *query_stats_rate) {
  p->slow_ms = options_int(o, "slowms", p->slow_ms);
  p->sample_rate = strtod(options_string(o, "slowOpSampleRate", "1"), NULL);
  p->default_level = (int)options_int(o, "profile", PROFILE_OFF);
  p->queries = query_stats_new(query_stats_rate, !p->routes);
}

void profile_free(struct profile *p) {
  top_free(p->top);
  profiler_free(p->profiler);
  query_stats_free(p->queries);
  query_counters_free(&p->counters);
}

static enum command_family family_of(const struct command *c) {
  if (command_is(c, TRAIT_QUERIES) || command_counter(c) == COUNTER_GETMORE) return FAMILY_READ;
  return command_is(c, TRAIT_WRITES_DOCUMENTS) ? FAMILY_WRITE : FAMILY_COMMAND;
}

void profile_begin(struct profile *p, const struct command *c) {
  p->families[family_of(c)].running++;
}

// Adds the request's effort to the totals. A nested command, such as that of a $lookup or a view, counts toward the
// command that ran it.
static void count_effort(struct profile *p, const struct request *r) {
  struct effort *outer = operation_effort(r->op), *to = outer ? outer : &p->effort;
  to->keys += r->effort.keys;
  to->docs += r->effort.docs;
  to->yields += r->effort.yields;
  to->sorted |= r->effort.sorted;
  if (r->conn) p->sorted += r->effort.sorted;
  if (r->conn) to->returned += r->effort.returned;
}

void profile_end(struct profile *p, const struct request *r, int64_t micros, const bson_t *reply, bool ok) {
  enum command_family f = family_of(r->command);
  p->families[f].running--;
  p->families[f].ops++;
  p->families[f].micros += micros;
  // A transaction accumulates the time of all its commands, and counts as one operation when it ends.
  if (r->autocommit_given && r->conn) {
    p->families[FAMILY_TRANSACTION].micros += micros;
    p->families[FAMILY_TRANSACTION].ops +=
        (r->command->flags & (CMD_ENDS_TRANSACTION | CMD_INTERNAL)) == CMD_ENDS_TRANSACTION;
  }
  p->failed += !ok;
  if (p->top) top_count(p->top, r, micros);
  count_effort(p, r);
  if (!r->conn) return;
  query_counters_note_command(&p->counters, r, reply, ok);
  if (ok && !p->routes && f == FAMILY_WRITE) outcome_add(&p->documents, r, reply);
  if (p->queries) query_stats_count(p->queries, r, micros, reply);
}

// --- the log ---

void request_note_plan(struct request *r, const char *plan) {
  size_t len = strlen(r->plans);
  if (!len && memccpy(r->plans, plan, 0, sizeof r->plans)) return;
  if (len && strstr(r->plans, plan)) return;
  int n = snprintf(r->plans + len, sizeof r->plans - len, "%s%s", len ? ", " : "", plan);
  if (len + (size_t)n >= sizeof r->plans) memcpy(r->plans + sizeof r->plans - 4, "...", 4);
}

void request_note_shard(struct request *r, const void *shard) {
  size_t i = 0;
  while (i < r->n_shards && i < REQUEST_SHARDS && r->shards[i] != shard) i++;
  if (i < r->n_shards) return;
  if (i < REQUEST_SHARDS) r->shards[i] = shard;
  r->n_shards = i + 1;
}

static bool is_slow(const struct profile *p, int64_t micros) {
  return micros / 1000 >= p->slow_ms &&
         (p->sample_rate >= 1 || (double)(random_u64() >> 11) * 0x1p-53 < p->sample_rate);
}

// Returns the profiler of a database, or NULL if it has none. The default level applies from a database's first use.
static struct profiled *profiled_database(const struct profile *p, const struct request *r) {
  struct profiled *db = profiler_find(p->profiler, r->db);
  if (db || p->default_level == PROFILE_OFF || !r->conn) return db;
  db = profiler_get(p->profiler, r->db);
  profiled_set_level(db, p->default_level);
  return db;
}

void profile_log(const struct profile *p, const struct request *r, int64_t micros, const bson_t *reply,
                 const struct error *err) {
  struct profiled *db = profiled_database(p, r);
  int level = db && r->conn ? db->level : PROFILE_OFF;
  bool filtered = db && db->filter, slow = is_slow(p, micros);
  bool verbose = log_level_in_force(LOG_COMPONENT_COMMAND) > 0 && !(r->command->flags & CMD_INTERNAL);
  if (!slow && !filtered && !verbose && level != PROFILE_ALL) return;
  bson_t report = BSON_INITIALIZER;
  report_command(r, micros, reply, err, &report);
  if (filtered) slow = profiled_matches(db, &report);
  if (slow || verbose) report_log(r, &report);
  // Do not profile a getMore on system.profile. A cursor that tails it would otherwise read its own reports forever.
  bool follows = !strcmp(doc_str(r->body, "collection", ""), PROFILE_COLLECTION);
  if (!follows && (level == PROFILE_ALL || (level == PROFILE_SLOW && slow))) profiled_add(db, &report);
  bson_destroy(&report);
}

// --- the command ---

[[nodiscard]] static bool number_field(const bson_t *body, const char *name, double *out, struct error *err) {
  bson_iter_t it;
  if (!doc_get(body, name, &it)) return true;
  if (!iter_is_number(&it))
    return error_set(err, ERR_TypeMismatch,
                     "BSON field 'profile.%s' is the wrong type, expected types '[long, decimal, double, int]'", name);
  *out = doc_double(body, name, 0);
  return true;
}

[[nodiscard]] static bool check_level(double level, bool routes, struct error *err) {
  if (routes && level != 0 && level != -1)
    return error_set(err, ERR_BadValue,
                     "Profiling is not permitted on mongoS: the 'profile' field should be 0 to change 'slowms', "
                     "'sampleRate', or 'filter' settings for logging, or -1 to view current values");
  return true;
}

[[nodiscard]] static bool set_filter(struct profile *p, const struct request *r, struct error *err) {
  bson_iter_t it;
  if (!doc_get(r->body, "filter", &it)) return true;
  bool unset = !strcmp(doc_str(r->body, "filter", ""), "unset");
  if (!unset && !BSON_ITER_HOLDS_DOCUMENT(&it))
    return error_set(err, ERR_BadValue, "Expected an object, or the string 'unset'.");
  const bson_t *filter = ITER_DOC(&it);
  return report_check_filter(filter, err) &&
         profiled_set_filter(profiler_get(p->profiler, r->db), unset ? NULL : filter, err);
}

bool profile_set(struct profile *p, const struct request *r, bson_t *reply, struct error *err) {
  double level = 0, slow_ms = (double)p->slow_ms, rate = p->sample_rate;
  if (!number_field(r->body, "profile", &level, err) || !number_field(r->body, "slowms", &slow_ms, err) ||
      !number_field(r->body, "sampleRate", &rate, err) || !check_level(level, p->routes, err))
    return false;
  if (!(rate >= 0 && rate <= 1))
    return error_set(err, ERR_BadValue, "'sampleRate' must be between 0.0 and 1.0 inclusive");
  if (!(slow_ms >= INT32_MIN && slow_ms <= INT32_MAX))
    return error_set(err, ERR_BadValue, "'slowms' must be a 32-bit number");
  const struct profiled *was = profiled_database(p, r);
  BSON_APPEND_INT32(reply, "was", was ? was->level : PROFILE_OFF);
  BSON_APPEND_INT32(reply, "slowms", (int32_t)p->slow_ms);
  BSON_APPEND_DOUBLE(reply, "sampleRate", p->sample_rate);
  if (was && was->filter) profiled_append_filter(was, reply);
  if (!(level >= PROFILE_OFF && level <= PROFILE_ALL)) return true; // any other level only queries the settings
  if (!set_filter(p, r, err)) return false;
  if (was || level != PROFILE_OFF) profiled_set_level(profiler_get(p->profiler, r->db), (int)level);
  p->slow_ms = (int64_t)slow_ms;
  p->sample_rate = rate;
  return true;
}

// --- serverStatus ---

static void append_clients(const char *name, int64_t readers, int64_t writers, bson_t *lock) {
  bson_t *doc = DOC_BEGIN(lock, name);
  doc_append_num(doc, "total", readers + writers);
  doc_append_num(doc, "readers", readers);
  doc_append_num(doc, "writers", writers);
  bson_append_document_end(lock, doc);
}

void profile_append_metrics(const struct profile *p, bson_t *metrics) {
  const struct outcome *d = &p->documents;
  if (p->queries) query_stats_append_status(p->queries, metrics);
  query_counters_append_sections(&p->counters, p->routes, metrics);
  bson_t part;
  BSON_APPEND_DOCUMENT_BEGIN(metrics, "operation", &part);
  query_counters_append_operation(&p->counters, p->routes, &part);
  if (!p->routes) BSON_APPEND_INT64(&part, "scanAndOrder", p->sorted);
  bson_append_document_end(metrics, &part);
  if (p->routes) return;
  BCON_APPEND(metrics, "document", "{", "deleted", BCON_INT64(d->deleted), "inserted",
              BCON_INT64(d->inserted + d->upserted), "returned", BCON_INT64(p->effort.returned), "updated",
              BCON_INT64(d->modified), "}");
  BSON_APPEND_DOCUMENT_BEGIN(metrics, "queryExecutor", &part);
  BCON_APPEND(&part, "scanned", BCON_INT64(p->effort.keys), "scannedObjects", BCON_INT64(p->effort.docs));
  query_counters_append_scans(&p->counters, &part);
  bson_append_document_end(metrics, &part);
}

static void append_resources(bson_t *reply) {
  struct rusage u;
  if (getrusage(RUSAGE_SELF, &u) != 0) return;
  bson_t *doc = DOC_BEGIN(reply, "extra_info");
  BSON_APPEND_INT64(doc, "user_time_us", u.ru_utime.tv_sec * 1000000 + u.ru_utime.tv_usec);
  BSON_APPEND_INT64(doc, "system_time_us", u.ru_stime.tv_sec * 1000000 + u.ru_stime.tv_usec);
  BSON_APPEND_INT64(doc, "maximum_resident_set_kb", u.ru_maxrss);
  BSON_APPEND_INT64(doc, "input_blocks", u.ru_inblock);
  BSON_APPEND_INT64(doc, "output_blocks", u.ru_oublock);
  BSON_APPEND_INT64(doc, "page_reclaims", u.ru_minflt);
  BSON_APPEND_INT64(doc, "page_faults", u.ru_majflt);
  BSON_APPEND_INT64(doc, "voluntary_context_switches", u.ru_nvcsw);
  BSON_APPEND_INT64(doc, "involuntary_context_switches", u.ru_nivcsw);
  bson_append_document_end(reply, doc);
}

void profile_append_status(const struct profile *p, bson_t *reply) {
  static const char *const names[COMMAND_FAMILIES] = {"reads", "writes", "commands", "transactions"};
  static const char *const never[] = {"regular", "warning", "msg", "tripwire", "rollovers"};
  bson_t doc;
  append_resources(reply);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "asserts", &doc);
  for (size_t i = 0; i < sizeof never / sizeof *never; i++) BSON_APPEND_INT32(&doc, never[i], 0);
  doc_append_num(&doc, "user", p->failed);
  bson_append_document_end(reply, &doc);
  // There is no global lock, so its queue is always empty.
  BSON_APPEND_DOCUMENT_BEGIN(reply, "globalLock", &doc);
  BSON_APPEND_INT64(&doc, "totalTime", clock_mono_us() - p->since_us);
  append_clients("currentQueue", 0, 0, &doc);
  append_clients("activeClients", p->families[FAMILY_READ].running, p->families[FAMILY_WRITE].running, &doc);
  bson_append_document_end(reply, &doc);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "opLatencies", &doc);
  for (int i = 0; i < COMMAND_FAMILIES; i++) {
    BCON_APPEND(&doc, BCON_UTF8(names[i]), "{", "latency", BCON_INT64(p->families[i].micros), "ops",
                BCON_INT64(p->families[i].ops), "}");
  }
  bson_append_document_end(reply, &doc);
}
