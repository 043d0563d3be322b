// Records of retryable writes. See sessions.h.
#include "common/node/sessions/sessions.h"

#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/node/internal.h"
#include "common/repl/overlay/overlay.h"
#include "common/sharding/chunk_map.h"
#include "common/store/session_names.h"
#include "common/store/session_time.h"

bool session_txn_is_current(const struct request *r, struct error *err) {
  int64_t newest = store_session_txn_number(request_node(r)->store, r->lsid);
  if (overlay_serves(r)) {
    int64_t published = overlay_txn_number(request_node(r)->repl, r->op, r->lsid);
    newest = BSON_MAX(newest, published);
  }
  if (newest <= r->txn_number) return true;
  return error_set(
      err, ERR_TransactionTooOld,
      "Retryable write with txnNumber %lld is prohibited on session %s because a newer retryable write with "
      "txnNumber %lld has already started on this session.",
      (long long)r->txn_number, doc_text(r->op->arena, &r->lsid_doc), (long long)newest);
}

static const struct overlay_record *published_record(const struct request *r, int32_t stmt_id) {
  return overlay_serves(r) ? overlay_record(request_node(r)->repl, r->op, r->lsid, r->txn_number, stmt_id) : NULL;
}

const bson_t *session_answer(const struct request *r, struct arena *a, int32_t stmt_id) {
  const struct overlay_record *record = published_record(r, stmt_id);
  if (record) return doc_copy(a, record->reply);
  return store_session_statement(request_node(r)->store, a, r->lsid, r->txn_number, stmt_id);
}

void session_note_event(const struct request *r, int32_t stmt_id) {
  struct node *n = request_node(r);
  const struct overlay_record *record = published_record(r, stmt_id);
  uint64_t time = record ? record->time : store_session_time(n->store, r->lsid, r->txn_number, stmt_id);
  // An older record has no time.
  if (!time && session_answer(r, r->op->arena, stmt_id)) time = repl_last_applied(n->repl).ts;
  operation_note_event(r->op, time);
}

bool session_moved_away(const struct request *r, const struct access *x, struct arena *a, int32_t stmt_id) {
  struct shard_point at;
  struct store *s = request_node(r)->store;
  if (!x->filtered || !x->owner_map || !store_session_key(s, a, r->lsid, r->txn_number, stmt_id, &at)) return false;
  // The shard key of an earlier collection with this name means nothing in the current routing table.
  const struct collection *c = store_collection(s, x->ns);
  if (c && !store_session_wrote_to(s, r->lsid, r->txn_number, stmt_id, c->uuid)) return false;
  return !chunk_map_owned_by(x->owner_map, at, x->shard);
}

void session_statement_ids(struct arena *a, const bson_t *command, struct statement_ids *out) {
  *out = (struct statement_ids){.first = (int32_t)doc_i64(command, "stmtId", 0)};
  bson_iter_t it;
  if (!doc_get(command, "stmtIds", &it) || !BSON_ITER_HOLDS_ARRAY(&it)) return;
  const bson_t *array = iter_child(a, &it);
  int32_t *list = arena_alloc(a, (bson_count_keys(array) + 1) * sizeof *list);
  for (bson_iter_t id = doc_iter(array); bson_iter_next(&id);) list[out->n_given++] = (int32_t)iter_i64(&id);
  out->given = list;
}

int32_t session_statement_id(const struct statement_ids *ids, size_t i) {
  // The addition is unsigned, because the client chooses the first id and the sum may overflow.
  return i < ids->n_given ? ids->given[i] : (int32_t)((uint32_t)ids->first + (uint32_t)i);
}
