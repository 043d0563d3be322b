// Keeps a document locked while a statement yields. See batch_reserve() in write_batch.h.
#include "common/node/crud/batch_internal.h"

#include <string.h>

#include "common/node/internal.h"
#include "common/node/transactions/transaction.h"

enum { MAX_REFUSALS = 2 }; // see batch_reserve_contended()

void batch_end_reservation(struct batch *b) {
  if (b->reserved.lock) write_abandon(b->reserved.lock);
  b->reserved.state = RESERVATION_NONE;
}

bool batch_is_reserved(const struct batch *b, const struct collection *c, int64_t rid) {
  const struct reservation *r = &b->reserved;
  return r->state == RESERVATION_HELD && r->rid == rid && !memcmp(r->collection, c->uuid, sizeof c->uuid);
}

static void want(struct batch *b, const struct collection *c, int64_t rid) {
  struct reservation *r = &b->reserved;
  batch_end_reservation(b);
  if (!r->lock) r->lock = batch_begin_write(b);
  r->state = RESERVATION_WANTED;
  r->rid = rid;
  memcpy(r->collection, c->uuid, sizeof c->uuid);
}

void batch_reserve(struct batch *b, const struct collection *c, int64_t rid) {
  // A transaction's scan needs no reservation, because its view does not change.
  if (!b->transaction && !batch_is_reserved(b, c, rid)) want(b, c, rid);
}

void batch_note_contention(struct batch *b, const struct collection *c, int64_t rid) {
  struct contention *x = &b->contention;
  x->refusals++;
  x->rid = rid;
  memcpy(x->collection, c->uuid, sizeof c->uuid);
}

void batch_reserve_contended(struct batch *b) {
  const struct contention *x = &b->contention;
  if (x->refusals < MAX_REFUSALS) return;
  const struct collection *c = store_collection_by_uuid(b->n->store, x->collection);
  if (c) batch_reserve(b, c, x->rid);
}

// Locks the reserved document. If its collection has been dropped, there is nothing to lock.
static bool lock_reserved(const struct batch *b, struct write *w) {
  const struct collection *c = store_collection_by_uuid(b->n->store, b->reserved.collection);
  return !c || write_lock_document(w, c, b->reserved.rid);
}

bool batch_await_reservation(struct batch *b, struct error *err) {
  if (b->reserved.state != RESERVATION_WANTED) return true;
  while (!lock_reserved(b, b->reserved.lock))
    if (!write_wait(b->op, b->reserved.lock, err)) return false;
  b->reserved.state = RESERVATION_HELD;
  return true;
}

bool batch_use_reservation(struct batch *b) {
  if (b->reserved.state != RESERVATION_HELD) return true;
  batch_end_reservation(b);
  return lock_reserved(b, b->w);
}

bool batch_request_restart(struct batch *b, const struct collection *c, int64_t rid) {
  if (!b->transaction || b->is_multi || !transaction_may_restart(b->transaction, b->ns)) return false;
  want(b, c, rid);
  return true;
}

bool batch_wants_restart(const struct batch *b) {
  return b->transaction && b->reserved.state == RESERVATION_WANTED;
}

bool batch_restart(struct batch *b, struct error *err) {
  b->w = transaction_release_locks(b->transaction);
  b->document = (struct document_work){0};
  b->prepared_checked = false;
  if (!batch_await_reservation(b, err)) return false;
  transaction_restart(b->transaction);
  return transaction_attach(b->r, b->access, err);
}

void batch_next_document(struct batch *b) {
  batch_end_reservation(b);
  b->document = (struct document_work){0};
}
