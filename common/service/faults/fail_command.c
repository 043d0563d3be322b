#include "common/service/faults/fail_command.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/net/server/daemon_stream.h"
#include "common/service/faults/fault_records.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/transaction_protocol.h"
#include "common/service/streams/output.h"

#define BEFORE_COMMIT "failBeforeCommitExceptionCode"

static const enum fail_point points[] = {FAIL_failCommand, FAIL_failGetMoreAfterCursorCheckout,
                                         FAIL_onPrimaryTransactionalWrite};
enum { POINTS = sizeof points / sizeof *points };

// MongoDB tests only whether the field is present.
static bool fails_all(const bson_t *data) {
  return doc_has(data, "failAllCommands");
}

static bool names_command(enum fail_point point, const bson_t *data, const struct request *r) {
  const struct command *c = r->command;
  if (point == FAIL_failGetMoreAfterCursorCheckout) return strcmp(c->name, "getMore") == 0;
  if (point == FAIL_onPrimaryTransactionalWrite)
    return c->flags & CMD_WRITE && r->has_txn_number && !r->autocommit_given;
  // The commands that end a fault must keep working.
  if (!strcmp(c->name, "configureFailPoint")) return false;
  if (fails_all(data)) return strcmp(c->name, "shardletFault") != 0;
  for (bson_iter_t it = doc_children(data, "failCommands"); bson_iter_next(&it);) {
    const char *name = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
    if (strcmp(name, c->name) == 0 || (c->alias != NULL && strcmp(name, c->alias) == 0)) return true;
  }
  return false;
}

static bool has_application(const struct request *r, const char *name) {
  const char *own = client_application(r);
  return own != NULL && strcmp(own, name) == 0;
}

// Returns true for the probes and repairs of the launcher, the command line and the live view.
static bool is_from_tool(const struct request *r) {
  return r->op->control || (client_is_daemon(r) && has_application(r, "shardlet"));
}

// MongoDB's failCommand spares the commands of other daemons by default.
static bool names_client(enum fail_point point, const bson_t *data, const struct request *r) {
  bool internal = client_is_daemon(r) || connection_is_daemon_stream(r->conn);
  if (internal && !doc_bool(data, "failInternalCommands", point != FAIL_failCommand)) return false;
  const char *name = doc_str(data, "appName", NULL);
  return name ? has_application(r, name) : !is_from_tool(r);
}

static bool names_namespace(const bson_t *data, const struct request *r) {
  const char *wanted = doc_str(data, "namespace", NULL);
  if (wanted == NULL) return true;
  const char *coll = r->coll ? r->coll : doc_str(r->body, "collection", NULL); // getMore names it in this field
  // Commands such as shardCollection take a whole namespace in place of a collection's name.
  if (coll != NULL && strcmp(r->db, "admin") == 0 && strcmp(wanted, coll) == 0) return true;
  return strcmp(wanted, coll ? arena_printf(r->op->arena, "%s.%s", r->db, coll) : r->db) == 0;
}

// A fail point with `times` can end between two probes of an observer, so its last firing gets records.
static bool fires(enum fail_point point) {
  if (point != FAIL_failCommand) return fail_point_fires(point);
  bson_t *before = bson_new();
  fail_command_append_state(before);
  bool has_fired = fail_point_fires(point), has_ended = !fail_point_data(point);
  (has_ended ? fault_record : bson_destroy)(before);
  if (has_ended) fault_record_field("failCommand", fail_command_append_state);
  return has_fired;
}

// Counts the command if it matches the fail point's data, and returns whether it must fail.
static bool strikes(enum fail_point point, const bson_t *data, const struct request *r) {
  return r->conn != NULL && r->command != NULL && names_command(point, data, r) && names_client(point, data, r) &&
         names_namespace(data, r) && fires(point);
}

// Returns true if the fail point injects a conflict into a commit or an abort. Nothing was committed, so the driver may
// retry the whole transaction. After a real conflict, that is not certain (see transaction_error_label()).
static bool undoes_commit(const struct request *r, int32_t code) {
  static const struct command statement = {.flags = CMD_TRANSACTION};
  return r->command->flags & CMD_ENDS_TRANSACTION && !error_is_retriable(code) &&
         transaction_error_label(&statement, code) != NULL;
}

[[nodiscard]] static bool fail(const struct request *r, enum fail_point point, const bson_t *data, int32_t code,
                               struct error *err) {
  bson_iter_t labels;
  error_set(err, code, "Failing command via 'failCommand' failpoint");
  if (point == FAIL_failGetMoreAfterCursorCheckout) return stream_label_error(err, r->op->arena);
  bool given = doc_get(data, "errorLabels", &labels);
  if (!given && !undoes_commit(r, err->code)) return false;
  bson_t *extra = arena_bson(r->op->arena), list;
  if (given) {
    doc_append_iter(extra, "errorLabels", &labels);
  } else {
    bson_append_array_begin(extra, "errorLabels", -1, &list);
    bson_append_utf8(&list, "0", 1, "TransientTransactionError", -1);
    bson_append_array_end(extra, &list);
  }
  return error_extra(err, r->op->arena, extra);
}

static bool comes_after(enum fail_point point, const bson_t *data) {
  return point == FAIL_onPrimaryTransactionalWrite ? !doc_has(data, BEFORE_COMMIT) : doc_has(data, "writeConcernError");
}

[[nodiscard]] static bool apply_before(enum fail_point point, struct request *r, struct error *err) {
  const bson_t *data = fail_point_data(point);
  if (data == NULL || comes_after(point, data) || !strikes(point, data, r)) return true;
  bool write = point == FAIL_onPrimaryTransactionalWrite;
  data = doc_copy(r->op->arena, data); // the fail point may be reconfigured while the command is blocked
  WAITING(r->op, hold, NULL, .detail = fail_point_name(point));
  if (doc_bool(data, "blockConnection", false) && !op_sleep(r->op, doc_i64(data, "blockTimeMS", 0), err)) return false;
  if (doc_bool(data, "closeConnection", write)) {
    connection_close(r->conn);
    return error_set(err, ERR_ClientDisconnect,
                     "Failing command via 'failCommand' failpoint: the connection is closed");
  }
  int32_t code = (int32_t)doc_i64(data, write ? BEFORE_COMMIT : "errorCode", 0);
  return code == 0 || fail(r, point, data, code, err);
}

bool fail_command_before(struct request *r, struct error *err) {
  if (!test_commands_enabled()) return true;
  for (size_t i = 0; i < POINTS; i++)
    if (!apply_before(points[i], r, err)) return false;
  return true;
}

// A retry that is answered from the session's records writes nothing, so it does not count.
static bool after_write(const bson_t *data, struct request *r, const bson_t *reply) {
  if (doc_has(reply, "retriedStmtIds") || doc_has(reply, "retriedStmtId") ||
      !strikes(FAIL_onPrimaryTransactionalWrite, data, r) || !doc_bool(data, "closeConnection", true))
    return true;
  connection_close(r->conn);
  return false;
}

static bool apply_after(enum fail_point point, struct request *r, bson_t *reply) {
  const bson_t *data = fail_point_data(point);
  bson_t concern;
  if (data == NULL || !comes_after(point, data)) return true;
  if (point == FAIL_onPrimaryTransactionalWrite) return after_write(data, r, reply);
  if (!doc_doc(data, "writeConcernError", &concern) || doc_has(reply, "writeConcernError") || !strikes(point, data, r))
    return true;
  bson_append_document(reply, "writeConcernError", -1, &concern);
  doc_append_field(reply, NULL, data, "errorLabels");
  return true;
}

bool fail_command_after(struct request *r, bson_t *reply) {
  if (!test_commands_enabled()) return true;
  for (size_t i = 0; i < POINTS; i++)
    if (!apply_after(points[i], r, reply)) return false;
  return true;
}

static void append_command_names(const bson_t *data, bson_t *out) {
  struct array_reader given = array_at(data, "failCommands");
  struct bson_array names = BSON_ARRAY_BEGIN(out, "commands");
  for (const char *name; array_next_str(&given, &name);) bson_array_add_str(&names, name);
  bson_array_end(out, &names);
}

void fail_command_append_state(bson_t *reply) {
  const bson_t *data = fail_point_data(FAIL_failCommand);
  if (!data) return;
  const char *application = doc_str(data, "appName", NULL), *ns = doc_str(data, "namespace", NULL);
  double probability = fail_point_probability(FAIL_failCommand);
  bson_t *out = DOC_BEGIN(reply, "failCommand");
  if (fails_all(data))
    BSON_APPEND_BOOL(out, "all", true);
  else
    append_command_names(data, out);
  if (application) BSON_APPEND_UTF8(out, "appName", application);
  if (ns) BSON_APPEND_UTF8(out, "namespace", ns);
  if (doc_i64(data, "errorCode", 0)) doc_append_num(out, "errorCode", doc_i64(data, "errorCode", 0));
  if (doc_bool(data, "closeConnection", false)) BSON_APPEND_BOOL(out, "closeConnection", true);
  if (doc_bool(data, "blockConnection", false)) doc_append_num(out, "blockTimeMS", doc_i64(data, "blockTimeMS", 0));
  if (probability < 1) BSON_APPEND_DOUBLE(out, "activationProbability", probability);
  bson_append_document_end(reply, out);
}
