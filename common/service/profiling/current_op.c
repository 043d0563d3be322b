// Describing operations. See current_op.h.
#include "common/service/profiling/current_op.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/net/loop/work.h"
#include "common/service/requests/known_fields.h"
#include "common/net/loop/operation_internal.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/report.h"
#include "common/service/profiling/secrets.h"
#include "common/query/type_names.h"
#include "common/query/values.h"
#include "common/service/profiling/transaction_times.h"
#include "common/query/match/match.h"

// Longer commands are shown by their first field only.
enum { COMMAND_BYTES = 64 * 1024 };

struct listing {
  const char *host;
  bool internal;
  void (*transaction)(const struct request *r, bson_t *doc);
  struct bson_array rows;
};

static void append_request(const struct request *r, bson_t *doc) {
  bson_t client;
  report_subject(r, doc);
  if (client_metadata(r, &client)) BSON_APPEND_DOCUMENT(doc, "clientMetadata", &client);
  doc_append_num(doc, "numYields", r->effort.yields);
  if (r->originating) {
    bson_t *cursor = DOC_BEGIN(doc, "cursor");
    client_show_command(cursor, "originatingCommand", r->originating);
    bson_append_document_end(doc, cursor);
  }
  if (r->body->len <= COMMAND_BYTES) {
    client_show_command(doc, "command", r->body);
    return;
  }
  bson_t *command = DOC_BEGIN(doc, "command");
  secrets_append_field(command, &r->first, r->command->flags & CMD_SECRET);
  BSON_APPEND_BOOL(command, "$truncated", true);
  bson_append_document_end(doc, command);
}

// MongoDB's fsyncLock is a lock too. Parallel branches can have several waits, of which the newest is named.
static void append_waits(struct operation *op, bson_t *doc) {
  const struct trace *trace = operation_trace(op);
  const struct wait_scope *newest = trace && trace->open ? trace->open : *operation_scope(op);
  bool locked = false;
  char text[256];
  for (const struct wait_scope *s = newest; s; s = s->trace ? s->next : s->outer)
    locked |= s->kind == WAITS_lock || s->kind == WAITS_fsyncLock || s->kind == WAITS_diskSpace;
  BSON_APPEND_BOOL(doc, "waitingForLock", locked);
  if (newest && newest->condition) BSON_APPEND_UTF8(doc, "waitingFor", wait_scope_text(newest, text, sizeof text));
}

static bool append_operation(void *ctx, struct operation *op) {
  struct listing *l = ctx;
  const struct request *r = operation_request(op);
  if (op->parent || (!r && !op->about && !l->internal)) return true; // a branch is part of its parent
  int64_t us = clock_mono_us() - operation_started_us(op);
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(&l->rows);
  BSON_APPEND_UTF8(doc, "type", "op");
  BSON_APPEND_UTF8(doc, "host", l->host);
  if (r && r->conn) {
    char desc[32];
    (void)snprintf(desc, sizeof desc, "conn%llu", (unsigned long long)connection_id(r->conn));
    BSON_APPEND_UTF8(doc, "desc", desc);
    doc_append_num(doc, "connectionId", (int64_t)connection_id(r->conn));
    BSON_APPEND_UTF8(doc, "client", connection_remote(r->conn));
  } else if (r || !op->about || !doc_has(op->about, "desc")) {
    BSON_APPEND_UTF8(doc, "desc", op->what);
  }
  BSON_APPEND_BOOL(doc, "active", true);
  transaction_append_wall_time(doc, "currentOpTime", clock_wall_ms());
  doc_append_num(doc, "opid", (int64_t)op->id);
  if (r && r->user) user_name_append_list(doc, "effectiveUsers", r->user);
  if (r && r->has_lsid) BSON_APPEND_DOCUMENT(doc, "lsid", &r->lsid_doc);
  BSON_APPEND_INT64(doc, "secs_running", us / 1000000);
  BSON_APPEND_INT64(doc, "microsecs_running", us);
  if (r) {
    append_request(r, doc);
    l->transaction(r, doc);
  } else if (op->about) {
    bson_concat(doc, op->about);
  } else {
    BSON_APPEND_UTF8(doc, "op", "none");
  }
  append_waits(op, doc);
  if (op->killed) BSON_APPEND_BOOL(doc, "killPending", true);
  bson_array_end_doc(&l->rows, doc);
  return true;
}

void current_op_append(struct loop *l, const char *host, bool internal,
                       void (*transaction)(const struct request *r, bson_t *doc), bson_t *array, uint32_t *n) {
  struct listing listing = {host, internal, transaction, {.bson = array, .n = *n}};
  operations_each(l, append_operation, &listing);
  *n = listing.rows.n;
}

// Returns the filter that consists of all fields that are not options, as in {currentOp: 1, secs_running: {$gt: 3}}.
[[nodiscard]] static const struct match *filter_of(struct request *r, struct error *err) {
  bson_t *filter = arena_bson(r->op->arena);
  bson_iter_t it = doc_iter(r->body);
  (void)bson_iter_next(&it); // the command's name
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (known_field_is_generic(name) || !strcmp(name, "$all") || !strcmp(name, "$ownOps")) continue;
    doc_append_iter(filter, NULL, &it);
  }
  return match_parse_without_where(r->op->arena, filter, &(struct match_options){.budget = work_yielding(r->op)}, err);
}

bool current_op_reply(struct request *r, const bson_t *array, bson_t *reply, struct error *err) {
  const struct match *filter = filter_of(r, err);
  if (!filter) return false;
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "inprog");
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (!match_doc(filter, doc)) continue;
    bson_array_add(&list, doc);
  }
  bson_array_end(reply, &list);
  return match_ok(filter, err);
}

void current_op_kill(struct request *r, int64_t id, bson_t *reply) {
  struct operation *op = operation_find(r->op->loop, (uint64_t)id);
  if (op && (op->about || (operation_request(op) && !op->background))) operation_kill(op, ERR_Interrupted);
  BSON_APPEND_UTF8(reply, "info", "attempting to kill op");
}

bool current_op_check_options(const bson_value_t *options, struct error *err) {
  static const char *const known[] = {"allUsers", "idleConnections", "idleCursors", "idleSessions",
                                      "localOps", "truncateOps",     "backtrace",   "targetAllNodes"};
  if (!value_is_doc(options))
    return error_set(err, ERR_TypeMismatch, "$currentOp options must be specified in an object, but found: %s",
                     type_name(options->value_type));
  for (bson_iter_t it = value_elements(options); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    size_t i = 0;
    while (i < sizeof known / sizeof *known && strcmp(known[i], name) != 0) i++;
    if (i == sizeof known / sizeof *known)
      return error_set(err, ERR_IDLUnknownField, "BSON field '$currentOp.%s' is an unknown field.", name);
    if (!BSON_ITER_HOLDS_BOOL(&it))
      return error_set(err, ERR_TypeMismatch, "'%s' of $currentOp must be a boolean, but found: %s", name,
                       type_name(bson_iter_type(&it)));
    if (!strcmp(name, "targetAllNodes") && bson_iter_bool(&it))
      return error_set(err, ERR_CommandNotSupported,
                       "'targetAllNodes' of $currentOp is not supported: ask each member");
  }
  return true;
}
