#include "mongos/routing/stale_log.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "mongos/writes/write_error.h"

enum { WINDOW_MS = 1000, LINES_PER_WINDOW = 10 };

// --- the rate limit ---

static int64_t window_end_ms, in_window, omitted;

static void report_omitted(struct operation *op, void *arg) {
  (void)op_sleep(op, WINDOW_MS, NULL);
  log_info("SHARDING", "Omitted further StaleConfig and StaleDbVersion errors from the log", "count:l", omitted);
  omitted = 0;
}

static bool admit(struct loop *l) {
  int64_t now = loop_now_ms(l);
  if (now >= window_end_ms) {
    window_end_ms = now + WINDOW_MS;
    in_window = 0;
  }
  if (in_window++ < LINES_PER_WINDOW) return true;
  if (omitted++ == 0) (void)operation_start(l, "staleLog", report_omitted, NULL);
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

static const char *namespace_of(const struct request *r, const struct shard_call *call) {
  if (call->target.routing) return call->target.routing->ns;
  if (r->ns) return r->ns;
  return call->db ? call->db : r->db;
}

static void record_rejection(struct operation *op, const struct request *r, const struct shard_call *call,
                             const struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  char buffer[24];
  const bson_t *details = err->extra ? err->extra : arena_bson(a);
  const char *error = error_code_name(err->code, buffer), *ns = doc_str(details, "ns", namespace_of(r, call));
  const char *shard = call->target.shard ? call->target.shard : "config";
  struct versions v =
      err->code == ERR_StaleDbVersion ? database_versions(a, details) : collection_versions(a, &call->target, details);
  if (admit(op->loop))
    log_info("SHARDING", "A shard rejected a stale version",
             "error:s command:s namespace:s shard:s routerVersion:s shardVersion:s reason:s", error, r->name, ns, shard,
             v.sent, v.wanted, err->message);
  bson_t *stale = ARENA_BCON(a, "ns", BCON_UTF8(ns), "shard", BCON_UTF8(shard), "reason", BCON_UTF8(err->message));
  if (v.sent) BSON_APPEND_UTF8(stale, "sent", v.sent);
  if (v.wanted) BSON_APPEND_UTF8(stale, "wanted", v.wanted);
  if (call->host) trace_explain_refusal(op, call->host, err->code, stale);
}

// A shard repeats the error for each remaining statement of a batch, which counts as one rejection.
static void check_write_errors(struct operation *op, const struct request *r, const struct shard_call *call) {
  for (bson_iter_t it = doc_children(call->reply, "writeErrors"); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    if (!error_is_stale((int32_t)doc_i64(entry, "code", 0))) continue;
    struct error err;
    int64_t index;
    write_error_parse(r->op->arena, entry, &index, &err);
    record_rejection(op, r, call, &err);
    return;
  }
}

void stale_log_call_ends(struct operation *op, const struct request *r, const struct shard_call *call,
                         enum call_kind kind) {
  if (call->ok && kind == CALL_WRITE) check_write_errors(op, r, call);
  if (!call->ok && error_is_stale(call->err.code)) record_rejection(op, r, call, &call->err);
}

// --- the chunk of a rejected request ---

static bool lacks_chunk(const struct trace_step *s) {
  return s->stale && !doc_has(s->stale, "chunk");
}

bool stale_log_lacks_chunk(const struct operation *op) {
  const struct trace *t = op ? operation_trace(op) : NULL;
  for (size_t i = 0; t && t->remarkable && i < t->done.n; i++)
    if (lacks_chunk(&t->done.at[i])) return true;
  return false;
}

void stale_log_note_chunk(struct operation *op, const struct chunk *c) {
  if (!stale_log_lacks_chunk(op)) return;
  struct trace *t = operation_trace(op);
  for (struct trace_step *s = t->done.at; s < t->done.at + t->done.n; s++) {
    if (!lacks_chunk(s) || !strcmp(doc_str(s->stale, "shard", ""), c->shard)) continue;
    bson_t *stale = ARENA_BCON(t->arena, "chunk", BCON_INT64(stale_log_chunk_id(c->min)));
    (void)bson_concat(stale, s->stale);
    s->stale = stale;
  }
}

uint32_t stale_log_chunk_id(struct key min) {
  return fnv1a_32(min.data, min.len);
}
