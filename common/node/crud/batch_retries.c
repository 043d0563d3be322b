// The records of a batch's retryable statements. It enforces rules R1 and R2 of write_batch.h.
#include "common/node/crud/batch_internal.h"

#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/node/internal.h"
#include "common/repl/writes/limited.h"
#include "common/store/catalog/description.h"

void batch_find_client(struct batch *b) {
  struct request *r = b->r;
  bson_t given;
  b->client = r;
  b->retryable = r->has_lsid && r->has_txn_number && !r->transaction;
  if (!r->transaction || !r->has_shard_version) return;
  b->takes_moved = doc_bool(r->body, "takesMoved", false);
  b->for_client = doc_doc(r->body, "forClient", &given);
  if (!b->for_client) return;
  struct request *client = arena_alloc(r->op->arena, sizeof *client);
  *client = *r;
  b->retryable = doc_uuid(&given, "lsid", client->lsid);
  client->txn_number = doc_i64(&given, "txnNumber", 0);
  b->client = client;
}

enum step batch_check_session(struct batch *b, struct error *err) {
  if (!b->retryable) return STEP_DONE;
  if (!write_lock_retryable(b->w, b->client->lsid, b->client->txn_number)) return STEP_WAIT;
  if (!session_txn_is_current(b->client, err)) return STEP_FAILED;
  int32_t id = session_statement_id(&b->ids, b->statement);
  if (session_answer(b->client, b->scratch, id)) return STEP_WAIT;
  return attempt_check(b->n->own->attempts, b->client, &b->attempt, id, err) ? STEP_DONE : STEP_FAILED;
}

void batch_record(struct batch *b, struct change_list *l, const bson_t *answer, const struct collection *c,
                  const struct shard_point *at) {
  if (!b->retryable) return;
  change_session(l, b->client->lsid, b->client->txn_number, session_statement_id(&b->ids, b->statement), answer, c,
                 bson_empty(c->shard_key) || !at || b->unkeyed_record ? NULL : &at->key);
}

static const bson_t *nothing_done(const struct batch *b) {
  bson_t *answer = arena_bson(b->op->arena);
  BSON_APPEND_INT32(answer, "n", 0);
  BSON_APPEND_INT32(answer, "nModified", 0);
  return answer;
}

// Notes that the statement was answered from its record. Other shards may have the same record, and a router that asks
// all of them must count it only once.
static void note_repeated(struct batch *b, const bson_t *answer) {
  char text[16];
  const char *key;
  if (!b->repeated) b->repeated = arena_bson(b->op->arena);
  bson_uint32_to_string((uint32_t)b->statement, &key, text, sizeof text);
  BSON_APPEND_BOOL(b->repeated, key, doc_i64(answer, "nModified", 0) > 0);
}

// The answer of findAndModify has neither field, and counts as a change.
static bool has_changed_document(const bson_t *answer) {
  return doc_has(answer, "upserted") || doc_i64(answer, "nModified", doc_i64(answer, "n", 1)) > 0;
}

const bson_t *batch_find_answer(struct batch *b) {
  if (!b->retryable) return NULL;
  int32_t id = session_statement_id(&b->ids, b->statement);
  const bson_t *answer = session_answer(b->client, b->op->arena, id);
  if (!answer) return NULL;
  if (session_moved_away(b->client, b->access, b->op->arena, id)) return nothing_done(b);
  if (has_changed_document(answer)) session_note_event(b->client, id);
  trace_note_repeat(b->op);
  char text[16];
  const char *key;
  bson_uint32_to_string(b->n_retried++, &key, text, sizeof text);
  BSON_APPEND_INT32(b->retried, key, id);
  if (b->matched) note_repeated(b, answer);
  return answer;
}
