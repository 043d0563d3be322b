#include "common/tools/calls/describe_attempt.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc_array.h"
#include "common/bson/elements.h"
#include "common/net/server/delivery.h"
#include "common/service/cursors/cursor_time.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/verdict.h"
#include "common/service/requests/request.h"
#include "common/tools/observer/request_text.h"

enum { HASHED_BYTES = 4096 }; // of one field

// --- the request ---

static uint64_t hash_bytes(uint64_t hash, const uint8_t *data, size_t len) {
  uint64_t word;
  size_t end = BSON_MIN(len, HASHED_BYTES);
  if (end < sizeof word) return fnv1a_64(hash + len, data, end);
  for (size_t at = 0; at < end; at += sizeof word) {
    memcpy(&word, data + BSON_MIN(at, end - sizeof word), sizeof word); // The last word overlaps the one before it.
    hash = hash_mix(hash ^ word);
  }
  return hash + len;
}

static uint64_t hash_text(uint64_t hash, const char *text) {
  return hash_bytes(hash, (const uint8_t *)text, strlen(text));
}

// A retry can have a later cluster time and less time left. Drivers append the session and the fields that begin with a
// dollar sign after the application's arguments, so the search can end at the first of them.
static uint64_t hash_arguments(uint64_t hash, const bson_t *body) {
  for (struct elements e = elements_of(body); elements_next(&e);) {
    const char *name = elements_name(&e);
    if (*name == '$' || (*name == 'l' && name[1] == 's' && !strcmp(name, "lsid"))) break;
    if ((*name == 'm' && !strcmp(name, "maxTimeMS")) || (*name == 'r' && !strcmp(name, "readConcern"))) continue;
    hash = hash_bytes(hash, e.data + e.at, e.next - e.at);
  }
  return hash;
}

static uint64_t subject_of_statement(uint64_t hash, const struct request *r) {
  const struct message *m = r->message;
  uint64_t arguments = hash_arguments(hash, &m->body);
  for (size_t i = 0; i < m->n_sequences; i++)
    arguments = hash_bytes(arguments, m->sequences[i].data, m->sequences[i].len);
  return arguments << 32 | (uint32_t)hash_text(hash_text(hash, r->command->name), r->coll ? r->coll : "");
}

static uint64_t subject_of(const struct request *r, enum attempt_kind kind) {
  uint64_t hash = hash_text(0, r->db);
  if (r->autocommit_given) return subject_of_statement(hash, r);
  if (kind == ATTEMPT_READ) return hash_arguments(hash, &r->message->body);
  if (kind == ATTEMPT_GET_MORE) return hash_text(hash, doc_str(r->body, "collection", ""));
  return hash_text(hash, r->coll ? r->coll : "$cmd.aggregate");
}

static enum attempt_kind kind_of_query(const struct request *r, struct call_attempt *a) {
  bson_t pipeline, stage, options;
  if (command_is(r->command, TRAIT_MAY_WRITE) && command_writes_output(r->body)) return ATTEMPT_WRITE;
  if (!doc_doc(r->body, "pipeline", &pipeline) || !doc_doc(&pipeline, "0", &stage) ||
      !doc_doc(&stage, "$changeStream", &options))
    return ATTEMPT_READ;
  a->flags |= ATTEMPT_OF_STREAM;
  if (doc_has(&options, "resumeAfter") || doc_has(&options, "startAfter") || doc_has(&options, "startAtOperationTime"))
    a->flags |= ATTEMPT_RESUMES;
  return ATTEMPT_WATCH;
}

static enum attempt_kind kind_of(const struct request *r, struct call_attempt *a) {
  const struct command *c = r->command;
  if (command_counter(c) == COUNTER_QUERY) return ATTEMPT_READ;
  if (command_is(c, TRAIT_WRITES_DOCUMENTS)) return ATTEMPT_WRITE;
  if (command_counter(c) == COUNTER_GETMORE) return ATTEMPT_GET_MORE;
  if (c->flags & CMD_ENDS_TRANSACTION) return strcmp(c->name, "abortTransaction") ? ATTEMPT_COMMIT : ATTEMPT_ABORT;
  if (command_is(c, TRAIT_QUERIES)) return kind_of_query(r, a);
  return strncmp(c->name, "list", strlen("list")) ? ATTEMPT_OTHER : ATTEMPT_READ;
}

static void describe_session(const struct request *r, struct call_attempt *a) {
  uint64_t halves[2];
  if (!r->has_lsid) return;
  memcpy(halves, r->lsid, sizeof halves);
  a->session = hash_mix(hash_mix(halves[0]) ^ halves[1]) | 1;
  if (!r->has_txn_number && !r->autocommit_given) return; // A router clears has_txn_number in a transaction.
  a->txn_number = r->txn_number;
  a->flags |= ATTEMPT_HAS_NUMBER | (r->autocommit_given ? ATTEMPT_IN_TRANSACTION : 0) |
              (r->starts_transaction ? ATTEMPT_STARTS_TRANSACTION : 0);
  bson_t concern;
  if (r->starts_transaction && doc_doc(&r->message->body, "readConcern", &concern) &&
      doc_has(&concern, "afterClusterTime"))
    a->flags |= ATTEMPT_RESUMES;
}

// --- the driver's deadline ---

static bool is_from_driver(const struct request *r, const char *name) {
  bson_t client, driver;
  return client_metadata(r, &client) && doc_doc(&client, "driver", &driver) &&
         strstr(doc_str(&driver, "name", ""), name);
}

// An application's own maxTimeMS is one of the command's arguments, but a driver appends the time that is left after the
// session. Two drivers put both kinds in the same place. There, the application's value is the round one.
static bool has_computed_time_limit(const struct request *r) {
  if (is_from_driver(r, "mongo-go-driver") || is_from_driver(r, "mongo-java-driver")) return r->max_time_ms % 10;
  for (bson_iter_t it = doc_iter(&r->message->body); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "maxTimeMS")) break;
    if (!strcmp(bson_iter_key(&it), "lsid")) return true;
  }
  return false;
}

// The Go driver sends no maxTimeMS with a query that returns a cursor, because that would limit the cursor's whole life.
static bool has_deadline(const struct request *r, enum attempt_kind kind) {
  if (r->max_time_ms) return has_computed_time_limit(r);
  bool returns_cursor = !strcmp(r->command->name, "aggregate") ||
                        (!strcmp(r->command->name, "find") && !doc_bool(r->body, "singleBatch", false));
  return kind == ATTEMPT_READ && returns_cursor && is_from_driver(r, "mongo-go-driver");
}

// --- the outcome ---

// Unlike the event of `shardlet watch`, a verdict must also count the errors that only follow from an earlier failure, such
// as the loss of a cursor with its daemon.
static bool is_own_error(int32_t code) {
  static const int32_t consequences[] = {ERR_CallbackCanceled,
                                         ERR_ChangeStreamHistoryLost,
                                         ERR_CursorNotFound,
                                         ERR_InternalError,
                                         ERR_LockBusy,
                                         ERR_MigrationConflict,
                                         ERR_NetworkInterfaceExceededTimeLimit,
                                         ERR_NoProgressMade,
                                         ERR_NotYetInitialized,
                                         ERR_PreparedTransactionInProgress,
                                         ERR_QueryPlanKilled,
                                         ERR_RetryChangeStream,
                                         ERR_ShardNotFound,
                                         ERR_SnapshotTooOld,
                                         ERR_SnapshotUnavailable,
                                         ERR_StaleChunkHistory};
  for (size_t i = 0; i < sizeof consequences / sizeof *consequences; i++)
    if (code == consequences[i]) return false;
  return !error_is_of_cluster(code);
}

// A router wraps the different errors of several shards in MultipleErrorsOccurred, which says nothing about their cause.
static int32_t write_error_code(const bson_t *error) {
  int32_t code = (int32_t)doc_i64(error, "code", 0);
  bson_t cause;
  if (code != ERR_MultipleErrorsOccurred) return code;
  for (struct array_reader r = array_at(error, "errInfo.causedBy"); array_next_doc(&r, &cause);)
    if (!is_own_error((int32_t)doc_i64(&cause, "code", 0))) return (int32_t)doc_i64(&cause, "code", 0);
  return code;
}

// A duplicate key in a batch must not hide that another part of the batch has met a failure.
static int32_t gravest_error(const bson_t *reply, int32_t code) {
  static const char *const lists[] = {"writeErrors", "cursor.firstBatch"}; // The second is that of bulkWrite.
  bson_t one;
  for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
    for (struct array_reader r = array_at(reply, lists[i]); is_own_error(code) && array_next_doc(&r, &one);)
      if (!is_own_error(write_error_code(&one))) code = write_error_code(&one);
  if (is_own_error(code) && doc_doc(reply, "writeConcernError", &one) &&
      !is_own_error((int32_t)doc_i64(&one, "code", 0)))
    return (int32_t)doc_i64(&one, "code", 0);
  return code;
}

static void describe_error(const bson_t *reply, int32_t code, struct call_attempt *a) {
  const char *label;
  a->code = gravest_error(reply, code);
  if (is_own_error(a->code)) a->flags |= ATTEMPT_OWN_ERROR;
  if (error_is_retriable(a->code)) a->flags |= ATTEMPT_RETRIABLE;
  for (struct array_reader r = array_at(reply, "errorLabels"); array_next_str(&r, &label);) {
    if (!strcmp(label, "TransientTransactionError")) a->flags |= ATTEMPT_TRANSIENT;
    if (!strcmp(label, "ResumableChangeStreamError")) a->flags |= ATTEMPT_RETRIABLE | ATTEMPT_OF_STREAM;
  }
}

static void describe_batch(const bson_t *reply, struct call_attempt *a) {
  bson_t cursor, batch;
  if (!doc_doc(reply, "cursor", &cursor)) return;
  if (doc_has(&cursor, "postBatchResumeToken")) a->flags |= ATTEMPT_OF_STREAM;
  if (!doc_doc(&cursor, a->kind == ATTEMPT_WATCH ? "firstBatch" : "nextBatch", &batch)) return;
  if (a->flags & ATTEMPT_OF_STREAM)
    a->events = bson_count_keys(&batch);
  else if (!bson_empty(&batch))
    a->flags &= ~ATTEMPT_AWAITS; // A tailable cursor has returned documents, so this is an ordinary read.
}

// A process that was paused reads the request before the end of the connection, so a slow request needs the system call.
static void describe_connection(const struct request *r, const bson_t *reply, struct call_attempt *a) {
  bool is_slow = reply && a->end_us - a->start_us >= TRACE_SLOW_US;
  struct departure d = is_slow || !connection_alive(r->conn) ? delivery_departure(r->conn) : (struct departure){};
  if (d.at_us) {
    a->flags |= d.by_server ? ATTEMPT_DROPPED : ATTEMPT_LEFT;
    // An overloaded process can begin a request after its client has left, and after the retry has begun elsewhere.
    a->start_us = BSON_MIN(a->start_us, a->end_us - connection_silent_ms(r->conn) * 1000);
    a->end_us = BSON_MAX(a->start_us, BSON_MIN(d.at_us, a->end_us));
  } else if (reply ? bson_empty(reply) : delivery_is_withheld(r->conn)) {
    // A fail point or a chaos fault has emptied the reply, or a fault will close the connection.
    a->flags |= ATTEMPT_DROPPED;
  }
}

static void describe_effect(const struct trace *t, const bson_t *reply, int32_t code, struct call_attempt *a) {
  enum verdict v = verdict_of(t, t->request, reply, code);
  if (v == VERDICT_YES || v == VERDICT_ACKNOWLEDGED) a->flags |= ATTEMPT_APPLIED;
  if (v == VERDICT_UNKNOWN || v == VERDICT_PARTLY) a->flags |= ATTEMPT_IN_DOUBT;
}

bool describe_attempt(const struct trace *t, const bson_t *reply, int32_t code, int64_t now_us,
                      struct call_attempt *a) {
  const struct request *r = t->request;
  *a = (struct call_attempt){.id = r->op->id,
                             .start_us = t->start_us,
                             .end_us = now_us,
                             .max_time_ms = (uint32_t)r->max_time_ms,
                             .flags = reply ? 0 : ATTEMPT_RUNNING};
  enum attempt_kind kind = a->kind = kind_of(r, a);
  if (kind == ATTEMPT_OTHER && (!strcmp(r->command->name, "endSessions") || !strcmp(r->command->name, "killCursors")))
    return false;
  if (r->message->flags & MSG_MORE_TO_COME) { // Its client has not waited, and it gets no error.
    a->start_us = now_us;
    return reply;
  }
  describe_session(r, a);
  bool uses_cursor = kind == ATTEMPT_GET_MORE || kind == ATTEMPT_WATCH;
  if (kind == ATTEMPT_READ || uses_cursor || r->starts_transaction) a->subject = subject_of(r, kind);
  describe_connection(r, reply, a);
  if (kind == ATTEMPT_GET_MORE && r->waited) {
    a->flags |= ATTEMPT_AWAITS;
    a->start_us = BSON_MIN(a->start_us + cursor_await_ms(r) * 1000, a->end_us);
  }
  bool is_replied = !(a->flags & (ATTEMPT_RUNNING | ATTEMPT_LEFT | ATTEMPT_DROPPED));
  if (is_replied && code) describe_error(reply, code, a);
  if (is_replied && !code && uses_cursor) describe_batch(reply, a);
  if (is_replied && !code) return true;
  describe_effect(t, reply, code, a);
  if (has_deadline(r, kind)) a->flags |= ATTEMPT_HAS_DEADLINE;
  return true;
}
