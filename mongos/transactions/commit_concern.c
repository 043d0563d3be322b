// Waits for a commit's write concern by repeating the commit on each shard with that concern. See commit_concern.h.
#include "mongos/transactions/commit_concern.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "mongos/rw_defaults.h"

struct concern_wait {
  struct request *r;
  const bson_t *concern;
  bool read_only;        // no participant has written, so the wait covers the shards that have read
  const bson_t *failure; // the first writeConcernError
};

// Returns true if the commit has satisfied this write concern.
static bool commit_satisfies(struct request *r, const bson_t *concern) {
  bson_iter_t w;
  if (!doc_get(concern, "w", &w)) return true;
  if (iter_is_number(&w)) return iter_i64(&w) <= 1;
  return strcmp(doc_str(concern, "w", ""), "majority") == 0 && !r->transaction->majority_waits;
}

// Returns a writeConcernError for a failed wait. It never has the shard's error code, because that code could make a
// driver run the committed transaction again.
static const bson_t *concern_failure(struct arena *a, const char *shard, const struct error *cause) {
  char name[24];
  bson_t *failure = arena_bson(a);
  bson_append_int32(failure, "code", -1, ERR_WriteConcernFailed);
  bson_append_utf8(failure, "codeName", -1, error_code_name(ERR_WriteConcernFailed, name), -1);
  bson_append_utf8(failure, "errmsg", -1,
                   arena_printf(a, "waiting for replication on %s failed :: caused by :: %s", shard, cause->message),
                   -1);
  return failure;
}

static void wait_on_shard(struct operation *op, size_t i, void *ctx) {
  struct concern_wait *w = ctx;
  const struct transaction *t = w->r->transaction;
  const struct participant *p = &t->participants[i];
  if (!p->wrote && !w->read_only) return;
  bson_t *body = arena_bson(op->arena), failure;
  bson_append_int32(body, "commitTransaction", -1, 1);
  // With statements: 0, this request cannot commit a transaction that a delayed statement has started again (rule T6).
  bson_append_int64(body, "statements", -1, p->wrote ? 0 : p->statements);
  bson_append_document(body, "writeConcern", -1, w->concern);
  transaction_append_id(t, body);
  const bson_t *reply;
  struct error err = {0};
  bool ok = transaction_call_shard(op, router_of(w->r), p->shard, body, 0, &reply, &err);
  if (w->failure != NULL || (!ok && !p->wrote)) return; // a new primary has no record of a read-only transaction
  if (!ok)
    w->failure = concern_failure(w->r->op->arena, p->shard, &err);
  else if (doc_doc(reply, "writeConcernError", &failure))
    w->failure = doc_copy(w->r->op->arena, &failure);
}

void commit_await_concern(struct request *r, bson_t *reply) {
  struct transaction *t = r->transaction;
  t->majority_waits |= operation_concern(r->op)->majority_waits;
  const bson_t *concern = router_write_concern(r);
  if (t->n == 0 || concern == NULL || doc_has(reply, "writeConcernError")) return;
  // The concern is copied, because the cluster's default may be replaced during the wait.
  struct concern_wait w = {
      .r = r, .concern = doc_copy(r->op->arena, concern), .read_only = transaction_writers(t) == 0};
  if (commit_satisfies(r, w.concern)) return;
  op_parallel(r->op, t->n, wait_on_shard, &w);
  if (w.failure != NULL) bson_append_document(reply, "writeConcernError", -1, w.failure);
}
