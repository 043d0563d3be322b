#include "common/service/profiling/query_counters.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/pipeline/pipeline.h"
#include "common/service/profiling/profiler.h"

void query_counters_free(struct query_counters *c) {
  map_free(c->stages, free);
}

// A count without a filter reads only the collection's statistics.
static bool counts_all(const struct request *r) {
  bson_t filter;
  return !strcmp(r->command->name, "count") && (!doc_doc(r->body, "query", &filter) || bson_empty(&filter));
}

// Returns true during an explain with the verbosity queryPlanner. `r` describes the explained command, so the explain
// itself must be found through the operation.
static bool only_plans(const struct request *r) {
  const struct request *sent = operation_command(r->op).request;
  return sent && !strcmp(sent->command->name, "explain") &&
         !strcmp(doc_str(sent->body, "verbosity", ""), "queryPlanner");
}

void query_counters_note_scan(struct query_counters *c, const struct request *r) {
  if (command_counter(r->command) == COUNTER_GETMORE || counts_all(r) || only_plans(r)) return;
  c->scans.total++;
  c->scans.tailable += doc_bool(r->body, "tailable", false);
}

// --- stages ---

static void count_stages(struct query_counters *c, const bson_t *holder, const char *field);

static void count_stage(struct query_counters *c, const bson_iter_t *stage) {
  const char *name = bson_iter_key(stage);
  if (!pipeline_knows_stage(name)) return;
  if (!c->stages) c->stages = map_new();
  int64_t *count = map_gets(c->stages, name);
  if (!count) {
    count = object_new(sizeof *count);
    (void)map_puts(c->stages, name, count);
  }
  ++*count;
  bool is_facet = !strcmp(name, "$facet");
  if (!BSON_ITER_HOLDS_DOCUMENT(stage) ||
      (!is_facet && strcmp(name, "$lookup") != 0 && strcmp(name, "$unionWith") != 0))
    return;
  const bson_t *spec = ITER_DOC(stage);
  count_stages(c, spec, is_facet ? NULL : "pipeline");
}

// Counts the pipeline in a field, or those in all fields if `field` is NULL.
static void count_stages(struct query_counters *c, const bson_t *holder, const char *field) {
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(holder); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_ARRAY(&it) || (field && strcmp(bson_iter_key(&it), field) != 0)) continue;
    for (bson_iter_t element = iter_children(&it); bson_iter_next(&element);)
      if (BSON_ITER_HOLDS_DOCUMENT(&element) && bson_iter_recurse(&element, &stage) && bson_iter_next(&stage))
        count_stage(c, &stage);
  }
}

// --- commands ---

static void count_error(struct query_counters *c, int64_t code) {
  c->write_conflicts += code == ERR_WriteConflict;
  c->expired += code == ERR_MaxTimeMSExpired;
  c->disconnected += code == ERR_ClientDisconnect;
  c->too_large += code == ERR_TransactionTooLargeForCache;
}

void query_counters_note_command(struct query_counters *c, const struct request *r, const bson_t *reply, bool ok) {
  bson_t error, info;
  if (!ok) {
    count_error(c, doc_i64(reply, "code", 0));
  } else if (r->command->flags & (CMD_WRITE | CMD_ENDS_TRANSACTION) && doc_doc(reply, "writeConcernError", &error)) {
    c->concern_timeouts += doc_doc(&error, "errInfo", &info) && doc_bool(&info, "wtimeout", false);
  }
  if (!ok || !command_is(r->command, TRAIT_QUERIES)) return;
  if (!strcmp(r->command->name, "aggregate")) count_stages(c, r->body, "pipeline");
  if (r->coll && !strcmp(r->coll, PROFILE_COLLECTION)) { // it has no plan, because it is kept in memory
    query_counters_note_scan(c, r);
    c->profiler_scans.total++;
    c->profiler_scans.tailable += doc_bool(r->body, "tailable", false);
  }
}

// --- serverStatus ---

void query_counters_append_operation(const struct query_counters *c, bool routes, bson_t *operation) {
  BSON_APPEND_INT64(operation, "killedDueToClientDisconnect", c->disconnected);
  BSON_APPEND_INT64(operation, "killedDueToMaxTimeMSExpired", c->expired);
  if (routes) return;
  BSON_APPEND_INT64(operation, "transactionTooLargeForCacheErrors", c->too_large);
  BSON_APPEND_INT64(operation, "writeConflicts", c->write_conflicts);
}

void query_counters_append_scans(const struct query_counters *c, bson_t *executor) {
  const struct scan_counts *all = &c->scans, *profiler = &c->profiler_scans;
  BCON_APPEND(executor, "collectionScans", "{", "nonTailable", BCON_INT64(all->total - all->tailable), "total",
              BCON_INT64(all->total), "}");
  BCON_APPEND(executor, "profiler", "{", "collectionScans", "{", "nonTailable",
              BCON_INT64(profiler->total - profiler->tailable), "tailable", BCON_INT64(profiler->tailable), "total",
              BCON_INT64(profiler->total), "}", "}");
}

static bool append_stage(void *out, const void *name, size_t len, void *count) {
  return bson_append_int64(out, name, (int)len, *(const int64_t *)count);
}

void query_counters_append_sections(const struct query_counters *c, bool routes, bson_t *metrics) {
  bson_t *stages = DOC_BEGIN(metrics, "aggStageCounters");
  if (c->stages) map_each(c->stages, append_stage, stages);
  bson_append_document_end(metrics, stages);
  if (routes) return;
  BCON_APPEND(metrics, "getLastError", "{", "wtimeouts", BCON_INT64(c->concern_timeouts), "}");
  BCON_APPEND(metrics, "query", "{", "deleteManyCount", BCON_INT64(c->multi_deletes), "updateManyCount",
              BCON_INT64(c->multi_updates), "}");
}
