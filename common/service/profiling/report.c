// See report.h.
#include "common/service/profiling/report.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/steps.h"
#include "common/net/loop/trace.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/secrets.h"

enum { MESSAGE_BYTES = 21 }; // the size of a reply's message without its document

static bool is(const struct request *r, const char *command) {
  return !strcmp(r->command->name, command);
}

// --- the request ---

// MongoDB's names for the kinds of commands.
static const char *kind_of(const struct request *r) {
  static const char *const kinds[] = {[COUNTER_COMMAND] = "command", [COUNTER_QUERY] = "query",
                                      [COUNTER_GETMORE] = "getmore", [COUNTER_INSERT] = "insert",
                                      [COUNTER_UPDATE] = "update",   [COUNTER_DELETE] = "remove"};
  return kinds[command_counter(r->command)];
}

void report_subject(const struct request *r, bson_t *out) {
  enum { NAME_BYTES = 255 };
  const char *coll = is(r, "getMore") ? doc_str(r->body, "collection", NULL) : r->coll;
  const char *application = client_application(r);
  if (coll && strstr(coll, "://")) coll = NULL; // a URI, which may have a password
  char ns[2 * NAME_BYTES + 2];
  (void)snprintf(ns, sizeof ns, "%s.%s", r->db, coll && strlen(coll) <= NAME_BYTES ? coll : "$cmd");
  BSON_APPEND_UTF8(out, "op", kind_of(r));
  BSON_APPEND_UTF8(out, "ns", ns);
  if (application) BSON_APPEND_UTF8(out, "appName", application);
  // r->plans may have been truncated inside a UTF-8 character, so only its valid part is appended.
  doc_append_text(out, "planSummary", r->plans, sizeof r->plans);
}

static void append_sequence(const struct sequence *s, bool carried, bson_t *out) {
  bson_t holder = BSON_INITIALIZER, doc;
  bson_iter_t it;
  size_t at = 0;
  struct bson_array array = BSON_ARRAY_BEGIN(&holder, s->name);
  while (sequence_next(s, &at, &doc)) bson_array_add(&array, &doc);
  bson_array_end(&holder, &array);
  if (doc_get(&holder, s->name, &it)) secrets_append_field(out, &it, carried);
  bson_destroy(&holder);
}

static void append_left_out(bson_t *truncated, const char *name, const char *type, size_t size) {
  if (truncated->len + strlen(name) > REPORT_COMMAND_BYTES) return;
  bson_t *doc = DOC_BEGIN(truncated, name);
  BSON_APPEND_UTF8(doc, "type", type);
  BSON_APPEND_INT64(doc, "size", (int64_t)size);
  bson_append_document_end(truncated, doc);
}

static size_t field_size(const bson_iter_t *it) {
  return it->next_off - it->off;
}

// Appends the request's command. Fields that do not fit are omitted, and they are listed in *truncated.
static void append_command(const struct request *r, bson_t *attr, bson_t *truncated) {
  size_t size = 0;
  bool carried = secrets_carried_by(r->body);
  bson_t *command = DOC_BEGIN(attr, "command");
  for (bson_iter_t it = doc_iter(r->body); bson_iter_next(&it);) {
    if (size + field_size(&it) <= REPORT_COMMAND_BYTES) {
      size += field_size(&it);
      client_show_field(command, &it, carried);
    } else {
      append_left_out(truncated, bson_iter_key(&it), BSON_ITER_HOLDS_ARRAY(&it) ? "array" : "object", field_size(&it));
    }
  }
  for (size_t i = 0; r->message && i < r->message->n_sequences; i++) {
    const struct sequence *s = &r->message->sequences[i];
    if (size + s->len <= REPORT_COMMAND_BYTES) {
      size += s->len;
      append_sequence(s, carried, command);
    } else {
      append_left_out(truncated, s->name, "array", s->len);
    }
  }
  bson_append_document_end(attr, command);
}

// If an update or a delete has only one statement, tools expect that statement, such as {q, u}, in place of the
// command.
static bool append_statement(const struct request *r, bson_t *out) {
  const char *list = is(r, "update") ? "updates" : is(r, "delete") ? "deletes" : NULL;
  struct documents all;
  struct error ignored;
  bson_t statement;
  if (!list || r->n_shards || !request_documents(r, list, &all, &ignored) || all.count != 1) return false;
  if (!documents_next(&all, &statement) || statement.len + (r->comment ? r->comment->len : 0) > REPORT_COMMAND_BYTES)
    return false;
  bson_t *command = DOC_BEGIN(out, "command");
  secrets_append_fields(command, &statement);
  if (r->comment) secrets_append_fields(command, r->comment);
  bson_append_document_end(out, command);
  return true;
}

// --- the outcome ---

void outcome_add(struct outcome *to, const struct request *r, const bson_t *reply) {
  bson_t part;
  if (is(r, "insert")) {
    to->inserted += doc_i64(reply, "n", 0);
  } else if (is(r, "delete")) {
    to->deleted += doc_i64(reply, "n", 0);
  } else if (is(r, "update")) {
    int64_t upserted = doc_doc(reply, "upserted", &part) ? bson_count_keys(&part) : 0;
    to->upserted += upserted;
    to->matched += doc_i64(reply, "n", 0) - upserted;
    to->modified += doc_i64(reply, "nModified", 0);
  } else if (doc_doc(reply, "lastErrorObject", &part)) {
    bool updated = doc_bool(&part, "updatedExisting", false);
    to->matched += updated;
    to->modified += updated;
    to->upserted += doc_has(&part, "upserted");
    if (doc_bool(r->body, "remove", false)) to->deleted += doc_i64(&part, "n", 0);
  }
}

bool report_batch(const bson_t *reply, int64_t *documents, int64_t *id) {
  bson_t cursor, batch;
  if (!doc_doc(reply, "cursor", &cursor)) return false;
  if (!doc_doc(&cursor, "firstBatch", &batch) && !doc_doc(&cursor, "nextBatch", &batch)) return false;
  *documents = bson_count_keys(&batch);
  *id = doc_i64(&cursor, "id", 0);
  return true;
}

static void append_error(const struct request *r, int32_t code, const char *message, bson_t *out) {
  char name[24];
  BSON_APPEND_DOUBLE(out, "ok", 0);
  BSON_APPEND_UTF8(out, "errMsg", secrets_mask_error(r, code, message));
  BSON_APPEND_UTF8(out, "errName", error_code_name(code, name));
  BSON_APPEND_INT32(out, "errCode", code);
}

static void append_outcome(const struct request *r, const bson_t *reply, bson_t *out) {
  struct outcome o = {0};
  int64_t documents, id;
  bson_t errors, first;
  outcome_add(&o, r, reply);
  if (is(r, "insert")) {
    doc_append_num(out, "ninserted", o.inserted);
  } else if (is(r, "delete") || (is(r, "findAndModify") && doc_bool(r->body, "remove", false))) {
    doc_append_num(out, "ndeleted", o.deleted);
  } else if (is(r, "update") || is(r, "findAndModify")) {
    doc_append_num(out, "nMatched", o.matched);
    doc_append_num(out, "nModified", o.modified);
    doc_append_num(out, "nUpserted", o.upserted);
  } else if (report_batch(reply, &documents, &id)) {
    if (id || is(r, "getMore")) BSON_APPEND_INT64(out, "cursorid", id ? id : iter_i64(&r->first));
    if (!id) BSON_APPEND_BOOL(out, "cursorExhausted", true);
    doc_append_num(out, "nreturned", documents);
  }
  if (doc_doc(reply, "writeErrors", &errors) && doc_doc(&errors, "0", &first))
    append_error(r, (int32_t)doc_i64(&first, "code", 0), doc_str(&first, "errmsg", ""), out);
}

static void append_effort(const struct request *r, bson_t *out) {
  if (r->n_shards && r->n_shards <= REQUEST_SHARDS) doc_append_num(out, "nShards", (int64_t)r->n_shards);
  if (*r->plans || r->effort.keys || r->effort.docs) {
    doc_append_num(out, "keysExamined", r->effort.keys);
    doc_append_num(out, "docsExamined", r->effort.docs);
  }
  if (r->effort.sorted) BSON_APPEND_BOOL(out, "hasSortStage", true);
  doc_append_num(out, "numYield", r->effort.yields);
}

// --- the whole report ---

void report_command(const struct request *r, int64_t micros, const bson_t *reply, const struct error *err,
                    bson_t *out) {
  bson_t truncated = BSON_INITIALIZER;
  report_subject(r, out);
  if (!append_statement(r, out)) append_command(r, out, &truncated);
  if (!bson_empty(&truncated)) BSON_APPEND_DOCUMENT(out, "truncated", &truncated);
  bson_destroy(&truncated);
  if (r->originating) client_show_command(out, "originatingCommand", r->originating);
  append_effort(r, out);
  if (err)
    append_error(r, err->code, doc_str(reply, "errmsg", ""), out);
  else
    append_outcome(r, reply, out);
  doc_append_num(out, "responseLength", (int64_t)reply->len + MESSAGE_BYTES);
  doc_append_num(out, "millis", micros / 1000);
  BSON_APPEND_DATE_TIME(out, "ts", clock_wall_ms());
  const char *remote = r->conn ? connection_remote(r->conn) : "", *port = strrchr(remote, ':');
  if (port) bson_append_utf8(out, "client", -1, remote, (int)(port - remote));
  if (!r->user) return;
  user_name_append_list(out, "allUsers", r->user);
  bson_append_utf8(out, "user", -1, arena_printf(r->op->arena, "%s@%s", r->user->user, r->user->db), -1);
}

// Returns the name that a report's field has in the log, or NULL if the log omits the field.
static const char *name_in_log(const char *field) {
  static const char *const names[][2] = {{"millis", "durationMillis"},
                                         {"responseLength", "reslen"},
                                         {"numYield", "numYields"},
                                         {"op", NULL},
                                         {"ts", NULL},
                                         {"allUsers", NULL},
                                         {"client", NULL}};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (!strcmp(field, names[i][0])) return names[i][1];
  return field;
}

// A nested command shares the trace of its request, so only a command with a connection can report that trace.
static void append_waits(const struct request *r, int64_t duration_ms, bson_t *attr) {
  const struct trace *t = r->conn ? operation_trace(r->op) : NULL;
  if (!t) return;
  struct trace_steps steps;
  int64_t now_us = clock_mono_us();
  trace_snapshot(t, now_us, &steps);
  const struct trace_step *cause = trace_cause(&steps, now_us - t->start_us);
  if (t->calls) doc_append_num(attr, "remoteOpWaitMillis", trace_clock_read(&t->remote, now_us) / 1000);
  doc_append_num(attr, "workingMillis", BSON_MAX(duration_ms - trace_clock_read(&t->waited, now_us) / 1000, 0));
  if (!cause) return;
  bson_t *name = DOC_BEGIN(attr, "waited");
  trace_step_append_name(cause, name);
  bson_append_document_end(attr, name);
}

void report_log(const struct request *r, const bson_t *report) {
  bson_t attr = BSON_INITIALIZER, command;
  bool statement = doc_doc(report, "command", &command) && !doc_has(&command, r->name);
  BSON_APPEND_UTF8(&attr, "type", statement ? kind_of(r) : "command");
  for (bson_iter_t it = doc_iter(report); bson_iter_next(&it);) {
    const char *name = name_in_log(bson_iter_key(&it));
    if (name) doc_append_iter(&attr, name, &it);
  }
  append_waits(r, doc_i64(report, "millis", 0), &attr);
  if (r->conn) BSON_APPEND_UTF8(&attr, "remote", connection_remote(r->conn));
  log_document("COMMAND", "Slow query", &attr);
  bson_destroy(&attr);
}

// Many daemons append to the file, so each line is written with one call.
static void record_step(const char *operation, const bson_t *command, int64_t ms, bool paused) {
  bson_t *step = BCON_NEW("ms", BCON_INT64(ms), "paused", BCON_BOOL(paused), "operation", BCON_UTF8(operation));
  bson_concat(step, command);
  int n;
  char **stack = step_stack(&n);
  struct bson_array frames = BSON_ARRAY_BEGIN(step, "stack");
  for (int i = 0; stack && i < n; i++) bson_array_add_str(&frames, stack[i]);
  bson_array_end(step, &frames);
  char *json = bson_as_relaxed_extended_json(step, NULL), *line = string_new("%s\n", json ? json : "");
  int fd = open(steps_record_file(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd < 0 || write(fd, line, strlen(line)) < 0)
    log_warn("COMMAND", "Failed to record a long step", "file:s error:s", steps_record_file(), strerror(errno));
  if (fd >= 0) (void)close(fd);
  free(line);
  bson_free(json);
  free((void *)stack);
  bson_destroy(step);
}

void report_slow_step(const struct operation *op, int64_t ms, bool paused) {
  while (op && op->parent && !operation_request(op)) op = op->parent;
  const struct request *r = op ? operation_request(op) : NULL;
  bson_t command = BSON_INITIALIZER, truncated = BSON_INITIALIZER, shown;
  if (r) append_command(r, &command, &truncated);
  if (!doc_doc(&command, "command", &shown)) bson_init(&shown);
  if (steps_record_file()) record_step(op ? op->what : "", &command, ms, paused);
  if (ms >= steps_threshold_ms)
    log_warn("COMMAND", "Slow step blocked the event loop",
             "durationMillis:l answeredPing:o operation:s db:s command:b truncated:b", ms, paused, op ? op->what : NULL,
             r ? r->db : NULL, &shown, &truncated);
  bson_destroy(&command);
  bson_destroy(&truncated);
}

static bool is_reported(const char *path) {
  static const char fields[] =
      " op ns appName planSummary command truncated originatingCommand nShards keysExamined docsExamined hasSortStage "
      "numYield ok errMsg errName errCode ninserted ndeleted nMatched nModified nUpserted cursorid cursorExhausted "
      "nreturned responseLength millis ts client user allUsers $expr $comment $sampleRate $alwaysTrue $alwaysFalse ";
  char word[32];
  return (size_t)snprintf(word, sizeof word, " %.*s ", (int)strcspn(path, "."), path) < sizeof word &&
         strstr(fields, word);
}

bool report_check_filter(const bson_t *filter, struct error *err) {
  enum { NO_SUCH_FIELD = 4910200 };
  bson_iter_t branch;
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (is_reported(name)) continue;
    if (*name != '$' || !BSON_ITER_HOLDS_ARRAY(&it) || !bson_iter_recurse(&it, &branch))
      return error_set(err, NO_SUCH_FIELD, "No such field (or fields) available for profile filter: %s", name);
    while (bson_iter_next(&branch)) {
      const bson_t *part = ITER_DOC(&branch);
      if (!report_check_filter(part, err)) return false;
    }
  }
  return true;
}
