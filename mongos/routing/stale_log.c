#include "mongos/routing/stale_log.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/writes/write_error.h"

enum {
  KEPT_RECORDS = 128,
  MAX_AWAITED = 64, // their outcomes can arrive at once, and must fit into the ring
  WINDOW_MS = 1000,
  RECORDS_PER_WINDOW = 10,
  VISIBLE_AFTER_MS = 500, // lets the live view report the migration that caused a rejection first
  MAX_OPEN_MS = 2000,
};

// A record is open while its request runs, and it then collects the shards of the retry.
struct record {
  bson_t *fields;
  bson_t *retried_on; // an array of shard names
  int64_t created_ms; // in loop time
  uint64_t operation; // the id of the request's operation, or 0 if the record is closed
  uintptr_t request;  // distinguishes the request from others that the router runs in the same operation
};

struct stale_log {
  struct loop *loop;
  struct record records[KEPT_RECORDS]; // a ring, indexed by id
  struct record awaited[MAX_AWAITED];  // the copies of the records with `waiting`, while their requests run
  int64_t next_id;
  size_t open; // in both arrays
  int64_t window_end_ms, in_window, omitted;
};

struct stale_log *stale_log_new(struct loop *l) {
  struct stale_log *log = object_new(sizeof *log);
  log->loop = l;
  log->next_id = clock_wall_ms(); // records are rarer than milliseconds, so no earlier process has used this id
  return log;
}

static void close_record(struct stale_log *log, struct record *x) {
  if (x->operation) log->open--;
  x->operation = 0;
}

static void clear_record(struct stale_log *log, struct record *x) {
  close_record(log, x);
  bson_destroy(x->fields);
  bson_destroy(x->retried_on);
}

void stale_log_free(struct stale_log *log) {
  if (!log) return;
  for (size_t i = 0; i < KEPT_RECORDS; i++) clear_record(log, &log->records[i]);
  for (size_t i = 0; i < MAX_AWAITED; i++) clear_record(log, &log->awaited[i]);
  free(log);
}

static struct record *add_record(struct stale_log *log) {
  int64_t id = log->next_id++;
  struct record *x = &log->records[id % KEPT_RECORDS];
  clear_record(log, x);
  *x = (struct record){.fields = BCON_NEW("id", BCON_INT64(id), "time", BCON_INT64(clock_wall_ms())),
                       .created_ms = loop_now_ms(log->loop)};
  return x;
}

// --- the rate limit ---

static void report_omitted(struct operation *op, void *arg) {
  struct stale_log *log = arg;
  struct error ignored;
  (void)op_sleep(op, WINDOW_MS, &ignored);
  log_info("SHARDING", "Omitted further StaleConfig and StaleDbVersion errors from the log", "count:l", log->omitted);
  BSON_APPEND_INT64(add_record(log)->fields, "omitted", log->omitted);
  log->omitted = 0;
}

static bool admit(struct stale_log *log) {
  int64_t now = loop_now_ms(log->loop);
  if (now >= log->window_end_ms) {
    log->window_end_ms = now + WINDOW_MS;
    log->in_window = 0;
  }
  if (log->in_window++ < RECORDS_PER_WINDOW) return true;
  if (log->omitted++ == 0) (void)operation_start(log->loop, "staleLog", report_omitted, log);
  return false;
}

// --- a rejection ---

struct versions {
  const char *sent, *wanted; // NULL if unknown
};

static const char *placement_text(struct arena *a, const struct chunk_version *v) {
  if (chunk_version_is_unsharded(v)) return "UNSHARDED";
  if (chunk_version_is_ignored(v)) return "IGNORED";
  return arena_printf(a, "%u|%u", v->major, v->minor);
}

// The numbers of a version start again if a namespace is recreated, so only the timestamps tell such versions apart.
static void add_timestamps(struct arena *a, struct versions *v, uint64_t sent, uint64_t wanted) {
  if (!sent || !wanted || sent == wanted) return;
  v->sent = arena_printf(a, "%s@%u.%u", v->sent, (uint32_t)(sent >> 32), (uint32_t)sent);
  v->wanted = arena_printf(a, "%s@%u.%u", v->wanted, (uint32_t)(wanted >> 32), (uint32_t)wanted);
}

static struct versions collection_versions(struct arena *a, const struct target *t, const bson_t *details) {
  struct versions v = {0};
  struct chunk_version wanted;
  bson_t doc;
  if (!t->versioned) return v;
  v.sent = placement_text(a, &t->version);
  if (!doc_doc(details, "vWanted", &doc) || !chunk_version_parse(&doc, &wanted, NULL)) return v;
  v.wanted = placement_text(a, &wanted);
  add_timestamps(a, &v, t->version.timestamp, wanted.timestamp);
  return v;
}

static struct versions database_versions(struct arena *a, const bson_t *details) {
  struct versions v = {0};
  struct database_version sent, wanted;
  bson_t doc;
  if (!doc_doc(details, "vReceived", &doc) || !database_version_parse(&doc, &sent, NULL)) return v;
  v.sent = arena_printf(a, "%d", sent.last_mod);
  if (!doc_doc(details, "vWanted", &doc) || !database_version_parse(&doc, &wanted, NULL)) return v;
  v.wanted = arena_printf(a, "%d", wanted.last_mod);
  if (memcmp(sent.uuid, wanted.uuid, sizeof sent.uuid) != 0) add_timestamps(a, &v, sent.timestamp, wanted.timestamp);
  return v;
}

static uint64_t operation_of(const struct request *r) {
  const struct operation *op = r->op;
  while (op->parent) op = op->parent;
  return op->id;
}

static const char *namespace_of(const struct request *r, const struct shard_call *call) {
  if (call->target.routing) return call->target.routing->ns;
  if (r->ns) return r->ns;
  return call->db ? call->db : r->db;
}

static void record_rejection(struct stale_log *log, const struct request *r, const struct shard_call *call,
                             const struct error *err) {
  if (!admit(log)) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  char buffer[24];
  const bson_t *details = err->extra ? err->extra : arena_bson(a);
  const char *error = error_code_name(err->code, buffer), *ns = doc_str(details, "ns", namespace_of(r, call));
  const char *shard = call->target.shard ? call->target.shard : "config";
  struct versions v =
      err->code == ERR_StaleDbVersion ? database_versions(a, details) : collection_versions(a, &call->target, details);
  log_info("SHARDING", "A shard rejected a stale version",
           "error:s command:s namespace:s shard:s routerVersion:s shardVersion:s reason:s", error, r->name, ns, shard,
           v.sent, v.wanted, err->message);
  struct record *x = add_record(log);
  BCON_APPEND(x->fields, "error", BCON_UTF8(error), "command", BCON_UTF8(r->name), "ns", BCON_UTF8(ns), "shard",
              BCON_UTF8(shard), "reason", BCON_UTF8(err->message));
  if (v.sent) BSON_APPEND_UTF8(x->fields, "sent", v.sent);
  if (v.wanted) BSON_APPEND_UTF8(x->fields, "wanted", v.wanted);
  x->retried_on = bson_new();
  x->operation = operation_of(r);
  x->request = (uintptr_t)r;
  log->open++;
}

// A shard repeats the error for each remaining statement of a batch, which counts as one rejection.
static void check_write_errors(struct stale_log *log, const struct request *r, const struct shard_call *call) {
  bson_t errors, entry;
  bson_iter_t it;
  if (!doc_doc(call->reply, "writeErrors", &errors) || !bson_iter_init(&it, &errors)) return;
  while (bson_iter_next(&it)) {
    iter_doc(&entry, &it);
    if (!error_is_stale((int32_t)doc_i64(&entry, "code", 0))) continue;
    struct error err;
    int64_t index;
    write_error_parse(r->op->arena, &entry, &index, &err);
    record_rejection(log, r, call, &err);
    return;
  }
}

void stale_log_call_ends(struct stale_log *log, const struct request *r, const struct shard_call *call,
                         enum call_kind kind) {
  if (call->ok && kind == CALL_WRITE) check_write_errors(log, r, call);
  if (!call->ok && error_is_stale(call->err.code)) record_rejection(log, r, call, &call->err);
}

// --- the retry ---

static void add_retry(struct record *x, const struct target *target) {
  bson_iter_t it;
  if (target->routing && strcmp(target->routing->ns, doc_str(x->fields, "ns", "")) != 0) return;
  if (!bson_iter_init(&it, x->retried_on)) return;
  while (bson_iter_next(&it))
    if (!strcmp(bson_iter_utf8(&it, NULL), target->shard)) return;
  struct bson_array shards = bson_array_resume(x->retried_on);
  bson_array_add_str(&shards, target->shard);
}

// The ring can overwrite the record before its request ends, so the outcome is collected in a copy.
static void await_outcome(struct stale_log *log, const struct record *x) {
  struct record *copy = log->awaited;
  while (copy < log->awaited + MAX_AWAITED && copy->operation) copy++;
  if (copy == log->awaited + MAX_AWAITED) return;
  clear_record(log, copy);
  *copy = *x;
  copy->fields = bson_copy(x->fields);
  copy->retried_on = bson_new();
  log->open++;
}

static void record_outcome(struct stale_log *log, const struct record *awaited) {
  struct record *x = add_record(log);
  int64_t id = doc_i64(x->fields, "id", 0);
  bson_reinit(x->fields);
  BCON_APPEND(x->fields, "id", BCON_INT64(id), "outcomeOf", BCON_INT64(doc_i64(awaited->fields, "id", 0)), "afterMs",
              BCON_INT64(x->created_ms - awaited->created_ms));
  bson_copy_to_excluding_noinit(awaited->fields, x->fields, "id", NULL);
  x->retried_on = bson_copy(awaited->retried_on);
}

static void close_if_old(struct stale_log *log, struct record *x) {
  if (!x->operation || loop_now_ms(log->loop) - x->created_ms <= MAX_OPEN_MS) return;
  if (bson_empty(x->retried_on)) {
    await_outcome(log, x);
    BSON_APPEND_BOOL(x->fields, "waiting", true);
  }
  close_record(log, x);
}

void stale_log_call_begins(struct stale_log *log, const struct request *r, const struct target *target) {
  if (!log->open || !target->shard || !(target->versioned || target->db_versioned)) return;
  uint64_t operation = operation_of(r);
  for (struct record *x = log->records; x < log->records + KEPT_RECORDS; x++) {
    if (x->operation == operation) add_retry(x, target);
    close_if_old(log, x);
  }
  for (struct record *x = log->awaited; x < log->awaited + MAX_AWAITED; x++)
    if (x->operation == operation) add_retry(x, target);
}

// Closes the record and returns true if it belongs to the request.
static bool close_with_request(struct stale_log *log, struct record *x, const struct request *r, uint64_t operation,
                               const struct error *err) {
  char buffer[24];
  if (x->operation != operation || (!r->conn && x->request != (uintptr_t)r)) return false;
  if (err && r->conn) BCON_APPEND(x->fields, "failure", BCON_UTF8(error_code_name(err->code, buffer)));
  close_record(log, x);
  return true;
}

void stale_log_request_ends(struct stale_log *log, const struct request *r, const struct error *err) {
  if (!log->open) return;
  uint64_t operation = operation_of(r);
  for (struct record *x = log->records; x < log->records + KEPT_RECORDS; x++)
    (void)close_with_request(log, x, r, operation, err);
  for (struct record *x = log->awaited; x < log->awaited + MAX_AWAITED; x++)
    if (close_with_request(log, x, r, operation, err)) record_outcome(log, x);
}

void stale_log_append(struct stale_log *log, int64_t after, bson_t *array) {
  struct bson_array entries = {.bson = array};
  for (int64_t id = log->next_id - KEPT_RECORDS; id < log->next_id; id++) {
    struct record *x = &log->records[id % KEPT_RECORDS];
    if (!x->fields || id <= after) continue;
    close_if_old(log, x);
    if (x->operation || loop_now_ms(log->loop) - x->created_ms < VISIBLE_AFTER_MS) return;
    bson_t entry;
    bson_array_begin_doc(&entries, &entry);
    (void)bson_concat(&entry, x->fields);
    if (x->retried_on) BSON_APPEND_ARRAY(&entry, "retriedOn", x->retried_on);
    bson_array_end_doc(&entries, &entry);
  }
}
