// See moved_document.h.
#include "mongos/writes/moved_document.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/service/requests/rejection.h"
#include "mongos/routing/forward.h"
#include "mongos/transactions/own_transaction.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_error.h"

// A write outside a transaction would wait for a lock. The internal transaction waits only for its document. It fails on
// any other lock, such as a unique key on the new owner, so the router imitates the wait by retrying with pauses. TRIES
// limits only the other failures, because a conflict lasts no longer than the holder.
enum { TRIES = 200, PAUSE_DOUBLINGS = 7, MOST_LOST = 3 };

void moved_expect(const struct request *r, bson_t *body) {
  if (r->transaction != NULL) bson_append_bool(body, "takesMoved", -1, true);
}

// --- Inserting the document on its new owner ---

struct arrival {
  struct request *r;
  const char *ns, *db;
  int32_t stmt_id;
  bson_t doc, answer;
};

static bson_t *insert_body(const struct arrival *x) {
  bson_t *body = arena_bson(x->r->op->arena), ids;
  bson_append_utf8(body, "insert", -1, strchr(x->ns, '.') + 1, -1);
  bson_append_bool(body, "bypassDocumentValidation", -1, true); // the first shard has validated the update
  bson_append_bool(body, "bypassEmptyTsReplacement", -1, true);
  bson_append_document(body, "recordedAs", -1, &x->answer);
  if (!x->r->has_txn_number) return body;
  bson_append_array_begin(body, "stmtIds", -1, &ids);
  bson_append_int32(&ids, "0", 1, x->stmt_id);
  bson_append_array_end(body, &ids);
  return body;
}

[[nodiscard]] static bool insert_once(const struct arrival *x, const struct placement *p, struct error *err) {
  struct arena *a = x->r->op->arena;
  struct shard_point at;
  struct chunk chunk;
  if (!placement_sharded(p)) return error_set(err, ERR_WriteConflict, "%s is not sharded any more", x->ns);
  if (!path_shard_point(a, &x->doc, placement_key(p)->pattern, &at, err)) return false;
  chunk_map_find(p->routing->chunks, at, &chunk);
  struct sequence docs = {.name = "documents", .data = bson_get_data(&x->doc), .len = x->doc.len, .count = 1};
  struct shard_call call = {.target = target_shard(p, chunk.shard),
                            .body = insert_body(x),
                            .sequences = &docs,
                            .n_sequences = 1,
                            .db = x->db};
  shard_call_run(x->r, x->r->op, &call, CALL_WRITE);
  if (!call.ok) {
    *err = call.err;
    return false;
  }
  if (write_error_first(a, call.reply, err)) return false;
  // If the insert is a retry although the first shard had no record of the statement, that shard has now deleted a
  // second document.
  return !reply_is_retried(call.reply) ||
         error_set(err, ERR_MigrationConflict, "the document that changes its shard was moved by another attempt");
}

// Inserts the document in the request's transaction, which has deleted it on its previous shard.
[[nodiscard]] static bool insert(struct arrival *x, struct error *err) {
  struct router *rt = router_of(x->r);
  for (int n = 0;; n++) {
    struct placement p;
    if (!placement_get(x->r->op, rt, x->ns, false, &p, err)) return false;
    if (insert_once(x, &p, err)) return true;
    if (err->code == ERR_DuplicateKey) {
      rejections_note(x->r->op, REJECTION_KEY_UPDATE_DUPLICATE_ID);
      (void)error_prefix(err, "Failed to update document's shard key field. There is either an orphan for this "
                              "document or _id for this collection is not globally unique. :: caused by :: During "
                              "insert stage of updating a shard key");
    }
    if (!stale_is(err)) return false;
    stale_learn(rt, &p, err);
    if (!stale_may_retry(x->r, err)) return false;
    if (n == STALE_RETRIES) return stale_give_up(err, "update", x->ns);
    if (!stale_pause(x->r->op, n, err)) return false;
  }
}

// Returns the fields of a findAndModify reply that a retry gets again.
static const bson_t *modify_answer(struct arena *a, const bson_t *reply) {
  bson_t *answer = arena_bson(a);
  doc_append_field(answer, NULL, reply, "lastErrorObject");
  doc_append_field(answer, NULL, reply, "value");
  return answer;
}

[[nodiscard]] static bool take_over(struct request *r, const struct shard_call *call, const char *ns, int32_t stmt_id,
                                    struct error *err) {
  bson_t moved;
  struct arrival x = {.r = r, .ns = ns, .db = call->db, .stmt_id = stmt_id};
  if (!doc_doc(call->reply, "moved", &moved)) return true;
  if (!doc_doc(&moved, "document", &x.doc))
    return error_set(err, ERR_FailedToParse, "a shard's reply names no document that moves");
  if (!doc_doc(&moved, "answer", &x.answer)) {
    const bson_t *answer = modify_answer(r->op->arena, call->reply);
    doc_view(&x.answer, bson_get_data(answer), answer->len);
  }
  return insert(&x, err);
}

// --- Moving the document in an internal transaction ---

static bson_t *body_again(struct arena *a, const bson_t *sent) {
  bson_t *body = arena_bson(a);
  forward_fields(body, sent, NULL);
  return body;
}

[[nodiscard]] static bool rest(struct operation *op, int n, struct error *err) {
  int doublings = n < PAUSE_DOUBLINGS ? n : PAUSE_DOUBLINGS;
  return op_sleep(op, 1 + (int64_t)(random_u64() % (2U << doublings)), err);
}

static void add_concern(struct arena *a, struct shard_call *call, const bson_t *concern) {
  if (bson_empty(concern)) return;
  bson_t *reply = doc_clone(a, call->reply);
  bson_concat(reply, concern);
  call->reply = reply;
}

// Repeats the rejected call in an internal transaction. If it fails, either nothing was written or the outcome is
// unknown.
[[nodiscard]] static bool run_in_transaction(struct request *r, const struct shard_call *refused, const char *ns,
                                             int32_t stmt_id, struct shard_call *out, struct error *err) {
  struct arena *a = r->op->arena;
  struct own_transaction *t = own_transaction_begin(r);
  *out = (struct shard_call){.target = refused->target,
                             .body = body_again(a, refused->body),
                             .sequences = refused->sequences,
                             .n_sequences = refused->n_sequences,
                             .db = refused->db};
  moved_expect(r, out->body);
  shard_call_run(r, r->op, out, CALL_WRITE);
  if (!out->ok) *err = out->err;
  if (out->ok && doc_has(out->reply, "writeErrors")) { // the caller reports these errors of the statement
    (void)write_error_first(a, out->reply, err);       // A shard never sends an empty list.
    own_transaction_abort(t, err);
    return true;
  }
  if (!out->ok || !take_over(r, out, ns, stmt_id, err)) {
    own_transaction_abort(t, err);
    return false;
  }
  bson_t *concern = arena_bson(a);
  if (!own_transaction_commit(t, concern, err)) return false;
  add_concern(a, out, concern);
  return true;
}

static bool fail(const struct request *r, struct shard_call *call, const struct error *err) {
  call->ok = false;
  error_copy(&call->err, err, r->op->arena);
  return false;
}

bool moved_settle(struct request *r, struct shard_call *call, const char *ns, int32_t stmt_id) {
  struct error err = {0};
  if (r->transaction != NULL) return !call->ok || take_over(r, call, ns, stmt_id, &err) || fail(r, call, &err);
  if (call->ok || call->err.code != ERR_WouldChangeOwningShard || upsert_elsewhere(&call->err)) return true;
  for (int n = 0, lost = 0, failures = 0;; n++) {
    struct shard_call whole;
    if (run_in_transaction(r, call, ns, stmt_id, &whole, &err)) {
      *call = whole;
      return true;
    }
    struct error ended;
    bool again = own_transaction_may_repeat(&err) || (own_transaction_is_lost(r, &err) && lost++ < MOST_LOST);
    bool met_lock = err.code == ERR_WriteConflict || err.code == ERR_LockTimeout;
    if (!again || (!met_lock && failures++ == TRIES)) return fail(r, call, &err);
    if (!rest(r->op, n, &ended)) return fail(r, call, &ended);
  }
}
