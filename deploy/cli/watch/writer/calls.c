// The writer's connections. They are those of an ordinary client, so every injected fault affects them.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/writer/internal.h"

enum { CATALOG_MS = 5000 };

// A login applies to one connection, so each concurrent call needs its own pool.
struct router_link {
  struct remotes *remotes;
  bool busy;
  struct router_link *next;
};

static struct router_link *idle_link(struct watch_writer *w, struct loop *l) {
  struct router_link **at = &w->links;
  while (*at && (*at)->busy) at = &(*at)->next;
  if (*at) return *at;
  *at = arena_zalloc(w->feed->arena, sizeof **at);
  (*at)->remotes = remotes_new(l, "shardlet watch");
  return *at;
}

static bool check_write_reply(const bson_t *reply, struct error *err) {
  bson_t errors, failure;
  bool failed = doc_doc(reply, "writeConcernError", &failure) ||
                (doc_doc(reply, "writeErrors", &errors) && doc_doc(&errors, "0", &failure));
  return !failed || error_set(err, (int32_t)doc_i64(&failure, "code", 0), "%s", doc_str(&failure, "errmsg", ""));
}

const bson_t *writer_call(struct operation *op, struct watch_writer *w, const char *db, const bson_t *body,
                          int64_t timeout_ms, struct error *err) {
  struct remote_command command = {.db = db, .body = body, .timeout_ms = timeout_ms};
  // Docker can give the address of a stopped router to a shard's member, which would accept the inserts of all shards.
  if (!w->feed->connected) {
    (void)error_set(err, ERR_HostUnreachable, "No router is available");
    return NULL;
  }
  struct router_link *link = idle_link(w, op->loop);
  const bson_t *reply;
  link->busy = true;
  bool ok = feed_call(op, w->feed, link->remotes, &command, &reply, err) && check_write_reply(reply, err);
  link->busy = false;
  return ok ? reply : NULL;
}

const bson_t *writer_find(struct operation *op, struct watch_writer *w, const char *collection, const bson_t *filter) {
  bson_t *body = arena_bson(op->arena);
  struct error ignored;
  BCON_APPEND(body, "find", BCON_UTF8(collection), "filter", BCON_DOCUMENT(filter), "batchSize", BCON_INT32(INT32_MAX),
              "singleBatch", BCON_BOOL(true), "$readPreference", "{", "mode", "primaryPreferred", "}");
  return writer_call(op, w, "config", body, CATALOG_MS, &ignored);
}

void watch_writer_leave_router(struct watch_writer *w, const char *host) {
  w->progress.router_changed_ms = clock_mono_ms();
  for (struct router_link *link = w->links; link; link = link->next) {
    remotes_interrupt(link->remotes, host, true);
    remotes_forget(link->remotes, host);
  }
}

void writer_close_links(struct watch_writer *w) {
  for (; w->links; w->links = w->links->next) remotes_close(w->links->remotes);
}

// A driver would hide a retryable error. A router's failure to find a primary would blame the shard for the router's
// own fault.
void writer_report_error(struct arena *a, const struct watch_writer *w, const struct error *err, int32_t *previous) {
  if (!w->out || w->stopping || err->code == *previous || error_is_retriable(err->code)) return;
  if (err->code == ERR_FailedToSatisfyReadPreference && observer_fault_text(a, w->feed->picture)) return;
  *previous = err->code;
  bson_t *fields = arena_bson(a);
  BSON_APPEND_INT32(fields, "code", err->code);
  output_event(w->out, "error", fields, "A write failed and is retried. %s", error_text(err, a));
}
