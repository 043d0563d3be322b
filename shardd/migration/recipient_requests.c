// Commands to a recipient: start, status, commit, abort, release.
#include <string.h>

#include "common/bson/doc.h"
#include "shardd/background.h"
#include "shardd/migration/recipient.h"
#include "shardd/migration/throttle.h"

enum { STATUS_WAIT_MS = 1000 }; // how long _recvChunkStatus waits for the steady state

static const char *const state_names[] = {
    [RECIPIENT_READY] = "ready",
    [RECIPIENT_CLONE] = "clone",
    [RECIPIENT_CATCHUP] = "catchup",
    [RECIPIENT_STEADY] = "steady",
    [RECIPIENT_COMMIT_START] = "commitStart",
    [RECIPIENT_IN_SECTION] = "enteredCriticalSection",
    [RECIPIENT_EXIT_SECTION] = "exitCriticalSection",
    [RECIPIENT_DONE] = "done",
    [RECIPIENT_FAIL] = "fail",
    [RECIPIENT_ABORT] = "abort",
};

// --- start ---

[[nodiscard]] static const bson_t *keep_doc(struct arena *a, const struct request *r, const char *name,
                                            struct error *err) {
  bson_t view;
  return request_required_doc(r, name, &view, err) ? doc_copy(a, &view) : NULL;
}

[[nodiscard]] static const char *keep_str(struct arena *a, const struct request *r, const char *name,
                                          struct error *err) {
  const char *s;
  return request_required_str(r, name, &s, err) ? arena_strdup(a, s) : NULL;
}

[[nodiscard]] static bool parse_start(const struct request *r, struct migration_recipient *x, struct error *err) {
  struct arena *a = x->arena;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  if (!namespace_valid(r->coll, err)) return false;
  x->ns = arena_strdup(a, r->coll);
  bool ok = (x->session_id = keep_str(a, r, "sessionId", err)) && (x->from = keep_str(a, r, "from", err)) &&
            (x->from_shard = keep_str(a, r, "fromShardName", err)) && (x->min = keep_doc(a, r, "min", err)) &&
            (x->max = keep_doc(a, r, "max", err)) && (x->key_pattern = keep_doc(a, r, "shardKeyPattern", err));
  if (!ok) return false;
  if (!doc_uuid(r->body, "uuid", x->id)) return error_set(err, ERR_NoSuchKey, "Missing required field 'uuid'");
  bson_t lsid;
  if (doc_doc(r->body, "lsid", &lsid)) doc_uuid(&lsid, "id", x->lsid);
  x->txn_number = doc_i64(r->body, "txnNumber", 0);
  x->throttle = throttle_read(a, r->body);
  x->min_key = bound_key(a, x->min);
  x->max_key = bound_end(a, x->max);
  return true;
}

// An interrupted donor's abort can overtake its _recvChunkStart. Starting that migration would block the next one.
[[nodiscard]] static bool is_wanted(const struct migration_recipient *x, struct error *err) {
  return memcmp(x->id, x->sh->migrations->called_off, sizeof x->id) != 0 ||
         error_set(err, ERR_Interrupted, "The donor has given up this migration");
}

[[nodiscard]] static bool recv_chunk_start(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!shard_wait_recovered(r->op, sh, err)) return false;
  struct migration_recipient *x = recipient_new(sh);
  if (!parse_start(r, x, err) || !is_wanted(x, err) || !migrations_may_start(sh->migrations, x->ns, err)) {
    recipient_unref(x);
    return false;
  }
  sh->migrations->recipient = x;
  background_start(sh, "receiveChunk", recipient_run, x);
  BSON_APPEND_BOOL(reply, "started", true);
  return true;
}

// --- reports ---

static void append_session(const struct migration_recipient *x, bson_t *reply) {
  BSON_APPEND_UTF8(reply, "sessionId", x->session_id);
  BSON_APPEND_UTF8(reply, "ns", x->ns);
  BSON_APPEND_UTF8(reply, "from", x->from);
  BSON_APPEND_UTF8(reply, "fromShardId", x->from_shard);
  BSON_APPEND_DOCUMENT(reply, "min", x->min);
  BSON_APPEND_DOCUMENT(reply, "max", x->max);
  if (x->key_pattern) BSON_APPEND_DOCUMENT(reply, "shardKeyPattern", x->key_pattern);
}

// Appends the status of the migration `x`, which is NULL if the requested session is unknown.
static void report(const struct migration_recipient *x, struct arena *a, bson_t *reply) {
  BSON_APPEND_BOOL(reply, "active", x && !x->ended);
  if (x) append_session(x, reply);
  BSON_APPEND_BOOL(reply, "supportsCriticalSectionDuringCatchUp", true);
  BSON_APPEND_UTF8(reply, "state", state_names[x ? x->state : RECIPIENT_READY]);
  if (x && x->state == RECIPIENT_FAIL)
    BSON_APPEND_UTF8(reply, "errmsg", arena_printf(a, "migrate failed: %s", error_text(&x->error, a)));
  BCON_APPEND(reply, "counts", "{", "cloned", BCON_INT64(x ? x->cloned : 0), "clonedBytes",
              BCON_INT64(x ? x->cloned_bytes : 0), "catchup", BCON_INT64(x ? x->catchup : 0), "steady",
              BCON_INT64(x ? x->steady : 0), "}");
  if (x) BSON_APPEND_INT64(reply, "documents", x->adopted.documents); // the range's documents, once it is adopted
}

// Returns a new reference to the running or the previous migration if it has the request's session id, or else NULL. A
// request without a session id gets the running migration.
static struct migration_recipient *find(const struct request *r) {
  struct migrations *m = shard_of(r)->migrations;
  const char *session = doc_str(r->body, "sessionId", NULL);
  struct migration_recipient *x = m->recipient;
  if (session && x && strcmp(x->session_id, session) != 0) x = NULL;
  if (session && !x && m->last_recipient && !strcmp(m->last_recipient->session_id, session)) x = m->last_recipient;
  if (x) x->refs++;
  return x;
}

// Also succeeds if the recipient is still copying after STATUS_WAIT_MS.
[[nodiscard]] static bool await_steady(struct operation *op, struct migration_recipient *x, struct error *err) {
  bool ok = true, timed_out = false;
  int64_t end = loop_now_ms(op->loop) + STATUS_WAIT_MS;
  WAITING(op, work, "{detail}", .detail = "the copy of the range", .job = &x->trace);
  while (ok && x->state < RECIPIENT_STEADY && !timed_out) {
    int64_t left = end - loop_now_ms(op->loop);
    ok = left <= 0 ? (timed_out = true) : event_wait_for(op, &x->changed, left, &timed_out, err) || timed_out;
  }
  return ok;
}

[[nodiscard]] static bool recv_chunk_status(struct request *r, bson_t *reply, struct error *err) {
  struct migration_recipient *x = find(r);
  bool waits = x && doc_bool(r->body, "waitForSteadyOrDone", false), ok = !waits || await_steady(r->op, x, err);
  if (waits) BSON_APPEND_BOOL(reply, "waited", true);
  report(x, r->op->arena, reply);
  recipient_unref(x);
  return ok;
}

// --- commit ---

static bool committed(const struct migration_recipient *x) {
  return x->state >= RECIPIENT_IN_SECTION && x->state <= RECIPIENT_DONE;
}

static void ask_commit(struct migration_recipient *x, const struct request *r) {
  bson_t records;
  if (x->commit_asked) return; // a repeated request
  x->commit_asked = true;
  x->more_changes = doc_bool(r->body, "moreChanges", true);
  (void)checksum_read(r->body, "checksum", &x->donor_checksum);
  x->more_records = doc_bool(r->body, "more", true);
  if (doc_doc(r->body, "oplog", &records)) x->records = doc_copy(x->arena, &records);
  event_signal(&x->changed);
}

[[nodiscard]] static bool await_adoption(struct operation *op, struct migration_recipient *x, struct error *err) {
  WAITING(op, work, "{detail}", .detail = "the adoption of the range", .job = &x->trace);
  // Invariant: a failure is reported before the cleanup has finished. The cleanup waits for transactions, which may
  // themselves be waiting for the donor's critical section.
  while (!committed(x) && !x->ended && !x->error.code)
    if (!event_wait(op, &x->changed, err)) return false;
  return true;
}

[[nodiscard]] static bool recv_chunk_commit(struct request *r, bson_t *reply, struct error *err) {
  struct migration_recipient *x = find(r);
  if (!x)
    return error_set(err, ERR_CommandFailed, "startCommit received commit request from a stale session %s",
                     doc_str(r->body, "sessionId", ""));
  ask_commit(x, r);
  bool ok = await_adoption(r->op, x, err);
  if (ok && !committed(x)) {
    // Interrupted tells the client that another command, such as a drop, has stopped the migration.
    int code = x->error.code == ERR_Interrupted ? ERR_Interrupted : ERR_CommandFailed;
    ok = error_set(err, code, "The range could not be adopted: %s", error_text(&x->error, r->op->arena));
  }
  if (ok) report(x, r->op->arena, reply);
  // A migration that a new primary has resumed does not know the checksum, but the previous primary has compared it.
  if (ok && x->file) checksum_append(reply, "checksum", x->adopted);
  recipient_unref(x);
  return ok;
}

// --- abort and release ---

[[nodiscard]] static bool recv_chunk_abort(struct request *r, bson_t *reply, struct error *err) {
  struct migration_recipient *x = find(r);
  if (x && !x->ended) recipient_interrupt(x);
  report(x, r->op->arena, reply);
  recipient_unref(x);
  return true;
}

[[nodiscard]] static bool recv_chunk_release(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  const char *session, *decision_name;
  uint8_t id[16];
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  if (!request_required_str(r, "sessionId", &session, err) || !request_required_str(r, "decision", &decision_name, err))
    return false;
  if (!doc_uuid(r->body, "uuid", id)) return error_set(err, ERR_NoSuchKey, "Missing required field 'uuid'");
  enum decision decision = !strcmp(decision_name, "committed") ? DECISION_COMMITTED : DECISION_ABORTED;
  return shard_wait_recovered(r->op, sh, err) && migration_release(r->op, sh, r->coll, session, id, decision, err);
}

const struct command shardd_recipient_commands[] = {
    {"_recvChunkStart", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, recv_chunk_start,
     "Begins to receive a range from another shard."},
    {"_recvChunkStatus", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, recv_chunk_status,
     "How far receiving a range is."},
    {"_recvChunkCommit", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, recv_chunk_commit,
     "Takes the last changes of a range and adopts it."},
    {"_recvChunkAbort", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, recv_chunk_abort,
     "Gives up receiving a range that is not adopted."},
    {"_recvChunkReleaseCritSec", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, recv_chunk_release,
     "The donor's decision about a range that was received."},
    {0},
};
