#include "common/workload/testing/lasting_errors.h"

#include "common/bson/doc_array.h"
#include "common/service/cursors/cursor_id.h"
#include "common/workload/testing/retries.h"
#include "common/workload/testing/tracker.h"
#include "proto/reply.h"

static bool is_get_more(const struct request *r) {
  return command_counter(r->command) == COUNTER_GETMORE;
}

static int32_t code_of(const struct request *r, enum lasting_cause cause) {
  if (!tracker_is_router(process_tracker)) {
    if (cause == LASTING_ABSENCE) return ERR_ClientDisconnect;
    return r->autocommit_given ? ERR_MaxTimeMSExpired : ERR_InterruptedDueToReplStateChange;
  }
  if (r->autocommit_given) return ERR_FailedToSatisfyReadPreference;
  return cause == LASTING_INTERRUPTION || is_get_more(r) ? ERR_HostUnreachable : ERR_FailedToSatisfyReadPreference;
}

static const char *text_of(int32_t code) {
  switch (code) {
  case ERR_MaxTimeMSExpired: return "operation exceeded time limit";
  case ERR_InterruptedDueToReplStateChange: return "operation was interrupted because the primary stepped down";
  case ERR_FailedToSatisfyReadPreference: return "Could not find host matching read preference { mode: \"primary\" }";
  default: return "Connection closed by peer";
  }
}

// Returns NULL if the error has no label.
static const char *label_of(const struct request *r, const struct lasting_error *e, int32_t code) {
  if (code != ERR_HostUnreachable && code != ERR_InterruptedDueToReplStateChange) return NULL;
  if (e->reads_stream) return "ResumableChangeStreamError";
  return retry_class_of(r) == RETRY_BY_DRIVER ? "RetryableWriteError" : NULL;
}

static void inject(const struct request *r, const struct lasting_error *e, struct error *err) {
  int32_t code = code_of(r, e->cause);
  const char *label = label_of(r, e, code);
  error_set(err, code, "%s %s", text_of(code), e->note);
  // An empty list keeps the daemon from adding the label with which it makes withTransaction retry.
  if (label || r->autocommit_given) {
    bson_t *extra = arena_bson(r->op->arena);
    struct bson_array labels = BSON_ARRAY_BEGIN(extra, "errorLabels");
    if (label) bson_array_add_str(&labels, label);
    bson_array_end(extra, &labels);
    (void)error_extra(err, r->op->arena, extra);
  }
  if (is_get_more(r)) process_tracker->host.kill_cursor(r, doc_i64(r->body, r->name, 0));
  if (code == ERR_ClientDisconnect) connection_close(r->conn);
}

bool lasting_error_reject(struct request *r, const struct lasting_error *e, struct error *err) {
  const struct tracker_host *host = &process_tracker->host;
  if (is_command(r, "commitTransaction") && host->transaction_is_open(r)) host->abort_transaction(r);
  inject(r, e, err);
  return false;
}

const struct error *lasting_error_replace(const struct request *r, const struct lasting_error *e, bson_t *reply) {
  struct error *err = arena_zalloc(r->op->arena, sizeof *err);
  int64_t opened = is_get_more(r) ? 0 : cursor_id_of_reply(reply);
  if (opened) process_tracker->host.kill_cursor(r, opened);
  inject(r, e, err);
  reply_error(reply, err);
  return err;
}
