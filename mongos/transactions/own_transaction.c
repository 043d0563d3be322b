// The router's internal transactions. See own_transaction.h.
#include "mongos/transactions/own_transaction.h"

#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/shard_list.h"

enum { COMMIT_ATTEMPTS = 4 };

struct own_session {
  uint8_t id[16];
  int64_t number; // the txnNumber of its last transaction
  struct own_session *next;
};

struct own_sessions {
  struct own_session *idle;
};

struct own_transaction {
  struct request *r;
  struct own_session *session;
  struct transaction t;
};

void own_sessions_free(struct own_sessions *s) {
  while (s != NULL && s->idle != NULL) {
    struct own_session *next = s->idle->next;
    free(s->idle);
    s->idle = next;
  }
  free(s);
}

static struct own_session *acquire_session(struct router *rt) {
  if (rt->own_sessions == NULL) rt->own_sessions = object_new(sizeof *rt->own_sessions);
  struct own_session *s = rt->own_sessions->idle;
  if (s != NULL) {
    rt->own_sessions->idle = s->next;
    return s;
  }
  s = object_new(sizeof *s);
  uuid_new(s->id);
  return s;
}

// Returns the value of forClient (transaction_protocol.h), which names a session only if the write is retryable.
static const bson_t *client_session(struct arena *a, const struct request *r) {
  bson_t *client = arena_bson(a);
  int64_t limit_ms = operation_concern(r->op)->limit_ms;
  if (limit_ms) BSON_APPEND_INT64(client, "wtimeout", limit_ms);
  if (!r->has_txn_number) return client;
  doc_append_uuid(client, "lsid", r->lsid);
  bson_append_int64(client, "txnNumber", -1, r->txn_number);
  bson_append_bool(client, "told", -1, true);
  return client;
}

struct own_transaction *own_transaction_begin(struct request *r) {
  struct own_transaction *o = object_new(sizeof *o);
  *o = (struct own_transaction){.r = r, .session = acquire_session(router_of(r)), .t = {.arena = arena_new()}};
  bson_t lsid = BSON_INITIALIZER;
  doc_append_uuid(&lsid, "id", o->session->id);
  transaction_reset(&o->t, &lsid, ++o->session->number, TRANSACTION_OPEN, NULL);
  bson_destroy(&lsid);
  o->t.for_client = client_session(o->t.arena, r);
  r->transaction = &o->t;
  return o;
}

// Frees the transaction. Its session may be reused only if no shard can still be running a command of that session.
static void release(struct own_transaction *o, bool reuse_session) {
  struct own_sessions *all = router_of(o->r)->own_sessions;
  o->r->transaction = NULL;
  if (reuse_session) {
    o->session->next = all->idle;
    all->idle = o->session;
  } else {
    free(o->session);
  }
  arena_free(o->t.arena);
  free(o);
}

bool own_transaction_commit(struct own_transaction *o, bson_t *concern, struct error *err) {
  struct request *r = o->r;
  for (int n = 1;; n++) {
    bson_t *reply = arena_bson(r->op->arena);
    if (transaction_commit(r, reply, err)) {
      doc_append_field(concern, NULL, reply, "writeConcernError");
      release(o, true);
      return true;
    }
    struct error ignored;
    bool rejected = transaction_commit_was_rejected(err);
    // If the client's wtimeout has caused the abort, the caller must not start another transaction.
    if (rejected && err->extra != NULL && doc_has(err->extra, "writeConcernError")) err->code = ERR_WriteConcernFailed;
    bool timed_out = err->code == ERR_WriteConcernFailed;
    if (!rejected && !timed_out && n < COMMIT_ATTEMPTS && stale_pause(r->op, n, &ignored)) continue;
    // The abort is sent even if the outcome is unknown, because the commit may not have arrived and other writes wait
    // for the locks. A shard that has begun to commit rejects the abort.
    transaction_abort_later(router_of(r), &o->t);
    release(o, false);
    return false;
  }
}

void own_transaction_abort(struct own_transaction *o, const struct error *cause) {
  // The router does not wait for the abort if a shard is unreachable or if the operation was interrupted.
  bool may_be_running = o->r->op->killed != 0 || error_is_network(cause->code) || error_is_interruption(cause->code);
  // The abort must not wait for the list of shards either, because no client could repeat it.
  bool aborts_later = may_be_running || shard_list_is_outdated(router_of(o->r));
  if (aborts_later)
    transaction_abort_later(router_of(o->r), &o->t);
  else
    transaction_abort_now(o->r->op, router_of(o->r), &o->t);
  release(o, !aborts_later);
}

bool own_transaction_may_repeat(const struct error *err) {
  if (err->extra != NULL && doc_has(err->extra, "newerAttempt")) return false;
  return err->code == ERR_WriteConflict || err->code == ERR_LockTimeout || err->code == ERR_ExceededTimeLimit ||
         err->code == ERR_NoSuchTransaction || err->code == ERR_SnapshotTooOld ||
         err->code == ERR_SnapshotUnavailable || err->code == ERR_MigrationConflict;
}

bool own_transaction_is_lost(const struct request *r, const struct error *err) {
  return r->has_txn_number && !r->op->killed && error_is_retriable(err->code);
}
