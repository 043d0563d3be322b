// configureFailPoint: {configureFailPoint: "failCommand", mode, data: {failCommands, appName, errorCode, errorLabels,
// closeConnection, blockConnection, blockTimeMS, writeConcernError}}. failGetMoreAfterCursorCheckout is the same for
// the getMores of change streams, with the labels that their errors have.
#include "mongos/diagnostics/fail_command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/profiling/client.h"
#include "common/net/requests/transaction_protocol.h"
#include "common/net/streams/output.h"

struct fail_command {
  int64_t skip, times; // matching commands that still pass; that still fail (INT64_MAX: all)
  int64_t entered;
  bool in_streams; // failGetMoreAfterCursorCheckout
  bson_t *data;
};

void fail_command_free(struct fail_command *f) {
  if (f == NULL) return;
  bson_destroy(f->data);
  free(f);
}

static bool names_command(const struct fail_command *f, const struct command *c) {
  const bson_t *data = f->data;
  if (f->in_streams) return strcmp(c->name, "getMore") == 0;
  bson_t names;
  bson_iter_t it;
  for (bool more = doc_doc(data, "failCommands", &names) && bson_iter_init(&it, &names); more && bson_iter_next(&it);) {
    const char *name = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
    if (strcmp(name, c->name) == 0 || (c->alias != NULL && strcmp(name, c->alias) == 0)) return true;
  }
  return false;
}

static bool names_client(const bson_t *data, const struct request *r) {
  const char *name = doc_str(data, "appName", NULL), *own = client_application(r);
  return name == NULL || (own != NULL && strcmp(name, own) == 0);
}

// Counts the command when it is one that is to fail.
static bool strikes(struct fail_command *f, const struct request *r) {
  if (f == NULL || r->command == NULL || f->times == 0) return false;
  if (!names_command(f, r->command) || !names_client(f->data, r)) return false;
  if (f->skip > 0) {
    f->skip--;
    return false;
  }
  if (f->times != INT64_MAX) f->times--;
  f->entered++;
  return true;
}

// A conflict that is said to end a commit: nothing was committed, so all of the transaction may be tried again. Of a
// real one that is not sure (transaction_error_label()).
static bool undoes_commit(const struct request *r, int32_t code) {
  static const struct command statement = {.flags = CMD_TRANSACTION};
  return r->command->flags & CMD_ENDS_TRANSACTION && !error_is_retriable(code) &&
         transaction_error_label(&statement, code) != NULL;
}

static bool fail(const struct request *r, const bson_t *data, struct error *err) {
  bson_iter_t labels;
  error_set(err, (int32_t)doc_i64(data, "errorCode", 0), "Failing command via 'failCommand' failpoint");
  if (router_of(r)->fail_command->in_streams) return stream_label_error(err, r->op->arena);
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

bool fail_command_before(struct request *r, struct error *err) {
  struct fail_command *f = router_of(r)->fail_command;
  if (f == NULL || doc_has(f->data, "writeConcernError") || !strikes(f, r)) return true;
  const bson_t *data = doc_copy(r->op->arena, f->data); // it may be set anew while this one waits
  if (doc_bool(data, "blockConnection", false) && !op_sleep(r->op, doc_i64(data, "blockTimeMS", 0), err)) return false;
  if (doc_bool(data, "closeConnection", false) && r->conn != NULL) {
    connection_close(r->conn);
    return error_set(err, ERR_ClientDisconnect,
                     "Failing command via 'failCommand' failpoint: the connection is closed");
  }
  return !doc_has(data, "errorCode") || fail(r, data, err);
}

void fail_command_after(struct request *r, bson_t *reply) {
  struct fail_command *f = router_of(r)->fail_command;
  bson_t concern;
  bson_iter_t labels;
  if (f == NULL || !doc_doc(f->data, "writeConcernError", &concern) || doc_has(reply, "writeConcernError")) return;
  if (!strikes(f, r)) return;
  bson_append_document(reply, "writeConcernError", -1, &concern);
  if (doc_get(f->data, "errorLabels", &labels)) doc_append_iter(reply, "errorLabels", &labels);
}

// --- the command ---

static bool read_mode(const struct request *r, struct fail_command *f, struct error *err) {
  bson_t mode;
  const char *text = doc_str(r->body, "mode", "");
  f->skip = 0;
  f->times = strcmp(text, "alwaysOn") == 0 ? INT64_MAX : 0;
  if (f->times != 0 || strcmp(text, "off") == 0) return true;
  if (doc_doc(r->body, "mode", &mode)) {
    f->skip = doc_i64(&mode, "skip", 0);
    f->times = f->skip > 0 ? INT64_MAX : doc_i64(&mode, "times", 0);
    if (f->times > 0) return true;
  }
  return error_set(err, ERR_BadValue, "mode must be 'off', 'alwaysOn', {times: n} or {skip: n}");
}

static bool check_data(const bson_t *data, struct error *err) {
  static const char *const known[] = {"failCommands",    "appName",           "errorCode",
                                      "errorLabels",     "closeConnection",   "blockTimeMS",
                                      "blockConnection", "writeConcernError", NULL};
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, data); more && bson_iter_next(&it);) {
    const char *const *name = known;
    while (*name != NULL && strcmp(*name, bson_iter_key(&it)) != 0) name++;
    if (*name == NULL) return error_set(err, ERR_BadValue, "failCommand: data.%s is not supported", bson_iter_key(&it));
  }
  return true;
}

static bool configure_fail_point(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  if (!rt->test_commands) return error_set(err, ERR_CommandNotFound, "no such command: '%s'", r->name);
  struct fail_command next = {.in_streams = r->coll != NULL && strcmp(r->coll, "failGetMoreAfterCursorCheckout") == 0};
  if (r->coll == NULL || (!next.in_streams && strcmp(r->coll, "failCommand") != 0)) {
    return error_set(err, ERR_BadValue, "fail point '%s' is not known", r->coll != NULL ? r->coll : "");
  }
  bson_t data = BSON_INITIALIZER;
  if (!read_mode(r, &next, err)) return false;
  (void)doc_doc(r->body, "data", &data);
  if (!check_data(&data, err)) return false;
  if (rt->fail_command != NULL) next.entered = rt->fail_command->entered;
  fail_command_free(rt->fail_command);
  rt->fail_command = calloc(1, sizeof next);
  if (rt->fail_command == NULL) abort();
  next.data = bson_copy(&data);
  *rt->fail_command = next;
  doc_append_num(reply, "count", next.entered);
  return true;
}

const struct command router_test_commands[] = {
    {"configureFailPoint", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, configure_fail_point,
     "lets commands fail (tests only)"},
    {NULL, NULL, 0, NULL, NULL},
};
