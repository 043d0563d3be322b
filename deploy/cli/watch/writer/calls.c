// The writer's connections. They are those of an ordinary client, so every injected fault affects them.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/writer/internal.h"

enum { CATALOG_MS = 5000 };

const struct daemon_state *writer_recipient(const struct watch_writer *w) {
  const struct feed *f = w->feed;
  return f->plain ? evidence_primary(f->evidence, plain_set_name(f->plain)) : f->evidence->observer;
}

// Returns NULL if there is no recipient.
static const char *recipient_address(const struct watch_writer *w) {
  const struct feed *f = w->feed;
  // Docker can give the address of a stopped router to a shard's member, which would accept the inserts of all shards.
  if (!f->plain) return f->connected ? f->host : NULL;
  const struct daemon_state *primary = writer_recipient(w);
  return primary ? plain_set_address(f->plain, primary->host) : NULL;
}

[[nodiscard]] static bool check_write_reply(const bson_t *reply, struct error *err) {
  bson_t errors, failure;
  bool failed = doc_doc(reply, "writeConcernError", &failure) ||
                (doc_doc(reply, "writeErrors", &errors) && doc_doc(&errors, "0", &failure));
  return !failed || error_set(err, (int32_t)doc_i64(&failure, "code", 0), "%s", doc_str(&failure, "errmsg", ""));
}

const bson_t *writer_call(struct operation *op, struct watch_writer *w, const char *db, const bson_t *body,
                          int64_t timeout_ms, struct error *err) {
  struct remote_command command = {.db = db, .body = body, .timeout_ms = timeout_ms};
  const char *host = recipient_address(w);
  if (!host) return error_null(err, ERR_HostUnreachable, "No %s is available", w->feed->plain ? "primary" : "router");
  const bson_t *reply;
  bool ok = connections_call(op, &w->connections, host, &command, &reply, err) && check_write_reply(reply, err);
  return ok ? reply : NULL;
}

const bson_t *writer_find(struct operation *op, struct watch_writer *w, const char *collection, const bson_t *filter) {
  struct error ignored;
  bson_t *body = ARENA_BCON(op->arena, "find", BCON_UTF8(collection), "filter", BCON_DOCUMENT(filter), "batchSize",
                            BCON_INT32(INT32_MAX), "singleBatch", BCON_BOOL(true), "$readPreference", "{", "mode",
                            "primaryPreferred", "}");
  return writer_call(op, w, "config", body, CATALOG_MS, &ignored);
}

void watch_writer_leave_router(struct watch_writer *w, const char *host) {
  w->progress.router_changed_ms = clock_mono_ms();
  connections_abandon(&w->connections, host);
}

// A driver would hide a retryable error. A router's failure to find a primary would blame the shard for the router's
// own fault.
void writer_report_error(struct arena *a, const struct watch_writer *w, const struct error *err, int32_t *previous) {
  if (!w->out || w->stopping || err->code == *previous || error_is_retriable(err->code)) return;
  if (err->code == ERR_FailedToSatisfyReadPreference && observer_fault_text(a, w->feed->evidence)) return;
  *previous = err->code;
  bson_t *fields = doc_of_int32(a, "code", err->code);
  output_event(w->out, "error", fields, "A write failed and is retried. %s", error_text(err, a));
}
