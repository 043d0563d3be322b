// Preparing, and what follows from the coordinator's decision. See prepared.h.
#include "common/node/transactions/prepared.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/internal.h"

enum { AWAIT_MS = 5 };

static void append_id(bson_t *doc, const struct transaction *t) {
  bson_t id;
  BSON_APPEND_DOCUMENT_BEGIN(doc, "_id", &id);
  doc_append_uuid(&id, "lsid", t->lsid);
  BSON_APPEND_INT64(&id, "txnNumber", t->txn_number);
  bson_append_document_end(doc, &id);
}

static bool delete_document(struct operation *op, struct transaction *t, struct write *w, struct error *err) {
  bson_t *doc = arena_bson(op->arena);
  bson_value_t id;
  append_id(doc, t);
  return doc_value(doc, "_id", &id) && local_delete(t->node, w, PREPARED_NS, &id, err);
}

// --- a participant ---

static bool write_document(struct request *r, struct transaction *t, const char *coordinator, bool *proposed,
                           struct error *err) {
  struct write *w = write_begin(r->op, t->node->repl);
  bson_t *doc = arena_bson(r->op->arena);
  append_id(doc, t);
  BSON_APPEND_UTF8(doc, "coordinator", coordinator);
  t->prepared_at = cluster_clock_tick(&t->node->clock);
  doc_append_ts(doc, "time", t->prepared_at);
  if (t->for_client) BSON_APPEND_BOOL(doc, "forClient", true);
  if (t->told) BSON_APPEND_DOCUMENT(doc, "told", t->told);
  write_save(t->write, doc);
  bool ok = local_put(t->node, w, PREPARED_NS, doc, err) && write_commit(r->op, w, err);
  *proposed = write_last_index(w) != 0;
  return ok;
}

static bool prepare(struct request *r, struct transaction *t, const char *coordinator, struct error *err) {
  bool proposed;
  INVARIANT(t->state == TRANSACTION_OPEN && t->user == r->op);
  (void)transaction_write(t);
  if (!creations_claim_distributed(t, err)) {
    transaction_give_up(t);
    return false;
  }
  t->state = TRANSACTION_PREPARED;
  t->prepared = true;
  t->coordinator = arena_strdup(t->arena, coordinator);
  t->node->own->transactions->prepared++;
  if (write_document(r, t, coordinator, &proposed, err)) return true;
  // invariant: what may be in the log is not ended here: the coordinator may have heard of it by another way.
  if (!proposed) transaction_end(t, TRANSACTION_ABORTED);
  return false;
}

bool prepare_run(struct request *r, bson_t *reply, struct error *err) {
  const char *coordinator;
  if (!request_required_str(r, "coordinator", &coordinator, err)) return false;
  struct transaction *t = transaction_take(r, err);
  if (!t && !transaction_is_gone(err)) return false;
  enum transaction_step step = transaction_step(r, t, MESSAGE_PREPARE);
  // invariant: "prepared" is said when it is in the log. An earlier call may have ended before its entry was applied.
  bool ok = step == STEP_DONE ? transaction_await_log(r, err) : step == STEP_DO && prepare(r, t, coordinator, err);
  if (step == STEP_END && t) {
    (void)error_set(err, ERR_NoSuchTransaction, "Transaction %lld has executed %d statements here, not %lld",
                    (long long)r->txn_number, t->statements, (long long)doc_i64(r->body, "statements", -1));
    transaction_end(t, TRANSACTION_ABORTED);
  }
  if (t) transaction_give_back(t);
  if (step == STEP_END) transaction_bury(r);
  if (ok) doc_append_ts(reply, "prepareTimestamp", repl_last_applied(request_node(r)->repl).ts);
  return ok;
}

bool transaction_commit_prepared(struct request *r, struct transaction *t, uint64_t time, uint64_t *index,
                                 struct error *err) {
  INVARIANT(t->state == TRANSACTION_PREPARED);
  if (!delete_document(r->op, t, t->write, err)) return false;
  transaction_record(t, time);
  write_at(t->write, time, t->prepared_at);
  return transaction_propose(r, t, index, err);
}

bool transaction_abort_prepared(struct request *r, struct transaction *t, struct error *err) {
  INVARIANT(t->state == TRANSACTION_PREPARED);
  struct write *w = write_begin(r->op, t->node->repl);
  bson_t *doc = arena_bson(r->op->arena);
  bson_value_t id;
  append_id(doc, t);
  // It may be on its way into the log yet: who prepared may have ended before it was there.
  bool ok = doc_value(doc, "_id", &id) && local_lock(r->op, t->node, w, PREPARED_NS, &id, err) &&
            local_delete(t->node, w, PREPARED_NS, &id, err) && write_commit(r->op, w, err);
  // invariant: it ends with its document, for which alone the coordinator is asked: also when this command is ended
  // before the entry is applied. If the entry is lost, so is what others write after it.
  if (ok || write_last_index(w)) transaction_give_up(t);
  return ok;
}

// --- a new primary ---

// invariant: rids of prepared documents and file ids of prepared collections are given to no others: the commit would
// overwrite them.
static bool keep_numbers(void *ctx, const struct change *c) {
  struct collection *at = store_collection_by_uuid(ctx, c->uuid);
  if (at && c->rid) {
    while (collection_next_rid(at) <= c->rid) continue;
  }
  if (!strcmp(c->kind, "create")) {
    while (store_next_file_id(ctx) <= c->file) continue;
  }
  return true;
}

// invariant: it has all of its locks again before this member is primary. Commands of an earlier term that are in the
// way have been killed.
static void restore_one(struct operation *op, struct node *n, const bson_t *doc) {
  bson_t id;
  uint8_t lsid[16];
  if (!doc_doc(doc, "_id", &id) || !doc_uuid(&id, "lsid", lsid)) return;
  struct transaction *t = transaction_restore(n, lsid, doc_i64(&id, "txnNumber", 0));
  t->coordinator = arena_strdup(t->arena, doc_str(doc, "coordinator", ""));
  t->for_client = doc_bool(doc, "forClient", false);
  (void)doc_timestamp(doc, "time", &t->prepared_at);
  bson_t told;
  if (doc_doc(doc, "told", &told)) t->told = doc_copy(t->arena, &told);
  while (!write_restore(transaction_write(t), doc))
    if (!op_sleep(op, AWAIT_MS, NULL)) return;
  changes_each(doc, keep_numbers, n->store);
}

void prepared_restore(struct operation *op, struct node *n) {
  const bson_t **docs;
  size_t found = local_find(n, op->arena, PREPARED_NS, arena_bson(op->arena), NULL, 0, &docs);
  for (size_t i = 0; i < found && op_check(op, NULL); i++) restore_one(op, n, docs[i]);
}

static const bson_t *record_of(const struct request *r) {
  struct transaction named = {.txn_number = r->txn_number};
  bson_t *key = arena_bson(r->op->arena);
  const bson_t *doc;
  bson_value_t id;
  memcpy(named.lsid, r->lsid, sizeof named.lsid);
  append_id(key, &named);
  return doc_value(key, "_id", &id) && local_find_id(request_node(r), r->op->arena, PREPARED_NS, &id, &doc) ? doc
                                                                                                            : NULL;
}

bool prepared_has_record(const struct request *r) {
  return record_of(r) != NULL;
}

bool transaction_recover_prepared(struct request *r) {
  struct node *n = request_node(r);
  const bson_t *doc = record_of(r);
  const struct transaction *t = transaction_find(n, r->lsid);
  bool in_memory = t && t->txn_number == r->txn_number && t->state == TRANSACTION_PREPARED;
  if (doc && !in_memory && repl_in_office(n->repl)) restore_one(r->op, n, doc);
  return doc != NULL;
}

// --- the coordinator ---

struct transaction *transaction_to_coordinate(struct request *r, struct error *err) {
  struct transaction *t = transaction_take(r, err);
  if (!t || transaction_step(r, t, MESSAGE_COORDINATE) == STEP_DO) return t;
  transaction_give_back(t);
  return NULL;
}

bool transaction_decide(struct request *r, struct transaction *t, const char *ns, const bson_t *doc, uint64_t time,
                        bool *unknown, struct error *err) {
  uint64_t index = 0;
  *unknown = false;
  INVARIANT(t->state == TRANSACTION_OPEN && t->user == r->op);
  if (t->term != repl_term(t->node->repl)) {
    transaction_give_up(t);
    return error_set(err, ERR_NotWritablePrimary, "not primary");
  }
  if (!creations_claim_distributed(t, err) || !local_put(t->node, transaction_write(t), ns, doc, err)) {
    transaction_give_up(t);
    return false;
  }
  transaction_record(t, time);
  write_at(t->write, time, 0);
  bool ok = transaction_propose(r, t, &index, err);
  *unknown = !ok && index;
  return ok;
}

void transaction_give_up(struct transaction *t) {
  transaction_end(t, TRANSACTION_ABORTED);
  t->given_up = true;
}

void transaction_coordinated(struct transaction *t) {
  transaction_give_back(t);
}

bool transaction_outcome(struct request *r, bool (*decision)(struct request *r, uint64_t *time), uint64_t *time,
                         struct error *err) {
  struct transaction *t = transaction_take(r, err); // waits for who coordinates it now
  if (!t && !transaction_is_gone(err)) return false;
  bool yet = transaction_step(r, t, MESSAGE_ASK) != STEP_NOT_YET;
  if (t && yet) transaction_end(t, TRANSACTION_ABORTED); // nobody has begun to commit it: then nobody will
  if (t) transaction_give_back(t);
  return yet ? transaction_ask_log(r, MESSAGE_ASK, decision, time, err) : transaction_not_yet(r, err);
}
