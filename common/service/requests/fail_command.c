// Counting commands, and failing them. See fail_command.h.
#include "common/service/requests/fail_command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/transaction_protocol.h"
#include "common/service/streams/output.h"

#define BEFORE_COMMIT "failBeforeCommitExceptionCode"

struct fail_command {
  int64_t skip, times; // matching commands that still pass; that still fail (INT64_MAX: all)
  int64_t entered;
  bool in_streams; // failGetMoreAfterCursorCheckout
  bool in_writes;  // onPrimaryTransactionalWrite
  bson_t *data;
};

void fail_command_free(struct fail_command *f) {
  if (f == NULL) return;
  bson_destroy(f->data);
  free(f);
}

static bool names_command(const struct fail_command *f, const struct request *r) {
  const struct command *c = r->command;
  const bson_t *data = f->data;
  if (f->in_streams) return strcmp(c->name, "getMore") == 0;
  if (f->in_writes) return c->flags & CMD_WRITE && r->has_txn_number && !r->autocommit_given;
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
  if (r->conn == NULL || r->command == NULL || f->times == 0) return false;
  if (!names_command(f, r) || !names_client(f->data, r)) return false;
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

static bool fail(const struct request *r, const struct fail_command *f, int32_t code, struct error *err) {
  const bson_t *data = f->data;
  bson_iter_t labels;
  error_set(err, code, "Failing command via 'failCommand' failpoint");
  if (f->in_streams) return stream_label_error(err, r->op->arena);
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

static bool comes_after(const struct fail_command *f) {
  return f->in_writes ? !doc_has(f->data, BEFORE_COMMIT) : doc_has(f->data, "writeConcernError");
}

bool fail_command_before(struct fail_command *f, struct request *r, struct error *err) {
  if (f == NULL || comes_after(f) || !strikes(f, r)) return true;
  struct fail_command kept = *f; // it may be set anew while this one waits
  bson_t *data = kept.data = arena_bson(r->op->arena);
  bson_concat(data, f->data);
  if (doc_bool(data, "blockConnection", false) && !op_sleep(r->op, doc_i64(data, "blockTimeMS", 0), err)) return false;
  if (doc_bool(data, "closeConnection", kept.in_writes)) {
    connection_close(r->conn);
    return error_set(err, ERR_ClientDisconnect,
                     "Failing command via 'failCommand' failpoint: the connection is closed");
  }
  int32_t code = (int32_t)doc_i64(data, kept.in_writes ? BEFORE_COMMIT : "errorCode", 0);
  return code == 0 || fail(r, &kept, code, err);
}

// A repetition that is answered from the session's records writes nothing.
static bool after_write(struct fail_command *f, struct request *r, const bson_t *reply) {
  if (doc_has(reply, "retriedStmtIds") || doc_has(reply, "retriedStmtId") || !strikes(f, r) ||
      !doc_bool(f->data, "closeConnection", true))
    return true;
  connection_close(r->conn);
  return false;
}

bool fail_command_after(struct fail_command *f, struct request *r, bson_t *reply) {
  bson_t concern;
  bson_iter_t labels;
  if (f == NULL || !comes_after(f)) return true;
  if (f->in_writes) return after_write(f, r, reply);
  if (!doc_doc(f->data, "writeConcernError", &concern) || doc_has(reply, "writeConcernError") || !strikes(f, r))
    return true;
  bson_append_document(reply, "writeConcernError", -1, &concern);
  if (doc_get(f->data, "errorLabels", &labels)) doc_append_iter(reply, "errorLabels", &labels);
  return true;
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
  static const char *const known[] = {"failCommands",    "appName",     "errorCode",       "errorLabels",
                                      "closeConnection", "blockTimeMS", "blockConnection", "writeConcernError",
                                      BEFORE_COMMIT,     NULL};
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, data); more && bson_iter_next(&it);) {
    const char *const *name = known;
    while (*name != NULL && strcmp(*name, bson_iter_key(&it)) != 0) name++;
    if (*name == NULL) return error_set(err, ERR_BadValue, "failCommand: data.%s is not supported", bson_iter_key(&it));
  }
  return true;
}

bool fail_command_configure(struct fail_command **f, struct request *r, bson_t *reply, struct error *err) {
  const char *name = r->coll != NULL ? r->coll : "";
  struct fail_command next = {.in_streams = strcmp(name, "failGetMoreAfterCursorCheckout") == 0,
                              .in_writes = strcmp(name, "onPrimaryTransactionalWrite") == 0};
  if (!next.in_streams && !next.in_writes && strcmp(name, "failCommand") != 0)
    return error_set(err, ERR_BadValue, "fail point '%s' is not known", name);
  bson_t data = BSON_INITIALIZER;
  (void)doc_doc(r->body, "data", &data);
  if (!read_mode(r, &next, err) || !check_data(&data, err)) return false;
  if (*f != NULL) next.entered = (*f)->entered;
  fail_command_free(*f);
  *f = object_new(sizeof next);
  next.data = bson_copy(&data);
  **f = next;
  doc_append_num(reply, "count", next.entered);
  return true;
}
