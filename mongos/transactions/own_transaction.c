// Transactions that a router begins by itself.
#include "mongos/transactions/own_transaction.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/routing/placement.h"

enum { COMMIT_TRIES = 4 };

struct own_session {
  uint8_t id[16];
  int64_t number; // of its last transaction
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

static struct own_session *take_session(struct router *rt) {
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

// {lsid, txnNumber} of the client's retryable write, or {}.
static const bson_t *client_of(struct arena *a, const struct request *r, bool told) {
  bson_t *client = arena_bson(a);
  if (!r->has_txn_number) return client;
  doc_append_uuid(client, "lsid", r->lsid);
  bson_append_int64(client, "txnNumber", -1, r->txn_number);
  if (told) bson_append_bool(client, "told", -1, true);
  return client;
}

struct own_transaction *own_transaction_begin(struct request *r, bool told) {
  struct own_transaction *o = object_new(sizeof *o);
  *o = (struct own_transaction){.r = r, .session = take_session(router_of(r)), .t = {.arena = arena_new()}};
  bson_t lsid = BSON_INITIALIZER;
  doc_append_uuid(&lsid, "id", o->session->id);
  transaction_reset(&o->t, &lsid, ++o->session->number, TRANSACTION_OPEN, NULL);
  bson_destroy(&lsid);
  o->t.for_client = client_of(o->t.arena, r, told);
  r->transaction = &o->t;
  return o;
}

// invariant: a session is used again only when no shard can still be at work for it.
static void end(struct own_transaction *o, bool clean) {
  struct own_sessions *all = router_of(o->r)->own_sessions;
  o->r->transaction = NULL;
  if (clean) {
    o->session->next = all->idle;
    all->idle = o->session;
  } else {
    free(o->session);
  }
  arena_free(o->t.arena);
  free(o);
}

enum own_outcome own_transaction_commit(struct own_transaction *o, bson_t *concern, struct error *err) {
  struct request *r = o->r;
  for (int n = 1;; n++) {
    bson_t *reply = arena_bson(r->op->arena);
    bson_iter_t it;
    if (transaction_commit(r, reply, err)) {
      if (doc_get(reply, "writeConcernError", &it)) doc_append_iter(concern, NULL, &it);
      end(o, true);
      return OWN_COMMITTED;
    }
    struct error pause;
    bool refused = transaction_is_refused(err);
    if (!refused && n < COMMIT_TRIES && stale_pause(r->op, n, &pause)) continue;
    // Also when it is not known: the commit may not have gone out, and others wait for the locks. Who has begun to
    // commit does not take an abort any more.
    transaction_abort_later(router_of(r), &o->t);
    end(o, false);
    return refused ? OWN_ABORTED : OWN_UNKNOWN;
  }
}

void own_transaction_abort(struct own_transaction *o, const struct error *why) {
  // Nobody waits for a shard that does not answer, nor does one whose operation was ended.
  bool at_work = o->r->op->killed != 0 || error_is_network(why->code) || error_is_interruption(why->code);
  if (at_work)
    transaction_abort_later(router_of(o->r), &o->t);
  else
    transaction_abort_now(o->r->op, router_of(o->r), &o->t);
  end(o, !at_work);
}

bool own_transaction_may_repeat(const struct error *err) {
  if (err->extra != NULL && doc_has(err->extra, "newerAttempt")) return false;
  return err->code == ERR_WriteConflict || err->code == ERR_LockTimeout || err->code == ERR_NoSuchTransaction ||
         err->code == ERR_SnapshotTooOld || err->code == ERR_SnapshotUnavailable || err->code == ERR_MigrationConflict;
}

bool own_transaction_is_lost(const struct request *r, const struct error *err) {
  return r->has_txn_number && !r->op->killed && error_is_retriable(err->code);
}
