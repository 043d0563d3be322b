#include "common/tools/tracker/lasting_errors.h"

#include "common/bson/doc_array.h"
#include "common/service/cursors/cursor_id.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/tracker/retries.h"
#include "common/tools/tracker/tracker.h"
#include "proto/reply.h"

static int32_t code_of(const struct request *r, enum lasting_cause cause) {
  if (cause == LASTING_TIMEOUT) return ERR_MaxTimeMSExpired;
  if (!tracker_is_router(process_tracker)) {
    if (cause == LASTING_ABSENCE) return ERR_ClientDisconnect;
    return r->autocommit_given ? ERR_MaxTimeMSExpired : ERR_InterruptedDueToReplStateChange;
  }
  if (r->autocommit_given) return ERR_FailedToSatisfyReadPreference;
  return cause == LASTING_INTERRUPTION || request_is_get_more(r) ? ERR_HostUnreachable
                                                                 : ERR_FailedToSatisfyReadPreference;
}

static const char *text_of(int32_t code) {
  switch (code) {
  case ERR_MaxTimeMSExpired: return "operation exceeded time limit";
  // If the message contains "interrupted", the Node.js driver ends a cursor's stream without any error or resumption.
  case ERR_InterruptedDueToReplStateChange: return "the primary stepped down during the operation";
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
  if (request_is_get_more(r)) process_tracker->host.kill_cursor(r, doc_i64(r->body, r->name, 0));
  if (code == ERR_ClientDisconnect) connection_close(r->conn);
}

bool lasting_error_reject(struct request *r, const struct lasting_error *e, struct error *err) {
  const struct tracker_host *host = &process_tracker->host;
  if (is_command(r, "commitTransaction") && host->transaction_is_open(r)) host->abort_transaction(r);
  inject(r, e, err);
  return false;
}

// Returns false if MongoDB's router fails the whole command instead of its statements.
static bool reply_with_write_errors(const struct request *r, const struct error *err, bson_t *reply) {
  enum { MAX_WRITE_ERRORS = 10000 }; // keeps the reply below the size limit
  enum write_kind kind = is_command(r, "insert") ? WRITE_INSERT : is_command(r, "update") ? WRITE_UPDATE : WRITE_DELETE;
  struct documents statements;
  struct error ignored;
  if (err->code != ERR_FailedToSatisfyReadPreference || r->autocommit_given ||
      !is_command(r, write_command_name(kind)) ||
      !request_documents(r, write_statements_field(kind), &statements, &ignored) || statements.count > MAX_WRITE_ERRORS)
    return false;
  uint32_t n = doc_bool(r->body, "ordered", true) ? 1 : (uint32_t)statements.count;
  bson_t errors;
  bson_reinit(reply);
  BSON_APPEND_INT32(reply, "n", 0);
  if (kind == WRITE_UPDATE) BSON_APPEND_INT32(reply, "nModified", 0);
  BSON_APPEND_ARRAY_BEGIN(reply, "writeErrors", &errors);
  for (uint32_t i = 0; i < n; i++) reply_append_write_error(&errors, i, (int32_t)i, err);
  bson_append_array_end(reply, &errors);
  reply_ok(reply);
  return true;
}

const struct error *lasting_error_replace(const struct request *r, const struct lasting_error *e, bson_t *reply) {
  struct error *err = arena_zalloc(r->op->arena, sizeof *err);
  int64_t opened = request_is_get_more(r) ? 0 : cursor_id_of_reply(reply);
  if (opened) process_tracker->host.kill_cursor(r, opened);
  inject(r, e, err);
  if (!reply_with_write_errors(r, err, reply)) reply_error(reply, err);
  return err;
}
